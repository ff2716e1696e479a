// Events as CloudEvents 1.0 (structured JSON), and their cursors.
// A cursor carries the generation, so that one from before a re-founding cannot be taken for one of
// now.
#include "nodes/gateway/cloud_event.hpp"

#include <algorithm>
#include <limits>

#include "nodes/common/json_text.hpp"
#include "nodes/common/path.hpp"

namespace millrace::gateway {
namespace {

std::string zero_padded(std::uint64_t value, std::size_t width) {
  const auto digits = std::to_string(value);
  return std::string(width - digits.size(), '0') + digits;
}

}  // namespace

result<position> parse_position(std::string_view text) {
  if (text.empty() || text == "0") return position();
  if (const auto p = read_position(text)) return *p;
  return error{"cursor.invalid",
               "The cursor is invalid. Use one from an earlier response, or 0 to start over."};
}

std::string to_text(const vector_cursor& c) {
  return c.size() == 1 ? c.front().second.text() : to_named_text(c);
}

std::string to_named_text(const vector_cursor& c) {
  std::string out;
  for (const auto& [plant, p] : c) out += (out.empty() ? "" : ",") + plant + ':' + p.text();
  return out;
}

result<vector_cursor> parse_cursor(std::string_view text, const std::vector<std::string>& plants) {
  vector_cursor out;
  for (const auto& p : plants) out.emplace_back(p, position{});
  if (text.empty() || text == "0") return out;
  if (text.find(':') == std::string_view::npos) {
    auto p = parse_position(text);
    if (!p) return p.error();
    if (out.size() != 1)
      return error{"cursor.invalid",
                   "The cursor names no plant. Prefix it with its plant: <plant>:" + p->text()};
    out.front().second = *p;
    return out;
  }
  while (!text.empty()) {
    const auto end = std::min(text.find(','), text.size());
    const auto part = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const auto colon = part.find(':');
    if (colon == std::string_view::npos)
      return error{"cursor.invalid", "a part of the cursor names no plant"};
    auto p = parse_position(part.substr(colon + 1));
    if (!p) return p.error();
    for (auto& [plant, held] : out)
      if (plant == part.substr(0, colon)) held = *p;
  }
  return out;
}

void append_cloud_event(const schema_model& model, std::string_view plant, const event_view& e,
                        std::string& out) {
  json_object o(out);
  const position p{e.generation, e.index, e.ordinal};
  o.text("specversion", "1.0");
  o.text("id", std::string(plant) + '/' + p.text());
  const auto* kind = model.kind(e.kind);
  o.text("source", "/v1/plants/" + encode_segment(plant));
  o.text("type", e.type);
  if (!e.kind.empty()) o.text("subject", e.kind + '/' + e.id);
  o.text("time", e.stamp.to_string());
  o.text("datacontenttype", "application/json");
  o.some("correlationid", e.correlation);
  o.some("causationid", e.causation);
  o.some("principal", e.principal);
  o.some("onbehalfof", e.on_behalf_of);
  o.text("sequence", std::to_string(e.sequence));
  o.text("position", zero_padded(p.generation, 10) + '.' + zero_padded(p.index, 20) + '.' +
                         zero_padded(p.ordinal, 10));
  const auto* type = kind == nullptr ? nullptr : kind->event(e.member);
  if (type != nullptr)
    table_to_json(model, *type, e.body, o.key("data"));
  else if (!e.body.empty())
    o.raw("data", std::string_view(reinterpret_cast<const char*>(e.body.data()), e.body.size()));
}

}  // namespace millrace::gateway
