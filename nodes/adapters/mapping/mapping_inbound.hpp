// The "inbound" part of a mapping file: how an external system's JSON record becomes commands.
// docs/reference/mappings.md has the grammar.
#pragma once

#include "nodes/adapters/kit/connector.hpp"
#include "nodes/common/json_input.hpp"

namespace millrace {

/// A version or cursor in a form that sorts bytewise, also for numbers and RFC 3339 times.
[[nodiscard]] std::string sortable_position(std::string text);

/// The settings that affect how a mapping reads values, and `ignore_unread`.
[[nodiscard]] std::vector<connectors::setting> inbound_mapping_settings();

enum class record_origin : std::uint8_t {
  json,
  xml,
  row,       // of a table file or a database
  connector  // Millrace made the record, so it has no unread parts and no foreign notation
};

/// What a connector knows about a record besides its values.
struct record_form {
  record_origin origin = record_origin::json;
  char separator = 0;                     // of a delimited file
  std::vector<std::string> columns = {};  // of the header, since a row leaves out its empty cells
  std::vector<std::string> typed_columns = {};   // already in the notation of the API
  std::vector<std::string> harmless = {};        // top-level members that need not be read
  std::string fault = {};                        // rejects the record; only its stops are sent
  bool may_be_shifted = false;                   // with `fault`: a cell may be in the wrong column
  bool lacks_key = false;                        // ask for `mapped_record::likeness`
  std::vector<std::string> merged_columns = {};  // whose number belongs to the row above as well
  bool is_from_workbook = false;
  json_value message = {};         // its members are read at /millrace/NAME
  bool omits_empty_lists = false;  // as XML does, so that `each` may find nothing
};

class mapped_endpoint;

/// Immutable once loaded; safe to share between threads.
class inbound_mapping {
 public:
  /// Reads a whole mapping file. Error: config.invalid, also when it has no "inbound".
  [[nodiscard]] static result<std::shared_ptr<const inbound_mapping>> load(std::string_view json);
  /// The endpoint's setting `mapping`, applied with its other settings and in its plant.
  [[nodiscard]] static result<std::shared_ptr<const inbound_mapping>> load_for(
      const connectors::endpoint_context& endpoint);

  /// The records of a document: the list at "records", else the items of a top-level array, else
  /// the document itself. Errors: mapping.missing, mapping.not_a_list.
  [[nodiscard]] result<std::vector<json_value>> records(const json_value& document) const;
  /// The list that `records` returns the items of; null if the document itself is the record.
  [[nodiscard]] result<const json_value*> list_in(const json_value& document) const;
  /// Passes the items of that list to `take` while it reads the text, and returns the document
  /// without them. Errors: those of `read_json_records`, also for more than 200,000 items.
  [[nodiscard]] result<json_value> read(std::string_view text,
                                        const json_record_handler& take) const;
  /// The record's deduplication key; empty if the mapping has no "key" or the record lacks it.
  [[nodiscard]] std::string key(const json_value& record) const;
  /// The same with `record_form::message`.
  [[nodiscard]] std::string key(const json_value& record, const json_value& message) const;
  /// A record that cannot be mapped is rejected with the reason. A CSV row is an object of strings.
  [[nodiscard]] connectors::mapped_record map(const json_value& record, std::string_view plant,
                                              std::string_view time_zone) const;
  /// The same in the endpoint's plant. May block. Errors are temporary.
  [[nodiscard]] result<connectors::mapped_record> map(const json_value& record,
                                                      const record_form& form,
                                                      std::string_view time_zone) const;
  [[nodiscard]] const json_value& file() const { return *file_; }

 private:
  [[nodiscard]] result<connectors::mapped_record> map_in(const json_value& record,
                                                         const record_form& form,
                                                         mapping_context context) const;
  /// For a record whose fields are decoded.
  [[nodiscard]] result<connectors::mapped_record> map_tree(const json_value& record,
                                                           const record_form& form,
                                                           mapping_context context) const;

  std::shared_ptr<const json_value> file_;
  std::shared_ptr<const mapped_endpoint> endpoint_;
  const json_value* decode_ = nullptr;  // the file's "inbound.decode"
  std::string lua_code_;
};

}  // namespace millrace
