// The delivery rules of a validated mapping file: which one decides, and the request that it makes.
// docs/reference/mappings.md has the grammar.
#pragma once

#include <span>

#include "nodes/adapters/mapping/mapping_template.hpp"

namespace millrace {

/// The "error" of a mapping that names none. It stands for `success` or `ok` being false.
inline constexpr std::string_view success_flag = "(success)";
/// Where a mapping has the condition for a response which says that nothing was found.
inline constexpr std::string_view not_found_pointer = "/defaults/not_found";

/// The rules for one delivery type, which the file gives as one rule or as a list.
[[nodiscard]] std::span<const json_value> rules_in(const json_value& entry);

/// True if there is no condition.
[[nodiscard]] result<bool> meets_condition(template_renderer& render, const json_value* when);

/// Whether a rule or request reads the value at `pointer`, a part of it, or something that contains
/// it. Lua counts if it names each step of the pointer as a member. The lookup does not count.
[[nodiscard]] bool reads_pointer(const json_value& file, const json_value& rule,
                                 std::string_view pointer);
/// Whether the rule's requests say which hold they concern.
[[nodiscard]] bool names_hold(const json_value& file, const json_value& rule);

/// Takes the plant and the reference from the envelope, unless they are given.
[[nodiscard]] mapping_context context_for(const json_value& envelope, mapping_context given);

struct chosen_rule {
  const json_value* node = nullptr;  // in the file
  /// A lift that does not name its hold ends all holds in the system: those on the lot,
  /// or on the part that it passes on.
  enum class extent : std::uint8_t { own_hold, part, lot } frees = extent::own_hold;
};

/// The first rule that fits the envelope, which `render` reads. Errors: mapping.no_delivery,
/// mapping.ignored, and those of a condition.
[[nodiscard]] result<chosen_rule> choose_rule(const json_value& file, const json_value& envelope,
                                              template_renderer& render);

/// A GET, or a POST if `lookup` has a "body". Its method is empty if `lookup` is null.
[[nodiscard]] result<lookup_request> render_lookup(template_renderer& render,
                                                   const json_value& lookup);
/// `node` is a rule with one request, or an entry of the "requests" of `rule`. `render` reads
/// `message`. Secrets and tokens are hidden in the result, as request_details.hpp describes.
[[nodiscard]] result<mapped_request> render_request(const json_value& file, const json_value& node,
                                                    const json_value& message,
                                                    template_renderer& render,
                                                    const json_value* item = nullptr,
                                                    const json_value* rule = nullptr);

/// True if a rule has "requests".
[[nodiscard]] bool has_request_lists(const json_value& file);
/// True if versions before feature level 6 cannot load the file.
[[nodiscard]] bool needs_level_6(const json_value& file);

}  // namespace millrace
