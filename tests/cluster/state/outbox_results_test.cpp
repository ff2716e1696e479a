// layer: cluster
// Accepted deliveries: never sent again, asked for, settled by a result, and passed by holds.
#define BOOST_TEST_MODULE outbox_results
#include <boost/test/unit_test.hpp>

#include <map>

#include "cluster/api/short_reference.hpp"
#include "cluster/api/unknown_outcome.hpp"
#include "cluster/state/outbox.hpp"

using namespace millrace;

namespace {

constexpr std::int64_t second = 1'000'000;
constexpr std::uint8_t posting = 1, hold = 2, release = 3;  // members
using verdict_kind = attempt_result::verdict;
using engine::DeliveryEnd;

struct fixture {
  std::unique_ptr<outbox> box;
  timestamp now = timestamp::from_micros(1'800'000'000 * second);
  std::map<std::uint64_t, bytes> rows;
  std::vector<delivery_end> ended;
  journal_index index = 100;
  bool can_ask = true;

  fixture() { begin(); }
  void begin() {
    outbox_limits limits;
    limits.resident_bytes_max = 0;  // so that stored bodies leave memory
    box = std::make_unique<outbox>("hamburg", limits, [] { return std::uint64_t{0}; });
    box->classify_by([](std::string_view, std::uint8_t member) { return member != posting; });
    box->recognize_releases_by(
        [](std::string_view, std::uint8_t member) { return member == release; });
  }
  std::uint64_t file(std::string key, std::uint8_t member = posting, std::string actor = "order/1",
                     std::string booking = {}) {
    filing f;
    f.system = System::erp;
    f.key = std::move(key);
    f.actor = std::move(actor);
    f.tag = std::to_string(box->next_number()) + "~lot";
    f.member = member;
    f.lane = member == posting ? Lane::rest : Lane::hold;
    f.filed_at = now;
    f.body = std::make_shared<const bytes>(bytes(10, 7));
    f.booking = std::move(booking);
    return box->file(std::move(f));
  }
  outbox::fetch source() {
    return {[this](std::uint64_t n) { return std::make_shared<const bytes>(rows.at(n)); }};
  }
  std::vector<attempt> poll(std::int64_t after_us = 0) {
    now = timestamp::from_micros(now.micros() + after_us);
    box->configure(now, [this](System) { return delivery_limits{.asks_results = can_ask}; });
    return box->poll(now, source(), 100, ended);
  }
  attempt only(std::int64_t after_us = 0) {
    const auto all = poll(after_us);
    BOOST_REQUIRE_EQUAL(all.size(), 1u);
    return all.front();
  }
  void respond(const attempt& a, verdict_kind what, std::string document = {},
               bool polled = false) {
    attempt_result r;
    r.what = what;
    r.document = std::move(document);
    r.polled = polled;
    r.answered = true;
    box->verdict(a.number, a.attempt, r, now, ended);
  }
  /// Journals what has ended, as the host does.
  std::vector<delivery_end> commit() {
    for (const auto& e : ended) {
      box->bring_back(e.number, source());
      box->remember_result(e.result_origin);
      if (e.acceptance)
        box->accept(*e.acceptance, now, ++index, source());
      else
        BOOST_TEST(
            box->end(e.number, e.end, e.document, e.detail, nullptr, now, ++index, e.refused));
    }
    return std::exchange(ended, {});
  }
  attempt accept(std::string ticket = {}, bool polled = false) {
    auto sent = only();
    respond(sent, verdict_kind::accepted, std::move(ticket), polled);
    commit();
    return sent;
  }
  /// The error's code, or the end's name.
  std::string report(std::string name, bool booked = true, System from = System::erp,
                     std::string origin = {}) {
    auto end =
        box->match(from, {std::move(name), booked, "D-1", "no stock", std::move(origin)}, source());
    if (!end) return end.error().code;
    BOOST_REQUIRE(box->reserve(end->number));
    ended.push_back(*end);
    commit();
    return engine::EnumNameDeliveryEnd(end->end);
  }
  void retry(std::uint64_t number) {
    BOOST_REQUIRE(box->reserve(number));
    box->bring_back(number, source());
    BOOST_REQUIRE(box->end(number, DeliveryEnd::retried, {}, {}, nullptr, now, ++index));
  }
  delivery_view view(std::uint64_t number) {
    delivery_view out;
    BOOST_REQUIRE(box->view(number, source(), out));
    return out;
  }
  void restart_from_rows() {
    for (auto& [number, row] : box->take_dirty()) {
      rows.erase(number);
      if (!row.empty()) rows[number] = row;
    }
    const auto hash = box->hash();
    const auto next = box->next_number();
    begin();
    for (const auto& [number, row] : rows) BOOST_REQUIRE(box->load(number, row));
    box->set_next(next);
    BOOST_TEST(box->hash() == hash);
    box->restart();
  }
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(it_is_neither_sent_again_nor_given_up_and_becomes_overdue, fixture) {
  file("order/1");
  file("order/1");
  accept("T-1");
  BOOST_TEST(!box->next_wake(now).given());
  BOOST_TEST(box->view(System::erp, now).overdue == 0u);
  restart_from_rows();
  BOOST_TEST(poll(100LL * 3600 * second).empty());
  BOOST_TEST(ended.empty());
  BOOST_TEST(view(1).state == "accepted");
  BOOST_TEST(view(1).document == "T-1");
  BOOST_TEST(view(2).state == "blocked");
  const auto queue = box->view(System::erp, now);
  BOOST_TEST(queue.accepted == 1u);
  BOOST_TEST(queue.overdue == 1u);
  BOOST_TEST(queue.acknowledged == 0u);
  BOOST_TEST(box->handover().in_doubt.empty());
  BOOST_TEST(box->queued(accepted_key, 10) == std::vector<std::uint64_t>{1});
  BOOST_TEST(report("T-1") == "acknowledged");
  BOOST_TEST(only().number == 2u);
}

BOOST_FIXTURE_TEST_CASE(failing_questions_open_no_breaker_and_have_no_limit, fixture) {
  file("order/1");
  accept("T-1", true);
  BOOST_TEST(poll().empty());
  for (int round = 0; round < 300; ++round) {
    if (round == 20) restart_from_rows();
    const auto question = only(3600 * second);
    BOOST_REQUIRE(question.accepted);
    BOOST_REQUIRE(question.ticket == "T-1");
    BOOST_TEST(view(1).state == "accepted");
    respond(question, verdict_kind::retry);
    BOOST_REQUIRE(ended.empty());
  }
  BOOST_TEST(box->view(System::erp, now).breaker == "closed");
  BOOST_TEST(box->view(System::erp, now).failures == 0u);
  respond(only(3600 * second), verdict_kind::acknowledged);
  BOOST_TEST(commit().at(0).document == "T-1");
  BOOST_TEST(box->size() == 0u);
}

BOOST_FIXTURE_TEST_CASE(a_connector_that_cannot_ask_gets_no_attempt, fixture) {
  file("order/1");
  accept("T-1", true);
  can_ask = false;
  BOOST_TEST(poll(600 * second).empty());
  BOOST_TEST(box->next_wake(now).micros() > now.micros());
  can_ask = true;
  BOOST_TEST(only(2 * second).accepted);
}

BOOST_FIXTURE_TEST_CASE(each_name_settles_it_once_and_only_for_its_system, fixture) {
  for (int form = 0; form < 3; ++form) {
    file("order/1");
    const auto ticket = "T-" + std::to_string(form);
    const auto sent = accept(ticket);
    const std::string names[] = {ticket, sent.reference, short_reference_of(sent.reference)};
    BOOST_TEST(report(names[form], true, System::mes) == "result.unknown");
    BOOST_TEST(report(names[form]) == "acknowledged");
    for (const auto& name : names) {
      BOOST_TEST(report(name) == "result.repeated");
      BOOST_TEST(report(name, false) == "result.conflict");
    }
  }
  BOOST_TEST(report("T-9") == "result.unknown");
}

BOOST_FIXTURE_TEST_CASE(a_result_before_the_acceptance_waits, fixture) {
  file("order/1");
  const auto sent = only();
  BOOST_TEST(report("T-1") == "result.early");
  respond(sent, verdict_kind::accepted, "T-1");
  BOOST_TEST(report(sent.reference) == "result.early");
  commit();
  BOOST_TEST(report("T-1") == "acknowledged");
}

BOOST_FIXTURE_TEST_CASE(a_shared_ticket_settles_the_oldest_and_is_no_repeat_too_soon, fixture) {
  for (const auto* key : {"order/1", "order/2"}) {
    file(key);
    accept("T");
  }
  BOOST_TEST(report("T") == "acknowledged");
  BOOST_TEST(view(2).state == "accepted");
  BOOST_TEST(report("T") == "acknowledged");
  file("order/3");
  only();
  BOOST_TEST(report("T") == "result.early");
}

BOOST_FIXTURE_TEST_CASE(a_repeated_result_does_not_settle_the_next_with_its_ticket, fixture) {
  file("order/1");
  file("order/1");
  accept("1001");
  BOOST_TEST(report("1001", true, System::erp, "first") == "acknowledged");
  accept("1001");
  BOOST_TEST(report("1001", true, System::erp, "first") == "result.repeated");
  BOOST_TEST(report("1001", false, System::erp, "second") == "dead");
}

BOOST_FIXTURE_TEST_CASE(a_late_rejection_is_a_dead_letter_whose_retry_has_a_new_id, fixture) {
  file("order/1");
  const auto sent = accept("T-1");
  BOOST_TEST(report("T-1", false) == "dead");
  restart_from_rows();
  BOOST_TEST(view(1).state == "dead");
  BOOST_TEST(view(1).last_error == "no stock");
  BOOST_TEST(box->view(System::erp, now).accepted == 0u);
  BOOST_TEST(report("T-1", false) == "result.repeated");
  retry(1);
  const auto again = accept("T-2");
  BOOST_TEST(again.id != sent.id);
  BOOST_TEST(!again.may_repeat);
  BOOST_TEST(report("T-1", false) == "result.repeated");
  BOOST_TEST(view(1).state == "accepted");
}

BOOST_FIXTURE_TEST_CASE(the_system_may_still_book_what_it_has_rejected, fixture) {
  file("order/1");
  accept("T-1");
  BOOST_TEST(report("T-1", false) == "dead");
  BOOST_TEST(report("T-1") == "acknowledged");
  BOOST_TEST(box->dead_count() == 0u);
}

BOOST_FIXTURE_TEST_CASE(the_rejection_of_a_repeat_leaves_the_outcome_unknown, fixture) {
  file("order/1");
  box->restart();  // the former leader may have sent it
  accept("T-1");
  BOOST_TEST(report("T-1", false) == "dead");
  BOOST_TEST(has_unknown_outcome(view(1).last_error));
}

BOOST_FIXTURE_TEST_CASE(a_result_settles_a_dead_letter_whose_acceptance_was_lost, fixture) {
  file("order/1");
  const auto sent = only();
  attempt_result lost;
  lost.what = verdict_kind::dead;
  lost.unknown = true;
  box->verdict(1, sent.attempt, lost, now, ended);
  commit();
  BOOST_TEST(report(sent.reference, false) == "result.conflict");
  BOOST_TEST(report(short_reference_of(sent.reference)) == "acknowledged");
}

BOOST_FIXTURE_TEST_CASE(an_operator_sends_it_again_under_its_id, fixture) {
  file("order/1");
  const auto sent = accept("T-1", true);
  const auto question = only(10 * second);
  retry(1);
  const auto again = only();
  BOOST_TEST(!again.accepted);
  BOOST_TEST(again.id == sent.id);
  BOOST_TEST(again.may_repeat);
  respond(question, verdict_kind::dead);  // too late
  BOOST_TEST(ended.empty());
}

BOOST_FIXTURE_TEST_CASE(a_hold_goes_ahead_as_a_copy_and_counts_only_at_its_turn, fixture) {
  file("batch/1", release, "hold/A");
  accept("T-1");
  file("batch/1", release, "hold/B");
  file("batch/1", hold, "hold/C");
  BOOST_TEST(box->next_wake(now).micros() <= now.micros());
  auto copy = only();
  BOOST_TEST(copy.number == 3u);
  respond(copy, verdict_kind::retry);
  copy = only(second);
  respond(copy, verdict_kind::acknowledged);
  BOOST_TEST(ended.empty());
  BOOST_TEST(poll(600 * second).empty());
  BOOST_TEST(box->view(System::erp, now).hold_wait_s == 0u);
  BOOST_TEST(report(copy.reference) == "result.repeated");

  BOOST_TEST(report("T-1") == "acknowledged");
  BOOST_TEST(accept("T-2").number == 2u);
  const auto second_copy = only();  // that release may undo the first copy
  BOOST_TEST(second_copy.number == 3u);
  BOOST_TEST(second_copy.id != copy.id);
  BOOST_TEST(report("T-2") == "acknowledged");
  respond(second_copy, verdict_kind::acknowledged);
  BOOST_TEST(ended.empty());
  const auto own = only();
  BOOST_TEST(own.id == "msg_hamburg_1_3");
  respond(own, verdict_kind::acknowledged);
  commit();
  BOOST_TEST(box->size() == 0u);
}

BOOST_FIXTURE_TEST_CASE(a_new_leader_sends_the_latest_state_of_each_hold_ahead, fixture) {
  file("batch/1");
  accept("T-1");
  file("batch/1");
  file("batch/1", hold, "hold/A");
  file("batch/1", release, "hold/A");
  file("batch/1", hold, "hold/B");
  const auto latest = file("batch/1", hold, "hold/B");
  BOOST_TEST(only().number == latest);
  restart_from_rows();
  BOOST_TEST(only().number == latest);
}

BOOST_FIXTURE_TEST_CASE(a_posting_waits_for_accepted_stock_but_a_hold_does_not, fixture) {
  const auto open = [&](std::string name, bool follows, bool is_hold) {
    engine::BookingT b;
    b.system = System::erp;
    b.name = std::move(name);
    b.subject = "lot";
    (follows ? b.follows : b.precedes) = {"stock"};
    if (is_hold) b.overtakes = "arrivals";
    b.yields = is_hold;
    box->book(std::move(b), "batch/1", now);
  };
  open("receipt", false, false);
  file("receipt", posting, "batch/1", "receipt");
  open("issue", true, false);
  const auto issue = file("issue", posting, "batch/1", "issue");
  open("total", true, true);
  const auto total = file("batch/1", hold, "hold/A", "total");
  accept("T-1");
  const auto sent = only();
  BOOST_TEST(sent.number == total);
  respond(sent, verdict_kind::acknowledged);
  BOOST_TEST(commit().at(0).overtook);
  BOOST_TEST(report("T-1") == "acknowledged");
  BOOST_TEST(only().number == issue);
}
