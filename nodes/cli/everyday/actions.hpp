// What the everyday commands do once their options are parsed.
// Each function prints its result and returns the exit code.
#pragma once

#include <optional>

#include "nodes/cli/everyday/arguments.hpp"

namespace millrace::cli {

/// `words`: KIND VERB [PLANT/ID] [NAME=VALUE...]. `hint` follows the error for an unknown kind.
result<int> run_kind_verb(api_session& api, word_span words, const std::string& data, bool help,
                          const std::string& hint = {});
/// The description of a kind in this binary, by its name or collection.
[[nodiscard]] std::optional<json_value> built_in_kind(std::string name);
/// Every verb of a described kind, as {name, doc}; commands have more members.
[[nodiscard]] json_value verbs_of_kind(const json_value& described);
int print_command_outcome(const api_session& api, const json_value& outcome);

/// `words`: VERB [ID...] [NAME=VALUE...]
result<int> run_exception_verb(api_session& api, word_span words, const std::string& data);
result<int> run_dlq_verb(api_session& api, word_span words, const std::string& data, bool all);

result<int> show_search(api_session& api, const std::string& text);
result<int> show_timeline(api_session& api, const actor_name& order_name);
result<int> show_transaction(api_session& api, const std::string& correlation);
result<int> show_genealogy(api_session& api, const std::string& path,
                           const query_parameters& query);
/// `view` is "recall" or "hold-preview".
result<int> show_recall(api_session& api, const std::string& view, const query_parameters& query);
/// With a `file`, writes the workbook instead.
result<int> show_trace_records(api_session& api, const query_parameters& query,
                               const std::string& file);
result<int> show_events(api_session& api, const query_parameters& filter, std::string after,
                        bool follow);

}  // namespace millrace::cli
