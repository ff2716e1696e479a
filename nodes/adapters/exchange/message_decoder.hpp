// The one step from the bytes of a message to records, and from a record to the tree that a mapping
// reads. Only one record at a time is held as a tree.
#pragma once

#include "nodes/adapters/exchange/csv_records.hpp"
#include "nodes/adapters/format/format.hpp"

namespace millrace::exchange {

/// How a connector reads a message if its mapping names no format.
enum class usual_format : std::uint8_t {
  detected,      // as the setting `format` says: a table, JSON, JSON Lines or XML
  json_records,  // JSON with a list of records, or with one
  json_document  // JSON that is one record
};

/// The format of a record that is the JSON tree of an XML element.
inline constexpr std::string_view xml_record_format = "xml";

/// A content of the mapping's "inbound" with the namespace beside it, else its own, else that of
/// "defaults".
[[nodiscard]] json_value with_inbound_shorthand(const json_value& file, json_value content);
/// The "content" of a mapping's inbound messages, with its options; null if it names none.
[[nodiscard]] json_value inbound_content(const json_value& file, usual_format usual);

/// Strings trimmed and in NFC, like the cells of a table.
[[nodiscard]] json_value with_clean_text(const json_value& value);

struct decoded_record {
  json_value tree;
  record_form form = {};
  std::vector<connectors::unread_part> outside = {};  // parts of its message that are in no record
};

/// Immutable.
class message_decoder {
 public:
  /// Error: config.invalid.
  [[nodiscard]] static result<message_decoder> open(std::shared_ptr<const inbound_mapping> rules,
                                                    const connectors::setting_values& settings,
                                                    usual_format usual);

  /// Passes each record to `take`, with its place such as "line 3" as its source; a record that is
  /// the whole message may have none. Returns the lines to append to the format of every record.
  /// An error names its place, and voids the records that were passed on.
  [[nodiscard]] result<std::string> split(const std::string& body,
                                          const documents::row_handler& take) const;
  /// False for a whole message that `split` has refused.
  [[nodiscard]] bool is_record(const connectors::input_record& record) const;
  /// An error is the reason to reject the record.
  [[nodiscard]] result<decoded_record> decode(const connectors::input_record& record,
                                              std::string_view time_zone) const;
  /// True if `decode` leaves the strings of a tree from `split` as they are, and does not pass it
  /// through `with_clean_text`.
  [[nodiscard]] bool keeps_text() const { return !format_ && !is_file_; }
  /// False if the content of a file looks cut off.
  [[nodiscard]] bool is_complete(const std::string& body) const;
  /// True for a row of a table or a line of fixed-width text.
  [[nodiscard]] bool is_line(const connectors::input_record& record) const;

 private:
  /// These are read as `file` detects them, which keeps the other rows if one is faulty.
  enum class layout : std::uint8_t { table, json, xml };
  using path_list = std::vector<std::string>;

  [[nodiscard]] layout layout_of(const std::string& body) const;
  [[nodiscard]] std::string records_pointer() const;
  /// True if a record is a SOAP message with its header.
  [[nodiscard]] bool has_whole_envelopes() const;
  [[nodiscard]] result<path_list> split_file(const std::string& body,
                                             const documents::row_handler& take) const;
  [[nodiscard]] result<path_list> split_xml(const std::string& text,
                                            const documents::row_handler& take) const;
  [[nodiscard]] result<path_list> split_json(const std::string& text,
                                             const documents::row_handler& take) const;
  [[nodiscard]] result<path_list> split_strict_json(const std::string& body,
                                                    const documents::row_handler& take) const;
  [[nodiscard]] result<path_list> split_formatted(const std::string& body,
                                                  const documents::row_handler& take) const;

  std::shared_ptr<const inbound_mapping> mapping_;
  connectors::setting_values settings_;
  usual_format usual_ = usual_format::detected;
  tables::layout table_;
  bool is_file_ = false;          // it is read in one of the layouts
  std::optional<layout> layout_;  // nothing = detected
  formats::format_ptr format_;    // for all other messages that have a "content"
  char separator_ = 0;            // if that format is csv
  bool has_content_ = false;
};

}  // namespace millrace::exchange
