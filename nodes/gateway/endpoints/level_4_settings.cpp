// Lists what levels 4 and 5 have added to the built-in connectors.
#include "nodes/gateway/endpoints/level_4_settings.hpp"

#include <algorithm>
#include <array>

#include "nodes/adapters/authoring/mapping_review.hpp"

namespace millrace::gateway {
namespace {

constexpr std::array level_4_connectors{"epcis", "kafka", "odoo", "opcua", "sql_feed"};

/// Connectors, and their settings. Each name has a blank on both sides.
constexpr std::array<std::pair<std::string_view, std::string_view>, 12> level_4_settings{{
    {" tryton sap_s4 ", " concurrency verify_interval_s "},
    {" tryton ", " mirrored_warehouses "},
    {" idoc b2mml documents file rest mqtt sql ", " date_order ignore_unread round_numbers "},
    {" idoc ", " segment_definitions speaks_for "},
    {" b2mml documents ", " lot_properties sublots "},
    {" b2mml ", " keep_leading_zeros "},
    {" documents ", " materials "},
    {" file rest mqtt sql ", " keep_leading_zeros literal_ids units "},
    {" file ", " sheet "},
    {" rest mqtt ", " decimal_comma "},
    {" mqtt ", " counter_step_max "},
    {" sql ", " history_delay_s history_gap_s history_query "},
}};

constexpr std::array level_5_connectors{"email", "mqtt_feed", "webhook"};
constexpr std::array<std::pair<std::string_view, std::string_view>, 7> level_5_settings{{
    {" sql ", " input_query watermark_column watermark_start overlap "},
    {" sql opcua mqtt ", " clock_tolerance_s "},
    {" opcua mqtt ", " source_times "},
    {" odoo ", " custom_fields work_orders "},
    {" sap_s4 ", " process_orders base_quantity "},
    {" sap_s4 idoc documents ", " standard_values "},
    {" file ", " final_line_break "},
}};

bool has_setting(const auto& table, const std::string& connector, const std::string& name) {
  return std::ranges::any_of(table, [&](const auto& row) {
    return row.first.find(' ' + connector + ' ') != std::string_view::npos &&
           row.second.find(' ' + name + ' ') != std::string_view::npos;
  });
}

error needs_upgrade(const std::string& field, const std::string& what) {
  return invalid_field(
      field, "older nodes cannot use " + what + "; run `millrace cluster upgrade --finish` first");
}

}  // namespace

result<void> check_known_at_level_4(const endpoints::definition& endpoint) {
  if (std::ranges::count(level_5_connectors, endpoint.connector) != 0)
    return needs_upgrade("connector", "this connector");
  for (const auto& one : endpoint.settings)
    if (has_setting(level_5_settings, endpoint.connector, one.name))
      return needs_upgrade("settings/" + one.name, "this setting");
  return {};
}

result<void> check_known_at_level_3(const endpoints::definition& endpoint) {
  if (std::ranges::count(level_4_connectors, endpoint.connector) != 0)
    return needs_upgrade("connector", "this connector");
  for (const auto& one : endpoint.settings)
    if (has_setting(level_4_settings, endpoint.connector, one.name))
      return needs_upgrade("settings/" + one.name, "this setting");
  const auto map = mapping::load(endpoints::values_of(endpoint).text("mapping"));
  if (map &&
      (authoring::ignores_deliveries(**map) || (*map)->file().at("/defaults/on_html") != nullptr))
    return needs_upgrade("settings/mapping", "a delivery rule with `ignore`, or `on_html`");
  return {};
}

}  // namespace millrace::gateway
