// The first value that cannot be rendered ends a template.
#include "nodes/adapters/mapping/mapping_template.hpp"

#include <algorithm>
#include <cctype>

#include "cluster/api/short_reference.hpp"
#include "nodes/adapters/format/embedded.hpp"
#include "nodes/adapters/format/tree.hpp"
#include "nodes/http/http_client.hpp"
#include "nodes/tables/header.hpp"
#include "schemas/time_zone.hpp"

namespace millrace {
namespace {

using formats::similar_at;

constexpr std::string_view secrets_prefix = "/millrace/secrets/", login_prefix = "/login/";

/// `quoted`: the value stands between single quotes, where OData doubles a quote.
std::string escaped_for_url(std::string_view text, bool quoted) {
  // A segment of dots alone would climb up the path of the endpoint.
  const bool only_dots = text.find_first_not_of('.') == std::string_view::npos;
  std::string out;
  for (const char& c : text)
    out += only_dots ? "%2E" : quoted && c == '\'' ? "%27%27" : percent_encode({&c, 1});
  return out;
}

std::string escaped_for_slack(std::string_view text) {
  std::string out;
  for (const char c : text)
    out += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string(1, c);
  return out;
}

error nothing_at(const std::string& pointer) {
  return {"mapping.missing", "the message has nothing at " + pointer};
}

/// The "as" option. An empty date gives null.
result<json_value> read_as(std::string_view form, const json_value& value, std::string_view zone,
                           const connectors::value_reader& values) {
  const auto text = value.text();
  if (form == "text") return json_value(text);
  if (form == "unpadded") return json_value(without_padding(text));
  if (form == "boolean") {
    const auto truth = tables::read_truth(text);
    if (!truth) return truth.error();
    return json_value(*truth);
  }
  if (form.starts_with("decimal")) {
    const auto exact = value.is_number()
                           ? values.typed_number(text)
                           : values.with_decimal_comma(form != "decimal").number(text);
    if (!exact) return exact.error();
    return json_value(exact->to_string());
  }
  if (form == "date")
    if (const auto day = values.date(text)) return day->empty() ? json_value() : json_value(*day);
  const auto at = values.time(
      text, zone,
      form == "end_of_day" ? tables::date_means::end_of_day : tables::date_means::start_of_day);
  if (!at) return at.error();
  if (!at->given()) return json_value();
  return json_value(form == "date" ? local_date(*at, zone) : at->to_string());
}

/// The options "decode" and "at". Null if the document has nothing there.
result<json_value> decoded_value(const json_value& field, const json_value& node) {
  auto tree = formats::decode_embedded(field, *node.find("decode"));
  if (!tree || !node.has("at")) return tree;
  const auto* found = formats::similar_at(*tree, node.text("at"));
  if (found != nullptr && found->has("#text")) found = found->find("#text");
  return found == nullptr || *found == json_value("") ? json_value() : *found;
}

bool flagged(const json_value& node, std::string_view flag) {
  const auto* value = node.find(flag);
  return value != nullptr && value->truth();
}

std::int64_t characters_in(std::string_view text) {
  return std::ranges::count_if(text, [](char c) { return (c & 0xC0) != 0x80; });
}

std::string padded(std::string text, std::size_t width) {
  const bool digits =
      std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
  if (digits && text.size() < width) text.insert(0, width - text.size(), '0');
  return text;
}

}  // namespace

bool is_template_pointer(std::string_view pointer) {
  if (!pointer.empty() && pointer.front() == '@') pointer.remove_prefix(1);
  return pointer.empty() || pointer.front() == '/';
}

std::optional<std::vector<pattern_part>> pattern_parts(std::string_view pattern) {
  std::vector<pattern_part> out;
  while (!pattern.empty()) {
    const auto open = pattern.find('{');
    if (open != 0) out.push_back({std::string(pattern.substr(0, open)), false});
    if (open == std::string_view::npos) return out;
    const auto close = pattern.find('}', open);
    if (close == std::string_view::npos) return std::nullopt;
    const auto pointer = pattern.substr(open + 1, close - open - 1);
    if (pointer.empty() || !is_template_pointer(pointer)) return std::nullopt;
    out.push_back({std::string(pointer), true});
    pattern.remove_prefix(close + 1);
  }
  return out;
}

std::string member_name(std::string_view pointer) { return formats::name_at(pointer); }

std::string pointer_step(std::string_view name) { return formats::step_to(name); }

std::string_view template_directive(const json_value& node) {
  for (const auto& [key, value] : node.members())
    if (key.starts_with('$')) return key;
  return {};
}

std::string without_padding(std::string text) {
  if (!text.empty() && text.find_first_not_of("0123456789") == std::string::npos)
    text.erase(0, std::min(text.find_first_not_of('0'), text.size() - 1));
  return text;
}

bool has_own_reference(std::string_view text) {
  if (const auto at = text.find(short_reference_prefix); at != std::string_view::npos) {
    const auto digits = text.substr(at + short_reference_prefix.size(), short_reference_digits);
    if (digits.size() == short_reference_digits &&
        digits.find_first_not_of(short_reference_alphabet) == std::string_view::npos)
      return true;
  }
  // msg_<plant>_<generation>_<number>, or msg_<plant>_F<digits of a fact>
  constexpr std::size_t fact_digits = 16;
  const auto start = text.find("msg_");
  if (start == std::string_view::npos) return false;
  for (auto at = text.find('_', start + 5); at != std::string_view::npos;
       at = text.find('_', at + 1)) {
    if (const auto fact = text.substr(at + 1, 1 + fact_digits);
        fact.size() > fact_digits && fact.front() == 'F' &&
        fact.find_first_not_of(short_reference_alphabet) == std::string_view::npos)
      return true;
    const auto end = text.find_first_not_of("0123456789", at + 1);
    if (end > at + 1 && end < text.size() - 1 && text[end] == '_' &&
        std::isdigit(static_cast<unsigned char>(text[end + 1])) != 0)
      return true;
  }
  return false;
}

const private_values& private_values::hidden() {
  static const private_values none;
  return none;
}

template_renderer::template_renderer(const json_value& file, const json_value& message,
                                     mapping_context context,
                                     const connectors::value_reader* sender)
    : file_(file), message_(message), context_(std::move(context)), sender_(sender) {
  if (file.has("time_zone")) context_.time_zone = file.text("time_zone");
  if (context_.time_zone.empty()) context_.time_zone = "UTC";
}

const json_value& template_renderer::context_values() {
  if (!context_values_.is_null()) return context_values_;
  context_values_.set("plant", context_.plant);
  if (context_.reference.empty()) return context_values_;
  return context_values_.set("reference", context_.reference)
      .set("short_reference", short_reference_of(context_.reference));
}

void template_renderer::add_context(std::string_view name, json_value value) {
  context_values();
  context_values_.set(name, std::move(value));
}

bool template_renderer::is_private(std::string_view pointer) const {
  return private_ != nullptr && (pointer.starts_with(secrets_prefix) ||
                                 (pointer.starts_with(login_prefix) && file_.has("login")));
}

const json_value* template_renderer::find_private(std::string_view pointer) {
  static const json_value hidden(hidden_value);
  ++private_reads_;
  if (private_ == &private_values::hidden()) return &hidden;
  if (pointer.starts_with(secrets_prefix))
    return private_->secrets.at(pointer.substr(secrets_prefix.size() - 1));
  return similar_at(private_->login, pointer.substr(login_prefix.size() - 1));
}

const json_value* template_renderer::look(std::string_view pointer, const json_value* item) {
  const auto* found = find(pointer, item);
  if (found == nullptr || sender_ == nullptr) return found;
  if (const auto& members = found->members(); !members.empty() && members.back().key == "#text")
    found = &members.back().value;
  read_.insert(found);
  return found;
}

/// In a list of custom fields, a name leads to its value.
static const json_value* at_or_field(const json_value& root, std::string_view path) {
  const auto* found = root.at(path);
  const auto list = path.substr(0, path.rfind('/'));
  if (found != nullptr || !list.ends_with("_fields") || root.at(list) == nullptr) return found;
  for (const auto& one : root.at(list)->items())
    if (one.text("name") == path.substr(list.size() + 1)) return one.find("value");
  return nullptr;
}

const json_value* template_renderer::find(std::string_view pointer, const json_value* item) {
  const auto at = [this](const json_value& root, std::string_view path) {
    return sender_ != nullptr ? similar_at(root, path) : at_or_field(root, path);
  };
  constexpr std::string_view context_prefix = "/millrace/";
  if (pointer.starts_with('@')) {
    private_reads_ += in_private_list_ ? 1 : 0;
    return item != nullptr ? at(*item, pointer.substr(1)) : nullptr;
  }
  if (is_private(pointer)) return find_private(pointer);
  if (pointer.starts_with(context_prefix))
    return pointer.starts_with("/millrace/headers/")  // their names have no letter case
               ? similar_at(context_values(), pointer.substr(context_prefix.size() - 1))
               : context_values().at(pointer.substr(context_prefix.size() - 1));
  if (item == nullptr) return at(message_, pointer);
  // Searching a wide message again for each item of a long list would take quadratic time.
  auto known = found_.find(pointer);
  if (known == found_.end()) known = found_.emplace(pointer, at(message_, pointer)).first;
  return known->second;
}

result<std::string> template_renderer::text(const std::string& pattern, const json_value* item,
                                            escaping how) {
  std::string out;
  for (const auto& part : pattern_parts(pattern).value_or(std::vector<pattern_part>())) {
    if (!part.pointer) {
      out += part.text;
      continue;
    }
    const auto* value = look(part.text, item);
    if (value == nullptr || value->text().empty()) return nothing_at(part.text);
    if (how == escaping::url)
      out += escaped_for_url(value->text(), std::ranges::count(out, '\'') % 2 == 1);
    else
      out += how == escaping::slack ? escaped_for_slack(value->text()) : value->text();
  }
  return out;
}

template_renderer::rendered template_renderer::body(const json_value& node,
                                                    const json_value* item) {
  const auto what = template_directive(node);
  if (what.empty()) {
    if (node.is_object()) return object(node, item);
    if (node.is_array()) return array(node, item);
    return std::optional(node);
  }
  const auto reads_before = private_reads_;
  auto out = directive(what, node, item);
  const bool quotes_values = what == "$from" || what == "$text";
  if (out || !quotes_values || private_reads_ == reads_before ||
      out.error().code == "mapping.missing")
    return out;
  return error{out.error().code,
               "the hidden value of " + node.dump() + " does not fit its options"};
}

template_renderer::rendered template_renderer::directive(std::string_view what,
                                                         const json_value& node,
                                                         const json_value* item) {
  if (what == "$from") return from(node, item);
  if (what == "$secret") {
    const auto name = node.text("$secret");
    const auto* value =
        private_ != nullptr ? find_private("/millrace/secrets" + pointer_step(name)) : nullptr;
    if (value != nullptr) return std::optional(*value);
    return error{"mapping.missing",
                 "the secret \"" + name + "\" is not among the endpoint's `mapping_secrets`"};
  }
  if (what == "$const") return std::optional(*file_.find("constants")->find(node.text("$const")));
  if (what == "$text") {
    auto out =
        text(node.text("$text"), item, node.has("escape") ? escaping::slack : escaping::none);
    if (!out) return std::move(out).error();
    return shaped(node, *std::move(out), "$text");
  }
  if (what == "$encode") return encoded(node, item);
  if (what == "$lua") return scripted(node, item);
  if (what == "$each") return each(node, item);
  return object(node, item);
}

template_renderer::rendered template_renderer::from(const json_value& node,
                                                    const json_value* item) {
  auto pointer = node.text("$from");
  if (private_ == &private_values::hidden() && is_private(pointer))
    return std::optional(*find_private(pointer));
  const auto is_blank = [](const json_value* v) {
    return v == nullptr || v->is_null() || (v->is_string() && v->text().empty());
  };
  const auto* found = look(pointer, item);
  if (is_blank(found) && node.has("or")) found = look(node.text("or"), item);
  const auto* table = node.has("table") ? file_.find("tables")->find(node.text("table")) : nullptr;
  const bool drops_blank = (sender_ != nullptr || node.has("as") || node.has("format")) &&
                           (table == nullptr || !table->has(""));
  json_value value = found == nullptr || (drops_blank && is_blank(found)) ? json_value() : *found;
  if (!value.is_null() && node.has("decode")) {
    auto inner = decoded_value(value, node);
    if (!inner) return error{"mapping.bad_value", pointer + ": " + inner.error().detail};
    value = *std::move(inner);
    pointer += node.text("at");
  }
  if (!value.is_null() && node.has("as")) {
    if (value.is_object() || value.is_array())
      return error{"mapping.bad_value", pointer + " is not a single value"};
    auto read = read_as(node.text("as"), value, context_.time_zone,
                        sender_ != nullptr ? *sender_ : connectors::value_reader());
    if (!read) return error{"mapping.bad_value", pointer + ": " + read.error().detail};
    value = *std::move(read);
  }
  const auto* fallback = node.find("default");
  if (value.is_null()) {
    if (fallback != nullptr) return std::optional(*fallback);
    if (flagged(node, "optional")) return std::optional<json_value>();
    return nothing_at(pointer);
  }
  if (table != nullptr) {
    const auto* code = table->find(value.text());
    if (code == nullptr && flagged(node, "keep")) code = &value;
    if (code == nullptr) code = fallback;
    if (code == nullptr)
      return error{"mapping.no_code", "\"" + value.text() + "\" at " + pointer +
                                          " is not in table \"" + node.text("table") + "\""};
    if (code->is_null() && flagged(node, "optional")) return std::optional<json_value>();
    value = json_value(*code);
  }
  return shaped(node, std::move(value), pointer);
}

template_renderer::rendered template_renderer::encoded(const json_value& node,
                                                       const json_value* item) {
  const auto reads_before = private_reads_;
  auto tree = body(*node.find("$encode"), item);
  if (!tree || !*tree) return tree;
  const auto syntax = formats::format_of(formats::with_shorthand(*node.find("content"), node));
  auto text = syntax ? (*syntax)->encode_field(**tree) : syntax.error();
  // Base64 would make the placeholder unreadable, and a field of fixed width may not hold it.
  if (private_ == &private_values::hidden() && private_reads_ != reads_before &&
      (!text || text->find(hidden_value) == std::string::npos))
    return std::optional(json_value(hidden_value));
  if (!text) return error{"mapping.bad_value", "in \"$encode\", " + text.error().detail};
  if (const auto* limit = node.find("max_length");
      limit != nullptr && characters_in(*text) > limit->integer())
    return error{"mapping.bad_value",
                 "the result of \"$encode\" is longer than " + limit->text() + " characters"};
  return std::optional(json_value(*std::move(text)));
}

template_renderer::rendered template_renderer::scripted(const json_value& node,
                                                        const json_value* item) {
  if (in_private_list_)
    return error{"mapping.script", "Lua cannot read the items of a logon's response"};
  if (!script_) script_.emplace(file_, message_, context_values());
  auto value = script_->run(*node.find("$lua"), item);
  if (!value) return std::move(value).error();
  if (value->is_null()) return std::optional<json_value>();
  return shaped(node, *std::move(value), "$lua");
}

/// Applies the options that "$from", "$text" and "$lua" share.
template_renderer::rendered template_renderer::shaped(const json_value& node, json_value value,
                                                      const std::string& origin) const {
  const auto bad = [&](const char* code, const std::string& why) {
    return error{code, "\"" + value.text() + "\" at " + origin + ' ' + why};
  };
  if (node.has("format")) {
    const auto at = tables::read_time(value.text(), context_.time_zone);
    if (!at || !at->given()) return bad("mapping.bad_value", "is not a date or time");
    value = format_local(*at, context_.time_zone, node.text("format"));
  }
  if (const auto* pad = node.find("pad"))
    value = padded(value.text(), static_cast<std::size_t>(pad->integer()));
  if (const auto* limit = node.find("max_length");
      limit != nullptr && characters_in(value.text()) > limit->integer())
    return bad("mapping.bad_value", "is longer than " + limit->text() + " characters");
  if (flagged(node, "number")) {
    const auto exact = decimal::parse(value.text());
    if (!exact) return bad("mapping.not_a_number", "is not a number");
    value = json_value::number{exact->to_string()};
  }
  return std::optional(std::move(value));
}

template_renderer::rendered template_renderer::each(const json_value& node,
                                                    const json_value* item) {
  const auto pointer = node.text("$each");
  const auto* list = look(pointer, item);
  json_value out = json_value::make_array();
  if (list == nullptr || list->is_null()) return std::optional(std::move(out));
  if (private_ == &private_values::hidden() && is_private(pointer))
    return std::optional(std::move(out));
  if (!list->is_array())
    return error{"mapping.not_a_list", "what is at " + pointer + " is not a list"};
  const bool is_hidden = is_private(pointer) || (in_private_list_ && pointer.starts_with('@'));
  for (const auto& entry : list->items()) {
    const bool outer = std::exchange(in_private_list_, is_hidden);
    auto part = body(*node.find("do"), &entry);
    in_private_list_ = outer;
    if (!part) return part;
    if (*part) out.push(**std::move(part));
  }
  return std::optional(std::move(out));
}

template_renderer::rendered template_renderer::object(const json_value& node,
                                                      const json_value* item) {
  json_value::object out;
  for (const auto& [key, value] : node.members()) {
    auto part = body(value, item);
    if (!part) return part;
    if (*part) out.push_back({key, **std::move(part)});
  }
  return std::optional(json_value(std::move(out)));
}

template_renderer::rendered template_renderer::array(const json_value& node,
                                                     const json_value* item) {
  json_value out = json_value::make_array();
  for (const auto& value : node.items()) {
    auto part = body(value, item);
    if (!part) return part;
    if (*part) out.push(**std::move(part));
  }
  return std::optional(std::move(out));
}

}  // namespace millrace
