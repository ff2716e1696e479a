// Reads the page size. As with every rule, the plant's value wins over the node's configuration.
#include "actors/common/paging.hpp"

#include <charconv>

#include "schemas/platform/plant_kind.hpp"

namespace millrace::actors {

std::size_t page_size(context& ctx) {
  constexpr std::string_view name = "work.page_size";
  auto text = ctx.rule(name, {});
  if (const auto* site = ctx.look_up_state<millrace::plant::schema>(ctx.plant()))
    for (const auto& rule : site->rules)
      if (rule.name == name) text = rule.value;
  std::size_t size = 200;
  std::from_chars(text.data(), text.data() + text.size(), size);
  return std::clamp<std::size_t>(size, 2, 1'000);
}

page_range range_at(context& ctx, std::size_t total, std::string_view cursor) {
  std::size_t begin = 0;
  std::from_chars(cursor.data(), cursor.data() + cursor.size(), begin);
  begin = std::min(begin, total);
  const auto end = std::min(total, begin + page_size(ctx));
  return {begin, end, end < total};
}

}  // namespace millrace::actors
