// A custom connector with typical programming errors. The file named by the setting `switch` names
// the one that is on.
#include <cstdlib>
#include <fstream>
#include <thread>

#include "nodes/adapters/kit/connector_support.hpp"

namespace millrace::connectors::custom {
namespace {

struct faults {
  setting_values settings;

  [[nodiscard]] bool on(std::string_view name) const {
    std::string current;
    std::ifstream(settings.text("switch")) >> current;
    return current == name;
  }
  void throw_in(std::string_view function) const {
    if (on(function)) throw std::runtime_error("no login with " + settings.text("pin"));
  }
};

class faulty_input final : public input {
 public:
  explicit faulty_input(faults all) : faults_(std::move(all)) {}

  result<input_page> poll(const std::string& cursor) override {
    faults_.throw_in("poll");
    while (faults_.on("hang")) std::this_thread::sleep_for(std::chrono::milliseconds(100));
    if (faults_.on("slow")) {  // 35 empty pages take longer than a poll may be silent
      std::this_thread::sleep_for(std::chrono::seconds(1));
      if (++slow_pages_ < 35) return input_page{{}, cursor, true};
      std::ofstream(faults_.settings.text("switch")) << "done";
    }
    return input_page{{}, cursor, faults_.on("spin")};
  }
  result<void> acknowledge(const input_page&, std::span<const record_outcome>) override {
    faults_.throw_in("acknowledge");
    return {};
  }
  result<std::vector<input_record>> split(const pushed_message& message) override {
    faults_.throw_in("split");
    return input::split(message);
  }
  result<mapped_record> map(const input_record&) override { throw 42; }

 private:
  faults faults_;
  int slow_pages_ = 0;
};

class faulty_output final : public blocking_output {
 public:
  explicit faulty_output(faults all) : faults_(std::move(all)) {}

  attempt_result deliver(const attempt& a) override {
    faults_.throw_in("deliver");
    if (faults_.on("latin1")) return attempt_refused("gest\xf6rt");
    return attempt_booked(a.may_repeat ? "looked-up" : "new");
  }
  result<mapped_request> preview(const attempt&) const override { throw 42; }

 private:
  faults faults_;
};

}  // namespace

connector faulty_connector() {
  return {.summary = "Fails on request.",
          .settings = {{.name = "switch"},
                       {.name = "pin", .secret = true},
                       {.name = std::getenv("FAULTY_RENAMED") != nullptr ? "yard" : "site"},
                       {.name = "poll_interval_ms", .default_value = "100"},
                       {.name = "timeout_ms", .default_value = "5000"}},
          .open_output = [](const endpoint_context& c) -> result<std::unique_ptr<output>> {
            faults{c.settings}.throw_in("open_output");
            return run_on_workers(std::make_unique<faulty_output>(faults{c.settings}));
          },
          .open_input = [](const endpoint_context& c) -> result<std::unique_ptr<input>> {
            faults{c.settings}.throw_in("open_input");
            return std::unique_ptr<input>(std::make_unique<faulty_input>(faults{c.settings}));
          },
          .check = [](const endpoint_context&) -> std::vector<check_result> { throw 42; }};
}

}  // namespace millrace::connectors::custom
