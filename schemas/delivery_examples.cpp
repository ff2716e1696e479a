// Values are chosen by the field's name, so that all examples tell of the same order and lot.
#include "schemas/delivery_examples.hpp"

#include "schemas/json_text.hpp"
#include "schemas/plan.hpp"

namespace millrace {
namespace {

constexpr std::string_view example_time = "2027-03-01T08:00:00Z";
constexpr int example_depth_max = 6;  // ends a recursive table

/// `names` has a blank before and after each.
bool is_among(std::string_view names, std::string_view name) {
  return names.find(' ' + std::string(name) + ' ') != std::string_view::npos;
}

std::string_view example_text(std::string_view name) {
  static constexpr std::pair<std::string_view, std::string_view> texts[] = {
      {" order order_release production_confirmation ", "1000042"},
      {" erp_id ", "000001000042"},
      {" mes_id ", "J-2041"},
      {" batch lots output_batch to_batch ", "PMP-0002"},
      {" erp_batch to_erp_batch ", "0000004711"},
      {" material materials to_material alternatives ", "PUMP-100"},
      {" hold holds ", "H-100"},
      {" unit ", "EA"},
      {" operation operations ", "0010"},
      {" work_center ", "ASSEMBLY"},
      {" location to_location ", "STORE-1"},
      {" serials ", "SN-1001"},
      {" reason text title ", "Cracks in the housing"},
      {" description ", "Assemble the pump"},
      {" revision ", "A"},
      {" setup_time machine_time labour_time labour machine ", "PT30M"},
      {" posting_date ", "2027-03-01"},
      {" confirmation report reversal_of ", "R-7001"},
      {" document ", "4900001001"},
      {" movement movement_type ", "101"},
      {" supplier ", "ACME"},
      {" supplier_lot supplier_lots ", "L-17"},
      {" containment supplier_containment ", "SC-3"},
      {" shipment ", "S-8001"},
      {" item ", "10"},
      {" customer ", "Nordwasser GmbH"},
      {" inspection ", "IL-2"},
      {" nonconformance ", "NC-12"},
      {" run batch_run ", "BR-5"},
      {" tag ", "TI-101"},
      {" parameter ", "temperature"},
      {" phase ", "COOK"},
      {" plant plants to_plant ", "hamburg"},
      {" person people raised_by ", "anna"}};
  for (const auto& [names, text] : texts)
    if (is_among(names, name)) return text;
  return "example";
}

void write_example_table(const table_plan& plan, int depth, json_text& out);

void write_example_value(const field_plan& field, int depth, json_text& out) {
  switch (field.shape) {
    case value_shape::boolean:
      out.value(field.default_integer != 0 || is_among(" first last held final ", field.name));
      return;
    case value_shape::integer:
    case value_shape::real:
      out.raw("1");
      return;
    case value_shape::enumeration: {
      const bool skips_first =
          field.options.size() > 1 && is_among(" none undecided by_plan ", field.options[0].name);
      out.value(field.options[skips_first ? 1 : 0].name);
      return;
    }
    case value_shape::text:
      out.value(example_text(field.name));
      return;
    case value_shape::decimal:
      out.value(is_among(" scrap rework ", field.name) ? "0" : "30");
      return;
    case value_shape::time:
      out.value(example_time);
      return;
    case value_shape::hash:
      out.value("0123456789abcdef0123456789abcdef");
      return;
    case value_shape::table:
      return write_example_table(*field.table, depth + 1, out);
    case value_shape::choice:
      out.open('{').key(field.choices.front().name);
      write_example_table(*field.choices.front().table, depth + 1, out);
      out.close('}');
      return;
  }
}

void write_example_table(const table_plan& plan, int depth, json_text& out) {
  out.open('{');
  for (const auto& field : plan.fields) {
    if (depth > example_depth_max) break;
    out.key(field.name);
    if (field.is_vector) out.open('[');
    write_example_value(field, depth, out);
    if (field.is_vector) out.close(']');
  }
  out.close('}');
}

}  // namespace

std::string example_envelope(const kind_model& kind, const table_model& delivery) {
  const auto actor = kind.name + '/' + std::string(example_text(kind.name));
  json_text out;
  out.open('{').pair("id", "msg_hamburg_1_42").pair("type", delivery.wire_name);
  out.pair("plant", "hamburg").pair("actor", actor).pair("key", actor);
  out.pair("correlation", "01a3f2c4-7b10-7c55-9d21-5e8f0c6a1b42").pair("causation", "example");
  out.pair("timestamp", example_time).key("data");
  write_example_table(*delivery.plan, 0, out);
  return out.close('}').take();
}

}  // namespace millrace
