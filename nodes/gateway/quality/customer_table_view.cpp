// Fetches the returns and writes JSON. The table itself is actors::customer_table.
#include "nodes/gateway/quality/customer_table_view.hpp"

#include <set>

namespace millrace::gateway {
namespace {

std::string_view status_of(const actors::customer_line& line) {
  if (!line.informed_at.given()) return "not_informed";
  if (!line.is_open()) return "settled";
  return line.replied_at.given() ? "replied" : "informed";
}

json_value line_json(const actors::customer_line& line) {
  auto out = json_value::make_object({{"plant", line.plant},
                                      {"material", line.material},
                                      {"unit", line.unit},
                                      {"sent", line.sent.to_string()},
                                      {"returned", line.returned.to_string()},
                                      {"open", line.open.to_string()},
                                      {"status", status_of(line)}});
  if (line.not_recorded) out.set("not_recorded", true);
  for (const auto& [name, text] : {std::pair{"customer", &line.customer},
                                   {"method", &line.method},
                                   {"by", &line.by},
                                   {"note", &line.note}})
    if (!text->empty()) out.set(name, *text);
  for (const auto& [name, at] :
       {std::pair{"informed_at", line.informed_at}, {"replied_at", line.replied_at}})
    if (at.given()) out.set(name, at.to_string());
  for (const auto& [name, quantity] : {std::pair{"on_hand", line.on_hand},
                                       {"returned_as_recorded", line.returned_as_recorded},
                                       {"destroyed", line.destroyed}})
    if (quantity) out.set(name, quantity->to_string());
  return out;
}

}  // namespace

void customer_table_view::add_lot(const std::string& plant, const millrace::hold::MemberT& lot) {
  lots_[{plant, lot.batch}] = {lot.material, lot.unit};
}

void customer_table_view::add_escape(const std::string& plant,
                                     const millrace::hold::EscapeT& escape) {
  escapes_.emplace_back(plant, escape);
}

void customer_table_view::add_record(const std::string& plant,
                                     const millrace::hold::CustomerRowT& row) {
  records_.push_back({plant, row});
}

void customer_table_view::read_returns(read_group& reads) {
  std::set<std::string> materials;
  for (const auto& [plant, one] : escapes_) {
    const auto& of = lots_[{plant, one.batch}];
    sent_.push_back({plant, one.customer, of.material, of.unit, one.quantity, one.serials});
    materials.insert(of.material);
  }
  for (const auto& lot : lots_) {
    if (!materials.contains(lot.second.material)) continue;
    const auto take = [this, &lot](const row_view& r) {
      auto row = unpack_table<batch::CustomerReturnRowT>(r.row);
      returned_.push_back({lot.first.first, std::string(r.key), lot.second.material,
                           lot.second.unit, row.quantity, std::move(row.serials)});
    };
    reads.rows({lot.first.first, "batch", lot.first.second}, "customer_returns", {}, take);
  }
}

json_value customer_table_view::json() const {
  auto out = json_value::make_array();
  for (const auto& line : actors::customer_table(sent_, returned_, records_))
    out.push(line_json(line));
  return out;
}

}  // namespace millrace::gateway
