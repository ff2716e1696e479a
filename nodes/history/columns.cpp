// A heading decides first. A field that no heading names takes the one column whose values fit it.
#include "nodes/history/columns.hpp"

#include <algorithm>
#include <cctype>

#include "nodes/adapters/kit/value_reader.hpp"
#include "schemas/text.hpp"

namespace millrace::past {
namespace {

constexpr std::string_view content_letters = " mrphsbvhrh";

constexpr std::array<field_row, field_count> field_rows{{
    {"input_lot", "Ingredient lot", "p",
     "ingredientlot componentlot inputlot rawmateriallot lotused usedlot consumedlot "
     "ingredientbatch componentbatch inputbatch ingredientlotno materiallot sourcelot "
     "komponentencharge rohstoffcharge einsatzcharge zutatencharge supplierlot "
     "supplierbatch"},
    {"input_quantity", "Quantity used", "p",
     "qtyused quantityused usedqty usedquantity amountused used consumed qtyconsumed "
     "quantityconsumed consumedqty ingredientqty ingredientquantity componentqty "
     "componentquantity inputqty inputquantity einsatzmenge verbrauch verbrauchsmenge"},
    {"input_unit", "Unit of the ingredient", "p",
     "ingredientunit componentunit inputunit unitused ingredientuom componentuom unit2 uom2 "
     "einheit2"},
    {"input_material", "Ingredient", "p",
     "ingredient component ingredientcode ingredientitem componentmaterial input "
     "inputmaterial inputitem rawmaterial komponente rohstoff zutat"},
    {"supplier_lot", "Supplier's lot", "rbv",
     "supplierlot supplierbatch vendorbatch vendorlot supplierslot suppliersbatch theirlot "
     "theirbatch manufacturerlot mfrlot lieferantencharge licha"},
    {"customer_name", "Customer's name", "hv", "customername shiptoname kundenname"},
    {"address", "Customer's address", "hv",
     "address customeraddress deliveryaddress shiptoaddress adresse anschrift lieferadresse"},
    {"expires", "Expiry date", "rpsv",
     "expiry expirydate expires expiration expirationdate expdate bestbefore bestbeforedate "
     "bbd bbe useby usebydate sledbbd shelflifeexpdate mhd verfallsdatum verfallsdatummhd "
     "vfdat"},
    {"until", "Released on", "b",
     "released releasedon releasedate releasedat until blockeduntil to end enddate "
     "unblocked freigabe freigegeben freigegebenam bis"},
    {"shelf_life", "Shelf life in days", "m", "shelflife shelflifedays haltbarkeit"},
    {"inspection", "In inspection", "s",
     "qualityinspection inqualityinsp inqualityinspection inqualitätsprüfung inqualprüfung "
     "insme"},
    {"blocked", "Blocked", "s", "blocked blockedstock gesperrt speme"},
    {"restricted", "Restricted", "s",
     "restrictedusestock restricteduse restricted nichtfreierbestand einme"},
    {"returns", "Returns", "s", "returns retouren retme"},
    {"movement", "Type of movement", "v",
     "movementtype mvt mvtype bwart bewegungsart bwa movement transactiontype transaction "
     "type vorgang"},
    {"from", "From location", "v", "from sourcelocation fromlocation locationid von quelllagerort"},
    {"to", "To location", "v",
     "to destinationlocation tolocation locationdestid nach ziellagerort"},
    {"sign", "Debit or credit", "v", "debitcreditind debitcredit dc shkzg sollhabenkennz sh"},
    {"status", "Status", "rphv", "status state"},
    {"description", "Description", "mrphsv",
     "materialdescription description itemdescription productdescription materialkurztext "
     "bezeichnung beschreibung maktx itemname productname name"},
    {"material", "Material", "mrphsbv",
     "material materialnumber matnr itemcode productcode sku code article artikel "
     "artikelnummer partnumber part product item produkt productid"},
    {"lot", "Lot", "rphsbv",
     "batch lot lotserialnumber charge charg internallot ourlot productlot productbatch "
     "outputlot finishedlot lotcode batchcode losseriennummer chargennummer lotid"},
    {"quantity", "Quantity", "rphsv",
     "unrestricted freiverwendbar labst qtymade quantitymade qtyproduced quantityproduced "
     "made produced yield outputqty quantity qty menge qtyinunofentry qtyinunitofentry "
     "quantityinune mengeinerfassme erfmg qtyreceived quantityreceived qtyshipped "
     "quantityshipped onhand onhandquantity qtyonhand done qtydone stock bestand amount "
     "weight"},
    {"unit", "Unit", "mrphsv",
     "baseunitofmeasure bun basismengeneinheit bme meins unitofentry eun erfassungsmngeinh "
     "eme erfme unit uom unitofmeasure baseunit units einheit me maßeinheit"},
    {"date", "Date", "rphsbv",
     "postingdate pstngdate buchungsdatum buchdat budat date datum received receivedon "
     "datereceived receiptdate productiondate datemade madeon shipdate shippedon "
     "dateshipped dispatchdate deliverydate blockedon blockedfrom blockdate blocked heldon "
     "holddate from start startdate gesperrtam von countdate asof day"},
    {"time", "Time", "rphb", "time uhrzeit"},
    {"supplier", "Supplier", "rv",
     "supplier vendor lieferant kreditor lifnr suppliername vendorname"},
    {"customer", "Customer", "hv",
     "customer kunde debitor kunnr shipto soldto client consignee customercode customerid"},
    {"partner", "Supplier or customer", "v",
     "contact partner businesspartner kontakt transfercontact"},
    {"purchase_order", "Purchase order", "rv",
     "purchaseorder po purchasingdocument bestellung ebeln"},
    {"order", "Production order", "pv",
     "order productionorder processorder workorder manufacturingorder auftrag "
     "fertigungsauftrag aufnr"},
    {"document", "Posting document", "v",
     "materialdocument matdoc materialbeleg mblnr document beleg"},
    {"reference", "Delivery note", "rhv",
     "delivery deliverynote lieferung lieferschein shipment dispatchnote despatchnote "
     "packingslip dn grn reference referenz xblnr document invoice ref"},
    {"location", "Location", "s",
     "storagelocation sloc location lagerort lort lgort bin warehouse"},
    {"plant", "Plant", "rphsbv", "plant plnt werk werks site"},
    {"reason", "Reason", "b", "reason grund comment note"},
    {"stock_type", "Type of stock", "s",
     "stocktype qastatus qcstatus qualitystatus lotstatus batchstatus stockstatus status "
     "bestandsart"},
}};

/// Words in the name of a sheet or file, by content.
constexpr std::array<std::string_view, content_names.size()> title_words{
    "",
    "item material product artikel",
    "goodsin receipt receiv intake purchas inbound eingang",
    "produc batch manufactur consum ingredient fertigung",
    "dispatch despatch ship goodsout sales outbound versand ausgang",
    "stock inventory bestand mb52",
    "block hold quarantin sperr",
    "move mb51 bewegung",
    "return retour rückgabe",
    "",
    "scrap waste disposal ausschuss"};

std::vector<std::string_view> words_in(std::string_view list) {
  std::vector<std::string_view> out;
  for (std::size_t at = 0; at < list.size(); at += out.back().size() + 1)
    out.push_back(list.substr(at, list.find(' ', at) - at));
  return out;
}

/// "Lot no." and "Lot number" are "Lot".
bool names(const std::string& plain, std::string_view word) {
  return plain.starts_with(word) &&
         (plain == word || is_among(plain.substr(word.size()), "no nr number num id nummer"));
}

template <class Test>
bool all_samples(const column& one, Test test) {
  return !one.samples.empty() && std::ranges::all_of(one.samples, test);
}

bool values_fit(field which, const column& one) {
  const auto is_date = [](const std::string& text) {
    using tables::date_order;
    return text.find_first_of("-./") != std::string::npos &&
           (tables::read_time(text, "UTC", {}, date_order::dmy) ||
            tables::read_time(text, "UTC", {}, date_order::mdy));
  };
  const auto is_number = [](const std::string& text) {
    return tables::read_number(text, tables::decimal_sign::point) ||
           tables::read_number(text, tables::decimal_sign::comma);
  };
  if (which == field::stock_type) return std::ranges::any_of(one.samples, means_stopped);
  if (which == field::date) return all_samples(one, is_date);
  if (which == field::quantity) return all_samples(one, is_number) && !all_samples(one, is_date);
  return which == field::unit && all_samples(one, [&](const std::string& text) {
           return !is_number(text) && connectors::value_reader().unit(text);
         });
}

void choose_by_values(field which, std::span<const column> columns, column_choice& chosen) {
  std::vector<std::size_t> fitting;
  for (std::size_t i = 0; i < columns.size() && !chosen[which]; ++i)
    if (!chosen.uses(i) && !is_known_heading(columns[i].heading) && values_fit(which, columns[i]))
      fitting.push_back(i);
  if (fitting.size() == 1) chosen[which] = fitting.front();
}

std::optional<std::size_t> first_named(std::string_view headings, std::span<const column> columns,
                                       const column_choice& taken = {}) {
  for (const auto word : words_in(headings))
    for (std::size_t i = 0; i < columns.size(); ++i)
      if (!taken.uses(i) && names(plain_name(columns[i].heading), word)) return i;
  return std::nullopt;
}

/// Whether a word of the title starts with `word`. A long one may also span words or end one.
bool has_word(std::string_view title, std::string_view word) {
  constexpr std::size_t long_word = 7;
  if (word.size() >= long_word) return plain_name(title).find(word) != std::string::npos;
  const auto folded = fold_case(title);
  for (auto at = folded.find(word); at != std::string::npos; at = folded.find(word, at + 1))
    if (at == 0 || std::isalpha(static_cast<unsigned char>(folded[at - 1])) == 0) return true;
  return false;
}

/// "Flour lot" and "Batch no. 2" do, and "Batch size" does not.
bool names_a_lot(std::string_view heading) {
  auto plain = plain_name(heading);
  plain.erase(plain.find_last_not_of("0123456789") + 1);
  return std::ranges::any_of(words_in("lot batch charge"), [&](const auto word) {
    const auto at = plain.rfind(word);
    return at != std::string::npos && names(plain.substr(at), word) && has_word(heading, word);
  });
}

/// SAP lists a quantity in the base unit and one in the unit of entry.
void pair_quantity_with_unit(std::span<const column> columns, column_choice& chosen) {
  const auto amount =
      first_named("qtyinunofentry qtyinunitofentry quantityinune mengeinerfassme erfmg", columns);
  const auto unit = first_named("unitofentry eun erfassungsmngeinh eme erfme", columns);
  if (!amount || !unit || (chosen[field::quantity] != amount && chosen[field::unit] != unit))
    return;
  chosen[field::quantity] = amount;
  chosen[field::unit] = unit;
}

}  // namespace

const field_row& row_of(field which) { return field_rows.at(static_cast<std::size_t>(which)); }

std::vector<field> fields_of(content what) {
  std::vector<field> out;
  for (std::size_t i = 0; i < field_count; ++i)
    if (field_rows.at(i).contents.find(content_letters[static_cast<std::size_t>(what)]) !=
        std::string_view::npos)
      out.push_back(static_cast<field>(i));
  return out;
}

bool column_choice::uses(std::size_t position) const {
  return std::ranges::count(columns_, position) != 0 ||
         std::ranges::any_of(further_inputs, [&](const auto lot) {
           return position == lot || position == lot + 1;
         });
}

std::string_view column_choice::cell(std::span<const std::string> row, field which) const {
  const auto& at = (*this)[which];
  return at && *at < row.size() ? std::string_view(row[*at]) : std::string_view();
}

std::string plain_name(std::string_view heading) {
  if (const auto bracket = heading.find_last_of("([");
      bracket != std::string_view::npos && bracket != 0 &&
      heading.find_first_of("0123456789", bracket) != bracket + 1)
    heading = heading.substr(0, bracket);
  auto out = fold_case(heading);
  std::erase_if(out, [](unsigned char c) { return c < 0x80 && std::isalnum(c) == 0; });
  return out;
}

bool is_among(std::string_view word, std::string_view list) {
  for (auto at = list.find(word); !word.empty() && at != std::string_view::npos;
       at = list.find(word, at + 1))
    if (const auto end = at + word.size();
        (at == 0 || list[at - 1] == ' ') && (end == list.size() || list[end] == ' '))
      return word.find(' ') == std::string_view::npos;
  return false;
}

bool means_stopped(std::string_view text) {
  constexpr std::size_t shortest = 4, longest = 12;
  text.remove_prefix(text.rfind('/') + 1);
  return text.size() >= shortest && text.size() <= longest &&
         std::isalpha(static_cast<unsigned char>(text[0])) != 0 &&
         is_among(plain_name(text),
                  "blocked hold onhold held quarantine quarantined rejected "
                  "gesperrt quarantäne sperrlager");
}

bool is_known_heading(std::string_view heading) {
  static const auto all = [] {
    std::vector<std::string_view> out;
    for (const auto& row : field_rows)
      std::ranges::copy(words_in(row.headings), std::back_inserter(out));
    return out;
  }();
  const auto plain = plain_name(heading);
  return std::ranges::any_of(all, [&](const auto word) { return names(plain, word); });
}

content propose_content(std::string_view title, std::span<const column> columns) {
  const auto has = [&](field which) {
    return first_named(row_of(which).headings, columns).has_value();
  };
  const auto named = [title](content what) {
    return std::ranges::any_of(words_in(title_words.at(static_cast<std::size_t>(what))),
                               [&](const auto word) { return has_word(title, word); });
  };
  const bool has_amount = has(field::quantity) || has(field::input_quantity);
  const bool has_lot = has(field::lot) || has(field::supplier_lot);
  const bool has_customer = has(field::customer) || has(field::customer_name);
  if (has_lot && named(content::blocks) && !has_customer && !named(content::receipts) &&
      !named(content::shipments))
    return content::blocks;
  if (has_amount && has(field::date) &&
      (has(field::movement) || (has(field::from) && has(field::to))))
    return content::movements;
  if (has(field::input_quantity) || has(field::input_material)) return content::production;
  if (named(content::customer_returns))
    return has_customer           ? content::customer_returns
           : has(field::supplier) ? content::supplier_returns
                                  : content::none;
  if (named(content::scrap)) return content::scrap;
  if (has_word(title, "opening") || has_word(title, "anfang")) return content::none;
  if (first_named("unrestricted freiverwendbar labst", columns)) return content::stock;
  if (has_customer) return content::shipments;
  if (!has_lot && !has_amount && has(field::material) && !has(field::date))
    return content::materials;
  if (named(content::stock) && columns.size() > 2) return content::stock;
  if (has(field::lot) && !has(field::supplier) && !named(content::receipts) &&
      !further_inputs_in(columns, propose_columns(content::production, columns)).empty())
    return content::production;
  for (const auto what : {content::receipts, content::shipments, content::production})
    if (named(what) && columns.size() > 2) return what;
  if (has_lot && (has(field::until) || (has(field::reason) && !has_amount))) return content::blocks;
  if (has(field::supplier) || has(field::supplier_lot)) return content::receipts;
  return has_lot && first_named("stock onhand bestand", columns) ? content::stock : content::none;
}

column_choice propose_columns(content what, std::span<const column> columns) {
  column_choice chosen;
  const auto fields = fields_of(what);
  for (const auto which : fields)
    chosen[which] = first_named(row_of(which).headings, columns, chosen);
  if (what == content::production) chosen.further_inputs = further_inputs_in(columns, chosen);
  for (const auto which : fields) choose_by_values(which, columns, chosen);
  chosen.further_inputs.clear();
  pair_quantity_with_unit(columns, chosen);
  if (what == content::materials && !chosen[field::description])
    chosen[field::description] = first_named("product item", columns, chosen);
  if (!chosen[field::material]) std::swap(chosen[field::material], chosen[field::description]);
  // With one quantity, a sheet of ingredients states what was used.
  if (chosen[field::input_lot] && !chosen[field::input_quantity] &&
      chosen[field::quantity] == first_named("quantity qty menge amount weight", columns))
    std::swap(chosen[field::input_quantity], chosen[field::quantity]);
  return chosen;
}

std::vector<std::size_t> further_inputs_in(std::span<const column> columns,
                                           const column_choice& chosen) {
  std::vector<std::size_t> out;
  for (std::size_t i = 0; i + 1 < columns.size(); ++i) {
    if (names_a_lot(columns[i].heading) && !chosen.uses(i) && !chosen.uses(i + 1) &&
        !is_known_heading(columns[i].heading) &&
        (columns[i + 1].samples.empty() || values_fit(field::quantity, columns[i + 1])))
      out.push_back(i++);
  }
  return out;
}

std::string lacking_columns(content what, const column_choice& chosen) {
  const auto has = [&](auto... fields) { return (chosen[fields].has_value() || ...); };
  if (what == content::none) return {};
  if (what == content::materials)
    return has(field::material) ? "" : "Choose the material's column.";
  if (!has(field::lot, field::supplier_lot) && !has(field::input_lot))
    return "Choose the lot's column.";
  if (what == content::blocks) return has(field::date) ? "" : "Choose the date of the block.";
  if (has(field::input_lot, field::input_material) != has(field::input_quantity))
    return "Choose both the ingredient's lot and the quantity used.";
  if (!has(field::quantity, field::input_quantity) && chosen.further_inputs.empty())
    return "Choose the quantity's column.";
  if (what == content::movements && !has(field::movement) && !(has(field::from) && has(field::to)))
    return "Choose the type of movement, or both locations.";
  return {};
}

}  // namespace millrace::past
