// The deterministic simulation of one node, or of several that hold each plant together: many
// seeds, each a run with its own mix of faults, then healing, then the checks. A failing seed
// prints what it found and how to replay it; with a mutant (a guard left out) seeds have to fail.

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <csignal>
#include <cstdio>
#include <optional>

#include <spdlog/spdlog.h>

#include "actors/registry.hpp"
#include "tests/simulation/checks.hpp"
#include "tests/simulation/clients.hpp"
#include "tests/simulation/region_failover.hpp"
#include "tests/simulation/scrub.hpp"

namespace millrace::simulation {
namespace {

constexpr std::int64_t setup_us_max = 60'000'000;
constexpr std::int64_t faults_us = 4'000'000;
constexpr std::int64_t rest_us_max = 180'000'000;
constexpr std::int64_t second_us = 1'000'000;

struct options {
  std::uint64_t first = 1;
  std::uint64_t seeds = 200;
  bool trace = false;
  mutant off = mutant::none;
  bool control = false;  // the faults that go with `off`, and the guard in place
  unsigned nodes = 1;
  bool failover = false;
  bool slow_erp = false;
  bool late_erp = false;
  bool quiet = false;  // says nothing: only the exit code counts
  [[nodiscard]] std::string mode() const {
    if (failover) return "--failover";
    if (late_erp) return "--late-erp --nodes " + std::to_string(nodes);
    return (slow_erp ? "--slow-erp --nodes " : "--nodes ") + std::to_string(nodes);
  }
  [[nodiscard]] bool shows(const mutant_name& m) const {
    if (failover) return m.failover;
    if (slow_erp) return m.slow_erp;
    return nodes > 1 ? m.together : m.alone;
  }
};

struct totals {
  std::uint64_t operations = 0;
  std::uint64_t boots = 0;
  std::uint64_t steps = 0;
  std::uint64_t effects = 0;
  std::uint64_t snapshots_made = 0, snapshots_installed = 0;
  std::uint64_t moves = 0, removals = 0;
};

/// In memory that a gate shares with the processes of its mutants.
volatile std::uint64_t* const running_seed = static_cast<volatile std::uint64_t*>(::mmap(
    nullptr, sizeof(std::uint64_t), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0));

/// A check of the engine that does not hold aborts the program: say in which seed.
extern "C" void on_abort(int) {
  char text[] = "aborted in seed            \n";
  auto seed = static_cast<unsigned long>(*running_seed);
  for (auto* at = text + sizeof text - 3; seed > 0; seed /= 10)
    *at-- = static_cast<char>('0' + seed % 10);
  static_cast<void>(!::write(STDERR_FILENO, text, sizeof text - 1));
}

void come_to_rest(world& w, fleet& n, clients& c, findings& found) {
  const auto until = w.us() + rest_us_max;
  while (w.us() < until) {
    w.run_until(w.us() + second_us);
    if (n.up() && c.quiet() && n.unrest() == 0) return;
    n.retry_dead();
  }
  found.add("I9: not at rest " + std::to_string(rest_us_max / second_us) +
            " s after the faults ended: " +
            (c.quiet() ? "" : "clients wait for answers: " + c.waiting()) + n.restless());
}

findings run(std::uint64_t seed, const kind_registry& kinds, const options& o, totals& sum) {
  world w(seed);
  if (o.trace) w.trace();
  auto drawn = swarm::draw(w, o.nodes);
  if (o.failover) {
    drawn = region_faults(drawn, w);
    drawn.off = o.off;
  } else if (o.slow_erp) {
    drawn = slow_erp_faults(drawn, w);
    drawn.off = o.off;
  } else {
    leave_out(drawn, o.off);
  }
  if (o.control) drawn.off = mutant::none;
  if (o.late_erp) drawn.endpoints = drawn.late_results = true;
  auto faults = drawn.calm();
  faults.late_results = o.late_erp;
  findings found;
  outer_systems outside(w, faults, found);
  fleet n(w, faults, found, outside, kinds);
  clients c(w, faults, found, n);
  n.boot();
  c.start();
  const auto set_up =
      w.chance(0.1) && !o.failover ? 0 : setup_us_max;  // some are set up amid the faults
  while (!c.prepared() && w.us() < set_up) w.run_until(w.us() + 10'000);
  faults = drawn;
  n.begin_faults();
  outside.begin_faults();
  if (o.failover)
    fail_region(w, n, found);
  else
    w.run_until(w.us() + (o.nodes > 1 ? 2 * faults_us : faults_us));
  n.heal();
  outside.heal();
  if (drawn.one_away) n.go_on_without_one();
  w.run_until(w.us() + second_us);
  c.stop();
  come_to_rest(w, n, c, found);
  if (n.up() && c.quiet()) {
    c.retry_exceptions();
    w.run_until(w.us() + second_us);
    come_to_rest(w, n, c, found);
    if (!o.failover) c.replay_some();
    w.run_until(w.us() + second_us);
    const auto store_checkpoints = [&] {
      n.checkpoint();
      w.run_until(w.us() + 2 * second_us + 8 * faults.state_sync_us_max);
    };
    store_checkpoints();
    if (n.unrest() != 0) {  // a timer has just fired, and the followers lack its entry
      come_to_rest(w, n, c, found);
      store_checkpoints();
    }
    check_everything(n, c, outside, kinds, found);
    if (found.none() && o.nodes == 1 && w.chance(0.3)) check_scrub(w, n.at(1), c, found);
  }
  sum.operations += c.operations().size();
  sum.boots += n.boots();
  sum.steps += w.steps();
  sum.effects += outside.effects();
  sum.moves += n.placements().moves_ended();
  sum.removals += n.placements().nodes_removed();
  for (const auto* machine : n.nodes()) {
    sum.snapshots_made += machine->snapshots_made();
    sum.snapshots_installed += machine->snapshots_installed();
  }
  return found;
}

/// The number of seeds that failed; with a mutant it ends with the first.
std::uint64_t run_all(const kind_registry& kinds, const options& o) {
  totals sum;
  std::uint64_t failed = 0;
  auto seed = o.first;
  for (; seed < o.first + o.seeds && (o.off == mutant::none || failed == 0); ++seed) {
    *running_seed = seed;
    const auto found = run(seed, kinds, o, sum);
    if (found.none()) continue;
    ++failed;
    if (o.quiet) continue;
    std::printf("seed %llu failed; replay: ./mill sim %s --seed %llu\n",
                static_cast<unsigned long long>(seed), o.mode().c_str(),
                static_cast<unsigned long long>(seed));
    for (const auto& what : found.all()) std::printf("  %s\n", what.c_str());
    std::fflush(stdout);
  }
  if (!o.quiet && o.nodes > 1)
    std::printf("%llu snapshots made, %llu installed; %llu moves, %llu nodes removed\n",
                static_cast<unsigned long long>(sum.snapshots_made),
                static_cast<unsigned long long>(sum.snapshots_installed),
                static_cast<unsigned long long>(sum.moves),
                static_cast<unsigned long long>(sum.removals));
  if (!o.quiet)
    std::printf(
        "%llu seeds: %llu commands, %llu boots, %llu deliveries, %llu events; %llu failed\n",
        static_cast<unsigned long long>(seed - o.first),
        static_cast<unsigned long long>(sum.operations), static_cast<unsigned long long>(sum.boots),
        static_cast<unsigned long long>(sum.effects), static_cast<unsigned long long>(sum.steps),
        static_cast<unsigned long long>(failed));
  return failed;
}

/// In a process of its own, since a check of the engine may notice it first. True when a seed
/// fails; running_seed says which.
bool fails(const kind_registry& kinds, const options& o) {
  std::fflush(stdout);
  const auto child = fork();
  if (child == 0) {
    std::signal(SIGABRT, SIG_DFL);
    std::freopen("/dev/null", "w", stderr);
    _exit(run_all(kinds, o) > 0 ? 1 : 0);
  }
  int status = 0;
  waitpid(child, &status, 0);
  return !WIFEXITED(status) || WEXITSTATUS(status) != 0;
}

/// The first seed that fails because of the mutant: with the guard in place it does not.
std::optional<std::uint64_t> caught_by(const kind_registry& kinds, options o) {
  const auto end = o.first + o.seeds;
  while (o.first < end) {
    o.seeds = end - o.first;
    if (!fails(kinds, o)) return std::nullopt;
    const std::uint64_t seed = *running_seed;
    auto control = o;
    control.control = true;
    control.first = seed;
    control.seeds = 1;
    if (!fails(kinds, control)) return seed;
    o.first = seed + 1;
  }
  return std::nullopt;
}

/// False when a mutant is not caught.
bool catch_mutants(const kind_registry& kinds, options o) {
  bool all = true;
  o.quiet = true;
  for (const auto& m : mutants) {
    if (!o.shows(m)) continue;
    o.off = m.what;
    const std::string name(m.name);
    const auto seed = caught_by(kinds, o);
    if (seed)
      std::printf("%-24s caught by %s --seed %llu --mutant %s\n", name.c_str(), o.mode().c_str(),
                  static_cast<unsigned long long>(*seed), name.c_str());
    else
      std::printf("%-24s NOT CAUGHT by %llu seeds of %u nodes\n", name.c_str(),
                  static_cast<unsigned long long>(o.seeds), o.nodes);
    std::fflush(stdout);
    all = all && seed.has_value();
  }
  return all;
}

}  // namespace
}  // namespace millrace::simulation

int main(int argc, char** argv) {
  using namespace millrace;
  using simulation::mutant;
  CLI::App app("Deterministic simulation of a cluster");
  simulation::options o;
  std::uint64_t only = 0;
  std::string without;
  bool gate = false;
  app.add_option("--seeds", o.seeds, "how many")->capture_default_str();
  app.add_option("--first", o.first, "the first of them")->capture_default_str();
  app.add_option("--seed", only, "run just this one, or start here if --seeds is given");
  app.add_option("--nodes", o.nodes, "that hold each plant together; with 4 its members change")
      ->check(CLI::IsMember({1u, 3u, 4u, 5u}))
      ->capture_default_str();
  app.add_flag("--failover", o.failover, "lose a region while its standby installs a snapshot");
  app.add_flag("--slow-erp", o.slow_erp, "the ERP ignores keys, and books late; leaders hand over")
      ->excludes("--failover");
  app.add_flag("--late-erp", o.late_erp, "the systems only accept a message, and report later")
      ->excludes("--failover", "--slow-erp");
  app.add_flag("--trace", o.trace, "print what happens");
  std::vector<std::string> names;
  for (const auto& m : simulation::mutants) names.emplace_back(m.name);
  app.add_option("--mutant", without, "leave this guard out: ends at the first seed that fails")
      ->check(CLI::IsMember(names));
  app.add_flag("--mutants", gate, "fail unless each mutant is caught within the seeds");
  CLI11_PARSE(app, argc, argv);
  if (o.failover) o.nodes = 4;
  spdlog::set_pattern("%v");
  spdlog::set_level(o.trace ? spdlog::level::info : spdlog::level::critical);
  if (only != 0) {
    o.first = only;
    if (app.count("--seeds") == 0) o.seeds = 1;
  }
  for (const auto& m : simulation::mutants)
    if (m.name == without) o.off = m.what;
  kind_registry kinds;
  actors::register_kinds(kinds);
  if (gate) return simulation::catch_mutants(kinds, o) ? 0 : 1;
  std::signal(SIGABRT, simulation::on_abort);
  return simulation::run_all(kinds, o) == 0 ? 0 : 1;
}
