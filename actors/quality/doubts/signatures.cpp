// A lot that cannot be read has no explanations here, so its reasons stay.
#include "actors/quality/doubts/signatures.hpp"

#include <algorithm>

#include "actors/quality/doubts/wrong_clock.hpp"

namespace millrace::actors::doubts {
namespace {

using signature = millrace::batch::ExplanationRowT;

bool is_signed(records& known, const reason& one) {
  if (one.why->ends < ends_by::doubt || one.batch.empty()) return false;
  const auto has = [&](const lot_id& lot, auto field, const std::string& value,
                       timestamp evidence) {
    return std::ranges::any_of(
        known.rows({lot.plant, "batch", lot.batch}, "explanations"), [&](const records::item& row) {
          const auto& given = row.as<signature>();
          return !value.empty() && given.*field == value &&
                 evidence <= time_bounds_in(known, lot.plant).covered_by(given);
        });
  };
  const auto times = time_bounds_in(known, one.plant);
  const auto newest = times.latest(one.when.to);
  const lot_id named{one.plant, one.batch};
  return has(signed_at(one), &signature::doubt, id_of(one),
             std::max(newest, times.latest(one.arisen_by))) ||
         (one.why->ends == ends_by::material &&
          has(named, &signature::material, one.material, newest)) ||
         (one.why->ends == ends_by::order && has(named, &signature::order, one.order, newest));
}

}  // namespace

reasons without_signed(records& known, reasons all) {
  std::erase_if(all, [&](const reason& one) { return is_signed(known, one); });
  return all;
}

}  // namespace millrace::actors::doubts
