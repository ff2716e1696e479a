// Child rows and parked facts in memory, as the kind harness and the floor double serve them.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "cluster/decision.hpp"

namespace millrace::testing {

/// Rows of one actor by table and key.
using row_map = std::map<std::pair<std::string, std::string>, bytes>;

inline std::optional<bytes> find_in(const row_map& rows, std::string_view table,
                                    std::string_view key) {
  const auto found = rows.find({std::string(table), std::string(key)});
  return found == rows.end() ? std::nullopt : std::optional(found->second);
}

inline keyed_rows<bytes> scan_in(const row_map& rows, std::string_view table,
                                 std::string_view prefix, std::string_view after,
                                 std::size_t limit) {
  keyed_rows<bytes> out;
  for (auto it = rows.lower_bound({std::string(table), std::string(std::max(prefix, after))});
       it != rows.end() && out.size() < limit; ++it) {
    const auto& [its_table, key] = it->first;
    if (its_table != table || !key.starts_with(prefix)) break;
    if (after.empty() || key != after) out.emplace_back(key, it->second);
  }
  return out;
}

inline engine::ParkedT parked_as_fact(std::string exception, std::string code, std::uint8_t command,
                                      bytes body) {
  engine::ParkedT fact;
  fact.exception = std::move(exception);
  fact.code = std::move(code);
  fact.command = command;
  fact.body = std::move(body);
  return fact;
}

}  // namespace millrace::testing
