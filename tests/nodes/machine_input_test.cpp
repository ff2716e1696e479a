// layer: nodes
// How a backlog of machine values is divided into pages.
#define BOOST_TEST_MODULE machine_input
#include "nodes/adapters/kit/machines/machine_input.hpp"

#include <boost/test/unit_test.hpp>
#include <set>

using namespace millrace;
using namespace millrace::connectors;
using namespace millrace::connectors::machines;

namespace {

class scripted_input final : public machine_input {
 public:
  scripted_input() : machine_input(nullptr, {{"Good"}, {}, {}}, {}) {}

  /// One message with that many increments of the counter.
  void send(int increments) {
    auto& report = sent_.emplace_back(edge_report{edge_report::event::data, "line", "press", {}});
    for (int i = 0; i < increments; ++i) {
      ++total_;
      report.readings.push_back({"Good", total_, timestamp::from_micros(total_)});
    }
  }

  /// Polls until nothing is left. Returns the number of pages.
  int drain() {
    int pages = 0;
    for (std::string cursor; pages == 0 || has_backlog(); ++pages) {
      const auto page = poll(cursor);
      BOOST_REQUIRE(page);
      for (const auto& one : page->records) BOOST_REQUIRE(keys.insert(one.key).second);
      BOOST_REQUIRE(acknowledge(*page, {}));
      cursor = page->cursor;
    }
    return pages;
  }

  std::set<std::string> keys;

 private:
  result<void> receive(const progress&, input_page&, std::deque<edge_report>& reports) override {
    reports = std::exchange(sent_, {});
    return {};
  }
  void disconnect() override {}

  std::deque<edge_report> sent_;
  int total_ = 0;
};

}  // namespace

BOOST_AUTO_TEST_CASE(a_backlog_fills_the_cursor_and_each_increment_is_one_record) {
  scripted_input source;
  for (int i = 0; i <= 1'000; ++i) source.send(1);  // the first is the baseline
  BOOST_TEST(source.drain() < 10);
  BOOST_TEST(source.keys.size() == 1'000u);
}

BOOST_AUTO_TEST_CASE(a_large_message_after_many_small_ones_does_not_overflow_the_cursor) {
  scripted_input source;
  for (int i = 0; i <= 200; ++i) source.send(1);
  source.send(200);
  source.drain();
  BOOST_TEST(source.keys.size() == 400u);
}
