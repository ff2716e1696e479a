// The key of a posting, derived from its fact so that a restored plant gives it the same key again.
// External systems store these keys: a change of their parts would book repeated facts twice.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/decision.hpp"

namespace millrace::actors {

/// Add the fact's identity, which must be unique within the actor, and what the posting books.
/// Never add the actor's sequence or the current time: both differ when the fact is repeated.
class fact_key {
 public:
  /// `type` separates the kinds, and the types of fact within a kind.
  fact_key(const context& ctx, std::string_view type) { add(ctx.id(), type); }

  template <class... Parts>
  fact_key& add(const Parts&... parts) {
    (add_part(parts), ...);
    return *this;
  }
  template <class StockLine>
  fact_key& add_lines(const std::vector<StockLine>& lines) {
    add(lines.size());
    for (const auto& line : lines)
      add(line.location, static_cast<std::uint64_t>(line.type), line.quantity);
    return *this;
  }

  [[nodiscard]] hash128 hash() const;
  /// For engine::Delivery::fact: "F" and 80 bits in base 32. Needs feature::fact_keys.
  [[nodiscard]] std::string to_string() const;

 private:
  void add_part(std::string_view part);
  void add_part(std::uint64_t part);
  void add_part(decimal part);
  void add_part(hash128 part);
  void add_part(const std::vector<std::string>& parts);

  std::string parts_;
};

}  // namespace millrace::actors
