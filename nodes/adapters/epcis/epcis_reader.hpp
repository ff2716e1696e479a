// Reads events of EPCIS 2.0 (GS1, ISO/IEC 19987), in XML or JSON-LD, and of EPCIS 1.2 in XML.
// JSON becomes XML first, so that one reader serves both.
#pragma once

#include "nodes/adapters/kit/files/xml_input.hpp"

namespace millrace::documents::epcis {

extern const xml_format format;
[[nodiscard]] std::vector<connectors::setting> reader_settings();
[[nodiscard]] notation json_notation();

/// What an EPC URI or a GS1 Digital Link says about goods. Each part may be empty.
struct trade_item {
  std::string product = {};  // a GTIN with 14 digits, or the product part of another scheme
  std::string lot = {};
  std::string serial = {};
  std::string other_lot = {};  // the ILMD's number for the lot, if it differs
  std::string batch = {};      // the plant's lot, if the plant's own records name it
};
[[nodiscard]] trade_item item_of(std::string_view uri);
/// The 18 digits of a logistic unit; empty for any other URI.
[[nodiscard]] std::string sscc_of(std::string_view uri);
/// The GLN of a location or party; the URI itself if it has none.
[[nodiscard]] std::string place_of(std::string_view uri);

/// "shipping" for "urn:epcglobal:cbv:bizstep:shipping" and
/// "https://ref.gs1.org/cbv/BizStep-shipping".
[[nodiscard]] std::string term_in(const std::string& uri);
/// The entries of a list such as sourceList, as type and value. XML has the type as an attribute.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> typed_values(
    element event, const std::string& name);
/// The event's bizLocation, else its readPoint.
[[nodiscard]] std::string place_in(element event);

/// A field of an event, also in the extension elements of EPCIS 1.2.
[[nodiscard]] element field_of(element event, std::string_view name);

/// One entry of an EPC list or a quantity list.
struct listed_item {
  element at;
  trade_item item;
  element quantity = {}, unit = {};
};
/// `side` is "input", "output" or "". The event's ILMD gives the lot of what it creates.
[[nodiscard]] std::vector<listed_item> items_in(element event, const std::string& side);

/// What other transformations of the same file make from an event's inputs.
struct later_lots {
  std::vector<trade_item> intermediate;  // used up within the file, the event's own included
  std::vector<trade_item> final;
  std::vector<trade_item> renamed_inputs;  // inputs to which another event's ILMD gives a number
  bool shares_transformation = false;      // another event has its transformationID
  bool too_many = false;
  bool reads_header = false;  // it is the first event of a file whose header has expiry dates
};
/// See `xml_format::relate`. Other documents than EPCIS events get no hint.
[[nodiscard]] std::string references_of(element event);
void relate_events(std::span<connectors::input_record> records);
[[nodiscard]] later_lots later_lots_in(const std::string& hint);

}  // namespace millrace::documents::epcis
