// Checks the kind's name, and chooses its files.
#include "nodes/setup/kind_scaffold.hpp"

#include <algorithm>

#include "nodes/setup/scaffold_files.hpp"
#include "schemas/model.hpp"

namespace millrace::setup {
namespace {

/// A kind's name becomes a namespace inside `millrace`, so it cannot be a C++ keyword or a name
/// that a kind's sources already use.
constexpr std::string_view reserved_names =
    " and asm auto bool break case catch char class concept const continue default delete do "
    "double else enum explicit export extern false float for friend goto if inline int linux long "
    "mutable namespace new not operator or private protected public register requires return short "
    "signed static struct switch template this throw true try union unix unsigned using virtual "
    "void volatile while xor"
    " actors address answer boost bytes caller check common context continuation custom_kind "
    "custom_kinds decide decided decimal decision delivered engine envelope error evolution evolve "
    "finding flatbuffers given input journal kind millrace packed peer principal reflection result "
    "route schema std stream testing timestamp unpacked ";
/// Paths below /v1/plants/{plant} that belong to no kind.
constexpr std::string_view reserved_collections = " commands documents endpoints stock ";

bool is_listed(std::string_view list, const std::string& word) {
  return list.find(' ' + word + ' ') != std::string_view::npos;
}

std::string default_collection(std::string name) {
  std::ranges::replace(name, '_', '-');
  for (const auto* ending : {"s", "x", "z", "ch", "sh"})
    if (name.ends_with(ending)) return name + "es";
  if (name.size() > 1 && name.back() == 'y' && name.find_last_of("aeiou") != name.size() - 2)
    return name.substr(0, name.size() - 1) + "ies";
  return name + 's';
}

/// Empty if the options are valid.
std::string scaffold_problem(const scaffold_options& o) {
  const auto& model = schema_model::built_in();
  if (!is_identifier(o.name, '_'))
    return "A kind's name is up to 40 characters of lower-case words joined by '_', such as "
           "tool_set.";
  if (model.kind(o.name) != nullptr || is_listed(reserved_names, o.name))
    return "The name " + o.name + " is already used by Millrace or C++. Choose another.";
  if (!is_identifier(o.collection, '-'))
    return "--collection takes up to 40 characters of lower-case words joined by '-'.";
  if (is_listed(reserved_collections, o.collection) ||
      std::ranges::count(model.kinds(), o.collection, &kind_model::collection) != 0)
    return "The API already has a path named " + o.collection +
           ". Choose another with --collection.";
  return {};
}

}  // namespace

result<std::vector<std::string>> scaffold_kind(scaffold_options options) {
  if (options.collection.empty()) options.collection = default_collection(options.name);
  if (auto problem = scaffold_problem(options); !problem.empty())
    return error{"config.invalid", std::move(problem)};
  const auto& name = options.name;
  return write_scaffold(options, "millrace_add_kinds",
                        {{"schemas/" + options.domain + '/' + name + ".fbs", "schema"},
                         {"actors/" + name + ".hpp", "header"},
                         {"actors/" + name + ".cpp", "source"},
                         {"tests/" + name + "_test.cpp", "test"}});
}

}  // namespace millrace::setup
