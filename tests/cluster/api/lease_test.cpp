// layer: cluster
// A plant that standbys may take over is led only with a lease: without one nothing is
// acknowledged, proposed or delivered, and whoever takes it over waits until the last one has run
// out.
#define BOOST_TEST_MODULE lease
#include <boost/test/unit_test.hpp>

#include <optional>
#include <random>

#include "cluster/api/lease.hpp"
#include "tests/support/host_harness.hpp"

using namespace millrace;
using namespace millrace::testing;

namespace {

constexpr std::int64_t second = 1'000'000;

/// Leads three voters and a standby; nothing commits by itself.
struct fenced {
  explicit fenced(std::uint32_t standbys = 1, bool leases = true) {
    host_options options;
    options.leases = leases;
    options.sole_voter = false;
    options.checkpoint_us = 3'600 * second;  // images would wait for commits that do not come
    h = host_harness::make(options);
    h->auto_commit = false;
    status.standbys = standbys;
    status.voters = 3;
    status.role = group_role::leader;
    status.term = status.leader = 1;
    h->host->on_role(at_end(), h->now);
  }
  group_status at_end() {
    status.last = status.durable = status.committed = status.delivered = h->log.size();
    return status;
  }
  void commit() {
    const auto from = std::exchange(h->committed_to, h->log.size());
    h->host->on_committed(std::span(h->log).subspan(from), at_end(), h->now);
    h->run();
  }
  void lease(std::int64_t us) { h->host->lease(timestamp::from_micros(h->now.micros() + us)); }
  /// One that asks for anything, and the code of its answer ("-": it has none yet).
  std::uint64_t add(const std::string& key) {
    return h->submit(h->make_request("a", counter_command::add, 1, {}, key));
  }
  std::string code(std::uint64_t tag) {
    return h->replies.contains(tag) ? h->replies.at(tag).code : "-";
  }

  std::shared_ptr<host_harness> h;
  group_status status;
};

struct acknowledged {
  std::size_t before = 0, after = 0;  // others went on with the plant
};

/// A leader is cut off from the system group, which still hears it now and then; somebody takes the
/// plant over meanwhile. Questions and answers are late, clocks differ.
acknowledged play(std::uint64_t seed, bool leases) {
  std::mt19937_64 random(seed);
  const auto up_to = [&](std::int64_t us) {
    return static_cast<std::int64_t>(random() % static_cast<std::uint64_t>(us + 1));
  };
  const auto off = [&] { return 1 + static_cast<double>(up_to(1'000) - 500) / 1e6; };
  const double leader_runs = off(), other_runs = off();
  const auto at = [](std::int64_t us, double runs) {
    return static_cast<std::int64_t>(static_cast<double>(us) * runs);
  };
  struct told {
    std::int64_t arrives;
    std::optional<timestamp> lease;
  };
  fenced f(1, leases);
  const auto began = f.h->now.micros();
  const auto cut = 2 * second + up_to(10 * second), taken_over = cut + up_to(10 * second);
  last_leases last;
  std::vector<told> answers;
  std::vector<std::uint64_t> waiting;
  acknowledged out;
  bool others_lead = false;
  for (std::int64_t now = 0, asked = -lease_asked_us; now < 45 * second; now += second / 20) {
    f.h->now = timestamp::from_micros(began + at(now, leader_runs));
    if (now - asked >= lease_asked_us) {
      asked = now;
      const auto heard = now + up_to(now < cut ? 20'000 : 6 * second);
      if (now < cut || up_to(3) == 0)
        answers.push_back(
            {heard + up_to(second), lease_of(f.h->now, 1, heard < taken_over ? 0 : 2)});
    }
    for (const auto& a : answers)
      if (a.arrives <= now && a.lease) f.h->host->lease(*a.lease);
    std::erase_if(answers, [&](const told& a) { return a.arrives <= now; });
    others_lead =
        others_lead || (now >= taken_over && last.left_us("hamburg", 2, at(now, other_runs)) == 0);
    waiting.push_back(f.add("key-" + std::to_string(now)));
    if (up_to(3) == 0) f.commit();
    std::erase_if(waiting, [&](std::uint64_t tag) {
      if (!f.h->replies.contains(tag)) return false;
      if (f.code(tag).empty()) ++(others_lead ? out.after : out.before);
      return true;
    });
  }
  BOOST_TEST(others_lead);
  return out;
}

}  // namespace

BOOST_AUTO_TEST_CASE(who_was_cut_off_acknowledges_nothing_once_others_went_on) {
  std::size_t without = 0;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    const auto with = play(seed, true);
    BOOST_TEST(with.after == 0u, "seed " << seed);
    BOOST_TEST(with.before > 0u, "seed " << seed);
    if (seed <= 3) without += play(seed, false).after;
  }
  BOOST_TEST(without > 0u);  // so that the history shows what leases are for
}

BOOST_AUTO_TEST_CASE(a_lease_counts_from_the_question_and_only_for_the_present_generation) {
  const auto asked = timestamp::from_micros(100 * second);
  BOOST_TEST(lease_of(asked, 1, 0)->micros() == asked.micros() + lease_us);
  BOOST_TEST(lease_of(asked, 2, 2).has_value());
  BOOST_TEST(!lease_of(asked, 1, 2).has_value());
}

BOOST_AUTO_TEST_CASE(who_takes_over_waits_for_the_last_lease_and_for_what_clocks_differ_by) {
  last_leases leases;
  BOOST_TEST(leases.left_us("hamburg", 2, 7 * second) == lease_us + lease_drift_us);
  BOOST_TEST(leases.left_us("hamburg", 2, 7 * second + lease_us) == lease_drift_us);
  BOOST_TEST(leases.left_us("lyon", 2, 7 * second + lease_us) == lease_us + lease_drift_us);
  BOOST_TEST(leases.left_us("hamburg", 2, 99 * second) == 0);
  BOOST_TEST(leases.left_us("hamburg", 3, 99 * second) == lease_us + lease_drift_us);
}

BOOST_AUTO_TEST_CASE(without_a_lease_commands_are_refused_and_nothing_is_proposed) {
  fenced f;
  const auto early = f.add("key-a");
  BOOST_TEST(f.code(early) == "plant.fenced");
  BOOST_TEST(f.h->replies.at(early).retry_after_s == 1u);
  BOOST_TEST(f.h->log.empty());
  f.lease(15 * second);
  const auto good = f.add("key-a");
  f.commit();
  BOOST_TEST(f.code(good) == "");
  f.h->now = timestamp::from_micros(f.h->now.micros() + 15 * second);
  BOOST_TEST(f.code(f.add("key-b")) == "plant.fenced");
  BOOST_TEST(f.h->log.size() == 1u);
}

BOOST_AUTO_TEST_CASE(what_commits_after_the_lease_is_not_acknowledged) {
  fenced f;
  f.lease(15 * second);
  const auto late = f.add("key-a");
  BOOST_REQUIRE(f.h->log.size() == 1u);
  f.h->now = timestamp::from_micros(f.h->now.micros() + 15 * second);
  f.commit();
  BOOST_TEST(f.code(late) == "outcome.unknown");
  f.lease(15 * second);  // it was heard again, and nobody had taken over: the key knows
  const auto again = f.add("key-a");
  f.commit();
  BOOST_TEST(f.h->replies.at(again).replayed);
  BOOST_TEST(f.h->value("a") == 1);
}

BOOST_AUTO_TEST_CASE(a_pause_that_commits_after_the_lease_is_not_refused) {
  fenced f;
  f.lease(15 * second);
  std::string paused;
  f.h->host->pause_endpoint(System::erp, {f.h->now.plus_ms(1000), "audit", 5}, "ops", f.h->now,
                            [&](result<void> r) { paused = r ? "done" : r.error().code; });
  f.h->now = timestamp::from_micros(f.h->now.micros() + 15 * second);
  f.commit();
  BOOST_TEST(paused == "outcome.unknown");
}

BOOST_AUTO_TEST_CASE(neither_timers_nor_deliveries_go_on_without_a_lease) {
  fenced f;
  f.lease(15 * second);
  f.h->submit(f.h->make_request("a", counter_command::add, 5));
  f.h->submit(f.h->make_request("a", counter_command::send, 1, "order-1"));
  f.h->submit(f.h->make_request("b", counter_command::add, 1));
  f.commit();
  f.h->now = timestamp::from_micros(f.h->now.micros() + 15 * second);
  const auto before = f.h->attempts.size();
  f.commit();
  f.h->run();
  const auto silent = f.h->attempts.size();
  BOOST_TEST(silent == before);
  f.lease(15 * second);
  f.h->run();
  BOOST_TEST(f.h->attempts.size() == 1u);
}

BOOST_AUTO_TEST_CASE(a_lease_is_the_nodes_and_outlives_its_leadership) {
  fenced f;
  f.lease(15 * second);
  f.status.role = group_role::follower;
  f.status.term = 2;
  f.status.leader = 3;
  f.h->host->on_role(f.at_end(), f.h->now);
  f.status.role = group_role::leader;
  f.status.term = 3;
  f.status.leader = 1;
  f.h->host->on_role(f.at_end(), f.h->now);
  const auto tag = f.add("key-a");
  f.commit();
  BOOST_TEST(f.code(tag) == "");
  f.h->now = timestamp::from_micros(f.h->now.micros() + 15 * second);
  BOOST_TEST(f.code(f.add("key-b")) == "plant.fenced");  // leading again made it no longer
}

BOOST_AUTO_TEST_CASE(who_asked_before_the_first_standby_came_has_no_gap) {
  fenced f(0);
  f.lease(15 * second);
  const auto before = f.add("key-a");
  f.status.standbys = 1;
  f.commit();
  BOOST_TEST(f.code(before) == "");
  const auto after = f.add("key-b");
  f.commit();
  BOOST_TEST(f.code(after) == "");
}

BOOST_AUTO_TEST_CASE(a_plant_without_standbys_needs_no_lease) {
  fenced f(0);
  const auto tag = f.add("key-a");
  f.commit();
  BOOST_TEST(f.code(tag) == "");
}

BOOST_AUTO_TEST_CASE(where_there_are_standbys_the_journal_keeps_what_was_asked) {
  for (const std::uint32_t standbys : {0u, 1u}) {
    fenced f(standbys);
    f.lease(15 * second);
    f.add("key-a");
    const auto view = entry_view::trusted(*f.h->log.front().payload);
    const auto& r = **view.begin();
    BOOST_TEST((r.key() != nullptr) == (standbys == 1));
    BOOST_TEST((r.body() != nullptr) == (standbys == 1));
  }
}
