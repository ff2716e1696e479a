// The transaction envelope (IEC 62264-5): identity, verb and replies, and which reader takes which
// noun.
#include "nodes/adapters/b2mml/b2mml_message.hpp"

#include "nodes/common/wall_clock.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::documents::b2mml {
namespace {

bool is_reply_verb(std::string_view name) {
  return is_one_of(name, {"Confirm", "Acknowledge", "Respond"});
}

bool is_verb(std::string_view name) {
  return is_reply_verb(name) ||
         is_one_of(name, {"Sync", "Process", "Change", "Cancel", "Get", "Show", "Notify"});
}

bool is_request(std::string_view name) {
  return is_one_of(name, {"ProductionRequest", "OperationsRequest"});
}

bool is_response(std::string_view name) {
  return is_one_of(name, {"ProductionResponse", "OperationsResponse"});
}

bool is_lot(std::string_view name) { return is_one_of(name, {"MaterialLot", "MaterialSubLot"}); }

/// Unsupported nouns are documents too, so that each gets an outcome.
bool is_noun(std::string_view name, std::string_view parent) {
  if (parent == "DataArea")
    return !is_verb(name) && !is_one_of(name, {"ProductionSchedule", "OperationsSchedule",
                                               "ProductionPerformance", "OperationsPerformance",
                                               "MaterialInformation", "OperationsTestInformation"});
  return is_request(name) || is_response(name) || is_lot(name) ||
         name.ends_with("TestSpecification") ||
         is_one_of(name, {"MaterialDefinition", "MaterialClass", "TestResult"});
}

std::string key_of(element noun, std::size_t ordinal) {
  const envelope message(noun);
  auto identity = message.id.empty() ? message.created.text() : message.id;
  // Without an identity, a lot that is blocked a second time would look like a duplicate.
  if (identity.empty() && is_lot(noun.name()))
    identity = std::to_string(gateway::wall_clock().micros());
  identity += '\n' + message.sender + '\n' + std::string(message.verb.name()) +
              message.verb.canonical() + noun.parent().canonical() + noun.canonical();
  // Two equal responses in one message are two postings.
  return "b2mml-" + fingerprint(identity) +
         (is_response(noun.name()) ? '-' + std::to_string(ordinal) : "");
}

std::string site_of(element noun) {
  for (const auto owner : {noun, noun.parent()})
    for (auto scopes = owner.children({"HierarchyScope", "Location"}); !scopes.empty();
         scopes = scopes.front().children({"HierarchyScopeChild", "HierarchyScope", "Location"}))
      if (code_in(scopes.front().first_of({"EquipmentLevel", "EquipmentElementLevel"})) == "site")
        return scopes.front()["EquipmentID"].text();
  return {};
}

reply_message reply_of(element verb) {
  const auto bod = verb.parent()["BOD"];
  reply_message out;
  out.original = verb["OriginalApplicationArea"]["BODID"].text();
  if (out.original.empty()) out.original = bod["OriginalApplicationArea"]["BODID"].text();
  if (bod["BODFailureMessage"] || bod["PartialBODFailureMessage"]) out.reason = "Failed";
  for (const auto criteria : verb.children({"ResponseCriteria"})) {
    const auto expression = criteria["ResponseExpression"];
    const auto action = expression.attribute("actionCode");
    if (plain_code(action) == "accepted") continue;
    const auto why = criteria["ChangeStatus"].first_of({"Description", "Reason", "Code"});
    const auto detail = (why ? why : expression).text();
    out.reason = action + (action.empty() || detail.empty() ? "" : ": ") + detail;
    if (!out.reason.empty()) break;
  }
  out.accepted = out.reason.empty();
  return out;
}

void translate_noun(translation& t, element noun) {
  const envelope message(noun);
  const std::string name(noun.name());
  t.summarize(name + ' ' + noun["ID"].text());
  if (message.sender == own_sender) return t.filter("Millrace sent this message.");
  if (is_reply_verb(message.verb.name())) {
    const auto answer = reply_of(message.verb);
    // Only the connector of a transport has this setting. `b2mml` has `reply_directory`.
    if (t.settings().has("documents") && !answer.original.empty()) {
      noun.skip();
      return t.settle({answer.original, answer.accepted, {}, answer.reason});
    }
    if (answer.accepted) return t.filter("A reply confirms a delivery only in `reply_directory`.");
    return t.reject("The receiver did not accept " + answer.original + ". " + answer.reason);
  }
  if (message.verb.name() == "Get") return t.reject("Get messages are not supported.");
  if (const auto site = site_of(noun); !t.serves(site))
    return t.filter("The message is for site " + site + '.');
  auto type = code_in(noun["OperationsType"]);
  if (type.empty()) type = code_in(noun.parent()["OperationsType"]);
  if (is_one_of(type, {"maintenance", "quality", "inventory"}))
    t.reject("Only production operations are supported, not " + type + '.');
  if (is_request(name)) return read_request(t, noun);
  if (is_response(name)) return read_response(t, noun);
  if (name == "MaterialDefinition") return read_definition(t, noun);
  if (name == "MaterialClass") return t.filter("Millrace does not keep material classes.");
  if (!is_lot(name) && name != "TestResult") return t.reject(name + " is not supported.");
  if (message.deletes) return t.reject("A " + name + " cannot be deleted or cancelled.");
  is_lot(name) ? read_lot(t, noun) : read_test_result(t, noun, "");
}

}  // namespace

const xml_format format{
    "a supported B2MML message",
    is_noun,
    key_of,
    translate_noun,
    rank_of,
    [](const connectors::setting_values& settings) -> result<std::vector<notation>> {
      if (auto valid = validate_lot_properties(settings); !valid) return valid.error();
      return std::vector<notation>();
    }};

std::vector<connectors::setting> reader_settings() {
  constexpr auto list = connectors::setting_type::list;
  return {
      {.name = "report_ids",
       .default_value = "response",
       .help = "B2MML: what identifies a report. Use `message` if the MES reuses response IDs.",
       .choices = {"response", "message"}},
      {.name = "held_statuses", .type = list, .help = "B2MML: further statuses that hold a lot."},
      {.name = "free_statuses", .type = list, .help = "B2MML: further statuses of a usable lot."},
      {.name = "lot_properties",
       .type = list,
       .help = "B2MML: further lot properties, as ID=FIELD. FIELD is expires, supplier, "
               "supplier_lot, status or serial."},
      {.name = "sublots",
       .default_value = "total",
       .help =
           "B2MML: whether a message lists all sublots of a lot, or each is a receipt of its own.",
       .choices = {"total", "receipts"}},
      {.name = "base_unit", .help = "B2MML: base unit for a new material that names none."}};
}

envelope::envelope(element noun) {
  auto data = noun;
  while (data && data.name() != "DataArea") data = data.parent();
  for (const auto child : data.children())
    if (is_verb(child.name())) verb = child;
  const auto area = data.parent()["ApplicationArea"];
  created = area["CreationDateTime"];
  if (!created) created = noun["PublishedDate"];
  if (!created) created = noun.parent()["PublishedDate"];
  sender = area["Sender"]["LogicalID"].text();
  id = area["BODID"].text();
  area.skip();
  verb.skip();
  const auto action = verb["ActionCriteria"]["ActionExpression"].attribute("actionCode");
  deletes = verb.name() == "Cancel" || data.parent().name().starts_with("Cancel") ||
            plain_code(action) == "delete";
}

std::string envelope::version(translation& t) const {
  const auto at = timestamp::parse(t.time(created));
  return at ? format_local(*at, "UTC", "%Y-%m-%dT%H:%M:%E6SZ") : "";
}

void envelope::set_version(translation& t, const std::string& subject) const {
  t.snapshot_of(subject + " from " + sender, version(t));
}

result<reply_message> read_reply(std::string_view content) {
  const auto text = decode_text(content, "");
  if (!text) return text.error();
  const auto roots = split_xml(*text, [](std::string_view, std::string_view) { return true; });
  if (!roots) return roots.error();
  const auto tree = xml_tree::parse(roots->front());
  if (!tree) return tree.error();
  const auto verb = tree->root().find([](std::string_view name, std::string_view parent) {
    return parent == "DataArea" && is_reply_verb(name);
  });
  if (!verb || roots->size() > 1)
    return error{"document.invalid", "Expected one ConfirmBOD, Acknowledge or Respond message."};
  return reply_of(verb);
}

}  // namespace millrace::documents::b2mml
