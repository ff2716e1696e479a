#include "nodes/adapters/kit/exception_guard.hpp"

#include <atomic>
#include <set>

#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/kit/redaction.hpp"

namespace millrace::connectors {
namespace {

constexpr unsigned pages_without_progress_max = 100;
constexpr std::size_t remembered_pages_max = 10'000;

/// Runs a call that returns a `result`.
struct call_guard {
  std::vector<std::string> secrets;

  template <class Call>
  auto operator()(const std::string& function, Call call) const -> decltype(call()) {
    try {
      return call();
    } catch (...) {
      return error{"kind.fault", "The connector threw an exception in " + function + ": " +
                                     redact_secrets(current_exception_text(), secrets)};
    }
  }
};

/// Runs a call that cannot return an error.
template <class T, class Call>
T or_else(T safe_value, Call call) {
  try {
    return call();
  } catch (...) {
    return safe_value;
  }
}

template <class T>
void guard_property(std::function<T(const setting_values&)>& property, T safe_value) {
  if (!property) return;
  property = [inner = property, safe_value](const setting_values& settings) {
    return or_else(safe_value, [&] { return inner(settings); });
  };
}

class guarded_input final : public input {
 public:
  guarded_input(std::unique_ptr<input> inner, call_guard guard, const endpoint_context& context)
      : inner_(std::move(inner)),
        guard_(std::move(guard)),
        is_subscription_(!context.settings.has("poll_interval_ms")) {}

  result<input_page> poll(const std::string& cursor) override {
    return guard_("poll", [&] { return inner_->poll(cursor); });
  }
  result<void> acknowledge(const input_page& page,
                           std::span<const record_outcome> outcomes) override {
    auto done = guard_("acknowledge", [&] { return inner_->acknowledge(page, outcomes); });
    if (done && count_repeats(page) >= pages_without_progress_max)
      return error{"kind.fault",
                   "The connector keeps setting `more` on pages that it has returned before."};
    return done;
  }
  result<void> authenticate(const pushed_message& message) override {
    return guard_("authenticate", [&] { return inner_->authenticate(message); });
  }
  result<std::vector<input_record>> split(const pushed_message& message) override {
    return guard_("split", [&] { return inner_->split(message); });
  }
  result<mapped_record> map(const input_record& record) override { return inner_->map(record); }
  bool maps_without_state() const override {
    return or_else(false, [&] { return inner_->maps_without_state(); });
  }
  result<std::vector<block_reading>> read_blocks(std::span<const std::string> lots) override {
    auto readings = guard_("read_blocks", [&] { return inner_->read_blocks(lots); });
    if (readings && readings->size() != lots.size())
      return error{"kind.fault", "The connector did not return one reading for each lot."};
    return readings;
  }
  bool finds_surplus() const override {
    return or_else(false, [&] { return inner_->finds_surplus(); });
  }
  std::optional<pushed_reply> reply(const pushed_message& message,
                                    const result<json_value>& report) override {
    return or_else(std::optional<pushed_reply>(), [&] { return inner_->reply(message, report); });
  }
  disturbed_lots take_disturbed() override {
    return or_else(disturbed_lots{.all = true}, [&] { return inner_->take_disturbed(); });
  }

 private:
  /// How many pages in a row have repeated one since the last page without `more`.
  unsigned count_repeats(const input_page& page) {
    if (is_subscription_ || !page.more || pages_.size() >= remembered_pages_max) pages_.clear();
    auto text = page.cursor;
    for (const auto& record : page.records)
      text += record.key.empty() ? record.content : record.key;
    repeats_ = pages_.insert(std::hash<std::string>()(text)).second ? 0 : repeats_ + 1;
    return repeats_;
  }

  std::unique_ptr<input> inner_;
  call_guard guard_;
  bool is_subscription_;         // it waits for records within `poll`, and always has more
  std::set<std::size_t> pages_;  // hashes
  unsigned repeats_ = 0;
};

class guarded_output final : public output {
 public:
  guarded_output(std::unique_ptr<output> inner, call_guard guard, const endpoint_context&)
      : inner_(std::move(inner)), guard_(std::move(guard)) {}

  void attempt_delivery(attempt a, std::function<void(attempt_result)> cb) override {
    // The connector may have called or stored the callback before it threw.
    const auto finish_once = [finish = std::move(cb),
                              finished =
                                  std::make_shared<std::atomic_flag>()](attempt_result outcome) {
      if (!finished->test_and_set()) finish(std::move(outcome));
    };
    try {
      inner_->attempt_delivery(std::move(a), finish_once);
    } catch (...) {
      finish_once(attempt_threw());
    }
  }
  result<mapped_request> preview(const attempt& a) const override {
    return guard_("preview", [&] { return inner_->preview(a); });
  }
  delivery_limits limits(std::string_view plant, System system) const override {
    return or_else(delivery_limits{.concurrency = 1},
                   [&] { return inner_->limits(plant, system); });
  }

 private:
  std::unique_ptr<output> inner_;
  call_guard guard_;
};

/// Replaces `open_input` or `open_output`.
template <class Guarded, class Side>
void guard_side(std::function<result<std::unique_ptr<Side>>(const endpoint_context&)>& open,
                const char* function, const std::vector<setting>& declared) {
  if (!open) return;
  open = [inner = open, function,
          declared](const endpoint_context& context) -> result<std::unique_ptr<Side>> {
    const call_guard guard{secret_values(declared, context.settings)};
    auto opened = guard(function, [&] { return inner(context); });
    if (!opened) return opened;
    return std::unique_ptr<Side>(std::make_unique<Guarded>(std::move(*opened), guard, context));
  };
}

}  // namespace

std::string current_exception_text() {
  try {
    throw;
  } catch (const std::exception& failure) {
    return failure.what();
  } catch (...) {
    return "not a std::exception";
  }
}

attempt_result attempt_threw() {
  return attempt_failed("The connector threw an exception: " + current_exception_text(), true);
}

connector with_exception_guard(connector unguarded) {
  auto out = std::move(unguarded);
  guard_side<guarded_input>(out.open_input, "open_input", out.settings);
  guard_side<guarded_output>(out.open_output, "open_output", out.settings);
  guard_property(out.enabled, directions{false, false});
  guard_property(out.is_live_input, false);
  if (out.check)
    out.check = [inner = out.check, declared = out.settings](const endpoint_context& context) {
      const auto checks = call_guard{secret_values(declared, context.settings)}(
          "check", [&]() -> result<std::vector<check_result>> { return inner(context); });
      return checks ? *checks : std::vector{checked("connector", checks.error())};
    };
  return out;
}

}  // namespace millrace::connectors
