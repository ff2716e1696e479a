// A set of engine reads that belong to one request. Lists and rows are read to their end, page by
// page, so that no view mistakes a first page for everything.
#pragma once

#include <deque>
#include <set>

#include "nodes/gateway/core.hpp"
#include "nodes/services/gaps/plant_gaps.hpp"

namespace millrace::gateway {

/// Everything runs on the call's thread. Visitors may add further reads. An actor that does not
/// exist is not visited; any other error fails the call, and no callback runs after it.
class read_group : public std::enable_shared_from_this<read_group> {
 public:
  template <class T>
  using visitor = std::function<void(const T&)>;

  /// Plants that cannot respond are added to `unavailable`, if given, instead of failing the call.
  read_group(core& g, call_ptr c, std::set<std::string>* unavailable = nullptr)
      : g_(g), call_(std::move(c)), unavailable_(unavailable) {}

  /// Lists add quarantined or damaged actors to `addresses` and continue. Otherwise such an actor
  /// marks its plant as unavailable, or fails the call if there is no set for that either.
  void collect_unreadable(std::set<std::string>& addresses) { unreadable_ = &addresses; }
  /// Also reads plants outside the client's rights. The caller decides what to show of them.
  void include_foreign_plants() { reads_foreign_ = true; }

  void actor(const address& where, visitor<actor_view> visit);
  /// `enough`, if given, is asked after each page.
  void list(list_query query, visitor<actor_view> visit, std::function<bool()> enough = {});
  /// The rows whose keys start with `prefix` and are longer.
  void rows(const address& where, const std::string& table, const std::string& prefix,
            visitor<row_view> visit);
  void exceptions(const std::string& plant, visitor<exception_view> visit,
                  const std::string& after = {});
  /// The row with exactly that key, if it exists.
  void row(const address& where, const std::string& table, const std::string& key,
           visitor<row_view> visit);
  void endpoints(visitor<std::vector<endpoint_view>> visit);
  void gaps(const std::string& plant, visitor<millrace::endpoints::plant_gaps> visit);

  // These read one page. The caller has to report what it leaves out.
  void one_page(const list_query& query, visitor<list_page> visit);
  void one_page(const event_query& query, visitor<event_page> visit);
  void exceptions_after(const std::string& plant, const std::string& after, std::uint32_t limit,
                        visitor<std::vector<exception_view>> visit);
  void queued_deliveries(const std::string& plant, const std::string& key, std::uint32_t limit,
                         visitor<std::vector<delivery_view>> visit);

  [[nodiscard]] core& shared() const { return g_; }
  [[nodiscard]] bool is_unavailable(const std::string& plant) const {
    return unavailable_ != nullptr && unavailable_->contains(plant);
  }

  [[nodiscard]] bool has_unreadable() const {
    return unreadable_ != nullptr && !unreadable_->empty();
  }

  /// Calls `next` when no read is under way any more, and before `then`. It may add reads.
  void after(std::function<void()> next) { after_.push_back(std::move(next)); }
  /// Starts the reads. `then` is kept until all have ended, so it can own the visitors' data.
  void run(std::function<void()> then);

 private:
  struct row_scan;
  template <class T>
  void enqueue(const std::string& plant, std::function<void(done<T>)> start, visitor<T> take);
  void next_rows(const std::shared_ptr<row_scan>& scan);
  void note(const std::string& plant, const error& failure);
  void pump();

  core& g_;
  call_ptr call_;
  std::set<std::string>* unavailable_;
  std::set<std::string>* unreadable_ = nullptr;
  std::deque<std::function<void()>> waiting_, after_;
  std::size_t running_ = 0;
  std::function<void()> then_;
  bool failed_ = false;
  bool reads_foreign_ = false;
};

/// The position after which a scan finds `key`, which is not empty, and then its extensions.
[[nodiscard]] std::string key_before(std::string key);

}  // namespace millrace::gateway
