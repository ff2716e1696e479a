// Only the reads in flight own the group, so it is freed however the call ends.
#include "nodes/gateway/domain/read_group.hpp"

#include <utility>

#include "nodes/gateway/domain/tracing.hpp"
#include "nodes/gateway/readable_list.hpp"

namespace millrace::gateway {
namespace {

constexpr std::size_t group_reads_max = 128;
constexpr std::uint32_t group_page_items = 500;
constexpr std::uint32_t group_page_orders = 16;  // an order can take megabytes

/// A leader of an older release has no actor of a newer kind and no lot in a newer index.
/// Its error decides, because this node may learn of a new feature level late.
bool is_unknown_to_older_leader(const error& failure) {
  return (failure.code == "route.unknown" && failure.detail.starts_with("no kind ")) ||
         failure.detail == "batch has no indexed field sources" ||
         failure.detail == "batch has no indexed field returned";
}

}  // namespace

struct read_group::row_scan {
  address where;
  std::string table, prefix, after;
  visitor<row_view> visit;
  std::uint32_t limit = 16;  // most prefixes have few rows
};

template <class T>
void read_group::enqueue(const std::string& plant, std::function<void(done<T>)> start,
                         visitor<T> take) {
  if (unavailable_ != nullptr && !reads_foreign_ && !plant.empty() &&
      !call_->who.may_access(plant)) {
    unavailable_->insert(plant);
    return;
  }
  waiting_.push_back([this, plant, start, take] {
    start(on_thread_of<T>(call_, [self = shared_from_this(), plant, take](const result<T>& got) {
      if (self->failed_) return;
      got ? take(*got) : self->note(plant, got.error());
      --self->running_;
      self->pump();
    }));
  });
}

void read_group::actor(const address& where, visitor<actor_view> visit) {
  enqueue<actor_view>(
      where.plant,
      [this, where](done<actor_view> cb) {
        g_.engine.read(where, consistency::leader, std::move(cb));
      },
      std::move(visit));
}

void read_group::gaps(const std::string& plant, visitor<millrace::endpoints::plant_gaps> visit) {
  enqueue<millrace::endpoints::plant_gaps>(
      plant,
      [this, plant](auto cb) { millrace::endpoints::read_gaps(g_.engine, plant, std::move(cb)); },
      std::move(visit));
}

void read_group::list(list_query query, visitor<actor_view> visit, std::function<bool()> enough) {
  query.limit = query.kind == "order" ? group_page_orders : group_page_items;
  one_page(query, [this, query, visit, enough](const list_page& got) {
    for (const auto& one : got.items) visit(one);
    if (got.next.empty() || (enough && enough())) return;
    auto rest = query;
    rest.after = got.next;
    list(std::move(rest), visit, enough);
  });
}

void read_group::rows(const address& where, const std::string& table, const std::string& prefix,
                      visitor<row_view> visit) {
  next_rows(std::make_shared<row_scan>(row_scan{where, table, prefix, prefix, std::move(visit)}));
}

void read_group::next_rows(const std::shared_ptr<row_scan>& scan) {
  using found = std::vector<row_view>;
  enqueue<found>(
      scan->where.plant,
      [this, scan](done<found> cb) {
        g_.engine.rows(scan->where, scan->table, scan->after, scan->limit, std::move(cb));
      },
      [this, scan](const found& got) {
        for (const auto& one : got) {
          if (!one.key.starts_with(scan->prefix)) return;
          scan->visit(one);
        }
        if (got.size() < std::exchange(scan->limit, group_page_items)) return;
        scan->after = got.back().key;
        next_rows(scan);
      });
}

void read_group::row(const address& where, const std::string& table, const std::string& key,
                     visitor<row_view> visit) {
  using found = std::vector<row_view>;
  enqueue<found>(
      where.plant,
      [this, where, table, key](done<found> cb) {
        g_.engine.rows(where, table, key_before(key), 1, std::move(cb));
      },
      [key, visit = std::move(visit)](const found& got) {
        if (!got.empty() && got.front().key == key) visit(got.front());
      });
}

void read_group::exceptions(const std::string& plant, visitor<exception_view> visit,
                            const std::string& after) {
  exceptions_after(plant, after, group_page_items, [this, plant, visit](const auto& got) {
    for (const auto& one : got) visit(one);
    if (got.size() == group_page_items) exceptions(plant, visit, got.back().id);
  });
}

void read_group::exceptions_after(const std::string& plant, const std::string& after,
                                  std::uint32_t limit, visitor<std::vector<exception_view>> visit) {
  enqueue<std::vector<exception_view>>(
      plant,
      [this, plant, after, limit](auto cb) {
        g_.engine.exceptions(plant, {}, after, limit, std::move(cb));
      },
      std::move(visit));
}

void read_group::endpoints(visitor<std::vector<endpoint_view>> visit) {
  enqueue<std::vector<endpoint_view>>(
      {}, [this](auto cb) { g_.engine.endpoints(std::move(cb)); }, std::move(visit));
}

void read_group::one_page(const list_query& query, visitor<list_page> visit) {
  if (unreadable_ == nullptr && unavailable_ == nullptr)
    return enqueue<list_page>(
        query.plant, [this, query](auto cb) { g_.engine.list(query, std::move(cb)); },
        std::move(visit));
  enqueue<readable_page>(
      query.plant, [this, query](auto cb) { list_readable(g_, call_, query, std::move(cb)); },
      [this, site = query.plant, visit](const readable_page& got) {
        if (unreadable_ != nullptr)
          unreadable_->insert(got.unreadable.begin(), got.unreadable.end());
        else if (!got.unreadable.empty())
          unavailable_->insert(site);
        visit(got);
      });
}

void read_group::one_page(const event_query& query, visitor<event_page> visit) {
  enqueue<event_page>(
      query.plant, [this, query](auto cb) { g_.engine.events(query, std::move(cb)); },
      std::move(visit));
}

void read_group::queued_deliveries(const std::string& plant, const std::string& key,
                                   std::uint32_t limit, visitor<std::vector<delivery_view>> visit) {
  enqueue<std::vector<delivery_view>>(
      plant,
      [this, plant, key, limit](auto cb) {
        g_.engine.queued_deliveries(plant, key, limit, std::move(cb));
      },
      std::move(visit));
}

void read_group::run(std::function<void()> then) {
  then_ = std::move(then);
  pump();
}

void read_group::note(const std::string& plant, const error& failure) {
  if (failure.code == "actor.unknown" || is_unknown_to_older_leader(failure)) return;
  if (unavailable_ != nullptr && !plant.empty() && is_away(failure)) {
    unavailable_->insert(plant);
    return;
  }
  failed_ = true;
  call_->fail(failure);
}

void read_group::pump() {
  const auto take_first = [](auto& queue) {
    auto first = std::move(queue.front());
    queue.pop_front();
    return first;
  };
  while (!failed_) {
    if (running_ < group_reads_max && !waiting_.empty()) {
      ++running_;
      take_first(waiting_)();
    } else if (running_ == 0 && !after_.empty()) {
      take_first(after_)();
    } else {
      break;
    }
  }
  if (!failed_ && running_ == 0 && then_) std::exchange(then_, nullptr)();
}

std::string key_before(std::string key) {
  --key.back();
  return key + '\xff';  // UTF-8 has no such byte
}

}  // namespace millrace::gateway
