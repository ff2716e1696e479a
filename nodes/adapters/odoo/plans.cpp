// Odoo keeps times as minutes. A work order's duration includes its work center's set-up and
// clean-up, while an operation's cycle time does not.
#include "nodes/adapters/odoo/plans.hpp"

#include <algorithm>
#include <cmath>

#include "actors/common/duration.hpp"
#include "nodes/adapters/kit/translation.hpp"
#include "nodes/adapters/odoo/values.hpp"

namespace millrace::connectors::erp::odoo {
namespace {

constexpr std::string_view step_fields =
    "name sequence workcenter_id.code workcenter_id.name workcenter_id.time_start "
    "workcenter_id.time_stop ";

/// By the custom field's name: the path of Odoo's field.
std::map<std::string, std::string> fields_of(const setting_values& given,
                                             std::string_view subject) {
  std::map<std::string, std::string> out;
  const auto start = '=' + std::string(subject) + '.';
  for (const auto& entry : given.list("custom_fields"))
    if (const auto at = entry.find(start); at != std::string::npos)
      out[entry.substr(0, at)] = entry.substr(at + start.size());
  return out;
}

double minutes_in(const json_value& row, std::string_view path) {
  return std::strtod(field(row, path).text().c_str(), nullptr);
}

std::string duration_of(double minutes) {
  constexpr double minutes_max = 1e7;
  return actors::duration_text(std::llround(std::clamp(minutes, 0.0, minutes_max) * 60));
}

json_value::array steps_of(rows found, std::string_view time_field, bool includes_setup,
                           const json_value& quantity) {
  std::ranges::sort(found, {},
                    [](const auto& one) { return std::pair(id_of(one, "sequence"), id_of(one)); });
  json_value::array out;
  for (const auto& one : found) {
    const auto number = std::to_string(10 * (out.size() + 1));
    auto& step = out.emplace_back(dict(
        {{"operation", std::string(4 - std::min<std::size_t>(4, number.size()), '0') + number}}));
    documents::set_given(step, "description", one.text("name"));
    documents::set_given(step, "work_center", field(one, "workcenter_id.name").text());
    documents::set_given(step, "work_center", field(one, "workcenter_id.code").text());
    const auto setup =
        minutes_in(one, "workcenter_id.time_start") + minutes_in(one, "workcenter_id.time_stop");
    documents::set_given(step, "setup_time", duration_of(setup));
    documents::set_given(step, "machine_time",
                         duration_of(minutes_in(one, time_field) - (includes_setup ? setup : 0)));
    if (step.has("machine_time")) step.set("times_for", quantity);
  }
  return out;
}

}  // namespace

std::vector<setting> plan_settings() {
  return {
      {.name = "work_orders",
       .type = setting_type::boolean,
       .help = "Take operations, work centers and times from Odoo's work orders and BOMs."},
      {.name = "custom_fields",
       .type = setting_type::list,
       .help = "Each as NAME=order.FIELD or NAME=product.FIELD, such as gtin=product.barcode."}};
}

result<void> check_plan_settings(const setting_values& given) {
  const auto entries = given.list("custom_fields");
  const auto is_plain = [](const std::string& entry) {
    return !entry.empty() && entry[0] >= 'a' && entry[0] <= 'z' && !entry.ends_with('.') &&
           entry.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.=") ==
               std::string::npos &&
           entry.find('.') > entry.rfind('=');
  };
  if (std::ranges::all_of(entries, is_plain) &&
      fields_of(given, "order").size() + fields_of(given, "product").size() == entries.size())
    return {};
  return error{"config.invalid",
               "Each of custom_fields must be NAME=order.FIELD or NAME=product.FIELD, in lower "
               "case, and with a name of its own."};
}

std::string further_fields(const setting_values& given, std::string_view subject) {
  std::string out;
  for (const auto& [name, path] : fields_of(given, subject)) out += path + ' ';
  if (!given.boolean("work_orders")) return out;
  return out +
         (subject == "order"
              ? prefixed("workorder_ids.", std::string(step_fields) + "state duration_expected")
              : prefixed("bom_ids.operation_ids.",
                         std::string(step_fields) + "active time_cycle write_date"));
}

void set_custom_fields(json_value& body, const json_value& row, const setting_values& given,
                       std::string_view subject) {
  json_value all;
  for (const auto& [name, path] : fields_of(given, subject))
    all.push(dict({{"name", name}, {"value", field(row, path).text()}}));
  if (!all.is_null()) body.set("custom_fields", std::move(all));
}

json_value::array work_orders_of(const json_value& production) {
  auto found = field(production, "workorder_ids").items();
  std::erase_if(found, [](const auto& one) { return one.text("state") == "cancel"; });
  return steps_of(std::move(found), "duration_expected", true, field(production, "product_qty"));
}

json_value::array routing_of(const json_value& bom, decimal base_quantity) {
  auto found = field(bom, "operation_ids").items();
  std::erase_if(found, [](const auto& one) { return !field(one, "active").truth(); });
  return steps_of(std::move(found), "time_cycle", false, base_quantity.to_string());
}

}  // namespace millrace::connectors::erp::odoo
