// Runs the demo from start to end and leaves no process behind.
#include "nodes/demo/demo.hpp"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <iterator>

#include "nodes/common/dev_token.hpp"
#include "nodes/common/exit_codes.hpp"
#include "nodes/config/config.hpp"
#include "nodes/demo/live_plants.hpp"
#include "nodes/demo/scenario_player.hpp"
#include "nodes/ingress/auth.hpp"

namespace millrace::demo {
namespace {

constexpr int exit_interrupted = 130;
constexpr std::chrono::seconds restart_pause{30};  // long enough to look at the console

sigset_t stop_signals() {
  sigset_t out;
  sigemptyset(&out);
  sigaddset(&out, SIGINT);
  sigaddset(&out, SIGTERM);
  return out;
}

void print_hints(timeline& t, const world& w) {
  const auto console = w.node_urls().front() + "/#/";
  const auto hint = [&](const std::string& text, const std::string& page) {
    t.note("  " + text);
    t.note("     " + console + page);
  };
  t.title("\nHamburg and Lyon keep producing. Open the console with the last link, then try:");
  hint("1. See why order 1000043 waits, and retry its failed posting.", "orders/hamburg/1000043");
  hint("2. Read the messages that Millrace exchanged for that order.", "messages?q=1000043");
  hint("3. See which systems have blocked the lot of hold H-20, and preview its release.",
       "holds/lyon/H-20");
  hint("4. Run a recall drill on supplier lot L-17. Then hold it in both plants.",
       "recall?supplier_lot=L-17");
  hint("5. Compare the stock. Only the failed posting makes a difference.", "reconciliation");
  if (w.node_urls().size() > 2)  // not the first node, which serves the console
    hint("6. Stop node 3 with `kill -9 " + std::to_string(w.node_process(2)) +
             "`, and watch the plants carry on.",
         "overview");
}

void print_urls(timeline& t, const world& w, const scenario& told, bool live) {
  t.title("\nEverything is still running. Press Ctrl-C to stop.");
  t.note("  shell      export MILLRACE_URL=" + w.url_list() +
         " MILLRACE_TOKEN=" + dev_token("console"));
  for (const auto& s : told.systems) {
    auto name = s.name;
    name.resize(std::max<std::size_t>(name.size() + 1, 11), ' ');
    t.note("  " + name + w.simulator_url(s.name) + "/state");
  }
  t.note("  logs       " + w.directory());
  if (live) t.note("  drill key  " + w.directory() + "/drill-key.pub");
  if (live) print_hints(t, w);
  t.title("\nOpen the console: " + w.node_urls().front() + "/#token=" + dev_token("console"));
  std::fflush(stdout);
}

// Ends with the signal. Without a majority of nodes, a step would block until they are back.
void wait_for_end(world& w, timeline& t, bool live) {
  const auto signals = stop_signals();
  const timespec pause{2, 0};
  for (std::uint64_t step = 0; sigtimedwait(&signals, nullptr, &pause) < 0;) {
    for (const auto& change : w.tend_nodes(restart_pause)) t.note(change);
    std::fflush(stdout);
    if (live && w.majority_runs()) advance_production(w, step++);
  }
  static_cast<void>(w.tend_nodes(std::chrono::hours(1)));  // a node that was killed has not failed
}

/// A built-in scenario by its name, else a file's. Error: scenario.invalid.
result<scenario> read_scenario(const std::string& name) {
  for (const auto& known : built_in_scenarios())
    if (known.name == name) return parse_scenario(known.text);
  std::ifstream in(name, std::ios::binary);
  if (!in) return error{"scenario.invalid", "no scenario '" + name + "' (see demo --list)"};
  const std::string text{std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
  return parse_scenario(text);
}

result<scenario> with_live_plants(scenario first) {
  auto rest = live_plants_scenario();
  if (!rest) return rest;
  first.systems = rest->systems;
  first.steps.insert(first.steps.end(), rest->steps.begin(), rest->steps.end());
  return first;
}

}  // namespace

void print_scenarios() {
  for (const auto& known : built_in_scenarios()) {
    const auto told = parse_scenario(known.text);
    std::printf("%-24.*s %s\n", static_cast<int>(known.name.size()), known.name.data(),
                told ? told->title.c_str() : told.error().detail.c_str());
  }
}

int run(const options& o) {
  ::unsetenv("MILLRACE_TOKEN");  // a scenario's commands use the development tokens
  // Nodes, simulators and commands inherit it.
  if (!is_loopback(o.address)) ::setenv(dev_secret_variable, gateway::make_token().c_str(), 1);
  const bool live = !o.once && o.scenario == options().scenario;
  auto told = read_scenario(o.scenario);
  if (told && live) told = with_live_plants(*told);
  if (!told) {
    std::fprintf(stderr, "demo: %s\n", told.error().detail.c_str());
    return cli::exit_usage;
  }
  // Blocked from here on, before any thread: the story asks whether one waits, so that nothing is
  // left behind.
  const auto signals = stop_signals();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  const bool narrated = std::ranges::any_of(
      told->steps, [](const auto& s) { return s.what == scenario_step::kind::tell; });
  const bool brief = narrated && !o.verbose && !o.json;
  timeline t(o.json ? stderr : stdout, brief);
  t.title("Millrace: " + told->title);
  if (!told->about.empty()) t.note(told->about + (brief ? "\n" : ""));
  auto opened = world::open({"/proc/self/exe", o.seed, told->systems, o.nodes, o.address, o.port});
  if (!opened) {
    std::fprintf(stderr, "demo: %s\n", opened.error().detail.c_str());
    return cli::exit_unavailable;
  }
  auto& w = **opened;
  t.step("demo", "node and simulators run in processes of their own, data in " + w.directory());
  if (o.keep) {
    w.keep_directory();
    t.tell("Demo", "Data and logs are kept in " + w.directory());
  }
  const bool held = play(*told, w, t);
  if (interrupted()) {
    t.note("\nInterrupted.");
    return exit_interrupted;
  }
  if (!held) {
    t.note("\nThe end of the node's log:\n" + w.log_end("node"));
  } else if (!o.once) {
    t.summary();
    if (o.json) std::printf("%s\n", t.json().c_str());
    std::fflush(stdout);
    if (live)
      for (const auto& done : {install_drill_key(w), install_endpoints(w, told->systems)})
        if (!done) t.note(done.error().detail);
    print_urls(t, w, *told, live);
    wait_for_end(w, t, live);
    return w.stop_node() == 0 ? cli::exit_fine : cli::exit_failed;
  }
  if (held) {
    t.chapter("The end");
    const int code = w.stop_node();
    t.expectation("the node stops cleanly on SIGTERM", code == 0,
                  "exit code " + std::to_string(code));
    for (const auto& data : w.data()) {
      const int verified = w.run({"journal", "verify", "--data", data});
      t.expectation("the journal's hash chain is intact", verified == 0,
                    "exit code " + std::to_string(verified));
    }
  }
  t.summary();
  if (o.json) std::printf("%s\n", t.json().c_str());
  return t.failed() == 0 ? cli::exit_fine : cli::exit_failed;
}

}  // namespace millrace::demo
