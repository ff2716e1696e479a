// Identifiers of goods and places (GS1 EPC Tag Data Standard, GS1 Digital Link), and the lists in
// which an event has them.
#include <algorithm>
#include <array>

#include "nodes/adapters/epcis/epcis_reader.hpp"
#include "nodes/http/http_client.hpp"
#include "schemas/text.hpp"

namespace millrace::documents::epcis {
namespace {

bool is_numeric(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

/// Text that would not be UTF-8 stays as it is.
std::string unescaped(std::string_view text) {
  const auto out = percent_decode(text);
  return is_utf8(out) ? out : std::string(text);
}

std::string with_check_digit(const std::string& digits) {
  int sum = 0;
  for (std::size_t i = 0; i < digits.size(); ++i)
    sum += (digits[digits.size() - 1 - i] - '0') * (i % 2 == 0 ? 3 : 1);
  return digits + static_cast<char>('0' + (10 - sum % 10) % 10);
}

/// The three parts of "prefix.reference.rest" after `scheme`; the rest may contain dots.
std::optional<std::array<std::string, 3>> parts_after(std::string_view uri,
                                                      std::string_view scheme) {
  const auto at = uri.find(scheme);
  if (!uri.starts_with("urn:") || at == std::string_view::npos) return std::nullopt;
  uri.remove_prefix(at + scheme.size());
  std::array<std::string, 3> parts;
  for (std::size_t i = 0; i < 2; ++i) {
    const auto dot = std::min(uri.find('.'), uri.size());
    parts[i] = uri.substr(0, dot);
    uri.remove_prefix(std::min(dot + 1, uri.size()));
  }
  parts[2] = uri == "*" ? "" : unescaped(uri);
  return parts;
}

/// The value of an application identifier in a Digital Link's path.
std::string link_value(std::string_view uri, std::string_view identifier) {
  const auto key = '/' + std::string(identifier) + '/';
  const auto at = uri.find(key);
  if (at == std::string_view::npos) return {};
  uri.remove_prefix(at + key.size());
  return unescaped(uri.substr(0, uri.find('/')));
}

trade_item item_of_link(std::string_view uri) {
  uri = uri.substr(0, uri.find_first_of("?#"));
  const auto gtin = link_value(uri, "01");
  if (!is_numeric(gtin) || gtin.size() > 14) return {};
  trade_item out{std::string(14 - gtin.size(), '0') + gtin};
  // Pairs of identifier and value follow, and a value may look like an identifier.
  for (uri.remove_prefix(uri.find("/01/")); std::ranges::count(uri, '/') >= 2;) {
    if (uri.starts_with("/10/")) out.lot = link_value(uri, "10");
    if (uri.starts_with("/21/")) out.serial = link_value(uri, "21");
    uri.remove_prefix(std::min(uri.find('/', uri.find('/', 1) + 1), uri.size()));
  }
  return out;
}

}  // namespace

trade_item item_of(std::string_view uri) {
  if (uri.starts_with("http")) return item_of_link(uri);
  for (const std::string_view scheme : {":class:lgtin:", ":id:sgtin:", ":idpat:sgtin:"}) {
    const auto parts = parts_after(uri, scheme);
    if (!parts) continue;
    const auto& [company, reference, rest] = *parts;
    if (!is_numeric(company) || !is_numeric(reference) || company.size() + reference.size() != 13)
      return {};
    const auto gtin = with_check_digit(reference.substr(0, 1) + company + reference.substr(1));
    return scheme == ":class:lgtin:" ? trade_item{gtin, rest} : trade_item{gtin, "", rest};
  }
  // The schemes of GDST and IBM Food Trust, for companies without a GS1 prefix.
  for (const std::string_view scheme : {":product:lot:class:", ":product:class:"})
    if (const auto parts = parts_after(uri, scheme))
      return {(*parts)[0] + '.' + (*parts)[1], (*parts)[2]};
  return {};
}

std::string sscc_of(std::string_view uri) {
  if (const auto parts = parts_after(uri, ":id:sscc:")) {
    const auto& [company, reference, rest] = *parts;
    if (!is_numeric(company) || !is_numeric(reference)) return std::string(uri);
    return with_check_digit(reference.substr(0, 1) + company + reference.substr(1));
  }
  return link_value(uri.substr(0, uri.find_first_of("?#")), "00");
}

std::string place_of(std::string_view uri) {
  for (const std::string_view scheme : {":id:sgln:", ":id:pgln:"})
    if (const auto parts = parts_after(uri, scheme))
      if (const auto digits = (*parts)[0] + (*parts)[1]; is_numeric(digits) && digits.size() == 12)
        return with_check_digit(digits);
  for (const std::string_view identifier : {"414", "417"})
    if (auto gln = link_value(uri, identifier); is_numeric(gln)) return gln;
  return std::string(uri);
}

std::string term_in(const std::string& uri) { return uri.substr(uri.find_last_of(":/-") + 1); }

std::vector<std::pair<std::string, std::string>> typed_values(element event,
                                                              const std::string& name) {
  std::vector<std::pair<std::string, std::string>> out;
  const auto list = field_of(event, name + "List");
  for (const auto entry : list.children())
    out.emplace_back(term_in(entry.attribute("type") + entry["type"].text()),
                     entry.text() + entry[name].text());
  list.skip();
  return out;
}

std::string place_in(element event) {
  const auto location = event["bizLocation"]["id"].peek();
  return location.empty() ? event["readPoint"]["id"].peek() : location;
}

element field_of(element event, std::string_view name) {
  for (const auto owner : {event, event["extension"], event["baseExtension"]})
    if (const auto found = owner[name]) return found;
  return {};
}

std::vector<listed_item> items_in(element event, const std::string& side) {
  const bool is_aggregate = side.empty() && event.name() == "AggregationEvent";
  const auto units = is_aggregate ? "childEPCs" : side.empty() ? "epcList" : side + "EPCList";
  const auto classes = is_aggregate   ? "childQuantityList"
                       : side.empty() ? "quantityList"
                                      : side + "QuantityList";
  std::vector<listed_item> out;
  for (const auto epc : field_of(event, units).children())
    out.push_back({epc, item_of(epc.text())});
  for (const auto entry : field_of(event, classes).children())
    out.push_back({entry, item_of(entry["epcClass"].text()), entry["quantity"], entry["uom"]});
  if (side == "input") return out;
  const auto number =
      field_of(event, "ilmd").first_of({"lotNumber", "batchNumber", "lot", "batch"});
  const bool is_one_lot = std::ranges::all_of(
      out, [&](const listed_item& one) { return one.item.lot == out.front().item.lot; });
  for (auto& one : out) {
    auto& item = one.item;
    if (item.lot.empty() && !item.product.empty()) item.lot = number.peek();
    if (!item.lot.empty() && item.lot != number.peek() &&
        (is_one_lot || fold_case(item.lot) == fold_case(number.peek())))
      item.other_lot = number.peek();
    if (is_one_of(number.peek(), {item.lot, item.other_lot})) number.skip();
  }
  return out;
}

}  // namespace millrace::documents::epcis
