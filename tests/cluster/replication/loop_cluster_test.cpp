// layer: cluster
// The loop cores of several nodes over a network in memory: groups with several voters, envelopes,
// what is refused on arrival, the disk reserve, stalls.
#define BOOST_TEST_MODULE loop_cluster
#include <boost/test/unit_test.hpp>
#include <deque>
#include <map>
#include <set>

#include "cluster/journal/journal_rows.hpp"
#include "cluster/journal/journal_verify.hpp"
#include "tests/support/loop_site.hpp"

using namespace millrace;
using namespace millrace::test;

namespace {

/// Whoever leads takes the plant to those voters; what all of them have then.
log_position move(site& s, const std::string& plant, std::vector<node_number> voters,
                  std::uint64_t number) {
  for (int i = 0; i < 1000; ++i) {
    s.run(20);
    for (auto& [n, m] : s.machines) {
      const auto done =
          m.loop->regroup(m.groups[plant], {{voters, {}}, number, {1, 2, 3, 4}}, s.now);
      BOOST_REQUIRE(done);
      if (done->settled) return *done->settled;
    }
  }
  BOOST_FAIL("the group does not get there");
  return {};
}

}  // namespace

BOOST_AUTO_TEST_CASE(groups_of_three_replicate_and_survive_their_leader) {
  site s(3);
  const auto leader = s.leader_of("hamburg");
  const auto lyon = s.leader_of("lyon");
  BOOST_REQUIRE((leader != 0 && lyon != 0));
  for (int i = 0; i < 50; ++i) s.propose(leader, "hamburg", std::to_string(i));
  for (int i = 0; i < 50; ++i) s.propose(lyon, "lyon", std::to_string(i));
  s.run(300);
  for (const node_number n : {1u, 2u, 3u})
    for (const auto& plant : plants) {
      BOOST_TEST(s.at(n, plant).texts().size() == 50u);
      BOOST_TEST(s.at(n, plant).role.leader == (plant == "lyon" ? lyon : leader));
    }
  s.kill(leader);
  const auto next = s.leader_of("hamburg");
  BOOST_REQUIRE(next != leader);
  s.propose(next, "hamburg", "after");
  s.run(300);
  s.boot(leader);
  s.run(500);
  for (const node_number n : {1u, 2u, 3u}) {
    BOOST_TEST(s.at(n, "hamburg").texts().back() == "after");
    BOOST_TEST(s.at(n, "hamburg").texts().size() == 51u);
    BOOST_TEST(verify_journal(*s.machines.at(n).store)->groups.size() == 2u);
  }
  const auto hash = [&](node_number n) {
    const auto& m = s.machines.at(n);
    return m.loop->log().find("hamburg")->head;
  };
  BOOST_TEST((hash(1) == hash(2) && hash(2) == hash(3)));
}

BOOST_AUTO_TEST_CASE(a_turn_sends_one_envelope_a_peer_for_all_groups) {
  site s(3);
  for (const auto& plant : plants)
    if (const auto leader = s.leader_of(plant); leader != 1) {
      auto* g = s.machines.at(leader).loop->find(s.machines.at(leader).groups.at(plant));
      BOOST_REQUIRE(g->transfer(1, s.now));
      s.run(500);
    }
  BOOST_REQUIRE(s.leader_of("hamburg") == 1u);
  BOOST_REQUIRE(s.leader_of("lyon") == 1u);
  s.run(500);
  s.net.sent.clear();
  s.run(1000);  // idle: the heartbeats of both groups share the grid
  BOOST_TEST((s.net.sent[{1, 2}] <= 11u));
  BOOST_TEST((s.net.sent[{1, 2}] >= 8u));
}

BOOST_AUTO_TEST_CASE(reads_are_answered_by_a_leader_that_a_majority_follows) {
  site s(3);
  const auto leader = s.leader_of("hamburg");
  auto& m = s.machines.at(leader);
  s.propose(leader, "hamburg", "x");
  s.run(100);
  BOOST_REQUIRE(m.loop->read(m.groups["hamburg"], 7, s.now));
  s.run(100);
  BOOST_REQUIRE(s.at(leader, "hamburg").reads.size() == 1u);
  BOOST_TEST(s.at(leader, "hamburg").reads[0].second >= 2u);
  s.isolate(leader);
  BOOST_REQUIRE(m.loop->read(m.groups["hamburg"], 8, s.now));
  s.run(1500);
  BOOST_REQUIRE(s.at(leader, "hamburg").reads.size() == 2u);
  BOOST_TEST(s.at(leader, "hamburg").reads[1].second == 0u);  // unknown
  s.propose(leader, "hamburg", "y");
  s.run(50);
  BOOST_TEST(s.at(leader, "hamburg").refused.back() == "node.not_ready");
}

BOOST_AUTO_TEST_CASE(what_is_not_for_this_node_is_refused) {
  site s(3);
  s.leader_of("hamburg");
  auto& loop = *s.machines.at(1).loop;
  const auto term = loop.status(s.machines.at(1).groups["hamburg"])->term;
  const timeout_now m{term, 1, 1};
  const auto refused = [&](const peer_envelope& e, node_number from) {
    const auto before = loop.status().envelopes_refused;
    loop.receive(from, *encode_envelope(e));
    return loop.status().envelopes_refused == before + 1;
  };
  BOOST_TEST(!refused(forged(2, 1, m), 2));
  BOOST_TEST(refused(forged(2, 1, m), 3));  // another's key
  BOOST_TEST(refused(forged(2, 3, m), 2));
  auto south = forged(2, 1, m);
  south.cluster = "south";
  BOOST_TEST(refused(south, 2));
  BOOST_TEST(loop.status().frames_refused == 0u);
  auto old = forged(2, 1, m);
  old.frames[0].generation = 0;
  old.frames.push_back(old.frames[0]);
  old.frames[1].group = 12345;
  loop.receive(2, *encode_envelope(old));
  s.run(10);
  BOOST_TEST(loop.status().frames_refused == 2u);
}

BOOST_AUTO_TEST_CASE(guard_10_a_forged_term_does_not_brick_a_group) {
  for (const bool on : {true, false}) {
    loop_options o;
    o.group.on.plausible = on;
    site s(3, o);
    const auto leader = s.leader_of("hamburg");
    const auto victim = other_than(leader);
    const term_number huge = ~term_number{0} - 10;
    const append_entries m{huge, 0, 0, 0, {}, 0};
    auto e = forged(other_than(leader, victim), victim, m);
    s.machines.at(victim).loop->receive(e.sender, *encode_envelope(e));
    s.run(1000);
    const auto term = s.machines.at(victim).loop->status(s.machines.at(victim).groups["hamburg"]);
    BOOST_TEST((term->term < 1000) == on);
    if (on) BOOST_TEST(s.leader_of("hamburg") != 0u);
  }
}

// It led, another did, and it leads again: what it had decided before knows nothing of the other's.
BOOST_AUTO_TEST_CASE(what_was_decided_in_an_earlier_term_is_not_proposed) {
  for (const bool on : {true, false}) {
    loop_options o;
    o.group.on.term_of_proposal = on;
    site s(3, o);
    const auto first = s.leader_of("hamburg");
    const auto term = s.at(first, "hamburg").role.term;
    const auto hand_over = [&](node_number from, node_number to) {
      auto& m = s.machines.at(from);
      BOOST_REQUIRE(m.loop->find(m.groups.at("hamburg"))->transfer(to, s.now));
      s.run(500);
      BOOST_REQUIRE(s.leader_of("hamburg") == to);
    };
    const auto second = other_than(first);
    hand_over(first, second);
    s.propose(second, "hamburg", "between");
    s.run(100);
    hand_over(second, first);
    auto& m = s.machines.at(first);
    m.loop->propose(m.groups.at("hamburg"), payload("decided before"), term);
    s.run(300);
    BOOST_TEST(s.at(first, "hamburg").texts().size() == (on ? 1u : 2u));
    BOOST_TEST(s.at(first, "hamburg").refused.size() == (on ? 1u : 0u));
  }
}

BOOST_AUTO_TEST_CASE(guard_9_what_was_acknowledged_is_remembered_in_the_journal) {
  site s(3);
  const auto leader = s.leader_of("hamburg");
  const auto old = other_than(leader);
  for (int i = 0; i < 3; ++i) {
    s.propose(leader, "hamburg", "x");
    s.run(100);
  }
  const auto& known = s.machines.at(leader).loop->log().find("hamburg")->acknowledged;
  BOOST_REQUIRE(known.contains(old));
  BOOST_TEST(known.at(old).index >= 3u);
  journal again(*s.machines.at(leader).store);
  BOOST_REQUIRE(again.load());
  BOOST_TEST((again.find("hamburg")->acknowledged == known));
  // Its disk is lost: it comes back as if it had never been there.
  s.kill(old);
  s.machines.at(old).disk = std::make_shared<memory_disk>();
  s.boot(old);
  s.run(1000);
  BOOST_TEST(s.machines.at(leader).loop->status().peers_refused > 0u);
  BOOST_TEST(s.at(old, "hamburg").texts().size() < 3u);
}

namespace {

/// A follower runs on a copy of its disk that hamburg cannot tell from the newest. The copy has
/// helped to commit entries while the other follower was down.
struct after_older_copy {
  after_older_copy() {
    commit();
    s.kill(copied);
    const auto& tables = s.machines.at(copied).disk->visible();
    for (std::size_t t = 0; t < tables.size(); ++t)
      for (const auto& [key, value] : tables[t])
        newest->tamper(static_cast<table_id>(t), key, *value);
    s.boot(copied);
    s.run(200);
    s.kill(other);
    for (int i = 0; i < 3; ++i) BOOST_REQUIRE(commit());
    s.boot(other);
    s.run(1000);
  }
  bool commit() {
    const auto before = count(leader);
    s.propose(leader, "hamburg", "x");
    s.run(200);
    return count(leader) == before + 1;
  }
  std::size_t count(node_number n) { return s.at(n, "hamburg").texts().size(); }
  void notify() {
    for (const auto n : {leader, other})
      s.machines.at(n).loop->note_older_copy(copied, s.machines.at(copied).boots);
    s.run(10);
  }
  void put_newest_back() {
    s.kill(copied);
    s.machines.at(copied).disk = newest;
    s.boot(copied);
  }
  bool is_refused() {
    const auto& m = s.machines.at(leader);
    return m.loop->forgetful().contains(m.groups.at("hamburg"));
  }
  site s{3};
  node_number leader = s.leader_of("hamburg");
  node_number copied = other_than(leader), other = other_than(leader, copied);
  std::shared_ptr<memory_disk> newest = std::make_shared<memory_disk>();
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(a_known_older_copy_commits_nothing, after_older_copy) {
  notify();
  s.kill(other);
  BOOST_TEST(!commit());
}

BOOST_AUTO_TEST_CASE(a_plant_can_be_moved_off_an_older_copy_through_two_voters) {
  site s(2);
  const auto copied = s.leader_of("hamburg");
  const auto other = other_than(copied);
  s.machines.at(other).loop->note_older_copy(copied, s.machines.at(copied).boots);
  BOOST_TEST(move(s, "hamburg", {other}, 1).index > 0u);
  BOOST_TEST(s.leader_of("hamburg") == other);
}

BOOST_AUTO_TEST_CASE(a_new_notice_of_an_older_copy_repeats_the_earlier_ones) {
  std::vector<std::uint64_t> repeated;
  loop_options o;
  o.on_older_copy = [&](node_number, std::uint64_t boots) { repeated.push_back(boots); };
  site s(3, o);
  s.run(1000);
  for (const auto boots : {7u, 8u, 8u, 7u}) s.machines.at(1).loop->note_older_copy(3, boots);
  BOOST_TEST(repeated == std::vector<std::uint64_t>{7});
}

BOOST_FIXTURE_TEST_CASE(a_rollback_without_a_notice_stays_refused, after_older_copy) {
  put_newest_back();
  s.run(2000);
  BOOST_TEST(is_refused());
}

BOOST_FIXTURE_TEST_CASE(the_newest_disk_counts_only_when_it_has_caught_up, after_older_copy) {
  notify();
  const auto term = s.highest_term("hamburg");
  put_newest_back();
  s.machines.at(copied).loop->set_space(1000);  // it responds, and stores no entries
  s.run(1000);
  BOOST_TEST(is_refused());
  s.machines.at(copied).loop->set_space(1ull << 40);
  s.run(1000);
  BOOST_TEST(!is_refused());
  BOOST_TEST(count(copied) == 4u);
  s.kill(other);
  BOOST_TEST(commit());
  BOOST_TEST(s.highest_term("hamburg") == term);
}

BOOST_FIXTURE_TEST_CASE(the_newest_disk_does_not_confirm_its_own_barrier, after_older_copy) {
  notify();
  s.kill(other);
  put_newest_back();
  BOOST_TEST(!commit());
  BOOST_TEST(is_refused());
}

BOOST_AUTO_TEST_CASE(the_newest_disk_is_readmitted_after_a_restart_under_either_leader) {
  for (const bool same_leader : {true, false}) {
    after_older_copy f;
    f.notify();
    f.s.kill(f.copied);
    f.s.kill(f.leader);
    f.s.boot(f.leader);
    f.s.run(2000);
    const auto wanted = same_leader ? f.leader : f.other;
    if (auto& m = f.s.machines.at(f.s.leader_of("hamburg")); m.id != wanted)
      BOOST_REQUIRE(m.loop->find(m.groups.at("hamburg"))->transfer(wanted, f.s.now));
    f.s.run(1000);
    BOOST_REQUIRE(f.s.leader_of("hamburg") == wanted);
    f.put_newest_back();
    f.s.run(2000);
    f.s.kill(f.other);
    f.s.run(3000);
    f.leader = f.s.leader_of("hamburg");
    BOOST_REQUIRE(f.leader != 0u);
    f.commit();
    BOOST_TEST(f.count(f.copied) == 5u);
  }
}

BOOST_AUTO_TEST_CASE(a_follower_below_its_reserve_drops_entries_and_follows_on) {
  site s(3);
  const auto leader = s.leader_of("hamburg");
  const auto full = other_than(leader);
  s.machines.at(full).loop->set_space(1000);
  for (int i = 0; i < 10; ++i) s.propose(leader, "hamburg", "x");
  s.run(1000);
  BOOST_TEST(s.at(leader, "hamburg").texts().size() == 10u);
  BOOST_TEST(s.at(full, "hamburg").texts().empty());
  BOOST_TEST(s.at(full, "hamburg").role.leader == leader);  // heartbeats pass
  BOOST_TEST(s.leader_of("hamburg") == leader);
  s.machines.at(full).loop->set_space(1ull << 40);
  s.run(1000);
  BOOST_TEST(s.at(full, "hamburg").texts().size() == 10u);
}

// Contract 13: after a pause what peers said is heard before their silence counts.
BOOST_AUTO_TEST_CASE(a_follower_that_stood_still_does_not_disturb) {
  site s(3);
  const auto leader = s.leader_of("hamburg");
  const auto term = s.highest_term("hamburg");
  const auto stood = other_than(leader);
  s.stands.insert(stood);
  s.run(5000);
  BOOST_TEST(s.leader_of("hamburg") == leader);
  s.stands.clear();
  s.run(1000);
  BOOST_TEST(s.machines.at(stood).loop->status().stalls >= 1u);
  BOOST_TEST(s.highest_term("hamburg") == term);
}

BOOST_AUTO_TEST_CASE(a_large_backlog_crosses_in_pieces) {
  site s(3);
  const auto leader = s.leader_of("hamburg");
  const auto late = other_than(leader);
  s.isolate(late);
  const std::string large(900'000, 'x');
  for (int i = 0; i < 40; ++i) {
    s.propose(leader, "hamburg", large);
    s.run(20);
  }
  s.net.cut.clear();
  s.run(4000);
  BOOST_TEST(s.at(late, "hamburg").texts().size() == 40u);
}

BOOST_AUTO_TEST_CASE(a_member_joins_with_an_empty_log) {
  site s(3);
  const auto leader = s.leader_of("hamburg");
  auto& m = s.machines.at(leader);
  s.propose(leader, "hamburg", "x");
  s.run(100);
  s.machines[4].id = 4;
  s.boot(4);  // founded by others: it joins
  auto* g = m.loop->find(m.groups["hamburg"]);
  BOOST_REQUIRE(g->change(g->members().with(4, member_role::standby), s.now));
  s.run(500);
  BOOST_TEST(s.at(4, "hamburg").texts() == std::vector<std::string>{"x"});
  BOOST_REQUIRE(g->promote(4, s.now));
  s.run(500);
  BOOST_TEST((g->promotion_status() == promotion::finished));
  s.kill(4);
  s.boot(4);
  s.run(500);
  BOOST_TEST(s.at(4, "hamburg").texts() == std::vector<std::string>{"x"});
}

BOOST_AUTO_TEST_CASE(a_group_moves_and_who_left_it_forgets_it_and_is_taken_in_again) {
  site s(3);
  const auto first = s.leader_of("hamburg");
  s.propose(first, "hamburg", "x");
  s.machines[4].id = 4;
  s.boot(4);
  std::vector<node_number> others{1, 2, 3, 4};
  std::erase(others, first);
  const auto at = move(s, "hamburg", others, 1);
  const auto next = s.leader_of("hamburg");
  BOOST_REQUIRE(next != first);
  s.propose(next, "hamburg", "y");
  s.run(200);
  const auto carried = s.machines.at(next).loop->leave(s.machines.at(next).groups["hamburg"], at);
  BOOST_TEST(carried.error().code == "node.not_ready");  // it knows what came later

  auto& left = s.machines.at(first);
  const auto group = left.groups["hamburg"];
  const auto term = left.loop->log().find(group)->hard.term;
  BOOST_REQUIRE(left.loop->leave(group, at));
  BOOST_TEST(left.loop->find(group) == nullptr);
  s.run(100);
  while (true) {
    const auto more = left.loop->forget_some(group);
    BOOST_REQUIRE(more);
    if (!*more) break;
  }
  BOOST_TEST(verify_journal(*left.store)->intact());
  s.kill(first);
  s.boot(first);  // opens it again, as one that joins
  const auto* again = left.loop->log().find(group);
  BOOST_TEST(again->last == 0u);
  BOOST_TEST(again->hard.term > term);
  s.run(1'000);  // nobody hears of it
  BOOST_CHECK(s.at(next, "hamburg").role.role == group_role::leader);

  move(s, "hamburg", {1, 2, 3}, 2);
  s.run(300);
  BOOST_TEST(s.at(first, "hamburg").texts() == (std::vector<std::string>{"x", "y"}),
             boost::test_tools::per_element());
  const auto* there = s.machines.at(next).loop->log().find("hamburg");
  BOOST_TEST((again->last == there->last && again->head == there->head));
}

BOOST_AUTO_TEST_CASE(a_node_that_is_refilling_its_log_does_not_report_a_lost_leader_as_alive) {
  site s(3);
  const auto returning = other_than(s.leader_of("hamburg"));
  auto& m = s.machines.at(returning);
  BOOST_REQUIRE(m.loop->put_aside(m.groups["hamburg"], {50, 100}));  // more than it will receive
  s.kill(returning);
  s.boot(returning);
  s.run(3'000);
  BOOST_REQUIRE(m.loop->find(m.groups["hamburg"])->members().is_voter(returning));

  for (const node_number n : {1, 2, 3})
    if (n != returning) s.kill(n);
  s.run(3'000);
  BOOST_REQUIRE(m.loop->status(m.groups["hamburg"])->leader != 0u);  // it never times out
  const auto ends = m.loop->ends();
  BOOST_REQUIRE(ends);
  BOOST_TEST(!ends->front().led);
}

BOOST_AUTO_TEST_CASE(a_node_with_another_directory_has_no_vote) {
  site s(3);
  const auto leader = s.leader_of("hamburg");
  const auto wiped = other_than(leader);
  const auto rest = other_than(leader, wiped);
  s.propose(leader, "hamburg", "acknowledged");
  s.run(2'000);  // followers have greeted each other
  for (const auto n : {leader, wiped, rest}) s.kill(n);
  s.wipe(wiped);
  s.boot(rest);  // it was a follower: nobody ever acknowledged anything to it
  s.boot(wiped);
  s.run(10'000);
  for (const auto n : {rest, wiped})
    BOOST_TEST((s.at(n, "hamburg").role.role != group_role::leader));
  BOOST_TEST((s.machines.at(rest).loop->strangers() == std::set<node_number>{wiped}));
  BOOST_TEST(s.machines.at(rest).loop->status().envelopes_refused > 0u);
  s.boot(leader);
  const auto next = s.leader_of("hamburg");
  BOOST_REQUIRE((next == leader || next == rest));
  s.propose(next, "hamburg", "and on");
  s.run(300);
  BOOST_TEST(s.at(next, "hamburg").texts().back() == "and on");
  BOOST_TEST(s.at(next, "hamburg").texts().front() == "acknowledged");
}

BOOST_AUTO_TEST_CASE(followers_meet_as_soon_as_their_link_is_up) {
  for (const std::uint64_t link_down_ms : {10, 330, 670}) {
    site s(3);
    s.net.cut = {{2, 3}, {3, 2}};
    for (const auto& plant : plants)
      if (const auto leader = s.leader_of(plant); leader != 1) {
        auto& m = s.machines.at(leader);
        BOOST_REQUIRE(m.loop->find(m.groups.at(plant))->transfer(1, s.now));
      }
    s.run(500 + link_down_ms);
    s.net.cut.clear();
    s.run(200);
    s.kill(3);
    s.wipe(3);
    s.boot(3);
    s.run(2'000);
    BOOST_TEST((s.machines.at(2).loop->strangers() == std::set<node_number>{3}), link_down_ms);
  }
}

BOOST_AUTO_TEST_CASE(who_is_far_behind_is_told_of_though_the_journal_has_it_all) {
  loop_options o;
  o.group.trailing_entries = 0;
  o.catch_up_entries_max = 100;
  site s(3, o);
  const auto leader = s.leader_of("hamburg");
  const auto late = other_than(leader);
  auto& m = s.machines.at(leader);
  s.isolate(late);
  for (int i = 0; i < 300; ++i) s.propose(leader, "hamburg", std::to_string(i));
  s.run(500);
  BOOST_REQUIRE(m.loop->checkpointed(m.groups["hamburg"], 90, s.now));
  s.run(50);
  s.net.cut.clear();
  s.run(2'000);
  BOOST_TEST(s.at(leader, "hamburg").behind.empty());
  BOOST_TEST(s.at(late, "hamburg").texts().size() == 300u);
  s.isolate(late);
  for (int i = 0; i < 300; ++i) s.propose(leader, "hamburg", std::to_string(i));
  s.run(500);
  BOOST_REQUIRE(m.loop->checkpointed(m.groups["hamburg"], 500, s.now));
  s.run(50);
  s.net.cut.clear();
  s.run(2'000);
  BOOST_TEST((s.at(leader, "hamburg").behind == std::set<node_number>{late}));
  BOOST_TEST(s.at(late, "hamburg").texts().size() == 300u);
}

// After a start Raft counts as committed only what its last snapshot contains. What the hosts
// stored before somebody led was forgotten, and an idle plant had no other checkpoint to make a
// snapshot of.
BOOST_AUTO_TEST_CASE(a_checkpoint_from_before_the_election_is_taken_note_of) {
  site s(3);
  const auto leader = s.leader_of("hamburg");
  for (int i = 0; i < 30; ++i) s.propose(leader, "hamburg", std::to_string(i));
  s.run(500);
  for (const node_number n : {1u, 2u, 3u}) s.kill(n);
  const auto noted = [&](node_number n) {
    auto& m = s.machines.at(n);
    return m.loop->find(m.groups["hamburg"])->snapshot_index();
  };
  for (const node_number n : {1u, 2u, 3u}) {
    s.boot(n);
    auto& m = s.machines.at(n);
    BOOST_REQUIRE(m.loop->checkpointed(m.groups["hamburg"], 20, s.now));
    BOOST_TEST(noted(n) == 0u);
  }
  BOOST_REQUIRE(s.leader_of("hamburg") != 0u);
  s.run(500);  // and nobody writes
  for (const node_number n : {1u, 2u, 3u}) {
    BOOST_TEST(noted(n) == 20u);
    BOOST_TEST(s.machines.at(n).loop->log().find("hamburg")->snapshot.index == 20u);
  }
}

BOOST_AUTO_TEST_CASE(who_needs_what_only_rafts_log_still_counts_is_told_of) {
  loop_options o;
  o.group.cache_bytes_max = 0;
  site s(3, o);
  const auto leader = s.leader_of("hamburg");
  const auto late = other_than(leader);
  auto& m = s.machines.at(leader);
  s.isolate(late);
  for (int i = 0; i < 100; ++i) s.propose(leader, "hamburg", std::to_string(i));
  s.run(500);
  BOOST_REQUIRE(m.loop->checkpointed(m.groups["hamburg"], 90, s.now));
  s.run(50);
  BOOST_REQUIRE(*m.loop->retain_from(m.groups["hamburg"], 80));
  s.net.cut.clear();
  s.run(2'000);
  BOOST_TEST((s.at(leader, "hamburg").behind == std::set<node_number>{late}));
}

// The leader left such messages out without a word, or ended.
BOOST_AUTO_TEST_CASE(who_needs_an_entry_that_is_damaged_is_told_of) {
  for (const std::uint32_t trailing : {0, 4'096})
    for (const journal_index ahead : {0, 10}) {  // of what the member has
      loop_options o;
      o.group.cache_bytes_max = 0;
      o.group.trailing_entries = trailing;
      site s(3, o);
      const auto leader = s.leader_of("hamburg");
      const auto late = other_than(leader);
      auto& m = s.machines.at(leader);
      for (int i = 0; i < 10; ++i) s.propose(leader, "hamburg", std::to_string(i));
      s.run(500);
      s.isolate(late);
      for (int i = 0; i < 100; ++i) s.propose(leader, "hamburg", std::to_string(i));
      s.run(500);
      BOOST_REQUIRE(m.loop->checkpointed(m.groups["hamburg"], 90, s.now));
      s.run(50);
      const auto has = s.machines.at(late).loop->log().find("hamburg")->last;
      const auto key = journal_rows::entry_key(m.groups["hamburg"], has + ahead);
      BOOST_REQUIRE(m.disk->flip_bit(journal_table::entries, key, 300));
      s.net.cut.clear();
      s.run(2'000);
      // Raft knows the term of the last entry that the member has, unless its log begins later.
      const bool whole = trailing > 0 && ahead == 0;
      BOOST_TEST(s.at(leader, "hamburg").behind.contains(late) == !whole);
      BOOST_TEST((s.at(late, "hamburg").texts().size() == 110u) == whole);
      BOOST_TEST(s.at(leader, "hamburg").texts().size() == 110u);
    }
}

BOOST_AUTO_TEST_CASE(a_member_catches_up_although_it_never_reported_its_snapshot) {
  for (const bool damaged : {false, true}) {
    loop_options o;
    o.group.cache_bytes_max = 0;
    site s(3, o);
    const auto leader = s.leader_of("hamburg");
    const auto late = other_than(leader);
    auto& m = s.machines.at(leader);
    const auto number = m.groups["hamburg"];
    s.isolate(late);
    for (int i = 0; i < 100; ++i) s.propose(leader, "hamburg", std::to_string(i));
    s.run(500);
    BOOST_REQUIRE(m.loop->checkpointed(number, 90, s.now));
    s.run(50);
    if (damaged)
      BOOST_REQUIRE(
          m.disk->flip_bit(journal_table::entries, journal_rows::entry_key(number, 10), 300));
    else
      BOOST_REQUIRE(*m.loop->retain_from(number, 80));
    s.net.cut.clear();
    s.run(2'000);
    BOOST_REQUIRE(s.at(leader, "hamburg").behind.contains(late));

    const auto& log = *m.loop->log().find(number);
    snapshot_head head;
    head.of = {"hamburg", log.generation, log.snapshot.index, log.snapshot.term};
    head.configuration_index = log.snapshot.configuration_index;
    head.configuration = log.snapshot.configuration;
    head.chain = *m.loop->log().chain_at(number, 90);
    auto& l = s.machines.at(late);
    s.at(late, "hamburg").log.clear();
    s.isolate(late);  // the response to the installation is lost
    BOOST_REQUIRE(l.loop->install(l.groups["hamburg"], leader, head, s.now));
    s.run(50);
    s.net.cut.clear();
    s.run(2'000);
    BOOST_TEST((l.loop->log().find("hamburg")->head == log.head), "damaged: " << damaged);
  }
}

BOOST_AUTO_TEST_CASE(a_snapshot_is_offered_and_installed_when_its_content_is_there) {
  loop_options o;
  o.group.trailing_entries = 0;
  site s(3, o);
  const auto leader = s.leader_of("hamburg");
  const auto late = other_than(leader);
  auto& m = s.machines.at(leader);
  s.isolate(late);
  for (int i = 0; i < 30; ++i) s.propose(leader, "hamburg", std::to_string(i));
  s.run(200);
  BOOST_REQUIRE(m.loop->checkpointed(m.groups["hamburg"], 20, s.now));
  s.run(50);
  BOOST_REQUIRE(*m.loop->retain_from(m.groups["hamburg"], 20));
  s.net.cut.clear();
  s.run(1000);
  ear& e = s.at(late, "hamburg");
  BOOST_REQUIRE(!e.offers.empty());
  BOOST_TEST(e.offers.back().first == leader);
  BOOST_TEST(e.offers.back().second.index == 20u);
  const auto known = e.log.size();
  s.run(500);
  BOOST_TEST(e.log.size() == known);  // it waits for the content
  e.log.clear();                      // here it comes, and stands for what was
  auto& l = s.machines.at(late);
  BOOST_REQUIRE(l.loop->install(l.groups["hamburg"], leader, e.offers.back().second, s.now));
  s.run(500);
  BOOST_REQUIRE(!e.log.empty());
  BOOST_TEST(e.log.front().index == 21u);
  BOOST_TEST(e.log.back().index == s.at(leader, "hamburg").log.back().index);
  BOOST_TEST((l.loop->log().find("hamburg")->head == m.loop->log().find("hamburg")->head));
}

BOOST_AUTO_TEST_CASE(a_member_behind_the_log_catches_up_out_of_the_journal) {
  loop_options o;
  o.group.trailing_entries = 0;
  site s(3, o);
  const auto leader = s.leader_of("hamburg");
  const auto late = other_than(leader);
  auto& m = s.machines.at(leader);
  s.propose(leader, "hamburg", "first");
  s.run(100);
  s.isolate(late);
  s.propose(late, "hamburg", "nobody hears it");
  for (int i = 0; i < 6'000; ++i) s.propose(leader, "hamburg", std::to_string(i));
  s.run(500);
  const auto last = s.at(leader, "hamburg").log.back().index;
  BOOST_REQUIRE(m.loop->checkpointed(m.groups["hamburg"], last - 5, s.now));
  s.run(50);
  s.net.cut.clear();
  s.run(3'000);
  BOOST_TEST(s.at(late, "hamburg").texts().size() == 6'001u);
  BOOST_TEST(m.loop->status().caught_up >= 1u);
  auto& l = s.machines.at(late);
  BOOST_TEST((l.loop->log().find("hamburg")->head == m.loop->log().find("hamburg")->head));
  const auto sent = m.loop->status().caught_up;
  s.propose(leader, "hamburg", "and on as ever");
  s.run(500);
  BOOST_TEST(s.at(late, "hamburg").texts().back() == "and on as ever");
  BOOST_TEST(m.loop->status().caught_up == sent);
}
