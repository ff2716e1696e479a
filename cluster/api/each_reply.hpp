// A sink for those who send one command, or a few, and take each answer by itself.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "cluster/api/engine.hpp"

namespace millrace {

/// Calls `f` for every reply, on the engine's threads: as a reply_sink, it must not block.
class each_reply final : public reply_sink {
 public:
  explicit each_reply(std::function<void(reply)> f) : f_(std::move(f)) {}
  void on_replies(std::vector<reply> replies) override {
    for (auto& r : replies) f_(std::move(r));
  }

 private:
  std::function<void(reply)> f_;
};

/// Sends one command; `f` is called with its reply, as each_reply does.
inline void submit_one(engine_api& to, request r, std::function<void(reply)> f) {
  std::vector<request> one;
  one.push_back(std::move(r));
  to.submit(std::move(one), std::make_shared<each_reply>(std::move(f)));
}

}  // namespace millrace
