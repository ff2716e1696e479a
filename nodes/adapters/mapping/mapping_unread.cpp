// A table's header is the same for all its rows, so any unread column may be a renamed one. JSON
// and XML leave out what is empty, so there only a part with a telling name is suspected.
#include "nodes/adapters/mapping/mapping_unread.hpp"

#include <algorithm>
#include <array>
#include <sstream>

#include "nodes/adapters/kit/part_topics.hpp"
#include "nodes/adapters/kit/stops.hpp"
#include "nodes/adapters/kit/unread_parts.hpp"
#include "nodes/tables/header.hpp"
#include "schemas/text.hpp"

namespace millrace {
namespace {

constexpr std::size_t examined_names_max = 1000;

/// Fields of commands, and parts of the names that other systems give them.
struct essential_topic {
  std::string_view fields, hints;
};

constexpr std::array essential_topics{
    essential_topic{" expires ",
                    "expir expdat expdt bestbe bbd sled mhd shelf useby validto validuntil "
                    "verfall vfdat haltbar"},
    essential_topic{" batch supplier_lot output_batch lots ", "lot batch charg licha"},
    essential_topic{" serial serials ", "serial sernr"},
    essential_topic{" stock status verdict decision ",
                    "status state stock block hold sperr verdict result decision"},
    essential_topic{" quantity yield scrap rework ", "qty quant amount menge yield scrap"}};

bool has_hint(const std::string& name, std::string_view hints) {
  const auto plain = documents::plain_code(std::string_view(name).substr(name.rfind('/') + 1));
  std::istringstream words{std::string(hints)};
  for (std::string hint; words >> hint;)
    if (plain.find(hint) != std::string::npos) return true;
  return false;
}

bool has_word(std::string_view code, const std::string& word) {
  const auto is_letter = [&](std::size_t at) {
    return at < code.size() &&
           (std::isalnum(static_cast<unsigned char>(code[at])) != 0 || code[at] == '_');
  };
  for (auto at = code.find(word); at != std::string_view::npos; at = code.find(word, at + 1))
    if (!is_letter(at - 1) && !is_letter(at + word.size())) return true;
  return false;
}

/// For a part of a document in a row's cell.
constexpr std::string_view inner_part = "part ";

std::string part_name(const record_scope& scope, const std::string& pointer) {
  const auto origin = scope.form.origin;
  if (origin == record_origin::row)
    return pointer.find('/', 1) != std::string::npos && scope.has_documents()
               ? std::string(inner_part) + pointer
               : "column " + member_name(pointer);
  return (origin == record_origin::xml ? "element " : "member ") + pointer;
}

/// "lot/id" says more than "id".
std::string telling_name(const std::string& path, const std::string& name) {
  const auto last = path.rfind('/');
  const auto word = fold_case(name);
  const bool is_vague =
      word == "id" || word == "number" || word == "code" || word == "value" || word == "status";
  if (!is_vague || last == 0 || last == std::string::npos) return name;
  const auto outer = path.rfind('/', last - 1);
  return path.substr(outer, last - outer) + (word == "value" ? "" : '/' + name);
}

bool is_harmless_member(const record_scope& scope, const std::string& path,
                        const std::string& key) {
  return key.find("@odata.") != std::string::npos || key == "__metadata" || key == "__deferred" ||
         (path.empty() && tables::find_column(scope.form.harmless, key));
}

/// Orders, master data and inspections have statuses and quantities of their own. A hold, a release
/// or a test result must not wait for a column that describes its lot.
bool moves_stock(const connectors::input_command& one) {
  return (one.kind == "batch" || one.kind == "order" || one.kind == "shipment") &&
         (one.body.has("quantity") || one.body.has("yield") || one.body.has("lines")) &&
         one.command != "place-hold" && one.command != "release-hold" &&
         (one.kind == "batch" || one.command.starts_with("report-") ||
          one.command.starts_with("confirm-"));
}

std::string comparable(const std::string& value) {
  const auto number = decimal::parse(value);
  return number ? number->to_string() : value;
}

/// A value of a record that has text.
struct record_leaf {
  std::string path = {}, name = {};
  std::vector<const json_value*> owners = {};  // the last one is the value itself
};

template <class Take>
void for_each_leaf(const record_scope& scope, const json_value& value, record_leaf& at,
                   Take& take) {
  at.owners.push_back(&value);
  const auto name = at.name;
  for (const auto& item : value.items()) for_each_leaf(scope, item, at, take);
  for (const auto& [key, member] : value.members()) {
    if (is_harmless_member(scope, at.path, key)) continue;
    const auto size = at.path.size();
    if (key != "#text") at.path += pointer_step(key);
    at.name = key == "#text" ? name : key;
    for_each_leaf(scope, member, at, take);
    at.path.resize(size);
  }
  at.name = name;
  if (!at.path.empty() && !value.text().empty()) take(value);
  at.owners.pop_back();
}

/// Empty unless the value may be a date. Two notations of one time cannot be compared.
std::string date_notation(const std::string& value) {
  const auto first = value.find_first_not_of("0123456789");
  if (first == 0 || first > 4 || value.size() < 8 ||
      std::string_view("-./").find(value[first]) == std::string_view::npos ||
      std::ranges::count(value, value[first]) < 2)
    return {};
  return value[first] + std::to_string(std::min<std::ptrdiff_t>(std::ranges::count(value, ':'), 2));
}

/// What an unread part could add to the commands of a record.
class command_gaps {
 public:
  command_gaps(const record_scope& scope, const std::vector<connectors::input_command>& commands)
      : values_(scope.values) {
    namespace topic = documents::topic;
    for (const auto& one : commands) {
      if (moves_stock(one)) topics_ = topic::any;
      stops_ = stops_ || one.command == "place-hold";
      sent_.insert(comparable(one.id));
      add_values(one.body);
      if (!scope.has_read_unit && one.command != "place-hold") add_units(one.body);
    }
    if (stops_) topics_ &= ~topic::status;
  }

  [[nodiscard]] bool is_filled_by(const std::string& name, const std::string& value) const {
    if (is_other_unit(name, value)) return true;
    if (topics_ == 0) return false;
    auto found = documents::topics_of(name, value) & topics_;
    if (sent_.contains(comparable(value))) found &= documents::topic::status;  // only a repeat
    return found != 0;
  }

 private:
  /// Empty if it is unknown. The standard has several codes for a piece.
  [[nodiscard]] std::string unit_in(const std::string& text) const {
    const auto code = values_.unit(text);
    return !code ? "" : *code == "H87" || *code == "C62" ? "EA" : *code;
  }

  [[nodiscard]] bool is_other_unit(const std::string& name, const std::string& value) const {
    const bool is_count = fixed_units_.size() == 1 && fixed_units_.contains("EA");
    if (fixed_units_.empty() || !documents::names_unit(name, true, is_count)) return false;
    const auto unit = unit_in(value);
    return !fixed_units_.contains(unit) && documents::names_unit(name, !unit.empty(), is_count);
  }

  void add_units(const json_value& value) {
    for (const auto& item : value.items()) add_units(item);
    for (const auto& [key, member] : value.members()) add_units(member);
    if (const auto unit = value.text("unit"); !unit.empty()) {
      const auto code = unit_in(unit);
      fixed_units_.insert(code.empty() ? unit : code);
    }
  }

  void add_values(const json_value& value) {
    for (const auto& item : value.items()) add_values(item);
    for (const auto& [key, member] : value.members()) {
      if (key == "stock" || key == "to_stock")
        stops_ = stops_ || documents::is_held_status(member.text());
      add_values(member);
    }
    if (!value.text().empty()) sent_.insert(comparable(value.text()));
  }

  const connectors::value_reader& values_;
  std::set<std::string> fixed_units_;  // those that the mapping supplies, whatever the record says
  unsigned topics_ = 0;
  bool stops_ = false;
  std::set<std::string> sent_;
};

class unread_finder {
 public:
  unread_finder(const record_scope& scope, std::string_view lua_code, const command_gaps& gaps)
      : scope_(scope), lua_code_(lua_code), gaps_(gaps) {}

  /// The items of a list have the path of the list.
  void visit(const json_value& value, const std::string& name) {
    if (scope_.render.was_read(value) || examined_.size() > examined_names_max) return;
    for (const auto& item : value.items()) visit(item, name);
    for (const auto& [key, member] : value.members()) {
      if (is_harmless_member(scope_, path_, key)) continue;
      const auto size = path_.size();
      if (key != "#text") path_ += pointer_step(key);
      if (size != 0 || !is_cell(member))
        visit(member, key == "#text" ? name : key);
      else if (!scope_.render.was_read(member) && (member.is_object() || !member.text().empty()))
        examine(key, member.text());
      path_.resize(size);
    }
    if (!path_.empty() && !value.text().empty()) examine(name, value.text());
  }

  std::vector<connectors::unread_part> found;

 private:
  /// A row's cell is one value, even if an object describes its bytes, unless it has been decoded.
  [[nodiscard]] bool is_cell(const json_value& member) const {
    if (scope_.form.origin != record_origin::row) return false;
    const bool is_tree = member.is_array() || (member.is_object() && !member.has("hex"));
    return !is_tree || !scope_.has_documents();
  }

  /// Each value of a list is judged, although its name is reported once.
  void examine(const std::string& name, const std::string& value) {
    if (examined_.size() > examined_names_max || documents::is_null_marker(value)) return;
    const auto [known, is_new] = examined_.try_emplace(path_);
    if (examined_.size() > examined_names_max)
      return found.push_back({"further parts (more than 1000 names)"});
    if (is_new && (name.empty() || !has_word(lua_code_, name))) {
      known->second = found.size();
      found.push_back({part_name(scope_, path_)});
    }
    if (known->second && !found[*known->second].essential)
      found[*known->second].essential = gaps_.is_filled_by(telling_name(path_, name), value);
  }

  const record_scope& scope_;
  std::string_view lua_code_;
  const command_gaps& gaps_;
  std::string path_;
  std::map<std::string, std::optional<std::size_t>> examined_;  // position in `found`, by path
};

bool may_be_renamed(const record_scope& scope, const std::string& name, const std::string& field,
                    std::vector<connectors::unread_part> unread) {
  const bool is_column = !name.starts_with(inner_part);
  const auto* topic = std::ranges::find_if(essential_topics, [&](const auto& one) {
    return one.fields.find(' ' + field + ' ') != std::string_view::npos;
  });
  if (topic == essential_topics.end()) return false;
  connectors::mapped_record suspects;
  suspects.unread = std::move(unread);
  connectors::report_unread(suspects, scope.endpoint.settings());  // removes the ignored ones
  return std::ranges::any_of(suspects.unread, [&](const auto& part) {
    return (scope.form.origin == record_origin::row && is_column &&
            !part.name.starts_with(inner_part)) ||
           has_hint(part.name, topic->hints);
  });
}

}  // namespace

std::string lua_code_in(const json_value& file) {
  std::string code;
  for (const auto& item : file.items()) code += lua_code_in(item);
  for (const auto& [key, value] : file.members()) {
    if (key == "deliveries" || key == "tables") continue;
    if (key != "script" && key != "$lua") {
      code += lua_code_in(value);
      continue;
    }
    code += value.text() + '\n';
    for (const auto& line : value.items()) code += line.text() + '\n';
  }
  return code;
}

std::vector<connectors::unread_part> unread_parts_of(
    const record_scope& scope, std::string_view lua_code,
    const std::vector<connectors::input_command>& commands) {
  if (scope.form.origin == record_origin::connector) return {};
  const command_gaps gaps(scope, commands);
  unread_finder finder(scope, lua_code, gaps);
  finder.visit(scope.record, {});
  std::vector<connectors::unread_part> parts;
  parts.reserve(scope.missing.size() + finder.found.size());
  for (const auto& [pointer, field] : scope.missing)
    parts.push_back({part_name(scope, pointer) + " (missing)",
                     may_be_renamed(scope, part_name(scope, pointer), field, finder.found)});
  std::ranges::move(finder.found, std::back_inserter(parts));
  return parts;
}

std::vector<stated_verdict> verdicts_in(const record_scope& scope) {
  std::vector<stated_verdict> out;
  if (scope.form.origin == record_origin::connector) return out;
  record_leaf at;
  const auto take = [&](const json_value& value) {
    const bool is_unlisted = scope.unlisted.contains(&value);
    if (out.size() > connectors::record_commands_max ||
        (!is_unlisted && (!documents::states_stop(telling_name(at.path, at.name), value.text()) ||
                          documents::names_resource(at.path))))
      return;
    auto part = part_name(scope, at.path) + (is_unlisted ? " (unlisted value)" : "");
    if (!connectors::is_ignored_part(part, scope.endpoint.settings()))
      out.push_back({std::move(part), is_unlisted, at.owners});
  };
  for_each_leaf(scope, scope.record, at, take);
  return out;
}

bool is_bare_status(const record_scope& scope, const std::string& key,
                    const std::vector<connectors::input_command>& commands) {
  const auto is_named_after_lot = [&](const connectors::input_command& one) {
    const auto hold = one.body.text("hold");
    // Only the rendered id is known here. One with digits, or from the record, names an event.
    const bool is_constant = scope.record.dump().find(hold) == std::string::npos &&
                             hold.find_first_of("0123456789") == std::string::npos;
    return (key.empty() || key == one.id) &&
           (hold.find(one.id) != std::string::npos || is_constant);
  };
  const auto status = std::ranges::find_if(commands, [](const connectors::input_command& one) {
    return one.kind == "batch" && one.command.ends_with("-hold");
  });
  if (status == commands.end() || scope.form.origin == record_origin::connector ||
      std::ranges::any_of(commands, moves_stock) || !is_named_after_lot(*status))
    return false;
  bool has_occurrence = false;
  record_leaf at;
  const auto take = [&](const json_value& value) {
    const auto text = value.text();
    const bool is_date = !date_notation(text).empty() || text.starts_with("/Date(");
    has_occurrence =
        has_occurrence || (text != status->id &&
                           documents::names_occurrence(telling_name(at.path, at.name), is_date));
  };
  for_each_leaf(scope, scope.record, at, take);
  return key == status->id || !has_occurrence;  // a time outside the key tells no records apart
}

connectors::posting_likeness likeness_of(const record_scope& scope,
                                         const std::vector<connectors::input_command>& commands) {
  connectors::posting_likeness out;
  const auto adds_blindly = [](const connectors::input_command& one) {
    return moves_stock(one) &&
           std::ranges::none_of(std::array{"receipt", "report", "confirmation", "posting"},
                                [&](const char* id) { return one.body.has(id); });
  };
  if (std::ranges::none_of(commands, adds_blindly)) return out;
  for (const auto& one : commands)
    if (moves_stock(one))
      out.effect += one.kind + '\n' + one.id + '\n' + one.command + '\n' + one.body.dump();
  record_leaf at;
  const auto take = [&](const json_value& value) {
    const auto is_read = [&](const json_value* owner) { return scope.render.was_read(*owner); };
    if (std::ranges::any_of(at.owners, is_read) || documents::names_changing_value(at.name)) return;
    auto text = value.text();
    const auto name = documents::plain_code(at.path) + '\n' + date_notation(text);
    std::ranges::replace(text, ',', '.');
    if (text.find_first_not_of("0123456789") == std::string::npos)  // spreadsheets drop the zeros
      text.erase(0, std::min(text.find_first_not_of('0'), text.size() - 1));
    const bool fits = out.marks.size() < examined_names_max || out.marks.contains(name);
    out.marks[fits ? name : "others"] += comparable(text) + '\n';
  };
  for_each_leaf(scope, scope.record, at, take);
  return out;
}

}  // namespace millrace
