// The reader for XML formats: splits a file into documents and hands each to its format's reader.
// The idoc, b2mml, epcis and documents connectors differ only in their format.
#pragma once

#include <functional>

#include "nodes/adapters/kit/files/xml_unread.hpp"

namespace millrace::connectors {
class message_reader;
}

namespace millrace::documents {

/// Another way to write a format's documents, such as a flat file. A record keeps its notation, and
/// becomes XML when it is read. Errors: document.invalid, document.incomplete.
struct notation {
  bool (*matches)(std::string_view text);
  /// A fragment without a line is named by its ordinal.
  result<std::vector<xml_fragment>> (*split)(std::string_view text);
  std::function<result<std::string>(const xml_fragment&)> to_xml;
};

struct xml_format {
  std::string_view expected;  // for messages: "an IDoc"
  document_test is_document;
  /// The deduplication key. `ordinal` is that of the `xml_fragment`.
  std::string (*key_of)(element document, std::size_t ordinal);
  void (*translate)(translation& t, element document);
  /// For a part that `translate` did not read.
  part_rank (*rank_of)(element document, element part) = nullptr;
  /// Checks the format's own settings, and gives its notations. Error: config.invalid.
  result<std::vector<notation>> (*open)(const connectors::setting_values&) = nullptr;
  /// For a tree without a document: the same content in the usual layout, or "".
  std::string (*rearrange)(element root) = nullptr;
  /// For documents that refer to each other. Each record's `format` is first set by
  /// `references_of`; `relate` replaces it with a hint for `translate`.
  std::string (*references_of)(element document) = nullptr;
  void (*relate)(std::span<connectors::input_record> records) = nullptr;
};

/// The settings that every XML format reads, those of the drop folder included.
[[nodiscard]] std::vector<connectors::setting> xml_input_settings();

/// Error: config.invalid.
[[nodiscard]] result<std::unique_ptr<connectors::message_reader>> open_xml_reader(
    const connectors::endpoint_context& endpoint, const xml_format& format);

/// For released programs only. That reader over a drop folder.
[[nodiscard]] result<std::unique_ptr<connectors::input>> open_xml_input(
    const connectors::endpoint_context& endpoint, const xml_format& format);

}  // namespace millrace::documents
