// layer: cluster
// Deliveries that wait for bookings: what waits, what does not, and what lets it go.
#define BOOST_TEST_MODULE bookings
#include <boost/test/unit_test.hpp>

#include <map>

#include "cluster/api/lost_time.hpp"
#include "cluster/state/outbox.hpp"

using namespace millrace;

namespace {

using engine::BookingStep;
using engine::DeliveryEnd;
using keys = std::vector<std::string>;

/// Each delivery has the name of its booking as its tag.
struct ledger {
  std::unique_ptr<outbox> box = fresh();
  timestamp now = timestamp::from_micros(1'800'000'000'000'000);
  std::map<std::uint64_t, bytes> rows;
  std::map<std::string, std::uint64_t> numbers;
  std::map<std::string, attempt> attempts;
  std::vector<delivery_end> ended;

  static std::unique_ptr<outbox> fresh() {
    return std::make_unique<outbox>("hamburg", outbox_limits(), [] { return 1u; });
  }
  static engine::BookingT booking(const std::string& name, int quantity = 0, int left = 0) {
    engine::BookingT b;
    b.system = System::erp;
    b.name = name;
    b.subject = "L";
    if (quantity == 0) return b;
    auto& change = b.changes.emplace_back();
    change.account = "store";
    change.quantity = decimal::from_units(quantity);
    change.left = decimal::from_units(left);
    return b;
  }
  void open(engine::BookingT b) {
    numbers[b.name] = box->next_number();
    box->book(std::move(b), "batch/L", now);
  }
  void step(const std::string& name, BookingStep what) {
    auto b = booking(name);
    b.step = what;
    box->book(std::move(b), "order/1", now);
  }
  filing filing_of(const std::string& name, const std::string& key = {}) const {
    filing f;
    f.system = System::erp;
    f.key = key.empty() ? name : key;
    f.actor = "order/" + name;
    f.tag = f.booking = name;
    f.member = 1;
    f.filed_at = now;
    f.body = std::make_shared<const bytes>(bytes{1});
    return f;
  }
  void file(const filing& f) { numbers[f.tag] = box->file(f); }
  void post(const engine::BookingT& b, const std::string& key = {}) {
    open(b);
    file(filing_of(b.name, key));
  }
  keys sent() {
    keys out;
    for (auto& a : box->poll(now, {}, 100, ended)) {
      out.push_back(a.tag);
      attempts[out.back()] = std::move(a);
    }
    std::ranges::sort(out);
    return out;
  }
  void end(const std::string& name, DeliveryEnd how = DeliveryEnd::acknowledged) {
    BOOST_REQUIRE(box->end(numbers.at(name), how, {}, "HTTP 422", nullptr, now));
  }
  delivery_view view(const std::string& name) {
    delivery_view out;
    BOOST_REQUIRE(box->view(numbers.at(name), {}, out));
    return out;
  }
  void restart() {
    for (auto& [number, row] : box->take_dirty())
      if (row.empty())
        rows.erase(number);
      else
        rows[number] = std::move(row);
    auto loaded = fresh();
    for (const auto& [number, row] : rows) BOOST_REQUIRE(loaded->load(number, row));
    loaded->set_next(box->next_number());
    BOOST_TEST(loaded->hash() == box->hash());
    box = std::move(loaded);
    box->restart();
  }
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(an_issue_waits_for_a_receipt_that_is_enqueued_after_it, ledger) {
  open(booking("receipt", 10));
  post(booking("issue", -10));
  BOOST_TEST(sent().empty());
  BOOST_TEST(view("receipt").state == "expected");
  BOOST_TEST(view("issue").state == "blocked");
  BOOST_TEST(view("issue").blocked_by == view("receipt").id);
  restart();
  BOOST_TEST(sent().empty());
  file(filing_of("receipt"));
  BOOST_TEST(view("issue").blocker == "the delivery of order/receipt");
  BOOST_TEST(sent() == keys{"receipt"});
  end("receipt");
  BOOST_TEST(sent() == keys{"issue"});
  end("issue");
  restart();
  BOOST_TEST(box->booking_count() == 0u);
  BOOST_TEST(rows.empty());
}

BOOST_FIXTURE_TEST_CASE(a_dead_letter_stops_only_what_needs_its_stock, ledger) {
  post(booking("issue-1", -10, 90));
  post(booking("receipt", 50));
  BOOST_TEST(sent() == (keys{"issue-1", "receipt"}));
  end("issue-1", DeliveryEnd::dead);
  end("receipt", DeliveryEnd::dead);
  post(booking("issue-2", -90, 50));
  post(booking("issue-3", -1, 49));
  BOOST_TEST(sent() == keys{"issue-2"});
  BOOST_TEST(view("issue-3").deadletter == view("receipt").id);
  BOOST_TEST(box->open_changes("L") == (keys{"L\x1f-90\x1fopen\x1fstore",
                                             "L\x1f"
                                             "39\x1frefused\x1fstore"}));
  end("issue-2");
  restart();
  BOOST_TEST(sent().empty());
  end("receipt", DeliveryEnd::discarded);
  BOOST_TEST(sent() == keys{"issue-3"});
}

BOOST_FIXTURE_TEST_CASE(any_receipt_that_is_large_enough_lets_an_issue_go, ledger) {
  post(booking("small", 5));
  post(booking("large", 100));
  post(booking("issue", -50, 55));
  auto units = booking("units", -1, 54);
  units.follows = {"store"};
  post(units);
  BOOST_TEST(sent() == (keys{"large", "small"}));
  end("large");
  BOOST_TEST(sent() == keys{"issue"});
  end("small");
  BOOST_TEST(sent() == keys{"units"});
}

BOOST_FIXTURE_TEST_CASE(a_later_receipt_keeps_nothing_waiting, ledger) {
  post(booking("first", 10));
  open(booking("issue", -10));
  BOOST_TEST(sent() == keys{"first"});
  end("first");
  open(booking("later", 5));
  file(filing_of("issue"));
  BOOST_TEST(sent() == keys{"issue"});
}

BOOST_FIXTURE_TEST_CASE(a_kept_booking_outlasts_its_delivery_and_its_correction, ledger) {
  open(booking("receipt", 10));
  auto receipt = filing_of("receipt");
  receipt.keeps_booking = true;
  file(receipt);
  post(booking("issue", -10));
  restart();
  BOOST_TEST(sent() == keys{"receipt"});
  end("receipt");  // accepted for later processing
  step("receipt", BookingStep::refuse);
  restart();
  BOOST_TEST(sent().empty());
  BOOST_TEST(box->open_changes("L") == keys{"L\x1f"
                                            "0\x1frefused\x1fstore"});
  file(receipt);
  BOOST_TEST(sent() == keys{"receipt"});
  end("receipt", DeliveryEnd::dead);
  BOOST_TEST(box->replace(receipt, {}));
  BOOST_TEST(sent() == keys{"receipt"});
  end("receipt");
  BOOST_TEST(sent().empty());
  step("receipt", BookingStep::close);
  BOOST_TEST(sent() == keys{"issue"});
}

BOOST_FIXTURE_TEST_CASE(a_booking_without_a_quantity_is_listed_by_its_accounts, ledger) {
  auto release = booking("release");
  release.precedes = {"lift"};
  post(release);
  BOOST_TEST(box->open_changes("L") == keys{"L\x1f"
                                            "0\x1fopen\x1flift"});
}

BOOST_FIXTURE_TEST_CASE(an_operator_can_give_up_a_booking_that_nobody_delivers, ledger) {
  auto receipt = booking("receipt", 10);
  receipt.also_at = "lyon";
  open(receipt);
  post(booking("issue", -10));
  BOOST_TEST(sent().empty());
  end("receipt", DeliveryEnd::discarded);
  BOOST_TEST(sent() == keys{"issue"});
  const auto notices = box->take_notices();
  BOOST_REQUIRE(notices.size() == 1u);
  BOOST_TEST(notices[0].plant == "lyon");
}

BOOST_FIXTURE_TEST_CASE(a_booking_that_closes_itself_tells_the_other_plant_in_its_turn, ledger) {
  auto clearance = booking("clearance", -10);
  clearance.also_at = "lyon";
  clearance.closes_itself = true;
  open(clearance);
  BOOST_TEST(box->take_notices().size() == 1u);
  post(booking("receipt", 10));
  open(clearance);
  BOOST_TEST(sent() == keys{"receipt"});
  BOOST_TEST(box->take_notices().empty());
  end("receipt");
  BOOST_TEST(box->take_notices().size() == 1u);
}

BOOST_FIXTURE_TEST_CASE(a_delivery_does_not_wait_for_one_that_is_queued_behind_it, ledger) {
  open(booking("receipt", 10));
  post(booking("issue", -10), "order");
  BOOST_TEST(sent().empty());
  file(filing_of("receipt", "order"));
  BOOST_TEST(sent() == keys{"issue"});
}

BOOST_FIXTURE_TEST_CASE(a_delivery_does_not_wait_for_a_second_receipt_queued_behind_it, ledger) {
  post(booking("first", 5));
  open(booking("second", 5));
  post(booking("issue", -10), "order");
  file(filing_of("second", "order"));
  BOOST_TEST(sent() == keys{"first"});
  end("first");
  BOOST_TEST(sent() == keys{"issue"});
}

BOOST_FIXTURE_TEST_CASE(a_retried_posting_that_is_accepted_is_no_longer_refused, ledger) {
  open(booking("receipt", 10));
  const auto announced = numbers.at("receipt");
  auto receipt = filing_of("receipt");
  receipt.keeps_booking = true;
  file(receipt);
  BOOST_TEST(sent() == keys{"receipt"});
  end("receipt", DeliveryEnd::dead);
  step("receipt", BookingStep::refuse);
  end("receipt", DeliveryEnd::retried);
  end("receipt");  // accepted for later processing
  numbers["receipt"] = announced;
  BOOST_TEST(view("receipt").state == "expected");
}

BOOST_FIXTURE_TEST_CASE(a_release_gives_way_to_a_hold_and_to_a_dead_letter, ledger) {
  auto scrap = booking("scrap");
  scrap.precedes = {"held"};
  post(scrap);
  for (const std::string name : {"lift-1", "lift-2"}) {
    auto lift = booking(name);
    lift.follows = {"held"};
    lift.yields = true;
    post(lift);
  }
  BOOST_TEST(sent() == keys{"scrap"});
  post(booking("place"), "lift-1");
  BOOST_TEST(sent() == keys{"lift-1"});
  end("scrap", DeliveryEnd::dead);
  BOOST_TEST(sent() == keys{"lift-2"});
}

BOOST_FIXTURE_TEST_CASE(a_hold_learns_that_it_overtook_and_can_wait_without_sending, ledger) {
  post(booking("receipt", 10));
  auto place = booking("place");
  place.overtakes = "store";
  post(place);
  auto barrier = booking("await");
  barrier.follows = {"store"};
  open(barrier);
  auto nothing = filing_of("await");
  nothing.member = 0;
  file(nothing);
  BOOST_TEST(sent() == (keys{"place", "receipt"}));
  BOOST_TEST(ended.empty());
  end("receipt");
  restart();  // the earlier attempt may be the one that was booked
  BOOST_TEST(sent() == keys{"place"});
  BOOST_TEST(attempts.at("place").overtakes);
  BOOST_REQUIRE(ended.size() == 1u);
  BOOST_TEST(ended[0].tag == "await");
  attempt_result booked;
  booked.what = attempt_result::verdict::acknowledged;
  box->verdict(numbers.at("place"), 1, booked, now, ended);
  BOOST_TEST(ended.back().overtook);
}

namespace {

/// The posting "move" adds to the account "store", and waits for a gap.
struct ledger_with_gap : ledger {
  ledger_with_gap() {
    post(booking("move", 10));
    BOOST_TEST(sent() == keys{"move"});
  }
  void withhold() {
    attempt_result waiting;
    waiting.withheld = true;
    box->verdict(numbers.at("move"), 1, waiting, now, ended);
    now = now.plus_ms(1000);
  }
  void follow(const std::string& name, bool is_hold, bool has_body = true) {
    auto b = booking(name);
    b.follows = {"store"};
    b.yields = has_body;
    if (is_hold) b.overtakes = "in";
    open(b);
    auto f = filing_of(name);
    f.lane = Lane::hold;
    if (!has_body) {
      f.member = 0;
      f.body = std::make_shared<const bytes>();
    }
    file(f);
  }
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(a_hold_passes_a_withheld_posting_and_a_release_does_not, ledger_with_gap) {
  follow("place", true);
  follow("lift", false);
  BOOST_TEST(sent().empty());
  withhold();
  BOOST_TEST(sent() == (keys{"move", "place"}));
  BOOST_TEST(attempts.at("place").overtakes);
  BOOST_TEST(box->queued(withheld_key, 10) ==
             (std::vector{numbers.at("move"), numbers.at("lift")}));
}

BOOST_FIXTURE_TEST_CASE(a_hold_is_repeated_once_for_each_change_during_a_gap, ledger_with_gap) {
  const auto repeats = [this] {
    withhold();
    BOOST_TEST(!sent().empty());
    return ended.size();
  };
  post(booking("receipt", 5));
  follow("first", false, false);
  BOOST_TEST(repeats() == 1u);
  end("first");
  follow("second", false, false);
  BOOST_TEST(repeats() == 1u);
  end("receipt");
  BOOST_TEST(repeats() == 2u);
  end("second");
  follow("third", false, false);
  BOOST_TEST(repeats() == 2u);
  follow("extended", false, false);  // no repeat has caused this one
  BOOST_TEST(repeats() == 3u);
}

BOOST_FIXTURE_TEST_CASE(the_wait_for_a_withheld_booking_is_no_outage, ledger_with_gap) {
  const auto outage_ms = outbox_limits().outage_us_max / 1000 + 1;
  post(booking("issue", -10));
  BOOST_TEST(sent().empty());
  now = now.plus_ms(outage_ms);
  withhold();
  end("move");
  for (std::uint32_t tried = 1; tried <= 2; ++tried) {
    BOOST_TEST(sent() == keys{"issue"});
    box->verdict(numbers.at("issue"), tried, {}, now, ended);
    BOOST_TEST(ended.size() == tried - 1);
    now = now.plus_ms(outage_ms);
  }
}
