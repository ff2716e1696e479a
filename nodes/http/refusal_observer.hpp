// Tells a handler of the requests that the server refuses before their bodies are complete.
#pragma once

#include "nodes/http/message.hpp"

namespace millrace::http {

/// A `handler` may also implement this.
class refusal_observer {
 public:
  virtual ~refusal_observer() = default;
  /// `head` has no body. Runs on the connection's thread, and must not block.
  virtual void body_refused(const request& head, const error& why) = 0;
};

}  // namespace millrace::http
