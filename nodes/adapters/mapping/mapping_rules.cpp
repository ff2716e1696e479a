// The first rule that fits decides. If none does, the delivery becomes a dead letter, so that a
// wrong condition cannot drop it unnoticed.
#include "nodes/adapters/mapping/mapping_rules.hpp"

#include <algorithm>
#include <array>
#include <cctype>

#include "actors/common/ignored_delivery.hpp"
#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/mapping/delivery_rules.hpp"

namespace millrace {
namespace {

std::string lua_text_of(const json_value& code) {
  auto out = code.text();
  for (const auto& line : code.items()) out += line.text() + '\n';
  return out;
}

bool is_of_lua_name(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }

/// As in `data.hold` or `data["hold"]`.
bool names_lua_member(std::string_view code, const std::string& name) {
  for (const auto& form : {'.' + name, "[\"" + name, "['" + name})
    for (auto at = code.find(form); at != std::string_view::npos; at = code.find(form, at + 1)) {
      const auto next = at + form.size() < code.size() ? code[at + form.size()] : ' ';
      if (!is_of_lua_name(next)) return true;
    }
  return false;
}

/// The names and keywords of Lua code, and its opening parentheses, without comments and strings.
std::vector<std::string_view> lua_words_of(std::string_view code) {
  std::vector<std::string_view> out;
  for (std::size_t at = 0; at < code.size();) {
    auto end = at + 1;
    if (code.substr(at).starts_with("--")) {
      end = code.find('\n', at);
    } else if (code[at] == '"' || code[at] == '\'') {
      for (; end < code.size() && code[end] != code[at]; ++end) end += code[end] == '\\' ? 1U : 0U;
      ++end;
    } else if (is_of_lua_name(code[at]) || code[at] == '(') {
      while (code[at] != '(' && end < code.size() && is_of_lua_name(code[end])) ++end;
      out.push_back(code.substr(at, end - at));
    }
    at = end;
  }
  return out;
}

/// The name and the text of each outermost function.
std::vector<std::pair<std::string_view, std::string_view>> functions_of(std::string_view script) {
  std::vector<std::pair<std::string_view, std::string_view>> out;
  const auto words = lua_words_of(script);
  for (auto first = words.begin();
       (first = std::find(first, words.end(), "function")) != words.end();) {
    auto name = std::find(first, words.end(), "(") - 1;
    if (name == first && first != words.begin()) --name;  // name = function(
    auto last = first;
    for (int depth = 1; depth > 0 && last + 1 != words.end();) {
      ++last;
      depth += int{*last == "function" || *last == "if" || *last == "do"} - int{*last == "end"};
    }
    out.emplace_back(*name, std::string_view(first->data(), last->data() + last->size()));
    first = last + 1;
  }
  return out;
}

/// The expression, with the functions of the shared script that it can reach.
std::string with_called_functions(std::string code, std::string_view script) {
  for (auto functions = functions_of(script);;) {
    const auto used = lua_words_of(code);
    const auto called = std::ranges::find_if(
        functions, [&](const auto& one) { return std::ranges::count(used, one.first) != 0; });
    if (called == functions.end()) return code;
    code.append("\n").append(called->second);
    functions.erase(called);
  }
}

/// Searches templates for one pointer.
class pointer_search {
 public:
  pointer_search(const json_value& file, std::string_view pointer)
      : file_(file), wanted_(std::string(pointer) + '/') {}

  [[nodiscard]] bool in_rule(const json_value& rule) const {
    const auto *when = rule.find("when"), *body = rule.find("body"), *list = rule.find("requests");
    const auto in_request = [this](const json_value& one) { return in_rule(one); };
    const auto *parameters = rule.find("parameters"), *headers = rule.find("headers");
    const auto in_header = [this](const json_value::member& one) {
      return one.value.is_string() ? in_pattern(one.value.text()) : in_template(one.value);
    };
    return in_pattern(rule.text("path")) || (parameters != nullptr && in_template(*parameters)) ||
           (headers != nullptr && std::ranges::any_of(headers->members(), in_header)) ||
           (rule.has("each") && overlaps(rule.text("each"))) ||
           (when != nullptr && in_condition(*when)) || (body != nullptr && in_template(*body)) ||
           (list != nullptr && std::ranges::any_of(list->items(), in_request));
  }

 private:
  [[nodiscard]] bool overlaps(const std::string& pointer) const {
    const auto read = pointer + '/';
    return read.starts_with(wanted_) || wanted_.starts_with(read);
  }

  [[nodiscard]] bool in_pattern(const std::string& pattern) const {
    return std::ranges::any_of(
        pattern_parts(pattern).value_or(std::vector<pattern_part>()),
        [this](const pattern_part& part) { return part.pointer && overlaps(part.text); });
  }

  [[nodiscard]] bool in_condition(const json_value& when) const {
    if (when.has("$lua")) return in_template(when);
    return std::ranges::any_of(when.members(),
                               [this](const json_value::member& one) { return overlaps(one.key); });
  }

  [[nodiscard]] bool in_lua(const json_value& own) const {
    const auto expression = lua_text_of(own);
    const auto* shared = file_.find("script");
    const auto code =
        with_called_functions(expression, shared != nullptr ? lua_text_of(*shared) : "");
    const auto end = std::string_view(expression).substr(0, expression.find_last_not_of(" \n") + 1);
    std::string parent = "message";
    for (std::size_t at = 1; at < wanted_.size(); at = wanted_.find('/', at) + 1) {
      if (end == parent || end == "return " + parent) return true;
      const auto step = wanted_.substr(at, wanted_.find('/', at) - at);
      if (!names_lua_member(code, step)) return false;
      parent += '.' + step;
    }
    return true;
  }

  [[nodiscard]] bool in_template(const json_value& node) const {
    const auto what = template_directive(node);
    if (what == "$lua") return in_lua(*node.find("$lua"));
    if (what == "$text") return in_pattern(node.text("$text"));
    if (what == "$from")
      return overlaps(node.text("$from")) || (node.has("or") && overlaps(node.text("or")));
    if (what == "$each" && overlaps(node.text("$each"))) return true;
    return std::ranges::any_of(node.items(),
                               [this](const json_value& one) { return in_template(one); }) ||
           std::ranges::any_of(node.members(), [this](const json_value::member& one) {
             return in_template(one.value);
           });
  }

  const json_value& file_;
  std::string wanted_;  // ends with '/'
};

/// Whether the lift concerns a part of the lot, and the rule passes that part on.
bool names_part(const json_value& file, const json_value& rule, const json_value& envelope) {
  return std::ranges::any_of(std::array{"/data/serials", "/data/quantity"}, [&](const char* at) {
    const auto* part = envelope.at(at);
    const bool is_given =
        part != nullptr && (part->is_array() ? !part->items().empty() : !part->text().empty());
    return is_given && reads_pointer(file, rule, at);
  });
}

bool has_delivery_entry(const json_value& file, auto is_wanted) {
  const auto* entries = file.find("deliveries");
  return entries != nullptr && std::ranges::any_of(entries->members(), [&](const auto& one) {
           return is_wanted(one.value);
         });
}

}  // namespace

std::span<const json_value> rules_in(const json_value& entry) {
  return entry.is_array() ? std::span(entry.items()) : std::span(&entry, 1);
}

result<bool> meets_condition(template_renderer& render, const json_value* when) {
  if (when == nullptr) return true;
  if (when->has("$lua")) {
    const auto value = render.body(*when, nullptr);
    if (!value) return value.error();
    return *value && (!(**value).is_bool() || (**value).truth());
  }
  return std::ranges::all_of(when->members(), [&](const json_value::member& one) {
    const auto* found = render.find(one.key, nullptr);
    if (found != nullptr && found->has("#text")) found = found->find("#text");
    if (found != nullptr && (found->is_object() || found->is_array())) return false;
    const auto actual = found != nullptr ? found->text() : "";
    const auto choices =
        one.value.is_array() ? std::span(one.value.items()) : std::span(&one.value, 1);
    return std::ranges::any_of(choices,
                               [&](const auto& choice) { return choice.text() == actual; });
  });
}

bool reads_pointer(const json_value& file, const json_value& rule, std::string_view pointer) {
  return pointer_search(file, pointer).in_rule(rule);
}

bool names_hold(const json_value& file, const json_value& rule) {
  return reads_pointer(file, rule, "/data/hold") || reads_pointer(file, rule, "/actor");
}

mapping_context context_for(const json_value& envelope, mapping_context given) {
  if (given.plant.empty()) given.plant = envelope.text("plant");
  if (given.reference.empty()) given.reference = envelope.text("id");
  return given;
}

result<chosen_rule> choose_rule(const json_value& file, const json_value& envelope,
                                template_renderer& render) {
  const auto type = envelope.text("type");
  const auto lacks = [&](const std::string& what) {
    return error{"mapping.no_delivery", "the mapping \"" + file.text("mapping") +
                                            "\" has no rule " + what + type +
                                            ". Add one to \"deliveries\", then retry the delivery"};
  };
  const auto* entry = delivery_rule_for(file, type);
  if (entry == nullptr) return lacks("for ");
  const bool is_lift = type == hold_lift_type;
  const auto* last = envelope.at("/data/last");
  const bool stays_held = is_lift && last != nullptr && !last->truth();
  const auto is_ignored_by_last = [&](const json_value& rule) {
    return rule.has("ignore") && (!rule.has("when") || reads_pointer(file, rule, "/data/last"));
  };
  bool considers_last = false;  // an earlier rule may have taken the lifts that are the last
  for (const auto& rule : rules_in(*entry)) {
    const auto fits = meets_condition(render, rule.find("when"));
    if (!fits) return fits.error();
    if (is_lift && (*fits || rule.has("when")))
      considers_last |= reads_pointer(
          file, *fits ? rule : json_value::make_object({{"when", *rule.find("when")}}),
          "/data/last");
    if (!*fits) continue;
    if (rule.has("ignore"))
      return stays_held && considers_last
                 ? withheld_lift()
                 : error{"mapping.ignored", std::string(actors::ignored_detail_start) + type +
                                                ": " + rule.text("ignore")};
    // If the earlier lifts are ignored, the last one ends all holds, whichever it names.
    const bool is_only_lift =
        considers_last && std::ranges::any_of(rules_in(*entry), is_ignored_by_last);
    if (!is_lift || (considers_last && stays_held) || (names_hold(file, rule) && !is_only_lift))
      return chosen_rule{&rule};
    if (names_part(file, rule, envelope)) return chosen_rule{&rule, chosen_rule::extent::part};
    if (stays_held) return withheld_lift();
    return chosen_rule{&rule, chosen_rule::extent::lot};
  }
  return lacks("whose \"when\" fits this ");
}

bool has_request_lists(const json_value& file) {
  return has_delivery_entry(file, [](const json_value& entry) {
    return std::ranges::any_of(rules_in(entry),
                               [](const json_value& rule) { return rule.has("requests"); });
  });
}

bool needs_level_6(const json_value& file) {
  const auto* poll = file.at("/inbound/poll");
  return file.has("read_blocks") || file.at(not_found_pointer) != nullptr ||
         file.dump().find("/*/") != std::string::npos ||
         (poll != nullptr && (poll->has("body") || poll->has("error") ||
                              (poll->has("cursor") && poll->find("cursor")->is_object()))) ||
         has_delivery_entry(file, [](const json_value& entry) {
           return entry.is_array() || entry.has("when") || entry.has("requests");
         });
}

}  // namespace millrace
