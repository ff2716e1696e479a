// The rules' code runs inside Odoo, after the stock has moved and before the commit.
#include "nodes/adapters/odoo/hold_rules.hpp"

#include <algorithm>
#include <cctype>

namespace millrace::connectors::erp::odoo {
namespace {

/// Millrace's own user is exempt, because a posting records what has already happened. An edit
/// that gives a done arrival another lot would turn held stock into free stock. Odoo can accept a
/// line without a lot. That takes a lot's pieces once the stock without a lot is negative.
constexpr std::string_view refusal_code = R"(for line in @lines.sudo():
    held, source, target = line.lot_id.@mark, line.location_id, line.location_dest_id
    former = record._name == line._name and (env.context.get('old_values') or {}).get(line.id, {}).get('lot_id')
    if former and former != line.lot_id and former.@mark and env.uid != @user and target.usage in ('internal', 'transit'):
        raise UserError('Lot %s is on hold in Millrace (held: %s).' % (former.name, former.@mark))
    if (line.lot_id and not held) or not line.quantity or env.uid == @user or source.usage not in ('internal', 'transit'):
        continue
    from_here = source.usage == 'internal' and source.warehouse_id.id == @warehouse
    if from_here and target.usage == 'internal' and target.warehouse_id.id == @warehouse:
        continue
    if not line.lot_id:
        quants = env['stock.quant'].sudo()
        here = [('product_id', '=', line.product_id.id), ('location_id.usage', '=', 'internal'), ('location_id.warehouse_id', '=', @warehouse)]
        lot = from_here and quants.search(here + [('quantity', '>', 0), ('lot_id.@mark', '!=', False)], limit=1).lot_id
        if lot and source.id == @hold:
            here.append(('location_id', '=', @hold))
        if lot and float_compare(sum(quants.search(here + [('lot_id', '=', False)]).mapped('quantity')), 0, precision_digits=6) < 0:
            raise UserError('Lot %s is on hold in Millrace (held: %s). Name the lot that this move takes.' % (lot.name, lot.@mark))
        continue
    if not from_here and (held != 'all' or target.usage in ('internal', 'transit')):
        continue
    if held != 'all' and source.id != @hold:
        left = 0
        for quant in line.lot_id.quant_ids:
            if quant.location_id.usage == 'internal' and quant.location_id.warehouse_id.id == @warehouse:
                left += quant.quantity
        if float_compare(left, float(held), precision_digits=6) >= 0:
            continue
    raise UserError('Lot %s is on hold in Millrace (held: %s).' % (line.lot_id.name, held)))";

constexpr std::string_view report_code = R"(text = ''
if '@mark' in self.env['stock.lot']._fields:
    text = 'field\n'
if 'base.automation' in self.env:
    for rule in self.env['base.automation'].sudo().search([('active', '=', True), ('action_server_ids.code', 'like', '@mark')]):
        for action in rule.action_server_ids:
            text += '[%s|%s|%s|%s|%s|%s|%s]\n' % (
                rule.model_name, rule.trigger, ' '.join(sorted(rule.trigger_field_ids.mapped('name'))),
                rule.filter_pre_domain or '', rule.filter_domain or '', action.state, action.code)
for record in self:
    record['@report'] = text)";

constexpr std::string_view rule_trigger = "on_create_or_write";
constexpr std::string_view rule_filter = "[('state', '=', 'done')]";

struct hold_rule {
  std::string_view model, title;
  std::string_view fields;  // that trigger it, sorted
  std::string_view lines;
};
constexpr hold_rule both_rules[] = {
    {"stock.move", "refuse moves of held lots", "state", "record.move_line_ids"},
    {line_model, "refuse edits that take held lots",
     "location_dest_id location_id lot_id product_uom_id quantity", "record"}};

std::string field_suffix(const session& s) {
  auto name = s.endpoint().plant;
  std::ranges::replace_if(
      name, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  return name;
}

std::string report_field(const session& s) { return "x_rules_" + field_suffix(s); }

std::string filled(const session& s, std::string_view code, std::string_view lines = {}) {
  const std::pair<std::string_view, std::string> values[] = {
      {"@lines", std::string(lines)},
      {"@mark", mark_field(s)},
      {"@report", report_field(s)},
      {"@user", std::to_string(s.site().user)},
      {"@hold", std::to_string(s.site().hold)},
      {"@warehouse", std::to_string(s.site().warehouse)}};
  std::string text(code);
  for (const auto& [name, value] : values)
    for (auto at = text.find(name); at != std::string::npos; at = text.find(name, at))
      text.replace(at, name.size(), value);
  return text;
}

/// As `report_code` describes an intact rule.
std::string description_of(const session& s, const hold_rule& rule) {
  std::string text = "[";
  for (const auto part : {rule.model, rule_trigger, rule.fields, {}, rule_filter, {"code"}})
    text.append(part).append("|");
  return text + filled(s, refusal_code, rule.lines) + "]\n";
}

std::string read_report(session& s) {
  const auto name = report_field(s);
  auto& exists = s.site().has_rule_report;
  exists = exists || s.call("stock.warehouse", "fields_get",
                            dict({{"allfields", list(name)}, {"attributes", list("type")}}))
                         .has(name);
  if (!exists) return {};
  return s.first("stock.warehouse", list(is("id", s.site().warehouse)), name).text(name);
}

std::int64_t model_id(session& s, std::string_view model) {
  return id_of(s.one("ir.model", list(is("model", model)), "id", "model " + std::string(model)));
}

void ensure_field(session& s, std::string_view model, const std::string& name, json_value values) {
  const auto found =
      s.first("ir.model.fields", list(is("model", model), is("name", name)), "compute");
  if (found.is_null())
    s.create("ir.model.fields", values.set("model_id", model_id(s, model))
                                    .set("name", name)
                                    .set("readonly", true)
                                    .set("copied", false));
  else if (found.text("compute") != values.text("compute"))
    s.write("ir.model.fields", id_of(found), dict({{"compute", values.text("compute")}}));
}

/// The new rule is active before the old one goes.
void replace_rule(session& s, const hold_rule& rule) {
  const auto name = s.note_prefix() + std::string(rule.title);
  const auto old = s.all("base.automation", list(is("name", name)), "id");
  const auto model = model_id(s, rule.model);
  const auto triggers =
      s.all("ir.model.fields",
            list(is("model_id", model), list("name", "in", words_of(rule.fields))), "id");
  const auto action = dict({{"name", name},
                            {"model_id", model},
                            {"usage", "base_automation"},
                            {"state", "code"},
                            {"code", filled(s, refusal_code, rule.lines)}});
  s.create("base.automation", dict({{"name", name},
                                    {"model_id", model},
                                    {"trigger", rule_trigger},
                                    {"trigger_field_ids", set_children(ids_of(triggers))},
                                    {"filter_domain", rule_filter},
                                    {"action_server_ids", list(create_child(action))}}));
  if (!old.empty()) s.call("base.automation", "unlink", dict({{"ids", ids_of(old)}}));
}

}  // namespace

std::string mark_field(const session& s) { return "x_hold_" + field_suffix(s); }

hold_rules read_hold_rules(session& s) {
  const auto report = read_report(s);
  hold_rules out{report.starts_with("field\n"), {}};
  for (const auto& rule : both_rules)
    if (report.find(description_of(s, rule)) == std::string::npos)
      out.gap = "Odoo's automation rule '" + s.note_prefix() + std::string(rule.title) +
                "' is missing, archived or changed";
  if (!out.has_mark_field)
    out.gap = "Odoo lacks the field " + mark_field(s) + " on lots or " + report_field(s) +
              " on warehouses";
  if (!out.gap.empty())
    out.gap += ", so Odoo can ship held lots. Run `millrace endpoint test --set-up`.";
  return out;
}

void create_hold_rules(session& s) {
  const auto& plant = s.endpoint().plant;
  ensure_field(s, lot_model, mark_field(s),
               dict({{"ttype", "char"}, {"field_description", "Held in Millrace " + plant}}));
  ensure_field(s, "stock.warehouse", report_field(s),
               dict({{"ttype", "text"},
                     {"field_description", "Hold rules of Millrace " + plant},
                     {"store", false},
                     {"compute", filled(s, report_code)}}));
  const auto report = read_report(s);
  for (const auto& rule : both_rules)
    if (report.find(description_of(s, rule)) == std::string::npos) replace_rule(s, rule);
}

}  // namespace millrace::connectors::erp::odoo
