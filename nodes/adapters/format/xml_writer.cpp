// libxml2's writer checks neither names nor characters, so this file does.
#include "nodes/adapters/format/xml_writer.hpp"

#include <libxml/parser.h>
#include <libxml/xmlwriter.h>

#include <algorithm>
#include <mutex>

#include "nodes/adapters/format/tree.hpp"
#include "nodes/adapters/kit/xml/xml_text.hpp"
#include "schemas/text.hpp"

namespace millrace::formats {
namespace {

constexpr std::string_view prefix_declaration = "@xmlns:";

const xmlChar* libxml_text(const std::string& text) {
  return reinterpret_cast<const xmlChar*>(text.c_str());
}

/// The size of the character at `at` if XML 1.0 forbids it, else 0.
std::size_t forbidden_size(std::string_view text, std::size_t at) {
  const auto c = static_cast<unsigned char>(text[at]);
  if (c < ' ') return c == '\t' || c == '\n' || c == '\r' ? 0 : 1;
  if (c != 0xEF) return 0;
  return text.substr(at, 3) == "\xEF\xBF\xBE" || text.substr(at, 3) == "\xEF\xBF\xBF" ? 3 : 0;
}

bool is_xml_text(std::string_view text) {
  for (std::size_t at = 0; at < text.size(); ++at)
    if (forbidden_size(text, at) != 0) return false;
  return is_utf8(text);
}

bool is_local_name(const std::string& name) {
  return is_xml_text(name) && xmlValidateNCName(libxml_text(name), 0) == 0;
}

result<std::string> text_for_xml(const json_value& value) {
  if (is_container(value)) return cannot_write("", "must be a single value");
  auto text = value.text();
  if (!is_xml_text(text)) return cannot_write("", "has a character that XML forbids");
  return text;
}

class element_writer {
 public:
  element_writer(const xml_style& style, std::size_t wrappers)
      : style_(style), wrappers_(wrappers) {
    static std::once_flag started;
    std::call_once(started, xmlInitParser);
    const auto append = [](void* to, const char* bytes, int size) {
      static_cast<std::string*>(to)->append(bytes, static_cast<std::size_t>(size));
      return size;
    };
    writer_.reset(xmlNewTextWriter(xmlOutputBufferCreateIO(append, nullptr, &out_, nullptr)));
    // Without a declared encoding, attributes would have references for all but ASCII.
    note(xmlTextWriterStartDocument(writer_.get(), nullptr, "UTF-8", nullptr));
    note(xmlTextWriterFlush(writer_.get()));
    out_ = style.declaration;
  }

  result<std::string> document(const json_value::member& root) {
    if (const auto written = elements(root, 0); !written) return written.error();
    note(xmlTextWriterFlush(writer_.get()));
    if (has_failed_) return cannot_write("", "cannot be written: there is not enough memory");
    return std::exchange(out_, {});
  }

 private:
  void note(int outcome) { has_failed_ = has_failed_ || outcome < 0; }

  void attribute(const std::string& name, const std::string& value) {
    note(xmlTextWriterWriteAttribute(writer_.get(), libxml_text(name), libxml_text(value)));
  }

  result<void> elements(const json_value::member& member, std::size_t depth) {
    const auto items = items_or_self(member.value);
    for (std::size_t i = 0; i < items.size(); ++i)
      if (const auto written = element(member.key, items[i], depth); !written)
        return within(
            step_to(member.key) + (member.value.is_array() ? '/' + std::to_string(i) : ""),
            written.error());
    return {};
  }

  result<void> element(const std::string& name, const json_value& value, std::size_t depth) {
    if (value.is_array()) return append_inner_list(name, value, depth);
    if (depth >= documents::xml_depth_max) return cannot_write("", "is nested deeper than 64");
    const auto outer_scope = scope_.size();
    if (auto opened = open(name, value, depth); !opened) return opened;
    if (!value.is_object())
      if (auto written = text(value); !written) return written;
    for (const auto& member : value.members()) {
      if (member.key == "#text") {
        if (const auto written = text(member.value); !written)
          return within("/#text", written.error());
      } else if (!member.key.starts_with('@')) {
        if (auto written = elements(member, depth + 1); !written) return written;
      }
    }
    note(xmlTextWriterEndElement(writer_.get()));
    scope_.resize(outer_scope);
    return {};
  }

  /// A template makes one with an "$each" beside other items.
  result<void> append_inner_list(const std::string& name, const json_value& list,
                                 std::size_t depth) {
    for (std::size_t i = 0; i < list.items().size(); ++i)
      if (const auto written = element(name, list.items()[i], depth); !written)
        return within('/' + std::to_string(i), written.error());
    return {};
  }

  result<void> text(const json_value& value) {
    const auto content = text_for_xml(value);
    if (!content) return content.error();
    if (!content->empty()) note(xmlTextWriterWriteString(writer_.get(), libxml_text(*content)));
    return {};
  }

  /// Writes the start tag.
  result<void> open(const std::string& name, const json_value& value, std::size_t depth) {
    bool uses_xsi = false;
    for (const auto& [key, given] : value.members()) {
      if (key.starts_with(prefix_declaration) && !given.text().empty())
        scope_.push_back(key.substr(prefix_declaration.size()));
      uses_xsi = uses_xsi || key.starts_with("@xsi:");
    }
    const bool takes_space = depth == wrappers_ && !style_.space.empty() && !value.has("@xmlns");
    const bool takes_prefix = takes_space && !style_.prefix.empty() && name.find(':') == name.npos;
    const auto tag = takes_prefix ? style_.prefix + ':' + name : name;
    note(xmlTextWriterStartElement(writer_.get(), libxml_text(tag)));
    if (takes_space && style_.prefix.empty()) attribute("xmlns", style_.space);
    if (depth == 0)
      for (const auto& [prefix, uri] : style_.prefixes) declare(prefix, uri);
    const auto* content = value.is_object() ? value.find("#text") : &value;
    const bool is_nil = content != nullptr && content->is_null() && !value.has("@xsi:nil");
    if (is_nil || uses_xsi) declare("xsi", "http://www.w3.org/2001/XMLSchema-instance");
    if (is_nil) attribute("xsi:nil", "true");
    if (auto named = check_name(name); !named) return named;
    for (const auto& [key, given] : value.members())
      if (key.starts_with('@') && !given.is_null())
        if (const auto written = own_attribute(key.substr(1), given); !written)
          return within(step_to(key), written.error());
    return {};
  }

  result<void> own_attribute(const std::string& name, const json_value& value) {
    const auto content = text_for_xml(value);
    if (!content) return content.error();
    if (name.starts_with(prefix_declaration.substr(1))) {
      if (!is_local_name(name.substr(name.find(':') + 1)) || content->empty())
        return cannot_write("", "must declare a prefix with a URI");
    } else if (auto named = check_name(name); !named) {
      return named;
    }
    attribute(name, *content);
    return {};
  }

  [[nodiscard]] bool is_declared(const std::string& prefix) const {
    return prefix == "xml" || std::ranges::find(scope_, prefix) != scope_.end();
  }

  void declare(const std::string& prefix, const std::string& uri) {
    if (is_declared(prefix)) return;
    scope_.push_back(prefix);
    attribute("xmlns:" + prefix, uri);
  }

  [[nodiscard]] result<void> check_name(const std::string& name) const {
    const auto colon = name.find(':');
    if (!is_local_name(colon == name.npos ? name : name.substr(colon + 1)))
      return cannot_write("", "has a name that XML does not allow");
    if (colon != name.npos && !is_declared(name.substr(0, colon)))
      return cannot_write("", "has a prefix that is not among the content's \"namespaces\"");
    return {};
  }

  const xml_style& style_;
  std::size_t wrappers_;
  std::vector<std::string> scope_;  // the declared prefixes
  std::string out_;                 // outlives the writer, which flushes when it is freed
  std::unique_ptr<xmlTextWriter, decltype(&xmlFreeTextWriter)> writer_{nullptr, xmlFreeTextWriter};
  bool has_failed_ = false;
};

}  // namespace

xml_style::xml_style(option_reader& options) : space(options.text("namespace")) {
  if (!is_xml_text(space)) options.refuse("/namespace", "must be a URI");
  const bool is_qualified = options.flag("qualified", true);
  for (const auto& [name, uri] : options.members("namespaces")) {
    if (!is_local_name(name) || name == "xml" || name == "xmlns" || !uri.is_string() ||
        uri.text().empty() || !is_xml_text(uri.text()))
      options.refuse("/namespaces" + step_to(name), "must be a prefix with its URI");
    prefixes.emplace_back(name, uri.text());
    if (!is_qualified && uri.text() == space) prefix = name;
  }
  if (!is_qualified && !space.empty() && prefix.empty()) {
    prefix = "tns";
    while (std::ranges::any_of(prefixes, [&](const auto& one) { return one.first == prefix; }))
      prefix += '_';
    prefixes.emplace_back(prefix, space);
  }
  const auto* encoding = options.find("encoding");
  if (options.flag("declaration", true))
    declaration = R"(<?xml version="1.0" encoding=")" +
                  (encoding != nullptr && !encoding->text().empty() ? encoding->text() : "UTF-8") +
                  "\"?>\n";
}

result<std::string> write_xml(const json_value& tree, const xml_style& style,
                              std::size_t wrappers) {
  if (tree.members().size() != 1 || tree.members().front().value.is_array())
    return cannot_write("", "must be an object with one member, which is the XML root");
  return element_writer(style, wrappers).document(tree.members().front());
}

std::string without_forbidden(std::string text) {
  const bool is_unicode = is_utf8(text);
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto size = !is_unicode && (text[at] & 0x80) != 0 ? 1 : forbidden_size(text, at);
    if (size != 0) text.replace(at, size, 1, ' ');
  }
  return text;
}

}  // namespace millrace::formats
