// Renders the templates of a validated mapping file, for both directions.
// docs/reference/mappings.md has the grammar.
#pragma once

#include <map>
#include <optional>
#include <unordered_set>

#include "nodes/adapters/kit/value_reader.hpp"
#include "nodes/adapters/mapping.hpp"
#include "nodes/adapters/mapping/mapping_script.hpp"

namespace millrace {

struct pattern_part {
  std::string text;
  bool pointer = false;
};
/// The parts of "a{/p}b". Nothing when a brace is not closed around a pointer.
[[nodiscard]] std::optional<std::vector<pattern_part>> pattern_parts(std::string_view pattern);
/// A JSON pointer into the message, or with a leading '@' into the current item.
[[nodiscard]] bool is_template_pointer(std::string_view pointer);
/// The name that the last step of a pointer stands for, and the step for a name.
[[nodiscard]] std::string member_name(std::string_view pointer);
[[nodiscard]] std::string pointer_step(std::string_view name);
/// The key of an object that starts with '$'; empty if there is none.
[[nodiscard]] std::string_view template_directive(const json_value& node);
/// A number without its leading zeros. In any other text, they are significant and stay.
[[nodiscard]] std::string without_padding(std::string text);
/// True if `text` contains a reference of Millrace's, in its long or short form.
[[nodiscard]] bool has_own_reference(std::string_view text);

/// What templates read from outside the message, and what neither Lua nor an error may show.
struct private_values {
  json_value secrets;  // an object by name, for "$secret" and /millrace/secrets/NAME
  json_value login;    // {"token": ..., "response": ...}, for /login/...

  /// Renders each such value as `hidden_value`, for a preview or a log.
  [[nodiscard]] static const private_values& hidden();
};
inline constexpr std::string_view hidden_value = "[hidden]";

/// Renders templates for one message. All errors have a code in `mapping.*`.
class template_renderer {
 public:
  enum class escaping : std::uint8_t { none, url, slack };
  using rendered = result<std::optional<json_value>>;  // nullopt = left out

  /// The arguments outlive the renderer. `sender` is given for an inbound record: "" then counts as
  /// a missing value, and the names of members match like those of columns.
  template_renderer(const json_value& file, const json_value& message, mapping_context context,
                    const connectors::value_reader* sender = nullptr);

  /// `values` outlives the renderer. Without this call, a template finds no secret and no logon.
  /// /login is diverted from the message only if the file has a "login".
  void use_private(const private_values& values) { private_ = &values; }
  /// Makes `value` readable at /millrace/NAME, also for Lua. Call it before rendering.
  void add_context(std::string_view name, json_value value);

  [[nodiscard]] result<std::string> text(const std::string& pattern, const json_value* item,
                                         escaping how);
  [[nodiscard]] rendered body(const json_value& node, const json_value* item);
  /// The value at a pointer, which then counts as read. Of an XML element, that is its text.
  [[nodiscard]] const json_value* look(std::string_view pointer, const json_value* item);
  /// What is at a pointer, without reading it.
  [[nodiscard]] const json_value* find(std::string_view pointer, const json_value* item);
  [[nodiscard]] bool was_read(const json_value& value) const { return read_.contains(&value); }
  [[nodiscard]] const std::string& time_zone() const { return context_.time_zone; }
  [[nodiscard]] const json_value& file() const { return file_; }
  [[nodiscard]] const json_value& message() const { return message_; }
  [[nodiscard]] const mapping_context& context() const { return context_; }
  /// How often templates have read a secret or a value of the logon.
  [[nodiscard]] std::size_t private_reads() const { return private_reads_; }

 private:
  const json_value& context_values();
  [[nodiscard]] bool is_private(std::string_view pointer) const;
  const json_value* find_private(std::string_view pointer);
  rendered directive(std::string_view what, const json_value& node, const json_value* item);
  rendered from(const json_value& node, const json_value* item);
  rendered encoded(const json_value& node, const json_value* item);
  rendered scripted(const json_value& node, const json_value* item);
  rendered shaped(const json_value& node, json_value value, const std::string& origin) const;
  rendered each(const json_value& node, const json_value* item);
  rendered object(const json_value& node, const json_value* item);
  rendered array(const json_value& node, const json_value* item);

  const json_value& file_;
  const json_value& message_;
  mapping_context context_;
  const connectors::value_reader* sender_;
  const private_values* private_ = nullptr;
  std::size_t private_reads_ = 0;
  bool in_private_list_ = false;  // the current item is a part of the logon's response
  std::unordered_set<const json_value*> read_;
  json_value context_values_;  // made on first use, as is the script
  std::optional<mapping_script> script_;
  std::map<std::string, const json_value*, std::less<>> found_;  // in the message, by pointer
};

}  // namespace millrace
