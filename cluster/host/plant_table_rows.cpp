// Stores the replicated tables in a checkpoint and loads them again.
#include "cluster/host/plant_tables.hpp"

#include <algorithm>

#include "cluster/base/row.hpp"

namespace millrace {

namespace {

// plants: version:u8=3 cut:u64 stamp outbox_next:u64 horizon
// pauses:u32 (system:u8 until reason drain_per_s:u32)* journal_size generations generation_losses?
// Version 2 has pauses without a rate and no generations, version 1 ends before journal_size.
constexpr std::uint8_t meta_version = 3;

void put(write_batch& to, table_id table, const std::string& key, const bytes& row) {
  if (row.empty())
    to.erase(table, as_bytes_view(key));
  else
    to.put(table, as_bytes_view(key), row);
}

std::string id_key(hash128 id) {
  std::string key;
  append_key(key, id.hi);
  append_key(key, id.lo);
  return key;
}

template <class Ask>
bytes ask_row(const Ask& a) {
  row_writer row;
  row.text(a.reply_to).text(a.tag).text(a.correlation).u8(static_cast<std::uint8_t>(a.lane));
  return row.id(a.origin).seal();
}

template <class OpenException>
bytes exception_row(const OpenException& e) {
  return row_writer().text(e.actor).text(e.code).u64(e.index).u32(e.ordinal).seal();
}

}  // namespace

void plant_tables::save(const std::function<write_batch&()>& slice, write_batch& last, bool compact,
                        bool with_losses) {
  const auto plant = plant_prefix(options_.plant);
  const auto numbered = [&](std::uint64_t n) {
    auto key = plant;
    append_key(key, n);
    return key;
  };
  const auto first = window_.first_index();
  // The previous checkpoint needs its rows unchanged until this one is complete.
  const auto stored = window_written_;
  if (std::exchange(window_restamped_, false)) window_written_ = 0;
  for (auto i = std::max(window_written_ + 1, first); first > 0 && i <= applied_; ++i) {
    if (const auto row = window_.entry_row(i); !row.empty())
      put(i <= stored ? last : slice(), state_table::window, numbered(i), row);
  }
  window_written_ = applied_;
  if (first > window_erased_) {
    last.erase_range(state_table::window, as_bytes_view(plant), as_bytes_view(numbered(first)));
    window_erased_ = first;
  }
  // A checkpoint that a crash interrupted may have left rows of deliveries that have ended since.
  if (outbox_.next_number() > std::max<std::uint64_t>(outbox_stored_, 1))
    slice().erase_range(state_table::outbox, as_bytes_view(numbered(outbox_stored_)),
                        as_bytes_view(numbered(UINT64_MAX)));
  for (const auto& [number, row] : outbox_.take_dirty()) {
    const bool ahead = number >= outbox_stored_ && !row.empty();
    put(ahead ? slice() : last, state_table::outbox, numbered(number), row);
  }
  correlations_.save(options_.plant, compact, slice);
  for (const auto& [key, row] : timers_.take_dirty())
    put(last, state_table::timers, plant + key, row);
  for (const auto& [key, row] : streams_.take_dirty())
    put(last, state_table::streams, plant + key, row);
  for (const auto& id : dirty_asks_) {
    const auto it = asks_.find(id);
    bytes row;
    if (it != asks_.end()) row = ask_row(it->second);
    put(last, state_table::asks, plant + id_key(id), row);
  }
  dirty_asks_.clear();
  for (const auto& id : dirty_exceptions_) {
    const auto it = exceptions_.find(id);
    bytes row;
    if (it != exceptions_.end()) row = exception_row(it->second);
    put(last, state_table::exceptions, plant + id, row);
  }
  dirty_exceptions_.clear();
  row_writer meta;
  meta.u8(meta_version)
      .u64(applied_)
      .time(stamp_)
      .u64(outbox_.next_number())
      .time(window_.horizon());
  meta.u32(static_cast<std::uint32_t>(pauses_.size()));
  for (const auto& [system, p] : pauses_)
    meta.u8(static_cast<std::uint8_t>(system)).time(p.until).text(p.reason).u32(p.drain_per_s);
  journal_size_.save(meta);
  generations_.save(meta);
  losses_.update(generations_, *journal_, applied_);
  if (with_losses) losses_.save(meta);
  put(last, state_table::plants, plant, meta.seal());
}

outbox::fetch plant_tables::fetcher() const {
  const auto row = [this](std::uint64_t number) -> std::shared_ptr<const bytes> {
    auto key = plant_prefix(options_.plant);
    append_key(key, number);
    auto snapshot = state_->snapshot();
    if (!snapshot) return nullptr;
    const auto found = (*snapshot)->get(state_table::outbox, as_bytes_view(key));
    if (!found || !*found) return nullptr;
    return std::make_shared<const bytes>((*found)->begin(), (*found)->end());
  };
  return {row, [this](std::uint64_t number, const delivery_origin& from) {
            return filed_effect(number, from);
          }};
}

result<void> plant_tables::load_meta(store_snapshot& from) {
  auto row = from.get(state_table::plants, as_bytes_view(plant_prefix(options_.plant)));
  if (!row) return std::move(row).error();
  if (!*row) return {};
  auto in = row_reader::open(**row, "plant");
  if (!in) return std::move(in).error();
  const auto version = in->u8();
  if (version < 1 || version > meta_version)
    return error{"state.damaged", "plant: the row has an unknown version"};
  applied_ = window_written_ = in->u64();
  stamp_ = in->time();
  outbox_stored_ = in->u64();
  window_.set_horizon(in->time());
  for (auto n = in->u32(); n > 0 && in->ok(); --n) {
    const auto system = static_cast<System>(in->u8());
    const auto until = in->time();
    const std::string reason(in->text());
    const auto drain = version > 2 ? in->u32() : 0;
    pauses_[system] = {until, reason, drain};
    outbox_.pause(system, until, reason, drain);
  }
  if (version > 1) journal_size_.load(*in);
  if (version > 2) generations_.load(*in);
  outbox_.name_by(generations_);
  losses_.load(*in);
  if (!in->ok()) return error{"state.damaged", "plant: the row is short"};
  return {};
}

result<void> load_plant_rows(
    store_snapshot& from, std::string_view name, table_id table,
    const std::function<result<void>(std::string_view, bytes_view)>& take_row) {
  auto cursor = from.scan(table);
  if (!cursor) return std::move(cursor).error();
  const auto plant = plant_prefix(name);
  auto at = (*cursor)->seek(as_bytes_view(plant));
  for (; at && *at; at = (*cursor)->next()) {
    const auto key = as_text((*cursor)->key());
    if (!key.starts_with(plant)) return {};
    if (auto taken = take_row(key.substr(plant.size()), (*cursor)->value()); !taken) return taken;
  }
  if (!at) return std::move(at).error();
  return {};
}

result<void> plant_tables::load(store_snapshot& from) {
  if (auto meta = load_meta(from); !meta) return meta;
  auto loaded = load_plant_rows(from, options_.plant, state_table::window,
                                [&](std::string_view key, bytes_view row) -> result<void> {
                                  return key_number(key) > applied_
                                             ? result<void>()
                                             : window_.load_entry(key_number(key), row);
                                });
  if (!loaded) return loaded;
  loaded = load_plant_rows(from, options_.plant, state_table::outbox,
                           [&](std::string_view key, bytes_view row) -> result<void> {
                             return key_number(key) >= outbox_stored_
                                        ? result<void>()
                                        : outbox_.load(key_number(key), row);
                           });
  if (!loaded) return loaded;
  if (outbox_stored_ > 0) outbox_.set_next(outbox_stored_);
  loaded =
      load_plant_rows(from, options_.plant, state_table::timers,
                      [&](std::string_view key, bytes_view row) { return timers_.load(key, row); });
  if (!loaded) return loaded;
  loaded = load_plant_rows(
      from, options_.plant, state_table::streams,
      [&](std::string_view key, bytes_view row) { return streams_.load(key, row); });
  if (!loaded) return loaded;
  loaded =
      load_plant_rows(from, options_.plant, state_table::asks,
                      [&](std::string_view key, bytes_view row) -> result<void> {
                        auto in = row_reader::open(row, "ask");
                        if (!in) return std::move(in).error();
                        if (key.size() != 16)
                          return error{"state.damaged", "ask: the key is not an id"};
                        ask a;
                        a.reply_to = in->text();
                        a.tag = in->text();
                        a.correlation = in->text();
                        a.lane = static_cast<Lane>(in->u8());
                        a.origin = in->id();
                        open(asks_, {key_number(key), key_number(key.substr(8))}, std::move(a));
                        return {};
                      });
  if (!loaded) return loaded;
  loaded = load_plant_rows(from, options_.plant, state_table::exceptions,
                           [&](std::string_view key, bytes_view row) -> result<void> {
                             auto in = row_reader::open(row, "exception");
                             if (!in) return std::move(in).error();
                             open_exception e;
                             e.actor = in->text();
                             e.code = in->text();
                             e.index = in->u64();
                             e.ordinal = in->u32();
                             open(exceptions_, std::string(key), std::move(e));
                             return {};
                           });
  return loaded;
}

void plant_tables::saved(std::uint64_t outbox_next) {
  outbox_stored_ = outbox_next;
  outbox_.rows_written(outbox_stored_);
  correlations_.saved();
}

}  // namespace millrace
