// layer: cluster
// Replicas that do not have the same: who is named, when, what follows, and that it ends once they
// have it again.
#define BOOST_TEST_MODULE state_marks
#include <boost/test/unit_test.hpp>

#include <set>
#include <utility>

#include "cluster/replication/replica_watch.hpp"

using namespace millrace;

namespace {

using named = std::map<node_number, state_difference>;
constexpr auto patience = state_marks::patience_us_max;

/// Three nodes with one plant, and what their watches want done.
struct site {
  struct machine {
    std::unique_ptr<replica_watch> watch;
    group_status group;
    std::uint64_t log = 7;
  };
  site() {
    for (const node_number n : {1u, 2u, 3u}) {
      auto& m = machines[n];
      m.group.leader = 1;
      m.group.role = n == 1 ? group_role::leader : group_role::follower;
      m.group.voters = 3;
      m.group.durable = 1'000'000;
      replica_watch::seams s;
      s.send = [this, n](node_number to, bytes_view marks) {
        if (!lost.contains(to)) machines.at(to).watch->receive(n, marks);
      };
      s.others = [n](const std::string&) {
        std::vector<node_number> out{1, 2, 3};
        std::erase(out, n);
        return out;
      };
      s.group = [this, n](const std::string&,
                          std::uint32_t generation) -> std::optional<group_status> {
        if (generation != 1) return std::nullopt;
        return machines.at(n).group;
      };
      s.log_hash = [this, n](const std::string&,
                             journal_index index) -> std::optional<std::uint64_t> {
        if (index > machines.at(n).group.durable) return std::nullopt;
        return machines.at(n).log;
      };
      s.alarm = [this](const std::string&, const std::string& text) { alarms.push_back(text); };
      s.restore = [this, n](const std::string&, node_number to) { restored.emplace(n, to); };
      s.step_aside = [this, n](const std::string&) { stepped.insert(n); };
      m.watch = std::make_unique<replica_watch>(n, std::move(s));
    }
  }
  void mark(node_number n, journal_index index, std::uint64_t tables) {
    machines.at(n).watch->marked("hamburg", 1, index, tables);
  }
  void run(int turns = 2) {
    for (int i = 0; i < turns; ++i, now += 1'000'000)
      for (auto& [n, m] : machines) m.watch->turn(now);
  }
  [[nodiscard]] named seen_by(node_number n) const {
    return machines.at(n).watch->differing("hamburg");
  }
  [[nodiscard]] bool trusted(node_number n) const {
    return machines.at(n).watch->trusted("hamburg");
  }

  std::map<node_number, machine> machines;
  std::set<node_number> lost;  // nothing arrives there
  std::vector<std::string> alarms;
  std::set<std::pair<node_number, node_number>> restored;
  std::set<node_number> stepped;
  std::int64_t now = 1'000'000;
};

}  // namespace

BOOST_AUTO_TEST_CASE(equal_replicas_are_no_news) {
  site s;
  for (const journal_index i : {1'024u, 2'048u, 3'000u})
    for (const node_number n : {1u, 2u, 3u}) s.mark(n, i, i * 3);
  s.run(20);
  for (const node_number n : {1u, 2u, 3u}) BOOST_TEST(s.trusted(n));
  BOOST_TEST(s.alarms.empty());
  BOOST_TEST(s.restored.empty());
}

BOOST_AUTO_TEST_CASE(the_one_that_differs_is_named_by_all_and_gets_the_leaders_state) {
  site s;
  for (const node_number n : {1u, 2u, 3u}) s.mark(n, 1'024, n == 3 ? 666 : 5);
  s.run();
  const named expected{{3, {1'024, false}}};
  for (const node_number n : {1u, 2u, 3u}) BOOST_TEST((s.seen_by(n) == expected));
  BOOST_TEST(s.trusted(1));
  BOOST_TEST(s.trusted(2));
  BOOST_TEST(!s.trusted(3));
  BOOST_REQUIRE(!s.alarms.empty());
  BOOST_TEST(s.alarms.front() == "node 3 has another state than most at index 1024");
  BOOST_TEST((s.restored == std::set<std::pair<node_number, node_number>>{{1, 3}}));
  BOOST_TEST(s.stepped.empty());
  // It begins anew and comes by the same place.
  s.mark(3, 1'024, 5);
  s.run();
  for (const node_number n : {1u, 2u, 3u}) BOOST_TEST(s.seen_by(n).empty());
  BOOST_TEST(s.trusted(3));
}

BOOST_AUTO_TEST_CASE(a_leader_that_differs_steps_aside_and_puts_nobody_right) {
  site s;
  for (const node_number n : {1u, 2u, 3u}) s.mark(n, 1'024, n == 1 ? 666 : 5);
  s.run();
  BOOST_TEST((s.stepped == std::set<node_number>{1}));
  BOOST_TEST(s.restored.empty());
  BOOST_TEST(!s.trusted(1));
  BOOST_TEST(s.trusted(2));
}

BOOST_AUTO_TEST_CASE(another_journal_is_not_healed_by_a_state) {
  site s;
  s.machines.at(2).log = 8;
  for (const node_number n : {1u, 2u, 3u}) s.mark(n, 1'024, 5);
  s.run();
  BOOST_TEST((s.seen_by(1) == named{{2, {1'024, true}}}));
  BOOST_TEST(s.restored.empty());
  BOOST_TEST(s.alarms.front() == "node 2 has another journal than most at index 1024");
}

BOOST_AUTO_TEST_CASE(two_that_differ_wait_for_the_third_and_then_the_leader_counts) {
  for (const bool third_comes : {true, false}) {
    site s;
    s.mark(1, 1'024, 666);
    s.mark(2, 1'024, 5);
    s.run();
    for (const node_number n : {1u, 2u}) BOOST_TEST(s.trusted(n));
    if (third_comes) s.mark(3, 1'024, 5);
    s.run(static_cast<int>(patience / 1'000'000) + 2);
    BOOST_TEST(s.trusted(1) == !third_comes);
    BOOST_TEST(s.trusted(2) == third_comes);
  }
}

BOOST_AUTO_TEST_CASE(marks_that_were_lost_are_said_again) {
  site s;
  s.run(1);
  s.lost = {1, 2, 3};
  for (const node_number n : {1u, 2u, 3u}) s.mark(n, 1'024, n == 2 ? 666 : 5);
  s.run(2);
  BOOST_TEST(s.trusted(2));
  s.lost.clear();
  s.run(12);
  BOOST_TEST(!s.trusted(2));
}

BOOST_AUTO_TEST_CASE(a_mark_waits_for_its_entry_in_the_journal) {
  site s;
  s.machines.at(3).group.durable = 1'000;
  for (const node_number n : {1u, 2u, 3u}) s.mark(n, 1'024, n == 3 ? 666 : 5);
  s.run(3);
  BOOST_TEST(s.seen_by(1).empty());
  s.machines.at(3).group.durable = 2'000;
  s.run();
  BOOST_TEST(s.seen_by(1).contains(3));
}

BOOST_AUTO_TEST_CASE(marks_of_another_generation_or_malformed_are_nothing) {
  site s;
  for (const node_number n : {1u, 2u, 3u}) s.mark(n, 1'024, 5);
  const std::vector<plant_mark> other{{"hamburg", 2, {1'024, 666, 7}}};
  const auto body = encode_marks(other);
  BOOST_TEST((*decode_marks(body) == other));
  for (std::size_t i = 0; i < body.size(); ++i) {
    auto flipped = body;
    flipped[i] ^= 0x40;
    BOOST_TEST(decode_marks(flipped).error().code == "request.malformed");
  }
  s.machines.at(1).watch->receive(2, body);
  s.run();
  BOOST_TEST(s.seen_by(1).empty());
}

BOOST_AUTO_TEST_CASE(only_the_newest_places_are_kept) {
  state_marks m;
  for (journal_index i = 1; i <= 10'000; ++i) m.note(1, {i, i, 0}, 0);
  m.note(2, {1, 666, 0}, 0);  // far behind: nobody knows any more
  m.note(2, {10'000, 1, 0}, 0);
  BOOST_TEST((m.judge(1, 2, patience) == named{{2, {10'000, false}}}));
}
