// The words below are those of released versions, and do not follow today's sentences.
#include "nodes/health/older_problems.hpp"

#include <array>

#include "nodes/health/cluster_json.hpp"
#include "nodes/health/doctor.hpp"

namespace millrace::health {
namespace {

struct opening {
  std::string_view words, code, verb = {};
};
constexpr auto openings = std::to_array<opening>({
    {"dead letters", "dead_letters"},
    {"deliveries fail", "deliveries_failing", "test"},
    {"its input fails", "input_failing", "test"},
    {"its feed fails", "feed_failing"},
    {"its feed lags", "feed_lagging"},
    {"its feed has a gap", "feed_gap"},
    {"rejected records", "records_kept", "rejected"},
    {"a record has waited", "records_kept", "rejected"},
    {"its last test failed", "endpoint_misconfigured", "test"},
    {"a push was refused", "push_refused", "test"},
});

json_value finding_of(const json_value& endpoint, const std::string& sentence) {
  constexpr std::string_view lacks_secret = " lacks the secret ";
  const auto plant = endpoint.text("plant");
  const auto which = shell_word(endpoint.text("name")) + " --plant " + plant;
  auto out = json_value::make_object({{"detail", sentence}});
  for (const auto& one : openings) {
    if (!sentence.starts_with(one.words)) continue;
    if (!one.verb.empty())
      out.set("command", "millrace endpoint " + std::string(one.verb) + ' ' + which);
    if (one.code == "dead_letters") out.set("command", "millrace dlq list --plant " + plant);
    if (const auto* resumed = endpoint.at("/feed/gap/resumed"); resumed && one.code == "feed_gap")
      out.set("command",
              "millrace endpoint update " + which + " --set accepted_gap=" + resumed->text());
    return out.set("code", one.code);
  }
  const auto at = sentence.find(lacks_secret);
  if (at == std::string::npos) return out.set("code", "endpoint_misconfigured");
  const auto from = at + lacks_secret.size();
  const auto name = sentence.substr(from, sentence.find(". ", from) - from);
  return out.set("code", "secret_missing")
      .set("command", "millrace secret set " + shell_word(name));
}

}  // namespace

json_value::array findings_of(const json_value& endpoint) {
  if (const auto* findings = endpoint.find("findings")) return findings->items();
  json_value::array out;
  for (const auto& one : items(endpoint, "problems"))
    out.push_back(finding_of(endpoint, one.text()));
  return out;
}

}  // namespace millrace::health
