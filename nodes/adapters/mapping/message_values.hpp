// What an inbound mapping reads of a record's message: /millrace/source, /millrace/message_id and
// /millrace/headers/NAME. Each record carries these values, so it gets only those that are read.
#pragma once

#include <set>

#include "nodes/adapters/kit/connector.hpp"

namespace millrace {

class message_values {
 public:
  /// `file` is a validated mapping.
  explicit message_values(const json_value& file);

  [[nodiscard]] bool are_read() const {
    return source_ || id_ || all_headers_ || !headers_.empty();
  }
  /// An object for `record_form::message`; null unless `are_read`. It never has the Authorization
  /// or Cookie header.
  [[nodiscard]] json_value of(const connectors::pushed_message& message) const;

 private:
  bool source_ = false, id_ = false, all_headers_ = false;
  std::set<std::string> headers_;
};

}  // namespace millrace
