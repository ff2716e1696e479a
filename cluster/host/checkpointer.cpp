// The cut: what the state environment gets of a plant, in slices, and how a host begins from it.
// Actors answer with images as of the cut or later (their rows carry their stamp); everything else
// is taken at the cut. Rows that may lie ahead of the cut go with the slices, changes and erasures
// of older rows with the last transaction.
#include "cluster/host/checkpointer.hpp"

#include <algorithm>

#include "cluster/base/check.hpp"
#include "cluster/base/row.hpp"
#include "cluster/cell/index_rows.hpp"

namespace millrace {

namespace {
constexpr std::size_t images_at_once_max = 128;    // rows asked for and not answered, about
constexpr std::size_t images_sorted_max = 16'384;  // a sort of so many takes a few milliseconds
// A changed actor keeps its unpacked state and its new rows in memory until a checkpoint has them.
constexpr std::size_t changed_actors_max = 12'000;
// With that many changed actors, commands are outrunning the checkpoint, so it takes larger steps.
constexpr std::size_t images_at_once_behind_max = 2'048;
}  // namespace

void checkpointer::begin(timestamp now, std::function<void()> done_cb) {
  if (cut_) {
    if (done_cb) cut_->done.push_back(std::move(done_cb));
    return;
  }
  cut_ = std::make_unique<cut>();
  cut_->index = tables_.applied();
  port_->marked(tables_.applied(), tables_.hash());
  cut_->outbox_next = tables_.deliveries().next_number();
  cut_->slice = std::make_shared<write_batch>();
  cut_->last = std::make_shared<write_batch>();
  if (done_cb) cut_->done.push_back(std::move(done_cb));
  records_since_cut_ = 0;
  cut_at_ = now;
  const auto slice = [this]() -> write_batch& {
    send_slice(false);
    return *cut_->slice;
  };
  tables_.save(slice, *cut_->last, port_->allows(feature::compression),
               port_->allows(feature::kept_gaps));
  auto& wanted = cut_->to_ask;
  for (const auto slot : actors_.take_dirty()) {
    auto& s = actors_[slot];
    if (!s.dirty || s.imaging || s.state == slot_state::phase::broken) continue;
    s.imaging = true;
    wanted.push_back(slot);
  }
  cut_->images = wanted.size();
  for (const auto& [slot, b] : actors_.broken())
    if (actors_[slot].dirty && !actors_[slot].imaging) leave_behind(slot);
  // Rows of neighbours lie on the same pages: in order, a page is written once. What is too much to
  // be sorted within a turn is written as it comes.
  if (wanted.size() <= images_sorted_max)
    std::sort(wanted.begin(), wanted.end(),
              [&](auto a, auto b) { return actors_[a].local > actors_[b].local; });
  ask_images();
  advance_cut();
}

/// A few actors a turn are asked for their images, so that commands go on in between. One that has
/// not been asked yet still counts as changed: what it does meanwhile will be in its image.
void checkpointer::ask_images() {
  if (!cut_) return;
  const bool is_behind = cut_->to_ask.size() + actors_.dirty_count() >= changed_actors_max;
  const auto rows_max = is_behind ? images_at_once_behind_max : images_at_once_max;
  while (cut_ && !cut_->to_ask.empty() && cut_->under_way < rows_max) {
    const auto slot = cut_->to_ask.back();
    cut_->to_ask.pop_back();
    auto& s = actors_[slot];
    if (!s.imaging) continue;  // it broke meanwhile: the cut goes on without it
    s.dirty = false;
    s.asked = std::exchange(s.unsaved, 0) + 1;
    cut_->under_way += s.asked;
    port_->image(slot);
  }
}

void checkpointer::send_slice(bool force) {
  if (cut_->slice->empty() || (!force && cut_->slice->size_bytes() < options_.slice_bytes_max))
    return;
  ++cut_->slices;
  port_->write(std::exchange(cut_->slice, std::make_shared<write_batch>()));
}

void checkpointer::on_image(slot_number slot, std::shared_ptr<const actor_image> image,
                            std::size_t cell_bytes) {
  auto& s = actors_[slot];
  if (s.asked == 0) return;
  if (!image) {
    port_->alarm("state.damaged", s.local + " has no state to store: its row stays behind");
    no_image(slot);
    return;
  }
  auto indexes = index_changes_of(slot, *image);
  if (!indexes) {
    port_->alarm(indexes.error().code, s.local + ": " + indexes.error().detail);
    no_image(slot);
    return;
  }
  s.imaging = false;
  s.storing = true;
  cut_->under_way -= std::exchange(s.asked, 0);
  --cut_->images;
  caught_up(s.local);
  actors_.set_size(slot, cell_bytes);
  auto& to = *cut_->slice;
  const auto plant = plant_prefix(options_.plant);
  put_checked(to, state_table::actors, actor_key(options_.plant, image->actor),
              shared_bytes(image, &image->row));
  const bool packs = port_->allows(feature::compression);
  for (const auto& row : image->rows) {
    const auto key = child_key(options_.plant, image->actor, row.table, row.key);
    if (!row.row)
      to.erase(state_table::children, as_bytes_view(key));
    else if (packs)
      put_packed_child(to, key, row.row);
    else
      put_checked(to, state_table::children, key, row.row);
  }
  const auto [kind_name, id] = split_local(image->actor);
  for (const auto& c : *indexes) {
    if (!c.before.empty())
      to.erase(state_table::indexes,
               as_bytes_view(plant + index_key(kind_name, c.field, c.before, id)));
    if (!c.after.empty())
      to.put(state_table::indexes,
             as_bytes_view(plant + index_key(kind_name, c.field, c.after, id)), bytes_view());
  }
  if (s.fresh) {
    s.fresh = false;
    to.put(state_table::indexes, as_bytes_view(plant + index_key(kind_name, every_actor, {}, id)),
           bytes_view());
  }
  cut_->slots.push_back(slot);
  send_slice(false);
  if (cut_->images == 0) advance_cut();
}

/// A cell that was loaded anew counts from the row that it found, which was perhaps older than an
/// image on its way to the disk, or damaged.
result<std::vector<index_change>> checkpointer::index_changes_of(slot_number slot,
                                                                 const actor_image& image) {
  auto& s = actors_[slot];
  if (!s.relist) return image.indexes;
  if (s.state != slot_state::phase::loading) s.relist = false;  // else it is the last cell's
  auto snapshot = state_->snapshot();
  if (!snapshot) return std::move(snapshot).error();
  return compare_index_rows(**snapshot, options_.plant, *s.what, image);
}

void checkpointer::on_written() {
  check(cut_->slices > 0);
  --cut_->slices;
  advance_cut();
}

void checkpointer::advance_cut() {
  if (cut_->images > 0) return;
  if (!cut_->last_sent) {
    send_slice(true);
    if (cut_->slices > 0) return;
    cut_->last_sent = true;
    ++cut_->slices;
    port_->write(cut_->last);
    return;
  }
  if (cut_->slices > 0) return;
  auto finished = std::move(cut_);
  checkpoint_ = finished->index;
  tables_.saved(finished->outbox_next);
  overlay_.stored(checkpoint_);
  for (const auto slot : finished->slots) {
    actors_[slot].storing = false;
    port_->stored(slot);
  }
  ++completed_;
  port_->checkpointed(checkpoint_);
  for (auto& f : finished->done) f();
}

/// Plants that began together would all write their checkpoints at the same time.
timestamp checkpointer::first_cut_from(timestamp now) const {
  const auto phase = static_cast<std::int64_t>(std::hash<std::string>{}(options_.plant) % 1024);
  return timestamp::from_micros(now.micros() - options_.checkpoint_us / 1024 * phase);
}

void checkpointer::no_image(slot_number slot) {
  auto& s = actors_[slot];
  check(s.imaging && cut_ && cut_->images > 0);
  cut_->under_way -= std::exchange(s.asked, 0);
  s.imaging = false;
  actors_.mark_dirty(slot);
  leave_behind(slot);
  if (--cut_->images == 0) advance_cut();
}

/// The cut that is on its way goes on without this actor: its row stays as it is. All that the last
/// finished cut held of it is in there; to rebuild a row that is damaged takes all of the journal.
void checkpointer::leave_behind(slot_number slot) {
  auto& s = actors_[slot];
  const auto broken = actors_.broken().find(slot);
  const bool row_only =
      broken == actors_.broken().end() || broken->second.why.code == "cursor.expired";
  auto& b = behind_.try_emplace(s.local, behind{checkpoint_ + 1, 0}).first->second;
  if (!row_only) b.needed = 1;
  b.last = s.last_index;
  const auto plant = plant_prefix(options_.plant);
  cut_->last->put(state_table::behind, as_bytes_view(plant + s.local),
                  row_writer().u64(b.needed).u64(b.last).seal());
  if (!s.fresh) return;
  s.fresh = false;  // it is listed all the same
  const auto [kind_name, id] = split_local(s.local);
  cut_->last->put(state_table::indexes,
                  as_bytes_view(plant + index_key(kind_name, every_actor, {}, id)), bytes_view());
}

/// Its image is part of the cut.
void checkpointer::caught_up(std::string_view local) {
  const auto it = behind_.find(local);
  if (it == behind_.end()) return;
  behind_.erase(it);
  cut_->last->erase(state_table::behind,
                    as_bytes_view(plant_prefix(options_.plant) + std::string(local)));
}

/// Whose rows are behind is loaded at once: with what the journal has above them.
result<void> checkpointer::load(store_snapshot& from, const kind_registry& kinds) {
  checkpoint_ = tables_.applied();
  auto loaded = load_plant_rows(from, options_.plant, state_table::behind,
                                [&](std::string_view key, bytes_view row) -> result<void> {
                                  auto in = row_reader::open(row, "behind");
                                  if (!in) return std::move(in).error();
                                  auto& b = behind_[std::string(key)];
                                  b.needed = in->u64();
                                  b.last = in->u64();
                                  return {};
                                });
  if (!loaded) return loaded;
  for (const auto& [local, b] : behind_) {
    const auto* k = kinds.find(split_local(local).first);
    if (k == nullptr) continue;
    store_again(actors_.intern(local, *k, b.last));
    if (k->model().referenced) port_->publish(local, nullptr);
  }
  return {};
}

void checkpointer::turn(timestamp now) {
  ask_images();
  if (!cut_at_.given()) cut_at_ = first_cut_from(now);
  const bool is_full = records_since_cut_ >= options_.checkpoint_records ||
                       actors_.dirty_count() >= changed_actors_max;
  if (wanted() && (is_full || now >= due_at())) begin(now);
}

void checkpointer::store_again(slot_number slot) {
  if (actors_[slot].dirty) return;
  actors_.mark_dirty(slot);
  ++records_since_cut_;
}

void checkpointer::abandon() {
  if (cut_)
    for (auto& f : std::exchange(cut_->done, {})) f();
}

journal_index checkpointer::needed_from() const {
  auto first = checkpoint_ + 1;
  for (const auto& [actor, b] : behind_) first = std::min(first, b.needed);
  return first;
}

}  // namespace millrace
