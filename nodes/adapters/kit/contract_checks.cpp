// The writing checks place one hold, repeat it as the outbox would after each kind of fault, and
// release it. A repeat passes if the system names the same document as the first time.
#include "nodes/adapters/kit/contract_checks.hpp"

#include <algorithm>
#include <future>
#include <thread>

#include "nodes/common/wall_clock.hpp"
#include "schemas/json.hpp"

namespace millrace::connectors {
namespace {

constexpr int contract_attempts_max = 4;
constexpr std::chrono::milliseconds contract_retry_pause{500};

/// Gives `a` a hold's delivery of that type. The body stays null if the lot's name is invalid.
void set_hold_body(attempt& a, std::string_view type, const char* flag, const test_lot& lot) {
  auto data = json_value::make_object({{"hold", a.correlation},
                                       {"batch", a.key},
                                       {"erp_batch", a.key},
                                       {"reason", "millrace endpoint test"},
                                       {flag, true}});
  data.set("material", lot.material.empty() ? a.key : lot.material);
  const auto& model = schema_model::built_in();
  const auto& table =
      *std::ranges::find(model.kind("hold")->deliveries, type, &table_model::wire_name);
  a.member = table.member;
  if (auto body = json_to_table(model, table, data.dump()))
    a.body = std::make_shared<const bytes>(*std::move(body));
}

attempt_result deliver_once(output& out, const attempt& a) {
  const auto promise = std::make_shared<std::promise<attempt_result>>();
  auto future = promise->get_future();
  out.attempt_delivery(a, [promise](attempt_result r) { promise->set_value(std::move(r)); });
  return future.get();
}

attempt_result deliver_with_retries(output& out, attempt a) {
  for (int left = contract_attempts_max;; ++a.attempt) {
    auto r = deliver_once(out, a);
    r.unknown = a.may_repeat |= r.unknown;
    if (r.what != attempt_result::verdict::retry || --left == 0) return r;
    std::this_thread::sleep_for(contract_retry_pause);
  }
}

check_result booking_check(std::string name, const attempt_result& r) {
  using enum check_result::verdict;
  if (r.pending || r.what == attempt_result::verdict::accepted)
    return {std::move(name), skipped, "Accepted, but not confirmed."};
  if (r.what != attempt_result::verdict::acknowledged) return {std::move(name), failed, r.detail};
  return {std::move(name), passed, r.document.empty() ? "" : "Document " + r.document + '.'};
}

check_result repeat_check(std::string name, const attempt_result& first, const attempt_result& r) {
  using enum check_result::verdict;
  if (r.what != attempt_result::verdict::acknowledged) return {std::move(name), failed, r.detail};
  if (first.document.empty())
    return {std::move(name), skipped, "The system names no document to compare."};
  if (r.document == first.document) return {std::move(name), passed, "Booked once."};
  return {std::move(name), failed,
          "Booked twice: documents " + first.document + " and " + r.document + '.'};
}

check_result must_wait_check(std::string name, const attempt_result& r, std::string if_booked) {
  using enum check_result::verdict;
  if (r.what == attempt_result::verdict::retry)
    return {std::move(name), passed, "The delivery waits."};
  if (r.what == attempt_result::verdict::acknowledged)
    return {std::move(name), skipped, std::move(if_booked)};
  return {std::move(name), failed, "The delivery was given up: " + r.detail};
}

/// Makes one attempt only, so that the account is not locked.
check_result credentials_check(const connector& protocol, endpoint_context context,
                               const attempt& repeat) {
  bool changed = false;
  for (const char* name : {"password", "token", "client_secret"}) {
    if (!context.settings.has(name)) continue;
    context.settings.values[name] = {"expired"};
    changed = true;
  }
  const auto out = protocol.open_output(context);
  if (!changed || !out)
    return {"expired credentials", check_result::verdict::skipped,
            "The endpoint has no password or token."};
  return must_wait_check("expired credentials", deliver_once(**out, repeat),
                         "The system accepted wrong credentials.");
}

std::vector<check_result> writing_checks(const connector& protocol, const endpoint_context& context,
                                         output& out, const test_lot& lot) {
  auto place = test_hold(context, lot);
  if (const auto limit = out.limits(context.plant, context.system).timeout_ms; limit > 0)
    place.timeout_ms = limit;
  if (!place.body)
    return {{"delivery", check_result::verdict::failed, "The lot's name is invalid."}};
  if (const auto shown = out.preview(place); !shown)
    return {{"delivery", check_result::verdict::skipped,
             "The test hold cannot be sent: " + shown.error().detail}};
  const auto first = deliver_with_retries(out, place);
  std::vector checks{booking_check("delivery", first)};
  const bool accepted = first.what == attempt_result::verdict::acknowledged;
  // A queued hold is not repeated, since there is no document to compare. But it needs its release.
  if (!accepted && !first.unknown && first.what != attempt_result::verdict::accepted) return checks;
  if (!accepted)
    checks.back().detail += " (check that hold " + place.correlation + " does not remain)";
  auto repeat = place;
  repeat.may_repeat = true;
  repeat.repeat_age_ms = UINT32_MAX;
  if (accepted)
    checks.push_back(
        repeat_check("duplicate after a lost response", first, deliver_with_retries(out, repeat)));
  // Further repeats could leave the lot blocked in a system that does not recognise them.
  const bool safe = checks.back().what == check_result::verdict::passed;
  if (safe) {
    if (const auto fresh = protocol.open_output(context))
      checks.push_back(repeat_check("leader change", first, deliver_with_retries(**fresh, repeat)));
    auto hurried = repeat;
    hurried.timeout_ms = 2;
    checks.push_back(must_wait_check("slow system", deliver_once(out, hurried),
                                     "The system responded before the timeout."));
    checks.push_back(credentials_check(protocol, context, repeat));
  }
  auto lift = place;
  lift.id = lift.reference = "msg_" + context.plant + "_0_" + std::to_string(++lift.number);
  set_hold_body(lift, "quality.hold.lift.v1", "last", lot);
  checks.push_back(booking_check("release", deliver_with_retries(out, lift)));
  // A state does not show that a released hold was there, so a late repeat would place it again.
  if (safe && first.document != read_back_document)
    checks.push_back(
        repeat_check("late and reordered repeat", first, deliver_with_retries(out, repeat)));
  return checks;
}

bool is_delivery_type(std::string_view type) {
  return std::ranges::any_of(schema_model::built_in().kinds(), [type](const kind_model& kind) {
    return std::ranges::count(kind.deliveries, type, &table_model::wire_name) > 0;
  });
}

/// Loading a mapping accepts any type, because a kind may be rolled out after its rule.
void check_delivery_types(const endpoint_context& context, std::vector<check_result>& checks) {
  const auto file = json_value::parse(context.settings.text("mapping"));
  const auto* rules = file ? file->find("deliveries") : nullptr;
  if (rules == nullptr) return;
  for (const auto& [type, rule] : rules->members())
    if (type != "*" && !is_delivery_type(type))
      checks.push_back({"mapping", check_result::verdict::failed,
                        "There is no delivery type " + type +
                            ". docs/reference/deliveries.md lists the types."});
}

}  // namespace

attempt test_hold(const endpoint_context& context, const test_lot& lot) {
  attempt a;
  a.plant = context.plant;
  a.system = context.system;
  a.filed_at = gateway::wall_clock();
  a.number = static_cast<std::uint64_t>(a.filed_at.micros());
  a.id = a.reference =
      "msg_" + a.plant + "_0_" + std::to_string(a.number);  // no plant has generation 0
  a.key = lot.batch.empty() ? "MILLRACE-TEST" : lot.batch;
  a.correlation = "TEST-" + std::to_string(a.number);
  a.kind = "hold";
  a.actor = "hold/" + a.correlation;
  a.lane = Lane::hold;
  a.sets_state = true;
  set_hold_body(a, "quality.hold.place.v1", "first", lot);
  return a;
}

std::vector<check_result> run_contract_checks(const connector& protocol,
                                              const endpoint_context& context, bool allow_writes,
                                              const test_lot& lot) {
  using enum check_result::verdict;
  auto checks = protocol.check ? protocol.check(context) : std::vector<check_result>();
  if (!protocol.open_output || (protocol.enabled && !protocol.enabled(context.settings).out))
    return checks;
  check_delivery_types(context, checks);
  if (!allow_writes) {
    checks.push_back({"delivery", skipped,
                      "Nothing was written. Use --allow-writes to place and release a test hold."});
  } else if (std::ranges::count(checks, failed, &check_result::what) > 0) {
    checks.push_back({"delivery", skipped, "Nothing was written, because a check failed."});
  } else if (const auto out = protocol.open_output(context)) {
    std::ranges::move(writing_checks(protocol, context, **out, lot), std::back_inserter(checks));
  } else {
    checks.push_back({"delivery", failed, out.error().detail});
  }
  return checks;
}

}  // namespace millrace::connectors
