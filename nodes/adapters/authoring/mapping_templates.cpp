// nodes/CMakeLists.txt turns the files into the initializers that are included here.
#include "nodes/adapters/authoring/mapping_templates.hpp"

#include <map>
#include <string>

namespace millrace::authoring {
namespace {

const std::map<std::string_view, std::string_view>& shipped_templates() {
  static const std::map<std::string_view, std::string_view> all{
#include "nodes/mapping_templates.inc"
  };
  return all;
}

}  // namespace

result<std::string_view> mapping_template_text(std::string_view name) {
  const auto& all = shipped_templates();
  if (const auto found = all.find(name); found != all.end()) return found->second;
  std::string names;
  for (const auto& one : all) names.append(names.empty() ? "" : ", ").append(one.first);
  return error{"request.invalid",
               "There is no template " + std::string(name) + ". These exist: " + names + '.'};
}

json_value::array list_mapping_templates() {
  json_value::array out;
  for (const auto& [name, text] : shipped_templates()) {
    const auto file = json_value::parse(text);
    const auto description = file ? file->text("description") : file.error().detail;
    out.push_back(json_value::make_object(
        {{"name", std::string(name)}, {"summary", description.substr(0, description.find(". "))}}));
  }
  return out;
}

}  // namespace millrace::authoring
