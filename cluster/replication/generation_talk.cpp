// Each frame is answered out of the journal: nothing has to be remembered over a crash.
//
// Whoever has other entries than the plant had, before the new generation began, must not go on
// from it: so a log that ends before that, or differs there, is compared first. These frames do it:
//
//   compare  row(4:u8 plant:string generation:u32 last:u64 differs:u64)
//   points   row(5:u8 seed:blob last:u64 differs:u64 { index:u64 chain:blob[32] }*)
//
// The points are hashes of the plant's chain at `last` and before it, each twice as far away; at
// `differs` the logs are known to differ already (0: nowhere). Each round asks for what is before
// the first difference, until the entry before that is in both.
//
// A node that was restored alone announces a new generation too, and must not make the others give
// up their logs. Its frames may arrive before its first envelope, so this precedes an announcement:
//
//   sender   row(6:u8 incarnation:u64)
#include "cluster/replication/generation_talk.hpp"

#include <algorithm>
#include <optional>

#include "cluster/base/row.hpp"

namespace millrace {

namespace {

enum : std::uint8_t { compare_kind = 4, points_kind = 5, sender_kind = 6 };

bytes compare(const std::string& plant, std::uint32_t generation, journal_index last,
              journal_index differs) {
  row_writer out;
  out.u8(compare_kind).text(plant).u32(generation).u64(last).u64(differs);
  return out.seal();
}

/// Nothing when it is not known here what the generation began with.
std::optional<bytes> points(const journal& log, row_reader& asked) {
  const std::string plant(asked.text());
  const auto generation = asked.u32();
  const auto last = asked.u64(), differs = asked.u64();
  const auto* g = log.find(plant);
  if (!asked.ok() || g == nullptr || g->generation < generation) return std::nullopt;
  const auto seed = log.seed_of(g->number);
  if (!seed || !*seed || g->last < (*seed)->begins.before.index) return std::nullopt;
  if (g->lacks_history() && !log.chain_at(g->number, last)) return std::nullopt;  // it comes yet
  row_writer out;
  out.u8(points_kind);
  out.blob(encode_history(history_part{plant, (*seed)->generation, (*seed)->begins}));
  out.u64(last).u64(differs);
  for (journal_index back = 0; back <= last; back = back == 0 ? 1 : back * 2) {
    const auto chain = log.chain_at(g->number, last - back);
    if (!chain) break;  // the journal begins later
    out.u64(last - back).blob(*chain);
  }
  return out.seal();
}

/// Whether the log here has to be compared before it is known to lead to that beginning.
bool uncertain(const journal& log, const journal_group& g, const journal_anchor& before) {
  if (g.anchor.index >= std::min(g.last, before.index)) return false;  // nothing to compare
  if (g.last < before.index) return true;
  const auto here = log.chain_at(g.number, before.index);
  return here && *here != before.chain;
}

bool starts_with_member(const history_part& seed, node_number node) {
  const auto members = membership::decode(*seed.chunk.entries.front().payload);
  return members && members->role_of(node);
}

/// Whether the log here leads to what the generation began with. If not, or if that is not known
/// yet, it says what is due. `points`: what is left of such a frame; null: nothing was compared.
/// `missing_to`: the new generation still lacks the entries up to there.
bool leads_on(const generation_talk::seams& around, node_number from, const history_part& part,
              row_reader* points, loop_core& core, journal_index missing_to) {
  const auto& log = core.log();
  const auto* g = log.find(part.plant);
  if (!around.put_aside || g == nullptr || g->closed || g->generation >= part.generation)
    return true;
  const auto& before = part.chunk.before;
  const auto end = std::min(g->last, before.index);
  auto common = end;
  journal_index differs = 0;
  if (points != nullptr) {
    const auto last = points->u64();
    differs = points->u64();
    if (differs == 0 && last != end) return false;  // the log went on meanwhile: asked again
    if (differs != 0 && points->at_end()) {
      around.superseded(
          part.plant,
          {"plant.superseded", "the log here is another one at entry " + std::to_string(differs) +
                                   ", and no node has the earlier entries"});
      return false;
    }
    if (!points->at_end()) common = g->anchor.index;
    while (!points->at_end()) {
      const auto index = points->u64();
      const auto chain = points->blob();
      if (!points->ok()) return false;
      if (index <= common) break;
      const auto here = log.chain_at(g->number, index);
      if (!here) return around.superseded(part.plant, here.error()), false;
      if (std::ranges::equal(*here, chain)) {
        common = index;
        break;
      }
      differs = index;
    }
  } else if (uncertain(log, *g, before)) {
    return around.send(from, compare(part.plant, part.generation, end, 0)), false;
  }
  if (differs > common + 1)
    return around.send(from, compare(part.plant, part.generation, differs - 1, differs)), false;
  const bool prefix = differs == 0 && g->last <= before.index;
  if (prefix && starts_with_member(part, core.self())) return true;
  // This log may be the last copy of that history. The next announcement brings another look.
  if (missing_to != 0 && missing_to <= common &&
      core.has_history(g->number, {part.plant, part.generation, missing_to}))
    return false;
  if (prefix) return true;
  around.put_aside(part.plant, {before.term, common});
  return false;
}

}  // namespace

void generation_talk::receive(node_number from, bytes_view frame, loop_core& core,
                              std::uint64_t now_ms) {
  auto row = row_reader::open(frame, "a frame about generations");
  if (!row) return;
  const auto kind = row->u8();
  if (kind == sender_kind) {
    if (const auto incarnation = row->u64(); row->ok())
      (void)core.same_directory(from, {incarnation, 0});
    return;
  }
  if (core.strangers().contains(from)) return;
  if (kind == compare_kind) {
    if (const auto answer = points(core.log(), *row)) around_.send(from, *answer);
    return;
  }
  const auto content = decode_history(kind == points_kind ? row->blob() : frame);
  if (!content) return;
  if (const auto* said = std::get_if<history_end>(&*content)) {
    around_.heard(said->plant, said->generation);
    missing_to_[{said->plant, from}] = said->oldest > 0 ? said->oldest - 1 : 0;
    const auto* g = core.log().find(said->plant);
    if (g != nullptr && !g->closed && g->generation < said->generation)
      tell(from, history_ask{said->plant, said->generation, 0});
  } else if (const auto* ask = std::get_if<history_ask>(&*content)) {
    const auto* g = core.log().find(ask->plant);
    if (g == nullptr || g->generation < ask->generation) return;
    if (const auto seed = core.log().seed_of(g->number); seed && *seed)
      tell(from, history_part{ask->plant, (*seed)->generation, (*seed)->begins});
  } else if (const auto* part = std::get_if<history_part>(&*content)) {
    const auto* g = core.log().find(part->plant);
    const auto missing = missing_to_.find({part->plant, from});
    if (g == nullptr || core.installing(g->number) || missing == missing_to_.end())
      return;  // it will be announced again
    if (!leads_on(around_, from, *part, kind == points_kind ? &*row : nullptr, core,
                  missing->second))
      return core.freeze(g->number);
    const auto taken = core.take_generation(part->plant, {part->generation, part->chunk}, now_ms);
    if (!taken) around_.superseded(part->plant, taken.error());
  }
}

void generation_talk::speak(loop_core& core, std::uint64_t now_ms, std::string_view plant) {
  for (const auto* g : core.log().groups()) {
    if (g->generation == chain_generation) continue;
    const auto* open = core.find(g->number);
    if (open == nullptr) continue;
    const auto status = open->status();
    const bool follows = status.leader != 0 && status.role != group_role::leader;
    auto& said = said_ms_[g->name];
    if (g->name != plant && now_ms < said + say_every_ms) continue;
    said = now_ms;
    // A member with an empty log does not know yet which history is missing.
    if (log_position{g->last_term, g->last} < g->left) continue;
    for (const auto peer : around_.peers()) {
      // A former member may not know the leader, and would then continue in its old generation.
      if (follows && open->members().role_of(peer)) continue;
      if (const auto incarnation = core.announced_incarnation(); incarnation != 0) {
        row_writer sender;
        sender.u8(sender_kind).u64(incarnation);
        around_.send(peer, sender.seal());
      }
      tell(peer, history_end{g->name, g->generation, g->lacks_history() ? g->anchor.index + 1 : 0,
                             false});
    }
  }
}

}  // namespace millrace
