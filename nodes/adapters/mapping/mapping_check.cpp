// Every finding carries the JSON pointer of the member that is wrong.
#include "nodes/adapters/mapping/mapping_check.hpp"

#include "nodes/adapters/mapping/delivery_rules.hpp"

#include <algorithm>
#include <cctype>

#include "nodes/adapters/format/format.hpp"
#include "nodes/adapters/mapping/mapping_requests.hpp"
#include "nodes/adapters/mapping/mapping_settle.hpp"
#include "nodes/adapters/mapping/request_check.hpp"
#include "nodes/adapters/mapping/request_members.hpp"
#include "schemas/model.hpp"
#include "schemas/time_zone.hpp"

namespace millrace {
namespace {

std::string public_commands_of(const kind_model& kind) {
  std::string out;
  for (const auto& one : kind.commands)
    if (!one.internal) out += (out.empty() ? "" : ", ") + one.wire_name;
  return out;
}

/// Collects everything that is wrong with a mapping document.
class mapping_checker final : public template_checker {
 public:
  explicit mapping_checker(const json_value& document) : document_(document) {}

  mapping_report run() {
    only(document_, "",
         {"mapping", "version", "description", "constants", "tables", "script", "time_zone",
          "login", "defaults", "deliveries", "read_blocks", "inbound", "events"});
    if (document_.text("mapping").empty()) found("/mapping", "the mapping needs a name");
    const auto* version = document_.find("version");
    if (version == nullptr || !version->is_number() || version->integer() < 1)
      found("/version", "must be a number from 1");
    must_be_object_of("constants", false);
    must_be_object_of("tables", true);
    if (const auto* code = document_.find("script")) script("/script", *code);
    if (document_.has("time_zone") && !is_time_zone(document_.text("time_zone")))
      found("/time_zone", "must be an IANA time zone");
    if (const auto* login = document_.find("login")) requests_.login("/login", *login);
    if (const auto* defaults = document_.find("defaults")) {
      only(*defaults, "/defaults",
           {"document", "document_optional", "error", "on_202", "on_html", "retry_on", "lookup",
            "not_found"},
           {format_members, outcome_members, late_members});
      requests_.formats("/defaults", *defaults);
      requests_.late_result("/defaults", *defaults);
      if (const auto* absence = defaults->find("not_found");
          absence != nullptr && absence->members().empty())
        found("/defaults/not_found", "must be a condition that a response without a result meets");
      else
        condition("/defaults/not_found", absence, false);
      one_of(*defaults, "/defaults", "on_html", {"booked", "unknown"});
      response("/defaults", *defaults);
    }
    const auto* deliveries = document_.find("deliveries");
    if (deliveries == nullptr ? !document_.has("inbound") && !document_.has("events")
                              : deliveries->members().empty())
      found("/deliveries", "must be an object with at least one delivery type");
    if (deliveries != nullptr)
      for (const auto& [type, one] : deliveries->members()) rules("/deliveries/" + type, one);
    requests_.enter_rule(nullptr);
    blocks_can_end();
    const bool for_deliveries = uses_time_zone_;
    if (const auto* section = document_.find("read_blocks")) read_blocks("/read_blocks", *section);
    if (const auto* section = document_.find("inbound")) inbound("/inbound", *section);
    if (const auto* section = document_.find("events")) events("/events", section);
    return {std::move(findings_), for_deliveries};
  }

 private:
  using word_list = std::initializer_list<std::string_view>;

  void blocks_can_end() {
    constexpr std::pair<std::string_view, std::string_view> blocks[] = {
        {hold_place_type, hold_lift_type},
        {"quality.supplier.block_procurement.v1", "quality.supplier.unblock_procurement.v1"},
        {"quality.supplier.restrict_material.v1", "quality.supplier.unrestrict_material.v1"}};
    for (const auto& [block, release] : blocks)
      if (sends_type(document_, block) && ignores_type(document_, release))
        found("/deliveries/" + delivery_rule_name(document_, release),
              "ignores " + std::string(release) + " although " + std::string(block) +
                  " is sent, so the block would stay in the system. Map both, or ignore both");
  }

  void must_be_object_of(const char* name, bool nested) {
    const auto* part = document_.find(name);
    if (part == nullptr) return;
    const std::string at = std::string("/") + name;
    if (!part->is_object()) return found(at, "must be an object");
    for (const auto& [key, value] : part->members()) {
      if (nested && !value.is_object()) found(at + '/' + key, "must be an object of codes");
      if (!nested && (value.is_object() || value.is_array()))
        found(at + '/' + key, "must be a plain value");
    }
  }

  void only(const json_value& node, const std::string& at, word_list allowed,
            name_groups groups) override {
    for (const auto& one : node.members()) {
      const auto has_it = [&](const auto& names) {
        return std::ranges::find(names, one.key) != names.end();
      };
      if (!has_it(allowed) && std::ranges::none_of(groups, has_it))
        found(at + '/' + one.key, "unknown member");
    }
  }

  void only(const json_value& node, const std::string& at, word_list allowed) {
    only(node, at, allowed, {});
  }

  void one_of(const json_value& node, const std::string& at, const char* name, word_list choices) {
    if (!node.has(name) || std::ranges::find(choices, node.text(name)) != choices.end()) return;
    std::string all;
    for (const auto choice : choices) all.append(all.empty() ? "" : ", ").append(choice);
    found(at + '/' + name, "must be one of " + all);
  }

  void required(const json_value& node, const std::string& at, word_list members) {
    for (const auto name : members)
      if (!node.has(name)) found(at + '/' + std::string(name), "is missing");
  }

  void between(const json_value& node, const std::string& at, const char* name, int low, int high) {
    if (const auto* n = node.find(name);
        n != nullptr && (n->integer(-1) < low || n->integer() > high))
      found(at + '/' + name,
            "must be between " + std::to_string(low) + " and " + std::to_string(high));
  }

  void plain_pointers(const json_value& node, const std::string& at, word_list members) {
    for (const auto name : members)
      if (const auto value = node.text(name); !value.empty() && !value.starts_with('/'))
        found(at + '/' + std::string(name), "must be a JSON pointer");
  }

  void string_lists(const json_value& node, const std::string& at, word_list members) {
    const auto filled = [](const json_value& v) { return v.is_string() && !v.text().empty(); };
    for (const auto name : members)
      if (const auto* list = node.find(name);
          list != nullptr && !list->is_null() &&
          !(list->is_array() && std::ranges::all_of(list->items(), filled)))
        found(at + '/' + std::string(name), "must be a list of strings");
  }

  void path(const std::string& at, const json_value* node) { path(at, node, false); }

  void path(const std::string& at, const json_value* node, bool in_each) override {
    if (node == nullptr || !node->is_string()) return found(at, "must be a string");
    const auto value = node->text();
    if (!value.empty() && value[0] != '/' && value[0] != '?')
      found(at, "must be empty or begin with '/' or '?'");
    if (!std::ranges::all_of(value,
                             [](unsigned char c) { return c > 0x20 && c < 0x7f && c != '#'; }))
      found(at, "must be ASCII without '#' or control characters; write a blank as %20");
    pattern_or_template(at, *node, in_each, true);
  }

  void sent_body(const std::string& at, const json_value& node, bool in_each) override {
    is_sent_ = true;
    body(at, node, in_each);
    is_sent_ = false;
  }

  void pattern_or_template(const std::string& at, const json_value& node, bool in_each,
                           bool is_sent) override {
    is_sent_ = is_sent;
    node.is_string() ? text(at, node.text(), in_each) : body(at, node, in_each);
    is_sent_ = false;
  }

  void secret(const std::string& at) {
    if (!is_sent_)
      found(at, "reads a secret, which only a request's path, headers, body and parameters may do");
  }

  void response(const std::string& at, const json_value& node) {
    plain_pointers(node, at, {"document", "error"});
    one_of(node, at, "document_optional", {"true", "false"});
    one_of(node, at, "on_202", {"booked", "wait"});
    string_lists(node, at, {"retry_on"});
    requests_.outcomes(at, node);
    const auto* lookup = node.find("lookup");
    if (lookup == nullptr || lookup->is_null()) return;
    only(*lookup, at + "/lookup", {"path", "body", "document", "booked", "rejected", "reason"},
         {format_members, statement_members});
    requests_.target(at + "/lookup", *lookup);
    requests_.outcomes(at + "/lookup", *lookup);
    if (!lookup->text("document").starts_with('/'))
      found(at + "/lookup/document", "must be a JSON pointer");
  }

  void rules(const std::string& at, const json_value& node) {
    if (!node.is_array()) return rule(at, node);
    bool is_decided = false;
    for (const auto& [here, one] : entries(at, &node)) {
      if (is_decided) found(here, "is never used, because an earlier rule has no \"when\"");
      is_decided |= !one->has("when");
      rule(here, *one);
    }
    if (!node.items().empty() &&
        std::ranges::all_of(node.items(), [](const auto& one) { return one.has("ignore"); }))
      found(at, "sends nothing; write one rule with \"ignore\" instead of a list");
  }

  void rule(const std::string& at, const json_value& node) {
    if (!node.is_object()) return found(at, "must be an object");
    condition(at + "/when", node.find("when"), false);
    if (const auto* reason = node.find("ignore")) {
      const auto others = std::ranges::count_if(node.members(), [](const auto& one) {
        return one.key != "description" && one.key != "when";
      });
      if (!reason->is_string() || reason->text().empty() || others > 1)
        found(at + "/ignore", "must be a reason, in a rule without a request");
      return;
    }
    requests_.enter_rule(&node);
    requests_.late_result(at, node);
    if (const auto* list = node.find("requests")) {
      only(node, at, {"description", "when", "requests", "lookup"},
           {format_members, outcome_members, late_members});
      requests_.formats(at, node);
      requests_.transaction(at, node);
      response(at, node);
      return requests(at + "/requests", *list);
    }
    only(node, at,
         {"when", "method", "path", "body", "description", "document", "document_optional", "error",
          "on_202", "retry_on", "lookup"},
         {format_members, outcome_members, late_members, statement_members});
    one_of(node, at, "method", {"POST", "PUT", "PATCH", "DELETE"});
    request(at, node);
  }

  void request(const std::string& at, const json_value& node) {
    requests_.target(at, node);
    response(at, node);
    if (node.text("method") != "GET" && !node.has("sql")) required(node, at, {"body"});
  }

  void requests(const std::string& at, const json_value& list) {
    if (std::ssize(list.items()) > listed_requests_max)
      return found(at, "has more than " + std::to_string(listed_requests_max) + " requests");
    earlier_requests_ = std::span<const json_value>();
    std::size_t count = 0;
    for (const auto& [here, one] : entries(at, &list)) {
      listed_request(here, *one);
      // Statements are one transaction, so a failure leaves none of them done.
      if (++count < list.items().size() && !one->has("sql") && may_book_twice(document_, *one))
        found(here,
              "would be sent again if a later request fails. Give it a \"lookup\" or a \"when\" "
              "that reads an earlier response, or set \"repeatable\" if a repeat does no harm");
      earlier_requests_ = std::span(list.items()).first(count);
    }
    earlier_requests_.reset();
    if (!list.items().empty() && std::ranges::all_of(list.items(), is_search))
      found(at, "has only searches, so it would book nothing");
  }

  void listed_request(const std::string& at, const json_value& node) {
    const auto name = node.text("name");
    const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
    if (name.empty() || !std::ranges::all_of(name, is_plain))
      found(at + "/name", "must be letters, digits and '_'");
    else if (name == "read_blocks")
      found(at + "/name", "is reserved");
    else if (earlier_request(name) != nullptr)
      found(at + "/name", "is the name of an earlier request");
    one_of(node, at, "method", {"GET", "POST", "PUT", "PATCH", "DELETE"});
    one_of(node, at, "search", {"true", "false"});
    if (is_search(node)) {
      only(node, at,
           {"name", "description", "when", "search", "method", "path", "body", "document", "error",
            "retry_on", "on_empty", "rejected", "reason"},
           {format_members, statement_members});
      one_of(node, at, "on_empty", {"reject", "wait", "continue"});
      if (node.text("document").empty()) found(at + "/document", "must point to what is searched");
    } else {
      only(node, at,
           {"name", "description", "when", "search", "method", "path", "body", "document",
            "document_optional", "error", "on_202", "retry_on", "lookup", "repeatable", "each"},
           {format_members, outcome_members, statement_members});
      if (const auto* list = node.find("each")) {
        pointer(at + "/each", *list, false);
        if (!node.has("sql") && (node.text("repeatable") != "true" || node.has("lookup")))
          found(at + "/each", "needs a request that is \"repeatable\", and has no \"lookup\"");
      }
      one_of(node, at, "repeatable", {"true", "false"});
    }
    condition(at + "/when", node.find("when"), false);
    request(at, node);
  }

  [[nodiscard]] const json_value* earlier_request(const std::string& name) const {
    for (const auto& one : earlier_requests_.value_or(std::span<const json_value>()))
      if (one.text("name") == name) return &one;
    return nullptr;
  }

  /// For a pointer to /responses/NAME or /documents/NAME.
  void response_pointer(const std::string& at, const std::string& text) {
    const bool is_response = text.starts_with("/responses/");
    if (!earlier_requests_ || (!is_response && !text.starts_with("/documents/"))) return;
    const auto start = text.find('/', 1) + 1;
    const auto name = text.substr(start, text.find('/', start) - start);
    const auto* source = earlier_request(name);
    if (source == nullptr) return found(at, "\"" + name + "\" is not an earlier request");
    if (is_response && has_lookup(*source))
      found(at, "\"" + name +
                    "\" has no response if its lookup finds the booking; read /documents/" + name);
    if (!is_response && source->text("document").empty())
      found(at, "the request \"" + name + "\" has no \"document\"");
  }

  void read_blocks(const std::string& at, const json_value& node) {
    only(node, at,
         {"description", "path", "body", "error", "records", "match", "blocked", "on_missing",
          "rejected", "reason"},
         {format_members});
    requests_.outcomes(at, node);
    if (!sends_type(document_, hold_place_type))
      found(at, "needs a rule that sends " + std::string(hold_place_type));
    requests_.target(at, node);
    plain_pointers(node, at, {"error", "records"});
    one_of(node, at, "on_missing", {"lapse", "intact"});
    const auto* blocked = node.find("blocked");
    if (blocked == nullptr || blocked->members().empty())
      found(at + "/blocked", "must be a condition that the record of a blocked lot meets");
    else
      condition(at + "/blocked", blocked, false);
    const auto reads = [&](const char* text) { return reads_pointer(document_, node, text); };
    const auto* match = node.find("match");
    if (match == nullptr) {
      if (!reads("/batch") && !reads("/erp_batch"))
        found(at, "needs \"match\", or a request for one lot that reads /batch or /erp_batch");
      return;
    }
    bool names_lot = false;
    for (const auto& [key, field] : match->members()) {
      if (!key.starts_with('/')) found(at + "/match/" + key, "must be a JSON pointer");
      one_of(*match, at + "/match", key.c_str(), {"batch", "erp_batch", "material"});
      names_lot |= field.text() != "material";
    }
    if (!names_lot) found(at + "/match", "must say where a record has the batch or erp_batch");
  }

  /// The items of a list that must have some, each with its pointer.
  std::vector<std::pair<std::string, const json_value*>> entries(const std::string& at,
                                                                 const json_value* list) {
    std::vector<std::pair<std::string, const json_value*>> out;
    if (list != nullptr)
      for (const auto& item : list->items())
        out.emplace_back(at + '/' + std::to_string(out.size()), &item);
    if (out.empty()) found(at, "must be a list with at least one entry");
    return out;
  }

  void events(const std::string& at, const json_value* list) {
    for (const auto& [here, one] : entries(at, list)) {
      only(*one, here,
           {"description", "types", "snapshot", "when", "latest", "once", "resets", "method",
            "path", "body", "document", "document_optional", "error", "on_202", "retry_on",
            "lookup", "booked", "rejected", "reason"},
           {format_members});
      requests_.enter_rule(one);
      requests_.formats(here, *one);
      response(here, *one);
      texts(*one, here, {"once", "resets"}, false);
      if (!one->has("snapshot")) required(*one, here, {"types"});
      required(*one, here, {"body"});
      string_lists(*one, here, {"types"});
      one_of(*one, here, "snapshot",
             {"material", "recipe", "work_center", "supplier", "customer", "order", "batch"});
      one_of(*one, here, "latest", {"true", "false"});
      one_of(*one, here, "method", {"POST", "PUT", "PATCH", "DELETE"});
      condition(here + "/when", one->find("when"), false);
      if (one->has("path")) path(here + "/path", one->find("path"));
      if (const auto* content = one->find("body")) sent_body(here + "/body", *content, false);
    }
  }

  void inbound(const std::string& at, const json_value& node) {
    only(node, at,
         {"records", "key", "own_reference", "poll", "rules", "content", "namespace", "action",
          "decode", "response", "response_content"});
    requests_.formats(at, node);
    if (const auto* reply = node.find("response")) body(at + "/response", *reply, false);
    plain_pointers(node, at, {"records", "own_reference"});
    texts(node, at, {"key"}, false);
    if (const auto* polling = node.find("poll")) poll(at + "/poll", *polling);
    for (const auto& [here, one] : entries(at + "/rules", node.find("rules"))) {
      only(*one, here,
           {"description", "when", "ignore", "subject", "version", "commands", "settle"});
      const auto* settle = one->find("settle");
      if (settle != nullptr) {
        check_settle(here + "/settle", *settle, findings_);
        texts(*settle, here + "/settle", {"reference", "outcome", "document", "reason"},
              settle->has("each"));
      }
      condition(here + "/when", one->find("when"), false);
      texts(*one, here, {"subject", "version"}, false);
      if (one->has("subject") || one->has("version")) required(*one, here, {"subject", "version"});
      if (!one->has("ignore")) {
        if (settle == nullptr || one->has("commands"))
          commands(here + "/commands", one->find("commands"), false);
      } else if (!one->find("ignore")->is_string() || one->has("commands") || settle != nullptr) {
        found(here + "/ignore", "must be a reason, in a rule without commands");
      }
    }
  }

  void poll(const std::string& at, const json_value& node) {
    only(
        node, at,
        {"path", "start", "cursor", "response_cursor", "overlap", "next_link", "next_path",
         "page_size", "body", "next_body", "error", "acknowledge", "records", "rejected", "reason"},
        {format_members, statement_members});
    requests_.enter_rule(document_.find("inbound"));
    requests_.target(at, node);
    requests_.outcomes(at, node);
    for (const std::string name : {"records", "rejected", "reason"})
      if (node.has(name) && node.has("sql")) found(at + '/' + name, "does not apply to \"sql\"");
    if (const auto* statement = node.find("acknowledge")) {
      required(node, at, {"sql"});
      only(*statement, at + "/acknowledge", {}, {statement_members});
      required(*statement, at + "/acknowledge", {"sql"});
      if (statement->has("sql")) requests_.target(at + "/acknowledge", *statement);
    }
    if (node.has("next_path")) path(at + "/next_path", node.find("next_path"));
    plain_pointers(node, at, {"cursor", "response_cursor", "next_link", "error", "records"});
    if (const auto* content = node.find("next_body")) sent_body(at + "/next_body", *content, false);
    if (node.has("next_body")) required(node, at, {"body"});
    if (const auto* position = node.find("cursor"); position != nullptr && position->is_object())
      body(at + "/cursor", *position, false);
    between(node, at, "overlap", 0, 10'000'000);
    between(node, at, "page_size", 1, 1'000'000);
    if (!reads_pointer(document_, node, "/cursor")) return;
    if (node.text("start").empty()) found(at + "/start", "must give the first value of {/cursor}");
    if (node.has("cursor") == node.has("response_cursor"))
      found(at, "needs either \"cursor\" or \"response_cursor\"");
  }

  void commands(const std::string& at, const json_value* list, bool in_each) {
    for (const auto& [here, one] : entries(at, list)) {
      only(*one, here,
           {"each", "when", "kind", "id", "command", "body", "duplicate_on", "wait_on",
            "fall_back_on", "fallback", "signature_meaning", "signature_reason"});
      required(*one, here, {"kind", "id", "command"});
      const auto* kind = schema_model::built_in().kind(one->text("kind"));
      const auto* command = kind != nullptr ? kind->command(one->text("command")) : nullptr;
      if (kind == nullptr)
        found(here + "/kind", "must be an actor kind, such as order or batch");
      else if (command == nullptr || command->internal)
        found(here + "/command",
              "is not a command of " + kind->name + ", which has: " + public_commands_of(*kind));
      if (const auto* each = one->find("each")) pointer(here + "/each", *each, in_each);
      const bool has_item = in_each || one->has("each");
      condition(here + "/when", one->find("when"), has_item);
      texts(*one, here, {"id", "signature_meaning", "signature_reason"}, has_item);
      if (const auto* content = one->find("body")) body(here + "/body", *content, has_item);
      string_lists(*one, here, {"duplicate_on", "wait_on", "fall_back_on"});
      if (!one->has("fallback") && !one->has("fall_back_on")) continue;
      required(*one, here, {"fall_back_on"});
      commands(here + "/fallback", one->find("fallback"), has_item);
    }
  }

  void condition(const std::string& at, const json_value* node, bool in_each) override {
    if (node == nullptr) return;
    if (!node->is_object()) return found(at, "must be an object");
    if (node->has("$lua")) return body(at, *node, in_each);
    for (const auto& [key, value] : node->members()) {
      pointer(at + '/' + key, key, in_each);
      if (value.is_object()) found(at + '/' + key, "must be a value or a list of values");
    }
  }

  /// Members that are a pattern or a template.
  void texts(const json_value& node, const std::string& at, word_list members, bool in_each) {
    for (const auto name : members) {
      const auto* value = node.find(name);
      if (value == nullptr) continue;
      const auto here = at + '/' + std::string(name);
      // A constant key would make every record after the first a duplicate.
      const bool varies = name == "key" || name == "version" || value->text().starts_with('/');
      if (!value->is_object() && varies && value->text().find('{') == std::string::npos)
        found(here, "must read the record, as in \"{/id}\"");
      value->is_string() ? text(here, value->text(), in_each) : body(here, *value, in_each);
    }
  }

  void script(const std::string& at, const json_value& code) {
    if (auto problem = mapping_script::syntax_error(code); !problem.empty())
      found(at, std::move(problem));
  }

  void found(std::string at, std::string what) override {
    findings_.push_back({std::move(at), std::move(what)});
  }

  void pointer(const std::string& at, const json_value& value, bool in_each) {
    if (!value.is_string() || !is_template_pointer(value.text()))
      return found(at, "must be a JSON pointer");
    if (!in_each && value.text().starts_with('@'))
      found(at, "'@' has a meaning inside \"$each\" only");
    if (value.text().starts_with(secrets_pointer)) secret(at);
    response_pointer(at, value.text());
  }

  void text(const std::string& at, const std::string& pattern, bool in_each) {
    const auto parts = pattern_parts(pattern);
    if (!parts) return found(at, "has a '{' that is not closed around a JSON pointer");
    for (const auto& part : *parts)
      if (part.pointer) pointer(at, part.text, in_each);
  }

  void named(const std::string& at, const char* where, const json_value& value) {
    const auto* names = document_.find(where);
    if (!value.is_string() || names == nullptr || !names->has(value.text()))
      found(at, "\"" + value.text() + "\" is not among \"" + where + "\"");
  }

  void from(const std::string& at, const json_value& node, bool in_each) {
    only(node, at,
         {"$from", "or", "decode", "at", "as", "table", "keep", "default", "optional", "format",
          "pad", "max_length", "number"});
    one_of(
        node, at, "as",
        {"text", "unpadded", "boolean", "decimal", "decimal_comma", "date", "time", "end_of_day"});
    pointer(at + "/$from", *node.find("$from"), in_each);
    if (const auto* other = node.find("or")) pointer(at + "/or", *other, in_each);
    if (const auto* content = node.find("decode"))
      formats::check_content(at + "/decode", *content, findings_);
    plain_pointers(node, at, {"at"});
    if (node.has("at")) required(node, at, {"decode"});
    if (const auto* table = node.find("table")) named(at + "/table", "tables", *table);
  }

  void options(const std::string& at, const json_value& node) {
    uses_time_zone_ |= node.has("as") || node.has("format");
    between(node, at, "pad", 1, 80);
    between(node, at, "max_length", 1, 1'000'000);
    for (const char* flag : {"optional", "number", "keep"})
      if (const auto* value = node.find(flag); value != nullptr && !value->is_bool())
        found(at + '/' + flag, "must be true or false");
  }

  void body(const std::string& at, const json_value& node, bool in_each) {
    const auto what = template_directive(node);
    if (!what.empty()) options(at, node);
    if (what == "$lua") {
      only(node, at, {"$lua", "format", "pad", "max_length", "number"});
      return script(at + "/$lua", *node.find("$lua"));
    }
    if (what == "$from") return from(at, node, in_each);
    if (what == "$secret") {
      only(node, at, {"$secret"});
      if (!node.find("$secret")->is_string() || node.text("$secret").empty())
        found(at + "/$secret", "must be the name of a secret");
      return secret(at + "/$secret");
    }
    if (what == "$const") {
      only(node, at, {"$const"});
      return named(at + "/$const", "constants", *node.find("$const"));
    }
    if (what == "$text") {
      only(node, at, {"$text", "escape", "format", "pad", "max_length", "number"});
      one_of(node, at, "escape", {"slack"});
      return text(at + "/$text", node.text("$text"), in_each);
    }
    if (what == "$encode") {
      only(node, at, {"$encode", "content", "namespace", "max_length"});
      required(node, at, {"content"});
      if (const auto* content = node.find("content"))
        formats::check_content(at + "/content", formats::with_shorthand(*content, node), findings_);
      return body(at + "/$encode", *node.find("$encode"), in_each);
    }
    if (what == "$each") {
      only(node, at, {"$each", "do"});
      pointer(at + "/$each", *node.find("$each"), in_each);
      if (!node.has("do")) return found(at + "/do", "is missing");
      return body(at + "/do", *node.find("do"), true);
    }
    if (!what.empty()) return found(at + '/' + std::string(what), "unknown directive");
    for (const auto& [key, value] : node.members()) body(at + '/' + key, value, in_each);
    for (std::size_t i = 0; i < node.items().size(); ++i)
      body(at + '/' + std::to_string(i), node.items()[i], in_each);
  }

  const json_value& document_;
  std::vector<finding> findings_;
  std::optional<std::span<const json_value>> earlier_requests_;  // while in a list of requests
  request_checker requests_{document_, *this};
  bool uses_time_zone_ = false;
  bool is_sent_ = false;  // the current template is a part of a request
};

}  // namespace

mapping_report check_mapping(const json_value& file) { return mapping_checker(file).run(); }

}  // namespace millrace
