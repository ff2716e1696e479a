// The first rule that matches a record decides. A record that matches none is rejected, so that a
// wrong field name cannot drop data unnoticed.
#include "nodes/adapters/mapping/mapping_inbound.hpp"

#include <algorithm>

#include "nodes/adapters/format/embedded.hpp"
#include "nodes/adapters/kit/envelopes.hpp"
#include "nodes/adapters/kit/part_topics.hpp"
#include "nodes/adapters/kit/record_list.hpp"
#include "nodes/adapters/kit/stops.hpp"
#include "nodes/adapters/kit/unread_parts.hpp"
#include "nodes/adapters/mapping/mapping_lots.hpp"
#include "nodes/adapters/mapping/mapping_settle.hpp"
#include "nodes/adapters/mapping/mapping_stops.hpp"
#include "nodes/adapters/mapping/mapping_unread.hpp"

namespace millrace {
namespace {

/// True if the rule or command can place a hold.
bool places_hold(const json_value& node) {
  const auto* commands = node.find("commands");
  return node.text("command") == "place-hold" ||
         (commands != nullptr && std::ranges::any_of(commands->items(), places_hold));
}

/// For a value that is none of the `choices` of a hold's condition.
bool resembles_stop(const std::string& pointer, const std::string& value,
                    std::span<const json_value> choices) {
  const auto code = documents::plain_code(value);
  const auto is_it = [&](const json_value& one) {
    return documents::plain_code(one.text()) == code || documents::is_same_flag(one.text(), value);
  };
  const auto is_stop = [&](const std::string& text) {
    return documents::is_held_status(text) || documents::states_stop(member_name(pointer), text);
  };
  return !code.empty() && (is_stop(value) || std::ranges::any_of(choices, is_it));
}

/// After the first fault it goes on, to find the record's stops.
class record_mapper {
 public:
  using command_list = std::vector<connectors::input_command>;
  using action = connectors::mapped_record::action;

  record_mapper(const json_value& file, record_scope& scope)
      : inbound_(*file.find("inbound")),
        scope_(scope),
        render_(scope.render),
        stops_(scope),
        lots_(scope) {}

  /// A member that is a pattern or a template; empty if the mapping does not have it.
  result<std::string> text(const json_value& node, std::string_view name,
                           const json_value* item = nullptr) {
    const auto* given = node.find(name);
    if (given == nullptr) return std::string();
    if (given->is_string())
      return render_.text(given->text(), item, template_renderer::escaping::none);
    const auto value = render_.body(*given, item);
    if (!value) return value.error();
    return *value ? (**value).text() : std::string();
  }

  connectors::mapped_record map() {
    auto out = by_first_rule();
    const auto& fault = scope_.form.fault;
    if (failure_ || !fault.empty()) out.what = action::reject;
    lots_.conclude(out);
    if (!failure_ && fault.empty()) return out;
    out.reason = fault.empty() ? failure_->code + ": " + failure_->detail : fault;
    out.commands = connectors::stops_in(out.commands);
    return out;
  }

  /// Call it once `out.unread` is known. A verdict that the mapping has not turned into a stop
  /// holds its lot, and keeps the record.
  void hold_stated_lots(connectors::mapped_record& out) {
    if (is_meant_for_others_) return;
    std::erase_if(scope_.unlisted, [&](const json_value* value) {
      return is_understood(value) || listed_.contains(value);
    });
    const bool is_rejected = out.what == action::reject;
    const bool is_kept = std::ranges::any_of(out.unread, [&](const auto& part) {
      return part.essential && !connectors::is_ignored_part(part.name, scope_.endpoint.settings());
    });
    // A record that moves stock has its verdicts among the essential parts already.
    const bool describes_lot =
        !out.unread.empty() && std::ranges::any_of(out.commands, [](const auto& one) {
          return one.kind == "inspection" || (one.kind == "batch" && !one.body.has("quantity"));
        });
    if (!is_rejected && !is_kept && !describes_lot && scope_.unlisted.empty()) return;
    auto verdicts = verdicts_in(scope_);
    if (verdicts.empty()) return;
    const bool unread_counts = is_kept || (describes_lot && !stops_.has_own_verdict(out.commands));
    std::set<std::string> unread;
    for (const auto& part : out.unread) unread.insert(part.name);
    std::erase_if(verdicts, [&](const stated_verdict& one) {
      return !is_rejected && !one.is_unlisted && !(unread_counts && unread.contains(one.part));
    });
    if (verdicts.empty()) return;
    const auto before = out.commands.size();
    stops_.hold_stated(verdicts, mentioned_lots(), out.commands);
    const bool holds = out.commands.size() > before && !is_rejected;
    for (const auto& one : verdicts)
      if (one.is_unlisted || holds) out.unread.push_back({one.part, true});
  }

  /// After a fault, parts are unread only because the mapping did not get to them.
  [[nodiscard]] bool has_failed() const { return failure_.has_value(); }

 private:
  /// True if a command states a verdict for the list item that has this unlisted value. For a value
  /// of the record itself, a command of the record or of each item must.
  [[nodiscard]] bool is_understood(const json_value* value) const {
    const auto* item = item_of_unlisted_.at(value);
    if (const auto own = has_verdict_.find(item); own != has_verdict_.end() && own->second)
      return true;
    return item == nullptr && has_verdict_.size() > has_verdict_.count(nullptr) &&
           std::ranges::all_of(has_verdict_,
                               [](const auto& one) { return one.first == nullptr || one.second; });
  }

  template <class T>
  bool succeeded(const result<T>& outcome) {
    if (!outcome && !failure_) failure_ = outcome.error();
    return outcome.has_value();
  }

  std::string text_or_empty(const json_value& node, std::string_view name,
                            const json_value* item = nullptr) {
    auto value = text(node, name, item);
    return succeeded(value) ? *std::move(value) : std::string();
  }

  /// What a pointer of `inbound` itself names; null without that pointer.
  const json_value* named_by(std::string_view setting) {
    const auto* pointer = inbound_.at(setting);
    return pointer == nullptr || pointer->text().empty() ? nullptr
                                                         : render_.look(pointer->text(), nullptr);
  }

  /// Once a condition has failed, it is unknown which rule applies. The rules that may are searched
  /// for stops.
  connectors::mapped_record by_first_rule() {
    if (const auto* reference = named_by("/own_reference");
        reference != nullptr && has_own_reference(reference->text())) {
      is_meant_for_others_ = true;
      return {action::filter, {}, "Millrace posted this record."};
    }
    named_by("/poll/cursor");  // polling has read it
    command_list found;
    for (const auto& rule : inbound_.find("rules")->items()) {
      const auto is_met = matches(rule, nullptr);
      if (is_met && !*is_met) continue;
      is_rule_unsure_ = !is_met || (failure_ && !rule.has("when"));
      if (is_rule_unsure_) {
        if (rule.has("commands")) add_all(*rule.find("commands"), nullptr, found);
      } else if (rule.has("ignore")) {
        is_meant_for_others_ = rule.has("when") && !failure_;
        return {action::filter, std::move(found), rule.text("ignore")};
      } else {
        return apply(rule, std::move(found));
      }
    }
    return {action::reject, std::move(found), "No rule of the mapping matches this record."};
  }

  /// Empty if a spreadsheet or an export has destroyed the value.
  std::string intact_text(const json_value& node, std::string_view name) {
    if (node.has(name) && !succeeded(check_id_template(scope_, name, *node.find(name), nullptr)))
      return {};
    return text_or_empty(node, name);
  }

  connectors::mapped_record apply(const json_value& rule, command_list found) {
    connectors::mapped_record out{action::submit, std::move(found)};
    const auto key = intact_text(inbound_, "key");
    out.subject = intact_text(rule, "subject");
    out.version = sortable_position(intact_text(rule, "version"));
    if (const auto* commands = rule.find("commands")) add_all(*commands, nullptr, out.commands);
    if (const auto* settle = rule.find("settle")) succeeded(add_late_results(*settle, scope_, out));
    if (out.commands.empty() && !out.results.empty()) {
      out.summary = "result for " + out.results.front().name;
    } else if (out.commands.empty()) {
      out.what = action::filter;
      out.reason = rule.has("settle") ? "The record has no final result."
                                      : "The matching rule has no command for this record.";
    } else {
      out.summary = out.commands.front().kind + ' ' + out.commands.front().id;
      if (out.subject.empty() && is_bare_status(scope_, key, out.commands))
        out.subject = out.summary;  // a snapshot without a version
    }
    return out;
  }

  /// Nothing if the condition fails.
  std::optional<bool> matches(const json_value& node, const json_value* item) {
    const auto* when = node.find("when");
    if (when == nullptr) return true;
    if (when->has("$lua")) {
      const auto value = render_.body(*when, item);
      if (!succeeded(value)) return std::nullopt;
      return *value && (!(**value).is_bool() || (**value).truth());
    }
    // A hold for "Blocked" must not be skipped in silence for "BLOCKED" or "Quarantine".
    const json_value* unlisted = nullptr;
    for (const auto& [pointer, wanted] : when->members()) {
      const auto* found = render_.look(pointer, item);
      if (found != nullptr && (found->is_object() || found->is_array())) return false;
      const auto actual = found != nullptr ? found->text() : "";
      const auto choices = wanted.is_array() ? std::span(wanted.items()) : std::span(&wanted, 1);
      if (std::ranges::any_of(choices, [&](const auto& one) { return one.text() == actual; })) {
        listed_.insert(found);
        continue;
      }
      if (found == nullptr) scope_.note_missing(pointer, places_hold(node) ? "status" : "");
      if (unlisted != nullptr || !places_hold(node) || !resembles_stop(pointer, actual, choices))
        return false;
      unlisted = found;
      item_of_unlisted_[found] = pointer.starts_with('@') ? item : nullptr;
    }
    if (unlisted != nullptr) scope_.unlisted.insert(unlisted);
    return unlisted == nullptr;
  }

  /// A record whose lot has gained ".0" is rejected, but it must still stop that lot.
  std::string lot_to_hold(const std::string& written) {
    const auto number = whole_number_in(written);
    const bool is_meant = !number.empty() && scope_.state("batch", written).is_null() &&
                          !scope_.state("batch", number).is_null();
    return is_meant ? number : written;
  }

  void find_lots(const json_value& node, const json_value* item, std::vector<mentioned_lot>& out) {
    const auto* body = node.find("body");
    const auto add_lots = [&](const result<std::string>& number) {
      if (!number || number->empty()) return;
      const auto written = body != nullptr && node.text("command") != "regrade"
                               ? text(*body, "material", item)
                               : std::string();
      const auto material = scope_.known_id("material", written ? *written : "");
      for (auto& id : lots_.lots_to_stop(lot_to_hold(*number), material))
        out.push_back({std::move(id), item, node.text("command") == "report-consumption"});
    };
    if (node.text("kind") == "batch") add_lots(text(node, "id", item));
    if (node.text("kind") == "inspection")
      if (const auto id = text(node, "id", item))
        if (auto lot = stops_.lot_of_inspection(*id); !lot.empty())
          out.push_back({std::move(lot), item, false});
    if (body != nullptr) add_lots(text(*body, "batch", item));
  }

  /// By the commands of all rules, whatever their conditions.
  std::vector<mentioned_lot> mentioned_lots() {
    std::vector<mentioned_lot> out;
    for (const auto& rule : inbound_.find("rules")->items()) {
      if (!rule.has("commands")) continue;
      for (const auto& node : rule.find("commands")->items()) {
        if (!node.has("each")) {
          find_lots(node, nullptr, out);
        } else if (const auto entries = scope_.items_at(node.text("each"), nullptr)) {
          for (const auto* entry : *entries) find_lots(node, entry, out);
        }
      }
    }
    return out;
  }

  void add_all(const json_value& commands, const json_value* item, command_list& out) {
    for (const auto& node : commands.items()) {
      if (!node.has("each")) {
        add(node, item, out);
      } else if (const auto entries = scope_.items_at(node.text("each"), item)) {
        for (const auto* entry : *entries) add(node, entry, out);
      } else if (!failure_) {
        failure_ = error{"mapping.not_a_list", "the record has no list at " + node.text("each")};
      }
    }
  }

  void add(const json_value& node, const json_value* item, command_list& out) {
    connectors::input_command c{node.text("kind"), {}, node.text("command")};
    if (failure_ && !concerns_stops(c.kind, c.command)) return;
    if (late_stops_ > connectors::record_commands_max) return;
    if (is_rule_unsure_ && c.command == "place-hold" && !node.has("when")) return;
    if (!matches(node, item).value_or(c.command != "place-hold")) return;
    if (!is_too_large_ && out.size() >= connectors::record_commands_max) {
      is_too_large_ = true;
      failure_ =
          error{"request.too_large", "The record makes more than 10,000 commands. Split it."};
    }
    const auto id = text(node, "id", item);
    if (!succeeded(id)) return;
    c.id = scope_.known_id(c.kind, *id);
    if (!succeeded(check_id_template(scope_, c.kind, *node.find("id"), item))) {
      if (c.kind == "batch") c.id = lot_to_hold(*id);
      if (c.kind != "batch" || c.id == *id) return;
    }
    c.signature_meaning = text_or_empty(node, "signature_meaning", item);
    c.signature_reason = text_or_empty(node, "signature_reason", item);
    rendered_body body;
    if (const auto* given = node.find("body")) body = render_body(scope_, c, *given, item);
    if (!failure_) failure_ = body.failure;
    c.body = std::exchange(body.values, {});
    lots_.identify(c, item);
    for (const auto& [name, into] :
         {std::pair{"duplicate_on", &c.duplicate_on}, std::pair{"wait_on", &c.wait_on},
          std::pair{"fall_back_on", &c.fall_back_on}})
      if (const auto* codes = node.find(name))
        for (const auto& code : codes->items()) into->push_back(code.text());
    const bool had_verdict = has_verdict_[item];  // a fallback may never be sent
    if (const auto* fallback = node.find("fallback")) add_all(*fallback, item, c.fallback);
    succeeded(stops_.examine(c, body));
    has_verdict_[item] = had_verdict || (!c.is_stop && states_verdict(c));
    if (!is_too_large_) {
      out.push_back(std::move(c));
      return;
    }
    for (auto& stop : connectors::stops_in({&c, 1})) {
      out.push_back(std::move(stop));
      ++late_stops_;
    }
  }

  const json_value& inbound_;
  record_scope& scope_;
  template_renderer& render_;
  stop_finder stops_;
  lot_finder lots_;
  std::optional<error> failure_;
  std::set<const json_value*> listed_;  // values that a condition has accepted
  std::map<const json_value*, const json_value*> item_of_unlisted_;  // null = the record
  std::map<const json_value*, bool> has_verdict_;  // by item: one of its commands states one
  std::size_t late_stops_ = 0;                     // beyond the limit on commands
  bool is_too_large_ = false, is_rule_unsure_ = false, is_meant_for_others_ = false;
};

}  // namespace

std::vector<connectors::setting> inbound_mapping_settings() {
  auto all = connectors::value_settings();
  all.push_back(connectors::unread_setting());
  all.push_back(literal_ids_setting());
  return all;
}

std::string sortable_position(std::string text) {
  constexpr std::size_t width = 24;
  if (const auto time = timestamp::parse(text)) text = std::to_string(time->micros());
  const auto digits = std::min(text.find_first_not_of("0123456789"), text.size());
  if (digits > 0 && digits < width && (digits == text.size() || text[digits] == '.'))
    text.insert(0, width - digits, '0');
  return text;
}

result<std::shared_ptr<const inbound_mapping>> inbound_mapping::load(std::string_view json) {
  connectors::endpoint_context endpoint;
  endpoint.settings.values["mapping"] = {std::string(json)};
  return load_for(endpoint);
}

result<std::shared_ptr<const inbound_mapping>> inbound_mapping::load_for(
    const connectors::endpoint_context& endpoint) {
  if (const auto valid = connectors::validate_value_settings(endpoint.settings); !valid)
    return valid.error();
  const auto whole = mapping::load(endpoint.settings.text("mapping"));
  if (!whole) return whole.error();
  if (!(*whole)->file().has("inbound"))
    return error{
        "config.invalid", "the mapping has no \"inbound\" section", {{"/inbound", "is missing"}}};
  auto out = std::make_shared<inbound_mapping>();
  out->file_ = {*whole, &(*whole)->file()};
  out->endpoint_ = std::make_shared<mapped_endpoint>(endpoint);
  out->decode_ = out->file_->at("/inbound/decode");
  out->lua_code_ = lua_code_in(*out->file_);
  return std::shared_ptr<const inbound_mapping>(std::move(out));
}

result<std::vector<json_value>> inbound_mapping::records(const json_value& document) const {
  const auto list = list_in(document);
  if (!list) return list.error();
  return *list != nullptr ? (*list)->items() : std::vector<json_value>(1, document);
}

result<const json_value*> inbound_mapping::list_in(const json_value& document) const {
  if (document.is_array()) return &document;
  const auto pointer = file_->find("inbound")->text("records");
  if (pointer.empty()) return static_cast<const json_value*>(nullptr);
  const auto* list = document.at(pointer);
  if (list == nullptr) return error{"mapping.missing", "the document has nothing at " + pointer};
  if (!list->is_array() && !list->is_null())
    return error{"mapping.not_a_list", "the document has no list at " + pointer};
  return list;
}

result<json_value> inbound_mapping::read(std::string_view text,
                                         const json_record_handler& take) const {
  std::size_t count = 0;
  auto rest =
      read_json_records(text, file_->find("inbound")->text("records"), [&](json_value record) {
        auto within = connectors::check_record_count(++count);
        return within ? take(std::move(record)) : within;
      });
  if (!rest) return rest;
  if (const auto list = list_in(*rest); list && *list != nullptr) connectors::note_envelope(*rest);
  return rest;
}

std::string inbound_mapping::key(const json_value& record) const { return key(record, {}); }

std::string inbound_mapping::key(const json_value& record, const json_value& message) const {
  if (file_->at("/inbound/key") == nullptr) return {};
  const record_form form{.message = message};
  std::optional<json_value> decoded;  // `map` reports a field that cannot be decoded
  if (decode_ != nullptr)
    if (auto tree = formats::decode_fields(record, *decode_)) decoded = *std::move(tree);
  record_scope scope(*file_, decoded ? *decoded : record, form, *endpoint_, {});
  if (!check_id_template(scope, "key", *file_->at("/inbound/key"), nullptr)) return {};
  auto key = record_mapper(*file_, scope).text(*file_->find("inbound"), "key");
  return key ? *std::move(key) : std::string();
}

connectors::mapped_record inbound_mapping::map(const json_value& record, std::string_view plant,
                                               std::string_view time_zone) const {
  auto out = map_in(record, {}, {std::string(plant), std::string(time_zone), {}});
  if (out) return *std::move(out);
  return {connectors::mapped_record::action::wait, {}, out.error().detail};
}

result<connectors::mapped_record> inbound_mapping::map(const json_value& record,
                                                       const record_form& form,
                                                       std::string_view time_zone) const {
  return map_in(record, form, {endpoint_->plant(), std::string(time_zone), {}});
}

result<connectors::mapped_record> inbound_mapping::map_in(const json_value& record,
                                                          const record_form& form,
                                                          mapping_context context) const {
  if (decode_ == nullptr) return map_tree(record, form, std::move(context));
  const auto decoded = formats::decode_fields(record, *decode_);
  if (decoded) return map_tree(*decoded, form, std::move(context));
  auto faulty = form;  // the other fields may still stop a lot
  if (faulty.fault.empty()) faulty.fault = decoded.error().code + ": " + decoded.error().detail;
  return map_tree(record, faulty, std::move(context));
}

result<connectors::mapped_record> inbound_mapping::map_tree(const json_value& record,
                                                            const record_form& form,
                                                            mapping_context context) const {
  record_scope scope(*file_, record, form, *endpoint_, std::move(context));
  record_mapper mapper(*file_, scope);
  auto out = mapper.map();
  if (!mapper.has_failed() && form.fault.empty())
    out.unread = unread_parts_of(scope, lua_code_, out.commands);
  if (form.lacks_key && out.what == connectors::mapped_record::action::submit)
    out.likeness = likeness_of(scope, out.commands);
  mapper.hold_stated_lots(out);
  if (scope.outage) return *scope.outage;
  // The record may be filtered only because the status that a hold depends on has another name.
  if (out.what == connectors::mapped_record::action::filter &&
      std::ranges::any_of(out.unread, &connectors::unread_part::essential)) {
    auto kept = out;
    kept.what = connectors::mapped_record::action::submit;
    connectors::report_unread(kept, endpoint_->settings());
    if (kept.what == connectors::mapped_record::action::reject) {
      out.what = kept.what;
      out.reason.clear();
    }
  }
  return out;
}

}  // namespace millrace
