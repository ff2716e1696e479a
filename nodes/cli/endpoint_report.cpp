// Tables and details of endpoints.
// Text from other systems is printed without control characters.
#include "nodes/cli/endpoint_report.hpp"

#include <algorithm>

#include "nodes/cli/cluster_report.hpp"
#include "nodes/tables/output.hpp"

namespace millrace::cli {
namespace {

const json_value::array& array_member(const json_value& object, std::string_view key) {
  static const json_value::array empty;
  return object.has(key) ? object.find(key)->items() : empty;
}

std::string terminal_text(const json_value* value) {
  if (value == nullptr) return "-";
  const auto text = value->is_array() || value->is_object() ? value->dump() : value->text();
  return text.empty() ? "-" : tables::single_line(text);
}

}  // namespace

std::string item_table(const json_value& list, std::string_view member,
                       const std::vector<std::pair<std::string, std::string>>& layout) {
  std::vector<std::vector<std::string>> rows(1);
  for (const auto& column : layout) rows.back().push_back(column.first);
  for (const auto& item : array_member(list, member)) {
    rows.emplace_back();
    for (const auto& column : layout) rows.back().push_back(terminal_text(item.at(column.second)));
  }
  return aligned_columns(rows);
}

std::string endpoint_table(const json_value& list) {
  std::vector<std::pair<std::string, std::string>> layout{{"PLANT", "/plant"},
                                                          {"NAME", "/name"},
                                                          {"SYSTEM", "/system"},
                                                          {"CONNECTOR", "/connector"},
                                                          {"DIRECTION", "/direction"},
                                                          {"VERSION", "/version"},
                                                          {"RECEIVED", "/input/received"},
                                                          {"REJECTED", "/input/rejected"},
                                                          {"QUEUED", "/output/waiting"},
                                                          {"BREAKER", "/output/breaker"}};
  if (std::ranges::any_of(array_member(list, "items"),
                          [](const auto& one) { return one.has("feed"); }))
    layout.insert(layout.end(), {{"CAUGHT_UP", "/feed/caught_up"}, {"LAG_MS", "/feed/lag_ms"}});
  auto out = item_table(list, "items", layout);
  for (const auto& line : endpoint_findings(list)) out += line + '\n';
  for (const auto& site : array_member(list, "missing"))
    out += site.text() + " is unavailable, so its endpoints are not listed\n";
  return out;
}

std::string endpoint_details(const json_value& endpoint) {
  std::string out;
  for (const auto& [key, value] : endpoint.members()) {
    if (key == "files" || key == "problems" || key == "warnings") continue;
    out += key + (value.is_object() ? ":" : ": " + terminal_text(&value)) + '\n';
    for (const auto& inner : value.members()) {
      const auto* file = key == "settings" ? endpoint.at("/files/" + inner.key) : nullptr;
      out += "  " + inner.key + ": " + terminal_text(file != nullptr ? file : &inner.value) + '\n';
    }
  }
  for (const auto& problem : array_member(endpoint, "problems"))
    out += "problem: " + terminal_text(&problem) + '\n';
  for (const auto& warning : array_member(endpoint, "warnings"))
    out += "warning: mapping " + terminal_text(warning.find("pointer")) + ": " +
           terminal_text(warning.find("detail")) + '\n';
  return out;
}

std::vector<std::string> endpoint_findings(const json_value& list) {
  std::vector<std::string> out;
  for (const auto& item : array_member(list, "items"))
    for (const auto& problem : array_member(item, "problems"))
      out.push_back(item.text("plant") + ", endpoint " + item.text("name") + ": " +
                    terminal_text(&problem));
  for (const auto& problem : array_member(list, "problems")) out.push_back(problem.text());
  return out;
}

}  // namespace millrace::cli
