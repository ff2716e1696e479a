// Encoding of the digest rows.
#include "cluster/state/state_digest.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "cluster/base/row.hpp"
#include "cluster/storage/commit_observer.hpp"

namespace millrace {

namespace {

result<table_digests> parse_digests(bytes_view key, bytes_view value) {
  auto in = row_reader::open(value, "digests");
  if (!in) return in.error();
  const bool own = plant_prefix(in->text()) == as_text(key);
  table_digests out{};
  for (auto& sum : out) sum = in->u64();
  if (!own || !in->ok()) return error{"state.damaged", "digests: the row is malformed"};
  return out;
}

}  // namespace

std::string_view state_table_name(table_id table) {
  constexpr std::array<std::string_view, digested_tables> names{
      "actors", "children",   "indexes",      "window", "timers", "outbox", "streams",
      "asks",   "exceptions", "correlations", "plants", "behind", "node",   "installed"};
  return names.at(table);
}

std::string_view plant_of_key(bytes_view key) {
  // Searching from 1 gives a name even to a damaged key that starts with NUL.
  return as_text(key).substr(0, std::min(as_text(key).find('\0', 1), store_key_bytes_max - 1));
}

std::uint64_t row_digest(bytes_view key, bytes_view value) {
  return XXH64(key.data(), key.size(), XXH3_64bits(value.data(), value.size()));
}

table_digests& digests_of(state_digests& all, std::string_view plant) {
  const auto found = all.find(plant);
  return found != all.end() ? found->second : all[std::string(plant)];
}

result<void> check_state_row(table_id table, std::string_view what, bytes_view value) {
  if (table == state_table::indexes || table == state_table::correlations) return {};
  if (table == state_table::children) return check_child(value, what);
  if (table == state_table::actors) {
    const auto body = checked_body(value, what);
    return body ? result<void>() : result<void>(body.error());
  }
  const auto row = row_reader::open(value, what);
  return row ? result<void>() : result<void>(row.error());
}

void put_digests(write_batch& to, const state_digests& changed, std::uint64_t commit) {
  to.put(digest_table, as_bytes_view(plant_prefix({})), row_writer().u64(commit).seal());
  for (const auto& [name, sums] : changed) {
    row_writer row;
    row.text(name);
    for (const auto sum : sums) row.u64(sum);
    to.put(digest_table, as_bytes_view(plant_prefix(name)), row.seal());
  }
}

result<std::optional<table_digests>> read_plant_digests(store_snapshot& state,
                                                        std::string_view plant) {
  const auto key = plant_prefix(plant);
  const auto row = state.get(digest_table, as_bytes_view(key));
  if (!row) return row.error();
  if (!*row) return std::optional<table_digests>();
  const auto sums = parse_digests(as_bytes_view(key), **row);
  if (!sums) return sums.error();
  return std::optional(*sums);
}

std::optional<state_digests> read_digests(store_snapshot& state) {
  const auto cursor = state.scan(digest_table);
  if (!cursor) return std::nullopt;
  auto& rows = **cursor;
  auto at = rows.seek({});
  if (!at || !*at || as_text(rows.key()) != plant_prefix({})) return std::nullopt;
  auto stamp = row_reader::open(rows.value(), "digests");
  if (!stamp || stamp->u64() != lmdb_commit_number(state)) return std::nullopt;
  state_digests out;
  while ((at = rows.next()) && *at) {
    const auto sums = parse_digests(rows.key(), rows.value());
    if (!sums) return std::nullopt;
    out.emplace(plant_of_key(rows.key()), *sums);
  }
  if (!at) return std::nullopt;
  return out;
}

}  // namespace millrace
