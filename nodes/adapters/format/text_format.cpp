// Plain text, whose tree is one string. A list is written as lines.
#include "nodes/adapters/format/lines.hpp"
#include "nodes/adapters/format/syntaxes.hpp"
#include "nodes/adapters/format/tree.hpp"

namespace millrace::formats {
namespace {

class text_format final : public format {
 public:
  explicit text_format(option_reader& options) : ends_(options) {}

  result<std::string> encode(const json_value& tree) const override {
    if (!is_container(tree)) return tree.text();
    std::string out;
    const auto written =
        for_each_line(tree, is_no_list, [&](const json_value& line) -> result<void> {
          if (line.is_object()) return cannot_write("", "is an object, but must be a text");
          const auto text = line.text();
          if (text.find_first_of("\r\n") != std::string::npos)
            return cannot_write("", "has a line break, but must be one line");
          ends_.end_line(out += text);
          return {};
        });
    if (!written) return written.error();
    return ends_.finish(std::move(out));
  }

  result<json_value> decode(std::string_view text) const override { return json_value(text); }
  std::string_view name() const override { return "text"; }
  std::string media_type() const override { return "text/plain"; }

 private:
  line_ends ends_;
};

}  // namespace

format_ptr text_syntax(option_reader& options) { return std::make_shared<text_format>(options); }

}  // namespace millrace::formats
