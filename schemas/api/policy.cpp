// Business rules and service levels.
// Operations that name their plant in the body are authorized by their handlers.
#include "schemas/api/areas.hpp"

namespace millrace::api {
namespace {

void declare_rules(description& out, const schema_model& model) {
  out.types["Rule"] = R"({name, type: `choice`|`whole`|`number`|`words`, default, meaning,
      choices?: string[], minimum?: integer, maximum?: integer, adopted?: boolean, value?,
      level?, version?: integer})";
  out.types["RuleLevel"] = "`enterprise`|`region`|`plant`";
  out.types["RuleValues"] = "map<string|number|boolean|null>";
  out.add({.route = "GET /v1/rules",
           .summary = "List business rules, with the values in force at a plant",
           .needs = access::read,
           .plants = scope::filtered,
           .query = "plant?",
           .response = R"({items: Rule[], enterprise_version?: integer,
             region_version?: integer, plant_version?: integer, adopted_at?: Time})"});
  out.add({.route = "PUT /v1/rules",
           .summary = "Set rules of the enterprise, a region or a plant",
           .needs = access::operator_write,
           .plants = scope::filtered,
           .request = "{level: RuleLevel, region?, plant?, rules: RuleValues, reason}",
           .response = R"({address, sequence: integer, adopted: {plant, sequence: integer,
             code?, detail?}[]})"});
  out.add(
      {.route = "GET /v1/rules/history",
       .summary = "List the versions of a rule set",
       .needs = access::read,
       .plants = scope::filtered,
       .query = "level: RuleLevel, region?, plant?, ...Paging",
       .response = model.kind("rule_set") != nullptr ? "page<rule_set.VersionRow>" : "page<any>"});
  out.add({.route = "POST /v1/rules/dry-run",
           .summary = "Try rules against a plant's past events",
           .needs = access::read,
           .plants = scope::filtered,
           .request = "{plant, rules: RuleValues, after?}",
           .response = R"({plant, events: integer, from?: Time, to?: Time,
             differences: integer, next?, not_rehearsed: string[], items: {rule, actor,
             at?: Time, was, would, correlation?}[]})"});
}

void declare_service_levels(description& out) {
  out.types["ServiceLevel"] = R"({plant, name, meaning?, from, to?, target_ms?: integer,
      share_good?, share_total?, objective_percent: DecimalString, window_h: integer,
      good: integer, bad: integer, compliance_percent: DecimalString, p50_ms: integer,
      p95_ms: integer, p99_ms: integer, open: integer, overdue: integer, forgotten: integer,
      oldest_ms: integer, burn_5m: DecimalString, burn_1h: DecimalString, alerting: boolean,
      caught_up: boolean, breaches?: {key, correlation?, began?: Time, transaction?,
      took_ms: integer, open: boolean}[], series?: PeriodCount[], hourly?: PeriodCount[]})";
  out.types["PeriodCount"] = "{at: Time, good: integer, bad: integer}";
  out.add({.route = "GET /v1/slas",
           .summary = "List service levels with percentiles, breaches and burn rates",
           .needs = access::read,
           .plants = scope::filtered,
           .query = "plant?, name?, series?: boolean",
           .response = "{items: ServiceLevel[]}"});
}

}  // namespace

void describe_policy(description& out, const schema_model& model) {
  declare_rules(out, model);
  declare_service_levels(out);
}

}  // namespace millrace::api
