// The scope of a recall or a standing hold: its fields, its limits, and its periods as instants.
// docs/domain/recall-scopes.md defines what each field means.
#pragma once

#include <algorithm>
#include <array>

#include "schemas/inventory/batch_kind.hpp"

namespace millrace::actors::scopes {

using definition = millrace::batch::ScopeT;
using names = std::vector<std::string>;
using span = millrace::batch::SpanT;

inline constexpr std::size_t values_max = 10'000;

struct field {
  std::string_view name;
  names definition::*values;
  bool is_period = false;
};
inline constexpr auto fields = std::to_array<field>({{"batch", &definition::batch},
                                                     {"serial", &definition::serial},
                                                     {"supplier_lot", &definition::supplier_lot},
                                                     {"supplier", &definition::supplier},
                                                     {"material", &definition::material},
                                                     {"contains", &definition::contains},
                                                     {"equipment", &definition::equipment},
                                                     {"made", &definition::made, true},
                                                     {"received", &definition::received, true},
                                                     {"expires", &definition::expires, true}});

/// Null if a scope has no such field.
[[nodiscard]] const field* field_named(std::string_view name);
[[nodiscard]] std::size_t count_values(const definition& given);
/// True if all values of the scope are in these fields.
[[nodiscard]] bool has_only(const definition& given,
                            std::initializer_list<names definition::*> allowed);
[[nodiscard]] bool is_same(const definition& a, const definition& b);
/// For people: "material BUN, ROLL; made 2026-12-23..2026-12-25". A long list is abbreviated.
[[nodiscard]] std::string text_of(const definition& given);
/// Trims and sorts the values, and drops repetitions. Error: request.invalid, for a scope without
/// values or with too many, a blank value, or a period that cannot be read.
[[nodiscard]] result<definition> checked(definition given);

[[nodiscard]] inline bool has(const names& sorted, std::string_view name) {
  return std::binary_search(sorted.begin(), sorted.end(), name);
}
[[nodiscard]] inline bool allows(const names& sorted, std::string_view name) {
  return sorted.empty() || has(sorted, name);
}

[[nodiscard]] inline span span_of(timestamp from, timestamp until) {
  span out;
  out.from = from;
  out.until = until;
  return out;
}
/// That day of the zone, as in "2026-12-23". Nothing if it is no date.
[[nodiscard]] std::optional<span> day_of(std::string_view date, std::string_view zone);
/// A source that has only days gives their first instant, so that instant stands for its whole day.
[[nodiscard]] span instant_or_day(timestamp at, std::string_view zone);

/// A checked scope as it applies in one plant.
struct scope {
  /// `checked_scope` must outlive this object.
  scope(const definition& checked_scope, std::string plant_name, std::string time_zone);

  const definition& given;
  std::string plant, zone;
  std::vector<span> made, received, expires;
  bool is_local = false;  // it applies in no other plant, so nothing arrives as a descendant

  /// Adds the wrong dates of each `set-time-back` to the periods in which their records may have
  /// been made. Such a record is undecided.
  template <class WrongTimes>
  void add_wrong_dates(const std::vector<WrongTimes>& all) {
    for (auto* periods : {&made, &received}) {
      const auto stated = *periods;
      for (const auto& wrong : all)
        for (const auto& one : stated) {
          const auto until = one.until.given() ? std::min(one.until, wrong.until) : wrong.until;
          if (one.from <= wrong.set_back_to && wrong.happened_after <= until)
            periods->push_back(span_of(wrong.from, wrong.until));
          else if (const auto from = std::max(one.from, wrong.from); from <= until)
            periods->push_back(span_of(from, until));  // or the search would end at the present
        }
    }
  }

  [[nodiscard]] bool asks_receipts() const {
    return !given.supplier.empty() || !given.supplier_lot.empty() || !received.empty();
  }
  [[nodiscard]] bool asks_work() const { return !made.empty() || !given.equipment.empty(); }
};

/// Only an order knows when and where its outputs were made, and which inputs it has not reported.
[[nodiscard]] inline bool asks_orders(const definition& given) {
  return !given.made.empty() || !given.equipment.empty() || !given.contains.empty();
}

}  // namespace millrace::actors::scopes
