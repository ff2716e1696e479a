// What a search of the message log asks for. Every node gets the same query, as JSON.
#pragma once

#include <map>

#include "nodes/services/messages/message_format.hpp"
#include "nodes/services/messages/number_match.hpp"

namespace millrace::messages {

struct message_query {
  std::vector<std::string> plants = {};     // empty = all
  std::string number = {};                  // see number_pattern
  std::map<field, std::string> equal = {};  // fields that must have these values
  std::int64_t since_micros = 0;            // inclusive
  log_place before = {INT64_MAX - 1, 0};    // exclusive
  std::size_t limit = 50;
  detail_level level = detail_level::summary;
  bool wants_links = false;  // so a message that is about no actor hides nothing

  [[nodiscard]] json_value to_json() const;
  [[nodiscard]] static message_query from_json(const json_value& given);
};

/// A query's conditions, except for the time.
class message_filter {
 public:
  /// `query` outlives the filter.
  explicit message_filter(const message_query& query);
  [[nodiscard]] bool accepts(const stored_message& message) const;
  /// A file whose `word_filter` lacks one of these has no hit.
  [[nodiscard]] std::span<const std::uint64_t> words() const { return words_; }
  /// Adds the words of a message that a query can ask for.
  static void add_words(const stored_message& message, word_filter& to);

 private:
  const message_query& query_;
  number_pattern pattern_;
  std::vector<std::uint64_t> words_;
};

}  // namespace millrace::messages
