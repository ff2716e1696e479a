// All holds get one id, type and reason, so the views show them as one hold. A hold reaches the
// linked lots by itself. The others each become an origin, and can be released one by one.
#include "nodes/cli/everyday/recall_hold.hpp"

#include <algorithm>
#include <set>

#include "actors/policy/rules.hpp"
#include "cluster/base/sha256.hpp"
#include "nodes/cli/everyday/arguments.hpp"
#include "nodes/cli/everyday/terminal.hpp"
#include "nodes/common/exit_codes.hpp"

namespace millrace::cli {
namespace {

class hold_placer {
 public:
  hold_placer(api_session& api, const recall_hold& hold) : api_(api), hold_(hold) {}

  /// `enterprise` covers every plant, also those that are commissioned later.
  void hold_supplier_lot(const json_value& recall) {
    std::set<std::string> plants;
    for (const auto& one : value_at(recall, "/searched").items()) plants.insert(one.text("plant"));
    if (const std::string all(actors::enterprise_plant); plants.contains(all)) plants = {all};
    auto body = fields().set("supplier_lot", recall.text("supplier_lot"));
    if (recall.has("supplier")) body.set("supplier", recall.text("supplier"));
    for (const auto& plant : plants) {
      const auto path = actor_name{plant, hold_.id}.path("supplier-containments");
      send(path, body, {{"plant", plant}, {"supplier_lot", recall.text("supplier_lot")}},
           [&](const json_value& state) {
             return !state.has("withdrawn_by") &&
                    value_at(state, "/supplier_lots/0").text() == recall.text("supplier_lot");
           });
    }
  }

  void hold_lot(const json_value& lot) {
    const auto path = actor_name{lot.text("plant"), lot.text("batch")}.path("batches");
    if (!sent_.insert(path).second) return;
    auto body = fields().set("hold", hold_.id);
    if (lot.has("serial")) body.set("serials", json_value::array(1, lot.text("serial")));
    send(path, body, {{"plant", lot.text("plant")}, {"batch", lot.text("batch")}},
         [&](const json_value& state) {
           return std::ranges::any_of(value_at(state, "/holds").items(), [&](const auto& one) {
             return one.text("hold") == hold_.id && !one.has("cleared_at") &&
                    (lot.has("serial") || value_at(one, "/serials").items().empty());
           });
         });
  }

  [[nodiscard]] const json_value::array& steps() const { return steps_; }
  [[nodiscard]] const json_value::array& failures() const { return failures_; }

 private:
  [[nodiscard]] json_value fields() const {
    return json_value::make_object({{"type", hold_.type}, {"reason", hold_.reason}});
  }

  /// A rejection is no failure if the actor has the hold already.
  void send(const std::string& path, const json_value& body,
            const std::map<std::string, std::string>& names,
            const std::function<bool(const json_value& state)>& has_hold) {
    const auto sent =
        api_.post(path + "/place-hold", body, "qms, ops", '-' + sha256_hex(path).substr(0, 12));
    const auto found = api_.get(path);
    const bool held = (sent && !sent->has("exception") && !sent->has("transaction")) ||
                      (found && has_hold(value_at(*found, "/state")));
    auto& step = steps_.emplace_back(json_value::make_object({{"held", held}}));
    for (const auto& [name, value] : names) step.set(name, value);
    if (held) return;
    failures_.emplace_back(
        step.text(step.has("batch") ? "batch" : "supplier_lot") + " in " + step.text("plant") +
        " is not held: " + (sent ? "the command is not decided yet" : sent.error().detail));
  }

  api_session& api_;
  const recall_hold& hold_;
  std::set<std::string> sent_;
  json_value::array steps_, failures_;
};

}  // namespace

result<int> hold_recalled_lots(api_session& api, const query_parameters& query,
                               const recall_hold& hold) {
  const auto recall = api.get_pages(with_query("/v1/views/recall", query), {"batches"});
  if (!recall) return recall.error();
  if (!recall->has("doubts")) return wrong_usage("This node is too old for --hold. Upgrade it.");
  hold_placer placer(api, hold);
  if (recall->has("supplier_lot")) placer.hold_supplier_lot(*recall);
  for (const auto& lot : value_at(*recall, "/batches").items())
    if (value_at(lot, "/received").truth() && !recall->has("supplier_lot")) placer.hold_lot(lot);
  // A hold is placed on a lot only once, so a lot with several such units is held whole.
  const auto hold_whole = [&placer](const json_value& lot) {
    placer.hold_lot(
        json_value::make_object({{"plant", lot.text("plant")}, {"batch", lot.text("batch")}}));
  };
  for (const auto& lot : value_at(*recall, "/batches").items())
    if (!value_at(lot, "/linked").truth()) hold_whole(lot);
  for (const auto& doubt : value_at(*recall, "/doubts").items())
    std::ranges::for_each(value_at(doubt, "/lots").items(), hold_whole);

  auto gaps = placer.failures();  // and what the recall could not read, so that it named no lots
  for (const auto& doubt : value_at(*recall, "/doubts").items())
    if (doubt.text("class") == "unread" && !doubt.has("sign_at"))
      std::ranges::copy(value_at(doubt, "/reasons").items(), std::back_inserter(gaps));
  // Without `complete`: stock can be missing although every lot that the recall names is held.
  const auto out = json_value::make_object({{"hold", hold.id},
                                            {"steps", placer.steps()},
                                            {"all_held", gaps.empty()},
                                            {"incomplete", gaps},
                                            {"doubts", value_at(*recall, "/doubts")}});
  if (api.wants_json()) {
    terminal::json(out);
  } else {
    terminal::table(placer.steps(), {"plant", "supplier_lot", "batch", "held"});
    terminal::note("`millrace hold show " + hold.id +
                   "` says what the hold has reached, and what is still in doubt.");
  }
  return terminal::report_gaps(out);
}

}  // namespace millrace::cli
