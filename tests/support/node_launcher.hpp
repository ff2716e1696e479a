// How C++ tests start a node and wait for it. millrace_cluster.py does the same for Python tests.
#pragma once

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <functional>
#include <iterator>
#include <string>
#include <thread>
#include <vector>

#include "nodes/demo/process.hpp"
#include "nodes/http/http_client.hpp"

namespace millrace::launcher {

inline constexpr auto patience = std::chrono::seconds(60);

/// False if `holds` stays false for too long. The pauses leave the processor to the nodes.
inline bool poll_until(const std::function<bool()>& holds) {
  constexpr std::chrono::milliseconds pause_max(50);
  const auto end = std::chrono::steady_clock::now() + patience;
  for (std::chrono::milliseconds pause(1); !holds(); pause = std::min(2 * pause, pause_max)) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::sleep_for(pause);
  }
  return true;
}

inline std::string read_log(const std::string& file) {
  std::ifstream in(file);
  return {std::istreambuf_iterator<char>(in), {}};
}

/// Runs `program node --dev` with these options.
inline process start_node(const std::string& program, std::vector<std::string> options,
                          const std::string& log_file) {
  options.insert(options.begin(), {"node", "--dev"});
  auto started = process::start(program, options, log_file);
  BOOST_REQUIRE(started);
  return *std::move(started);
}

/// Fails with the node's log if it exits or does not become ready.
inline void wait_ready(process& node, const std::string& url, const std::string& log_file) {
  http_client client;
  const bool ended = poll_until([&] {
    const auto got = client.send({"GET", url + "/readyz", {}, {}, 20'000});
    return !node.running() || (got && got->status == 200);
  });
  BOOST_REQUIRE_MESSAGE(ended && node.running(), url << " is not ready:\n" << read_log(log_file));
}

}  // namespace millrace::launcher
