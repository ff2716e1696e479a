// A ProductionResponse or OperationsResponse as facts of an order. Quantities are increments, so
// every fact gets a report id that stays the same when the response is sent again.
#include <algorithm>
#include <map>

#include "nodes/adapters/b2mml/b2mml_message.hpp"

namespace millrace::documents::b2mml {
namespace {

/// The quantities that a segment confirms, by their field in `confirm-operation`.
using confirmed_quantities = std::map<std::string, measure>;

class response_reader {
 public:
  response_reader(translation& t, element response)
      : t_(t), response_(response), message_(response) {}

  void read() {
    auto segments = segments_of(response_);
    segments.push_back(response_);  // some senders put materials directly into the response
    for (const auto segment : segments) read_segment(segment);
    if (!message_.deletes) read_state();
    if (!t_.has_commands()) t_.filter("The response has no quantities and no new state.");
  }

 private:
  /// The nearest request id at or above the segment, else the response's own ID.
  void select_order(element segment) {
    element named;
    for (auto owner = segment; owner && !named; owner = owner.parent())
      named = owner.first_of({"OperationsRequestID", "ProductionRequestID"});
    if (!named && !order_.empty()) return;
    const auto id = (named ? named : t_.required(response_, {"ID"})).text();
    if (id != order_) state_ = t_.state("order", id);
    order_ = id;
    t_.summarize(std::string(response_.name()) + " for order " + order_);
  }

  std::string report_prefix() {
    auto own = response_["ID"].text();
    if (!own.empty() && own != order_ && t_.settings().text("report_ids") != "message") return own;
    if (message_.deletes)
      t_.reject("Only a response with its own ID and a request ID can be cancelled.");
    const auto ordinal = t_.key().substr(t_.key().rfind('-') + 1);
    return fingerprint(message_.id.empty() ? t_.key()
                                           : message_.sender + '\n' + message_.id + '\n' + ordinal)
        .substr(0, 20);
  }

  std::string unique(const std::string& id) {
    const auto count = ++used_ids_[id];
    return bounded_id(count == 1 ? id : id + '.' + std::to_string(count));
  }

  [[nodiscard]] std::string operation_of(element segment) const {
    const auto& operations = items_of(state_, "operations");
    for (auto owner = segment; owner != response_; owner = owner.parent())
      for (const auto* name : {"SegmentRequirementID", "ID", "ProcessSegmentID",
                               "OperationsSegmentID", "ProductSegmentID"}) {
        auto id = owner[name].text();
        for (const auto& operation : operations)
          if (operation.text("operation") == id) return id;
      }
    if (segment == response_) return {};
    const bool numbered = segment["ID"].text().find_first_not_of("0123456789") == std::string::npos;
    return (numbered ? segment.first_of({"SegmentRequirementID", "ID", "ProcessSegmentID"})
                     : segment.first_of({"SegmentRequirementID", "ProcessSegmentID", "ID"}))
        .text();
  }

  /// The fields that all facts of a segment share.
  json_value context_of(element segment) {
    auto fields = json_value::make_object();
    set_given(fields, "operation", operation_of(segment));
    for (const auto time : {segment["ActualEndTime"], response_["EndTime"], message_.created})
      if (!fields.has("occurred_at")) set_given(fields, "occurred_at", t_.time(time));
    if (!t_.time(segment["PostingDate"]).empty())
      fields.set("posting_date", segment["PostingDate"].text().substr(0, 10));
    set_given(fields, "equipment", segment["EquipmentActual"]["EquipmentID"].text());
    set_given(fields, "person", segment["PersonnelActual"]["PersonID"].text());
    return fields;
  }

  void report(const char* command, const char* reversal, const char* id_field,
              const std::string& id, json_value body) {
    if (message_.deletes) body = json_value::make_object({{"reason", "Cancelled by the MES."}});
    body.set(id_field, id);
    t_.send(System::mes, "order", order_, message_.deletes ? reversal : command, std::move(body))
        .key_suffix = id;
  }

  std::string material_in(element line, material_use use) {
    auto material = line["MaterialDefinitionID"].text();
    if (material.empty())
      material = t_.state("batch", line["MaterialLotID"].text()).text("material");
    if (material.empty() && use != material_use::consumed) return state_.text("material");
    if (material.empty()) t_.reject(line, "MaterialDefinitionID is missing.");
    return material;
  }

  void read_line(element line, const std::string& id, json_value body,
                 confirmed_quantities& confirmed) {
    auto use = use_of(t_, line);
    if (line.children({"MaterialLotID"}).size() > 1)
      return t_.reject(line, "several lots share one quantity. Send one line per lot.");
    const auto material = material_in(line, use);
    const auto quantity = quantity_of(t_, line, material);
    if (quantity.value.is_zero()) return;
    if (use == material_use::product && !state_.has("material")) state_.set("material", material);
    const bool other = state_.has("material") && material != state_.text("material");
    if (use == material_use::product && other) use = material_use::co_product;
    if (use >= material_use::yield && other)
      return t_.reject(line, "yield, scrap and rework must be of the order's product.");
    body.set("quantity", quantity.value.to_string()).set("unit", quantity.unit);
    set_given(body, "material", material);
    set_given(body, "batch", line["MaterialLotID"].text());
    set_given(body, "location", storage_location_of(line));
    if (const auto sublot = line.first_of({"MaterialSubLotID"}))
      body.set("text", "Sublot " + sublot.text());
    if (auto serials = serials_of(line); !serials.empty()) body.set("serials", std::move(serials));
    switch (use) {
      case material_use::unstated:
        return t_.reject(line, "MaterialUse is missing.");
      case material_use::consumed:
        return report("report-consumption", "reverse-consumption", "report", id, std::move(body));
      case material_use::yield:
        return add_to(t_, confirmed["yield"], quantity, line);
      case material_use::scrap:
        return add_to(t_, confirmed["scrap"], quantity, line);
      case material_use::rework:
        return add_to(t_, confirmed["rework"], quantity, line);
      case material_use::product:
        add_to(t_, confirmed["produced"], quantity, line);
        break;
      case material_use::co_product:
        body.set("use", "co_product");
        break;
      case material_use::by_product:
        body.set("use", "by_product");
        break;
      case material_use::sample:
        body.set("use", "sample");
        break;
    }
    report("report-production", "reverse-production", "report", id, std::move(body));
  }

  void confirm(element segment, const std::string& id, json_value body,
               confirmed_quantities confirmed) {
    const auto read_data = [&](const char* field, names ids) {
      if (const auto value = property_of(segment, ids))
        confirmed[field] = {t_.number(value["ValueString"]), t_.unit(value["UnitOfMeasure"])};
      if (confirmed.contains(field) && confirmed[field].value.is_negative())
        t_.reject(segment, std::string(field) + " must not be negative.");
    };
    read_data("yield", {"yield", "yieldquantity", "goodquantity"});
    read_data("scrap", {"scrap", "scrapquantity"});
    read_data("rework", {"rework", "reworkquantity"});
    auto produced = confirmed.extract("produced");
    const bool completed = is_one_of(code_in(segment["SegmentState"]), {"completed", "closed"});
    if (!body.has("operation")) {
      if (!confirmed.empty()) t_.reject(segment, "yield, scrap and rework need a segment ID.");
      return;
    }
    if (produced) confirmed.emplace("yield", produced.mapped());
    // A completed step within an operation does not complete the operation.
    const bool is_final = completed && operation_of(segment.parent()) != body.text("operation");
    if (confirmed.empty() && !is_final) return;
    measure all;
    for (const auto& [field, quantity] : confirmed) {
      body.set(field, quantity.value.to_string());
      if (!quantity.unit.empty()) add_to(t_, all, quantity, segment);
    }
    set_given(body, "unit", all.unit);
    set_given(body, "started", t_.time(segment["ActualStartTime"]));
    set_given(body, "finished", t_.time(segment["ActualEndTime"]));
    set_given(body, "scrap_reason", property_of(segment, {"scrapreason"})["ValueString"].text());
    body.set("final", is_final);
    const auto& operations = items_of(state_, "operations");
    if (is_final && !operations.empty() &&
        operations.back().text("operation") == body.text("operation"))
      ends_order_ = true;
    report("confirm-operation", "cancel-confirmation", "confirmation", id, std::move(body));
  }

  void read_segment(element segment) {
    select_order(segment);
    const auto id =
        unique(report_prefix() + '-' + segment.first_of({"ID", "ProcessSegmentID"}).text());
    const auto context = context_of(segment);
    auto lines = segment.children(
        {"MaterialActual", "MaterialConsumedActual", "MaterialProducedActual", "ConsumableActual"});
    // Inputs first: an output of a held lot is then held from the moment that it exists.
    std::ranges::stable_partition(
        lines, [&](element line) { return use_of(t_, line) == material_use::consumed; });
    confirmed_quantities confirmed;
    for (const auto line : lines) {
      const auto name = line.first_of({"ID", "MaterialLotID", "MaterialDefinitionID"}).text();
      read_line(line, unique(id + '-' + name), context, confirmed);
    }
    confirm(segment, id, context, std::move(confirmed));
    if (message_.deletes) return;
    for (const auto line : lines)
      for (const auto test : line.children({"TestResult"}))
        read_test_result(t_, test, t_.required(line, {"MaterialLotID"}).text());
  }

  void read_state() {
    auto state = code_in(response_["ResponseState"]);
    if (state == "holding") state = "held";
    if (state == "paused") state = "suspended";
    // Many systems mark every partial report as completed.
    if (state == "completed" && t_.has_commands() && !ends_order_) return;
    if (!is_one_of(state, {"ready", "running", "completed", "aborted", "held", "suspended"}) ||
        is_one_of(state_.text("dispatch"), {state, "completed", "aborted", "closed", "cancelled"}))
      return;
    t_.send(System::mes, "order", order_, "report-dispatch",
            json_value::make_object({{"dispatch", state}}));
  }

  translation& t_;
  element response_;
  envelope message_;
  std::string order_;
  json_value state_;
  std::map<std::string, int> used_ids_;
  bool ends_order_ = false;
};

}  // namespace

void read_response(translation& t, element response) { response_reader(t, response).read(); }

}  // namespace millrace::documents::b2mml
