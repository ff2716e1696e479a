// layer: actors
// How reasons become doubts, what a signature settles, and which evidence supports a status.
#define BOOST_TEST_MODULE doubts
#include <boost/test/unit_test.hpp>

#include "actors/quality/doubts/signatures.hpp"
#include "actors/quality/doubts/systems.hpp"

namespace {

using namespace millrace;
namespace doubts = actors::doubts;

timestamp second(std::int64_t count) { return timestamp::from_micros(count * 1'000'000); }

doubts::reason output_of(const std::string& order, std::int64_t made_at) {
  return {.why = "unreported_input",
          .plant = "p",
          .batch = "F" + order,
          .material = "C",
          .order = order,
          .quantity = decimal::from_units(5),
          .unit = "EA",
          .when = {second(1), second(made_at)},
          .lots = {{"p", "F" + order}},
          .recalled = doubts::recalled_stock::of({{"p", "L"}})};
}

/// The lots of the reasons that stay open beside one signature at `lot`.
std::string still_open(const doubts::reasons& all, const std::string& lot,
                       const batch::ExplanationRowT& signature) {
  doubts::records known;
  doubts::reasons open;
  do {
    for (auto* wanted : known.take_wanted())
      if (wanted->first.where.id == lot) wanted->second.add({"E", pack_table(signature)});
    open = doubts::without_signed(known, all);
  } while (!known.suffices());
  std::string out;
  for (const auto& one : open) out += one.batch + ' ';
  return out;
}

std::string causes_of(const doubts::connection& one, doubts::question asked) {
  std::string out;
  for (const auto& found : uncovered({.plant = "p", .connections = {one}}, asked))
    out += found.why->code;
  return out;
}

BOOST_AUTO_TEST_CASE(every_cause_has_a_code_of_its_own_and_closed_placeholders) {
  std::set<std::string_view> codes;
  for (const auto& row : doubts::cause_rows) {
    BOOST_TEST(codes.insert(row.code).second, row.code);
    for (const auto text : {row.finding, row.remedy}) {
      BOOST_TEST(std::ranges::count(text, '{') == std::ranges::count(text, '}'), text);
      BOOST_TEST(std::ranges::count(text, '[') == std::ranges::count(text, ']'), text);
    }
  }
}

BOOST_AUTO_TEST_CASE(a_part_without_its_value_is_left_out_and_values_are_not_read_as_templates) {
  doubts::reason one{.why = "no_receipt", .subject = "[{lot}]", .words = {{"sources", "p"}}};
  BOOST_TEST(text_of(one) ==
             "no receipt of supplier lot [{lot}] was found in p; check the number, or recall the "
             "plant's own lot");
}

BOOST_AUTO_TEST_CASE(the_outputs_that_may_contain_the_same_lots_are_one_doubt) {
  auto other_recall = output_of("C", 30);
  other_recall.recalled = doubts::recalled_stock::of({{"p", "L"}, {"p", "M"}});
  const auto one = doubts::doubts_of({output_of("A", 10), output_of("B", 20), output_of("B", 20)});
  BOOST_REQUIRE(one.size() == 1);
  BOOST_TEST(one[0].quantity.to_string() == "10");
  BOOST_TEST(one[0].lots.size() == 2);
  BOOST_TEST(one[0].sign_at.batch == "L");
  BOOST_CHECK(one[0].when.to == second(20));
  BOOST_TEST(id_of(other_recall) != one[0].id);
}

BOOST_AUTO_TEST_CASE(a_signature_covers_what_it_names_and_only_older_evidence) {
  const doubts::reasons all{output_of("A", 10), output_of("B", 20), output_of("C", 30)};
  batch::ExplanationRowT signature;
  signature.at = second(25);
  signature.doubt = id_of(all[0]);
  BOOST_TEST(still_open(all, "L", signature) == "FC ");
  BOOST_TEST(still_open(all, "FA", signature) == "FA FB FC ");
  signature.doubt.clear();
  signature.material = "C";
  BOOST_TEST(still_open(all, "FA", signature) == "FB FC ");
  BOOST_TEST(still_open(all, "FC", signature) == "FA FB FC ");
  signature.material = "D";
  BOOST_TEST(still_open(all, "FA", signature) == "FA FB FC ");
}

BOOST_AUTO_TEST_CASE(no_signature_settles_what_was_not_read) {
  const doubts::reason kept{.why = "records_kept", .plant = "p", .batch = "L"};
  batch::ExplanationRowT signature;
  signature.at = second(25);
  signature.doubt = id_of(kept);
  BOOST_TEST(still_open({kept}, "L", signature) == "L ");
}

BOOST_AUTO_TEST_CASE(a_system_matters_for_the_questions_that_it_could_answer) {
  using enum doubts::question;
  const auto missing = [](System system) {
    return doubts::connection{.system = system, .endpoint = "e", .missing_since = second(1)};
  };
  for (const auto asked : {receipts, movements, blocks}) {
    BOOST_TEST(causes_of(missing(System::erp), asked) == "system_missing");
    BOOST_TEST(causes_of(missing(System::historian), asked) == "");
    BOOST_TEST(causes_of({.system = System::erp, .endpoint = "e", .current = true}, asked) == "");
  }
  BOOST_TEST(causes_of(missing(System::mes), receipts) == "");
  BOOST_TEST(causes_of(missing(System::qms), movements) == "");
  BOOST_TEST(causes_of(missing(System::qms), blocks) == "system_missing");
  doubts::connection failing{.system = System::erp, .endpoint = "e", .failing_since = second(1)};
  BOOST_TEST(causes_of(failing, movements) == "input_failing");
  BOOST_TEST(causes_of(failing, blocks) == "");
  failing.blocks_overdue_since = second(1);
  BOOST_TEST(causes_of(failing, blocks) == "blocks_unread");
}

}  // namespace
