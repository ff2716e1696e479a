// Each `joined` event has the whole address and key, so the last one overrides the checkpoint.
#include "nodes/backup/recorded_cluster.hpp"

#include "cluster/api/placement.hpp"
#include "cluster/journal/entry.hpp"
#include "cluster/snapshot/backup_part.hpp"
#include "cluster/state/state_tables.hpp"
#include "schemas/system/node_kind.hpp"
#include "schemas/system/upgrade_kind.hpp"

namespace millrace::backup {
namespace {

constexpr std::string_view upgrade_actor = "upgrade/cluster";

template <class Table>
level_number level_in(const flatbuffers::Vector<std::uint8_t>* packed) {
  return packed == nullptr || packed->size() == 0
             ? 0
             : flatbuffers::GetRoot<Table>(packed->data())->level();
}

level_number level_after(const engine::Record& record, level_number level) {
  for (const auto* event : *record.events()) {
    const auto type = static_cast<upgrade::Event>(event->type());
    if (type == upgrade::Event::Reported)
      level = std::max(level, level_in<upgrade::Reported>(event->body()));
    if (type == upgrade::Event::Raised)
      level = std::max(level, level_in<upgrade::Raised>(event->body()));
  }
  return level;
}

template <class Table>
std::optional<node_link> link_in(const flatbuffers::Vector<std::uint8_t>* packed) {
  if (packed == nullptr || packed->size() == 0) return std::nullopt;
  const auto& table = *flatbuffers::GetRoot<Table>(packed->data());
  if (flatbuffers::GetString(table.public_key()).empty()) return std::nullopt;  // only invited
  return node_link{table.public_key()->str(), flatbuffers::GetString(table.consensus())};
}

}  // namespace

result<recorded_cluster> read_recorded_cluster(file_area& files, const std::string& name,
                                               node_number number) {
  const auto actor = "node/" + std::to_string(number);
  const auto prefix_bytes = plant_prefix(system_plant).size();
  recorded_cluster out;
  const auto note_actor = [&](std::string_view local) {
    constexpr std::string_view placement = "placement/";
    if (local.starts_with(placement)) out.plants.emplace(local.substr(placement.size()));
    if (local.starts_with("secret_set/")) out.has_secrets = true;
  };
  const auto on_row = [&](const write& row) {
    if (row.table != state_table::actors) return;
    const auto local = as_text(row.key).substr(prefix_bytes);
    note_actor(local);
    if (local == upgrade_actor)
      if (const auto body = checked_body(row.head, local)) {
        const bytes aligned(body->begin(), body->end());
        out.level = std::max(out.level,
                             level_in<upgrade::State>(
                                 flatbuffers::GetRoot<engine::ActorRow>(aligned.data())->state()));
      }
    if (local != actor) return;
    if (const auto body = checked_body(row.head, actor)) {
      const bytes aligned(body->begin(), body->end());
      out.link =
          link_in<node::State>(flatbuffers::GetRoot<engine::ActorRow>(aligned.data())->state());
    }
  };
  const auto on_entry = [&](const log_entry& entry) {
    if (entry.type != entry_type::command) return;
    for (const auto* record : entry_view::trusted(*entry.payload)) {
      if (record->events() == nullptr || record->events()->size() == 0) continue;
      const auto changed = flatbuffers::GetString(record->actor());
      note_actor(changed);
      if (changed == upgrade_actor) out.level = level_after(*record, out.level);
      if (changed != actor) continue;
      for (const auto* event : *record->events())
        if (event->type() == static_cast<std::uint8_t>(node::Event::Joined))
          out.link = link_in<node::Joined>(event->body());
    }
  };
  auto members = read_part(files, name, on_row, on_entry);
  if (!members) return members.error();
  out.system_members = std::move(*members);
  return out;
}

}  // namespace millrace::backup
