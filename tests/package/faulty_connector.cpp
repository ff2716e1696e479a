// A custom connector with typical programming errors. The file named by the setting `switch` names
// the one that is on.
#include <cstdlib>
#include <fstream>
#include <thread>

#include "nodes/adapters/kit/connector_support.hpp"
#include "nodes/adapters/kit/erp_commands.hpp"

namespace millrace::connectors::custom {
namespace {

struct faults {
  setting_values settings;

  [[nodiscard]] bool on(std::string_view name) const {
    std::string current;
    std::ifstream(settings.text("switch")) >> current;
    return current == name;
  }
  /// Appends a line to the file `switch`.log, which stands for the other system's records.
  void log(const std::string& line) const {
    std::ofstream(settings.text("switch") + ".log", std::ios::app) << line + '\n';
  }
  void wait_in(std::string_view fault) const {
    while (on(fault)) std::this_thread::sleep_for(std::chrono::milliseconds(100));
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
    faults_.wait_in("hang");
    if (cursor.empty()) {
      faults_.log("first page of " + faults_.settings.text("site"));
      return input_page{{}, "a"};
    }
    if (faults_.on("cycle")) return input_page{{}, cursor == "a" ? "b" : "a", true};
    if (faults_.on("backlog")) {
      std::this_thread::sleep_for(std::chrono::milliseconds(500));
      return input_page{{}, cursor + 'x', true};
    }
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
  result<std::vector<block_reading>> read_blocks(std::span<const std::string> lots) override {
    if (faults_.on("short")) return std::vector<block_reading>();
    const block_reading gone{block_reading::finding::gone, "The lot has no block."};
    return std::vector(lots.size(), faults_.on("forget") ? gone : block_reading());
  }

 private:
  faults faults_;
  int slow_pages_ = 0;
};

class faulty_output final : public blocking_output {
 public:
  explicit faulty_output(faults all) : faults_(std::move(all)) {}

  attempt_result deliver(const attempt& a) override {
    faults_.throw_in("deliver");
    faults_.log("start at " + faults_.settings.text("site"));
    if (!a.may_repeat) faults_.wait_in("stuck");
    if (faults_.on("forget")) std::this_thread::sleep_for(std::chrono::milliseconds(1'500));
    faults_.log("end");
    if (faults_.on("latin1")) return attempt_refused("gest\xf6rt");
    return attempt_booked(a.may_repeat ? "looked-up" : "new");
  }
  result<mapped_request> preview(const attempt&) const override { throw 42; }
  delivery_limits limits() const override { return {.timeout_ms = 2'000}; }

 private:
  faults faults_;
};

}  // namespace

connector faulty_connector() {
  return {.summary = "Fails on request.",
          .settings = {{.name = "switch"},
                       {.name = "pin", .secret = true},
                       {.name = std::getenv("FAULTY_RENAMED") != nullptr ? "yard" : "site"},
                       verify_interval_setting(),
                       {.name = "poll_interval_ms", .default_value = "100"},
                       {.name = "timeout_ms", .default_value = "5000"}},
          .open_output = [](const endpoint_context& c) -> result<std::unique_ptr<output>> {
            faults{c.settings}.throw_in("open_output");
            return run_on_workers(std::make_unique<faulty_output>(faults{c.settings}), 2);
          },
          .open_input = [](const endpoint_context& c) -> result<std::unique_ptr<input>> {
            faults{c.settings}.throw_in("open_input");
            return std::unique_ptr<input>(std::make_unique<faulty_input>(faults{c.settings}));
          },
          .check = [](const endpoint_context&) -> std::vector<check_result> { throw 42; }};
}

}  // namespace millrace::connectors::custom
