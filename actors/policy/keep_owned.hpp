// A definition of master data by a system that does not own all of its fields: what it may not
// write stays as it is, and must not be said otherwise. The same for every kind whose fields have
// owners.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "actors/policy/ownership.hpp"

namespace millrace::actors {

/// A field of a definition, and how it goes from one to another.
template <class CommandT>
struct definition_field {
  std::string_view name;
  void (*take)(CommandT& to, const CommandT& from);
};

/// The refusal of a write of that field by who does not own it; nullopt when they may.
template <class Schema>
[[nodiscard]] std::optional<decision<Schema>> foreign_write(context& ctx, std::string_view field) {
  const auto owned = std::string(Schema::name) + '.' + std::string(field);
  if (may_write(ctx, owned)) return std::nullopt;
  std::string what(Schema::name);
  for (auto& letter : what)
    if (letter == '_') letter = ' ';
  return decision<Schema>::refuse_with(
      "command.not_owner", "The field " + std::string(field) + " of a " + what + " belongs to " +
                               EnumNameSystem(owner_of(ctx, owned)) + " here.");
}

/// Sets in `c` what the caller does not own to what there is (`is`). The refusal when it says
/// something else.
template <class Schema, class CommandT, class Fields>
[[nodiscard]] std::optional<decision<Schema>> keep_owned(context& ctx, const Fields& fields,
                                                         const CommandT& is, CommandT& c) {
  const auto only = [](const auto& of, const CommandT& from) {
    CommandT alone;
    of.take(alone, from);
    return pack_table(alone);
  };
  const CommandT unsaid;
  for (const definition_field<CommandT>& one : fields) {
    auto no = foreign_write<Schema>(ctx, one.name);
    if (!no) continue;
    const auto said = only(one, c);
    if (said != only(one, unsaid) && said != only(one, is)) return no;
    one.take(c, is);
  }
  return std::nullopt;
}

}  // namespace millrace::actors
