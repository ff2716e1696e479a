// SOAP 1.1 and 1.2. The tree has the Body's children at its top, and the header under "Header".
// Either version reads both, because a server answers a version that it lacks with a 1.1 fault.
#include <algorithm>

#include "nodes/adapters/format/syntaxes.hpp"
#include "nodes/adapters/format/tree.hpp"
#include "nodes/adapters/format/xml_reader.hpp"
#include "nodes/adapters/format/xml_writer.hpp"
#include "schemas/text.hpp"

namespace millrace::formats {
namespace {

constexpr std::size_t envelope_levels = 2;
constexpr std::string_view body_path = "/Envelope/Body";

/// Of the first element at `pointer`, with or without attributes.
std::string element_text(const json_value& tree, std::string_view pointer) {
  const auto* found = similar_at(tree, pointer);
  if (found != nullptr && found->is_array()) found = found->at("/0");
  if (found == nullptr) return {};
  return found->is_object() ? found->text("#text") : found->text();
}

/// The standard codes that blame the request. "Client.Authentication" refines "Client".
bool blames_sender(std::string_view code) {
  code.remove_prefix(code.find(':') + 1);
  const auto name = fold_case(code.substr(0, code.find('.')));
  return name == "client" || name == "sender" || name == "versionmismatch" ||
         name == "mustunderstand" || name == "dataencodingunknown";
}

class soap_format final : public format {
 public:
  soap_format(bool is_version_12, option_reader& options)
      : is_version_12_(is_version_12),
        style_(options),
        lists_(options.names("lists")),
        action_(options.text("action")) {
    if (action_.find_first_of("\"\\") != std::string::npos)
      options.refuse("/action", "must be a URI, without quotes");
  }

  result<std::string> encode(const json_value& tree) const override {
    if (!tree.is_object()) return cannot_write("", "must be an object of the Body's elements");
    auto body = tree.members();
    std::erase_if(body, [](const auto& one) { return one.key == "Header"; });
    const auto* header = tree.find("Header");
    if (header != nullptr && !header->is_object())
      return cannot_write("/Header", "must be an object of elements");
    auto text = write_envelope(header, std::move(body));
    if (text) return text;
    auto [pointer, why] = text.error().findings.at(0);
    constexpr std::string_view in_body = "/soap:Envelope/soap:Body", above = "/soap:Envelope/soap:";
    return cannot_write(pointer.starts_with(in_body) ? pointer.substr(in_body.size())
                        : pointer.starts_with(above) ? '/' + pointer.substr(above.size())
                                                     : pointer,
                        why);
  }

  result<json_value> decode(std::string_view text) const override {
    const auto document = read_xml_tree(text, lists_);
    if (!document) return document.error();
    const auto* body = document->at(body_path);
    if (body != nullptr && body->items().size() == 1) body = body->at("/0");  // named in "lists"
    if (body == nullptr || body->is_array() || !body->text().empty())
      return error{"document.invalid", "The XML document <" + document->members().front().key +
                                           "> is not a SOAP envelope with one Body of elements."};
    json_value out(body->members());
    const auto* header = document->at("/Envelope/Header");
    if (header == nullptr || !is_container(*header)) return out;
    if (out.has("Header"))
      return error{"document.invalid",
                   "Both the envelope and its Body have a Header. Read the message as xml."};
    out.set("Header", *header);
    return out;
  }

  result<outside_paths> read_records(std::string_view text, const std::string& pointer,
                                     const record_handler& take) const override {
    if (pointer.empty()) {
      auto tree = decode_without_fault(text);
      if (!tree) return tree.error();
      if (const auto taken = take(*std::move(tree), 1); !taken) return taken.error();
      return outside_paths();
    }
    bool has_records = false;
    // A header is about the transfer, and may have a password. So it is not logged as an envelope.
    auto outside = read_xml(text, {std::string(body_path) + pointer, lists_, "Header"},
                            [&](json_value record, std::size_t line) {
                              has_records = true;
                              return take(std::move(record), line);
                            });
    if (!has_records)
      if (const auto tree = decode_without_fault(text); !tree) return tree.error();
    if (outside)
      for (auto& path : *outside)
        if (path.starts_with(body_path) && path != body_path) path.erase(0, body_path.size());
    return outside;
  }

  std::string_view name() const override { return is_version_12_ ? "soap12" : "soap"; }

  std::string media_type() const override {
    if (!is_version_12_) return "text/xml";
    return "application/soap+xml" + (action_.empty() ? "" : "; action=\"" + action_ + '"');
  }

  std::vector<std::pair<std::string, std::string>> headers() const override {
    if (is_version_12_) return {};
    return {{"SOAPAction", '"' + action_ + '"'}};
  }

  std::optional<fault> fault_in(const json_value& tree) const override {
    const auto* found = tree.find("Fault");
    if (found == nullptr) return std::nullopt;
    const auto code = element_text(*found, "/faultcode") + element_text(*found, "/Code/Value");
    const auto reason = element_text(*found, "/faultstring") + element_text(*found, "/Reason/Text");
    return fault{blames_sender(code), !reason.empty() ? reason
                                      : !code.empty() ? code
                                                      : "a SOAP fault without a reason"};
  }

  std::optional<std::string> encode_fault(const fault& what) const override {
    const auto reason = without_forbidden(what.reason);
    // The empty default namespace keeps the payload's namespace from the fault.
    auto parts = json_value().set("@xmlns", "");
    if (is_version_12_) {
      const auto* code = what.is_senders ? "soap:Sender" : "soap:Receiver";
      const auto text = json_value().set("@xml:lang", "en").set("#text", reason);
      parts.set("soap:Code", json_value().set("soap:Value", code));
      parts.set("soap:Reason", json_value().set("soap:Text", text));
    } else {
      parts.set("faultcode", what.is_senders ? "soap:Client" : "soap:Server");
      parts.set("faultstring", reason);
    }
    auto text = write_envelope(nullptr, {{"soap:Fault", std::move(parts)}});
    return text ? std::optional(*std::move(text)) : std::nullopt;
  }

 private:
  result<std::string> write_envelope(const json_value* header, json_value::object body) const {
    json_value envelope, document;
    envelope.set("@xmlns:soap", is_version_12_ ? "http://www.w3.org/2003/05/soap-envelope"
                                               : "http://schemas.xmlsoap.org/soap/envelope/");
    if (header != nullptr) envelope.set("soap:Header", *header);
    envelope.set("soap:Body", std::move(body));
    return write_xml(document.set("soap:Envelope", std::move(envelope)), style_, envelope_levels);
  }

  result<json_value> decode_without_fault(std::string_view text) const {
    auto tree = decode(text);
    const auto found = tree ? fault_in(*tree) : std::nullopt;
    if (found) return error{"document.invalid", "The message is a SOAP fault: " + found->reason};
    return tree;
  }

  bool is_version_12_;
  xml_style style_;
  std::vector<std::string> lists_;
  std::string action_;
};

}  // namespace

format_ptr soap_syntax(option_reader& options) {
  return std::make_shared<soap_format>(false, options);
}

format_ptr soap12_syntax(option_reader& options) {
  return std::make_shared<soap_format>(true, options);
}

}  // namespace millrace::formats
