// A command is answered once its own lot is held. The hold then takes one commit for each link to a
// descendant, so the next record would overtake it unless it waited.
#pragma once

#include <spdlog/spdlog.h>

#include <thread>

#include "cluster/api/urgent_messages.hpp"
#include "nodes/services/endpoints/command_runner.hpp"

namespace millrace::endpoints {

/// One thread at a time. Errors are those of an unavailable plant.
class spreading_holds {
 public:
  spreading_holds(blocking_engine& engine, std::string plant)
      : engine_(engine), query_{std::move(plant), std::string(urgent_messages_kind), {}, {}, 1} {}

  /// Adds the commands of a record that may have placed, spread or released a hold.
  void watch(const record_report& report) {
    for (const auto& line : report.commands.items())
      if (line.has("correlation") && line.text("outcome") != "refused")
        query_.filters.emplace_back("correlation", line.text("correlation"));
  }

  [[nodiscard]] bool is_watching() const { return !query_.filters.empty(); }

  /// Returns once the watched holds have reached every descendant in the plant.
  [[nodiscard]] result<void> wait() {
    return wait_unless([] { return false; });
  }

  /// `is_urgent` is asked only if there is something to wait for. The holds then stay watched.
  [[nodiscard]] result<void> wait_unless(const std::function<bool()>& is_urgent) {
    const auto deadline = std::chrono::steady_clock::now() + wait_max;
    for (auto pause = pause_min; is_watching(); pause = std::min(2 * pause, pause_max)) {
      const auto page =
          engine_.call<list_page>([&](engine_api& api, auto cb) { api.list(query_, cb); });
      // A leader of an earlier version does not know the query.
      if (!page && page.error().code != "route.unknown") return page.error();
      if (!page || page->next.empty()) break;
      if (std::chrono::steady_clock::now() > deadline) {
        spdlog::warn(
            "plant={} an input continues although a hold has not reached {} within {} s. Run "
            "`millrace cluster doctor`",
            query_.plant, page->next, wait_max.count());
        break;
      }
      if (pause == pause_min && query_.filters.size() < watched_max && is_urgent()) return {};
      std::this_thread::sleep_for(pause);
    }
    query_.filters.clear();
    return {};
  }

 private:
  /// A quarantined lot would otherwise stop the whole input.
  static constexpr std::chrono::seconds wait_max{30};
  static constexpr std::chrono::microseconds pause_min{250}, pause_max{16'000};
  static constexpr std::size_t watched_max = 1'000;  // each query names all of them

  blocking_engine& engine_;
  list_query query_;
};

}  // namespace millrace::endpoints
