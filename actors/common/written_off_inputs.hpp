// An ERP's issue to one of its own productions reaches the lot as an adjustment whose document
// names the order. The lot keeps a sum for each order, apart from its counts, so that no tolerance
// applies. The made-from link that follows names the order too, and accounts for that sum.
//
//   document := "erp-order/" order
//   report   := "loss/" issue "/" order       (issue has no "/")
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "actors/common/row_keys.hpp"

namespace millrace::actors {

inline constexpr std::string_view written_off_prefix = "loss/";
/// These start the reports of a connector's links for inputs that the MES has reported.
inline constexpr std::string_view posted_input_prefix = "used/", unposted_input_prefix = "sent/";
inline constexpr std::string_view erp_issue_prefix = "erp-order/";
/// Stands for the order of an issue that names none.
inline constexpr std::string_view no_erp_order = "none";

/// Whether a made-from link with that report stands for an input that the MES has reported.
[[nodiscard]] inline bool is_reported_input(std::string_view report) {
  return report.starts_with(posted_input_prefix) || report.starts_with(unposted_input_prefix);
}

[[nodiscard]] inline std::string erp_issue_document(std::string_view order) {
  return std::string(erp_issue_prefix) + std::string(order);
}

/// The order in the `document` of such an adjustment; empty for any other.
[[nodiscard]] inline std::string_view erp_order_in(std::string_view document) {
  return document.starts_with(erp_issue_prefix) ? document.substr(erp_issue_prefix.size())
                                                : std::string_view();
}

/// Of the order's sum in the lot's `movements`. It sorts with the lot's postings.
[[nodiscard]] inline std::string erp_issue_key(std::string_view order) {
  return key_of("post", {}, order);
}

[[nodiscard]] inline std::string written_off_report(std::string_view issue,
                                                    std::string_view order) {
  return std::string(written_off_prefix) + std::string(issue) + '/' + std::string(order);
}

/// The order in the `report` of such a link, which ends in "~" and the input's position.
[[nodiscard]] inline std::optional<std::string_view> written_off_for(std::string_view report) {
  const auto slash = report.find('/', written_off_prefix.size());
  if (!report.starts_with(written_off_prefix) || slash == std::string_view::npos) return {};
  report.remove_prefix(slash + 1);
  return report.substr(0, report.rfind('~'));
}

}  // namespace millrace::actors
