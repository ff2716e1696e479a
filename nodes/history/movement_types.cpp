// SAP's codes are those of its standard customizing (table T156).
#include "nodes/history/movement_types.hpp"

#include <algorithm>
#include <charconv>

#include "nodes/history/columns.hpp"

namespace millrace::past {
namespace {

using form = movement_type::form;

constexpr auto known_types = std::to_array<movement_type>({
    {"receipt", "105 109 501 503 505 511 goodsin purchase received wareneingang", action::receipt},
    {"goods_receipt", "101", action::receipt, form::goods_receipt},
    {"output", "131 521 523 525 531 545 production produced made produktion", action::output},
    {"issue", "201 221 241 261 281 291 543 consumption consumed used usage verbrauch",
     action::issue},
    {"shipment", "251 601 633 dispatch despatch delivery sale shipped goodsout versand",
     action::departure},
    {"customer_return", "451 651 653 655 657 kundenretoure", action::customer_return},
    {"supplier_return", "122 161 vendorreturn rücklieferung", action::supplier_return},
    {"scrap", "551 553 555 scrapped waste ausschuss", action::scrap},
    {"sample", "331 333 335 probe", action::sample},
    {"count", "adjustment inventur", action::count},
    {"count_gain", "561 563 565 701 703 707 712 714 716 718", action::count, form::plain, 1},
    {"count_loss", "562 564 566 702 704 708 711 713 715 717", action::count, form::plain, -1},
    {"transfer",
     "309 311 321 323 325 341 343 349 411 413 415 453 455 457 459 541 631 umlagerung umbuchung",
     action::count, form::transfer},
    {"other_plant", "301 303 305 351 641 643 645 647", action::count, form::other_plant},
    {"ignore", "103 107 124 313 315", action::count, form::ignored},
});

const movement_type* type_with(const std::string& word) {
  const auto found = std::ranges::find_if(known_types, [&](const movement_type& one) {
    return plain_name(one.name) == word || is_among(word, one.words);
  });
  return found == known_types.end() ? nullptr : &*found;
}

}  // namespace

std::span<const movement_type> movement_types() { return known_types; }

std::optional<typed_movement> movement_type_named(std::string_view text) {
  if (text.ends_with(".0")) text.remove_suffix(2);
  const auto word = plain_name(text);
  if (const auto* type = type_with(word)) return typed_movement{type};
  int code = 0;
  if (std::from_chars(word.data(), word.data() + word.size(), code).ptr !=
      word.data() + word.size())
    return std::nullopt;
  const auto* reversed = type_with(std::to_string(code - 1));
  if (reversed == nullptr || reversed->direction != 0) return std::nullopt;
  return typed_movement{reversed, true};
}

bool stops_stock(std::string_view code) {
  return is_among(code, "322 342 344 350 457 459 503 505 523 525 563 565 651 655 657");
}

std::string_view kind_of_location(std::string_view name) {
  constexpr std::array<std::string_view, location_kinds.size()> words{
      "",
      "vendors vendor suppliers supplier lieferanten",
      "customers customer kunden",
      "production produktion",
      "inventoryadjustment inventoryloss bestandsanpassung bestandskorrektur",
      "scrap scrapped ausschuss",
      "interwarehousetransit intercompanytransit"};
  const auto slash = name.rfind('/');
  if (slash != std::string_view::npos &&
      !is_among(plain_name(name.substr(0, slash)),
                "partners partnerlocations virtuallocations physicallocations partner "
                "virtuellestandorte"))
    return location_kinds.front();  // a warehouse's own, such as "WH/Production"
  const auto last = plain_name(name.substr(slash + 1));
  for (std::size_t i = 1; i < words.size(); ++i)
    if (is_among(last, words.at(i))) return location_kinds.at(i);
  return location_kinds.front();
}

typed_movement movement_with(std::string_view kind, bool into_stock) {
  const auto* name = kind == "supplier"     ? (into_stock ? "receipt" : "supplier_return")
                     : kind == "customer"   ? (into_stock ? "customer_return" : "shipment")
                     : kind == "production" ? (into_stock ? "output" : "issue")
                     : kind == "count"      ? (into_stock ? "count_gain" : "count_loss")
                     : kind == "scrap"      ? "scrap"
                                            : "other_plant";
  return {&*std::ranges::find(known_types, name, &movement_type::name),
          kind == "scrap" && into_stock};
}

}  // namespace millrace::past
