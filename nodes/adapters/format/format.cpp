// The table of formats.
#include "nodes/adapters/format/format.hpp"

#include <algorithm>
#include <array>
#include <list>

#include "nodes/adapters/format/bytes.hpp"
#include "nodes/adapters/format/syntaxes.hpp"
#include "nodes/adapters/format/tree.hpp"

namespace millrace::formats {
namespace {

constexpr std::size_t kept_formats_max = 32;

struct format_entry {
  std::string_view name;
  format_ptr (*syntax)(option_reader&);
};

constexpr std::array format_table{
    format_entry{"json", json_syntax}, format_entry{"xml", xml_syntax},
    format_entry{"soap", soap_syntax}, format_entry{"soap12", soap12_syntax},
    format_entry{"csv", csv_syntax},   format_entry{"fixed", fixed_syntax},
    format_entry{"form", form_syntax}, format_entry{"text", text_syntax}};

json_value as_options(json_value content) {
  if (content.is_object()) return content;
  if (content.text() == "base64") return json_value().set("format", "text").set("base64", true);
  return json_value().set("format", std::move(content));
}

format_ptr build_format(const json_value& content, const std::string& at,
                        std::vector<finding>& findings) {
  const auto node = as_options(content);
  option_reader options(node, at, findings);
  const auto* given = options.find("format");
  const auto name = given != nullptr ? given->text() : "";
  std::string names;
  for (const auto& entry : format_table) {
    names.append(names.empty() ? "" : ", ").append(entry.name);
    if (entry.name != name) continue;
    auto out = with_bytes(entry.syntax(options), options);
    options.refuse_others(name);
    return out;
  }
  options.refuse(content.is_object() ? "/format" : "", "must be one of " + names);
  return nullptr;
}

}  // namespace

result<outside_paths> format::read_records(std::string_view bytes, const std::string& pointer,
                                           const record_handler& take) const {
  const auto tree = decode(bytes);
  if (!tree) return tree.error();
  const auto* found = similar_at(*tree, pointer);
  if (found == nullptr) return no_records_at(pointer);
  for (const auto& record : items_or_self(*found))
    if (const auto taken = take(record, 0); !taken) return taken.error();
  return paths_beside(*tree, pointer);
}

result<format_ptr> format_of(const json_value& content) {
  thread_local std::list<std::pair<json_value, format_ptr>> kept;  // the most recent first
  const auto known =
      std::ranges::find_if(kept, [&](const auto& one) { return one.first == content; });
  if (known != kept.end()) {
    kept.splice(kept.begin(), kept, known);
    return known->second;
  }
  std::vector<finding> findings;
  auto built = build_format(content, "", findings);
  if (!findings.empty())
    return error{"config.invalid", "content" + findings[0].pointer + ' ' + findings[0].detail,
                 findings};
  kept.emplace_front(content, built);
  if (kept.size() > kept_formats_max) kept.pop_back();
  return built;
}

json_value with_shorthand(json_value content, const json_value& node) {
  const auto name = content.is_object() ? content.text("format") : content.text();
  const bool is_soap = name.starts_with("soap");
  if (const auto* space = node.find("namespace"); space != nullptr && (is_soap || name == "xml"))
    content = as_options(content).set("namespace", *space);
  if (const auto* action = node.find("action"); action != nullptr && is_soap)
    content = as_options(content).set("action", *action);
  return content;
}

void check_content(const std::string& at, const json_value& content,
                   std::vector<finding>& findings) {
  build_format(content, at, findings);
}

}  // namespace millrace::formats
