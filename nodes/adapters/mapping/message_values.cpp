// The mapping's text is searched, because a pointer may stand in a pattern, a condition or a
// template. Lua may compute a header's name, so it gets all headers.
#include "nodes/adapters/mapping/message_values.hpp"

#include <algorithm>

#include "nodes/adapters/kit/http/guarded_client.hpp"
#include "nodes/tables/header.hpp"
#include "schemas/text.hpp"

namespace millrace {

message_values::message_values(const json_value& file) {
  std::string text;
  for (const auto* part : {"/inbound/key", "/inbound/own_reference", "/inbound/rules", "/script"})
    if (const auto* node = file.at(part)) node->dump_to(text);
  const auto has = [&](const std::string& word) { return text.find(word) != std::string::npos; };
  const auto in_lua = [&](const char* name) { return has(std::string("millrace") + '.' + name); };
  source_ = has("/millrace/source") || in_lua("source");
  id_ = has("/millrace/message_id") || in_lua("message_id");
  all_headers_ = in_lua("headers");
  constexpr std::string_view prefix = "/millrace/headers/";
  for (auto at = text.find(prefix); at != std::string::npos; at = text.find(prefix, at)) {
    at += prefix.size();
    headers_.insert(text.substr(at, text.find_first_of("\"}", at) - at));
  }
}

json_value message_values::of(const connectors::pushed_message& message) const {
  if (!are_read()) return {};
  auto out = json_value::make_object();
  const auto add = [](json_value& to, const std::string& name, const std::string& value) {
    if (!value.empty() && is_utf8(name) && is_utf8(value)) to.set(name, value);
  };
  if (source_) add(out, "source", message.source);
  if (id_) add(out, "message_id", message.id);
  if (!all_headers_ && headers_.empty()) return out;
  auto headers = json_value::make_object();
  for (const auto& header : message.headers) {
    const auto is_it = [&](const auto& name) { return tables::is_same_column(name, header.first); };
    // A name such as routing-key only looks like that of a credential.
    const bool is_named = std::ranges::any_of(headers_, is_it) &&
                          !header.first.ends_with("authorization") && header.first != "cookie";
    if (is_named || (all_headers_ && !is_credential_header(header.first)))
      add(headers, header.first, header.second);
  }
  return std::move(out.set("headers", std::move(headers)));
}

}  // namespace millrace
