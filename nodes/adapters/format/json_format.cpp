// JSON, whose tree is the document itself.
#include "nodes/adapters/format/syntaxes.hpp"
#include "nodes/adapters/format/tree.hpp"
#include "nodes/adapters/kit/envelopes.hpp"
#include "nodes/common/json_input.hpp"
#include "schemas/text.hpp"

namespace millrace::formats {
namespace {

error unreadable_json(const error& cause) {
  if (cause.code == "request.too_large") return cause;
  return {"document.invalid", "The JSON cannot be read: " + cause.detail};
}

bool starts_container(std::string_view text) {
  const auto first = text.find_first_not_of(" \t\r\n");
  return first != text.npos && (text[first] == '{' || text[first] == '[');
}

class json_format final : public format {
 public:
  result<std::string> encode(const json_value& tree) const override { return tree.dump(); }

  result<json_value> decode(std::string_view text) const override {
    if (!starts_container(text)) {
      if (trim_blanks(text).empty()) return error{"document.incomplete", "The message is empty."};
      // The parser reads only objects and lists, but a response may be a bare number or string.
      const auto list = parse_json_input('[' + std::string(text) + ']');
      if (list && list->items().size() == 1) return list->items().front();
    }
    auto tree = parse_json_input(text);
    if (!tree) return unreadable_json(tree.error());
    return tree;
  }

  result<outside_paths> read_records(std::string_view text, const std::string& pointer,
                                     const record_handler& take) const override {
    if (!starts_container(text)) return format::read_records(text, pointer, take);
    result<void> taken;
    const auto rest = read_json_records(
        text, pointer, [&](json_value record) { return taken = take(std::move(record), 0); });
    if (!taken) return taken.error();
    if (!rest) return unreadable_json(rest.error());
    if (rest->is_array()) return outside_paths();
    // What is left at the pointer is one record, or a list whose name is spelled differently.
    const auto* found = similar_at(*rest, pointer);
    if (found == nullptr) return no_records_at(pointer);
    if (found->is_array() && found->items().empty()) connectors::note_envelope(*rest);
    if (!found->is_null())
      for (const auto& record : items_or_self(*found))
        if (taken = take(record, 0); !taken) return taken.error();
    return paths_beside(*rest, pointer);
  }

  std::string_view name() const override { return "json"; }
  std::string media_type() const override { return "application/json"; }
};

}  // namespace

format_ptr json_syntax(option_reader& /*options*/) { return std::make_shared<json_format>(); }

}  // namespace millrace::formats
