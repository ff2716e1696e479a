// A file that cannot be opened has no known owner, so it is never counted or removed.
#include "nodes/backup/backup_selection.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "nodes/backup/backup_chain.hpp"
#include "nodes/common/wall_clock.hpp"

namespace millrace::backup {
namespace {

struct backup_survey {
  std::vector<std::string> own;  // oldest first
  std::map<std::string, std::string> base_of;
  std::vector<std::string> bases_of_others;
  std::vector<std::string> others;  // each with the reason
  std::string unreadable;           // the newest file that may be intact, and failed to open
  error failure;
};

result<backup_survey> survey(backup_store& store, const backup_owner& owner,
                             const std::optional<master_key>& key) {
  const auto names = store.names();
  if (!names) return names.error();
  backup_survey out;
  out.bases_of_others = store.other_bases(key);
  for (const auto& name : *names) {
    // Names from a clock that was wrong must not push out the real backups.
    if (time_in_name(name) > gateway::wall_clock()) continue;
    const auto origin = store.origin_of(name, key);
    if (origin) out.base_of[name] = origin->base;
    if (origin && origin->owner == owner) {
      out.own.push_back(name);
      continue;
    }
    out.others.push_back(name + " (" + (origin ? origin->owner.to_string() : origin.error().code) +
                         ')');
    if (origin) {
      out.bases_of_others.push_back(origin->base);
    } else if (!origin.error().code.starts_with("backup.")) {
      out.unreadable = name;
      out.failure = origin.error();
    }
  }
  return out;
}

error not_pruned(const std::string& name, const error& cause) {
  return {cause.code,
          "No backup was removed, because " + name + " cannot be read: " + cause.detail};
}

}  // namespace

result<pruned_backups> prune_backups_of(backup_store& store, const backup_owner& owner,
                                        std::size_t keep, const std::optional<master_key>& key) {
  auto found = survey(store, owner, key);
  if (!found) return found.error();
  pruned_backups out{{}, found->others};
  const auto& own = found->own;
  if (own.size() <= keep) return out;
  const auto first_kept = own.end() - static_cast<std::ptrdiff_t>(keep);
  // It may be an increment that needs one of the older backups.
  if (keep > 0 && found->unreadable > *first_kept)
    return not_pruned(found->unreadable, found->failure);
  // A kept increment with a broken chain cannot be restored, so it replaces no older backup.
  std::set<std::string> needed;
  for (auto kept = first_kept; kept != own.end(); ++kept)
    for (auto name = *kept; !name.empty() && needed.insert(name).second;) {
      const auto known = found->base_of.find(name);
      auto base = known != found->base_of.end() ? known->second : store.base_of(name, key);
      if (!base) return not_pruned(name, base.error());
      name = std::move(*base);
    }
  for (auto name : found->bases_of_others)
    while (!name.empty() && needed.insert(name).second) name = found->base_of[name];
  for (auto name = own.rbegin(); name != own.rend(); ++name) {  // an increment goes before its base
    if (needed.contains(*name)) continue;
    if (auto ok = store.remove(*name); !ok) return ok.error();
    out.removed.push_back(*name);
  }
  return out;
}

result<pruned_backups> prune_own_backups(backup_store& store, const backup_owner& owner,
                                         std::size_t keep, const std::optional<master_key>& key) {
  if (!owner.has_identity()) return pruned_backups{{}, {}, true};
  return prune_backups_of(store, owner, keep, key);
}

std::string describe_others(const pruned_backups& pruned) {
  if (pruned.lacks_identity)
    return "No backup is removed until the upgrade to feature level 5 is finished, because earlier "
           "backups do not prove whose they are";
  const auto& others = pruned.others;
  if (others.empty()) return {};
  auto out =
      "Backups that are not of this cluster and generation, or that this key does not open, stay "
      "until you delete them: " +
      others.front();
  if (others.size() > 1)
    out += " to " + others.back() + ", " + std::to_string(others.size()) + " in all";
  return out;
}

result<bool> has_own_backup(backup_store& store, const backup_owner& owner, timestamp from,
                            timestamp until, const std::optional<master_key>& key) {
  const auto names = store.names();
  if (!names) return names.error();
  for (auto name = names->rbegin(); name != names->rend(); ++name) {
    if (const auto taken = time_in_name(*name); taken < from || taken >= until) continue;
    const auto origin = store.origin_of(*name, key);
    // A restore takes the newest, so an older one does not make up for its missing base.
    if (origin && origin->owner == owner)
      return origin->base.empty() || has_its_bases(store.local_file(*name), key);
  }
  return false;
}

result<std::string> backup_to_restore(backup_store& store, const std::optional<master_key>& key) {
  const auto names = store.names();
  if (!names) return names.error();
  if (names->empty())
    return error{"file.unreadable",
                 store.location({}) + " has no millrace-TIME.backup. Name the file"};
  if (is_far_ahead(time_in_name(names->back())))
    return error{"file.unreadable", store.location(names->back()) +
                                        " is dated in the future, so the newest backup is not "
                                        "known. Check the clock, and name the file"};
  std::vector<backup_owner> seen;
  std::string choices;
  bool is_mixed = false;
  for (auto name = names->rbegin(); name != names->rend(); ++name) {
    const auto origin = store.origin_of(*name, key);
    if (!origin && seen.empty()) return origin.error();
    if (!origin && origin.error().code.starts_with("client."))
      return error{origin.error().code, origin.error().detail +
                                            ". So it is not known whether all backups are of one "
                                            "cluster. Name the file; the newest is " +
                                            store.location(names->back())};
    if (!origin || std::ranges::count(seen, origin->owner) > 0) continue;
    for (const auto& later : seen) is_mixed = is_mixed || !later.may_continue(origin->owner);
    seen.push_back(origin->owner);
    choices += "\n  " + store.location(*name) + ": " + origin->owner.to_string();
  }
  if (!is_mixed) return names->back();
  return error{"config.invalid", store.location({}) +
                                     " has the backups of several clusters or generations. Name "
                                     "the file that you mean. The newest of each:" +
                                     choices};
}

}  // namespace millrace::backup
