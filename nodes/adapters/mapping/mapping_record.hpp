// What the parts of an inbound mapping share while they map one record: its values, the endpoint's
// notation, the plant, and the mapped parts that the record lacks.
#pragma once

#include <map>
#include <set>

#include "nodes/adapters/mapping/mapping_inbound.hpp"
#include "nodes/adapters/mapping/mapping_template.hpp"

namespace millrace {

/// The endpoint that a mapping serves. Thread-safe.
class mapped_endpoint {
 public:
  mapped_endpoint() = default;
  explicit mapped_endpoint(const connectors::endpoint_context& context);

  [[nodiscard]] const std::string& plant() const { return plant_; }
  [[nodiscard]] const connectors::setting_values& settings() const { return settings_; }
  /// Null if the actor does not exist. Errors are temporary.
  [[nodiscard]] result<json_value> state(std::string_view kind, const std::string& id) const;
  /// Asks the plant only once for an actor that exists, if the reader is a `remembering_reader`.
  [[nodiscard]] result<bool> exists(std::string_view kind, const std::string& id) const;
  /// For facts about the plant that never change. Without such a reader, nothing is remembered.
  [[nodiscard]] bool remembers(const std::string& fact) const;
  void remember(std::string fact) const;
  /// Null without a plant.
  [[nodiscard]] connectors::plant_reader* reader() const { return reader_.get(); }

 private:
  std::string plant_;
  connectors::setting_values settings_;
  std::shared_ptr<connectors::plant_reader> reader_;
};

/// All arguments outlive it.
struct record_scope {
  record_scope(const json_value& file, const json_value& values_of_record,
               const record_form& form_of_record, const mapped_endpoint& served,
               mapping_context context);

  /// As `mapped_endpoint::state`; an error is kept in `outage`.
  [[nodiscard]] json_value state(std::string_view kind, const std::string& id);
  /// The plant's spelling of an order or material number.
  [[nodiscard]] std::string known_id(std::string_view kind, const std::string& written);
  /// The items of the list at a pointer; nothing if there is no list. In XML, an element that
  /// occurs once is a list too.
  [[nodiscard]] std::optional<std::span<const json_value>> list_at(const std::string& pointer,
                                                                   const json_value* item);
  /// As list_at, but the step "*" in "/moves/*/lines" joins the lists in all items of a list.
  [[nodiscard]] std::optional<std::vector<const json_value*>> items_at(const std::string& pointer,
                                                                       const json_value* item);
  /// Call it for a pointer that leads nowhere. `field` is the command's field that it would fill.
  void note_missing(const std::string& pointer, std::string_view field);

  /// True if the mapping decodes documents in the record's fields.
  [[nodiscard]] bool has_documents() const { return file_.at("/inbound/decode") != nullptr; }

  const json_value& record;
  const record_form& form;
  const mapped_endpoint& endpoint;
  connectors::value_reader values;
  template_renderer render;
  std::map<std::string, std::string> missing;  // field by pointer
  /// Values that look like a stop, but that the condition of a hold does not list.
  std::set<const json_value*> unlisted;
  bool has_read_unit = false;  // a unit of a command comes from the record
  std::optional<error> outage;

 private:
  /// True if the pointer may lead into an XML document in a field.
  [[nodiscard]] bool has_xml_documents() const;

  const json_value& file_;
};

}  // namespace millrace
