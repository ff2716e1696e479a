// layer: actors
// An upload becomes an import only whole, and only against the history that it was checked with.
#define BOOST_TEST_MODULE history_pages
#include "actors/inventory/history/history_import.hpp"

#include "actors/quality/recall_drill.hpp"
#include "tests/kind_harness.hpp"

using namespace millrace;
using namespace millrace::testing;
using namespace millrace::history_import;
using subject = actors::history_import;

namespace {

StorePageT page_of(std::string digest, std::uint32_t number = 0) {
  StorePageT c;
  c.digest = std::move(digest);
  c.page = number;
  c.movements.emplace_back().batch = "L1";
  return c;
}

CommitT commit_of(std::string digest, std::uint32_t revision, std::uint32_t pages = 1) {
  CommitT c;
  c.entry = std::make_unique<ImportT>();
  c.entry->digest = std::move(digest);
  c.entry->pages = pages;
  c.revision = revision;
  return c;
}

void import_whole(given<subject>& g, std::uint32_t revision) {
  const auto digest = "d" + std::to_string(revision);
  ReportProgressT finished;
  finished.revision = revision + 1;
  g.when(page_of(digest), System::ops).then_accepted();
  g.when(commit_of(digest, revision), System::ops).then_accepted();
  g.when(finished, System::ops).then_accepted();
}

}  // namespace

BOOST_AUTO_TEST_CASE(an_upload_that_another_has_interrupted_is_no_import) {
  given<subject> g;
  g.when(page_of("a"), System::ops).when(page_of("b"), System::ops);
  BOOST_CHECK(!g.row<PageRowT>("pages", subject::page_key("a", 0)));
  g.when(page_of("a", 1), System::ops).then_refused("history_import.busy");
  g.when(commit_of("a", 0), System::ops).then_refused("history_import.busy");
  g.when(commit_of("b", 0, 2), System::ops).then_refused("history_import.busy");
  g.when(commit_of("b", 0), System::ops).then_event_names({"Started"});
}

BOOST_AUTO_TEST_CASE(an_upload_that_was_checked_against_an_older_history_is_rejected) {
  given<subject> g;
  import_whole(g, 0);
  g.when(page_of("late"), System::ops);
  g.when(commit_of("late", 0), System::ops).then_refused("history_import.busy");
}

BOOST_AUTO_TEST_CASE(the_number_of_imports_is_limited_unless_one_replaces_another) {
  given<subject> g;
  for (std::uint32_t n = 0; n < subject::imports_max; ++n) import_whole(g, n);
  auto last = commit_of("last", subject::imports_max);
  g.when(page_of("last"), System::ops);
  g.when(last, System::ops).then_refused("history_import.too_many");
  last.replaces = {1};
  g.when(last, System::ops).then_accepted();
}

BOOST_AUTO_TEST_CASE(the_earliest_unread_movement_of_a_lot_is_kept) {
  given<subject> g;
  NoteUnreadMovementT c;
  c.batch = "L1";
  for (const auto micros : {2'000'000, 1'000'000, 3'000'000}) {
    c.moved_at = timestamp::from_micros(micros);
    g.when(c, System::erp).then_accepted();
  }
  BOOST_CHECK(g.row<UnreadMovementRowT>("unread_movements", "L1").value().moved_at ==
              timestamp::from_micros(1'000'000));
}

BOOST_AUTO_TEST_CASE(a_kept_drill_is_never_overwritten) {
  recall_drill::KeepT whole;
  whole.text = "report";
  whole.summary = std::make_unique<recall_drill::StateT>();
  whole.summary->parts = 1;
  given<actors::recall_drill> g;
  g.when(whole, System::ops).then_accepted();
  g.when(whole, System::ops).then_refused("recall_drill.exists");
}
