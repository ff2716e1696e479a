// Each `joined` event has the whole address and key, so the last one overrides the checkpoint.
#include "nodes/backup/recorded_node.hpp"

#include "cluster/api/placement.hpp"
#include "cluster/journal/entry.hpp"
#include "cluster/snapshot/backup_part.hpp"
#include "cluster/state/state_tables.hpp"
#include "schemas/system/node_kind.hpp"

namespace millrace::backup {
namespace {

template <class Table>
std::optional<node_link> link_in(const flatbuffers::Vector<std::uint8_t>* packed) {
  if (packed == nullptr || packed->size() == 0) return std::nullopt;
  const auto& table = *flatbuffers::GetRoot<Table>(packed->data());
  if (flatbuffers::GetString(table.public_key()).empty()) return std::nullopt;  // only invited
  return node_link{table.public_key()->str(), flatbuffers::GetString(table.consensus())};
}

}  // namespace

result<recorded_node> read_recorded_node(file_area& files, const std::string& name,
                                         node_number number) {
  const auto actor = "node/" + std::to_string(number);
  const auto key = actor_key(system_plant, actor);
  recorded_node out;
  const auto on_row = [&](const write& row) {
    if (row.table != state_table::actors || !std::ranges::equal(row.key, as_bytes_view(key)))
      return;
    if (const auto body = checked_body(row.head, actor)) {
      const bytes aligned(body->begin(), body->end());
      out.link =
          link_in<node::State>(flatbuffers::GetRoot<engine::ActorRow>(aligned.data())->state());
    }
  };
  const auto on_entry = [&](const log_entry& entry) {
    if (entry.type != entry_type::command) return;
    for (const auto* record : entry_view::trusted(*entry.payload)) {
      if (record->events() == nullptr || flatbuffers::GetString(record->actor()) != actor) continue;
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
