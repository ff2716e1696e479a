// layer: nodes
// A format's options on the first line, and then a message or a tree. What is read is Unicode, and
// what is written can be read again.
#include "nodes/adapters/format/format.hpp"
#include "schemas/text.hpp"
#include "tests/fuzz/fuzz.hpp"

namespace millrace::fuzz {
namespace {

void check_writing(const formats::format& format, const json_value& tree, bool is_unicode) {
  const auto bytes = format.encode(tree);
  if (!bytes) return expect(bytes.error().code == "mapping.bad_value", "a value's error");
  // The readers of lines and JSON refuse some that are well-formed, such as a blank header.
  const bool is_markup = format.name() == "xml" || format.name() == "form";
  if (is_markup && is_unicode) expect(format.decode(*bytes).has_value(), "a well-formed message");
}

}  // namespace

void fuzz(std::string_view input) {
  const auto content = json_value::parse(line(input));
  if (!content) return;
  const auto built = formats::format_of(*content);
  if (!built) return expect(!built.error().findings.empty(), "the wrong option is named");
  const auto& format = **built;
  const bool is_unicode = !content->has("encoding");
  if (const auto tree = json_value::parse(input)) check_writing(format, *tree, is_unicode);
  if (const auto fault = format.encode_fault({true, std::string(input)}); fault && is_unicode) {
    const auto tree = format.decode(*fault);
    expect(tree && format.fault_in(*tree), "any reason makes a fault");
  }
  (void)format.read_records(input, "/a/b", [](const json_value& record, std::size_t) {
    expect(is_utf8(record.dump()), "a record is UTF-8");
    return result<void>();
  });
  const auto tree = format.decode(input);
  if (!tree) {
    const auto& [code, detail, findings] = tree.error();
    expect(code.starts_with("document.") || code == "request.too_large", "a document's error");
    return expect(is_utf8(detail), "an error is UTF-8");
  }
  expect(is_utf8(tree->dump()), "a tree is UTF-8");
  (void)format.fault_in(*tree);
  check_writing(format, *tree, is_unicode);
}

}  // namespace millrace::fuzz
