// Each transaction first replaces the token in the plant's row of the table `feeds`. It fails if
// another node has taken the feed over, or if the database has lost a commit. A former leader
// therefore cannot overwrite newer state. Nor can a region that returns after a failover, because
// an earlier generation never takes the row over.
//
// Events alone cannot bring the views up to date at the start, after a gap or after a restore. The
// sink then copies every actor under a new run number, and finally deletes the rows of other runs.
#include "nodes/adapters/sql_feed/table_sink.hpp"

#include <algorithm>

#include "nodes/adapters/sql_feed/table_checks.hpp"
#include "nodes/common/correlation.hpp"
#include "nodes/common/wall_clock.hpp"

namespace millrace::connectors::sql_feed {
namespace {

constexpr int polls_per_check = 10, unreadable_per_check = 100;

class table_sink final : public feed_sink {
 public:
  table_sink(const endpoint_context& context, feed_source& source)
      : plant_(context.plant),
        endpoint_(context.name),
        with_views_(context.settings.boolean("views") ? 1 : 0),
        check_interval_(polls_per_check * context.settings.integer("poll_interval_ms")),
        reader_(context.reader),
        source_(source),
        database_(context),
        feeds_(database_.name_of(tables().feeds)),
        unreadable_of_plant_(" FROM " + database_.name_of(tables().unreadable) +
                             " WHERE plant = ?") {}

  result<receiver_state> open(const feed_identity& feed, std::uint32_t generation) override {
    auto outcome = database_.connect();
    if (outcome) outcome = database_.create_missing();
    if (!outcome) return outcome.error();
    const auto row = take_over(feed, generation);
    if (!row) return row.error();
    start_ = feed.start;
    const bool continues = row->text("start_id") == start_;
    position_ = continues ? row->text("last_position") : std::string();
    copy_run_ = json_value(row->text("copy_run")).integer();
    copy_after_ = row->text("copy_after");
    if (!continues || json_value(row->text("with_views")).integer() != with_views_) restart_copy();
    last_event_ = continues ? row->text("last_event") : std::string();
    const auto newest = newest_event(database_, plant_, last_event_);
    if (!newest) return newest.error();
    if (*newest != last_event_) position_ = last_event_ = *newest;
    mark_ = json_value(row->text("mark")).integer();
    is_mark_current_ = false;
    if (outcome = check_marks(); outcome) outcome = count_unreadable();
    if (!outcome) return outcome.error();
    return receiver_state{.position = position_};
  }

  result<void> write(const feed_batch& batch) override {
    if (!batch.events.empty())
      if (auto intact = check_events(); !intact) return intact;
    if (batch.gap || batch.generation) restart_copy();
    auto writer = views();
    if (auto added = writer.add(batch.changes); !added) return added;
    if (batch.gap)
      database_.add_row(tables().gaps, {plant_, batch.gap->after, batch.gap->resumed,
                                        batch.gap->found_at.to_string()});
    if (batch.generation) mark_superseded(*batch.generation);
    for (const auto& event : batch.events) {
      const auto& e = event.meta;
      database_.add_row(tables().events,
                        {plant_, e.generation, e.index, e.ordinal, event.id, e.type, e.kind, e.id,
                         e.sequence, e.stamp.to_string(), e.correlation, e.causation, e.principal,
                         e.on_behalf_of, event.data(), false});
    }
    position_ = batch.position;
    if (!batch.events.empty()) last_event_ = batch.events.back().id.substr(plant_.size() + 1);
    if (auto committed = commit(); !committed) return committed;
    return writer.unreadable().empty() ? result<void>() : count_unreadable();
  }

  result<copy_state> maintain() override {
    result<void> outcome;
    if (std::chrono::steady_clock::now() >= next_check_) {
      outcome = check_tables();
      if (outcome) outcome = check_events();
      if (outcome) outcome = check_marks();
      if (outcome && unreadable_ > 0) outcome = retry_unreadable();
      next_check_ = std::chrono::steady_clock::now() + check_interval_;
    }
    if (outcome && !copy_after_.empty()) outcome = copy_some();
    if (!outcome) return outcome.error();
    return copy_state{!copy_after_.empty(), unreadable_};
  }

 private:
  /// Returns the plant's row, which no other node can change afterwards without taking it over.
  result<json_value> take_over(const feed_identity& feed, std::uint32_t generation) {
    token_ = gateway::make_correlation();
    database_.add_row(tables().feeds,
                      {plant_, endpoint_, feed.stream, {}, {}, {}, {}, 0, 0, {}, {}, 0});
    database_.add_statement({"BEGIN"});
    if (const auto inserted = database_.run_collected(); !inserted) return inserted.error();
    const auto found = database_.run({"SELECT " + column_list(tables().feeds) + " FROM " + feeds_ +
                                          " WHERE plant = ? FOR UPDATE",
                                      {plant_}});
    if (!found) return found.error();
    const auto allowed = found->rows.empty() ? result<void>(changed_elsewhere())
                                             : may_take_over(found->rows.front(), feed, generation);
    if (allowed)
      database_.add_statement(
          {"UPDATE " + feeds_ + " SET write_token = ? WHERE plant = ?", {token_, plant_}});
    database_.add_statement({"COMMIT"});
    if (const auto committed = database_.run_collected(); !committed) return committed.error();
    if (!allowed) return allowed.error();
    return found->rows.front();
  }

  [[nodiscard]] result<void> may_take_over(const json_value& row, const feed_identity& feed,
                                           std::uint32_t generation) const {
    if (row.text("stream_id") != feed.stream) return taken_by(row.text("endpoint"), plant_, feeds_);
    const auto last = row.text("last_position");
    const auto writer = last.substr(0, last.find('.'));
    if (json_value(writer).integer() <= generation) return {};
    return error{"config.invalid",
                 "The later generation " + writer + " of this plant has written to these tables. " +
                     "If that is a trial restore, stop it and repair the tables as " +
                     "docs/connectors/sql-feed.md describes under Restores."};
  }

  [[nodiscard]] error changed_elsewhere() const {
    return {"client.connection", "The plant's row in " + feeds_ +
                                     " has changed. The database was restored, or another node "
                                     "has taken the feed over."};
  }

  result<void> commit() {
    const auto previous = std::exchange(token_, gateway::make_correlation());
    const auto or_null = [](const std::string& value) {
      return value.empty() ? json_value() : json_value(value);
    };
    auto ran = database_.run({"BEGIN"});
    if (ran)
      ran = database_.run(
          {"UPDATE " + feeds_ +
               " SET write_token = ?, start_id = ?, last_position = ?, written_at = ?, "
               "with_views = ?, copy_run = ?, copy_after = ?, last_event = ?, mark = ? "
               "WHERE plant = ? AND write_token = ?",
           {token_, start_, or_null(position_), database_.time_value(gateway::wall_clock()),
            with_views_, copy_run_, or_null(copy_after_), or_null(last_event_), mark_, plant_,
            previous}});
    if (!ran) return ran.error();
    if (ran->affected != 1) {
      std::ignore = database_.run({"ROLLBACK"});
      return changed_elsewhere();
    }
    if (auto written = database_.run_collected(); !written) return written;
    if (ran = database_.run({"COMMIT"}); !ran) return ran.error();
    is_mark_current_ = false;
    return {};
  }

  /// Notices a restored or unreachable database, and a dropped table or view, without a write.
  result<void> check_tables() {
    const auto missing = database_.missing_names();
    if (!missing) return missing.error();
    if (!missing->empty()) return error{"client.connection", missing->front() + " was dropped."};
    const auto found = database_.run(
        {"SELECT plant FROM " + feeds_ + " WHERE plant = ? AND write_token = ?", {plant_, token_}});
    if (!found) return found.error();
    return found->rows.empty() ? changed_elsewhere() : result<void>();
  }

  /// A later event would hide the loss of earlier ones, so this also precedes each write.
  result<void> check_events() {
    const auto newest = newest_event(database_, plant_, last_event_);
    if (!newest) return newest.error();
    if (*newest == last_event_) return {};
    return error{"client.connection", database_.name_of(tables().events) + " has lost events."};
  }

  /// The mark changes after writes, so a table from an earlier backup has another one.
  result<void> check_marks() {
    const auto is_intact = has_marks(database_, plant_, mark_);
    if (!is_intact) return is_intact.error();
    if (*is_intact && is_mark_current_) return {};
    const auto former = std::exchange(mark_, std::max(mark_ + 1, gateway::wall_clock().micros()));
    if (*is_intact) {
      move_marks(database_, plant_, former, mark_);
    } else {
      restart_copy();
      add_marks(database_, plant_, mark_);
    }
    auto committed = commit();
    is_mark_current_ = true;
    return committed;
  }

  result<void> count_unreadable() {
    const auto found =
        database_.run({"SELECT COUNT(*) AS actors" + unreadable_of_plant_, {plant_}});
    if (!found) return found.error();
    unreadable_ = json_value(found->rows.at(0).text("actors")).integer();
    return {};
  }

  /// The end of a quarantine is no event, so these actors are read again in turn.
  result<void> retry_unreadable() {
    if (retry_offset_ >= unreadable_) retry_offset_ = 0;
    const auto found = database_.run(
        {"SELECT kind, actor_id" + unreadable_of_plant_ + " ORDER BY kind, actor_id LIMIT " +
             std::to_string(unreadable_per_check) + " OFFSET " + std::to_string(retry_offset_),
         {plant_}});
    if (!found) return found.error();
    retry_offset_ += unreadable_per_check;
    feed_changes actors;
    for (const auto& row : found->rows) actors[{row.text("kind"), row.text("actor_id")}];
    auto writer = views();
    if (auto added = writer.add(actors); !added) return added;
    for (const auto& [actor, events] : actors)
      if (!writer.unreadable().contains(actor))
        database_.add_statement({"DELETE" + unreadable_of_plant_ + " AND kind = ? AND actor_id = ?",
                                 {plant_, actor.first, actor.second}});
    if (auto committed = commit(); !committed) return committed;
    return count_unreadable();
  }

  /// Each statement can use an index, so the number of older events does not matter.
  void mark_superseded(const generation_change& change) {
    const auto from = std::to_string(change.from), last_kept = std::to_string(change.last_kept);
    const auto mark = [&](const std::string& value, const std::string& which) {
      database_.add_statement({"UPDATE " + database_.name_of(tables().events) +
                                   " SET superseded = " + value + " WHERE plant = ? AND " + which,
                               {plant_}});
    };
    mark("TRUE", "generation = " + from + " AND entry > " + last_kept);
    mark("TRUE", "generation > " + from + " AND generation < " + std::to_string(change.to));
    // A restore from a later backup makes superseded events valid again.
    mark("FALSE", "superseded = TRUE AND generation = " + from + " AND entry <= " + last_kept);
  }

  [[nodiscard]] view_writer views() {
    return {database_, source_, plant_, copy_run_, [this] { return commit(); }};
  }

  /// The number is the time, so that it is also new if an operator has deleted the plant's row.
  void restart_copy() {
    copy_run_ = std::max(copy_run_ + 1, gateway::wall_clock().micros());
    copy_after_ = view_kinds().front() + '/';
  }

  result<void> copy_some() {
    const auto slash = copy_after_.find('/');
    const auto kind = copy_after_.substr(0, slash);
    const auto ids = with_views_ != 0 ? reader_->ids(kind, copy_after_.substr(slash + 1))
                                      : std::vector<std::string>();
    if (!ids) return ids.error();
    feed_changes actors;
    for (const auto& id : *ids) actors[{kind, id}];
    if (auto added = views().add(actors); !added) return added;
    const auto kinds = view_kinds();
    const auto next = std::ranges::upper_bound(kinds, kind);
    copy_after_ = !ids->empty() ? kind + '/' + ids->back() : next != kinds.end() ? *next + '/' : "";
    if (copy_after_.empty())
      for (const auto* one : tables().of_views())
        database_.add_statement(
            {"DELETE FROM " + database_.name_of(*one) + " WHERE plant = ? AND copy_run <> ?",
             {plant_, copy_run_}});
    if (auto committed = commit(); !committed) return committed;
    return copy_after_.empty() ? count_unreadable() : result<void>();
  }

  std::string plant_, endpoint_;
  int with_views_;
  std::chrono::milliseconds check_interval_;
  std::shared_ptr<plant_reader> reader_;
  feed_source& source_;
  session database_;
  std::string feeds_, unreadable_of_plant_;
  std::string token_, start_, position_, last_event_;
  std::int64_t mark_ = 0;
  bool is_mark_current_ = false;  // nothing was written since the mark
  std::int64_t copy_run_ = 0, unreadable_ = 0, retry_offset_ = 0;
  std::string copy_after_;  // "kind/id" of the last copied actor; empty once the copy is complete
  std::chrono::steady_clock::time_point next_check_;
};

}  // namespace

error taken_by(const std::string& endpoint, const std::string& plant, const std::string& feeds) {
  return {"config.invalid",
          "Another feed, named " + endpoint + ", has written a plant " + plant +
              " to these tables. Set another table_prefix. If that feed was this plant's " +
              "and has been removed, delete its row from " + feeds + '.'};
}

std::unique_ptr<feed_sink> make_table_sink(const endpoint_context& context, feed_source& source) {
  return std::make_unique<table_sink>(context, source);
}

}  // namespace millrace::connectors::sql_feed
