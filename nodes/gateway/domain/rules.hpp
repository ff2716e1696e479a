// Business rules over HTTP, and their way to the plants.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "nodes/gateway/core.hpp"
#include "nodes/services/rules_adoption.hpp"

namespace millrace::gateway {

/// GET /v1/rules[?plant=]: the catalogue; of a plant with what it works by.
void get_rules(core& g, const call_ptr& c);
/// PUT /v1/rules {level, region | plant, rules, reason}: sets them, then the plants adopt.
void put_rules(core& g, const call_ptr& c);
/// GET /v1/rules/history?level=&region=&plant=: the versions of a set.
void get_rule_history(core& g, const call_ptr& c);
/// POST /v1/rules/dry-run {plant, rules, after?}: what they would have changed in the past.
void post_rules_dry_run(core& g, const call_ptr& c);

}  // namespace millrace::gateway
