// Parts of a CloudEvent's text. A quotation mark inside a JSON string is escaped, so the first
// `,"data":` is the member itself.
#include "nodes/adapters/feed/feed_sink.hpp"

#include "nodes/common/utf8_repair.hpp"
#include "schemas/json.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors {
namespace {

constexpr std::string_view data_member = R"(,"data":)";

}  // namespace

std::string_view feed_event::data() const {
  const auto member = json.find(data_member);
  if (member == std::string::npos) return {};
  const auto start = member + data_member.size();
  return std::string_view(json).substr(start, json.size() - 1 - start);
}

std::string feed_event::json_with_reference(std::string_view uri) const {
  auto out = json.substr(0, std::min(json.find(data_member), json.size() - 1)) + R"(,"dataref":)";
  append_json_string(uri, out);
  return out + '}';
}

error unreadable_actor(const std::string& kind, const std::string& id) {
  return {"actor.quarantined", "The state of " + kind + '/' + id +
                                   " cannot be read. Run `millrace cluster doctor` to repair it."};
}

std::string well_formed(std::string text) {
  if (is_utf8(text)) return text;
  std::string_view rest = text;
  return gateway::take_as_utf8(rest, "\uFFFD");
}

}  // namespace millrace::connectors
