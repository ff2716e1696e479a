// Only the reads in flight own the group, so it is freed however the call ends.
#include "nodes/gateway/domain/read_group.hpp"

#include <utility>

#include "nodes/gateway/domain/tracing.hpp"

namespace millrace::gateway {
namespace {

constexpr std::size_t group_reads_max = 128;
constexpr std::uint32_t group_page_items = 500;
constexpr std::uint32_t group_page_orders = 16;  // an order can take megabytes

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

void read_group::list(list_query query, visitor<actor_view> visit, std::function<bool()> enough) {
  query.limit = query.kind == "order" ? group_page_orders : group_page_items;
  enqueue<list_page>(
      query.plant, [this, query](done<list_page> cb) { g_.engine.list(query, std::move(cb)); },
      [this, query, visit, enough](const list_page& got) {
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

void read_group::exceptions(const std::string& plant, visitor<exception_view> visit,
                            const std::string& after) {
  using found = std::vector<exception_view>;
  enqueue<found>(
      plant,
      [this, plant, after](done<found> cb) {
        g_.engine.exceptions(plant, {}, after, group_page_items, std::move(cb));
      },
      [this, plant, visit](const found& got) {
        for (const auto& one : got) visit(one);
        if (got.size() == group_page_items) exceptions(plant, visit, got.back().id);
      });
}

void read_group::run(std::function<void()> then) {
  then_ = std::move(then);
  pump();
}

void read_group::note(const std::string& plant, const error& failure) {
  if (failure.code == "actor.unknown") return;
  if (unavailable_ != nullptr && is_away(failure)) {
    unavailable_->insert(plant);
    return;
  }
  failed_ = true;
  call_->fail(failure);
}

void read_group::pump() {
  while (!failed_ && running_ < group_reads_max && !waiting_.empty()) {
    const auto start = std::move(waiting_.front());
    waiting_.pop_front();
    ++running_;
    start();
  }
  if (!failed_ && running_ == 0 && then_) std::exchange(then_, nullptr)();
}

}  // namespace millrace::gateway
