// The report id of a link that mirrors an ERP's production. Connectors find the links of a
// corrected input by it, and recalls count each link only for the order that used the input.
//
//   report := ("loss/" | "used/" | "sent/") movement version "/" order
//
// `movement` and `version` are digests of fixed length. "loss/" is also read by the mass balance:
// see actors/common/written_off_inputs.hpp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace millrace::actors {

enum class input_origin : std::uint8_t {
  user,      // booked in the ERP, so `apply_movement` has written it off
  posted,    // reported by the MES, and posted to the ERP by Millrace
  unposted,  // reported by the MES; the ERP did not have it when the output was booked
};

struct erp_link_name {
  input_origin origin = input_origin::user;
  std::string movement, version;
  std::string order;  // as from `order_in_link`

  /// `version` stands for all of the movement that a user can correct.
  [[nodiscard]] static erp_link_name of(input_origin origin, std::string_view movement,
                                        std::string_view version, const std::string& order);
  /// From the `report` of a stored link. Nothing if a connector did not make that link.
  [[nodiscard]] static std::optional<erp_link_name> parse(std::string_view report);
  /// The `report` of made-from.
  [[nodiscard]] std::string report() const;
};

/// The order's id, or its digest if the id is too long for a report.
[[nodiscard]] std::string order_in_link(const std::string& order);
/// The `document` of an adjustment that issues stock to an ERP's order, or takes that back.
[[nodiscard]] std::string issue_document(const std::string& order);

}  // namespace millrace::actors
