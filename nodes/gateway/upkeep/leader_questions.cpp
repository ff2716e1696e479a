// All times are compared on the leader's monotonic clock, so the nodes' clocks need not agree.
#include "nodes/gateway/upkeep/leader_questions.hpp"

#include "nodes/common/wall_clock.hpp"
#include "nodes/health/cluster_json.hpp"
#include "nodes/services/endpoints/endpoint_service.hpp"

namespace millrace::gateway {
namespace {

using question_time = std::chrono::steady_clock::time_point;

leader_answer catch_up_inputs(endpoints::endpoint_service& service, const json_value& question,
                              question_time asked_at) {
  const auto& names = health::items(question, "names");
  const std::chrono::milliseconds age_max(health::integer(question, "age_max_ms"));
  const auto wanted = std::max(asked_at - age_max, question_time(std::chrono::milliseconds(1)));
  leader_answer out;
  service.for_each_poller(question.text("plant"), [&](const std::string& name, auto& poller) {
    if (std::ranges::count(names, json_value(name)) == 0) return;
    const auto now = poller.progress().now();
    if (now.read_until < wanted && poller.progress().want(wanted)) poller.task().wake();
    auto entry = json_value::make_object({{"current", now.read_until >= wanted}});
    if (now.read_until != question_time()) {
      const auto age = std::chrono::steady_clock::now() - now.read_until;
      entry.set("read_until",
                wall_clock().plus_ms(-age / std::chrono::milliseconds(1)).to_string());
    }
    out.is_final &= now.read_until >= wanted || now.failing;
    out.body.set(name, std::move(entry));
  });
  if (out.body.members().size() < names.size()) {  // a new endpoint, or a new leader
    service.refresh();
    out.is_final = false;
  }
  return out;
}

leader_answer describe_hold_proof(endpoints::endpoint_service& service, const json_value& question,
                                  question_time asked_at) {
  const auto hold = question.text("hold");
  const bool verify = question.text("verify") == "true";
  leader_answer out;
  service.for_each_poller(question.text("plant"), [&](const std::string&, auto& poller) {
    auto* verifier = poller.verifier();
    if (verifier == nullptr) return;
    if (verify && verifier->request(hold, asked_at)) poller.task().wake();
    const auto proof = verifier->proof_of(hold);
    const auto progress = poller.progress().now();
    const bool failing = progress.stalled || (progress.failing && verifier->needs_input());
    const bool is_final = !verify || failing || proof.checked >= asked_at;
    out.is_final &= is_final;
    auto body = json_value::make_object();
    body.set("problem", failing    ? "The endpoint's input fails."
                        : is_final ? proof.problem
                                   : "The verification has not finished yet.");
    if (proof.verified_at.given()) body.set("verified_at", proof.verified_at.to_string());
    out.body.set(EnumNameSystem(verifier->system()), std::move(body));
  });
  return out;
}

}  // namespace

leader_answer answer_as_leader(endpoints::endpoint_service& service, const json_value& question,
                               question_time asked_at) {
  return question.text("ask") == "inputs" ? catch_up_inputs(service, question, asked_at)
                                          : describe_hold_proof(service, question, asked_at);
}

}  // namespace millrace::gateway
