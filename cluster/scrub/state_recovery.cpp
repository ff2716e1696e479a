// Survey, decide, rewrite. Only the final rename changes the state, so a crash repeats the work.
#include "cluster/scrub/state_recovery.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <thread>

#include "cluster/base/durable_file.hpp"
#include "cluster/base/row.hpp"
#include "cluster/journal/journal.hpp"
#include "cluster/scrub/index_rebuild.hpp"
#include "cluster/state/identity.hpp"
#include "cluster/storage/lmdb_check.hpp"

namespace millrace {

namespace {

struct state_survey {
  lmdb_damage pages;
  std::unique_ptr<store> tree;
  std::unique_ptr<store_snapshot> content;  // null if the file is missing or unreadable
  state_findings found;
  bool stale = false;  // there are no usable digests
  bool identity_damaged = false;
};

result<lmdb_damage> scan_state_file(const std::filesystem::path& directory, state_scan& whole) {
  constexpr unsigned threads_max = 8;
  std::vector<state_scan> parts(std::clamp(std::thread::hardware_concurrency(), 1U, threads_max));
  std::vector<lmdb_row_visitor> visitors;
  visitors.reserve(parts.size());
  for (auto& part : parts) visitors.emplace_back(std::bind_front(&state_scan::take, &part));
  auto pages = check_lmdb_pages_in_parallel(directory, visitors);
  for (const auto& part : parts) whole.add(part);
  return pages;
}

result<state_survey> survey_state(const std::filesystem::path& directory, lmdb_options options) {
  state_survey out;
  state_scan scan;
  auto pages = scan_state_file(directory, scan);
  if (!pages) return pages.error();
  out.pages = std::move(*pages);
  for (table_id table = 0; table < digested_tables; ++table)
    if (out.pages.unreadable[table] && table != state_table::indexes) return out;
  std::error_code missing;
  if (std::filesystem::file_size(directory / "data.mdb", missing) == 0 || missing) return out;
  options.read_only = true;
  options.tables = store_tables_max;
  auto tree = open_lmdb_store(directory, options);
  if (!tree) return tree.error();
  out.tree = std::move(*tree);
  auto content = out.tree->snapshot();
  if (!content) return content.error();
  out.content = std::move(*content);
  if (out.pages.unreadable[state_table::indexes]) scan.forget_indexes();
  auto expected = out.pages.unreadable[digest_table] ? std::nullopt : read_digests(*out.content);
  out.stale = !expected;
  out.found = scan.findings(std::move(expected));
  const auto who = out.content->get(state_table::node, bytes{1});
  if (!who) return who.error();
  out.identity_damaged = *who && !parse_identity(std::string(as_text(**who)));
  return out;
}

result<void> copy_table(store_snapshot& from, store& to, table_id table,
                        const std::set<std::string>& dropped) {
  constexpr std::size_t commit_bytes_max = 32 * 1024 * 1024;
  const auto cursor = from.scan(table);
  if (!cursor) return cursor.error();
  write_batch batch;
  auto at = (*cursor)->seek({});
  for (; at && *at; at = (*cursor)->next()) {
    if (dropped.contains(std::string(plant_of_key((*cursor)->key())))) continue;
    batch.put(table, (*cursor)->key(), (*cursor)->value());
    if (batch.size_bytes() < commit_bytes_max) continue;
    if (auto ok = to.commit(batch.writes()); !ok) return ok;
    batch.clear();
  }
  if (!at) return at.error();
  return batch.empty() ? result<void>() : to.commit(batch.writes());
}

result<void> copy_state(const state_survey& old, const std::filesystem::path& to,
                        lmdb_options options, const kind_registry& kinds,
                        const std::set<std::string>& dropped) {
  if (old.tree)
    if (const auto space = old.tree->space())
      options.map_bytes = std::max(options.map_bytes, 2 * space->file_bytes);
  const auto fresh = checked_state::open(to, options);
  if (!fresh) return fresh.error();
  for (table_id table = 0; old.content && table < digested_tables; ++table) {
    if (table == state_table::indexes || (table == state_table::node && old.identity_damaged))
      continue;
    if (auto ok = copy_table(*old.content, **fresh, table, dropped); !ok) return ok;
  }
  return rebuild_indexes(**fresh, kinds,
                         old.pages.unreadable[state_table::indexes] ? nullptr : old.content.get());
}

result<void> rewrite_state(const state_survey& old, const std::filesystem::path& directory,
                           lmdb_options options, const kind_registry& kinds,
                           const std::set<std::string>& dropped) {
  const auto work = directory / "rewrite";
  std::error_code failed, ignored;
  std::filesystem::remove_all(work, failed);
  auto ok = failed ? result<void>() : copy_state(old, work, options, kinds, dropped);
  if (ok && !failed && !dropped.empty()) {
    std::filesystem::remove(directory / "damaged.mdb", ignored);
    std::filesystem::create_hard_link(directory / "data.mdb", directory / "damaged.mdb", ignored);
  }
  if (ok && !failed) std::filesystem::rename(work / "data.mdb", directory / "data.mdb", failed);
  std::filesystem::remove_all(work, ignored);
  if (failed) return error{"disk.failed", work.string() + ": " + failed.message()};
  return ok ? sync_directory(directory) : ok;
}

/// Scans instead of seeking, because keys may be out of order.
journal_index stored_checkpoint(store_snapshot& state, const std::string& name) {
  const auto cursor = state.scan(state_table::plants);
  if (!cursor) return 0;
  for (auto at = (*cursor)->seek({}); at && *at; at = (*cursor)->next()) {
    if (plant_of_key((*cursor)->key()) != name) continue;
    auto row = row_reader::open((*cursor)->value(), name);
    if (!row) return 0;
    (void)row->u8();  // version
    return row->u64();
  }
  return 0;
}

bool has_other_members(const journal_group& g) {
  const auto known = membership::decode(g.snapshot.configuration);
  return known && known->members().size() > 1;
}

}  // namespace

result<state_recovery> recover_state(const std::filesystem::path& directory, lmdb_options options,
                                     store& journal_store, const kind_registry& kinds,
                                     bool use_peers) {
  journal log(journal_store);
  if (auto ok = log.load(); !ok) return ok.error();
  const auto old = survey_state(directory, options);
  if (!old) return old.error();
  const auto& fault = old->pages.detail;
  if (!fault.empty()) spdlog::error("alarm=state.damaged {}: {}", directory.string(), fault);
  state_recovery out;
  std::set<std::string> dropped;
  for (const auto& each : old->found.plants) dropped.insert(each.first);
  for (const auto* g : log.groups()) {
    if (g->closed) continue;
    const bool replays = g->anchor.index == 0, fetches = use_peers && has_other_members(*g);
    const auto damage = old->found.plants.find(g->name);
    if (damage != old->found.plants.end() || (!old->content && !fault.empty())) {
      const auto what = old->content ? damage->second.describe() : "the state file is damaged";
      if (!replays && !fetches) {
        if (!old->content || !damage->second.contained())
          return error{"state.damaged", "plant " + g->name + ": " + what +
                                            ", and the journal no longer has entries 1 to " +
                                            std::to_string(g->anchor.index)};
        dropped.erase(g->name);  // the scrubber reports it
        continue;
      }
      spdlog::error("plant={} alarm=state.damaged {}; recovering from {}", g->name, what,
                    replays ? "the journal" : "a peer");
      dropped.insert(g->name);
      if (replays) out.repaired.insert(g->name);
    } else if (old->found.indexes.contains(g->name)) {
      spdlog::error("plant={} alarm=state.damaged index rows are damaged; rebuilding", g->name);
      out.repaired.insert(g->name);
    }
    if (replays || !fetches) continue;
    if (!old->content || dropped.contains(g->name) ||
        stored_checkpoint(*old->content, g->name) < g->anchor.index)
      out.awaited.insert(g->name);
  }
  if (fault.empty() && !old->stale && !old->identity_damaged && dropped.empty() &&
      old->found.indexes.empty())
    return out;
  spdlog::info("rewriting {} with new indexes and digests", directory.string());
  if (auto ok = rewrite_state(*old, directory, options, kinds, dropped); !ok) return ok.error();
  return out;
}

error with_remedy(error why, bool clustered) {
  if (why.code != "journal.damaged" && why.code != "state.damaged") return why;
  why.detail += ". The node cannot repair this. Move its data directory aside, then ";
  if (clustered)
    why.detail +=
        "add the machine as a new node (`millrace cluster invite`) and remove this one (`millrace "
        "cluster remove-node`). If no other node hosts the plant, ";
  why.detail += "restore the latest backup (`millrace cluster restore`)";
  return why;
}

}  // namespace millrace
