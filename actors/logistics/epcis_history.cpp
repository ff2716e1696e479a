// A statement is compared as a whole, so a copy of an event adds nothing and can withdraw it.
#include "actors/logistics/epcis_history.hpp"

#include <map>
#include <tuple>

#include "cluster/feature_level.hpp"

namespace millrace::actors {
namespace {

namespace history = millrace::epcis_history;

constexpr std::size_t statements_per_object_max = 5'000;
constexpr std::size_t marks_reserve = 1'000;  // so that a full container can be held and shipped

auto identity_of(const history::StatementT& s) {
  return std::tie(s.object, s.other, s.event, s.action, s.product, s.lot, s.written_quantity,
                  s.shipment);
}

/// The rows of the objects that a command or event names, as it leaves them. The last copy of a
/// statement replaces all earlier ones.
template <class Change, class Rows>
std::map<std::string, history::ObjectRowT> history_after(const Change& change, Rows& stored) {
  std::map<decltype(identity_of(change.statements.front())), const history::StatementT*> last_copy;
  for (const auto& one : change.statements) last_copy[identity_of(one)] = &one;
  const auto is_named = [&](const auto& known) { return last_copy.contains(identity_of(known)); };
  std::map<std::string, history::ObjectRowT> rows;
  for (const auto& one : change.statements) {
    const auto [row, is_new] = rows.try_emplace(one.object);
    auto& all = row->second.statements;
    if (is_new) {
      if (auto known = stored.template row<history::ObjectRowT>("objects", one.object))
        all = std::move(known->statements);
      std::erase_if(all, is_named);
    }
    if (!change.withdrawn && last_copy.at(identity_of(one)) == &one) all.push_back(one);
  }
  return rows;
}

}  // namespace

decision<epcis_history::schema> epcis_history::decide(const schema::state&,
                                                      const schema::command& command,
                                                      context& ctx) {
  using made = decision<schema>;
  if (!in_force(ctx, feature::handling_units))
    return made::refuse_with("command.unknown",
                             "The EPCIS history needs feature level 5. Finish the upgrade first.");
  const auto* c = command.AsRecord();
  if (c == nullptr) return made::fault("an EPCIS history has no such command");
  const bool marks = !c->statements.empty() && c->statements[0].action >= history::Action::held;
  for (const auto& [object, row] : history_after(*c, ctx))
    if (!c->withdrawn &&
        row.statements.size() > statements_per_object_max + (marks ? marks_reserve : 0))
      return made::refuse(history::Refusal::too_many,
                          "At most 5,000 entries are remembered for " + object +
                              ". Name its lots in the shipping event, and discard this record.");
  history::RecordedT event;
  event.statements = c->statements;
  event.withdrawn = c->withdrawn;
  made d;
  d.emit(std::move(event));
  return d;
}

result<void> epcis_history::evolve(schema::state& state, const schema::event& event,
                                   evolution& evo) {
  const auto* e = event.AsRecorded();
  if (e == nullptr) return error{"kind.fault", "an event without a type"};
  for (const auto& [object, row] : history_after(*e, evo))
    row.statements.empty() ? evo.erase_row("objects", object) : evo.put_row("objects", object, row);
  ++state.reports;
  return {};
}

}  // namespace millrace::actors
