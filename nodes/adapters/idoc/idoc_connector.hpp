// The connector for SAP IDocs in XML form.
// See docs/connectors/idoc.md.
#pragma once

#include "nodes/adapters/connector.hpp"

namespace millrace::connectors {

[[nodiscard]] connector idoc_connector();

}  // namespace millrace::connectors
