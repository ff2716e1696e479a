// What a journal entry says to an auditor: who did what, when, why and on whose behalf, one JSON
// object a record. Pure; the same text follows from the same entry anywhere.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/api/entry_source.hpp"
#include "schemas/model.hpp"

namespace millrace::audit {

/// Which records are wanted; empty = all.
struct filter {
  std::string actor;      // "kind/id"
  std::string principal;  // who sent it, or the person on whose behalf
  std::set<std::string, std::less<>> hidden_kinds = {};  // left out in any case; not for files
  std::set<std::string, std::less<>> kinds_without_data = {};  // their events show only the type
  bool only_clients = false;  // the commands of clients, without the nodes' own; not for files
  [[nodiscard]] bool all() const { return actor.empty() && principal.empty(); }
};

/// The wanted records of an entry as JSON objects, in order; none of barriers and configurations.
/// Error: journal.damaged (the payload is no entry).
[[nodiscard]] result<std::vector<std::string>> records_of(const schema_model& model,
                                                          const chained_entry& e, const filter& f);
/// The kinds of the actors that an entry has records of. Error: journal.damaged.
[[nodiscard]] result<std::set<std::string>> kinds_in(const chained_entry& e);
/// Stamp of an entry; not given of barriers and configurations.
[[nodiscard]] timestamp stamp_of(const chained_entry& e);
/// "command", "barrier", "change".
[[nodiscard]] std::string_view type_name(std::uint8_t type);

}  // namespace millrace::audit
