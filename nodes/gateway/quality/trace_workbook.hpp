// The records of a trace as a workbook for an auditor. Pure.
#pragma once

#include <map>

#include "nodes/common/json_value.hpp"
#include "nodes/tables/workbook_writer.hpp"

namespace millrace::gateway {

/// `trace` has the API's type TraceRecords. Dates are shown in each plant's time zone.
[[nodiscard]] std::vector<tables::written_sheet> trace_sheets(
    const json_value& trace, const std::map<std::string, std::string>& zones);

}  // namespace millrace::gateway
