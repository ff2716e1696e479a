// The rules for values are those of docs/reference/values.md.
#include "nodes/history/row_cells.hpp"

#include <algorithm>

#include "nodes/adapters/kit/value_reader.hpp"
#include "schemas/text.hpp"

namespace millrace::past {
namespace {

constexpr decimal amount_max = decimal::from_units(1'000'000'000);

/// The unit in a heading such as "Qty (kg)" or "Flour kg"; else empty.
std::string unit_in_heading(const std::string& heading) {
  if (const auto last = fold_case(heading.substr(heading.find_last_of(" _") + 1));
      is_among(last, "kg g lb lbs l ml pcs"))
    if (const auto unit = connectors::value_reader().unit(last)) return *unit;
  const auto bracket = heading.find_last_of("([");
  if (bracket == std::string::npos) return {};
  const auto name = heading.substr(bracket + 1, heading.size() - bracket - 2);
  const auto unit = connectors::value_reader().unit(name);
  return unit && name.find_first_not_of("0123456789") != std::string::npos ? *unit : "";
}

}  // namespace

void row_cells::start(const tables::row& row) {
  row_ = &row;
  if (!chosen_.further_inputs.empty()) chosen_ = table_.chosen;
  fault = row.fault_column.empty() ? row.fault : row.fault_column + ": " + row.fault;
}

void row_cells::turn_to_input(std::size_t lot_column) {
  chosen_[field::input_lot] = lot_column;
  chosen_[field::input_quantity] = lot_column + 1;
  chosen_[field::input_material] = chosen_[field::input_unit] = std::nullopt;
}

std::string_view row_cells::text(field which) const { return chosen_.cell(row_->cells, which); }

void row_cells::fail(field which, const std::string& cause) {
  const auto& at = chosen_[which];
  if (fault.empty())
    fault = (at ? table_.columns[*at].heading : std::string(row_of(which).title)) + ": " + cause;
}

std::string_view row_cells::id(std::initializer_list<field> fields) {
  for (const auto which : fields) {
    auto value = tables::as_shown(text(which));
    if (value.empty() || is_among(value, "NULL null NaN nan None False -")) continue;
    // A program has written the whole column as floats.
    if (value.ends_with(".0") && value.find_first_not_of("0123456789") == value.size() - 2)
      value.remove_suffix(2);
    if (const auto damage = tables::spreadsheet_damage(value); !damage.empty())
      fail(which, '"' + std::string(value) + "\" " + damage);
    if (!is_actor_id(value)) fail(which, "has more than 80 bytes, or a control character");
    return texts_.keep(value);
  }
  return {};
}

std::pair<std::string_view, std::string_view> row_cells::material(field which) {
  const auto value = text(which);
  const auto end = value.find("] ");
  if (!value.starts_with('[') || end == std::string_view::npos ||
      !is_actor_id(value.substr(1, end - 1)))
    return {id({which}), {}};
  return {texts_.keep(value.substr(1, end - 1)), value.substr(end + 2)};
}

std::string_view row_cells::meaning(field which) {
  const auto value = text(which);
  const auto out = table_.meaning(which, value);
  if (!value.empty() && out.empty())
    fail(which, '"' + std::string(value) + "\" is unknown. Choose what it means");
  return out;
}

bool row_cells::amount(field quantity, field unit, movement& to) {
  auto written = text(quantity);
  if (written.empty()) return false;
  std::string code(meaning(unit));
  if (!code.empty() && !is_unit_code(code)) fail(unit, '"' + code + "\" is no UN/ECE unit code");
  const auto last_digit = written.find_last_of("0123456789-");
  if (last_digit != std::string_view::npos && last_digit + 1 < written.size())
    if (const auto own =
            connectors::value_reader().unit(trim_blanks(written.substr(last_digit + 1)))) {
      if (!code.empty() && code != *own) fail(quantity, "has another unit than its row");
      code = *own;
      written = trim_blanks(written.substr(0, last_digit + 1));
    }
  if (code.empty()) code = unit_in_heading(table_.columns[*chosen_[quantity]].heading);
  const auto number = tables::read_rounded_number(written, table_.sign);
  if (!number)
    fail(quantity, number.error().detail);
  else if (number->value > amount_max || number->value < -amount_max)
    fail(quantity, '"' + std::string(written) + "\" is more than a billion");
  to.quantity = number ? number->value : decimal();
  to.unit = texts_.keep(code);
  return true;
}

timestamp row_cells::time_in(field which, const std::string& written,
                             tables::date_means date_only) {
  auto& days = days_.at(static_cast<std::size_t>(date_only));
  if (const auto known = days.find(written); known != days.end()) return known->second;
  auto at = tables::read_time(written, zone_, date_only, table_.order);
  // A change of the clock makes an hour ambiguous. Its day is enough here.
  if (!at && at.error().code == "time.range")
    at = tables::read_time(written.substr(0, written.find_first_of(" T")), zone_, date_only,
                           table_.order);
  if (!at) fail(which, at.error().detail);
  if (at && written.find(':') == std::string::npos) days.emplace(written, *at);
  return at ? *at : timestamp();
}

void row_cells::when(movement& to) {
  std::string written(table_.what == content::stock && !table_.as_of.empty() ? table_.as_of
                                                                             : text(field::date));
  if (written.empty()) return;
  if (!text(field::time).empty() && written.find(':') == std::string::npos)
    written += ' ' + std::string(text(field::time));
  if (written.ends_with(" 00:00:00")) written.resize(written.size() - 9);
  to.day_only = written.find(':') == std::string::npos;
  // A stock list shows the end of its day.
  to.at = time_in(field::date, written,
                  table_.what == content::stock ? tables::date_means::end_of_day
                                                : tables::date_means::start_of_day);
}

timestamp row_cells::time(field which, tables::date_means date_only) {
  return text(which).empty() ? timestamp() : time_in(which, std::string(text(which)), date_only);
}

bool row_cells::says_stopped() const {
  for (std::size_t i = 0; i < std::min(row_->cells.size(), table_.columns.size()); ++i)
    if (const auto& cell = row_->cells[i];
        means_stopped(cell) || (!cell.empty() && means_stopped(table_.columns[i].heading) &&
                                is_among(plain_name(cell), "yes y x true ja")))
      return true;
  return false;
}

bool row_cells::has_value(std::string_view plain) const {
  return std::ranges::any_of(row_->cells,
                             [&](const auto& cell) { return plain_name(cell) == plain; });
}

bool row_cells::is_merged(field which) const {
  const auto& at = chosen_[which];
  return at && std::ranges::count(row_->merged, *at) != 0;
}

}  // namespace millrace::past
