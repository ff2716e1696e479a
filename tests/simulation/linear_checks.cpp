// I7: each actor's answers are those of one that does one thing after the other. The journal says
// in which order it changed and by whose command; every answer and every read has to find its place
// in that order between its call and its return.

#include <map>
#include <utility>

#include "cluster/journal/entry.hpp"
#include "cluster/state/window.hpp"
#include "tests/simulation/checks.hpp"
#include "tests/simulation/linear.hpp"

namespace millrace::simulation {
namespace {

/// A record that changed an actor.
struct change {
  std::uint64_t sequence = 0;  // after it
  bool called = false;         // by a command whose client wrote down when; else it came by itself
};
using changes_of = std::map<std::string, std::vector<change>>;  // by local name

/// What a call says of the order.
struct statement {
  enum class kind : std::uint8_t {
    did,       // the change at that place is its own
    saw,       // the actor stood there when it was decided, or read
    saw_since  // it stood there or later
  } what = kind::saw;
  std::size_t place = 0;  // changes up to here have happened; 0 = none
  std::string who;
};

struct history {
  std::vector<span_of_call> calls;
  std::vector<statement> said;
  void add(std::int64_t begun_us, std::int64_t ended_us, statement s) {
    calls.push_back({begun_us, ended_us});
    said.push_back(std::move(s));
  }
};

/// The state is how many changes have happened. Those that came by themselves come when they want.
std::optional<std::size_t> apply(const std::vector<change>& all, std::size_t state,
                                 const statement& s) {
  using kind = statement::kind;
  if (s.what == kind::saw_since && state >= s.place) return state;
  const auto until = s.what == kind::did ? s.place - 1 : s.place;
  if (state > until) return std::nullopt;
  for (auto i = state; i < until; ++i)
    if (all[i].called) return std::nullopt;
  return s.place;
}

class linear_check {
 public:
  linear_check(std::string plant, const clients& told, findings& found)
      : plant_(std::move(plant)), found_(found) {
    for (const auto& op : told.operations())
      if (op->to.plant == plant_ && op->what != deed::reuse)
        by_id_.try_emplace(command_key("client", plant_, op->key), op.get());
  }

  void take(const log_entry& e) {
    if (e.type != entry_type::command) return;
    const auto view = entry_view::trusted(*e.payload);
    for (const auto* r : view) {
      if (r->actor() == nullptr || r->events() == nullptr || r->events()->size() == 0) continue;
      auto& all = changes_[r->actor()->str()];
      const auto op = r->keyed() && r->id() != nullptr ? by_id_.find(flatbuffers::UnPack(*r->id()))
                                                       : by_id_.end();
      const bool called = op != by_id_.end() && op->second->to.local() == r->actor()->str();
      all.push_back({r->sequence(), called});
      if (called) did(*op->second, all.size());
    }
  }

  void run(const clients& told) {
    for (const auto& [id, op] : by_id_) answered(*op);
    for (const auto& o : told.observations())
      if (o.where.plant == plant_)
        saw(o.where.local(), o.invoked_us, o.answered_us, o.sequence, "a read");
    for (const auto& [actor, h] : histories_) {
      const auto& all = changes_[actor];
      const auto wrong = misplaced_call(
          h.calls, std::size_t{0},
          [&](std::size_t state, std::size_t call) { return apply(all, state, h.said[call]); });
      if (!wrong) continue;
      const auto& s = h.said[*wrong];
      found_.add("I7: " + plant_ + '/' + actor + ": no order of what it did explains " + s.who +
                 ", which stands at sequence " +
                 std::to_string(s.place == 0 ? 0 : all[s.place - 1].sequence) + ", begun at " +
                 std::to_string(h.calls[*wrong].begun_us) + ", answered at " +
                 std::to_string(h.calls[*wrong].ended_us));
    }
  }

 private:
  void did(const operation& op, std::size_t place) {
    histories_[op.to.local()].add(op.invoked_us, op.answered_us,
                                  {statement::kind::did, place, op.name()});
  }

  /// The place after the last change up to that sequence; nothing when no change ended there.
  [[nodiscard]] std::optional<std::size_t> place_of(const std::string& actor,
                                                    std::uint64_t sequence) {
    if (sequence == 0) return 0;
    const auto& all = changes_[actor];
    const auto at = std::lower_bound(all.begin(), all.end(), sequence,
                                     [](const change& c, auto s) { return c.sequence < s; });
    if (at == all.end() || at->sequence != sequence) return std::nullopt;
    return static_cast<std::size_t>(at - all.begin()) + 1;
  }

  void saw(const std::string& actor, std::int64_t begun_us, std::int64_t ended_us,
           std::uint64_t sequence, std::string who) {
    const auto place = place_of(actor, sequence);
    if (!place)
      return found_.add("I7: " + who + " of " + plant_ + '/' + actor + " stands at sequence " +
                        std::to_string(sequence) + ", which the journal does not have");
    histories_[actor].add(begun_us, ended_us, {statement::kind::saw, *place, std::move(who)});
  }

  /// What an answer says besides that its change has happened.
  void answered(const operation& op) {
    const auto& a = op.answer;
    if (op.answered_us < 0 || a.sequence == 0 || op.what == deed::exception) return;
    if (op.what == deed::dry && !a.events.empty()) return;  // of what has not happened
    const auto place = place_of(op.to.local(), a.sequence);
    if (!place)
      return;  // checks.cpp holds acceptances against the journal; others' words are not
               // this actor's
    // One that waited for another actor, or was told its first answer again, is from then or later.
    const bool decided_once = a.index == 0 && !a.replayed;
    histories_[op.to.local()].add(op.invoked_us, op.answered_us,
                                  {decided_once ? statement::kind::saw : statement::kind::saw_since,
                                   *place, "the answer '" + a.code + "' to " + op.name()});
  }

  std::string plant_;
  findings& found_;
  std::map<hash128, const operation*> by_id_;
  changes_of changes_;
  std::map<std::string, history> histories_;
};

}  // namespace

void check_linearizable(const std::string& plant, const std::vector<log_entry>& journal,
                        const clients& told, findings& found) {
  linear_check check(plant, told, found);
  for (const auto& e : journal) check.take(e);
  check.run(told);
}

}  // namespace millrace::simulation
