// The templates are built into the program, so that it needs no files beside it.
#include "nodes/setup/scaffold_files.hpp"

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <sstream>

namespace millrace::setup {
namespace {

std::string fill_template(std::string_view name, const scaffold_options& o) {
  static const std::map<std::string_view, std::string_view> templates{
#include "nodes/kind_templates.inc"
  };
  std::string dependency = "find_package(Millrace REQUIRED)";
  if (!o.git_url.empty())
    dependency = "include(FetchContent)\nFetchContent_Declare(Millrace GIT_REPOSITORY \"" +
                 o.git_url + "\" GIT_TAG \"" + o.git_tag +
                 "\")\nFetchContent_MakeAvailable(Millrace)";
  const std::map<std::string, std::string> values{{"@name@", o.name},
                                                  {"@collection@", o.collection},
                                                  {"@domain@", o.domain},
                                                  {"@dependency@", dependency}};
  std::string out(templates.at(name));
  for (const auto& [mark, value] : values)
    for (auto at = out.find(mark); at != std::string::npos; at = out.find(mark, at + value.size()))
      out.replace(at, mark.size(), value);
  return out;
}

void warn_unless_called(const std::filesystem::path& project, std::string_view cmake_function) {
  std::ostringstream text;
  text << std::ifstream(project).rdbuf();
  if (text.str().find(cmake_function) != std::string::npos) return;
  std::fprintf(stderr,
               "millrace: %s does not call %s, so it will not build the new files. Compare it "
               "with a project that this command writes into an empty directory.\n",
               project.c_str(), std::string(cmake_function).c_str());
}

}  // namespace

bool is_identifier(const std::string& name, char joint) {
  const auto allowed = std::string("abcdefghijklmnopqrstuvwxyz0123456789") + joint;
  return !name.empty() && name.size() <= 40 && name.front() >= 'a' && name.back() != joint &&
         name.find_first_not_of(allowed) == std::string::npos &&
         name.find(std::string(2, joint)) == std::string::npos;
}

result<std::vector<std::string>> write_scaffold(const scaffold_options& options,
                                                std::string_view cmake_function,
                                                std::map<std::string, std::string_view> templates) {
  if ((options.git_url + options.git_tag).find_first_of("\"\\$;\n") != std::string::npos)
    return error{
        "config.invalid",
        "--git and --git-tag cannot contain quotes, backslashes, '$', ';' or line breaks."};
  const std::filesystem::path root = options.directory;
  std::error_code ignored;
  if (!options.git_url.empty() || !exists(root / "CMakeLists.txt", ignored))
    templates.emplace("CMakeLists.txt", "project");
  for (const auto& file : templates)
    if (const auto path = root / file.first; exists(path, ignored))
      return error{"directory.refused", path.string() + " exists. Nothing was written."};
  std::vector<std::string> written;
  for (const auto& [relative, name] : templates) {
    const auto path = root / relative;
    create_directories(path.parent_path(), ignored);
    std::ofstream out(path);
    if (!(out << fill_template(name, options)).flush())
      return error{"disk.failed", "Cannot write " + path.string() + '.'};
    written.push_back(path.lexically_normal().string());
  }
  warn_unless_called(root / "CMakeLists.txt", cmake_function);
  return written;
}

}  // namespace millrace::setup
