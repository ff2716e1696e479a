// The records are committed before the reply is made. So a reply that cannot be rendered is an
// error of Millrace's, and a sender that repeats its message gets duplicates.
#include "nodes/adapters/exchange/push_reply.hpp"

#include "nodes/adapters/exchange/message_decoder.hpp"
#include "nodes/adapters/mapping/mapping_rules.hpp"
#include "nodes/adapters/mapping/xml_lists.hpp"
#include "schemas/errors.hpp"

namespace millrace::exchange {
namespace {

constexpr int fault_status = 500;  // SOAP 1.1 §6.2

/// Why the first rejected record was rejected; empty if there is none. One that waits is retried
/// automatically, so its sender has nothing to do.
std::string first_rejection(const json_value& report) {
  std::string reason;
  std::size_t count = 0;
  const auto& records = report.find("records")->items();
  for (const auto& one : records) {
    if (one.text("status") != "rejected" || ++count > 1) continue;
    if (records.size() > 1) reason = one.text("source") + ": ";
    reason += one.text("reason").empty() ? one.text("code") : one.text("reason");
  }
  if (count == 0 || records.size() == 1) return reason;
  return std::to_string(count) + " of " + std::to_string(records.size()) +
         " records were rejected. " + reason;
}

/// The format in which the sender expects its response.
result<formats::format_ptr> format_of_reply(const json_value& file, const json_value& content) {
  if (const auto* own = file.at("/inbound/response_content"))
    return formats::format_of(with_inbound_shorthand(file, *own));
  return formats::format_of(is_xml_content(content) ? content : json_value("json"));
}

class reply_writer {
 public:
  reply_writer(const json_value& file, const json_value& content,
               const connectors::pushed_message& message)
      : file_(file), inbound_(*file.find("inbound")), content_(content), message_(message) {}

  [[nodiscard]] bool reads(std::string_view pointer) const {
    const auto* own = inbound_.find("response");
    return own != nullptr && reads_pointer(file_, json_value().set("body", *own), pointer);
  }

  [[nodiscard]] result<json_value> tree(json_value report, const std::string& reason,
                                        const std::string& plant) const {
    const auto* own = inbound_.find("response");
    if (own == nullptr) return json_value().set(operation() + "Response", "");
    report.set("outcome", reason.empty() ? "accepted" : "rejected");
    if (!reason.empty()) report.set("reason", reason);
    if (reads("/request")) report.set("request", request());
    auto rendered = template_renderer(file_, report, {plant, {}, {}}).body(*own, nullptr);
    if (!rendered) return rendered.error();
    return rendered->value_or(json_value());
  }

 private:
  /// Null if the message cannot be read as a whole.
  [[nodiscard]] json_value request() const {
    const auto format = formats::format_of(content_.is_null() ? json_value("json") : content_);
    auto decoded = format ? (*format)->decode(message_.body) : format.error();
    return decoded ? *std::move(decoded) : json_value();
  }

  /// The name of the element in the SOAP body.
  [[nodiscard]] std::string operation() const {
    if (const auto records = inbound_.text("records"); !records.empty())
      return member_name(records.substr(0, records.find('/', 1)));
    const auto decoded = request();
    for (const auto& one : decoded.members())
      if (one.key != "Header" && !one.key.starts_with('@')) return one.key;
    return {};
  }

  const json_value& file_;
  const json_value& inbound_;
  const json_value& content_;
  const connectors::pushed_message& message_;
};

}  // namespace

std::optional<connectors::pushed_reply> reply_to_push(const json_value& file,
                                                      const json_value& content,
                                                      const std::string& plant,
                                                      const connectors::pushed_message& message,
                                                      const result<json_value>& report) {
  const bool has_template = file.at("/inbound/response") != nullptr;
  if (content.is_null() && !has_template) return std::nullopt;
  const auto found = format_of_reply(file, content);
  if (!found) return std::nullopt;
  const auto& format = **found;
  const auto fault = [&](int status, const formats::fault& what) {
    auto body = format.encode_fault(what);
    return body ? std::optional(connectors::pushed_reply{status, format.media_type(), *body})
                : std::nullopt;
  };
  if (!report) {
    const auto status = http_status(report.error().code);
    return fault(status, {status < 500, report.error().code + ": " + report.error().detail});
  }
  const bool is_soap = format.name().starts_with("soap");
  if (!is_soap && !has_template) return std::nullopt;
  const reply_writer writer(file, content, message);
  const auto reason = first_rejection(*report);
  // A template that does not tell of a rejection must not acknowledge it.
  if (!reason.empty() && !writer.reads("/outcome") && !writer.reads("/reason"))
    return is_soap ? fault(fault_status, {true, reason})
                   : connectors::pushed_reply{422, "application/json", report->dump()};
  const auto tree = writer.tree(*report, reason, plant);
  auto body = tree ? format.encode(*tree) : tree.error();
  if (body) return connectors::pushed_reply{200, format.media_type(), *std::move(body)};
  const auto why = (reason.empty() ? "" : reason + ' ') +
                   "The mapping's \"response\" cannot be rendered: " + body.error().detail;
  if (is_soap) return fault(fault_status, {!reason.empty(), why});
  return connectors::pushed_reply{fault_status, "text/plain; charset=utf-8", why};
}

}  // namespace millrace::exchange
