// layer: nodes
// The input over a transport, against a queue that keeps each message until it is settled.
#define BOOST_TEST_MODULE receiver_input
#include <boost/test/unit_test.hpp>

#include <unistd.h>

#include <fstream>

#include "nodes/adapters/documents/documents_connector.hpp"
#include "nodes/adapters/documents/drop_folder.hpp"
#include "nodes/adapters/exchange/connector_over.hpp"

using namespace millrace;

namespace {

using connectors::input_record;
using connectors::record_outcome;
using connectors::record_status;

struct kept_queue {
  std::vector<transports::message> waiting = {};
  std::vector<std::string> rejections = {};  // of the settled messages
  std::string position = {};
  bool refuses_to_settle = false;
};

class queue_receiver final : public transports::receiver {
 public:
  explicit queue_receiver(kept_queue& from) : queue_(from) {}
  result<transports::arrivals> receive(const std::string&) override {
    return transports::arrivals{queue_.waiting, queue_.position};
  }
  result<void> settle(std::span<const transports::message> messages,
                      std::span<const std::string> rejections) override {
    if (queue_.refuses_to_settle) return error{"client.connection", "The link is down."};
    queue_.waiting.erase(queue_.waiting.begin(), queue_.waiting.begin() + std::ssize(messages));
    queue_.rejections.insert(queue_.rejections.end(), rejections.begin(), rejections.end());
    return {};
  }

 private:
  kept_queue& queue_;
};

class plant_without_actors final : public connectors::plant_reader {
 public:
  result<json_value> state(std::string_view, std::string_view) override {
    return error{"actor.unknown", "none"};
  }
  result<std::vector<std::string>> find(std::string_view, std::string_view,
                                        std::string_view) override {
    return std::vector<std::string>();
  }
  result<std::string> time_zone() override { return std::string("UTC"); }
};

constexpr const char* receipt_rules = R"({"mapping": "m", "version": 1, "inbound": {"rules": [
  {"commands": [{"kind": "batch", "id": "{/Lot}", "command": "receive",
                 "body": {"material": "M", "quantity": "1", "unit": "KGM"}}]}]}})";

struct queue_fixture {
  kept_queue queue;

  /// Each call stands for a new leader.
  std::unique_ptr<connectors::input> open(const std::string& name = "mapping",
                                          const std::string& value = receipt_rules) {
    transports::transport over{"queue"};
    over.open_receiver = [this](const auto&, const auto&) {
      return result<std::unique_ptr<transports::receiver>>(std::make_unique<queue_receiver>(queue));
    };
    const auto protocol = exchange::connector_over(over, connectors::standard_documents());
    connectors::setting_values given;
    given.values[name] = {value};
    const auto settings = connectors::validate_settings(protocol.settings, given);
    BOOST_REQUIRE(settings);
    auto opened = protocol.open_input(
        {"hamburg", "in", System::erp, *settings, std::make_shared<plant_without_actors>()});
    BOOST_REQUIRE(opened);
    return *std::move(opened);
  }
};

std::string table_of_lots(std::size_t count) {
  std::string text = "Lot;Note\n";
  for (std::size_t i = 0; i < count; ++i) text += 'L' + std::to_string(i) + ";x\n";
  return text;
}

std::vector<record_outcome> all_committed(const connectors::input_page& page) {
  return std::vector<record_outcome>(page.records.size());
}

std::vector<std::string> keys_on(const connectors::input_page& page) {
  std::vector<std::string> keys;
  keys.reserve(page.records.size());
  for (const auto& record : page.records) keys.push_back(record.key);
  return keys;
}

/// A format as a released program has written it.
class line_files final : public documents::drop_folder_input {
 public:
  using drop_folder_input::drop_folder_input;
  result<std::vector<input_record>> split(const connectors::pushed_message& message) override {
    return std::vector<input_record>{{"key", message.body, message.source, "line"}};
  }

 private:
  result<connectors::mapped_record> translate(const input_record& record) override {
    return documents::rejection(record.format + ' ' + record.content);
  }
  bool is_complete(const std::string& content) const override { return content.ends_with('\n'); }
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(a_message_is_settled_after_its_last_page, queue_fixture) {
  queue = {{{table_of_lots(250), "orders", "1"}, {table_of_lots(1), "orders", "2"}}, {}, "2"};
  const auto in = open();
  const auto first = *in->poll("0");
  BOOST_TEST(first.records.size() == 200U);
  BOOST_TEST((first.more && first.cursor == "0"));
  BOOST_TEST(keys_on(*in->poll("0")) == keys_on(first));  // as after a failed commit
  BOOST_REQUIRE(in->acknowledge(first, all_committed(first)));
  BOOST_TEST(queue.waiting.size() == 2U);

  const auto second = *in->poll("0");
  BOOST_TEST(second.records.size() == 51U);
  BOOST_TEST((!second.more && second.cursor == "2"));
  auto outcomes = all_committed(second);
  outcomes.back() = {record_status::rejected, "No such lot."};
  BOOST_REQUIRE(in->acknowledge(second, outcomes));
  BOOST_TEST(queue.waiting.empty());
  BOOST_TEST(queue.rejections == (std::vector<std::string>{"", "orders, line 2: No such lot.\n"}));
}

BOOST_FIXTURE_TEST_CASE(a_redelivery_keeps_its_keys_and_an_equal_message_gets_others,
                        queue_fixture) {
  const auto body = table_of_lots(1);
  queue.waiting = {
      {body, "orders", "a"}, {body, "orders", "b"}, {"Lot;Note\nX;x\n", "orders", "a"}};
  const auto before_crash = keys_on(*open()->poll(""));
  BOOST_TEST(std::set(before_crash.begin(), before_crash.end()).size() == 3U);
  const auto in = open();
  const auto page = *in->poll("");
  BOOST_TEST(keys_on(page) == before_crash);
  BOOST_TEST(in->map(page.records[1])->likeness.effect.empty());  // it is no possible repeat
}

BOOST_FIXTURE_TEST_CASE(a_failed_settlement_is_repeated_before_anything_is_received,
                        queue_fixture) {
  queue = {{{table_of_lots(1), "orders", "a"}}, {}, "1", true};
  const auto in = open();
  const auto page = *in->poll("");
  BOOST_TEST(!in->acknowledge(page, all_committed(page)));
  BOOST_TEST(!in->poll("1"));
  queue.refuses_to_settle = false;
  BOOST_TEST(in->poll("1")->records.empty());
  BOOST_TEST(queue.rejections.size() == 1U);
}

BOOST_FIXTURE_TEST_CASE(a_position_is_stored_without_messages_and_never_moves_back, queue_fixture) {
  queue.position = "5";
  const auto in = open();
  BOOST_TEST(in->poll("")->cursor == "5");
  queue = {{{table_of_lots(1), "orders", "6"}}, {}, "6"};
  BOOST_TEST(in->poll("5")->cursor == "6");
  BOOST_TEST(in->poll("9")->cursor == "9");  // another leader has read on
}

BOOST_FIXTURE_TEST_CASE(unreadable_messages_are_kept_with_their_reason, queue_fixture) {
  const std::string broken = "{\"Lot\":\n}";
  queue.waiting = {
      {broken, "orders", "a"}, {broken, "orders", "b"}, {"", "orders", "", {}, "Lost."}};
  const auto in = open();
  const auto page = *in->poll("");
  BOOST_REQUIRE(page.records.size() == 3U);
  BOOST_TEST(page.records[0].key != page.records[1].key);
  BOOST_TEST(page.records[0].content == broken);
  BOOST_TEST(in->map(page.records[0])->reason.find("ine 2") != std::string::npos);
  BOOST_TEST(connectors::message_kept_in(page.records[1]).id == "b");
  BOOST_TEST(in->map(page.records[2])->reason == "Lost.");
}

BOOST_FIXTURE_TEST_CASE(idocs_come_over_any_transport, queue_fixture) {
  std::ifstream file(MILLRACE_SOURCE_DIR "/tests/connectors/files/master-data.idoc.xml");
  queue.waiting = {{std::string(std::istreambuf_iterator<char>(file), {}), "sap"}};
  const auto in = open("documents", "idoc");
  const auto page = *in->poll("");
  BOOST_REQUIRE(page.records.size() == 3U);
  const auto mapped = *in->map(page.records[0]);
  BOOST_REQUIRE(!mapped.commands.empty());
  BOOST_TEST(mapped.commands[0].kind == "material");
}

BOOST_AUTO_TEST_CASE(the_released_base_class_still_reads_a_folder) {
  namespace fs = std::filesystem;
  const auto folder = fs::temp_directory_path() / ("millrace-lines-" + std::to_string(::getpid()));
  fs::create_directory(folder);
  std::ofstream(folder / "a.txt") << "one\n";
  connectors::setting_values given;
  given.values = {{"directory", {folder.string()}}, {"ready", {"rename"}}};
  line_files in({"hamburg", "in", System::erp,
                 *connectors::validate_settings(documents::drop_folder_settings(), given)});
  const auto page = *in.poll("");
  BOOST_REQUIRE(page.records.size() == 1U);
  BOOST_TEST(in.map(page.records[0])->reason == "line one\n");
  BOOST_TEST(!fs::exists(folder / "archive/a.txt"));
  BOOST_REQUIRE(in.acknowledge(page, all_committed(page)));
  BOOST_TEST(fs::exists(folder / "archive/a.txt"));
  fs::remove_all(folder);
}
