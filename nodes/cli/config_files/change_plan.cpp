// An item in a file replaces the cluster's as a whole, except for an endpoint's settings: a proxy
// or a certificate that only production has must not vanish because the test files lack it.
#include "nodes/cli/config_files/change_plan.hpp"

#include <algorithm>

#include "nodes/adapters/authoring/mapping_secrets.hpp"
#include "nodes/adapters/authoring/mapping_starter.hpp"

namespace millrace::cli::config_files {
namespace {

using shown_values = std::map<std::string, std::string>;

void add_leaves(const json_value& value, const std::string& at, shown_values& out) {
  if (value.members().empty() && value.items().empty()) out[at] = value.dump();
  for (const auto& [name, member] : value.members()) add_leaves(member, at + '/' + name, out);
  for (std::size_t i = 0; i < value.items().size(); ++i)
    add_leaves(value.items()[i], at + '/' + std::to_string(i), out);
}

void add_differences(const shown_values& before, const shown_values& after,
                     std::vector<std::string>& out) {
  for (const auto& [name, value] : after) {
    const auto old = before.find(name);
    if (old == before.end())
      out.push_back("+ " + name + " = " + value);
    else if (old->second != value)
      out.push_back("~ " + name + " = " + old->second + " -> " + value);
  }
  for (const auto& [name, value] : before)
    if (!after.contains(name)) out.push_back("- " + name + " = " + value);
}

/// A JSON file by the places that differ, without its credentials.
void add_file_differences(const std::string& name, const std::string& before,
                          const std::string& after, std::vector<std::string>& out) {
  const auto old = json_value::parse(comparable_content(before), 128),
             next = json_value::parse(comparable_content(after), 128);
  const auto count = out.size();
  if (old && next) {
    shown_values a, b;
    add_leaves(authoring::mask_mapping(*old).file, name + ' ', a);
    add_leaves(authoring::mask_mapping(*next).file, name + ' ', b);
    add_differences(a, b, out);
  }
  if (out.size() == count) out.push_back("~ " + name + ": the content differs");
}

class planner {
 public:
  planner(const configuration& files, const cluster_state& cluster,
          const connector_catalogue& connectors, bool prune)
      : files_(files), cluster_(cluster), connectors_(connectors), prune_(prune) {}

  change_plan run() {
    for (const auto& [key, item] : files_.items)
      if (!is_skipped(key.path())) compare(key, item);
    for (const auto& plant : cluster_.config.plants())
      if (!files_.scope.plants.contains(plant) && !is_skipped("plants/" + plant))
        plan_.changes.push_back({{plant},
                                 change_action::keep,
                                 {},
                                 {},
                                 {"a plant is never removed; `millrace plant retire` ends it"}});
    for (const auto& [key, item] : cluster_.config.items)
      if (files_.find(key) == nullptr && key.type != item_type::plant && !is_skipped(key.path()) &&
          !is_caller(key) && (key.plant.empty() || files_.scope.plants.contains(key.plant)))
        plan_.changes.push_back({key, prune_ ? change_action::remove : change_action::keep, item});
    std::ranges::sort(plan_.changes, {}, &item_change::key);
    for (const auto& change : plan_.changes)
      if (change.action != change_action::keep) check_change(change);
    check_skipped();
    compare_node_files();
    return std::move(plan_);
  }

 private:
  /// Each cluster has its own first operator, which must not remove itself.
  [[nodiscard]] bool is_caller(const item_key& key) const {
    return key.type == item_type::client && key.name == cluster_.caller.text("name");
  }

  [[nodiscard]] bool is_skipped(const std::string& path) const {
    return std::ranges::any_of(files_.skipped,
                               [&](const auto& one) { return is_at_or_below(path, one); });
  }

  [[nodiscard]] bool is_file(const config_item& item, const std::string& setting) const {
    return connectors_.type_of(item.text("connector"), setting) == "file";
  }

  [[nodiscard]] shown_values shown(const config_item& item) const {
    shown_values out;
    for (const auto& [name, value] : item.fields) out[name] = value.dump();
    for (const auto& [name, values] : item.settings) {
      const auto all = values.size() == 1
                           ? json_value(values.front())
                           : json_value(json_value::array(values.begin(), values.end()));
      out["settings/" + name] = is_file(item, name) && values.size() == 1 ? "(file)" : all.dump();
    }
    return out;
  }

  /// Returns a line for each setting that is kept.
  std::vector<std::string> merge_settings(item_change& change) const {
    std::vector<std::string> kept;
    const bool same_connector = change.before.text("connector") == change.after.text("connector");
    for (const auto& [name, values] : change.before.settings)
      if (!prune_ && same_connector && change.after.settings.emplace(name, values).second)
        kept.push_back("? settings/" + name + " is only in the cluster");
    std::erase_if(change.after.settings, [](const auto& one) { return one.second.empty(); });
    for (auto& [name, values] : change.after.settings) {
      const auto old = change.before.settings.find(name);
      if (!is_file(change.after, name) || values.size() != 1 || old == change.before.settings.end())
        continue;
      if (comparable_content(old->second.front()) == comparable_content(values.front()))
        values = old->second;
      else
        add_file_differences("settings/" + name, old->second.front(), values.front(),
                             change.details);
    }
    return kept;
  }

  /// An export has "[secret]" for a credential in a mapping. The cluster's own value stays there.
  void restore_secrets(item_change& change) {
    const auto mapping_of = [](const config_item& item) {
      const auto found = item.settings.find("mapping");
      if (found == item.settings.end() || found->second.size() != 1) return json_value();
      const auto parsed = json_value::parse(with_unix_lines(found->second.front()));
      return parsed ? *parsed : json_value();
    };
    const auto given = mapping_of(change.after);
    const auto restored = authoring::unmask_mapping(given, mapping_of(change.before));
    if (restored.file != given)
      change.after.settings["mapping"] = {authoring::indented_json(restored.file)};
    for (const auto& at : restored.pointers)
      plan_.obstacles.push_back(
          {change.key.path(),
           "the export has left out the credential at " + at +
               " of the mapping, and the cluster has no value that is certain to belong there. "
               "Write it into a copy of the mapping outside version control, and name that copy as "
               "`mapping` in an --overlay"});
  }

  void compare(const item_key& key, const config_item& wanted) {
    item_change change{key, change_action::add, {}, wanted};
    if (const auto* present = cluster_.config.find(key)) {
      change.action = change_action::update;
      change.before = *present;
    } else if (key.type == item_type::service_level) {
      const auto built_in = built_in_service_level(key.name);
      if (built_in == wanted.fields) return;
      if (!built_in.contains("withdrawn")) {
        change.action = change_action::update;
        change.before.fields = built_in;
      }
    }
    // A plant's name can be changed, but not cleared.
    if (key.type == item_type::plant && change.before.fields.contains("name"))
      change.after.fields.emplace("name", change.before.fields["name"]);
    restore_secrets(change);
    const auto kept = merge_settings(change);
    auto before = shown(change.before), after = shown(change.after);
    if (key.type == item_type::client) {  // the absence of a limit is a right
      if (change.action == change_action::update) before.emplace("plants", "(every plant)");
      after.emplace("plants", "(every plant)");
    }
    add_differences(before, after, change.details);
    if (change.details.empty()) change.action = change_action::keep;
    change.details.insert(change.details.end(), kept.begin(), kept.end());
    if (!change.details.empty()) plan_.changes.push_back(std::move(change));
  }

  void check_change(const item_change& change) {
    const auto& key = change.key;
    const auto refuse = [&](const std::string& why) {
      plan_.obstacles.push_back({key.path(), why});
    };
    const auto differs = [&](const char* field) {
      return change.action == change_action::update &&
             change.before.text(field) != change.after.text(field);
    };
    if (cluster_.retired.contains(key.plant)) {
      if (key.type == item_type::plant)
        refuse("the plant is retired. Delete its folder, or skip it in an overlay");
    } else if (key.type == item_type::plant) {
      if (differs("autonomy")) refuse("autonomy is fixed when a plant is commissioned");
      if (differs("active") && change.after.fields.contains("active"))
        refuse(
            "an active plant cannot become inactive. Remove `active = false`, or pause the plant");
      if (differs("region"))
        plan_.notes.push_back(
            "Plant " + key.plant +
            " stays on its nodes. `millrace plant move` takes it to those of its new region.");
    } else if (key.type == item_type::system) {
      if (files_.find({key.plant}) == nullptr && cluster_.config.find({key.plant}) == nullptr)
        refuse("only a plant with a region and a time zone can bind a system");
    } else if (key.type == item_type::endpoint && change.action != change_action::remove) {
      if (differs("system"))
        refuse("an endpoint's system cannot change. Give the endpoint a new name");
      if (change.action == change_action::add) note_new_endpoint(change);
    } else if (key.type == item_type::client && change.action != change_action::add) {
      if (key.name == cluster_.caller.text("name") &&
          cluster_.caller.text("source") == "replicated")
        refuse(
            "this client runs the command and could lock itself out. Use another operator's token, "
            "or skip it in an overlay");
    }
  }

  void note_new_endpoint(const item_change& change) {
    const auto& key = change.key;
    const auto from_file =
        "plants/" + key.plant + "/endpoints/config-" + change.after.text("system");
    if (cluster_.config.node_file.contains(from_file))
      plan_.notes.push_back("If " + key.path() + " delivers, it replaces " + from_file +
                            " from the node's file.");
  }

  /// A misspelt path would let through what it was meant to keep out.
  void check_skipped() {
    for (const auto& path : files_.skipped) {
      const auto matches = [&](const auto& entry) {
        return is_at_or_below(entry.first.path(), path);
      };
      if (files_.scope.whole_cluster && std::ranges::none_of(files_.items, matches) &&
          std::ranges::none_of(cluster_.config.items, matches))
        plan_.obstacles.push_back(
            {path, "the overlay skips it, but neither the files nor the cluster have it"});
    }
  }

  void compare_node_files() {
    std::set<std::string> lacking, own_rules;
    for (const auto& entry : files_.node_file) {
      const auto below = [&](const auto& plant) {
        return is_at_or_below(entry, "plants/" + plant);
      };
      if (!cluster_.config.node_file.contains(entry) && !is_skipped(entry) &&
          (files_.scope.whole_cluster || entry.starts_with("rules/") ||
           std::ranges::any_of(files_.scope.plants, below)))
        lacking.insert(entry);
    }
    for (const auto& entry : cluster_.config.node_file)
      if (entry.starts_with("rules/") && !files_.node_file.contains(entry)) own_rules.insert(entry);
    if (!lacking.empty())
      plan_.notes.push_back("Not applied: the exported node's own file sets " +
                            comma_list(lacking) + ", and this cluster does not have that.");
    if (!own_rules.empty())
      plan_.notes.push_back("This node's own file sets " + comma_list(own_rules) +
                            ", and the exported node's did not.");
  }

  const configuration& files_;
  const cluster_state& cluster_;
  const connector_catalogue& connectors_;
  bool prune_;
  change_plan plan_;
};

}  // namespace

change_plan plan_changes(const configuration& files, const cluster_state& cluster,
                         const connector_catalogue& connectors, bool prune) {
  return planner(files, cluster, connectors, prune).run();
}

void check_deliveries(change_plan& plan, const cluster_state& cluster) {
  auto items = cluster.config.items;
  for (const auto& change : plan.changes)
    if (change.action != change_action::keep) items[change.key] = change.after;
  std::map<std::pair<std::string, std::string>, std::string> taken;
  for (const auto& [key, item] : items) {
    if (!item.delivers) continue;
    const auto [first, is_new] = taken.emplace(std::pair(key.plant, item.text("system")), key.name);
    if (!is_new)
      plan.obstacles.push_back(
          {key.path(), "it and " + first->second + " would both deliver to " + item.text("system") +
                           ". Give one the direction `in`, or remove the old one with --prune"});
  }
}

}  // namespace millrace::cli::config_files
