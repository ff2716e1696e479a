// A cursor that walks all layers at once: of the next keys the smallest counts, and of one key the
// newest layer's word. The tree's own cursor goes on from where it stands, so that a long walk
// costs what it costs there.
#include "cluster/storage/layered_snapshot.hpp"

#include <algorithm>
#include <utility>

#include "cluster/base/check.hpp"

namespace millrace {

namespace {

bool equal(bytes_view a, bytes_view b) { return std::ranges::equal(a, b); }
bool less(bytes_view a, bytes_view b) { return std::ranges::lexicographical_compare(a, b); }

class layered_cursor final : public store_cursor {
 public:
  layered_cursor(const layered_snapshot::layers& above, std::uint64_t upto, table_id table,
                 std::unique_ptr<store_cursor> tree)
      : above_(above), upto_(upto), table_(table), tree_(std::move(tree)) {}

  result<bool> seek(bytes_view key) override {
    tree_place_ = place::unknown;
    return forward(bytes(key.begin(), key.end()), false);
  }
  result<bool> seek_before(bytes_view key) override {
    tree_place_ = place::unknown;
    return backward(bytes(key.begin(), key.end()));
  }
  result<bool> next() override {
    check(valid_);
    return forward(bytes(key_.begin(), key_.end()), true);
  }
  result<bool> previous() override {
    check(valid_);
    tree_place_ = place::unknown;
    return backward(bytes(key_.begin(), key_.end()));
  }
  bytes_view key() const override {
    check(valid_);
    return key_;
  }
  bytes_view value() const override {
    check(valid_);
    return value_;
  }

 private:
  enum class place : std::uint8_t { unknown, row, end };  // of the tree's cursor, going forward

  /// Brings the tree's cursor to its first key at or above `from` (or only above it).
  result<void> tree_to(bytes_view from, bool above) {
    if (tree_place_ == place::end) return {};
    if (tree_place_ == place::unknown) {
      const auto found = tree_->seek(from);
      if (!found) return found.error();
      tree_place_ = *found ? place::row : place::end;
    }
    while (tree_place_ == place::row &&
           (less(tree_->key(), from) || (above && equal(tree_->key(), from)))) {
      const auto found = tree_->next();
      if (!found) return found.error();
      tree_place_ = *found ? place::row : place::end;
    }
    return {};
  }

  /// The tree's cursor leaves out everything below `to` (empty: everything).
  result<void> pass(bytes_view to) {
    const auto found = to.empty() ? result<bool>(false) : tree_->seek(to);
    if (!found) return found.error();
    tree_place_ = *found ? place::row : place::end;
    return {};
  }

  result<bool> forward(bytes from, bool above) {
    for (;;) {
      if (auto ok = tree_to(from, above); !ok) return ok.error();
      std::optional<bytes_view> at;
      if (tree_place_ == place::row) at = tree_->key();
      const recent_rows::version* what = nullptr;
      std::size_t layer = above_.size();
      for (std::size_t i = above_.size(); i-- > 0;)  // the newest last: it wins
        if (const auto found = above_[i]->after(table_, from, above, upto_);
            found && (!at || !less(*at, found->key))) {
          at = found->key;
          what = found->what;
          layer = i;
        }
      if (!at) return valid_ = false;
      const auto hidden = hidden_at(*at, layer);
      if (!hidden && (what == nullptr || !what->gone)) {
        stand(*at, what != nullptr ? what->value : tree_->value());
        return true;
      }
      from.assign(at->begin(), at->end());
      above = true;
      if (!hidden || layer != above_.size()) continue;
      // What else of the tree lies in that range is hidden too.
      if (auto ok = pass(hidden->to); !ok) return ok.error();
    }
  }

  result<bool> backward(bytes below) {
    for (;;) {
      const auto in_tree = tree_->seek_before(below);
      if (!in_tree) return in_tree.error();
      std::optional<bytes_view> at;
      if (*in_tree) at = tree_->key();
      const recent_rows::version* what = nullptr;
      std::size_t layer = above_.size();
      for (std::size_t i = above_.size(); i-- > 0;)
        if (const auto found = above_[i]->before(table_, below, upto_);
            found && (!at || !less(found->key, *at))) {
          at = found->key;
          what = found->what;
          layer = i;
        }
      if (!at) return valid_ = false;
      if (!hidden_at(*at, layer) && (what == nullptr || !what->gone)) {
        stand(*at, what != nullptr ? what->value : tree_->value());
        return true;
      }
      below.assign(at->begin(), at->end());
    }
  }

  /// Whether a layer above that one erased a range with the key in it.
  std::optional<recent_rows::erased_range> hidden_at(bytes_view key, std::size_t layer) const {
    for (std::size_t i = 0; i < layer; ++i)
      if (auto range = above_[i]->hides(table_, key, upto_)) return range;
    return std::nullopt;
  }

  void stand(bytes_view key, bytes_view value) {
    key_ = key;
    value_ = value;
    valid_ = true;
  }

  const layered_snapshot::layers& above_;
  std::uint64_t upto_;
  table_id table_;
  std::unique_ptr<store_cursor> tree_;
  place tree_place_ = place::unknown;
  bytes_view key_, value_;
  bool valid_ = false;
};

}  // namespace

result<std::optional<bytes_view>> layered_snapshot::get(table_id table, bytes_view key) {
  for (const auto& layer : above_) {
    if (const auto* what = layer->find(table, key, upto_))
      return what->gone ? std::optional<bytes_view>() : std::optional<bytes_view>(what->value);
    if (layer->hides(table, key, upto_)) return std::optional<bytes_view>();
  }
  return tree_->get(table, key);
}

result<std::unique_ptr<store_cursor>> layered_snapshot::scan(table_id table) {
  auto tree = tree_->scan(table);
  if (!tree || above_.empty()) return tree;
  return std::unique_ptr<store_cursor>(
      std::make_unique<layered_cursor>(above_, upto_, table, std::move(*tree)));
}

}  // namespace millrace
