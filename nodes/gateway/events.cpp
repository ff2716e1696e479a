// The event feed: CloudEvents by page, or live as Server-Sent Events.
// A live stream pulls from the journal at its reader's pace, so a slow reader costs a bounded
// buffer and loses nothing.
#include <algorithm>
#include <atomic>
#include <chrono>

#include "nodes/common/json_text.hpp"
#include "nodes/gateway/access/foreign_details.hpp"
#include "nodes/gateway/cloud_event.hpp"
#include "nodes/gateway/core.hpp"
#include "nodes/gateway/event_hub.hpp"
#include "nodes/ingress/object_rights.hpp"
#include "schemas/errors.hpp"

namespace millrace::gateway {
namespace {

/// What the reader wants, and where it is.
struct subscription {
  vector_cursor cursor;
  event_query filter;       // without plant and position
  bool all_plants = false;  // including those that are commissioned later

  [[nodiscard]] std::string cursor_text() const {
    return all_plants ? to_named_text(cursor) : to_text(cursor);
  }
  /// A new plant that cannot be read yet must not interrupt the feed of the others.
  [[nodiscard]] bool may_postpone(std::size_t plant, const error& why) const {
    return all_plants && cursor.size() > 1 && cursor[plant].second.index == 0 &&
           (why.code == "plant.unknown" || http_status(why.code) == 503);
  }
};

event_query query_for(const subscription& s, std::size_t plant, std::uint32_t limit) {
  auto q = s.filter;
  q.plant = s.cursor[plant].first;
  q.index = s.cursor[plant].second.index;
  q.ordinal = s.cursor[plant].second.ordinal;
  q.generation = s.cursor[plant].second.generation;
  q.limit = limit;
  return q;
}

void advance(subscription& s, std::size_t plant, const event_page& page) {
  s.cursor[plant].second = {page.generation, page.next_index, page.next_ordinal};
}

/// One answer with up to `limit` events, plant after plant.
struct page_walk : std::enable_shared_from_this<page_walk> {
  core& g;
  call_ptr c;
  subscription what;
  std::uint32_t limit;
  std::size_t at = 0;
  std::uint32_t count = 0;
  bool at_head = true;
  std::string items;

  page_walk(core& core_, call_ptr call_, subscription s, std::uint32_t n)
      : g(core_), c(std::move(call_)), what(std::move(s)), limit(n) {}
  void step() {
    if (at >= what.cursor.size() || count >= limit) return finish();
    g.engine.events(
        query_for(what, at, limit - count),
        on_thread_of<event_page>(c, [self = shared_from_this()](result<event_page> page) {
          if (page) return self->take(*page);
          if (!self->what.may_postpone(self->at, page.error())) return self->c->fail(page.error());
          self->at_head = false;
          ++self->at;
          self->step();
        }));
  }
  void take(const event_page& page) {
    for (const auto& e : page.events) {
      if (!may_read_details(c->who, g.model.kind(e.kind))) continue;
      if (!items.empty()) items += ',';
      append_cloud_event(g.model, what.cursor[at].first, e, items);
    }
    count += static_cast<std::uint32_t>(page.events.size());
    at_head = at_head && page.at_head;
    advance(what, at, page);
    ++at;
    step();
  }
  void finish() {
    std::string out;
    {
      json_object o(out);
      o.raw("items", "[" + items + "]");
      o.text("next", what.cursor_text());
      o.flag("at_head", at_head && at >= what.cursor.size());
    }
    c->json(200, std::move(out));
  }
};

/// One reader of the live feed. Its state is touched on its connection's thread only; `woken_` and
/// `idle_` cross threads.
class sse final : public live_stream, public std::enable_shared_from_this<sse> {
 public:
  sse(core& g, call_ptr c, subscription s) : g_(g), call_(std::move(c)), what_(std::move(s)) {}

  /// False if the stream was refused.
  bool start() {
    http::response head;
    head.set("Content-Type", "text/event-stream");
    head.set("Cache-Control", "no-store");
    head.set("Correlation-Id", call_->correlation);
    head.set("X-Accel-Buffering", "no");
    for (const auto& [name, value] : call_->extra_headers) head.set(name, value);
    out_ = g_.open_stream ? g_.open_stream(call_, std::move(head))
                          : call_->exchange->open(std::move(head));
    if (!out_) return false;
    g_.metrics.count(call_->route, 200);
    out_->on_drained([weak = weak_from_this()] {
      if (auto self = weak.lock()) self->pull();
    });
    out_->write(": millrace events\nretry: 2000\n\n");
    // Without an id, a reconnect before the first event would start at a later "now".
    if (call_->target.get("after") == "now")
      out_->write("id: " + (what_.cursor.empty() ? "0" : what_.cursor_text()) + "\n\n");
    on_plants({});
    return true;
  }

  [[nodiscard]] bool follows_new_plants() const override { return what_.all_plants; }
  void on_plants(const std::vector<std::string>& names) override {
    call_->later([self = shared_from_this(), names] { self->follow(names); });
  }

  bool tick() override {
    if (out_->closed()) return false;
    const auto now = std::chrono::steady_clock::now();
    if (now - last_beat_ > std::chrono::milliseconds(g_.options.heartbeat_ms)) {
      last_beat_ = now;
      out_->write(": heartbeat\n\n");
    }
    return true;
  }

 private:
  /// Appends unknown plants, so that a pass in progress keeps its place.
  void follow(const std::vector<std::string>& names) {
    for (const auto& name : names)
      if (call_->who.may_access(name) &&
          std::ranges::count(what_.cursor, name, &vector_cursor::value_type::first) == 0)
        what_.cursor.emplace_back(name, position{});
    bool must_read = std::exchange(postponed_, false);
    watches_.resize(what_.cursor.size());
    for (std::size_t i = 0; i < watches_.size(); ++i) {
      if (watches_[i]) continue;
      must_read = true;
      watches_[i] = g_.engine.watch(what_.cursor[i].first, [weak = weak_from_this()] {
        auto self = weak.lock();
        if (self && !self->woken_.exchange(true)) self->call_->later([self] { self->pull(); });
      });
    }
    if (must_read) pull();
  }
  void pull() {
    woken_.store(busy_);  // a wake-up during a pass needs another pass
    if (busy_ || out_->closed()) return;
    at_ = 0;
    busy_ = true;
    step();
  }
  void step() {
    if (out_->closed() || at_ >= what_.cursor.size()) return rest();
    if (out_->pending() > g_.options.stream_bytes_max)
      return void(busy_ = false);  // goes on when drained
    g_.engine.events(
        query_for(what_, at_, 200),
        on_thread_of<event_page>(call_, [self = shared_from_this()](result<event_page> page) {
          if (page) return self->take(*page);
          if (!self->what_.may_postpone(self->at_, page.error())) return self->end(page.error());
          self->postponed_ = true;
          ++self->at_;
          self->step();
        }));
  }
  [[nodiscard]] result<std::string> data_of(const event_view& e) const {
    std::string data;
    append_cloud_event(g_.model, what_.cursor[at_].first, e, data);
    if (!call_->is_foreign_plant) return data;
    return without_foreign_details(std::move(data), call_->is_foreign_plant);
  }
  void take(const event_page& page) {
    std::string text;
    for (const auto& e : page.events) {
      auto& at = what_.cursor[at_].second;
      at = {e.generation, e.index, e.ordinal};
      if (!may_read_details(call_->who, g_.model.kind(e.kind))) continue;
      const auto data = data_of(e);
      if (!data) {
        out_->write(std::move(text));
        return end(data.error());
      }
      text += "id: " + what_.cursor_text() + "\nevent: " + e.type + "\ndata: ";
      text += *data;
      text += "\n\n";
      if (text.size() + out_->pending() <= g_.options.stream_bytes_max) continue;
      // Large events: the rest of the page is read again once the reader has taken these.
      out_->write(std::move(text));
      return void(busy_ = false);
    }
    advance(what_, at_, page);
    if (!text.empty()) out_->write(std::move(text));
    if (page.at_head) ++at_;
    step();
  }
  void rest() {
    busy_ = false;
    if (woken_.load()) pull();
  }
  /// The cursor fell behind retention, most likely: the reader is told and starts anew.
  void end(const error& why) {
    busy_ = false;
    out_->write("event: error\ndata: " + http::problem_json(why) + "\n\n");
    out_->close();
  }

  core& g_;
  call_ptr call_;
  subscription what_;
  std::shared_ptr<http::stream> out_;
  std::vector<std::shared_ptr<void>> watches_;
  std::size_t at_ = 0;
  bool busy_ = false;
  bool postponed_ = false;  // a plant was skipped and must be read again
  std::atomic<bool> woken_{false};
  std::chrono::steady_clock::time_point last_beat_ = std::chrono::steady_clock::now();
};

bool wants_stream(const call& c) {
  return c.request().get("Accept").find("text/event-stream") != std::string_view::npos;
}

void serve_feed(core& g, const call_ptr& c, subscription s) {
  const auto limit = limit_of(c->target, 100);
  if (bad_limit(c, limit)) return;
  s.filter.type_prefix = c->target.get("type");
  s.filter.actor = c->target.get("actor");
  s.filter.correlation = c->target.get("correlation");
  if (!wants_stream(*c))
    return std::make_shared<page_walk>(g, c, std::move(s), static_cast<std::uint32_t>(limit))
        ->step();
  if (c->request().method == "HEAD") return c->fail({"request.method", "a live stream needs GET"});
  if (g.live->size() >= g.options.streams_max)
    return c->fail({"client.rate_limited", "too many live streams are open"}, {}, 5);
  auto stream = std::make_shared<sse>(g, c, std::move(s));
  if (stream->start()) g.live->add(std::move(stream));
}

/// Moves the cursor past everything that these replicas have applied.
void skip_applied(vector_cursor& cursor, const std::vector<plant_status>& replicas) {
  for (auto& [plant, at] : cursor)
    for (const auto& replica : replicas)
      if (replica.plant == plant && replica.applied != 0)
        at = std::max(at, position{replica.generation, replica.applied, UINT32_MAX});
}

void serve_from_now(core& g, const call_ptr& c, subscription s) {
  g.engine.plants(on_thread_of<std::vector<plant_status>>(c, [&g, c, s](auto local) mutable {
    if (!local) return c->fail(local.error());
    skip_applied(s.cursor, *local);
    const auto is_remote = [](const auto& part) { return part.second.index == 0; };
    if (g.cluster == nullptr || std::ranges::none_of(s.cursor, is_remote))
      return serve_feed(g, c, std::move(s));
    g.cluster->look(on_thread_of<cluster_view>(c, [&g, c, s](result<cluster_view> view) mutable {
      if (!view) return c->fail(view.error());
      for (const auto& member : view->nodes) skip_applied(s.cursor, member.replicas);
      serve_feed(g, c, std::move(s));
    }));
  }));
}

void subscribe(core& g, const call_ptr& c, const std::vector<std::string>& plants,
               bool all_plants) {
  const bool resumes = wants_stream(*c) && c->request().has("Last-Event-ID");
  const auto from = resumes ? c->request().get("Last-Event-ID") : c->target.get("after");
  auto cursor = parse_cursor(from == "now" ? "0" : from, plants);
  if (!cursor) return c->fail(cursor.error());
  subscription s{std::move(*cursor), {}, all_plants};
  if (from == "now") return serve_from_now(g, c, std::move(s));
  serve_feed(g, c, std::move(s));
}

}  // namespace

void get_events(core& g, const call_ptr& c) {
  std::vector<std::string> wanted;
  for (const auto& [name, value] : c->target.query)
    if (name == "plant")
      for (std::string_view rest = value; !rest.empty();) {
        const auto end = std::min(rest.find(','), rest.size());
        wanted.emplace_back(rest.substr(0, end));
        rest.remove_prefix(std::min(end + 1, rest.size()));
      }
  for (const auto& plant : wanted)
    if (!g.engine.has_plant(plant)) return c->fail({"plant.unknown", "no plant " + plant});
  std::sort(wanted.begin(), wanted.end());
  wanted.erase(std::unique(wanted.begin(), wanted.end()), wanted.end());
  if (!wanted.empty()) return subscribe(g, c, wanted, false);
  with_plants(g, c, [&g, c](const std::vector<std::string>& all) { subscribe(g, c, all, true); });
}

}  // namespace millrace::gateway
