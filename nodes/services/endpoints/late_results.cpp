#include "nodes/services/endpoints/late_results.hpp"

namespace millrace::endpoints {
namespace {

using endpoint_input::Status;

void keep(record_report& report, Status status, const error& why) {
  if (report.status == Status::waiting) return;  // its automatic retry meets this one again
  report.status = status;
  report.code = why.code;
  report.reason = why.detail;
}

void note_outcome(const result_job& job, const late_result& one, const result<void>& outcome) {
  auto& report = job.commands.report;
  const auto code = outcome ? std::string() : outcome.error().code;
  const bool is_skipped = code == "result.unknown" && job.mapped.skips_unknown_results;
  if (!outcome && !code.starts_with("result.")) {
    job.commands.failure = outcome.error();
    return;
  }
  auto line = json_value::make_object({{"kind", "delivery"},
                                       {"id", one.name},
                                       {"command", one.booked ? "booked" : "rejected"},
                                       {"outcome", outcome                     ? "accepted"
                                                   : code == "result.repeated" ? "duplicate"
                                                                               : "refused"}});
  if (!outcome) line.set("code", code).set("detail", outcome.error().detail);
  report.commands.push(std::move(line));
  if (outcome || code == "result.repeated") {
    if (report.status == Status::filtered || report.status == Status::duplicate)
      report.status = outcome ? Status::committed : Status::duplicate;
  } else if (!is_skipped) {
    keep(report, code == "result.early" ? Status::waiting : Status::rejected,
         {code, "Result for " + one.name + ": " + outcome.error().detail});
  }
}

result<void> check_sender(const command_origin& origin) {
  if (origin.system == System::none)
    return error{"config.invalid", "Give the endpoint the system whose results it reads."};
  if ((origin.allowed & system_bit(origin.system)) == 0)
    return error{"command.not_owner", std::string("This record needs a token for ") +
                                          EnumNameSystem(origin.system) + '.'};
  return {};
}

}  // namespace

void settle_deliveries(blocking_engine& engine, const command_origin& origin, bool dry_run,
                       std::span<const result_job> jobs) {
  std::vector<std::pair<const result_job*, late_result>> all;
  const auto allowed = check_sender(origin);
  for (const auto& job : jobs) {
    if (!allowed) {
      keep(job.commands.report, Status::rejected, allowed.error());
      continue;
    }
    if (job.mapped.commands.empty()) job.commands.report.status = Status::filtered;
    for (std::size_t position = 0; auto one : job.mapped.results) {
      one.origin = origin.endpoint + '/' + job.commands.record + '/' + std::to_string(position++);
      all.emplace_back(&job, std::move(one));
    }
  }
  const principal by{"endpoint:" + origin.endpoint, system_bit(origin.system), origin.sender};
  const auto outcomes =
      engine.call_all<void>(all.size(), [&](engine_api& api, std::size_t i, done<void> cb) {
        api.settle_delivery(origin.plant, origin.system, all[i].second, by, dry_run, std::move(cb));
      });
  for (std::size_t i = 0; i < all.size(); ++i)
    note_outcome(*all[i].first, all[i].second, outcomes[i]);
  for (const auto& job : jobs)
    if (auto& report = job.commands.report; report.status == Status::filtered)
      report.reason = "The result names no open message.";
}

}  // namespace millrace::endpoints
