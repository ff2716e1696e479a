// A TestResult as results of an inspection. V0701 has measurements below the result; older
// versions put the result below the lot property that was measured.
#include "nodes/adapters/b2mml/b2mml_message.hpp"

namespace millrace::documents::b2mml {
namespace {

/// "pass", "fail" or "".
std::string verdict_in(element field) {
  const auto code = code_in(field);
  if (is_one_of(code, {"pass", "passed", "ok", "accepted", "conforms", "inspec"})) return "pass";
  if (is_one_of(code, {"fail", "failed", "nok", "notok", "rejected", "outofspec", "oos"}))
    return "fail";
  return {};
}

struct test_findings {
  json_value::array results;  // bodies of `record-result`
  bool failed = false;
};

void read_values(translation& t, const std::vector<element>& values, const json_value& common,
                 test_findings& found) {
  int position = 0;
  for (const auto value : values) {
    auto body = common;
    const auto field = t.required(value, {"ValueString"});
    const auto text = field.text();
    if (text.find_first_not_of("0123456789+-.,eE ") == std::string::npos &&
        text.find_first_of("0123456789") < 3) {
      body.set("value", t.number(field).to_string());
      set_given(body, "unit", t.unit(value["UnitOfMeasure"]));
    } else {
      body.set("text", text);
      set_given(body, "verdict", verdict_in(field));
    }
    // With the content: another value under a known id must not be dropped as a repeat.
    body.set("result", fingerprint(body.dump() + std::to_string(++position)));
    if (body.text("verdict") == "fail") found.failed = true;
    found.results.push_back(std::move(body));
  }
}

void read_findings(translation& t, element test, const std::string& prefix, test_findings& found) {
  const auto id = prefix + '/' + test["ID"].text();
  const auto evaluation = test.first_of({"EvaluatedCriterionResult"});
  auto verdict = verdict_in(evaluation);
  if (is_one_of(code_in(evaluation), {"true", "false"}))
    verdict = code_in(evaluation) == "true" ? "pass" : "fail";
  if (evaluation && verdict.empty())
    t.reject(evaluation, '"' + evaluation.text() + "\" is neither Pass nor Fail.");
  if (verdict == "fail") found.failed = true;
  auto common = json_value::make_object({{"result", id}});
  set_given(common, "verdict", verdict);
  set_given(common, "occurred_at", t.time(test.first_of({"EvaluationDate", "TestDateTime"})));
  if (test["Result"]) {
    common.set("characteristic", t.required(test.parent(), {"ID"}).text());
    read_values(t, test.children({"Result"}), common, found);
  }
  for (const auto measurement : test.children({"PropertyMeasurement"})) {
    auto fields = common;
    fields.set("result", id + '/' + measurement["ID"].text());
    fields.set("characteristic",
               t.required(measurement, {"TestableObjectPropertyID", "ID"}).text());
    set_given(fields, "occurred_at", t.time(measurement["MeasurementDate"]));
    read_values(t, measurement.children({"Value"}), fields, found);
  }
  for (const auto child : test.children({"TestResultChild"})) {
    if (!is_one_of(child["TestableObjectID"].text(), {"", test["TestableObjectID"].text()}))
      t.reject(child, "a nested result must concern the same TestableObjectID.");
    read_findings(t, child, id, found);
  }
}

/// Whether the inspection will record a reported failure. Its limits override the sender's verdict.
bool records_failure(const json_value& inspection, const test_findings& found) {
  for (const auto& body : found.results)
    for (const auto& planned : items_of(inspection, "characteristics")) {
      if (body.text("verdict") != "fail" || planned.text("name") != body.text("characteristic"))
        continue;
      if (body.has("value") && body.text("unit") != planned.text("unit")) continue;
      const auto value = decimal::parse(body.text("value"));
      const auto lower = decimal::parse(planned.text("lower"));
      const auto upper = decimal::parse(planned.text("upper"));
      if (!lower && !upper) return true;
      if (value && ((lower && *value < *lower) || (upper && *value > *upper))) return true;
    }
  return false;
}

}  // namespace

void read_test_result(translation& t, element test, std::string lot) {
  const bool stands_alone = lot.empty();
  test_findings found;
  read_findings(t, test, "", found);
  if (stands_alone) lot = test["TestableObjectID"].text();
  const auto batch = t.state("batch", lot);

  std::vector<std::string> candidates{test["OperationsTestRequirementID"].text(),
                                      test["ID"].text()};
  if (batch.is_null()) candidates.push_back(lot);
  for (const auto& entry : items_of(batch, "lots"))
    if (entry.text("open") == "true") candidates.push_back(entry.text("inspection"));
  candidates.push_back(bounded_id(lot + '-' + (stands_alone ? test["ID"].text() : "B2MML")));
  auto id = candidates.back();
  json_value inspection;
  for (const auto& candidate : candidates) {
    auto state = t.state("inspection", candidate);
    if (state.is_null() || !is_one_of(lot, {"", candidate, state.text("batch")})) continue;
    inspection = std::move(state);
    lot = inspection.text("batch");
    id = candidate;
    break;
  }
  if (lot.empty()) return t.reject(test, "TestableObjectID is missing.");

  const bool creates = inspection.is_null() && t.speaks_for(System::qms);
  if (stands_alone && found.results.empty() && !found.failed)
    return t.filter("The result has no measurements. Only a usage decision releases a lot.");
  if (stands_alone && inspection.is_null() && batch.is_null())
    return t.wait("No lot or inspection " + lot + " is known.");
  if (stands_alone && inspection.is_null() && !creates && !found.failed)
    return t.wait("Lot " + lot + " has no open inspection.");

  // A failure must stop the lot even where no inspection can evaluate it.
  const bool testing = is_one_of(inspection.text("status"), {"released", "results_recorded"});
  // A lot takes each hold id only once, so only a new inspection can lend its own.
  const bool opens = creates && !found.results.empty();
  const auto hold = opens ? id : "TEST-" + fingerprint(t.key() + lot).substr(0, 16);
  if (found.failed && !(testing && records_failure(inspection, found)))
    t.send(System::qms, "batch", lot, "place-hold",
           json_value::make_object({{"hold", hold},
                                    {"type", "quality"},
                                    {"reason", "Test " + test["ID"].text() + " failed."}}))
        .duplicate_on = {"batch.hold_exists"};
  if (opens)
    t.send(System::qms, "inspection", id, "create", json_value::make_object({{"batch", lot}}))
        .duplicate_on = {"inspection.exists"};
  for (auto& body : found.results) {
    const auto suffix = body.text("result");
    t.send(System::qms, "inspection", id, "record-result", std::move(body)).key_suffix = suffix;
  }
}

}  // namespace millrace::documents::b2mml
