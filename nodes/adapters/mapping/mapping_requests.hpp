// A rule's list of requests, each of which can read the responses to the earlier ones. Pure.
// Nothing is kept between attempts: each starts at the first request, and asks the system what has
// been done. So a new leader needs no state.
#pragma once

#include <set>

#include "nodes/adapters/mapping/mapping_rules.hpp"

namespace millrace {

inline constexpr int listed_requests_max = 8;

/// Whether an entry of "requests" changes nothing in the system.
[[nodiscard]] bool is_search(const json_value& request);
[[nodiscard]] bool has_lookup(const json_value& request);
/// Whether its condition reads an earlier response.
[[nodiscard]] bool depends_on_responses(const json_value& file, const json_value& request);
/// Whether a further attempt would send this write again, although that may do harm.
[[nodiscard]] bool may_book_twice(const json_value& file, const json_value& request);

/// One attempt's way through the list.
class request_list {
 public:
  /// `rule` has "requests", and is part of `file`, which outlives this.
  request_list(const json_value& file, const json_value& rule, json_value envelope,
               const mapping_context& context);

  [[nodiscard]] std::span<const json_value> requests() const { return requests_; }
  /// One, or one for each item of "each". None if the request's condition is not met.
  [[nodiscard]] result<std::vector<mapped_request>> render(const json_value& request) const;
  /// The item of "each" behind a result of `render`. Null unless the list is in the delivery's
  /// data.
  [[nodiscard]] const json_value* delivered_item(const json_value& request,
                                                 std::size_t position) const;
  /// The request that is made first. Error: mapping.ignored if there is none.
  [[nodiscard]] result<mapped_request> first() const;
  /// How many records a search has found, if later requests would use only the first. Else 0.
  [[nodiscard]] std::size_t ambiguous_results(const json_value& search) const;
  /// Whether later requests use a list of a search, and the system has more records than it has
  /// sent.
  [[nodiscard]] bool is_cut(const json_value& search, bool has_next_link) const;
  /// The document of each record that a search has found, if later requests use its whole list.
  [[nodiscard]] std::set<std::string> used_records(const json_value& search) const;
  /// Lets later requests read a response, and the document in it.
  void take_response(const json_value& request, std::string_view body);
  /// The same for a request that is skipped, because its lookup has found the document.
  void take_lookup(const json_value& request, std::string_view body);

 private:
  void take_document(const json_value& request, const json_value& response,
                     const std::string& pointer);
  void keep(std::string_view group, const json_value& request, json_value value);

  const json_value& file_;
  const json_value& rule_;
  std::span<const json_value> requests_;
  mapping_context context_;
  json_value message_;  // the envelope, with "responses" and "documents"
};

}  // namespace millrace
