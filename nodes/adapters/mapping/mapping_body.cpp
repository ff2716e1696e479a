// Only values that come unchanged from the record are converted. Constants, Lua results and values
// with an explicit conversion are in the notation of the API already.
#include "nodes/adapters/mapping/mapping_body.hpp"

#include <flatbuffers/reflection.h>

#include "nodes/adapters/kit/part_topics.hpp"
#include "nodes/adapters/kit/unread_parts.hpp"
#include "nodes/tables/header.hpp"
#include "schemas/model.hpp"
#include "schemas/text.hpp"

namespace millrace {
namespace {

using rendered = template_renderer::rendered;

/// A field of a command's schema. Without one, values pass unchanged and the schema rejects them.
class target_field {
 public:
  target_field(const reflection::Object* table, const std::string& name)
      : field_(table != nullptr ? table->fields()->LookupByKey(name.c_str()) : nullptr) {}

  [[nodiscard]] std::string_view name() const {
    return field_ != nullptr ? field_->name()->string_view() : "";
  }
  [[nodiscard]] bool is_list() const { return is_vector() && !is_item_; }
  [[nodiscard]] target_field item() const {
    auto out = *this;
    out.is_item_ = true;
    return out;
  }
  /// Of a list, that of its items.
  [[nodiscard]] reflection::BaseType type() const {
    if (field_ == nullptr) return reflection::None;
    return is_vector() ? field_->type()->element() : field_->type()->base_type();
  }
  [[nodiscard]] bool is_integer() const { return flatbuffers::IsInteger(type()); }
  [[nodiscard]] bool is_enumeration() const { return is_integer() && field_->type()->index() >= 0; }
  [[nodiscard]] const reflection::Object* table() const {
    if (type() != reflection::Obj) return nullptr;
    const auto index = static_cast<flatbuffers::uoffset_t>(field_->type()->index());
    return schema_model::built_in().schema().objects()->Get(index);
  }
  [[nodiscard]] bool is_struct(std::string_view full_name) const {
    return table() != nullptr && table()->name()->string_view() == full_name;
  }
  /// Text that names something, unlike a remark.
  [[nodiscard]] bool is_label() const {
    constexpr std::string_view remarks = " reason text description note comment title ";
    return type() == reflection::String &&
           remarks.find(' ' + std::string(name()) + ' ') == std::string_view::npos;
  }

 private:
  [[nodiscard]] bool is_vector() const {
    return field_ != nullptr && field_->type()->base_type() == reflection::Vector;
  }

  const reflection::Field* field_;
  bool is_item_ = false;
};

bool is_blank_value(const json_value* value) {
  return value == nullptr || value->is_null() || (value->is_string() && value->text().empty());
}

bool takes_ids_literally(const record_scope& scope) {
  return scope.form.origin == record_origin::connector ||
         scope.endpoint.settings().boolean("literal_ids");
}

error means_no_value(const std::string& pointer, const std::string& text) {
  return {"mapping.bad_value", pointer + ": \"" + text +
                                   "\" stands for no value, but one is needed; set `literal_ids` "
                                   "if it is a real id"};
}

/// `is_whole`: the value is all of the id, and not one part of a pattern.
result<void> check_undamaged(record_scope& scope, std::string_view field,
                             const std::string& pointer, const json_value* value, bool is_whole) {
  using connectors::is_listed;
  constexpr std::string_view objects =
      " batch output_batch supplier_lot lots serial serials output_serials erp_id material order "
      "shipment inspection supplier customer supplier_containment ";
  constexpr std::string_view references =
      " key subject receipt report confirmation posting document ";
  if (value == nullptr) return {};
  for (const auto& one : value->items())
    if (auto intact = check_undamaged(scope, field, pointer, &one, true); !intact) return intact;
  const auto text = value->text();
  const auto damaged = [&](const std::string& how) {
    return error{"mapping.bad_value", pointer + ": \"" + text + "\" " + how};
  };
  if (const auto damage = tables::spreadsheet_damage(text); !damage.empty()) return damaged(damage);
  if (scope.form.origin == record_origin::row && field == "batch" && is_whole &&
      tables::names_sum(text))
    return damaged("labels a sum, and is no lot; delete the row");
  const bool names_object = is_listed(objects, field);
  if (!names_object && !is_listed(references, field)) return {};
  const bool is_null = (is_whole || names_object) && documents::is_null_marker(text);
  const bool has_fraction = !whole_number_in(text).empty() &&
                            (is_whole || !documents::names_decimal(member_name(pointer)));
  if ((!is_null && !has_fraction) || takes_ids_literally(scope)) return {};
  if (is_null) return means_no_value(pointer, text);
  const auto kind = field == "output_batch" ? "batch" : field;
  if (is_whole && is_listed(" batch material order shipment inspection ", kind) &&
      !scope.state(kind, text).is_null())
    return {};
  return damaged("may be " + whole_number_in(text) +
                 ", to which an export has added .0; export the column as text, or set "
                 "`literal_ids` if the id is right");
}

class body_renderer {
 public:
  body_renderer(record_scope& scope, bool is_result, rendered_body& out)
      : scope_(scope), is_result_(is_result), out_(out) {}

  rendered value(const target_field& field, const json_value& node, const json_value* item) {
    const auto directive = template_directive(node);
    if (directive == "$from" && reads_null_marker(field, node, item))
      return without_value(field, node, item);
    if (!directive.empty() && field.is_label())
      if (const auto intact = check_id_template(scope_, field.name(), node, item); !intact)
        return intact.error();
    if (field.name() == "unit" && (directive == "$lua" || directive == "$text"))
      scope_.has_read_unit = true;
    if (directive == "$each") return each(field, node, item);
    if (directive.empty() && node.is_object()) return object(field.table(), node, item);
    if (node.is_array())
      return list(field, node.items(),
                  [&](const json_value& one) { return std::pair(&one, item); });
    auto out = directive == "$from" ? from(field, node, item) : scope_.render.body(node, item);
    if (out && *out && (**out).is_string())
      **out = scope_.known_id(field.name(), (**out).text());  // fields are named like their kinds
    return out;
  }

  /// Any command may name the material of its lot, which `lot_finder` then removes.
  rendered member_value(const reflection::Object* table, const std::string& key,
                        const json_value& node, const json_value* item) {
    if (key == "material")
      table = schema_model::built_in().kind("batch")->command("receive")->object;
    return value({table, key}, node, item);
  }

  /// Call with each object that has been rendered.
  result<void> check_shown_unit(const json_value& values) {
    const auto shown = values.has("quantity") ? std::exchange(shown_unit_, {}) : "";
    if (shown.empty() || shown == values.text("unit")) return {};
    return error{"mapping.bad_value", "The quantity is shown in " + shown +
                                          ", but the command's unit is " + values.text("unit")};
  }

 private:
  bool reads_null_marker(const target_field& field, const json_value& node,
                         const json_value* item) {
    const auto* found = scope_.render.look(node.text("$from"), item);
    return found != nullptr && documents::is_null_marker(found->text()) && !node.has("table") &&
           (field.is_label() || field.is_struct("millrace.Time")) && !takes_ids_literally(scope_);
  }

  /// As for an empty value.
  rendered without_value(const target_field& field, const json_value& node,
                         const json_value* item) {
    if (node.has("or")) {
      auto second = node.members();
      std::erase_if(second, [](const auto& one) { return one.key == "or"; });
      return value(field, json_value(std::move(second)).set("$from", node.text("or")), item);
    }
    if (const auto* fallback = node.find("default")) return std::optional(*fallback);
    if (node.text("optional") == "true") return std::optional<json_value>();
    const auto pointer = node.text("$from");
    return means_no_value(pointer, scope_.render.look(pointer, item)->text());
  }

  rendered object(const reflection::Object* table, const json_value& node, const json_value* item) {
    json_value::object members;
    for (const auto& [key, member] : node.members()) {
      auto part = member_value(table, key, member, item);
      if (!part) return part;
      if (*part) members.push_back({key, **std::move(part)});
    }
    json_value out(std::move(members));
    if (const auto fits = check_shown_unit(out); !fits) return fits.error();
    return std::optional(std::move(out));
  }

  /// A cell's format may show its unit, as in "2000 lb". The command must then have that unit.
  json_value without_shown_unit(const json_value& cell) {
    const auto text = cell.text();
    const auto end = text.find_last_of("0123456789") + 1;
    const auto unit = scope_.values.unit(trim_blanks(std::string_view(text).substr(end)));
    if (end == 0 || end == text.size() || !unit) return cell;
    shown_unit_ = *unit;
    return text.substr(0, end);
  }

  /// `template_and_item` takes each entry.
  template <class Entries, class Choose>
  rendered list(const target_field& field, const Entries& entries, Choose template_and_item) {
    auto out = json_value::make_array();
    for (const auto& entry : entries) {
      const auto [node, item] = template_and_item(entry);
      auto part = value(field.item(), *node, item);
      if (!part) return part;
      if (*part) out.push(**std::move(part));
    }
    return std::optional(std::move(out));
  }

  rendered each(const target_field& field, const json_value& node, const json_value* item) {
    const auto pointer = node.text("$each");
    const auto entries = scope_.items_at(pointer, item);
    if (!entries && scope_.render.find(pointer, item) == nullptr)
      scope_.note_missing(pointer, field.name());
    if (!entries) return scope_.render.body(node, item);
    return list(field, *entries,
                [&](const json_value* entry) { return std::pair(node.find("do"), entry); });
  }

  rendered from(const target_field& field, const json_value& node, const json_value* item) {
    auto pointer = node.text("$from");
    const auto* found = scope_.render.look(pointer, item);
    const auto* other = node.has("or") ? scope_.render.look(node.text("or"), item) : nullptr;
    auto out = scope_.render.body(node, item);
    if (out && found == nullptr && other == nullptr) scope_.note_missing(pointer, field.name());
    if (is_blank_value(found)) {
      pointer = node.text("or");
      found = other;
    }
    if (field.name() == "quantity" &&
        tables::find_column(scope_.form.merged_columns, member_name(pointer)))
      return error{"mapping.bad_value",
                   pointer + ": the cell is merged with the row above, which has this quantity"};
    if (field.name() == "unit" && !is_blank_value(found)) scope_.has_read_unit = true;
    const auto options = {"as", "table", "format", "pad", "number"};
    if (!out || !*out || is_blank_value(found) ||
        std::ranges::any_of(options, [&](const char* option) { return node.has(option); }))
      return out;
    if (node.has("decode")) found = &**out;
    const bool is_typed = scope_.form.origin == record_origin::connector ||
                          tables::find_column(scope_.form.typed_columns, member_name(pointer));
    const bool may_show_unit = field.name() == "quantity" && scope_.form.is_from_workbook;
    auto read = converted(field, may_show_unit ? without_shown_unit(*found) : *found, is_typed);
    if (!read) return error{"mapping.bad_value", pointer + ": " + read.error().detail};
    if (read->is_null()) {  // an empty date such as 00000000
      const auto* fallback = node.find("default");
      return fallback != nullptr ? std::optional(*fallback) : std::nullopt;
    }
    if (field.is_list() && !read->is_array() && scope_.form.origin != record_origin::json)
      return std::optional(json_value::make_array({*std::move(read)}));
    return std::optional(*std::move(read));
  }

  result<json_value> converted(const target_field& field, const json_value& given, bool is_typed) {
    if (!given.is_array() && !given.is_object())
      return is_blank_value(&given) ? given : scalar(field, given, is_typed);
    const bool holds_table = field.table() != nullptr && !field.table()->is_struct();
    if (field.type() == reflection::None) return given;
    if (given.is_array() ? !field.is_list() : !holds_table)
      return error{"", std::string(field.name()) + " needs a single value"};
    json_value::array items;
    for (const auto& one : given.items()) {
      auto part = converted(field.item(), one, is_typed);
      if (!part) return part;
      items.push_back(*std::move(part));
    }
    json_value::object members;
    for (const auto& [key, one] : given.members()) {
      auto part = converted({field.table(), key}, one, is_typed);
      if (!part) return part;
      members.push_back({key, *std::move(part)});
    }
    return given.is_array() ? json_value(std::move(items)) : json_value(std::move(members));
  }

  result<json_value> scalar(const target_field& field, const json_value& given, bool is_typed) {
    const auto text = given.text();
    if (field.is_struct("millrace.Decimal"))
      return quantity(field, text, is_typed || given.is_number());
    if (field.is_struct("millrace.Time")) return instant(field, text);
    if (field.type() == reflection::Bool) return as_json(tables::read_truth(text));
    if (field.is_enumeration()) return given.is_string() ? json_value(fold_case(text)) : given;
    if (field.is_integer() && std::to_string(given.integer()) == text)
      return json_value(given.integer());
    if (field.type() != reflection::String) return given;
    if (field.name() == "unit") scope_.has_read_unit = true;
    if (field.name() == "unit" ||
        (field.name().ends_with("_unit") && field.name() != "handling_unit"))
      return as_json(scope_.values.unit_or_code(text));
    if (field.name() == "posting_date") return as_json(scope_.values.date(text));
    return given.is_number() && text.find_first_not_of("0123456789") == std::string::npos
               ? json_value(text)
               : given;
  }

  template <class T>
  static result<json_value> as_json(const result<T>& read) {
    return read ? result<json_value>(json_value(*read)) : read.error();
  }

  result<json_value> quantity(const target_field& field, const std::string& text, bool is_typed) {
    const auto& values = scope_.values;
    if (is_result_ && field.name() == "value") {
      const auto read =
          is_typed ? connectors::value_reader().measured(text) : values.measured(text);
      if (read && !read->is_exact()) out_.inexact_result.emplace(*read, text);
      if (read) return json_value(read->value.to_string());
    }
    auto read = is_typed ? values.typed_number(text) : values.number(text);
    // "12.5" has one meaning, although the endpoint expects a decimal comma.
    if (!read && values.has_decimal_comma() && decimal::parse(text)) read = decimal::parse(text);
    return read ? result<json_value>(json_value(read->to_string())) : read.error();
  }

  [[nodiscard]] result<json_value> instant(const target_field& field,
                                           const std::string& text) const {
    if (timestamp::parse(text)) return json_value(text);
    const bool is_deadline = field.name() == "expires" || field.name() == "due" ||
                             field.name().ends_with("until") || field.name() == "valid_to";
    const auto at = scope_.values.time(
        text, scope_.render.time_zone(),
        is_deadline ? tables::date_means::end_of_day : tables::date_means::start_of_day);
    if (!at) return at.error();
    return at->given() ? json_value(at->to_string()) : json_value();
  }

  record_scope& scope_;
  std::string shown_unit_ = {};  // of the quantity of the object that is being rendered
  bool is_result_;
  rendered_body& out_;
};

}  // namespace

rendered_body render_body(record_scope& scope, const connectors::input_command& command,
                          const json_value& node, const json_value* item) {
  rendered_body out;
  if (!node.is_object() || !template_directive(node).empty()) {
    auto whole = scope.render.body(node, item);
    if (!whole) out.failure = whole.error();
    if (whole && *whole) out.values = **std::move(whole);
    scope.has_read_unit = true;  // or it cannot be told
    return out;
  }
  const auto* table = schema_model::built_in().kind(command.kind)->command(command.command)->object;
  body_renderer renderer(scope, command.kind == "inspection", out);
  for (const auto& [key, member] : node.members()) {
    auto part = renderer.member_value(table, key, member, item);
    if (!part) {
      out.failed_members.push_back(key);
      if (!out.failure) out.failure = part.error();
    } else if (*part) {
      out.values.set(key, **std::move(part));
    }
  }
  if (const auto fits = renderer.check_shown_unit(out.values); !fits) {
    auto members = out.values.members();
    std::erase_if(members, [](const auto& one) { return one.key == "quantity"; });
    out.values = std::move(members);
    out.failed_members.emplace_back("quantity");
    if (!out.failure) out.failure = fits.error();
  }
  return out;
}

connectors::setting literal_ids_setting() {
  return {.name = "literal_ids",
          .type = connectors::setting_type::boolean,
          .default_value = "false",
          .help =
              "Take ids such as 5001.0 and NULL as written, although exports write these for "
              "5001 and for no value."};
}

result<void> check_id_template(record_scope& scope, std::string_view field, const json_value& node,
                               const json_value* item) {
  if (auto pointer = node.text("$from"); !pointer.empty() && !node.has("table")) {
    if (node.has("or") && is_blank_value(scope.render.look(pointer, item)))
      pointer = node.text("or");
    return check_undamaged(scope, field, pointer, scope.render.look(pointer, item), true);
  }
  const auto parts = pattern_parts(node.is_string() ? node.text() : node.text("$text"))
                         .value_or(std::vector<pattern_part>());
  for (const auto& part : parts) {
    if (!part.pointer) continue;
    const auto* value = scope.render.look(part.text, item);
    if (auto intact = check_undamaged(scope, field, part.text, value, parts.size() == 1); !intact)
      return intact;
  }
  return {};
}

std::string whole_number_in(const std::string& id) {
  const auto digits = id.find_first_not_of("0123456789");
  const bool has_zero_fraction =
      digits != std::string::npos && digits > 0 && id.substr(digits) == ".0";
  return has_zero_fraction ? id.substr(0, digits) : "";
}

}  // namespace millrace
