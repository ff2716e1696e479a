// Any client can pass this connector's settings in a query, so it declares only those that affect
// how a document is read, and none that names a path.
#include "nodes/adapters/documents/documents_connector.hpp"

#include "nodes/adapters/b2mml/b2mml_message.hpp"
#include "nodes/adapters/epcis/epcis_reader.hpp"
#include "nodes/adapters/exchange/connector_over.hpp"
#include "nodes/adapters/exchange/receiver_input.hpp"
#include "nodes/adapters/idoc/idoc_reader.hpp"
#include "nodes/adapters/kit/files/xml_input.hpp"
#include "schemas/model.hpp"

namespace millrace::connectors {
namespace {

const documents::xml_format& format_of_document(documents::element document) {
  if (documents::epcis::format.is_document(document.name(), document.parent().name()))
    return documents::epcis::format;
  return document.name() == "IDOC" ? documents::idoc::format : documents::b2mml::format;
}

result<std::vector<documents::notation>> open_all_formats(const setting_values& settings) {
  std::vector<documents::notation> all;
  for (const auto* one :
       {&documents::idoc::format, &documents::b2mml::format, &documents::epcis::format}) {
    const auto own = one->open(settings);
    if (!own) return own.error();
    all.insert(all.end(), own->begin(), own->end());
  }
  return all;
}

constexpr documents::xml_format detected_format{
    "an IDoc, a supported B2MML message or an EPCIS event",
    [](std::string_view name, std::string_view parent) {
      return is_known_document(name, parent) || documents::epcis::format.is_document(name, parent);
    },
    [](documents::element document, std::size_t ordinal) {
      return format_of_document(document).key_of(document, ordinal);
    },
    [](documents::translation& t, documents::element document) {
      format_of_document(document).translate(t, document);
    },
    [](documents::element document, documents::element part) {
      return format_of_document(document).rank_of(document, part);
    },
    open_all_formats,
    [](documents::element root) { return documents::idoc::format.rearrange(root); },
    documents::epcis::references_of,
    documents::epcis::relate_events};

}  // namespace

bool is_known_document(std::string_view name, std::string_view parent) {
  return documents::idoc::format.is_document(name, parent) ||
         documents::b2mml::format.is_document(name, parent);
}

document_readers standard_documents() {
  document_readers out{{"idoc", "b2mml", "epcis"}, documents::xml_input_settings()};
  std::erase_if(out.settings, [](const setting& one) {
    return !documents::is_one_of(one.name, {"sites", "time_zone", "schema"});
  });
  for (const auto& more : {documents::idoc::reader_settings(), documents::b2mml::reader_settings(),
                           documents::epcis::reader_settings()})
    exchange::add_settings(out.settings, more);
  out.settings.push_back({.name = "speaks_for",
                          .type = setting_type::list,
                          .help = "Further systems whose commands its documents may send.",
                          .choices = {"erp", "mes", "qms"}});
  out.open = [](std::string_view name, const endpoint_context& endpoint) {
    return documents::open_xml_reader(endpoint, name == "idoc"    ? documents::idoc::format
                                                : name == "b2mml" ? documents::b2mml::format
                                                                  : documents::epcis::format);
  };
  return out;
}

connector documents_connector() {
  connector out{"documents", "Reads IDocs, B2MML and EPCIS over HTTP and detects the format."};
  for (auto& one : documents::xml_input_settings())
    if (documents::is_one_of(one.name,
                             {"encoding", "decimal_comma", "round_numbers", "date_order", "units",
                              "keep_leading_zeros", "sites", "time_zone", "ignore_unread"}))
      out.settings.push_back(std::move(one));
  for (const auto& more : {documents::idoc::reader_settings(), documents::b2mml::reader_settings(),
                           documents::epcis::reader_settings()})
    for (const auto& one : more)
      if (one.type != setting_type::file) out.settings.push_back(one);
  out.settings.push_back({.name = "system",
                          .help = "The sending system. Default: the owner of each command.",
                          .choices = {"erp", "mes", "qms", "wms", "plm"}});
  out.open_input = [](endpoint_context endpoint) -> result<std::unique_ptr<input>> {
    if (const auto system = system_number(endpoint.settings.text("system")))
      endpoint.system = static_cast<System>(*system);
    auto reader = documents::open_xml_reader(endpoint, detected_format);
    if (!reader) return reader.error();
    return exchange::input_over(nullptr, *std::move(reader));
  };
  return out;
}

}  // namespace millrace::connectors
