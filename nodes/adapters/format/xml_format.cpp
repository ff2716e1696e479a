// XML, whose tree has the root element as its only member.
#include "nodes/adapters/format/syntaxes.hpp"
#include "nodes/adapters/format/xml_reader.hpp"
#include "nodes/adapters/format/xml_writer.hpp"

namespace millrace::formats {
namespace {

class xml_format final : public format {
 public:
  explicit xml_format(option_reader& options) : style_(options), lists_(options.names("lists")) {}

  result<std::string> encode(const json_value& tree) const override {
    return write_xml(tree, style_);
  }

  result<json_value> decode(std::string_view text) const override {
    return read_xml_tree(text, lists_);
  }

  result<outside_paths> read_records(std::string_view text, const std::string& pointer,
                                     const record_handler& take) const override {
    return read_xml(text, {pointer, lists_}, take);
  }

  std::string_view name() const override { return "xml"; }
  std::string media_type() const override { return "application/xml"; }

 private:
  xml_style style_;
  std::vector<std::string> lists_;
};

}  // namespace

format_ptr xml_syntax(option_reader& options) { return std::make_shared<xml_format>(options); }

}  // namespace millrace::formats
