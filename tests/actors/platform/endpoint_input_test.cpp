// layer: actors
// An input's ledger rejects a node whose view is out of date.
#define BOOST_TEST_MODULE endpoint_input
#include "actors/platform/endpoint_input.hpp"

#include "tests/kind_harness.hpp"

using namespace millrace;

BOOST_AUTO_TEST_CASE(a_stale_poller_cannot_move_the_cursor) {
  endpoint_input::MoveCursorT move;
  move.cursor = "new";
  testing::given<actors::endpoint_input> g;
  g.when(move, System::ops).then_event_names({"CursorMoved"});
  move.cursor = "old";
  g.when(move, System::ops).then_refused("endpoint_input.cursor_moved");
}

BOOST_AUTO_TEST_CASE(a_late_retry_cannot_settle_a_record_that_is_not_open) {
  endpoint_input::SettleT settle;
  settle.record = "r";
  settle.outcome = std::make_unique<endpoint_input::RecordRowT>();
  settle.outcome->status = endpoint_input::Status::committed;
  testing::given<actors::endpoint_input> g;
  g.when(settle, System::ops).then_refused("endpoint_input.not_open");
}

BOOST_AUTO_TEST_CASE(a_repeat_that_a_discard_has_overtaken_does_not_reopen_the_record) {
  const auto outcome = [](endpoint_input::Status status, std::uint32_t kept_number) {
    endpoint_input::SettleT settle;
    settle.record = "r";
    settle.received = status != endpoint_input::Status::discarded;
    settle.outcome = std::make_unique<endpoint_input::RecordRowT>();
    settle.outcome->status = status;
    settle.outcome->digest = "d";
    if (!settle.received) return settle;
    settle.rejection = std::make_unique<endpoint_input::RejectedRowT>();
    settle.rejection->number = kept_number;
    settle.rejection->current = std::make_unique<endpoint_input::ContentT>();
    return settle;
  };
  testing::given<actors::endpoint_input> g;
  g.when(outcome(endpoint_input::Status::rejected, 0), System::ops).then_event_names({"Settled"});
  g.when(outcome(endpoint_input::Status::discarded, 0), System::ops).then_event_names({"Settled"});
  g.when(outcome(endpoint_input::Status::rejected, 1), System::ops).then_event_names({"Settled"});
  BOOST_TEST(g.state().last_number == 1u);
  g.when(outcome(endpoint_input::Status::rejected, 0), System::ops).then_event_names({"Settled"});
  BOOST_TEST(g.state().last_number == 2u);  // it was sent again after the discard
}
