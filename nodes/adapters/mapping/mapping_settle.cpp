#include "nodes/adapters/mapping/mapping_settle.hpp"

#include <algorithm>
#include <array>

#include "nodes/adapters/kit/stops.hpp"
#include "nodes/adapters/kit/transcript.hpp"

namespace millrace {
namespace {

constexpr std::array<std::string_view, 6> settle_members{"reference", "outcome", "document",
                                                         "reason",    "each",    "on_unknown"};
constexpr std::size_t result_text_bytes_max = 4'096;

bool is_outcome(std::string_view text) {
  return text == "booked" || text == "rejected" || text == "open";
}

result<std::string> rendered_text(const json_value& settle, std::string_view name,
                                  const json_value* item, template_renderer& render) {
  const auto* given = settle.find(name);
  if (given == nullptr) return std::string();
  if (given->is_string())
    return render.text(given->text(), item, template_renderer::escaping::none);
  const auto value = render.body(*given, item);
  if (!value) return value.error();
  return *value ? (**value).text() : std::string();
}

result<void> add_result(const json_value& settle, const json_value* item, template_renderer& render,
                        connectors::mapped_record& out) {
  late_result one;
  std::string outcome;
  for (const auto& [name, into] :
       {std::pair{"reference", &one.name}, std::pair{"outcome", &outcome},
        std::pair{"document", &one.document}, std::pair{"reason", &one.reason}}) {
    auto text = rendered_text(settle, name, item, render);
    // A booking has no reason, and a rejection no document.
    const bool is_optional = into == &one.document || into == &one.reason;
    if (!text && !(is_optional && text.error().code == "mapping.missing")) return text.error();
    if (text) *into = std::move(*text);
    if (into != &one.reason && into->size() > result_text_bytes_max)
      return error{"request.too_large",
                   std::string("the ") + name + " of settle has more than 4096 bytes"};
  }
  if (one.name.empty()) return error{"mapping.missing", "the reference of settle is empty"};
  if (!is_outcome(outcome))
    return error{"request.invalid", "the outcome of settle is \"" + outcome +
                                        "\", but must be booked, rejected or open"};
  if (outcome == "open") return {};
  bool is_cut = false;
  one.reason = connectors::kept_part(one.reason, result_text_bytes_max, is_cut);
  if (is_cut) one.reason += " [cut]";
  one.booked = outcome == "booked";
  out.results.push_back(std::move(one));
  return {};
}

}  // namespace

void check_settle(const std::string& at, const json_value& settle, std::vector<finding>& findings) {
  if (!settle.is_object())
    return findings.push_back({at, "must be an object with a reference and an outcome"});
  for (const auto& member : settle.members())
    if (std::ranges::count(settle_members, member.key) == 0)
      findings.push_back({at + '/' + member.key,
                          "is unknown; settle has reference, outcome, document, reason, each and "
                          "on_unknown"});
  for (const auto* name : {"reference", "outcome"})
    if (!settle.has(name)) findings.push_back({at + '/' + name, "is missing"});
  if (const auto* outcome = settle.find("outcome"); outcome != nullptr && outcome->is_string() &&
                                                    !is_outcome(outcome->text()) &&
                                                    outcome->text().find('{') == std::string::npos)
    findings.push_back({at + "/outcome", "must be booked, rejected or open, or yield one of them"});
  if (settle.has("each") && !settle.text("each").starts_with('/'))
    findings.push_back({at + "/each", "must be a pointer to a list"});
  if (const auto policy = settle.text("on_unknown");
      settle.has("on_unknown") && policy != "keep" && policy != "filter")
    findings.push_back({at + "/on_unknown", "must be keep or filter"});
}

result<void> add_late_results(const json_value& settle, record_scope& scope,
                              connectors::mapped_record& out) {
  out.skips_unknown_results = settle.text("on_unknown") == "filter";
  if (!settle.has("each")) return add_result(settle, nullptr, scope.render, out);
  const auto items = scope.items_at(settle.text("each"), nullptr);
  if (!items)
    return error{"mapping.not_a_list", "the record has no list at " + settle.text("each")};
  if (items->size() > connectors::record_commands_max)
    return error{"request.too_large", "The record has more than 10,000 results. Split it."};
  for (const auto* item : *items)
    if (auto added = add_result(settle, item, scope.render, out); !added) return added;
  return {};
}

}  // namespace millrace
