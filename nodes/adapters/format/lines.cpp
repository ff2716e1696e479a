#include "nodes/adapters/format/lines.hpp"

#include "nodes/adapters/format/tree.hpp"

namespace millrace::formats {

result<void> for_each_line(const json_value& tree, bool (*is_line)(const json_value&),
                           const std::function<result<void>(const json_value&)>& write) {
  if (is_line(tree)) return write(tree);
  for (std::size_t i = 0; i < tree.items().size(); ++i)
    if (const auto written = for_each_line(tree.items()[i], is_line, write); !written)
      return within('/' + std::to_string(i), written.error());
  return {};
}

}  // namespace millrace::formats
