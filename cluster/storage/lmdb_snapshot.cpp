#include "cluster/storage/lmdb_snapshot.hpp"

#include <string>

#include "cluster/base/check.hpp"

namespace millrace {

namespace {

class lmdb_cursor final : public store_cursor {
 public:
  explicit lmdb_cursor(MDB_cursor* cursor) : cursor_(cursor) {}
  ~lmdb_cursor() override { mdb_cursor_close(cursor_); }
  lmdb_cursor(const lmdb_cursor&) = delete;
  lmdb_cursor& operator=(const lmdb_cursor&) = delete;

  result<bool> seek(bytes_view key) override {
    if (key.empty()) return move(MDB_FIRST);
    key_ = lmdb_value(key);
    return move(MDB_SET_RANGE);
  }
  result<bool> seek_before(bytes_view key) override {
    if (key.empty()) return move(MDB_LAST);
    auto found = seek(key);
    if (!found) return found;
    return move(*found ? MDB_PREV : MDB_LAST);
  }
  result<bool> next() override {
    check(valid_);
    return move(MDB_NEXT);
  }
  result<bool> previous() override {
    check(valid_);
    return move(MDB_PREV);
  }
  bytes_view key() const override {
    check(valid_);
    return bytes_of(key_);
  }
  bytes_view value() const override {
    check(valid_);
    return bytes_of(value_);
  }

 private:
  result<bool> move(MDB_cursor_op how) {
    const int rc = mdb_cursor_get(cursor_, &key_, &value_, how);
    valid_ = rc == MDB_SUCCESS;
    if (rc != MDB_SUCCESS && rc != MDB_NOTFOUND) return disk_failed("mdb_cursor_get", rc);
    return valid_;
  }
  MDB_cursor* cursor_;
  MDB_val key_{};
  MDB_val value_{};
  bool valid_ = false;
};

/// A table that an older environment does not have.
class empty_cursor final : public store_cursor {
 public:
  result<bool> seek(bytes_view) override { return false; }
  result<bool> seek_before(bytes_view) override { return false; }
  result<bool> next() override { return false; }
  result<bool> previous() override { return false; }
  bytes_view key() const override { return {}; }
  bytes_view value() const override { return {}; }
};

}  // namespace

error disk_failed(const char* what, int code) {
  return error{"disk.failed", std::string(what) + ": " + mdb_strerror(code)};
}

bool lmdb_snapshot::absent(table_id table) const {
  check(table < count_ || read_only_);
  return table >= count_;
}

result<std::optional<bytes_view>> lmdb_snapshot::get(table_id table, bytes_view key) {
  if (absent(table)) return std::optional<bytes_view>();
  MDB_val k = lmdb_value(key);
  MDB_val v{};
  const int rc = mdb_get(txn_, tables_[table], &k, &v);
  if (rc == MDB_NOTFOUND) return std::optional<bytes_view>();
  if (rc != MDB_SUCCESS) return disk_failed("mdb_get", rc);
  return std::optional<bytes_view>(bytes_of(v));
}

result<std::unique_ptr<store_cursor>> lmdb_snapshot::scan(table_id table) {
  if (absent(table)) return std::unique_ptr<store_cursor>(std::make_unique<empty_cursor>());
  MDB_cursor* cursor = nullptr;
  const int rc = mdb_cursor_open(txn_, tables_[table], &cursor);
  if (rc != MDB_SUCCESS) return disk_failed("mdb_cursor_open", rc);
  return std::unique_ptr<store_cursor>(std::make_unique<lmdb_cursor>(cursor));
}

}  // namespace millrace
