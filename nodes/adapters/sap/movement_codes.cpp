// The types are those of SAP's standard customizing (table T156). The next number after a type is
// its reversal, which moves the other way.
#include "nodes/adapters/sap/movement_codes.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace millrace::connectors::sap {
namespace {

constexpr auto standard_codes = [] {
  using enum movement_code::party;
  using enum movement_code::away;
  constexpr std::string_view usable = "unrestricted", inspected = "quality_inspection",
                             blocked = "blocked", returns = "returns";
  return std::to_array<movement_code>({
      {101, order, "", "*"},
      {103, none, "", ""},  // into goods-receipt blocked stock
      {105, supplier, "", "*"},
      {107, none, "", ""},
      {109, supplier, "", "*", "", 105},
      {122, supplier, "*", ""},
      {124, none, "", ""},
      {131, production, "", "*", "", 521},
      {161, supplier, "*", ""},
      {201, account, usable, "", "03"},
      {221, account, usable, "", "", 201},
      {231, sale, usable, "", "", 201},
      {241, account, usable, "", "", 201},
      {251, sale, usable, "", "", 201},
      {261, production, usable, ""},
      {281, account, usable, "", "", 201},
      {291, account, usable, "", "", 201},
      {301, other_plant, usable, usable, "04"},
      {303, other_plant, usable, "", "", 641, second_line},
      {305, other_plant, "", usable, "", 501},
      {309, same_plant, usable, usable, "04"},
      {311, same_plant, usable, usable, "04"},
      {313, same_plant, usable, usable, "", 311, second_line},
      {315, none, "", ""},  // 313 stands for both steps
      {321, same_plant, inspected, usable, "04"},
      {323, same_plant, inspected, inspected, "04"},
      {325, same_plant, blocked, blocked, "04"},
      {331, sample, inspected, "", "03"},
      {333, sample, usable, "", "03"},
      {335, sample, blocked, "", "03"},
      {341, same_plant, usable, "restricted"},
      {343, same_plant, blocked, usable, "04"},
      {349, same_plant, blocked, inspected, "04"},
      {351, other_plant, "*", "", "", 0, second_line},
      {411, other_owner, usable, usable},
      {413, other_owner, usable, usable},
      {415, other_owner, usable, usable},
      {451, customer, "", returns, "", 651},
      {453, same_plant, returns, usable, "04"},
      {455, same_plant, returns, returns},
      {457, same_plant, returns, inspected, "04"},
      {459, same_plant, returns, blocked, "04"},
      {501, supplier, "", "*"},
      {503, supplier, "", inspected},
      {505, supplier, "", blocked},
      {511, supplier, "", "*", "", 501},
      {521, production, "", "*"},
      {523, production, "", inspected},
      {525, production, "", blocked},
      {531, production, "", usable},
      {541, subcontractor, usable, "", "", 641, second_line},
      {543, production, usable, "", "", 0, at_subcontractor},
      {545, production, "", usable, "", 0, at_subcontractor},
      {551, scrap, usable, "", "03"},
      {553, scrap, inspected, "", "03"},
      {555, scrap, blocked, "", "03"},
      {561, opening, "", usable},
      {563, opening, "", inspected},
      {565, opening, "", blocked},
      {581, production, "", usable, "", 531},
      {601, customer, usable, ""},
      {621, customer, usable, "", "", 601, second_line},  // returnable packaging
      {623, customer, usable, "", "", 0, at_customer},
      {631, customer, usable, "", "", 601, second_line},  // consignment
      {633, customer, usable, "", "", 0, at_customer},
      {641, other_plant, usable, "", "", 0, second_line},
      {643, other_plant, usable, "", "", 641, second_line},
      {645, other_plant, usable, "", "", 641, second_line},
      {647, other_plant, usable, "", "", 641, second_line},
      {651, customer, "", returns},
      {653, customer, "", usable},
      {655, customer, "", inspected},
      {657, customer, "", blocked},
      {661, supplier, "*", "", "", 161},
      {701, count, "", usable},
      {703, count, "", inspected},
      {707, count, "", blocked},
      {711, count, usable, ""},
      {713, count, inspected, ""},
      {715, count, returns, ""},
      {717, count, blocked, ""},
  });
}();
static_assert(std::ranges::is_sorted(standard_codes, {}, &movement_code::number));

}  // namespace

std::optional<movement_code> find_movement_code(std::string_view type) {
  int number = 0;
  if (type.size() == 3) std::from_chars(type.data(), type.data() + type.size(), number);
  const auto* row =
      std::ranges::lower_bound(standard_codes, number - 1, {}, &movement_code::number);
  if (row == standard_codes.end() || row->number > number) return std::nullopt;
  auto code = *row;
  if (code.number == number) return code;
  code.number = number;
  code.reverses = true;
  if (code.like != 0) ++code.like;
  std::swap(code.from, code.to);
  return code;
}

}  // namespace millrace::connectors::sap
