// application/x-www-form-urlencoded (URL Standard, section 5). A list repeats its name.
#include <algorithm>

#include "nodes/adapters/format/syntaxes.hpp"
#include "nodes/adapters/format/tree.hpp"
#include "nodes/http/http_client.hpp"
#include "schemas/text.hpp"

namespace millrace::formats {
namespace {

std::string form_text(std::string_view escaped) {
  std::string text(escaped);
  std::ranges::replace(text, '+', ' ');
  return percent_decode(text);
}

class form_format final : public format {
 public:
  result<std::string> encode(const json_value& tree) const override {
    if (!tree.is_object()) return cannot_write("", "must be an object of the form's fields");
    std::string out;
    for (const auto& [key, values] : tree.members())
      for (const auto& value : items_or_self(values)) {
        if (is_container(value))
          return cannot_write(step_to(key),
                              "must be a single value or a list of them; use \"$encode\" for a "
                              "document in a field");
        if (value.is_null()) continue;
        if (!out.empty()) out += '&';
        out += percent_encode(key) + '=' + percent_encode(value.text());
      }
    return out;
  }

  result<json_value> decode(std::string_view text) const override {
    text = text.substr(0, text.find_last_not_of("\r\n") + 1);
    repeating_members fields;
    for (std::size_t at = 0, count = 1; at < text.size();) {
      const auto field = text.substr(at, text.find('&', at) - at);
      const auto column = at + 1;
      at += field.size() + 1;
      if (field.empty()) continue;
      if (auto fits = check_value_count(++count); !fits) return fits.error();
      const auto equals = field.find('=');
      const auto key = form_text(field.substr(0, equals));
      const auto value = equals == field.npos ? "" : form_text(field.substr(equals + 1));
      if (!is_utf8(key) || !is_utf8(value))
        return cannot_read(1, "the field at column " + std::to_string(column) + " is not UTF-8");
      fields.add(key, to_nfc(value));
    }
    return json_value(std::move(fields).take());
  }

  std::string_view name() const override { return "form"; }
  std::string media_type() const override { return "application/x-www-form-urlencoded"; }
};

}  // namespace

format_ptr form_syntax(option_reader& /*options*/) { return std::make_shared<form_format>(); }

}  // namespace millrace::formats
