// The released names of what Sparkplug now shares with OPC UA.
#pragma once

#include "nodes/adapters/kit/machines/metric_changes.hpp"
#include "nodes/adapters/mqtt/sparkplug_sessions.hpp"

namespace millrace::connectors::sparkplug {

using machines::metric_changes;
using machines::watched_metrics;

}  // namespace millrace::connectors::sparkplug
