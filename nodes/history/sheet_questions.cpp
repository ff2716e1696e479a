// These answers are not remembered by their ids. They become the table's choices, which apply only
// to tables with the same headings.
#include "nodes/history/sheet_questions.hpp"

#include <algorithm>

#include "nodes/common/comma_list.hpp"
#include "nodes/history/evidence.hpp"
#include "nodes/history/guesses.hpp"

namespace millrace::past {
namespace {

constexpr std::array<const char*, content_names.size()> content_titles{"Nothing to import",
                                                                       "Materials",
                                                                       "Receipts",
                                                                       "Production",
                                                                       "Shipments",
                                                                       "Stock",
                                                                       "Blocks",
                                                                       "Goods movements",
                                                                       "Customer returns",
                                                                       "Supplier returns",
                                                                       "Scrap"};

bool lists_columns(const json_value& given) {
  return given.has("columns") && !given.find("columns")->members().empty();
}

bool repeats_proposal(const json_value& given) { return given.text("proposed") == "true"; }

bool confirms_columns(const json_value& given) {
  return lists_columns(given) && !repeats_proposal(given);
}

question table_question(const sheet& one, const std::string& kind, std::string_view subject,
                        std::string text) {
  return {.id = kind + ':' + one.name() + (subject.empty() ? "" : ':' + std::string(subject)),
          .table = one.name(),
          .text = std::move(text),
          .required = true,
          .remembered = false};
}

std::string with_example(const column& one) {
  return one.samples.empty() ? one.heading
                             : one.heading + " (" + preview_text(one.samples[0]) + ')';
}

std::optional<content> content_named(std::string_view name) {
  const auto* found = std::ranges::find(content_names, name);
  if (found == content_names.end()) return std::nullopt;
  return static_cast<content>(found - content_names.begin());
}

void choose_content(sheet& one, const json_value& given, questions& asked) {
  constexpr std::size_t table_columns_min = 3;
  const auto stated = content_named(given.text("content"));
  const auto proposed = propose_content(one.title, one.columns);
  one.what = stated.value_or(proposed);
  one.content_basis = basis::chosen;
  if (stated && (!repeats_proposal(given) || stated != proposed || stated == content::none)) return;
  const bool is_none = proposed == content::none;
  const auto doubt = is_none ? "" : doubt_about_content(proposed, one.title, one.columns);
  one.content_basis = basis::heading;
  // Two columns are a note, unless one of them has lots.
  if (is_none ? one.columns.size() < table_columns_min &&
                    std::ranges::none_of(one.columns, names_a_lot, &column::heading)
              : doubt.empty() || confirms_columns(given))
    return;
  const auto first = static_cast<std::size_t>(proposed);
  auto open = table_question(
      one, "content", {},
      "What does " + one.name() + " contain?" +
          (is_none ? ""
                   : " The guess is \"" + std::string(content_titles.at(first)) + "\". " + doubt));
  for (std::size_t i = 1; i <= content_names.size(); ++i) {
    const auto at = i % content_names.size();
    open.options.insert(i == first ? open.options.begin() : open.options.end(),
                        question::option{std::string(content_names.at(at)), content_titles.at(at)});
  }
  const auto answer = content_named(asked.ask(std::move(open)));
  one.what = answer.value_or(proposed);
  one.content_basis = answer ? basis::chosen : basis::guess;
  one.is_unknown = is_none && !answer;
  if (one.is_unknown) one.problem = "Its content was not recognized. Choose it, or `none`.";
}

/// Applies the answer, unless it confirms the guess.
void ask_about_column(sheet& one, std::size_t at, field which, const column_verdict& verdict,
                      questions& asked) {
  auto& own = one.columns[at];
  const auto option_of = [](field f) {
    return question::option{std::string(row_of(f).name), std::string(row_of(f).title)};
  };
  auto open = table_question(one, "column", own.heading,
                             "Is the column " + with_example(own) + " the field \"" +
                                 std::string(row_of(which).title) + "\"? " + verdict.doubt);
  open.column = own.heading;
  open.options.push_back(option_of(which));
  if (verdict.rival) open.options.push_back(option_of(*verdict.rival));
  if (verdict.rival == field::unit) {
    open.options.back().title = "Unit of the product";
    open.options.push_back({"both", "Unit of both"});
  }
  open.options.push_back({"unused", "Do not use it"});
  const auto answer = asked.ask(std::move(open));
  own.rests_on = answer.empty() ? basis::guess : basis::chosen;
  if (answer.empty() || answer == row_of(which).name) return;
  if (answer != "both" && one.chosen[which] == at) one.chosen[which] = std::nullopt;
  if (answer == "unused")
    one.chosen.declined.insert(at);
  else if (verdict.rival)
    one.chosen[*verdict.rival] = at;
}

void take_listed_columns(sheet& one, const json_value& listed) {
  for (const auto which : fields_of(one.what)) {
    const auto heading = listed.text(row_of(which).name);
    const auto found = std::ranges::find(one.columns, heading, &column::heading);
    if (found != one.columns.end())
      one.chosen[which] = static_cast<std::size_t>(found - one.columns.begin());
    else if (!heading.empty())
      one.problem = "There is no column " + heading + '.';
  }
}

void choose_further_inputs(sheet& one, const json_value& given, questions& asked) {
  auto& chosen = one.chosen;
  take_further_inputs(one.columns, chosen);
  one.offered_inputs = chosen.further_inputs;
  if (given.text("further_inputs") == "false") return chosen.further_inputs.clear();
  const bool is_confirmed = confirms_columns(given);
  for (const auto lot : one.offered_inputs) {
    const auto width = chosen.width_of_input(lot);
    for (auto i = lot; i < lot + width; ++i)
      one.columns[i].rests_on = is_confirmed ? basis::chosen : basis::values;
    if (is_confirmed) {
      if (width == 1 && !given.has("further_inputs")) chosen.declined.insert(lot);
    } else if (width == 1 && chosen[field::input_lot]) {
      ask_about_column(one, lot, field::input_lot,
                       {basis::guess, "It would be a further ingredient, without a quantity."},
                       asked);
    } else if (width > 1 && !one.columns[lot].samples.empty() && !is_named_pair(one.columns, lot)) {
      column_verdict verdict{
          basis::guess, "Only its place after " + one.columns[lot].heading + " suggests that."};
      if (!chosen[field::quantity]) verdict.rival = field::quantity;
      ask_about_column(one, lot + 1, field::input_quantity, verdict, asked);
    }
  }
  take_further_inputs(one.columns, chosen);
}

struct wanted_column {
  field which;
  std::string_view effect;  // empty if the table is complete without it
  /// When the user has to say that the table lacks it.
  enum class ask : std::uint8_t { if_suggested, if_any_fits, always } when = ask::if_suggested;
};

std::vector<wanted_column> wanted_columns(const sheet& one) {
  using ask = wanted_column::ask;
  const auto is_filled = [&](field which) {
    return one.chosen[which] && !one.columns[*one.chosen[which]].samples.empty();
  };
  const auto has = [&](auto... fields) { return (is_filled(fields) || ...); };
  const auto is = [&](auto... contents) { return ((one.what == contents) || ...); };
  std::vector<wanted_column> out;
  if (is(content::none, content::materials) || one.rows == 0) return out;
  if (!has(field::lot))
    out.push_back(
        {field::lot, has(field::supplier_lot) || (is(content::production) && has(field::order))
                         ? ""
                         : "A recall cannot tell the lots of a material apart."});
  if (!has(field::material)) out.push_back({field::material, ""});
  if (!has(field::date) && !is(content::stock)) out.push_back({field::date, "", ask::if_any_fits});
  if (is(content::blocks)) return out;
  if (has(field::input_lot, field::input_material) && !has(field::input_quantity))
    out.push_back({field::input_quantity,
                   "The lots are linked, but their mass balance is not recorded.",
                   ask::if_any_fits});
  if (!has(field::quantity, field::input_quantity, field::quantity_in, field::quantity_out))
    out.push_back(
        {field::quantity, "The mass balance of these lots is not recorded.", ask::if_any_fits});
  if (!has(field::unit, field::input_unit)) out.push_back({field::unit, ""});
  if (is(content::production) && !has(field::input_lot) && one.chosen.further_inputs.empty())
    out.push_back(
        {field::input_lot, "This table links no batch to the lots that it was made from."});
  const bool is_untyped = is(content::movements) && !has(field::movement, field::from);
  if (is_untyped) out.push_back({field::movement, ""});
  if (is(content::receipts) || is_untyped || one.has_meaning("receipt goods_receipt supplier")) {
    if (!has(field::supplier_lot))
      out.push_back({field::supplier_lot,
                     "A recall finds these lots only by the numbers in the lot's column."});
    if (!has(field::supplier, field::partner))
      out.push_back({field::supplier, "A recall cannot say who supplied these lots."});
  }
  if ((is(content::shipments) || is_untyped || one.has_meaning("shipment customer")) &&
      !has(field::customer, field::customer_name, field::partner))
    out.push_back({field::customer, "A recall cannot say who received these shipments.",
                   is(content::shipments) ? ask::if_any_fits : ask::if_suggested});
  if (!has(field::order) && (one.has_meaning("goods_receipt") ||
                             (!has(field::reference) && one.has_meaning("issue production"))))
    out.push_back({field::order,
                   "Ingredients are not linked to their batches, and the plant's own batches may "
                   "count as supplier lots.",
                   one.has_meaning("issue production") && !one.chosen[field::order]
                       ? ask::always
                       : ask::if_suggested});
  return out;
}

/// Its options are the unused columns that could be the field.
question question_for(const sheet& one, const wanted_column& wanted) {
  using ask = wanted_column::ask;
  const auto& row = row_of(wanted.which);
  auto out = table_question(
      one, "lacks", row.name,
      "Which column of " + one.name() + " is the field \"" + std::string(row.title) + "\"?");
  std::ptrdiff_t suggested = 0;
  for (std::size_t i = 0; i < one.columns.size(); ++i) {
    const auto& each = one.columns[i];
    if (one.chosen.uses(i) || one.chosen.declined.contains(i) || each.samples.empty()) continue;
    const bool is_code = wanted.which == field::unit || wanted.which == field::movement;
    const bool fits = values_fit(wanted.which, each);
    const question::option option{each.heading, with_example(each)};
    if (heading_suggests(wanted.which, each.heading) &&
        (fits || wanted.which == field::date || (is_code && !values_fit(field::quantity, each))))
      out.options.insert(out.options.begin() + suggested++, option);
    else if (fits && (!is_known_heading(each.heading) ||
                      first_named("to name contact partner", {&each, 1})))
      out.options.push_back(option);
  }
  out.required = suggested != 0 || wanted.when == ask::always ||
                 (wanted.when == ask::if_any_fits && !out.options.empty());

  if (const auto lot = one.chosen[field::lot];
      lot && wanted.which == field::supplier_lot && !one.chosen[field::from])
    out.options.insert(
        out.options.begin() + suggested,
        question::option{one.columns[*lot].heading,
                         one.columns[*lot].heading + ", because we keep the supplier's numbers"});
  if (out.options.empty())
    out.text = one.name() + " has no column for \"" + std::string(row.title) +
               "\". Export it again with that column if you can.";
  out.options.push_back({"none", "Import without it"});
  return out;
}

}  // namespace

std::size_t ask_for_header(const sheet& one, const json_value& given, questions& asked) {
  constexpr std::ptrdiff_t known_min = 3;
  const auto header = std::ranges::find(one.top_rows, one.header_row, &tables::row::line);
  if (header == one.top_rows.end() || confirms_columns(given) || given.text("content") == "none" ||
      asked.answer_to("content:" + one.name()) == "none")
    return 0;
  const auto filled = [](const tables::row& row) {
    return std::ssize(row.cells) - std::ranges::count(row.cells, "");
  };
  const auto values = [](const tables::row& row) {
    return std::ranges::count_if(row.cells, [](const auto& cell) {
      return cell.find_first_of("0123456789") != std::string::npos;
    });
  };
  const auto option_of = [](tables::row row) {
    std::erase(row.cells, "");
    return question::option{std::to_string(row.line), "Row " + std::to_string(row.line) + ": " +
                                                          preview_text(comma_list(row.cells))};
  };
  const bool is_known =
      std::ranges::count_if(header->cells, is_known_heading) >= known_min && values(*header) < 2;
  auto open = table_question(
      one, "header", {},
      "Which row of " + one.name() + " has the headings? The rows above it are not imported.");
  open.options.push_back(option_of(*header));
  for (const auto& row : one.top_rows)
    if (row.line < header->line ? filled(row) >= std::max(known_min, filled(*header) - 1) &&
                                      (!is_known || values(row) >= known_min)
                                : !is_known && values(row) == 0 && filled(row) >= known_min &&
                                      filled(row) + values(*header) > filled(*header))
      open.options.push_back(option_of(row));
  if (open.options.size() == 1) return 0;
  return static_cast<std::size_t>(json_value(asked.ask(std::move(open))).integer());
}

void choose_reading(sheet& one, const json_value& given, questions& asked) {
  choose_content(one, given, asked);
  auto proposed = propose_columns(one.what, one.columns);
  // The columns of a proposal are void once an answer has changed its content.
  if (lists_columns(given) && content_named(given.text("content")).value_or(one.what) == one.what)
    take_listed_columns(one, *given.find("columns"));
  else
    one.chosen = proposed;
  if (const auto* unused = given.find("unused"))
    for (std::size_t i = 0; i < one.columns.size(); ++i)
      if (!one.chosen.uses(i) &&
          std::ranges::count(unused->items(), json_value(one.columns[i].heading)) != 0)
        one.chosen.declined.insert(i);
  if (one.what == content::production) take_further_inputs(one.columns, proposed);
  for (const auto which : fields_of(one.what)) {
    const auto at = one.chosen[which];
    if (!at || at != proposed[which] || confirms_columns(given)) continue;
    const auto verdict = judge_column(one.what, which, one.columns, proposed);
    if (verdict.rival && one.chosen[*verdict.rival]) continue;  // the user has decided that
    one.columns[*at].rests_on = verdict.rests_on;
    if (verdict.rests_on == basis::guess) ask_about_column(one, *at, which, verdict, asked);
  }
  if (one.what == content::production) choose_further_inputs(one, given, asked);
}

bool ask_for_lacking(sheet& one, const json_value& given, questions& asked) {
  one.lacking.clear();
  for (const auto& wanted : wanted_columns(one)) {
    auto open = question_for(one, wanted);
    const bool is_asked = open.required || (open.options.size() > 1 && !wanted.effect.empty());
    if (confirms_columns(given)) open.required = false;
    const auto answer = is_asked ? asked.ask(std::move(open)) : "";
    if (const auto found = std::ranges::find(one.columns, answer, &column::heading);
        found != one.columns.end() && !found->samples.empty()) {
      one.chosen[wanted.which] = static_cast<std::size_t>(found - one.columns.begin());
      return true;
    }
    if (!wanted.effect.empty()) one.lacking.emplace_back(wanted.which, wanted.effect);
  }
  return false;
}

void ask_for_plants(sheet& one, questions& asked) {
  constexpr std::size_t asked_max = 20;  // more are chosen in the table's `values`
  const auto plants = one.codes.find(field::plant);
  if (plants == one.codes.end() || plants->second.size() > asked_max) return;
  for (auto& [name, code] : plants->second)
    if (code.meaning.empty())
      code.meaning =
          asked.ask({.id = "plant:" + name,
                     .table = one.name(),
                     .text = "Is " + name +
                             " part of this plant? Include the warehouses that ship your lots.",
                     .options = {{"this_plant", "Yes"}, {"ignore", "No, leave its rows out"}}});
}

void ask_for_locations(sheet& one, const json_value& given, questions& asked) {
  for (auto& [which, values] : one.codes) {
    const auto* stated = given.at("/values/" + std::string(row_of(which).name));
    for (auto& [name, code] : values) {
      if (code.meaning != "internal" || (stated != nullptr && stated->has(name)) ||
          !mentions(name.substr(0, name.find('/')),
                    "trans partner virtual custom client vendor suppl"))
        continue;
      const auto answer = asked.ask(
          {.id = "location:" + name,
           .table = one.name(),
           .text = "What is the location " + name + "? Its name suggests that it is not your own.",
           .options = {{"other_plant", "Transit, or another plant"},
                       {"customer", "A customer"},
                       {"supplier", "A supplier"},
                       {"production", "Production"},
                       {"scrap", "Scrap"},
                       {"count", "Count differences"},
                       {"internal", "Our own stock"}},
           .required = !confirms_columns(given)});
      if (!answer.empty()) code.meaning = answer;
    }
  }
}

}  // namespace millrace::past
