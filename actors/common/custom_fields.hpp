// A plant's own fields: how a command changes them, and how the search learns of that.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/platform/field_index_kind.hpp"

namespace millrace::actors {

using field_list = std::vector<CustomFieldT>;

inline constexpr std::string_view field_index_id = "all";
/// The search takes no longer text.
inline constexpr std::size_t indexed_value_bytes_max = 120;

/// `now` with the given fields set or removed, in the order of their names.
/// Errors: request.invalid, and command.unknown below feature level 5.
[[nodiscard]] result<field_list> with_fields(const field_list& now, const field_list& given,
                                             const context& ctx);
[[nodiscard]] bool are_same_fields(const field_list& a, const field_list& b);
/// Nothing if the index stays as it is.
[[nodiscard]] std::optional<millrace::field_index::NoteT> index_note(const field_list& before,
                                                                     const field_list& after);

template <class Schema>
void index_fields(decision<Schema>& d, const field_list& before, const field_list& after,
                  const context& ctx) {
  auto note = index_note(before, after);
  if (!note) return;
  note->kind = Schema::name;
  note->id = ctx.id();
  d.template tell<millrace::field_index::schema>(field_index_id, *note);
}

/// The decision of `decide`, followed by a `FieldsSet` if it takes effect and changes a field.
template <class FieldsSet, class Decide>
[[nodiscard]] auto with_fields_set(const field_list& now, const field_list& given,
                                   const context& ctx, Decide decide) -> decltype(decide()) {
  if (given.empty()) return decide();
  auto next = with_fields(now, given, ctx);
  if (!next) return decltype(decide())::refuse_with(next.error().code, next.error().detail);
  auto d = decide();
  const bool takes_effect =
      d.outcome == engine::Outcome::accepted || d.outcome == engine::Outcome::pending;
  if (!takes_effect || are_same_fields(now, *next)) return d;
  index_fields(d, now, *next, ctx);
  FieldsSet event;
  event.custom_fields = *std::move(next);
  d.emit(std::move(event));
  return d;
}

}  // namespace millrace::actors
