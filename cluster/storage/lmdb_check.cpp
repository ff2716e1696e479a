// LMDB's layout on a 64-bit little-endian machine:
//
//   file := meta meta page*            the meta page with the higher commit number is current
//   page := head offset:u16* ... node*  offsets end at `lower`; nodes are packed from `upper` on
//   node := head key value              a large value is the number of its first overflow page
#include "cluster/storage/lmdb_check.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <bit>
#include <cerrno>
#include <cstring>
#include <functional>
#include <future>
#include <map>
#include <mutex>
#include <vector>

namespace millrace {

namespace {

struct mdb_page_head {
  std::uint64_t number;
  std::uint16_t pad, flags, lower, upper;
};
struct mdb_node_head {
  std::uint32_t size;  // in a branch: with `flags`, the child's page number
  std::uint16_t flags, key_size;
};
struct mdb_tree {
  std::uint32_t page_size;  // of the free list's tree only
  std::uint16_t flags, depth;
  std::uint64_t branches, leaves, overflows, entries, root;
};
struct mdb_meta {
  mdb_page_head head;
  std::uint32_t magic, version;
  std::uint64_t address, map_size;
  mdb_tree free_list, tables;
  std::uint64_t last_page, commit;
};

class page_checker {
 public:
  page_checker(std::string_view file, std::uint64_t leaf_bytes_max)
      : file_(file), leaf_bytes_max_(leaf_bytes_max) {}

  lmdb_damage run(std::span<const lmdb_row_visitor> visitors) {
    std::map<std::string_view, mdb_tree> tables;
    walk directory{.node_flags = named_table, .row = [&](auto name, std::string_view value) {
                     if (value.size() != sizeof(mdb_tree)) return false;
                     return tables.emplace(name, load<mdb_tree>(value)).second;
                   }};
    bool opens = read_meta() && tree(meta_.tables, {&directory, 1}) && found_.detail.empty();
    for (std::size_t id = 0; opens && id < tables.size(); ++id) {
      const auto table = tables.find(std::to_string(id));
      std::vector<walk> walks(visitors.size());
      for (std::size_t i = 0; i < walks.size(); ++i)
        if (visitors[i])
          walks[i].row = [&visit = visitors[i], id](std::string_view key, std::string_view value) {
            visit(static_cast<table_id>(id), raw(key), raw(value));
            return true;
          };
      if (table == tables.end() || id >= store_tables_max || table->second.flags != 0)
        opens = fault(meta_.tables.root, "a table's name or flags are wrong");
      else
        found_.unreadable[id] = !tree(table->second, walks);
    }
    if (opens)
      check_free_list();
    else
      found_.unreadable.set();
    return found_;
  }

 private:
  static constexpr std::uint16_t branch_page = 1, leaf_page = 2, overflow_page = 4, meta_page = 8;
  static constexpr std::uint16_t large_value = 1, named_table = 2, integer_keys = 8;
  static constexpr unsigned levels_max = 32;
  static constexpr std::size_t cache_line_bytes = 64;

  static constexpr unsigned subtree_levels = 2;

  /// A branch page above leaves. Its keys are at least `from`, and below that of the next one.
  struct subtree {
    std::uint64_t number;
    std::string_view from;
  };
  struct walk {
    std::uint16_t node_flags = 0;
    std::function<bool(std::string_view key, std::string_view value)> row = {};
    bool numeric = false;
    std::string_view previous = {};  // the last key or separator, in tree order
    bool after_separator = false;
    std::uint64_t entries = 0, leaf_bytes = 0;
    std::vector<subtree>* put_off = nullptr;  // collects the subtrees instead of entering them
  };

  template <class T>
  static T load(std::string_view from, std::size_t offset = 0) {
    T out{};
    if (offset + sizeof out <= from.size()) std::memcpy(&out, from.data() + offset, sizeof out);
    return out;
  }

  static bytes_view raw(std::string_view text) {
    return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
  }

  bool fault(std::uint64_t number, const char* what) {
    const std::scoped_lock lock(fault_mutex_);
    if (found_.detail.empty()) found_.detail = "page " + std::to_string(number) + ": " + what;
    return false;
  }

  bool read_meta() {
    const auto even = load<mdb_meta>(file_);
    page_size_ = even.free_list.page_size;
    const auto odd = load<mdb_meta>(file_, page_size_);
    for (const auto& m : {even, odd})
      if (m.magic != 0xBEEFC0DE || m.version != 1 || m.head.flags != meta_page ||
          m.free_list.page_size != page_size_ || !std::has_single_bit(page_size_))
        return fault(0, "the header is malformed");
    meta_ = odd.commit > even.commit ? odd : even;
    const auto older = std::min(even.commit, odd.commit);
    if (even.commit % 2 != 0 || (meta_.commit != 0 && meta_.commit != older + 1))
      return fault(0, "the commit numbers are not consecutive");
    if (meta_.free_list.flags != integer_keys || meta_.tables.flags != 0)
      return fault(0, "the header has unknown flags");
    used_ = std::vector<std::atomic<bool>>(
        std::min<std::uint64_t>(file_.size() / page_size_, meta_.last_page + 1));
    return true;
  }

  bool claim(std::uint64_t number) {
    if (number < 2 || number >= used_.size() || used_[number].exchange(true))
      return fault(number, "it is outside the file or is used twice");
    return true;
  }

  /// On one thread for each walk.
  bool tree(const mdb_tree& t, std::span<walk> walks) {
    if (t.root == UINT64_MAX)
      return (t.entries == 0 && t.depth == 0) || fault(0, "a table has no root");
    if (t.depth == 0 || t.depth > levels_max) return fault(t.root, "the tree's depth is wrong");
    std::vector<subtree> rest;
    walk upper{.put_off = &rest};
    const bool is_shared = walks.size() > 1 && t.depth > subtree_levels;
    if (!page(t.root, t.depth, is_shared ? upper : walks.front())) return false;
    if (is_shared && !share(rest, walks)) return false;
    std::uint64_t entries = 0;
    for (const auto& w : walks) entries += w.entries;
    return entries == t.entries || walks.front().leaf_bytes > leaf_bytes_max_ ||
           fault(t.root, "the number of rows is wrong");
  }

  bool share(std::span<const subtree> all, std::span<walk> walks) {
    std::atomic<std::size_t> next{0};
    const auto work = [&](walk& shared) {
      auto w = shared;  // neighbouring walks would share a cache line
      for (auto i = next++; i < all.size(); i = next++) {
        w.previous = all[i].from;
        w.after_separator = i > 0;
        if (!page(all[i].number, subtree_levels, w)) return false;
        if (i + 1 < all.size()) order(all[i].number, all[i + 1].from, true, w);
      }
      shared.entries = w.entries;
      return true;
    };
    std::vector<std::future<bool>> others;
    others.reserve(walks.size());
    for (auto& w : walks.subspan(1)) others.push_back(std::async(work, std::ref(w)));
    bool is_sound = work(walks.front());
    for (auto& one : others) is_sound = one.get() && is_sound;
    return is_sound;
  }

  void order(std::uint64_t number, std::string_view key, bool separator, walk& w) {
    const auto step = w.numeric ? load<std::uint64_t>(key) <=> load<std::uint64_t>(w.previous)
                                : key <=> w.previous;
    if (step < 0 || (step == 0 && !w.after_separator)) fault(number, "keys are out of order");
    w.previous = key;
    w.after_separator = separator;
  }

  bool page(std::uint64_t number, unsigned levels, walk& w) {
    if (w.put_off != nullptr && levels == subtree_levels) {
      w.put_off->push_back({number, w.previous});
      return true;
    }
    if (!claim(number)) return false;
    const bool leaf = levels == 1;
    if (leaf && (w.leaf_bytes += page_size_) > leaf_bytes_max_) return true;
    const auto content = file_.substr(number * page_size_, page_size_);
    const auto head = load<mdb_page_head>(content);
    if (head.number != number || head.flags != (leaf ? leaf_page : branch_page) ||
        head.lower <= sizeof head || head.lower % 2 != 0 || head.lower > head.upper)
      return fault(number, "its header is malformed");
    // Rows are not stored in key order, so the processor cannot predict the reads.
    for (std::size_t at = head.upper; at < page_size_; at += cache_line_bytes)
      __builtin_prefetch(&content[at]);
    std::size_t packed = 0;
    for (std::size_t slot = sizeof head; slot < head.lower; slot += 2) {
      const std::size_t offset = load<std::uint16_t>(content, slot);
      const auto cell = load<mdb_node_head>(content, offset);
      const std::size_t stored = !leaf ? 0 : cell.flags == large_value ? 8 : cell.size;
      const auto size = sizeof cell + cell.key_size + stored;
      if (offset < head.upper || offset + size > page_size_ || cell.key_size > store_key_bytes_max)
        return fault(number, "a row is out of bounds");
      packed += size + size % 2;
      const auto key = content.substr(offset + sizeof cell, cell.key_size);
      if (leaf || slot > sizeof head) order(number, key, !leaf, w);
      if (leaf ? !row(cell, key, content.substr(offset + size - stored, stored), w)
               : !page(cell.size | std::uint64_t{cell.flags} << 32, levels - 1, w))
        return fault(number, "a row is malformed");
    }
    return head.upper + packed == page_size_ || fault(number, "its rows do not fill their space");
  }

  bool row(const mdb_node_head& cell, std::string_view key, std::string_view value, walk& w) {
    if (key.empty() || (cell.flags & ~large_value) != w.node_flags) return false;
    if ((cell.flags & large_value) != 0) {
      const auto first = load<std::uint64_t>(value);
      if (!claim(first)) return false;
      const auto head = load<mdb_page_head>(file_, first * page_size_);
      const auto pages = head.lower | std::uint64_t{head.upper} << 16;
      if (head.number != first || head.flags != overflow_page ||
          sizeof head + cell.size > pages * page_size_)
        return false;
      for (std::uint64_t i = 1; i < pages; ++i)
        if (!claim(first + i)) return false;
      value = file_.substr(first * page_size_ + sizeof head, cell.size);
      w.leaf_bytes += pages * page_size_;
    }
    ++w.entries;
    return !w.row || w.row(key, value);
  }

  /// commit:u64 -> count:u64 page:u64*. Free pages at the end may never have been written.
  void check_free_list() {
    const auto release = [&](std::string_view key, std::string_view list) {
      const auto count = load<std::uint64_t>(list);
      if (key.size() != 8 || load<std::uint64_t>(key) > meta_.commit || count >= list.size() / 8)
        return false;
      for (std::uint64_t i = 1; i <= count; ++i) {
        const auto number = load<std::uint64_t>(list, 8 * i);
        if (number > meta_.last_page || (number < used_.size() && !claim(number))) return false;
      }
      return true;
    };
    constexpr std::uint64_t unwritten_pages_max = 1 << 17;  // LMDB's dirty pages in one commit
    walk w{.row = release, .numeric = true};
    tree(meta_.free_list, {&w, 1});
    if (meta_.last_page < used_.size() + unwritten_pages_max) return;
    fault(0, "the last page is outside the file");
    found_.unreadable.set();
  }

  std::string_view file_;
  std::uint64_t leaf_bytes_max_;
  std::size_t page_size_ = 0;
  mdb_meta meta_{};
  std::vector<std::atomic<bool>> used_;
  std::mutex fault_mutex_;
  lmdb_damage found_;
};

result<lmdb_damage> check_mapped_file(const std::filesystem::path& directory,
                                      std::uint64_t leaf_bytes_max,
                                      std::span<const lmdb_row_visitor> visitors) {
  const auto path = directory / "data.mdb";
  std::error_code missing;
  const auto size = std::filesystem::file_size(path, missing);
  if (missing || size == 0) return lmdb_damage();
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  void* map = file < 0 ? MAP_FAILED : ::mmap(nullptr, size, PROT_READ, MAP_SHARED, file, 0);
  const int why = errno;
  if (file >= 0) ::close(file);
  if (map == MAP_FAILED) return error{"disk.failed", path.string() + ": " + std::strerror(why)};
  auto found = page_checker({static_cast<const char*>(map), size}, leaf_bytes_max).run(visitors);
  ::munmap(map, size);
  return found;
}

}  // namespace

result<lmdb_damage> check_lmdb_pages(const std::filesystem::path& directory,
                                     std::uint64_t leaf_bytes_max, const lmdb_row_visitor& visit) {
  return check_mapped_file(directory, leaf_bytes_max, {&visit, 1});
}

result<lmdb_damage> check_lmdb_pages_in_parallel(const std::filesystem::path& directory,
                                                 std::span<const lmdb_row_visitor> visitors) {
  return check_mapped_file(directory, UINT64_MAX, visitors);
}

}  // namespace millrace
