// layer: cluster
// The outbox: order per key, retries, breaker, dead letters that stop only their own key, budgets,
// and rows.
#define BOOST_TEST_MODULE outbox
#include <boost/test/unit_test.hpp>

#include <map>

#include "cluster/state/outbox.hpp"

using namespace millrace;

namespace {

constexpr std::int64_t second = 1'000'000;
using verdict_kind = attempt_result::verdict;

struct fixture {
  outbox_limits limits;
  std::unique_ptr<outbox> box;
  timestamp now = timestamp::from_micros(1'800'000'000 * second);
  std::map<std::uint64_t, bytes> rows;
  std::map<std::uint64_t, std::shared_ptr<const filing>> journal;
  std::vector<delivery_end> lost;

  fixture() { begin(); }
  void begin() {
    box = std::make_unique<outbox>(
        "hamburg", limits, [n = std::uint64_t{0}]() mutable { return n += 0x9E3779B97F4A7C15ull; });
  }
  std::uint64_t file(std::string key, System system = System::erp, Lane lane = Lane::rest) {
    filing f;
    f.system = system;
    f.key = std::move(key);
    f.actor = "order/1";
    f.tag = "t";
    f.kind = "order";
    f.lane = lane;
    f.filed_at = now;
    f.body = std::make_shared<const bytes>(bytes(100, 7));
    f.origin = {100 + box->next_number(), 3, 0};
    journal[box->next_number()] = std::make_shared<const filing>(f);
    return box->file(std::move(f));
  }
  std::vector<attempt> poll() { return box->poll(now, source(), 100, lost); }
  outbox::fetch source() {
    return {[this](std::uint64_t n) { return std::make_shared<const bytes>(rows.at(n)); },
            [this](std::uint64_t n, const delivery_origin& from) -> std::shared_ptr<const filing> {
              const auto it = journal.find(n);
              if (it == journal.end()) return nullptr;
              BOOST_TEST(it->second->origin.index == from.index);
              BOOST_TEST(it->second->origin.place == from.place);
              return it->second;
            }};
  }
  std::vector<std::uint64_t> numbers(const std::vector<attempt>& attempts) {
    std::vector<std::uint64_t> out;
    for (const auto& a : attempts) out.push_back(a.number);
    return out;
  }
  std::vector<delivery_end> give(const attempt& a, verdict_kind what, bool answered = true) {
    attempt_result r;
    r.what = what;
    r.answered = answered;
    r.document = "4711";
    std::vector<delivery_end> ended;
    box->verdict(a.number, a.attempt, r, now, ended);
    return ended;
  }
  void finish(const std::vector<delivery_end>& ended) {
    for (const auto& e : ended)
      BOOST_TEST(box->end(e.number, e.end, e.document, e.detail, nullptr, now));
  }
  void pass(std::int64_t us) { now = timestamp::from_micros(now.micros() + us); }
  void store() {
    for (auto& [number, row] : box->take_dirty()) {
      if (row.empty())
        rows.erase(number);
      else
        rows[number] = row;
    }
    box->rows_written(box->next_number());
  }
};

using list = std::vector<std::uint64_t>;

}  // namespace

BOOST_FIXTURE_TEST_CASE(a_withheld_delivery_neither_backs_off_nor_dies, fixture) {
  file("batch/1", System::erp, Lane::hold);
  file("batch/1", System::erp, Lane::hold);
  for (int round = 0; round < 40; ++round) {
    const auto offered = poll();
    BOOST_REQUIRE(offered.size() == 1u);
    BOOST_TEST(offered[0].attempt == 1u);
    attempt_result r;
    r.withheld = true;
    r.retry_after_ms = 500;
    box->verdict(offered[0].number, offered[0].attempt, r, now, lost);
    BOOST_TEST(poll().empty());
    pass(round == 20 ? 2 * limits.outage_us_max : second);
  }
  BOOST_TEST(lost.empty());
  // Its first real failure does not end it, nor does that of the next delivery.
  for (int delivery = 0; delivery < 2; ++delivery) {
    BOOST_TEST(give(poll().at(0), verdict_kind::retry).empty());
    pass(10 * second);
    finish(give(poll().at(0), verdict_kind::acknowledged));
  }
}

BOOST_FIXTURE_TEST_CASE(one_delivery_of_a_key_is_under_way_at_a_time, fixture) {
  file("A"), file("A"), file("B");
  auto first = poll();
  BOOST_TEST(numbers(first) == (list{1, 3}));
  BOOST_TEST(poll().empty());
  const auto ended = give(first[0], verdict_kind::acknowledged);
  BOOST_REQUIRE(ended.size() == 1u);
  BOOST_TEST(ended[0].actor == "order/1");
  BOOST_TEST(ended[0].document == "4711");
  BOOST_TEST(poll().empty());  // not before its end is journaled
  finish(ended);
  BOOST_TEST(numbers(poll()) == (list{2}));
}

BOOST_FIXTURE_TEST_CASE(attempts_carry_a_stable_id, fixture) {
  file("A");
  const auto first = poll();
  BOOST_TEST(first[0].id == "msg_hamburg_1_1");
  BOOST_TEST(give(first[0], verdict_kind::retry).empty());
  pass(60 * second);
  const auto again = poll();
  BOOST_REQUIRE(again.size() == 1u);
  BOOST_TEST(again[0].id == first[0].id);
  BOOST_TEST(again[0].attempt == 2u);
}

BOOST_FIXTURE_TEST_CASE(retries_back_off_with_jitter_and_end_as_a_dead_letter, fixture) {
  file("A"), file("A");
  std::uint32_t attempts = 1;
  std::vector<delivery_end> ended;
  std::int64_t waited = 0;
  for (int turn = 0; turn < 100'000 && ended.empty(); ++turn) {
    file("B");
    for (const auto& a : poll()) {
      if (a.key == "B") {
        finish(give(a, verdict_kind::acknowledged));
        continue;
      }
      attempts = a.attempt;
      ended = give(a, verdict_kind::retry);
    }
    pass(second / 10);
    waited += second / 10;
  }
  BOOST_REQUIRE(ended.size() == 1u);
  BOOST_CHECK(ended[0].end == engine::DeliveryEnd::dead);
  BOOST_TEST(attempts == limits.attempts_max);
  BOOST_TEST(waited > 30 * second);
  finish(ended);
  const auto next = file("B");
  pass(60 * second);
  BOOST_TEST(numbers(poll()) == (list{next}));  // 2 waits behind the dead letter, B goes
  BOOST_TEST(box->dead(0, 10) == (list{1}));
}

BOOST_FIXTURE_TEST_CASE(an_endpoint_that_answers_nothing_but_errors_makes_no_dead_letters,
                        fixture) {
  file("A"), file("B");
  std::uint32_t attempts = 0;
  for (int turn = 0; turn < 36'000; ++turn) {  // an hour
    for (const auto& a : poll()) {
      attempts = std::max(attempts, a.attempt);
      BOOST_REQUIRE(give(a, verdict_kind::retry).empty());
    }
    pass(second / 10);
  }
  BOOST_TEST(attempts > limits.attempts_max);
  BOOST_TEST(box->dead(0, 10).empty());
}

BOOST_FIXTURE_TEST_CASE(an_outage_makes_no_dead_letters, fixture) {
  file("A");
  for (int minute = 0; minute < 600; ++minute) {
    for (const auto& a : poll()) BOOST_REQUIRE(give(a, verdict_kind::retry, false).empty());
    pass(60 * second);
  }
  BOOST_TEST(box->dead(0, 10).empty());
  BOOST_TEST(give(poll().at(0), verdict_kind::acknowledged).size() == 1u);
}

BOOST_FIXTURE_TEST_CASE(an_operator_retries_edits_and_discards_dead_letters, fixture) {
  file("A"), file("A"), file("A");
  finish(give(poll()[0], verdict_kind::dead));
  BOOST_TEST(poll().empty());
  const bytes edited{1, 2, 3};
  BOOST_TEST(box->end(1, engine::DeliveryEnd::edited, {}, {}, &edited, now));
  BOOST_TEST(!box->end(1, engine::DeliveryEnd::retried, {}, {}, nullptr, now));
  auto again = poll();
  BOOST_REQUIRE(again.size() == 1u);
  BOOST_TEST(*again[0].body == edited);
  finish(give(again[0], verdict_kind::acknowledged));
  again = poll();
  BOOST_TEST(numbers(again) == (list{2}));
  finish(give(again[0], verdict_kind::dead));
  BOOST_TEST(box->end(2, engine::DeliveryEnd::discarded, {}, {}, nullptr, now));
  BOOST_TEST(numbers(poll()) == (list{3}));
}

BOOST_FIXTURE_TEST_CASE(a_dead_letter_goes_out_under_a_new_id_once_it_was_edited_or_refused,
                        fixture) {
  file("A");
  generations all;
  const auto reload = [&] {
    store();
    begin();
    box->name_by(all);
    for (const auto& [number, row] : rows) BOOST_REQUIRE(box->load(number, row));
  };
  /// The id under which it goes out after it has died so and an operator has sent it again.
  const auto id_after = [&](std::string_view why, journal_index index,
                            const bytes* edited = nullptr) {
    BOOST_TEST(box->end(1, engine::DeliveryEnd::dead, {}, why, nullptr, now, index - 1));
    reload();
    const auto how = edited ? engine::DeliveryEnd::edited : engine::DeliveryEnd::retried;
    BOOST_TEST(box->end(1, how, {}, {}, edited, now, index));
    const auto id = poll().at(0).id;
    reload();
    BOOST_TEST(poll().at(0).id == id);
    return id;
  };
  const std::string first = "msg_hamburg_1_1";
  BOOST_TEST(poll().at(0).id == first);
  // It may have been taken, or nobody has looked at it under its id.
  for (const auto* why :
       {"Connection timed out", "HTTP 503", "HTTP 500: dump", "HTTP 429: slowly",
        "HTTP 401: who are you?", "HTTP 404: no such page", "mapping.no_delivery: none"})
    BOOST_TEST(id_after(why, 200) == first, why);
  BOOST_TEST(id_after("HTTP 422: order is closed", 210) == first + "-1-210");
  BOOST_TEST(id_after("Connection timed out", 220) == first + "-1-210");
  const bytes edited{1, 2, 3};
  BOOST_TEST(id_after("Connection timed out", 230, &edited) == first + "-1-230");
  BOOST_TEST(id_after("HTTP 409 again: no", 240) == first + "-1-240");
  all.found({4, 245, 2});
  box->name_by(all);
  BOOST_TEST(id_after("HTTP 409: in flight", 250) == first + "-1-240");
  BOOST_TEST(id_after("HTTP 404 again: no such order", 260) == first + "-4-260");
}

BOOST_FIXTURE_TEST_CASE(the_breaker_opens_probes_and_closes, fixture) {
  for (int i = 0; i < 20; ++i) file("K" + std::to_string(i));
  const auto first = poll();
  BOOST_TEST(first.size() == 20u);
  for (const auto& a : first) give(a, verdict_kind::retry, false);
  BOOST_TEST(box->view(System::erp, now).breaker == "open");
  pass(second / 2);
  BOOST_TEST(poll().empty());
  pass(second);
  const auto probe = poll();
  BOOST_REQUIRE(probe.size() == 1u);
  BOOST_TEST(box->view(System::erp, now).breaker == "half_open");
  finish(give(probe[0], verdict_kind::acknowledged));
  BOOST_TEST(box->view(System::erp, now).breaker == "closed");
  pass(second);
  BOOST_TEST(poll().size() == 19u);
}

BOOST_FIXTURE_TEST_CASE(attempts_that_never_left_say_nothing_against_the_endpoint, fixture) {
  for (int i = 0; i < 20; ++i) file("K" + std::to_string(i));
  std::vector<delivery_end> ended;
  for (const auto& a : poll())
    box->verdict(a.number, a.attempt, {verdict_kind::retry, {}, "busy", 0, false, false}, now,
                 ended);
  BOOST_TEST(ended.empty());
  BOOST_TEST(box->view(System::erp, now).breaker == "closed");
  file("H", System::erp, Lane::hold);
  BOOST_TEST(numbers(poll()) == (list{21}));  // at once
  pass(second);
  BOOST_TEST(poll().size() == 20u);
}

BOOST_FIXTURE_TEST_CASE(endpoints_do_not_disturb_each_other, fixture) {
  file("A", System::erp), file("A", System::mes);
  for (const auto& a : poll())
    if (a.system == System::erp)
      give(a, verdict_kind::dead);
    else
      finish(give(a, verdict_kind::acknowledged));
  BOOST_TEST(box->view(System::mes, now).acknowledged == 1u);
  BOOST_TEST(box->view(System::erp, now).waiting == 1u);
}

BOOST_FIXTURE_TEST_CASE(a_paused_endpoint_waits_and_a_rate_is_kept, fixture) {
  file("A");
  box->pause(System::erp, timestamp::from_micros(now.micros() + 10 * second), "maintenance");
  BOOST_TEST(poll().empty());
  BOOST_CHECK(box->next_wake(now) == timestamp::from_micros(now.micros() + 10 * second));
  pass(10 * second);
  BOOST_TEST(poll().size() == 1u);
  box->limit_rate(System::mes, 2, 1);
  for (int i = 0; i < 20; ++i) file("M" + std::to_string(i), System::mes);
  std::size_t sent = 0;
  for (int tenth = 0; tenth < 50; ++tenth, pass(second / 10))
    for (const auto& a : poll())
      if (a.system == System::mes) {
        ++sent;
        finish(give(a, verdict_kind::acknowledged));
      }
  BOOST_TEST(sent >= 9u);
  BOOST_TEST(sent <= 12u);
}

namespace {

/// How many attempts leave within so many seconds when each is acknowledged at once.
std::size_t leave_within(fixture& f, int seconds, const std::string& only = {}) {
  std::size_t sent = 0;
  for (int i = 0; i < seconds * 100; ++i, f.pass(second / 100))
    for (const auto& a : f.poll()) {
      sent += a.key.starts_with(only) ? 1 : 0;
      f.finish(f.give(a, verdict_kind::acknowledged));
    }
  return sent;
}

}  // namespace

BOOST_FIXTURE_TEST_CASE(what_waited_for_the_end_of_a_window_drains_at_its_rate, fixture) {
  for (int i = 0; i < 100; ++i) file("A" + std::to_string(i));
  box->pause(System::erp, timestamp::from_micros(now.micros() + 10 * second), "patch", 5);
  for (int i = 100; i < 200; ++i) file("A" + std::to_string(i));
  file("H", System::erp, Lane::hold);
  BOOST_TEST(poll().empty());
  pass(10 * second);
  BOOST_TEST(box->view(System::erp, now).drain_per_s == 5u);
  // A hold and what is new are not slowed.
  file("N1"), file("N2");
  auto first = poll();
  BOOST_REQUIRE(first.size() == 4u);
  BOOST_TEST(first[0].key == "H");
  BOOST_TEST(first[1].key == "A0");
  BOOST_TEST(first[2].key == "N1");
  for (const auto& a : first) finish(give(a, verdict_kind::acknowledged));
  const auto wake = box->next_wake(now);
  BOOST_TEST(wake.micros() > now.micros());
  BOOST_TEST(wake.micros() <= now.micros() + second / 5 + 1);
  const auto sent = leave_within(*this, 20, "A");
  BOOST_TEST(sent >= 98u);
  BOOST_TEST(sent <= 101u);
  BOOST_TEST(leave_within(*this, 21, "A") == 199u - sent);
  BOOST_TEST(box->view(System::erp, now).drain_per_s == 0u);
}

BOOST_FIXTURE_TEST_CASE(a_new_leader_drains_on_and_a_window_without_a_rate_does_not_slow, fixture) {
  for (int i = 0; i < 30; ++i) file("A" + std::to_string(i));
  box->pause(System::erp, timestamp::from_micros(now.micros() + second), "patch", 5);
  pass(second);
  BOOST_TEST(poll().size() == 1u);
  box->restart();
  BOOST_TEST(leave_within(*this, 2) <= 11u);
  box->pause(System::erp, now, "at once", 0);
  BOOST_TEST(poll().size() >= 15u);
}

BOOST_FIXTURE_TEST_CASE(a_window_longer_than_an_outage_may_last_makes_no_dead_letters, fixture) {
  file("A");
  box->pause(System::erp, timestamp::from_micros(now.micros() + 2 * limits.outage_us_max), "move");
  pass(2 * limits.outage_us_max);
  const auto a = poll();
  BOOST_REQUIRE(a.size() == 1u);
  BOOST_TEST(give(a[0], verdict_kind::retry, false).empty());
}

BOOST_FIXTURE_TEST_CASE(time_without_a_leader_is_no_outage_of_the_endpoint, fixture) {
  file("A");
  pass(2 * limits.outage_us_max);
  box->restart();
  BOOST_TEST(give(poll().at(0), verdict_kind::retry, false).empty());
  pass(limits.outage_us_max + second);
  BOOST_TEST(give(poll().at(0), verdict_kind::retry, false).size() == 1u);
}

BOOST_FIXTURE_TEST_CASE(an_attempt_without_an_answer_is_made_again, fixture) {
  file("A");
  const auto silent = poll();
  std::vector<delivery_end> ended;
  box->expire(now, ended);
  BOOST_TEST(poll().empty());
  pass(2 * std::int64_t{limits.attempt_timeout_ms} * 1000);
  box->expire(now, ended);
  BOOST_TEST(ended.empty());
  pass(second);
  const auto again = poll();
  BOOST_REQUIRE(again.size() == 1u);
  BOOST_TEST(give(silent[0], verdict_kind::acknowledged)
                 .empty());  // the late answer of the first means nothing
  BOOST_TEST(give(again[0], verdict_kind::acknowledged).size() == 1u);
}

BOOST_FIXTURE_TEST_CASE(budgets_keep_a_reserve_for_holds, fixture) {
  limits.deliveries_max = 100;
  begin();
  for (int i = 0; i < 79; ++i) file("A");
  BOOST_TEST(!box->alarm(System::erp));
  file("A");
  BOOST_TEST(box->alarm(System::erp));
  for (int i = 80; i < 95; ++i) file("A");
  BOOST_TEST(!box->has_room(System::erp, Lane::rest, 1, 100));
  BOOST_TEST(box->has_room(System::erp, Lane::hold, 1, 100));
  for (int i = 95; i < 100; ++i) file("A", System::erp, Lane::hold);
  BOOST_TEST(!box->has_room(System::erp, Lane::hold, 1, 100));
  BOOST_TEST(box->has_room(System::mes, Lane::rest, 1, 100));
}

BOOST_FIXTURE_TEST_CASE(rows_give_the_same_outbox_back_also_with_bodies_on_disk_only, fixture) {
  limits.resident_bytes_max = 5'000;
  begin();
  for (int round = 0; round < 6; ++round) {
    for (int i = 0; i < 10; ++i)
      file("K" + std::to_string(i % 4), i % 2 ? System::erp : System::mes);
    for (const auto& a : poll())
      finish(give(a, round % 3 == 2 ? verdict_kind::dead : verdict_kind::acknowledged));
    store();
  }
  const auto hash = box->hash();
  const auto next = box->next_number();
  const auto waiting = box->size();
  begin();
  for (const auto& [number, row] : rows) BOOST_REQUIRE(box->load(number, row));
  box->set_next(next);
  BOOST_TEST(box->hash() == hash);
  BOOST_TEST(box->size() == waiting);
  for (const auto number : box->dead(0, 100)) {
    BOOST_TEST(box->bring_back(number, source()));
    BOOST_TEST(box->end(number, engine::DeliveryEnd::retried, {}, {}, nullptr, now));
  }
  std::map<std::pair<System, std::string>, std::uint64_t> last;
  for (int turn = 0; turn < 1000 && box->size() > 0; ++turn, pass(second))
    for (const auto& a : poll()) {
      auto& before = last[{a.system, a.key}];
      BOOST_TEST(a.number > before);
      before = a.number;
      BOOST_TEST(a.body->size() == 100u);
      finish(give(a, verdict_kind::acknowledged));
      store();
    }
  BOOST_TEST(box->size() == 0u);
  BOOST_TEST(rows.empty());
}

BOOST_FIXTURE_TEST_CASE(a_damaged_row_is_rebuilt_from_the_journal_and_stops_nobody, fixture) {
  limits.resident_bytes_max = 0;  // every body leaves memory
  begin();
  file("A");
  file("B");
  file("A");
  store();
  rows[1][20] ^= 1;
  const auto first = poll();
  BOOST_TEST(numbers(first) == (list{1, 2}), boost::test_tools::per_element());
  BOOST_TEST(first[0].body->size() == 100u);
  BOOST_TEST(first[0].actor == "order/1");
  store();  // its row is whole again
  begin();
  for (const auto& [number, row] : rows) BOOST_REQUIRE(box->load(number, row));
  BOOST_TEST(numbers(poll()) == (list{1, 2}), boost::test_tools::per_element());
}

BOOST_FIXTURE_TEST_CASE(what_even_the_journal_lacks_is_a_damaged_dead_letter_of_its_key_alone,
                        fixture) {
  limits.resident_bytes_max = 0;
  begin();
  file("A");
  file("B");
  file("A");
  store();
  const auto kept = journal.at(1);
  journal.erase(1);
  rows[1][20] ^= 1;
  BOOST_TEST(numbers(poll()) == list{2}, boost::test_tools::per_element());
  BOOST_REQUIRE(lost.size() == 1u);
  BOOST_TEST(lost[0].number == 1u);
  BOOST_TEST((lost[0].end == engine::DeliveryEnd::dead));
  BOOST_TEST(lost[0].detail.starts_with("damaged"));
  finish(lost);
  lost.clear();
  BOOST_TEST(poll().empty());  // 3 waits behind it
  delivery_view v;
  BOOST_REQUIRE(box->view(1, source(), v));
  BOOST_TEST(v.state == "dead");
  BOOST_TEST(v.key == "A");
  BOOST_TEST(v.last_error.starts_with("damaged"));
  store();
  begin();
  for (const auto& [number, row] : rows) BOOST_REQUIRE(box->load(number, row));
  BOOST_TEST(box->dead(0, 10) == list{1}, boost::test_tools::per_element());
  // An edit has nothing to go on; a retry finds it still lost, and then found.
  const bytes edit(3, 1);
  BOOST_TEST(!box->end(1, engine::DeliveryEnd::edited, {}, {}, &edit, now));
  BOOST_TEST(box->end(1, engine::DeliveryEnd::retried, {}, {}, nullptr, now));
  BOOST_TEST(numbers(poll()) == list{2}, boost::test_tools::per_element());
  finish(lost);
  lost.clear();
  journal[1] = kept;
  BOOST_TEST(box->end(1, engine::DeliveryEnd::retried, {}, {}, nullptr, now));
  const auto again = poll();
  BOOST_REQUIRE(numbers(again) == list{1});
  BOOST_TEST(again[0].body->size() == 100u);
  finish(give(again[0], verdict_kind::acknowledged));
  BOOST_TEST(numbers(poll()) == list{3}, boost::test_tools::per_element());
}

BOOST_FIXTURE_TEST_CASE(what_waits_holds_the_journal_back, fixture) {
  BOOST_TEST(box->oldest_index() == 0u);
  file("A");
  file("B", System::mes);
  BOOST_TEST(box->oldest_index() == 101u);
  BOOST_TEST(box->end(1, engine::DeliveryEnd::acknowledged, {}, {}, nullptr, now));
  BOOST_TEST(box->oldest_index() == 102u);
  store();
  begin();
  for (const auto& [number, row] : rows) BOOST_REQUIRE(box->load(number, row));
  BOOST_TEST(box->oldest_index() == 102u);
}

BOOST_FIXTURE_TEST_CASE(holds_go_first_and_are_not_kept_by_attempts_of_others, fixture) {
  limits.endpoint.under_way_max = 4;
  limits.endpoint.holds_extra = 1;
  begin();
  for (int i = 0; i < 10; ++i) file("order/" + std::to_string(i));
  now = now.plus_ms(1);
  const auto first = file("batch/1", System::erp, Lane::hold);
  const auto under_way = poll();
  BOOST_TEST(under_way.size() == 4u);
  BOOST_TEST(under_way.front().number == first);
  const auto second_hold = file("batch/2", System::erp, Lane::hold);
  file("batch/3", System::erp, Lane::hold);
  BOOST_TEST(numbers(poll()) == std::vector{second_hold}, boost::test_tools::per_element());
  BOOST_CHECK(box->next_wake(now) > now);
  finish(give(under_way.front(), verdict_kind::acknowledged));
  BOOST_TEST(numbers(poll()).size() == 1u);
}

BOOST_FIXTURE_TEST_CASE(a_new_leader_doubts_only_the_first_delivery_of_a_key, fixture) {
  file("A"), file("A"), file("A");
  BOOST_TEST(!poll().at(0).may_repeat);
  box->restart();
  const auto again = poll().at(0);
  BOOST_TEST(again.may_repeat);
  BOOST_TEST(again.repeat_age_ms == 0u);
  finish(give(again, verdict_kind::acknowledged));
  const auto next = poll().at(0);
  BOOST_TEST(!next.may_repeat);
  finish(give(next, verdict_kind::acknowledged));
  generations all;
  all.found({2, 200, 4});
  box->name_by(all);
  BOOST_TEST(poll().at(0).may_repeat);  // but a new generation doubts all
}

BOOST_FIXTURE_TEST_CASE(an_unknown_outcome_outlasts_an_outage_a_restart_and_an_edit, fixture) {
  file("A");
  const auto first = poll().at(0);
  pass(120 * second);
  box->expire(now, lost);
  pass(limits.outage_us_max);
  const auto ended = give(poll().at(0), verdict_kind::retry, false);
  BOOST_TEST(ended.at(0).unknown);
  finish(ended);
  store();
  begin();
  BOOST_REQUIRE(box->load(1, rows.at(1)));
  const bytes edited{1};
  BOOST_TEST(box->end(1, engine::DeliveryEnd::edited, {}, {}, &edited, now, 300));
  const auto again = poll().at(0);
  BOOST_TEST(again.may_repeat);
  BOOST_TEST(again.id != first.id);
  BOOST_TEST(again.reference == first.id);
}

BOOST_FIXTURE_TEST_CASE(a_correction_adds_no_second_delivery_to_one_under_way, fixture) {
  file("A");
  auto corrected = *journal.at(1);
  corrected.member = 1;
  corrected.body = std::make_shared<const bytes>(bytes{1});
  BOOST_TEST(box->replace(corrected, source()));
  BOOST_TEST(poll().at(0).body->size() == 100u);
  corrected.tag = "another";
  BOOST_TEST(!box->replace(corrected, source()));
}

BOOST_FIXTURE_TEST_CASE(a_hold_leaves_first_and_at_once_when_its_endpoint_returns, fixture) {
  for (const bool answered : {false, true}) {  // 503 and 500
    begin();
    const auto hold = file("batch/1", System::erp, Lane::hold);
    for (int failures = 0; failures < 12; ++failures) {
      now = std::max(now, box->next_wake(now));
      give(poll().at(0), verdict_kind::retry, answered);
    }
    for (int i = 0; i < 2'000; ++i) file("order/" + std::to_string(i));
    now = box->next_wake(now);
    const auto probe = poll();
    BOOST_REQUIRE(probe.size() == 1u);
    BOOST_REQUIRE(probe[0].number != hold);
    finish(give(probe[0], verdict_kind::acknowledged));
    BOOST_TEST(poll().at(0).number == hold);
  }
}

BOOST_FIXTURE_TEST_CASE(a_hold_that_fails_while_others_pass_keeps_its_delay, fixture) {
  const auto hold = file("batch/1", System::erp, Lane::hold);
  int attempts = 0;
  for (int i = 0; i < 100; ++i) {
    file("order/" + std::to_string(i));
    for (const auto& a : poll()) {
      attempts += a.number == hold;
      finish(give(a, a.number == hold ? verdict_kind::retry : verdict_kind::acknowledged, false));
    }
    pass(1'000);
  }
  BOOST_TEST(attempts == 5);
}

BOOST_FIXTURE_TEST_CASE(a_hold_waits_for_its_retry_after_when_its_endpoint_returns, fixture) {
  const auto hold = file("batch/1", System::erp, Lane::hold);
  file("order/1");
  const auto both = poll();
  attempt_result later;
  later.retry_after_ms = 5'000;
  box->verdict(hold, 1, later, now, lost);
  finish(give(both.at(1), verdict_kind::acknowledged));
  BOOST_TEST((box->next_wake(now) == now.plus_ms(5'000)));
}

BOOST_FIXTURE_TEST_CASE(a_new_hold_goes_before_withheld_deliveries, fixture) {
  attempt_result waiting;
  waiting.withheld = true;
  waiting.retry_after_ms = 500;
  for (int lot = 1; lot <= 200; ++lot) {
    file("batch/" + std::to_string(lot), System::erp, Lane::hold);
    box->verdict(poll().at(0).number, 1, waiting, now, lost);
  }
  pass(second);
  const auto hold = file("batch/new", System::erp, Lane::hold);
  file("batch/200", System::erp, Lane::hold);  // the release before it must give way
  const auto offered = poll();
  BOOST_TEST(offered.at(0).number == 200u);
  BOOST_TEST(offered.at(1).number == hold);
}
