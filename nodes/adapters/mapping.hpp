// Plant-specific mappings: how a canonical message becomes one outer system's request, as data.
// A plant's dialect (field names, unit codes, number ranges, paths) changes without a change of the
// program.
// docs/reference/mappings.md has the grammar.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/common/json_value.hpp"
#include "schemas/result.hpp"

namespace millrace {

struct request_details;  // mapping/request_details.hpp

/// A read-only request that finds out whether a delivery has been booked.
struct lookup_request {
  std::string method;  // empty = the mapping has no lookup
  std::string path;
  std::string body;
  std::string document_pointer;
  std::shared_ptr<const request_details> details = {};  // as in `mapped_request`
};

/// How to read the response to a mapped request.
struct response_rules {
  bool needs_document = false;             // a 2xx without the document is not an acknowledgement
  bool waits_after_202 = false;            // 202 means accepted but not booked
  std::string error_pointer = {};          // where a 2xx reports a rejection
  std::vector<std::string> retry_on = {};  // a rejection containing one of these is temporary
};

/// Values that templates can read besides the message.
struct mapping_context {
  std::string plant;
  std::string time_zone;  // empty = UTC
  std::string reference;  // see attempt::reference; empty = the envelope's id
};

/// One request in an outer system's own form.
struct mapped_request {
  std::string method;
  std::string path;  // appended to the endpoint's URL; may be empty or have a query
  std::string body;  // JSON, unless `details` names another format
  std::string
      document_pointer;  // where the answer holds the outer system's number; empty = nowhere
  response_rules response = {};
  lookup_request lookup = {};
  /// Formats, headers and conditions. Null for plain JSON.
  std::shared_ptr<const request_details> details = {};
};

/// Immutable once loaded; safe to share between threads.
class mapping {
 public:
  /// Error: config.invalid with a finding (pointer into the mapping) for everything that is wrong.
  [[nodiscard]] static result<std::shared_ptr<const mapping>> load(std::string_view json);
  [[nodiscard]] static result<std::shared_ptr<const mapping>> load_file(const std::string& path);
  /// The mapping for systems that speak the canonical form: every envelope to POST /inbox, number
  /// at /document.
  [[nodiscard]] static std::shared_ptr<const mapping> canonical();

  /// The request for an envelope. Errors: mapping.no_delivery, mapping.missing, mapping.no_code,
  /// mapping.not_a_list, mapping.not_a_number: this message cannot be said in the outer system's
  /// form; a retry does not help.
  [[nodiscard]] result<mapped_request> apply(const json_value& envelope) const;
  [[nodiscard]] result<mapped_request> apply(const json_value& envelope,
                                             mapping_context context) const;
  /// False if no result depends on `mapping_context::time_zone`.
  [[nodiscard]] bool needs_time_zone() const { return needs_time_zone_; }
  /// The validated file.
  [[nodiscard]] const json_value& file() const { return file_; }

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] std::int64_t version() const { return version_; }

 private:
  std::string name_;
  std::int64_t version_ = 0;
  json_value file_;
  bool needs_time_zone_ = false;
};

}  // namespace millrace
