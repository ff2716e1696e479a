// A stored link's report also ends in "~" and the input's position, and has at most 80 bytes.
#include "actors/common/erp_link_names.hpp"

#include <algorithm>
#include <array>

#include "actors/common/written_off_inputs.hpp"
#include "cluster/base/sha256.hpp"

namespace millrace::actors {
namespace {

constexpr std::size_t movement_digits = 12, version_digits = 6, linked_order_bytes_max = 52;
/// By `input_origin`.
constexpr std::array<std::string_view, 3> origin_prefixes{written_off_prefix, posted_input_prefix,
                                                          unposted_input_prefix};

}  // namespace

erp_link_name erp_link_name::of(input_origin origin, std::string_view movement,
                                std::string_view version, const std::string& order) {
  return {origin, sha256_hex(movement).substr(0, movement_digits),
          sha256_hex(version).substr(0, version_digits), order_in_link(order)};
}

std::optional<erp_link_name> erp_link_name::parse(std::string_view report) {
  const auto prefix = std::ranges::find_if(
      origin_prefixes, [report](std::string_view one) { return report.starts_with(one); });
  if (prefix == origin_prefixes.end()) return std::nullopt;
  report = report.substr(0, report.rfind('~')).substr(prefix->size());
  if (report.find('/') != movement_digits + version_digits) return std::nullopt;
  return erp_link_name{static_cast<input_origin>(prefix - origin_prefixes.begin()),
                       std::string(report.substr(0, movement_digits)),
                       std::string(report.substr(movement_digits, version_digits)),
                       std::string(report.substr(movement_digits + version_digits + 1))};
}

std::string erp_link_name::report() const {
  if (origin == input_origin::user) return written_off_report(movement + version, order);
  return std::string(origin_prefixes.at(static_cast<std::size_t>(origin))) + movement + version +
         '/' + order;
}

std::string order_in_link(const std::string& order) {
  return order.size() <= linked_order_bytes_max ? order : sha256_hex(order).substr(0, 32);
}

std::string issue_document(const std::string& order) {
  return erp_issue_document(order_in_link(order));
}

}  // namespace millrace::actors
