// Null switches off what a request would inherit, so it is valid for every inherited member.
#include "nodes/adapters/mapping/request_check.hpp"

#include <algorithm>
#include <cctype>

#include "nodes/adapters/format/embedded.hpp"
#include "nodes/adapters/mapping/request_members.hpp"
#include "schemas/text.hpp"

namespace millrace {
namespace {

constexpr std::int64_t mapping_seconds_max = 90LL * 24 * 3600;

/// RFC 9110, section 5.1.
bool is_header_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("!#$%&'*+-.^_`|~").find(static_cast<char>(c)) != std::string_view::npos;
  });
}

bool is_given(const json_value& node, std::string_view name) {
  return node.has(name) && !node.find(name)->is_null();
}

bool is_pointer(const json_value& value) {
  return value.is_string() && (value.text().empty() || value.text().starts_with('/'));
}

}  // namespace

void request_checker::target(const std::string& at, const json_value& node) {
  formats(at, node);
  if (node.has("sql")) return statement(at, node);
  if (node.has("parameters")) templates_.found(at + "/parameters", "needs \"sql\"");
  // A SOAP service, a queue or a folder is often named by the endpoint alone.
  const bool has_content = node.has("content") || (rule_ != nullptr && rule_->has("content")) ||
                           file_.at("/defaults/content") != nullptr;
  if (node.has("path") || !has_content)
    templates_.path(at + "/path", node.find("path"), node.has("each"));
  const auto* body = node.find("body");
  if (body != nullptr && node.text("method") == "GET")
    templates_.found(at + "/body", "is not allowed in a GET");
  else if (body != nullptr)
    templates_.sent_body(at + "/body", *body, node.has("each"));
}

void request_checker::statement(const std::string& at, const json_value& node) {
  const auto& text = *node.find("sql");
  const bool is_text =
      text.is_string() || std::ranges::all_of(text.items(), &json_value::is_string);
  if (!is_text || text.is_number() || text.is_bool() || trim_blanks(statement_of(node)).empty())
    templates_.found(at + "/sql", "must be a statement, as a string or a list of lines");
  for (const std::string name :
       {"method", "path", "body", "content", "response_content", "headers"})
    if (node.has(name)) templates_.found(at + '/' + name, "is not allowed beside \"sql\"");
  const auto* parameters = node.find("parameters");
  if (parameters == nullptr) return;
  if (!parameters->is_array())
    return templates_.found(at + "/parameters", "must be a list with a template for each ?");
  templates_.sent_body(at + "/parameters", *parameters, node.has("each"));
}

void request_checker::formats(const std::string& at, const json_value& node) {
  std::vector<finding> findings;
  for (const std::string name : {"content", "response_content"})
    if (is_given(node, name)) formats::check_content(at + '/' + name, *node.find(name), findings);
  if (is_given(node, "decode"))
    formats::check_decode(at + "/decode", *node.find("decode"), findings);
  for (const std::string name : {"namespace", "action"}) {
    if (!is_given(node, name)) continue;
    const auto& value = *node.find(name);
    std::vector<finding> own;
    formats::check_content({}, json_value::make_object({{"format", "soap"}, {name, value}}), own);
    for (auto& one : own) findings.push_back({at + '/' + name, std::move(one.detail)});
  }
  for (auto& one : findings) templates_.found(std::move(one.pointer), std::move(one.detail));
  if (is_given(node, "headers")) headers(at + "/headers", *node.find("headers"), node.has("each"));
}

void request_checker::headers(const std::string& at, const json_value& node, bool in_each) {
  if (!node.is_object()) return templates_.found(at, "must be an object of names and values");
  for (const auto& [name, value] : node.members()) {
    const auto folded = fold_case(name);
    if (!is_header_name(name))
      templates_.found(at + '/' + name, "is not a valid name of a header");
    else if (folded == "content-length" || folded == "transfer-encoding")
      templates_.found(at + '/' + name, "is set by the transport");
    else if (!value.is_null())
      templates_.pattern_or_template(at + '/' + name, value, in_each, true);
  }
}

void request_checker::outcomes(const std::string& at, const json_value& node) {
  for (const std::string name : {"booked", "rejected", "accepted"})
    if (is_given(node, name)) templates_.condition(at + '/' + name, node.find(name), false);
  if (is_given(node, "rejected") && node.find("rejected")->members().empty())
    templates_.found(at + "/rejected", "must be a condition that only a rejection meets");
  if (!is_given(node, "reason") || is_pointer(*node.find("reason"))) return;
  if (node.find("reason")->is_string() && node.text("reason").find('{') == std::string::npos)
    return templates_.found(at + "/reason", "must be a JSON pointer, or a pattern that has one");
  templates_.pattern_or_template(at + "/reason", *node.find("reason"), false, false);
}

void request_checker::late_result(const std::string& at, const json_value& node) {
  if (is_given(node, "on_stored") && node.text("on_stored") != "booked" &&
      node.text("on_stored") != "accepted")
    templates_.found(at + "/on_stored", "must be one of accepted, booked");
  if (is_given(node, "result_within_s"))
    seconds(at + "/result_within_s", node.find("result_within_s"));
  if (is_given(node, "ticket")) {
    const auto& ticket = *node.find("ticket");
    if (!ticket.is_object() && ticket.text().find('{') == std::string::npos)
      templates_.found(at + "/ticket", "must read the message, as in \"{/data/order}\"");
    templates_.pattern_or_template(at + "/ticket", ticket, false, false);
  }
  if (!is_given(node, "result")) return;
  const auto& asked = *node.find("result");
  const auto here = at + "/result";
  if (!asked.is_object()) return templates_.found(here, "must be a request");
  templates_.only(
      asked, here,
      {"description", "method", "path", "body", "document", "booked", "rejected", "reason"},
      {format_members, statement_members});
  query(here, asked);
  if (!asked.has("booked") || asked.find("booked")->members().empty())
    templates_.found(here + "/booked", "must be a condition that only a finished booking meets");
  if (asked.has("document") && !is_pointer(*asked.find("document")))
    templates_.found(here + "/document", "must be a JSON pointer");
}

void request_checker::transaction(const std::string& at, const json_value& rule) {
  const auto& list = rule.find("requests")->items();
  const auto is_statement = [](const json_value& one) { return one.has("sql"); };
  if (std::ranges::none_of(list, is_statement)) {
    if (rule.has("lookup")) templates_.found(at + "/lookup", "belongs into one of the requests");
    return;
  }
  for (std::size_t i = 0; i < list.size(); ++i) {
    const auto here = at + "/requests/" + std::to_string(i);
    if (!is_statement(list[i]))
      templates_.found(here + "/sql", "is missing, although the rule has other statements");
    if (list[i].has("lookup"))
      templates_.found(here + "/lookup",
                       "belongs beside \"requests\", because the statements are one transaction");
  }
}

void request_checker::login(const std::string& at, const json_value& node) {
  if (!node.is_object()) return templates_.found(at, "must be a request");
  templates_.only(node, at,
                  {"description", "method", "path", "body", "token", "expired", "lifetime_s",
                   "logout", "error", "booked", "rejected", "reason"},
                  {format_members});
  enter_rule(&node);
  query(at, node);
  for (const std::string name : {"token", "error"})
    if (node.has(name) && !is_pointer(*node.find(name)))
      templates_.found(at + '/' + name, "must be a JSON pointer into the response");
  if (node.has("expired") && node.find("expired")->members().empty())
    templates_.found(at + "/expired", "must be a condition that only an expired logon meets");
  else if (node.has("expired"))
    templates_.condition(at + "/expired", node.find("expired"), false);
  if (node.has("lifetime_s")) seconds(at + "/lifetime_s", node.find("lifetime_s"));
  if (const auto* logout = node.find("logout"); node.has("logout")) {
    templates_.only(*logout, at + "/logout", {"description", "method", "path", "body"},
                    {format_members});
    logout->is_object() ? query(at + "/logout", *logout)
                        : templates_.found(at + "/logout", "must be a request");
  }
  enter_rule(nullptr);
}

void request_checker::query(const std::string& at, const json_value& node) {
  constexpr std::array methods{"GET", "POST", "PUT", "PATCH", "DELETE"};
  if (node.has("method") && std::ranges::count(methods, node.text("method")) == 0)
    templates_.found(at + "/method", "must be one of GET, POST, PUT, PATCH, DELETE");
  target(at, node);
  outcomes(at, node);
}

void request_checker::seconds(const std::string& at, const json_value* node) {
  if (!node->is_number() || node->integer() < 1 || node->integer() > mapping_seconds_max)
    templates_.found(at, "must be between 1 and " + std::to_string(mapping_seconds_max));
}

}  // namespace millrace
