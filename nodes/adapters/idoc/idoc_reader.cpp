// The control record of an IDoc: its identity, its position among the IDocs of one object, and its
// message type.
#include "nodes/adapters/idoc/idoc_reader.hpp"

#include <algorithm>

namespace millrace::documents::idoc {
namespace {

struct message_type {
  std::string_view name, header, object;
  std::string (*read)(translation&, element);
};

constexpr message_type message_types[] = {{"LOIPRO", "E1AFKOL", "order", read_order},
                                          {"MATMAS", "E1MARAM", "material", read_material},
                                          {"LOIWCS", "E1CRHDL", "work center", read_work_center}};

element control_of(element document) {
  return document["EDI_DC40"] ? document["EDI_DC40"] : document["EDI_DC"];
}

/// The digits of a field, padded so that they sort as a number; empty for zero.
std::string sortable(element control, std::string_view name) {
  auto digits = control[name].text();
  std::erase_if(digits, [](char c) { return c == '-' || c == ':'; });
  if (digits.find_first_not_of("0123456789") != std::string::npos || digits.size() > 20 ||
      digits.find_first_not_of('0') == std::string::npos)
    return {};
  return std::string(20 - digits.size(), '0') + digits;
}

/// Includes the content, because some senders put one DOCNUM on every IDoc.
std::string key_of(element document, std::size_t /*ordinal*/) {
  const auto control = control_of(document);
  const auto number = sortable(control, "DOCNUM");
  auto identity = control["SNDPRN"].canonical() + control["TEST"].canonical() +
                  (number.empty() ? control.canonical() : number);
  for (const auto segment : document.children())
    if (segment.name() != control.name()) identity += segment.canonical();
  return "idoc-" + fingerprint(identity);
}

/// Versions are comparable only within one sender and one way of numbering.
void set_version(translation& t, element control, const std::string& object) {
  const auto basis = !sortable(control, "SERIAL").empty()   ? "SERIAL"
                     : !sortable(control, "CREDAT").empty() ? "CREDAT"
                                                            : "DOCNUM";
  auto version = sortable(control, basis);
  if (version.empty()) return;
  if (std::string_view(basis) == "CREDAT") version += sortable(control, "CRETIM");
  t.snapshot_of(object + " from " + control["SNDPRN"].text() + " by " + basis,
                version + '.' + sortable(control, "DOCNUM"));
}

void translate_idoc(translation& t, element document) {
  const auto control = control_of(document);
  const auto named = control["MESTYP"].text();
  t.summarize(named);
  if (is_set(control, "TEST")) return t.filter("The IDoc is flagged as a test.");
  // Customer and reduced message types have other names, but keep the segments.
  const auto* type = std::ranges::find(message_types, named, &message_type::name);
  if (type == std::end(message_types))
    type = std::ranges::find_if(
        message_types, [&](const auto& one) { return static_cast<bool>(document[one.header]); });
  if (type == std::end(message_types))
    return t.reject("The message type \"" + named +
                    "\" is not supported. Millrace reads LOIPRO, MATMAS and LOIWCS.");
  const auto headers = document.children({type->header});
  if (headers.empty()) return t.reject(document, std::string(type->header) + " is missing.");
  std::string object;
  std::size_t taken = 0;
  for (const auto header : headers) {
    const auto views = header.children({"E1MARCM"});
    const auto ours = [&](element segment) { return t.serves(field(segment, "WERKS").text()); };
    if (views.empty() ? !ours(header) : std::ranges::none_of(views, ours)) continue;
    object = std::string(type->object) + ' ' + type->read(t, header);
    ++taken;
  }
  if (taken == 0) return t.filter("The IDoc is for another site (WERKS).");
  t.summarize(std::string(type->name) + ' ' + object +
              (taken > 1 ? " and " + std::to_string(taken - 1) + " more" : ""));
  if (taken == 1) set_version(t, control, object);
}

}  // namespace

const xml_format format{"an IDoc",
                        [](std::string_view name, std::string_view) { return name == "IDOC"; },
                        key_of, translate_idoc};

std::vector<connectors::setting> reader_settings() {
  return {{.name = "language",
           .default_value = "EN",
           .help = "IDoc: preferred language of descriptions, as in SPRAS_ISO or SPRAS."},
          {.name = "keep_leading_zeros",
           .type = connectors::setting_type::boolean,
           .default_value = "false",
           .help = "IDoc: keep the zeros that pad numeric order and material numbers."}};
}

element field(element segment, std::string_view name) {
  const auto found = segment[name];
  return found.text() == "/" ? element() : found;
}

bool is_set(element segment, std::string_view flag) {
  return is_one_of(segment[flag].text(), {"X", "x", "true", "1"});
}

std::string unpadded(const translation& t, std::string key, std::size_t width) {
  if (key.size() >= width && key.find_first_not_of("0123456789") == std::string::npos &&
      !t.settings().boolean("keep_leading_zeros"))
    key.erase(0, std::min(key.find_first_not_of('0'), key.size() - 1));
  return key;
}

std::string material_of(const translation& t, element segment) {
  for (const auto number : {field(segment, "MATNR_LONG"), field(segment["E1MARA1"], "MATNR_LONG"),
                            field(segment, "MATNR"), field(segment, "MATNR_EXTERNAL")})
    if (auto text = number.text(); !text.empty()) return unpadded(t, std::move(text), 18);
  return {};
}

}  // namespace millrace::documents::idoc
