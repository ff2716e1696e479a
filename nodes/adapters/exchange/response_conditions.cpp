#include "nodes/adapters/exchange/response_conditions.hpp"

#include <algorithm>
#include <set>

#include "nodes/adapters/format/tree.hpp"
#include "nodes/adapters/mapping/mapping_rules.hpp"

namespace millrace::exchange {
namespace {

constexpr std::size_t quoted_values_max = 5, quoted_bytes_max = 40;

class response_renderer : public template_renderer {
 public:
  response_renderer(const json_value& mapping_file, const reading& response)
      : template_renderer(mapping_file, response.tree, {}) {
    add_context("status", response.answer.status);
    add_context("headers", response.headers);
  }

  std::vector<const json_value*> values(std::string_view pointer) {
    if (const auto* found = find(pointer, nullptr)) return formats::values_at(*found, "");
    return formats::values_at(message(), pointer);
  }
};

std::string text_or_json(const json_value& value) {
  return value.items().empty() && value.members().empty() ? value.text() : value.dump();
}

std::string quoted_value(const json_value& value) {
  if (formats::is_container(value)) return "no single value";
  return value.text().size() > quoted_bytes_max ? "a long text" : '"' + value.text() + '"';
}

}  // namespace

result<bool> test_condition(const json_value& file, const reading& response,
                            const json_value& condition, matching how) {
  response_renderer render(file, response);
  if (condition.has("$lua")) return meets_condition(render, &condition);
  return std::ranges::all_of(condition.members(), [&](const json_value::member& one) {
    const auto is_wanted = [&](const json_value* value) {
      return !formats::is_container(*value) &&
             std::ranges::any_of(formats::items_or_self(one.value), [&](const auto& choice) {
               return choice.text() == value->text();
             });
    };
    const json_value missing;
    auto values = render.values(one.key);
    if (values.empty()) values.push_back(&missing);
    return how == matching::any ? std::ranges::any_of(values, is_wanted)
                                : std::ranges::all_of(values, is_wanted);
  });
}

std::string reason_in(const json_value& file, const reading& response, const json_value& reason) {
  std::string out;
  response_renderer render(file, response);
  if (reason.is_object()) {
    if (const auto value = render.body(reason, nullptr); value && *value)
      out = text_or_json(**value);
  } else if (reason.text().find('{') != std::string::npos) {
    if (auto text = render.text(reason.text(), nullptr, template_renderer::escaping::none))
      out = *std::move(text);
  } else if (!reason.is_null()) {
    for (const auto* value : render.values(reason.text()))
      if (const auto text = text_or_json(*value); !text.empty())
        out += (out.empty() ? "" : "; ") + text;
  }
  return out.empty() ? response.answer.reason : out;
}

std::string values_read(const json_value& file, const reading& response,
                        const request_details& details) {
  response_renderer render(file, response);
  std::set<std::string> found;
  for (const auto* condition : {&details.booked, &details.rejected, &details.accepted})
    for (const auto& one : condition->members()) {
      if (one.key == "$lua") break;
      const auto values = render.values(one.key);
      if (values.empty()) found.insert("nothing at " + one.key);
      for (const auto* value : values)
        if (found.size() < quoted_values_max) found.insert(quoted_value(*value) + " at " + one.key);
    }
  std::string out;
  for (const auto& one : found) out += (out.empty() ? "" : ", ") + one;
  return out;
}

}  // namespace millrace::exchange
