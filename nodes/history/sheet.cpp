// A file's decimal sign and date order are those that read more of its values. Where no value
// decides, the ambiguous rows stay unread until the user does.
#include "nodes/history/sheet.hpp"

#include <algorithm>
#include <boost/interprocess/streams/bufferstream.hpp>
#include <set>

#include "nodes/adapters/kit/value_reader.hpp"
#include "nodes/history/movement_types.hpp"
#include "schemas/text.hpp"

namespace millrace::past {
namespace {

constexpr std::size_t sampled_rows = 200, samples_max = 12, surveyed_values_max = 20'000;
constexpr std::size_t codes_listed_max = 100, workbook_text_bytes_max = 128U << 20U;
constexpr std::array coded_fields{field::movement, field::from,       field::to,
                                  field::unit,     field::input_unit, field::plant};
constexpr std::array<std::string_view, 4> order_names{"", "dmy", "mdy", "ymd"};

result<void> with_reader(const sheet& one, const std::function<void(tables::reader&)>& visit) {
  const bool from_workbook = one.bytes.empty();
  const auto source = from_workbook ? std::string_view(one.text.text) : one.bytes;
  boost::interprocess::ibufferstream in(source.data(), source.size());
  auto table =
      tables::reader::open(in, {.separator = from_workbook ? tables::sheet_separator : '\0',
                                .encoding = one.encoding,
                                .from_workbook = from_workbook,
                                .is_heading = is_known_heading});
  if (!table) return table.error();
  visit(*table);
  return {};
}

void read_columns(sheet& one, tables::reader& table) {
  one.columns.clear();
  std::map<std::string, int> seen;
  for (auto heading : table.columns()) {
    std::ranges::replace_if(
        heading, [](char c) { return c == '\n' || c == '\r'; }, ' ');
    if (heading.empty()) heading = "Column " + std::to_string(one.columns.size() + 1);
    if (const int count = ++seen[heading]; count > 1) heading += " (" + std::to_string(count) + ')';
    one.columns.push_back({std::move(heading), {}});
  }
  one.sign = tables::decimal_sign_of(std::nullopt, table.separator());
  for (std::size_t count = 0; count < sampled_rows; ++count) {
    const auto row = table.next();
    if (!row) return;
    for (std::size_t i = 0; row->fault.empty() && i < one.columns.size(); ++i)
      if (auto& samples = one.columns[i].samples; !row->cells[i].empty() &&
                                                  samples.size() < samples_max &&
                                                  std::ranges::count(samples, row->cells[i]) == 0)
        samples.push_back(row->cells[i]);
  }
}

json_value headings_of(const sheet& one) {
  auto out = json_value::make_array();
  for (const auto& each : one.columns) out.push(each.heading);
  return out;
}

/// Saved choices fit a table of that name, or else the only one with its headings.
json_value choices_for(const sheet& one, const json_value::array& all) {
  const auto headings = headings_of(one);
  json_value::array fitting;
  for (const auto& saved : all) {
    if (saved.has("headings") ? *saved.find("headings") != headings
                              : saved.text("name") != one.name())
      continue;
    if (saved.text("name") == one.name()) return saved;
    fitting.push_back(saved);
  }
  if (fitting.size() > 1)
    std::erase_if(fitting, [&](const auto& saved) {
      return !saved.text("name").ends_with(", " + one.title);
    });
  return fitting.size() == 1 ? fitting.front() : json_value();
}

void choose_columns(sheet& one, const json_value& given) {
  const auto named = std::ranges::find(content_names, given.text("content"));
  one.what = named != content_names.end() ? static_cast<content>(named - content_names.begin())
                                          : propose_content(one.title, one.columns);
  const bool has_columns = given.has("columns") && !given.find("columns")->members().empty();
  one.chosen = has_columns ? column_choice() : propose_columns(one.what, one.columns);
  for (const auto which : fields_of(one.what)) {
    const auto heading =
        given.has("columns") ? given.find("columns")->text(row_of(which).name) : "";
    const auto found = std::ranges::find(one.columns, heading, &column::heading);
    if (found != one.columns.end())
      one.chosen[which] = found - one.columns.begin();
    else if (!heading.empty())
      one.problem = "There is no column " + heading + '.';
  }
  if (one.what == content::production) {
    one.offered_inputs = further_inputs_in(one.columns, one.chosen);
    if (given.text("further_inputs") != "false") one.chosen.further_inputs = one.offered_inputs;
  }
  constexpr std::size_t table_columns_min = 3;
  one.is_unknown = one.what == content::none && named == content_names.end() &&
                   one.columns.size() >= table_columns_min;
  if (one.is_unknown) one.problem = "Its content was not recognized. Choose it, or `none`.";
  if (one.problem.empty()) one.problem = lacking_columns(one.what, one.chosen);
}

/// Which of two readings fails for fewer of the values: -1, 1, or 0 if they fail alike.
template <class Read>
int better_reading(const std::set<std::string, std::less<>>& values, Read read) {
  int lead = 0;
  for (const auto& value : values) lead += int{read(value, true)} - int{read(value, false)};
  return std::clamp(lead, -1, 1);
}

void survey_values(sheet& one) {
  std::set<std::string, std::less<>> numbers, dates;
  static_cast<void>(one.each_row([&](const tables::row& row) {
    ++one.rows;
    for (std::size_t i = 0; i < std::min(one.columns.size(), row.cells.size()); ++i)
      if (auto& samples = one.columns[i].samples; samples.empty() && !row.cells[i].empty())
        samples.push_back(row.cells[i]);
    const auto note = [&](auto& values, auto... fields) {
      for (const auto which : {fields...})
        if (const auto value = one.chosen.cell(row.cells, which);
            values.size() < surveyed_values_max && !values.contains(value))
          values.emplace(value);
    };
    note(numbers, field::quantity, field::input_quantity, field::inspection, field::blocked);
    note(dates, field::date, field::expires, field::until);
    for (const auto which : coded_fields)
      if (const auto value = one.chosen.cell(row.cells, which); !value.empty()) {
        auto& known = one.codes[which];
        const auto found = known.find(value);
        ++(found != known.end() ? found : known.emplace(value, coded_value()).first)->second.rows;
      }
    return true;
  }));
  using tables::date_order, tables::decimal_sign;
  const int comma = better_reading(numbers, [](const auto& value, bool first) {
    return tables::read_rounded_number(value, first ? decimal_sign::comma : decimal_sign::point)
        .has_value();
  });
  if (comma != 0 && !one.bytes.empty())
    one.sign = comma > 0 ? decimal_sign::comma : decimal_sign::point;
  const int day_first = better_reading(dates, [](const auto& value, bool first) {
    return tables::read_time(value, "UTC", {}, first ? date_order::dmy : date_order::mdy)
        .has_value();
  });
  if (day_first != 0) one.order = day_first > 0 ? date_order::dmy : date_order::mdy;
}

std::string usual_meaning(const sheet& one, field which, const std::string& value,
                          const std::string& plant_id) {
  if (which == field::from || which == field::to) return std::string(kind_of_location(value));
  if (which == field::movement) {
    const auto known = movement_type_named(value);
    return known ? std::string(known->type->name) + (known->reverses ? "_reversal" : "") : "";
  }
  if (which != field::plant) {
    const auto unit = connectors::value_reader().unit(value);
    return unit ? *unit : "";
  }
  const auto& plants = one.codes.at(which);
  const auto is_own = [&](const auto& other) {
    return fold_case(other.first) == fold_case(plant_id);
  };
  if (plants.size() == 1 || fold_case(value) == fold_case(plant_id)) return "this_plant";
  return std::ranges::any_of(plants, is_own) ? "ignore" : "";
}

void apply_choices(sheet& one, const json_value& given, const std::string& plant_id) {
  // What this file's own values show counts more than what an earlier one had.
  const bool is_earlier = given.has("earlier");
  using enum tables::decimal_sign;
  if (given.has("decimal_comma") && !(is_earlier && (one.sign == point || one.sign == comma)))
    one.sign = given.find("decimal_comma")->truth() ? tables::decimal_sign::comma
                                                    : tables::decimal_sign::point;
  if (given.has("date_order") && !(is_earlier && one.order != tables::date_order::unknown))
    one.order = tables::date_order_named(given.text("date_order"));
  if (given.text("name") == one.name() && !is_earlier) one.as_of = given.text("as_of");
  for (auto& [which, values] : one.codes)
    for (auto& [value, code] : values) {
      const auto* chosen = given.at("/values/" + std::string(row_of(which).name));
      code.meaning = chosen != nullptr && chosen->has(value)
                         ? chosen->text(value)
                         : usual_meaning(one, which, value, plant_id);
    }
}

void prepare(sheet& one, const std::string& plant_id, const json_value::array& choices,
             std::string_view workbook = {}) {
  const auto open = [&] {
    return with_reader(one, [&](auto& table) { read_columns(one, table); });
  };
  // Excel saves CSV in this code page unless it is asked for UTF-8. A byte order mark overrides it.
  if (!is_utf8(one.bytes)) one.encoding = "windows-1252";
  for (const auto& saved : choices)
    if (!one.encoding.empty() && saved.has("encoding") && saved.text("name") == one.name())
      one.encoding = saved.text("encoding");
  if (const auto opened = open(); !opened) {
    one.problem = opened.error().detail;
    return;
  }
  const auto given = choices_for(one, choices);
  if (const auto* comma = given.find("decimal_comma"); !workbook.empty() && comma && comma->truth())
    if (auto text = tables::read_sheet(workbook, one.title, true)) one.text = std::move(*text);
  choose_columns(one, given);
  survey_values(one);
  apply_choices(one, given, plant_id);
}

json_value::array options_for(field which) {
  json_value::array out;
  if (which == field::movement) {
    for (const auto& type : movement_types()) {
      out.emplace_back(type.name);
      if (type.what != action::count) out.emplace_back(std::string(type.name) + "_reversal");
    }
    return out;
  }
  if (which == field::from || which == field::to)
    return {location_kinds.begin(), location_kinds.end()};
  if (which == field::plant) return {"this_plant", "ignore"};
  return {"EA", "KGM", "GRM", "TNE", "LBR", "LTR", "MLT", "MTR", "MTK", "BG", "BX", "CS", "PF"};
}

}  // namespace

std::string_view sheet::meaning(field which, std::string_view value) const {
  return value.empty() ? std::string_view() : codes.at(which).find(value)->second.meaning;
}

result<void> sheet::each_row(const std::function<bool(const tables::row&)>& visit) const {
  return with_reader(*this, [&](tables::reader& table) {
    for (auto row = table.next(); row; row = table.next()) {
      row->line = text.row_at(row->line);
      if (!row->fault.empty() && !row->has_other_cells) row->cells.clear();
      if (!visit(*row)) return;
    }
  });
}

std::vector<sheet> sheets_of(const uploaded_file& file, const std::string& plant_id,
                             const json_value::array& choices) {
  std::vector<sheet> out;
  const auto add = [&](const std::string& title) -> sheet& {
    auto& one = out.emplace_back();
    one.file = file.name;
    one.title = title;
    return one;
  };
  if (!tables::is_workbook(file.bytes)) {
    add(file.name).bytes = file.bytes;
    prepare(out.back(), plant_id, choices);
    return out;
  }
  const auto titles = tables::sheet_names(file.bytes);
  if (!titles) add(file.name).problem = titles.error().detail;
  std::size_t unpacked = 0;
  for (const auto& title : titles ? *titles : std::vector<std::string>()) {
    if (unpacked > workbook_text_bytes_max) {
      add(title).problem = "The sheets before it have more than 128 MiB of text. Split the file.";
      break;
    }
    auto text = tables::read_any_sheet(file.bytes, title, false);
    unpacked += text ? text->text.size() : workbook_text_bytes_max / 2;
    if (!text) add(title).problem = text.error().detail;
    if (!text || text->text.empty()) continue;
    add(title).text = std::move(*text);
    prepare(out.back(), plant_id, choices, file.bytes);
  }
  return out;
}

json_value choices_of(const sheet& one) {
  auto columns = json_value::make_object(), values = json_value::make_object();
  for (const auto which : fields_of(one.what))
    if (one.chosen[which]) columns.set(row_of(which).name, one.columns[*one.chosen[which]].heading);
  for (const auto& [which, codes] : one.codes) {
    json_value::object meanings;
    for (const auto& [value, code] : codes)
      if (!code.meaning.empty() && code.meaning != "internal" && meanings.size() < codes_listed_max)
        meanings.push_back({value, code.meaning});
    values.set(row_of(which).name, std::move(meanings));
  }
  auto out = json_value::make_object({{"name", one.name()},
                                      {"headings", headings_of(one)},
                                      {"columns", std::move(columns)},
                                      {"values", std::move(values)}});
  if (!one.is_unknown) out.set("content", content_names.at(static_cast<std::size_t>(one.what)));
  if (!one.offered_inputs.empty()) out.set("further_inputs", !one.chosen.further_inputs.empty());
  if (one.sign == tables::decimal_sign::comma || one.sign == tables::decimal_sign::point)
    out.set("decimal_comma", one.sign == tables::decimal_sign::comma);
  if (one.order != tables::date_order::unknown)
    out.set("date_order", order_names.at(static_cast<std::size_t>(one.order)));
  if (!one.encoding.empty()) out.set("encoding", one.encoding);
  if (!one.as_of.empty()) out.set("as_of", one.as_of);
  return out;
}

json_value description_of(const sheet& one) {
  json_value::array fields, samples, codes, inputs;
  for (const auto lot : one.offered_inputs) inputs.emplace_back(one.columns[lot].heading);
  for (const auto which : fields_of(one.what))
    fields.push_back(
        json_value::make_object({{"field", row_of(which).name}, {"title", row_of(which).title}}));
  for (const auto& each : one.columns)
    samples.emplace_back(each.samples.empty() ? "" : each.samples.front());
  for (const auto& [which, values] : one.codes) {
    // Of a thousand bins, the list has the unknown values and the busiest ones.
    std::vector<std::pair<std::string, coded_value>> sorted(values.begin(), values.end());
    std::ranges::stable_sort(sorted, std::greater(), [](const auto& entry) {
      return std::pair(entry.second.meaning.empty(), entry.second.rows);
    });
    sorted.resize(std::min(sorted.size(), codes_listed_max));
    json_value::array listed;
    for (const auto& [value, code] : sorted)
      listed.push_back(json_value::make_object(
          {{"value", value}, {"meaning", code.meaning}, {"rows", code.rows}}));
    codes.push_back(json_value::make_object({{"field", row_of(which).name},
                                             {"distinct", values.size()},
                                             {"options", options_for(which)},
                                             {"values", std::move(listed)}}));
  }
  auto out = json_value::make_object({{"choices", choices_of(one)},
                                      {"rows", one.rows},
                                      {"fields", std::move(fields)},
                                      {"samples", std::move(samples)},
                                      {"further_inputs", std::move(inputs)},
                                      {"codes", std::move(codes)}});
  if (!one.problem.empty()) out.set("problem", one.problem);
  return out;
}

}  // namespace millrace::past
