// layer: nodes
// Each limit of an input at its value, at one more and at ten times its value.
// The system ends a test that exceeds the caps on memory and CPU time.
#define BOOST_TEST_MODULE input_limits
#include <boost/test/unit_test.hpp>

#include <sys/resource.h>

#include <ctime>
#include <sstream>

#include "nodes/adapters/format/xml_records.hpp"
#include "nodes/adapters/kit/connector.hpp"
#include "nodes/adapters/kit/stops.hpp"
#include "nodes/adapters/kit/xml/xml_tree.hpp"
#include "nodes/adapters/mapping/mapping_inbound.hpp"
#include "nodes/adapters/mqtt/sparkplug_payload.hpp"
#include "nodes/common/json_input.hpp"
#include "nodes/tables/reader.hpp"

using namespace millrace;

// Sanitizers reserve terabytes of address space, so a cap on memory would stop them.
extern "C" [[gnu::weak]] void __sanitizer_print_stack_trace();  // NOLINT: the runtime's name

namespace {

class resource_caps {
 public:
  resource_caps() {
    BOOST_REQUIRE(getrlimit(RLIMIT_CPU, &cpu_) == 0);
    BOOST_REQUIRE(getrlimit(RLIMIT_DATA, &memory_) == 0);
    const rlimit cpu{static_cast<rlim_t>(std::clock() / CLOCKS_PER_SEC) + 300, cpu_.rlim_max};
    const rlimit memory{rlim_t{900} << 20U, memory_.rlim_max};
    BOOST_REQUIRE(setrlimit(RLIMIT_CPU, &cpu) == 0);
    if (&__sanitizer_print_stack_trace == nullptr)
      BOOST_REQUIRE(setrlimit(RLIMIT_DATA, &memory) == 0);
  }
  ~resource_caps() {
    setrlimit(RLIMIT_CPU, &cpu_);
    setrlimit(RLIMIT_DATA, &memory_);
  }
  resource_caps(const resource_caps&) = delete;
  resource_caps& operator=(const resource_caps&) = delete;

 private:
  rlimit cpu_{}, memory_{};
};

std::string times(std::string_view text, std::size_t count) {
  std::string out;
  out.reserve(text.size() * count);
  for (std::size_t i = 0; i < count; ++i) out += text;
  return out;
}

std::string list_of_zeros(std::size_t count) { return '[' + times("0,", count - 1) + "0]"; }

template <class T>
std::string rejection_in(const result<T>& outcome) {
  return outcome ? "" : outcome.error().detail;
}

/// `attempt` takes a size and returns the reason of the rejection, or nothing.
template <class Attempt>
void check_limit(std::size_t limit, const std::string& reason, const Attempt& attempt) {
  BOOST_TEST(attempt(limit) == "");
  for (const auto size : {limit + 1, limit * 10}) {
    const std::string got = attempt(size);
    BOOST_TEST(got.find(reason) != std::string::npos, size << ": " << got);
  }
}

std::string mapping_with_list_at(const std::string& pointer) {
  return R"({"mapping": "m", "version": 1, "inbound": {"records": ")" + pointer + R"(", "rules": [
    {"commands": [{"each": "/lines", "kind": "batch", "id": "{/lot}", "command": "receive",
                   "when": {"/wanted": "yes"}}]}]}})";
}

result<std::vector<connectors::input_record>> split_by(std::string_view name, std::string body,
                                                       std::string source = {}) {
  const auto& protocol = *connectors::find_connector(name);
  connectors::setting_values given;
  if (name != "documents") given.values["mapping"] = {mapping_with_list_at("/page/items")};
  const auto settings = connectors::validate_settings(protocol.settings, given);
  BOOST_REQUIRE_MESSAGE(settings, rejection_in(settings));
  const auto opened = protocol.open_input({"hamburg", "in", System::erp, *settings});
  BOOST_REQUIRE_MESSAGE(opened, rejection_in(opened));
  return (*opened)->split({std::move(body), {}, std::move(source)});
}

template <class Make>
void check_record_limit(std::string_view name, const Make& body_of) {
  check_limit(200'000, name == "documents" ? "200000 documents" : "200,000 records",
              [&](std::size_t count) {
                const auto records = split_by(name, body_of(count));
                if (records) BOOST_TEST(records->size() == count);
                return rejection_in(records);
              });
}

std::string xml_rejection(const std::string& content) {
  return rejection_in(documents::xml_tree::parse({"<a>" + content + "</a>"}));
}

/// For limits whose tenfold value costs too much to test, or meets another limit first.
template <class Attempt>
void check_edge(std::size_t limit, const std::string& reason, const Attempt& attempt) {
  const std::string within = attempt(limit), beyond = attempt(limit + 1);
  BOOST_TEST(within == "");
  BOOST_TEST(beyond.find(reason) != std::string::npos, beyond);
}

/// Every lot exists, and is of one material.
class full_plant final : public connectors::plant_reader {
 public:
  result<json_value> state(std::string_view kind, std::string_view) override {
    if (kind != "batch") return error{"actor.unknown", ""};
    return json_value::make_object({{"material", "M"}});
  }
  result<std::vector<std::string>> find(std::string_view, std::string_view,
                                        std::string_view) override {
    return std::vector<std::string>();
  }
  result<std::string> time_zone() override { return std::string("UTC"); }
};

/// Why the file, or else its first document, is rejected.
std::string document_rejection(std::string body) {
  const auto& protocol = *connectors::find_connector("documents");
  const auto opened = protocol.open_input({"hamburg", "in", System::erp,
                                           *connectors::validate_settings(protocol.settings, {}),
                                           std::make_shared<full_plant>()});
  const auto records = (*opened)->split({std::move(body)});
  if (!records) return records.error().detail;
  const auto mapped = (*opened)->map(records->front());
  BOOST_REQUIRE(mapped);
  return mapped->what == connectors::mapped_record::action::reject ? mapped->reason : "";
}

std::string padded(std::string text, std::size_t width) {
  return text.append(width - text.size(), ' ');
}

std::string flat_segment(const std::string& name, std::size_t level, const std::string& data = {}) {
  return padded(name, 61) + (level < 10 ? "0" : "") + std::to_string(level) + data + '\n';
}

/// The control record and the first segment.
std::string flat_material() {
  return padded("EDI_DC40", 99) + "MATMAS\n" +
         flat_segment("E2MARAM005", 1, padded("005M", 109) + "KGM");
}

std::string epcis_lots(const std::string& prefix, std::size_t count) {
  std::string out;
  for (std::size_t i = 0; i < count; ++i)
    out += R"(,{"quantity": 1, "epcClass": "urn:epc:class:lgtin:4012345.011111.)" + prefix +
           std::to_string(i) + "\"}";
  return '[' + out.substr(1) + ']';
}

std::string transformation(std::size_t inputs, std::size_t outputs) {
  return R"({"type": "TransformationEvent", "eventTime": "2026-07-01T08:00:00Z", "inputQuantityList": )" +
         epcis_lots("I", inputs) + R"(, "outputQuantityList": )" + epcis_lots("O", outputs) + '}';
}

std::string mapped_xml_rejection(const std::string& text) {
  return rejection_in(documents::read_xml_records(
      text, "", [](const json_value&, std::size_t) { return result<void>(); }));
}

}  // namespace

BOOST_FIXTURE_TEST_CASE(a_webhook_has_200_000_records, resource_caps) {
  check_record_limit("rest", list_of_zeros);
}

BOOST_FIXTURE_TEST_CASE(a_json_file_has_200_000_records, resource_caps) {
  check_record_limit("file", [](std::size_t count) {
    return R"({"page": {"items": )" + list_of_zeros(count) + "}}";
  });
  check_record_limit("file", [](std::size_t count) { return times("{}\n", count); });
}

BOOST_FIXTURE_TEST_CASE(a_table_has_200_000_rows, resource_caps) {
  check_record_limit("file", [](std::size_t count) { return "lot\n" + times("1\n", count); });
}

BOOST_FIXTURE_TEST_CASE(a_workbook_file_has_64_mib, resource_caps) {
  check_edge(64 << 20, "larger than 64 MiB", [](std::size_t size) {
    std::istringstream in(padded("PK\x03\x04", size));
    const auto reason = rejection_in(tables::reader::open(in, {}));
    return reason.find("damaged or incomplete") != std::string::npos ? "" : reason;  // it was read
  });
}

BOOST_FIXTURE_TEST_CASE(an_xml_file_has_200_000_documents, resource_caps) {
  check_record_limit("documents", [](std::size_t count) { return times("<a/>", count); });
}

BOOST_FIXTURE_TEST_CASE(a_name_that_every_record_repeats_counts_towards_their_size, resource_caps) {
  const std::string name(16'000, 'n');
  for (const auto& [connector, record] :
       {std::pair{"rest", "0,"}, std::pair{"file", "0,"}, std::pair{"documents", "<a/>"}}) {
    const auto split = [&, by = std::string(connector), one = record](std::size_t count) {
      const auto all = times(one, count);
      return rejection_in(split_by(by, by == "documents" ? all : '[' + all + "0]", name));
    };
    BOOST_TEST(split(8'000) == "");
    for (const std::size_t count : {8'400U, 84'000U})
      BOOST_TEST(split(count).find("128 MiB") != std::string::npos, connector);
  }
}

BOOST_FIXTURE_TEST_CASE(a_request_or_record_has_a_million_json_values, resource_caps) {
  check_limit(json_values_max, "1,000,000 JSON values", [](std::size_t count) {
    return rejection_in(parse_json_input(list_of_zeros(count - 1)));
  });
  check_limit(json_values_max, "1,000,000 JSON values", [](std::size_t count) {
    return rejection_in(split_by("rest", "[0," + list_of_zeros(count - 1) + ",0]"));
  });
}

BOOST_AUTO_TEST_CASE(records_are_found_at_any_pointer_and_the_rest_is_still_checked) {
  const auto read = [](std::string_view text, std::string_view pointer) {
    std::string taken;
    const auto rest = read_json_records(text, pointer, [&](const json_value& record) {
      taken += record.dump() + ' ';
      return result<void>();
    });
    return taken + (rest ? rest->dump() : rest.error().code);
  };
  BOOST_TEST(read("[1,[2]]", "/a") == "1 [2] []");
  BOOST_TEST(read(R"({"a":[1]})", "") == R"({"a":[1]})");
  BOOST_TEST(read(R"({"ab":[1],"a":[2],"b":{"a":[3]}})", "/a") ==
             R"(2 {"ab":[1],"a":[],"b":{"a":[3]}})");
  BOOST_TEST(read(R"({"a/~":[[1],[2]]})", "/a~1~0/1") == R"(2 {"a/~":[[1],[]]})");
  BOOST_TEST(read(R"({"a":[1],"b":{"c":1})", "/a").ends_with("request.not_json"));
  BOOST_TEST(read(R"({"a":[1],"a":[2]})", "/a") == "1 request.duplicate_key");
}

BOOST_AUTO_TEST_CASE(json_lines_are_whole_records_even_if_the_first_has_the_list) {
  const auto records = split_by("file", "{\"page\": {\"items\": [1, 2, 3]}}\n{}\n");
  BOOST_REQUIRE(records);
  BOOST_TEST(records->size() == 2U);
}

BOOST_FIXTURE_TEST_CASE(a_record_makes_10_000_commands, resource_caps) {
  const auto rules = *inbound_mapping::load(mapping_with_list_at("/items"));
  check_limit(10'000, "10,000 commands", [&](std::size_t count) {
    const auto text = R"({"lot": "L", "wanted": "yes", "lines": )" + list_of_zeros(count) + '}';
    return rules->map(*parse_json_input(text), "hamburg", "UTC").reason;
  });
}

BOOST_FIXTURE_TEST_CASE(stops_are_found_beyond_the_last_command_but_not_without_end,
                        resource_caps) {
  const auto rules = *inbound_mapping::load(R"({"mapping": "m", "version": 1, "inbound": {"rules": [
    {"commands": [{"each": "/lines", "kind": "order", "id": "O", "command": "request-release"},
                  {"each": "/held", "kind": "batch", "id": "L", "command": "place-hold",
                   "body": {"hold": "H", "reason": "wet"}}]}]}})");
  const auto stops_of = [&](std::size_t count) {
    const auto text =
        R"({"lines": )" + list_of_zeros(10'000) + R"(, "held": )" + list_of_zeros(count) + '}';
    return connectors::stops_in(rules->map(*parse_json_input(text), "hamburg", "UTC").commands)
        .size();
  };
  BOOST_TEST(stops_of(1) == 1U);
  BOOST_TEST(stops_of(20'000) == 10'001U);  // the runtime reports the one too many
}

BOOST_FIXTURE_TEST_CASE(a_flat_idoc_has_100_000_segments_in_32_levels, resource_caps) {
  check_edge(100'000, "100,000th segment", [](std::size_t count) {
    return document_rejection(flat_material() + times(flat_segment("E2MBEWM", 2), count - 1));
  });
  check_edge(32, "32 levels", [](std::size_t levels) {
    auto text = flat_material();
    for (std::size_t level = 2; level <= levels; ++level) text += flat_segment("E2MBEWM", level);
    return document_rejection(text);
  });
  check_limit(1063, "longer than 1063", [](std::size_t width) {
    return document_rejection(flat_material() +
                              flat_segment("E2MBEWM", 2, std::string(width - 63, 'x')));
  });
}

BOOST_FIXTURE_TEST_CASE(a_file_has_200_000_flat_idocs_or_events, resource_caps) {
  const auto last_fault = [](const std::string& body) {
    const auto records = split_by("documents", body);
    return rejection_in(records);
  };
  // Documents that cannot be read keep this cheap, and count all the same.
  check_edge(200'000, "200,000 events", [&](std::size_t count) {
    return last_fault(R"({"epcisBody": {"eventList": )" + list_of_zeros(count) + "}}");
  });
  check_edge(200'000, "200,000 IDocs",
             [&](std::size_t count) { return last_fault(times("EDI_DC40\n", count)); });
}

BOOST_FIXTURE_TEST_CASE(an_event_has_1000_lots_in_a_list_and_10_000_links, resource_caps) {
  check_limit(1'000, "1,000 lots",
              [](std::size_t count) { return document_rejection(transformation(count, 1)); });
  check_limit(1'000, "1,000 lots",
              [](std::size_t count) { return document_rejection(transformation(1, count)); });
  BOOST_TEST(document_rejection(transformation(100, 100)) == "");
  BOOST_TEST(document_rejection(transformation(73, 137)).find("10,000 links") != std::string::npos);
}

BOOST_FIXTURE_TEST_CASE(the_later_lots_of_an_event_have_3900_bytes, resource_caps) {
  check_limit(3'900, "too many", [](std::size_t bytes) -> std::string {
    const std::size_t others = 39;  // two products, two lot numbers without the prefix, separators
    const auto second = R"({"type": "TransformationEvent", "inputQuantityList": )" +
                        epcis_lots("O", 1) + R"(, "outputQuantityList": )" +
                        epcis_lots(std::string(bytes - others, 'x'), 1) + '}';
    const auto records = split_by("documents", R"({"epcisBody": {"eventList": [)" +
                                                   transformation(1, 1) + ',' + second + "]}}");
    return records->front().format == "!" ? "too many" : "";
  });
}

BOOST_FIXTURE_TEST_CASE(mapped_xml_has_a_million_values_64_levels_and_1000_attributes,
                        resource_caps) {
  check_edge(1'000'000, "1,000,000 elements", [](std::size_t count) {
    return mapped_xml_rejection("<a>" + times("<b/>", count - 1) + "</a>");
  });
  check_limit(64, "deeper than 64", [](std::size_t depth) {
    return mapped_xml_rejection(times("<a>", depth) + times("</a>", depth));
  });
  check_limit(1'000, "1000 attributes", [](std::size_t count) {
    std::string text = "<a";
    for (std::size_t i = 0; i < count; ++i) text += " b" + std::to_string(i) + "=''";
    return mapped_xml_rejection(text + "/>");
  });
  const auto names = [](int bytes) {
    std::string text = "<a>";
    for (int i = 0; i < bytes / 10; ++i) text += "<n" + std::to_string(10'000'000 + i) + "/>";
    return mapped_xml_rejection(text + "</a>");
  };
  BOOST_TEST(names(80'000) == "");
  BOOST_TEST(names(90'000).find("different names") != std::string::npos);
}

BOOST_FIXTURE_TEST_CASE(a_wide_record_is_not_searched_again_for_each_line, resource_caps) {
  std::string text = "{";
  for (int i = 0; i < 400'000; ++i) text += '"' + std::to_string(100'000 + i) + "\":0,";
  text += R"("wanted": "no", "lines": )" + list_of_zeros(400'000) + '}';
  const auto rules = *inbound_mapping::load(mapping_with_list_at("/items"));
  BOOST_TEST((rules->map(*parse_json_input(text), "hamburg", "UTC").what ==
              connectors::mapped_record::action::filter));
}

BOOST_FIXTURE_TEST_CASE(an_xml_document_has_a_million_tags_and_attributes, resource_caps) {
  check_limit(1'000'000, "1000000 tags",
              [](std::size_t count) { return xml_rejection(times("<b/>", count - 2)); });
  std::string tag_with_20 = "<b";
  for (char name = 'a'; name < 'a' + 20; ++name) tag_with_20 += std::string(" ") + name + " = ''";
  tag_with_20 += "/>";
  check_limit(1'000'000, "1000000 attributes", [&](std::size_t count) {
    return xml_rejection(times(tag_with_20, count / 20) + times("<b c=\"\"/>", count % 20));
  });
}

BOOST_FIXTURE_TEST_CASE(an_xml_document_has_80_kb_of_different_names, resource_caps) {
  for (const auto& [before, after] :
       {std::pair{"<n", "/>"}, std::pair{"<a n", "=''/>"}, std::pair{"<a xmlns='n", "'/>"},
        std::pair{"<a xml:id='n", "'/>"}, std::pair{"<?n", "?>"}}) {
    const auto names = [&, open = before, close = after](int bytes) {
      std::string text;
      for (int i = 0; i < bytes / 10; ++i) text += open + std::to_string(10'000'000 + i) + close;
      return xml_rejection(text);
    };
    BOOST_TEST(names(80'000) == "", before);
    for (const int bytes : {90'000, 800'000, 9'000'000})
      BOOST_TEST(names(bytes).find("different names") != std::string::npos, before << bytes);
  }
}

BOOST_FIXTURE_TEST_CASE(a_sparkplug_message_has_200_000_metrics, resource_caps) {
  check_limit(200'000, "rejected", [](std::size_t count) -> std::string {
    return connectors::sparkplug::decode_payload(times({"\x12\0", 2}, count)) ? "" : "rejected";
  });
}

BOOST_AUTO_TEST_CASE(a_mapping_is_parsed_once_per_version) {
  const auto file_of = [](const std::string& pointer) {
    return &(*inbound_mapping::load(mapping_with_list_at(pointer)))->file();
  };
  const auto first = *inbound_mapping::load(mapping_with_list_at("/first"));
  BOOST_TEST(file_of("/first") == &first->file());
  BOOST_TEST(file_of("/second") != &first->file());
}
