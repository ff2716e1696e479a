// Makes requests of a mapping's rules. A request that reads a secret is rendered twice: with hidden
// values for previews and logs, and with the real ones when it is sent. So no encoding can leak
// one.
#include <algorithm>
#include <array>

#include "nodes/adapters/format/embedded.hpp"
#include "nodes/adapters/mapping/mapping_requests.hpp"
#include "nodes/adapters/mapping/request_details.hpp"
#include "nodes/adapters/mapping/request_members.hpp"
#include "schemas/text.hpp"

namespace millrace {
namespace {

// A request is too large if it exceeds both this size and this multiple of its message's size.
constexpr std::size_t rendered_bytes_max = 1 << 20;
constexpr std::size_t rendered_growth_max = 8;

enum class request_role : std::uint8_t { write, search, lookup, query, result, login, logout };

const json_value& no_member() {
  static const json_value none;
  return none;
}

/// A request's own member, else that of "defaults". Null switches a default off.
const json_value& member_or_default(const json_value& file, const json_value& node,
                                    std::string_view name, bool inherits = true) {
  const auto* defaults = inherits ? file.find("defaults") : nullptr;
  const auto* found = node.find(name);
  if (found == nullptr && defaults != nullptr) found = defaults->find(name);
  return found != nullptr ? *found : no_member();
}

/// A request's node and those that it inherits from, the nearest first.
class lineage {
 public:
  lineage(const json_value& file, const json_value& own, const json_value* parent = nullptr,
          const json_value* rule = nullptr)
      : nodes_{&own, parent, rule, file.find("defaults")} {
    std::ranges::replace(nodes_, nullptr, &no_member());
  }

  [[nodiscard]] const json_value& own() const { return *nodes_.front(); }
  [[nodiscard]] const json_value& defaults() const { return *nodes_.back(); }
  [[nodiscard]] bool has_details() const {
    return std::ranges::any_of(nodes_, [](const auto* node) { return has_detail_member(*node); });
  }
  [[nodiscard]] const json_value& nearest(std::string_view name) const {
    const auto at = depth_of(name);
    return at < nodes_.size() ? *nodes_[at]->find(name) : no_member();
  }
  [[nodiscard]] const json_value& own_member(std::string_view name) const {
    const auto* found = own().find(name);
    return found != nullptr ? *found : no_member();
  }
  [[nodiscard]] const json_value& own_or_default(std::string_view name) const {
    const auto* inherited = defaults().find(name);
    return own().find(name) != nullptr || inherited == nullptr ? own_member(name) : *inherited;
  }

  /// Null for plain JSON. An action names one operation, so a lookup does not take its rule's.
  [[nodiscard]] json_value content(bool inherits_action) const {
    const auto& named = nearest("content");
    if (named.is_null()) return {};
    auto beside = json_value::make_object();
    for (const std::string_view name : {"namespace", "action"}) {
      const auto& value =
          name == "action" && !inherits_action ? own_or_default(name) : nearest(name);
      if (!value.is_null() && (!named.has(name) || depth_of(name) <= depth_of("content")))
        beside.set(name, value);
    }
    return formats::with_shorthand(named, beside);
  }

  [[nodiscard]] json_value headers() const {
    json_value::object out;
    for (const auto* node : nodes_)
      if (const auto* given = node->find("headers")) {
        if (given->is_null()) break;
        for (const auto& one : given->members())
          if (std::ranges::none_of(out, [&](const auto& nearer) {
                return fold_case(nearer.key) == fold_case(one.key);
              }))
            out.push_back(one);
      }
    std::erase_if(out, [](const auto& one) { return one.value.is_null(); });
    return out;
  }

 private:
  [[nodiscard]] std::size_t depth_of(std::string_view name) const {
    return static_cast<std::size_t>(
        std::ranges::find_if(nodes_, [&](const auto* one) { return one->find(name) != nullptr; }) -
        nodes_.begin());
  }

  std::array<const json_value*, 4> nodes_;
};

/// A pattern or a template. Nothing if the template leaves its value out.
result<std::optional<std::string>> text_of(template_renderer& render, const json_value& node,
                                           const json_value* item) {
  if (node.is_string()) {
    auto text = render.text(node.text(), item, template_renderer::escaping::none);
    if (!text) return std::move(text).error();
    return std::optional(*std::move(text));
  }
  const auto value = render.body(node, item);
  if (!value) return value.error();
  if (!*value) return std::optional<std::string>();
  return std::optional((**value).is_object() || (**value).is_array() ? (**value).dump()
                                                                     : (**value).text());
}

std::string method_of(const json_value& node, request_role role) {
  if (node.has("sql")) return std::string(statement_method);
  if (node.has("method")) return node.text("method");
  const bool is_listed_or_write = role == request_role::write || role == request_role::search;
  return is_listed_or_write || node.has("body") ? "POST" : "GET";
}

/// Fills the path and the body. `format` is null for JSON.
result<void> render_target(const json_value& node, const formats::format* format,
                           template_renderer& render, const json_value* item, mapped_request& out) {
  auto path = render.text(node.text("path"), item, template_renderer::escaping::url);
  if (!path) return std::move(path).error();
  out.path = *std::move(path);
  const auto* content = node.find("body");
  if (content == nullptr) return {};
  const auto tree = render.body(*content, item);
  if (!tree) return tree.error();
  if (!*tree) return {};
  if (format == nullptr) {
    (**tree).dump_to(out.body);
    return {};
  }
  auto encoded = format->encode(**tree);
  if (!encoded) return std::move(encoded).error();
  out.body = *std::move(encoded);
  return {};
}

/// A value that is left out keeps its place, as NULL.
result<void> render_statement(const json_value& node, template_renderer& render,
                              const json_value* item, mapped_request& out,
                              request_details& details) {
  out.path = statement_of(node);
  if (const auto* parameters = node.find("parameters"))
    for (const auto& one : parameters->items()) {
      auto value = render.body(one, item);
      if (!value) return std::move(value).error();
      details.parameters.push_back(std::move(*value).value_or(json_value()));
    }
  out.body = json_value(details.parameters).dump();
  return {};
}

result<void> render_headers(const json_value& headers, template_renderer& render,
                            const json_value* item, request_details& details) {
  for (const auto& [name, node] : headers.members()) {
    auto value = text_of(render, node, item);
    if (!value) return error{value.error().code, "header " + name + ": " + value.error().detail};
    if (!*value) continue;
    if ((*value)->find_first_of("\r\n") != std::string::npos)
      return error{"mapping.bad_value", "the header " + name + " would have a line break"};
    const auto folded = fold_case(name);
    std::erase_if(details.headers, [&](const auto& one) { return fold_case(one.first) == folded; });
    if (folded == "content-type")
      details.media_type = **std::move(value);
    else
      details.headers.emplace_back(name, **std::move(value));
  }
  return {};
}

/// The parts of a request that can have a secret. `details.format` is set already.
result<void> render_wire(const json_value& node, const json_value& headers,
                         template_renderer& render, const json_value* item, mapped_request& out,
                         request_details& details) {
  if (node.has("sql")) return render_statement(node, render, item, out, details);
  if (auto made = render_target(node, details.format.get(), render, item, out); !made) return made;
  if (details.format && node.has("body")) {
    details.media_type = details.format->media_type();
    details.headers = details.format->headers();
  }
  return render_headers(headers, render, item, details);
}

result<void> choose_formats(const lineage& from, request_role role, request_details& details) {
  if (from.own().has("sql")) return {};
  const bool is_of_rule = role == request_role::write || role == request_role::search;
  if (const auto content = from.content(is_of_rule); !content.is_null()) {
    auto format = formats::format_of(content);
    if (!format) return error{"mapping.bad_value", format.error().detail};
    details.format = *std::move(format);
    const auto name = details.format->name();
    if (name == "xml" || name.starts_with("soap")) details.response_format = details.format;
  }
  const auto& named = from.nearest("response_content");
  if (named.is_null()) return {};
  auto format = formats::format_of(named);
  if (!format) return error{"mapping.bad_value", format.error().detail};
  details.response_format = named.text() == "json" ? nullptr : *std::move(format);
  return {};
}

/// The conditions of "defaults" describe the response to a write. Only `rejected` also tells that a
/// search or a lookup has failed. In a result, it would reject the delivery instead.
void choose_conditions(const lineage& from, request_role role, request_details& details) {
  details.decode = from.nearest("decode");
  if (role == request_role::write) {
    details.booked = from.nearest("booked");
    details.rejected = from.nearest("rejected");
    details.accepted = from.nearest("accepted");
    details.reason = from.nearest("reason");
    return;
  }
  const bool stands_alone = role == request_role::result || role == request_role::login;
  details.booked = from.own_member("booked");
  details.rejected = stands_alone ? from.own_member("rejected") : from.own_or_default("rejected");
  details.reason = from.own_or_default("reason");
}

result<void> choose_late_rules(const lineage& from, template_renderer& render,
                               const json_value* item, late_rules& late) {
  late.is_polled = !from.nearest("result").is_null();
  late.stored_is_booked = from.nearest("on_stored").text() == "booked";
  late.within_s = static_cast<std::uint32_t>(from.nearest("result_within_s").integer());
  if (from.nearest("ticket").is_null()) return {};
  auto ticket = text_of(render, from.nearest("ticket"), item);
  if (!ticket) return std::move(ticket).error();
  late.ticket = std::move(*ticket).value_or("");
  return {};
}

/// Owns what it reads, because the request outlives its renderer.
auto revealer(const json_value& node, json_value headers, const template_renderer& render,
              const json_value* item, formats::format_ptr format, json_value ticket) {
  return [node, headers = std::move(headers), message = render.message(),
          context = render.context(), item = item != nullptr ? std::optional(*item) : std::nullopt,
          format = std::move(format), ticket = std::move(ticket)](
             const json_value& file, const private_values& values) -> result<mapped_request> {
    template_renderer again(file, message, context);
    again.use_private(values);
    if (!ticket.is_null()) again.add_context("ticket", ticket);
    mapped_request out;
    request_details details{.format = format};
    const auto made = render_wire(node, headers, again, item ? &*item : nullptr, out, details);
    // The same has worked with hidden values, and a format's error would quote the real one.
    if (!made && made.error().code != "mapping.missing")
      return error{"mapping.bad_value", "a secret or token does not fit its place in the request"};
    if (!made) return made.error();
    out.details = std::make_shared<request_details>(std::move(details));
    return out;
  };
}

/// The method, path, body and details of any request.
result<mapped_request> render_parts(const lineage& from, request_role role,
                                    template_renderer& render, const json_value* item) {
  const auto& node = from.own();
  render.use_private(private_values::hidden());
  const auto reads_before = render.private_reads();
  mapped_request out{method_of(node, role), {}, {}, {}};
  if (!from.has_details()) {
    if (auto made = render_target(node, nullptr, render, item, out); !made) return made.error();
    if (render.private_reads() == reads_before) return out;
    out.body.clear();
  }
  request_details details{.has_links = role == request_role::query, .is_listed = node.has("name")};
  auto headers = role == request_role::login ? from.own_member("headers") : from.headers();
  auto made = choose_formats(from, role, details);
  if (made) made = render_wire(node, headers, render, item, out, details);
  if (made && (role == request_role::write || role == request_role::search))
    made = choose_late_rules(from, render, item, details.late);
  if (!made) return made.error();
  choose_conditions(from, role, details);
  if (render.private_reads() != reads_before) {
    const auto* ticket = render.find("/millrace/ticket", nullptr);
    details.reveal = revealer(node, std::move(headers), render, item, details.format,
                              ticket != nullptr ? *ticket : json_value());
    details.hidden_path = out.path;
    details.hidden_body = out.body;
  }
  out.details = std::make_shared<request_details>(std::move(details));
  return out;
}

result<lookup_request> render_lookup_in(const lineage& from, template_renderer& render) {
  auto made = render_parts(from, request_role::lookup, render, nullptr);
  if (!made) return std::move(made).error();
  return lookup_request{std::move(made->method), std::move(made->path), std::move(made->body),
                        from.own().text("document"), std::move(made->details)};
}

void choose_error(const json_value& file, const json_value& node, response_rules& rules) {
  const bool names_error = node.find("error") != nullptr || file.at("/defaults/error") != nullptr;
  rules.error_pointer =
      names_error ? member_or_default(file, node, "error").text() : std::string(success_flag);
}

result<mapped_request> render_alone(const json_value& file, const lineage& from, request_role role,
                                    const json_value& message, const mapping_context& context) {
  template_renderer render(file, message, context);
  auto out = render_parts(from, role, render, nullptr);
  if (out) choose_error(file, from.own(), out->response);
  return out;
}

/// Replaces `hidden` at the end of `text`, if it is still there.
void put_back(std::string& text, const std::string& hidden, const std::string& real) {
  if (hidden != real && !hidden.empty() && text.ends_with(hidden))
    text.replace(text.size() - hidden.size(), hidden.size(), real);
}

}  // namespace

const request_details& details_of(const mapped_request& request) {
  static const request_details plain;
  return request.details ? *request.details : plain;
}

json_value shown_headers(const request_details* details) {
  json_value out;
  if (details == nullptr) return out;
  if (!details->media_type.empty()) out.set("Content-Type", details->media_type);
  for (const auto& [name, value] : details->headers) out.set(name, value);
  return out;
}

result<lookup_request> render_lookup(template_renderer& render, const json_value& lookup) {
  if (lookup.is_null()) return lookup_request{};
  return render_lookup_in({render.file(), lookup}, render);
}

result<mapped_request> render_request(const json_value& file, const json_value& node,
                                      const json_value& message, template_renderer& render,
                                      const json_value* item, const json_value* rule) {
  // The requests of a list book different things, so they share no document and no lookup.
  const bool is_alone = !node.has("name");
  const auto role = !is_alone && is_search(node) ? request_role::search : request_role::write;
  auto out = render_parts({file, node, rule}, role, render, item);
  if (!out) return out;
  out->document_pointer = member_or_default(file, node, "document", is_alone).text();
  // The statements of a list are one transaction, so they have the lookup of a single request.
  const auto& lookup = rule != nullptr && rule->has("lookup")
                           ? *rule->find("lookup")
                           : member_or_default(file, node, "lookup", is_alone || node.has("sql"));
  if (!lookup.is_null()) {
    auto asked = render_lookup_in({file, lookup, &node, rule}, render);
    if (!asked) return std::move(asked).error();
    out->lookup = *std::move(asked);
  }
  auto& rules = out->response;
  rules.needs_document =
      !out->document_pointer.empty() &&
      member_or_default(file, node, "document_optional", is_alone).text() != "true";
  rules.waits_after_202 =
      member_or_default(file, node, "on_202").text() == "wait" && !details_of(*out).late.is_polled;
  choose_error(file, node, rules);
  for (const auto& text : member_or_default(file, node, "retry_on").items())
    rules.retry_on.push_back(text.text());
  if (out->body.size() > rendered_bytes_max &&
      out->body.size() > rendered_growth_max * message.dump().size())
    return error{"mapping.too_large",
                 "the rendered message exceeds both 1 MiB and 8 times its source"};
  return out;
}

result<mapped_request> render_query(const json_value& file, const json_value& node,
                                    const json_value& message, const mapping_context& context) {
  return render_alone(file, {file, node}, request_role::query, message, context);
}

result<mapped_request> render_login(const json_value& file, const std::string& plant) {
  return render_alone(file, {file, *file.find("login")}, request_role::login,
                      json_value::make_object(), {plant, {}, {}});
}

result<mapped_request> render_logout(const json_value& file, const std::string& plant) {
  const auto& login = *file.find("login");
  auto formats = json_value::make_object();  // the headers of the logon itself may have a password
  for (const auto* name : {"content", "namespace", "response_content"})
    if (const auto* value = login.find(name)) formats.set(name, *value);
  return render_alone(file, {file, *login.find("logout"), &formats}, request_role::logout,
                      json_value::make_object(), {plant, {}, {}});
}

result<mapped_request> render_result(const json_value& file, const json_value& envelope,
                                     const mapping_context& context, const std::string& ticket) {
  template_renderer render(file, envelope, context_for(envelope, context));
  if (!ticket.empty()) render.add_context("ticket", ticket);
  const auto rule = choose_rule(file, envelope, render);
  if (!rule) return rule.error();
  const auto& node = member_or_default(file, *rule->node, "result");
  if (node.is_null())
    return error{"mapping.no_delivery",
                 "the rule of " + envelope.text("type") + " has no \"result\""};
  auto out = render_parts({file, node, rule->node}, request_role::result, render, nullptr);
  if (out) out->document_pointer = node.text("document");
  return out;
}

result<mapped_request> revealed(const json_value& file, mapped_request request,
                                const private_values& values) {
  const auto& hidden = details_of(request);
  if (!hidden.reveal) return request;
  auto real = hidden.reveal(file, values);
  if (!real) return real;
  put_back(request.path, hidden.hidden_path, real->path);
  put_back(request.body, hidden.hidden_body, real->body);
  request.details = std::move(real->details);
  return request;
}

result<json_value> decode_response(const mapped_request& request, std::string_view body) {
  if (body.find_first_not_of(" \t\r\n") == std::string_view::npos) return json_value();
  const auto& details = details_of(request);
  const auto format = details.response_format ? result<formats::format_ptr>(details.response_format)
                                              : formats::format_of("json");
  auto tree = format ? (*format)->decode(body) : format.error();
  if (!tree || details.decode.is_null()) return tree;
  return formats::decode_fields(*std::move(tree), details.decode);
}

}  // namespace millrace
