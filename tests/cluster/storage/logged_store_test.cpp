// layer: cluster
// The store with a log before its tree, held against a plain map: through crashes in the middle of
// a write, trees that fail, snapshots that live on, damage, and a reader in another process.
#define BOOST_TEST_MODULE logged_store
#include "cluster/storage/logged_store.hpp"

#include <stdlib.h>
#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <boost/test/unit_test.hpp>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <map>
#include <mutex>
#include <random>
#include <string>
#include <thread>
#include <tuple>

#include "cluster/base/crc32c.hpp"
#include "cluster/storage/commit_log.hpp"
#include "cluster/storage/memory_store.hpp"
#include "cluster/storage/write_batch.hpp"

using namespace millrace;

namespace {

using model = std::map<std::pair<table_id, std::string>, std::string>;

bytes_view view(const std::string& s) {
  return {reinterpret_cast<const std::uint8_t*>(s.data()), s.size()};
}
std::string text(bytes_view v) { return {v.begin(), v.end()}; }

/// The machine's power goes at one of the writes from now on, to whichever file, and comes back
/// when the test says so.
struct power {
  /// What is there of the write that it went at: a part may be its beginning (the process ended) or
  /// any of its sectors (the disk had no time).
  enum class trace : std::uint8_t { none, beginning, sectors, all };
  int writes_left = -1;  // before that one; -1 = it stays
  trace of_it = trace::none;
  bool gone = false;
  std::mt19937 random{1};
  std::mutex mutex;  // the tree has a thread of its own
  /// Whether it goes at this write.
  bool goes() { return gone = gone || (writes_left >= 0 && writes_left-- == 0); }
};

error power_went() { return {"disk.failed", "the power went"}; }

class torn_log_file final : public log_file {
 public:
  torn_log_file(std::shared_ptr<bytes> on, std::shared_ptr<power> by)
      : on_(std::move(on)), power_(std::move(by)) {}
  result<bytes> read() override { return *on_; }
  result<void> write(std::uint64_t offset, bytes_view what) override {
    const std::scoped_lock one(power_->mutex);
    if (power_->gone) return power_went();
    const bool torn = power_->goes();
    const auto trace = torn ? power_->of_it : power::trace::all;
    const auto least = power_->random() % (what.size() + 1);  // of a beginning
    for (std::size_t at = 0; at < what.size();) {
      const auto size = std::min(what.size() - at, sector - (offset + at) % sector);
      const auto part = what.subspan(at, size);
      if (trace == power::trace::all ||
          (trace == power::trace::sectors && power_->random() % 2 == 0))
        put(offset + at, part);
      if (trace == power::trace::beginning && at < least)
        put(offset + at, part.first(std::min(size, least - at)));
      at += size;
    }
    return torn ? result<void>(power_went()) : result<void>();
  }

 private:
  static constexpr std::size_t sector = 512;
  void put(std::uint64_t offset, bytes_view what) {
    on_->resize(std::max<std::size_t>(on_->size(), offset + what.size()));
    std::ranges::copy(what, on_->begin() + static_cast<std::ptrdiff_t>(offset));
  }
  std::shared_ptr<bytes> on_;
  std::shared_ptr<power> power_;
};

/// A tree whose commits are whole or not there, as LMDB's.
class torn_tree final : public store {
 public:
  torn_tree(std::shared_ptr<memory_disk> disk, std::shared_ptr<power> by)
      : disk_(std::move(disk)), tree_(disk_), power_(std::move(by)) {}
  result<std::unique_ptr<store_snapshot>> snapshot() override { return tree_.snapshot(); }
  result<store_space> space() const override { return tree_.space(); }
  result<void> commit(std::span<const millrace::write> writes) override {
    const std::scoped_lock one(power_->mutex);
    if (power_->gone) return power_went();
    if (power_->goes())
      disk_->fail_commit(1, power_->of_it == power::trace::all || power_->random() % 2 == 0);
    return tree_.commit(writes);
  }

 private:
  std::shared_ptr<memory_disk> disk_;
  memory_store tree_;
  std::shared_ptr<power> power_;
};

struct machine {
  std::shared_ptr<memory_disk> tree = std::make_shared<memory_disk>();
  std::shared_ptr<bytes> first = std::make_shared<bytes>(), second = std::make_shared<bytes>();
  std::shared_ptr<power> current = std::make_shared<power>();
  [[nodiscard]] result<std::unique_ptr<store>> start(logged_options o,
                                                     bool background = false) const {
    o.background = background;
    return open_logged_store(std::make_unique<torn_tree>(tree, current),
                             {std::make_unique<torn_log_file>(first, current),
                              std::make_unique<torn_log_file>(second, current)},
                             o);
  }
  /// The process ends at once: what is in the log only stays there.
  void kill(std::unique_ptr<store>& s) const {
    current->gone = true;
    s = nullptr;
    back();
  }
  void back() const {
    tree->crash();
    tree->fail_commit(0);
    current->gone = false;
    current->writes_left = -1;
  }
};

void put(store& s, const std::string& key, const std::string& value) {
  write_batch batch;
  batch.put(0, view(key), view(value));
  BOOST_REQUIRE(s.commit(batch.writes()));
}
std::string get(store& s, const std::string& key) {
  const auto snapshot = s.snapshot();
  BOOST_REQUIRE(snapshot);
  const auto found = (*snapshot)->get(0, view(key));
  BOOST_REQUIRE(found);
  return found->has_value() ? text(**found) : "-";
}

model all_of(store_snapshot& s, table_id tables) {
  model out;
  for (table_id t = 0; t < tables; ++t) {
    auto cursor = s.scan(t);
    BOOST_REQUIRE(cursor);
    std::vector<std::string> there;
    for (auto found = (*cursor)->seek({}); found && *found; found = (*cursor)->next()) {
      there.push_back(text((*cursor)->key()));
      out[{t, there.back()}] = text((*cursor)->value());
    }
    std::vector<std::string> back;
    for (auto found = (*cursor)->seek_before({}); found && *found; found = (*cursor)->previous())
      back.push_back(text((*cursor)->key()));
    std::ranges::reverse(back);
    BOOST_REQUIRE(back == there);
  }
  return out;
}

constexpr table_id tables_used = 2;

/// Random writes, into the batch and into the model.
void draw(std::mt19937& random, write_batch& batch, model& expected) {
  const auto key = [&] { return "k" + std::to_string(random() % 40); };
  batch.clear();
  for (auto n = 1 + random() % 6; n > 0; --n) {
    const auto table = static_cast<table_id>(random() % tables_used);
    const auto one = key();
    switch (random() % 8) {
      case 0:
        batch.erase(table, view(one));
        expected.erase({table, one});
        break;
      case 1: {
        const auto to = random() % 4 == 0 ? std::string() : key();
        if (!to.empty() && to <= one) break;
        batch.erase_range(table, view(one), view(to));
        std::erase_if(expected, [&](const auto& row) {
          return row.first.first == table && row.first.second >= one &&
                 (to.empty() || row.first.second < to);
        });
        break;
      }
      default: {
        const auto size = random() % 60 == 0 ? 2'000 : random() % 50;  // too large for a small log
        const std::string value(size, static_cast<char>('a' + random() % 26));
        batch.put(table, view(one), view(value));
        expected[{table, one}] = value;
      }
    }
  }
}

constexpr logged_options small{.settle_bytes = 700, .file_bytes_max = 1'500};

struct directory {
  std::filesystem::path path;
  directory() {
    std::string name = (std::filesystem::temp_directory_path() / "millrace-logged-XXXXXX").string();
    BOOST_REQUIRE(::mkdtemp(name.data()) != nullptr);
    path = name;
  }
  ~directory() { std::filesystem::remove_all(path); }
};

}  // namespace

BOOST_AUTO_TEST_CASE(it_shows_what_a_map_would_show_and_snapshots_stay) {
  for (unsigned seed = 1; seed <= 60; ++seed) {
    std::mt19937 random(seed);
    const machine m;
    auto s = m.start(small);
    BOOST_REQUIRE(s);
    model expected;
    write_batch batch;
    std::vector<std::pair<std::unique_ptr<store_snapshot>, model>> kept;
    for (int i = 0; i < 150; ++i) {
      draw(random, batch, expected);
      BOOST_REQUIRE((*s)->commit(batch.writes()));
      auto now = (*s)->snapshot();
      BOOST_REQUIRE(now);
      if (random() % 10 == 0) kept.emplace_back(std::move(*now), expected);
      if (random() % 30 == 0) {  // ends and starts again
        kept.clear();
        *s = nullptr;
        s = m.start(small);
        BOOST_REQUIRE(s);
      }
      const auto of = static_cast<table_id>(random() % tables_used);
      const auto one = "k" + std::to_string(random() % 40);
      now = (*s)->snapshot();
      const auto got = (*now)->get(of, view(one));
      BOOST_REQUIRE(got);
      const auto want = expected.find({of, one});
      BOOST_REQUIRE_EQUAL(got->has_value(), want != expected.end());
      if (got->has_value()) BOOST_REQUIRE_EQUAL(text(**got), want->second);
    }
    for (const auto& [snapshot, then] : kept)
      BOOST_TEST_REQUIRE((all_of(*snapshot, tables_used) == then), "seed " << seed);
    BOOST_TEST_REQUIRE((all_of(**(*s)->snapshot(), tables_used) == expected), "seed " << seed);
  }
}

BOOST_AUTO_TEST_CASE(a_seek_finds_the_first_key_from_there_on) {
  std::mt19937 random(5);
  const machine m;
  auto s = m.start(small);
  model expected;
  write_batch batch;
  for (int i = 0; i < 400; ++i) {
    draw(random, batch, expected);
    BOOST_REQUIRE((*s)->commit(batch.writes()));
    auto snapshot = (*s)->snapshot();
    const auto from = "k" + std::to_string(random() % 45);
    auto cursor = (*snapshot)->scan(0);
    const auto at = expected.lower_bound({0, from});
    const bool there = at != expected.end() && at->first.first == 0;
    BOOST_REQUIRE_EQUAL(*(*cursor)->seek(view(from)), there);
    if (there) BOOST_REQUIRE_EQUAL(text((*cursor)->key()), at->first.second);
    const bool below = at != expected.begin();
    BOOST_REQUIRE_EQUAL(*(*cursor)->seek_before(view(from)), below);
    if (below) BOOST_REQUIRE_EQUAL(text((*cursor)->key()), std::prev(at)->first.second);
  }
}

BOOST_AUTO_TEST_CASE(what_was_acknowledged_survives_a_crash_in_any_write) {
  int landed = 0, lost = 0;
  for (unsigned seed = 1; seed <= 300; ++seed) {
    std::mt19937 random(seed);
    const machine m;
    model acknowledged, tried;
    write_batch batch;
    for (int life = 0; life < 6; ++life) {
      auto s = m.start(small);
      BOOST_REQUIRE_MESSAGE(
          s, "seed " << seed << ", life " << life << ": " << (s ? "" : s.error().detail));
      const auto found = all_of(**(*s)->snapshot(), tables_used);
      BOOST_TEST_REQUIRE((found == acknowledged || found == tried), "seed " << seed);
      if (life > 0 && acknowledged != tried) ++(found == tried ? landed : lost);
      acknowledged = tried = found;
      m.current->writes_left = static_cast<int>(random() % 40);
      m.current->of_it = static_cast<power::trace>(random() % 4);
      while (true) {
        draw(random, batch, tried);
        if (!(*s)->commit(batch.writes())) break;
        acknowledged = tried;
      }
      BOOST_TEST(!(*s)->commit(batch.writes()));  // and nothing more
      BOOST_TEST(!(*s)->snapshot());
      BOOST_TEST(!(*s)->space());
      *s = nullptr;
      m.back();
    }
  }
  BOOST_TEST(landed > 20);
  BOOST_TEST(lost > 20);
}

BOOST_AUTO_TEST_CASE(a_broken_commit_with_later_ones_behind_it_is_damage_and_not_an_end) {
  int found = 0;
  for (unsigned seed = 1; seed <= 200; ++seed) {
    std::mt19937 random(seed);
    const machine m;
    {
      auto s = m.start({.settle_bytes = 3'000, .file_bytes_max = 6'000});
      model expected;
      write_batch batch;
      for (int i = 0; i < 20; ++i) {
        draw(random, batch, expected);
        BOOST_REQUIRE((*s)->commit(batch.writes()));
      }
      m.kill(*s);
    }
    auto& content = *(random() % 2 == 0 ? m.first : m.second);
    const auto records = content.size() - log_head_bytes;
    if (records < 600) continue;
    content[log_head_bytes + random() % (records - 500)] ^= 1;  // not in the last commit
    const auto opened = m.start(small);
    if (!opened) BOOST_TEST(opened.error().code == "journal.damaged");
    found += opened ? 0 : 1;  // what has settled is not read
  }
  BOOST_TEST(found > 50);
}

BOOST_AUTO_TEST_CASE(payload_that_matches_a_record_checksum_by_chance_is_not_a_later_commit) {
  const auto opens_with_head_of = [](std::uint64_t number) {
    const machine m;
    auto s = m.start({});
    put(**s, "k", "1");
    const auto mark = read_mark(**memory_store(m.tree).snapshot());
    BOOST_REQUIRE(mark && *mark);
    write_batch rows;
    rows.put(0, view("k"), view("2"));
    // A key of eight bytes puts the value where a record could begin.
    put(**s, "12345678", text(*encode_commit(rows.writes(), number, (*mark)->salt)));
    m.kill(*s);
    s = m.start({});
    return s && get(**s, "k") == "1";
  };
  BOOST_TEST(opens_with_head_of(0x9e3779b97f4a7c15));  // as in compressed data
  BOOST_TEST(opens_with_head_of(0x9e3779b9));          // as in a checksum followed by zeros
  BOOST_TEST(!opens_with_head_of(4));                  // commit 3 would be missing
}

BOOST_AUTO_TEST_CASE(a_log_file_that_the_tree_needs_is_never_done_without) {
  const machine m, other;
  auto s = m.start({});
  put(*(*s), "life", "first");
  m.kill(*s);
  const auto earlier = *m.first;
  s = m.start({});
  put(*(*s), "life", "second");
  m.kill(*s);
  auto elsewhere = other.start({});
  put(*(*elsewhere), "life", "another store");
  const auto whole = std::pair(*m.first, *m.second);
  const auto refused = [&](const std::string& why) {
    const auto opened = m.start({});
    BOOST_REQUIRE(!opened);
    BOOST_TEST(opened.error().code == "directory.refused");
    BOOST_TEST(opened.error().detail.find(why) != std::string::npos, opened.error().detail);
    std::tie(*m.first, *m.second) = whole;
  };
  *m.first = {};
  refused("commits-0 is missing or empty");
  *m.second = {};
  refused("commits-1 is missing or empty");
  m.first->resize(100);
  refused("commits-0 has a broken head");
  (*m.second)[3] ^= 1;
  refused("commits-1 has a broken head");
  *m.first = *other.first;
  refused("commits-0 belongs to another");
  *m.first = earlier;
  refused("commits-0 belongs to another");
  *m.second = *m.first;
  refused("commits-1 belongs to another");
  s = m.start({});  // and put back it starts with everything
  BOOST_REQUIRE(s);
  BOOST_TEST(get(**s, "life") == "second");
  // Both files as they were earlier in the same run, under a tree that has gone on.
  put(**s, "life", "third");
  const auto copied = std::pair(*m.first, *m.second);
  for (int i = 0; i < 20; ++i) put(**s, "filler", std::string(200'000, 'x'));
  m.kill(*s);
  std::tie(*m.first, *m.second) = copied;
  refused("the journal's log is older than data.mdb");
}

BOOST_AUTO_TEST_CASE(after_a_clean_end_nothing_of_the_log_is_needed) {
  const machine m;
  auto s = m.start({});
  put(**s, "k", "1");
  *s = nullptr;
  *m.first = {};
  m.second->resize(10);
  s = m.start({});
  BOOST_REQUIRE(s);
  BOOST_TEST(get(**s, "k") == "1");
  put(**s, "k", "2");
  m.kill(*s);
  s = m.start({});
  BOOST_REQUIRE(s);
  BOOST_TEST(get(**s, "k") == "2");
}

/// The owner may find that the tree is not the one (an older copy) and go; the log of the right one
/// has to be there then.
BOOST_AUTO_TEST_CASE(a_start_without_a_commit_leaves_the_log_to_the_tree_that_it_belongs_to) {
  const directory d;
  const auto copy = d.path / "copy", journal = d.path / "journal";
  constexpr logged_options still{.background = false};
  { put(**open_logged_lmdb(journal, {}, still), "k", "old"); }
  std::filesystem::create_directory(copy);
  std::filesystem::copy(journal / "data.mdb", copy / "data.mdb");
  auto s = open_logged_lmdb(journal, {}, still);
  put(**s, "k", "new");
  std::filesystem::copy(journal / "data.mdb", copy / "newer.mdb");  // as a kill leaves it
  for (const char* name : log_file_names) std::filesystem::copy(journal / name, copy / name);
  *s = nullptr;

  BOOST_TEST(get(**open_logged_lmdb(copy, {}, still), "k") == "old");
  std::filesystem::rename(copy / "newer.mdb", copy / "data.mdb");
  BOOST_TEST(get(**open_logged_lmdb(copy, {}, still), "k") == "new");
  BOOST_TEST(get(**open_logged_lmdb(copy, {.read_only = true}), "k") == "new");

  std::filesystem::remove(copy / log_file_names[0]);
  const auto opened = open_logged_lmdb(copy, {}, still);
  BOOST_REQUIRE(!opened);
  BOOST_TEST(opened.error().code == "directory.refused");
  BOOST_TEST(opened.error().detail.starts_with(copy.string()));
  BOOST_TEST(!std::filesystem::exists(copy / log_file_names[0]));  // nothing was put in its place
  const auto looked_at = open_logged_lmdb(copy, {.read_only = true});
  BOOST_REQUIRE(looked_at);
  BOOST_TEST((*looked_at)->snapshot().error().code == "directory.refused");
}

BOOST_AUTO_TEST_CASE(a_crash_at_each_write_and_another_in_what_follows_lose_nothing) {
  int hits = 0;
  // Commits until one fails, at most `n`. What was there before an open commit may be there.
  const auto work = [](store& s, int n, std::mt19937& random, model& acknowledged, model& tried) {
    write_batch batch;
    for (; n > 0; --n) {
      draw(random, batch, tried);
      if (!s.commit(batch.writes())) return;
      acknowledged = tried;
    }
  };
  for (const auto trace :
       {power::trace::none, power::trace::beginning, power::trace::sectors, power::trace::all}) {
    bool hit = true;
    for (int first = 0; hit; ++first)
      for (int second = 0; hit && second < 10; ++second) {
        const machine m;
        std::mt19937 random(3);
        m.current->random.seed(static_cast<unsigned>(first * 10 + second));
        m.current->of_it = trace;
        m.current->writes_left = first;
        model acknowledged, tried;
        auto s = m.start(small);
        BOOST_REQUIRE(s);
        work(**s, 20, random, acknowledged, tried);
        *s = nullptr;  // a clean end, which the power may not last for
        hit = m.current->gone;
        m.back();
        m.current->writes_left = second;
        s = m.start(small);
        if (s) {  // what it shows now is so for good
          const auto found = all_of(**(*s)->snapshot(), tables_used);
          BOOST_TEST_REQUIRE((found == acknowledged || found == tried), first << ", " << second);
          acknowledged = tried = found;
          work(**s, 4, random, acknowledged, tried);
          m.kill(*s);
        }
        m.back();
        s = m.start(small);
        BOOST_TEST_REQUIRE(s.has_value(), first << ", " << second);
        const auto found = all_of(**(*s)->snapshot(), tables_used);
        BOOST_TEST_REQUIRE((found == acknowledged || found == tried), first << ", " << second);
        put(**s, "k", "goes on");
        BOOST_TEST(get(**s, "k") == "goes on");
        hits += hit ? 1 : 0;
      }
  }
  BOOST_TEST(hits > 1'000);
}

BOOST_AUTO_TEST_CASE(nor_does_a_crash_while_a_thread_brings_the_tree_up) {
  int hits = 0;
  for (unsigned seed = 1; seed <= 200; ++seed) {
    std::mt19937 random(seed);
    const machine m;
    model acknowledged, tried;
    write_batch batch;
    for (int life = 0; life < 3; ++life) {
      auto s = m.start(small, true);
      BOOST_REQUIRE(s);
      const auto found = all_of(**(*s)->snapshot(), tables_used);
      BOOST_TEST_REQUIRE((found == acknowledged || found == tried), "seed " << seed);
      acknowledged = tried = found;
      {
        const std::scoped_lock one(m.current->mutex);
        m.current->of_it = static_cast<power::trace>(random() % 4);
        m.current->writes_left = static_cast<int>(random() % 120);
      }
      for (int n = 0; n < 200; ++n) {
        draw(random, batch, tried);
        if (!(*s)->commit(batch.writes())) break;
        acknowledged = tried;
      }
      *s = nullptr;
      hits += m.current->gone ? 1 : 0;
      m.back();
    }
  }
  BOOST_TEST(hits > 300);
}

BOOST_AUTO_TEST_CASE(a_full_disk_ends_it_and_loses_nothing) {
  const directory d;
  std::signal(SIGXFSZ, SIG_IGN);  // so that the write fails
  rlimit unlimited{};
  BOOST_REQUIRE(::getrlimit(RLIMIT_FSIZE, &unlimited) == 0);
  const auto limit = [&](rlim_t to) {
    const rlimit wanted{to, unlimited.rlim_max};
    BOOST_REQUIRE(::setrlimit(RLIMIT_FSIZE, &wanted) == 0);
  };
  constexpr logged_options still{.background = false};
  auto s = open_logged_lmdb(d.path, {}, still);
  BOOST_REQUIRE(s);
  limit(1'200'000);
  std::size_t acknowledged = 0;
  write_batch batch;
  for (bool done = true; done && acknowledged < 1'000; acknowledged += done ? 1 : 0) {
    batch.clear();
    batch.put(0, view("k" + std::to_string(acknowledged)), bytes(10'000));
    done = (*s)->commit(batch.writes()).has_value();
  }
  BOOST_TEST(acknowledged > 50u);
  BOOST_TEST(acknowledged < 1'000u);
  BOOST_TEST(!(*s)->space());
  *s = nullptr;
  const auto too_early = open_logged_lmdb(d.path, {}, still);
  BOOST_REQUIRE(!too_early);  // the tree has no room for what the log has
  BOOST_TEST(too_early.error().code == "disk.failed");
  limit(unlimited.rlim_cur);
  s = open_logged_lmdb(d.path, {}, still);
  BOOST_REQUIRE(s);
  BOOST_TEST(all_of(**(*s)->snapshot(), 1).size() >= acknowledged);
}

BOOST_AUTO_TEST_CASE(the_log_of_the_first_build_that_had_one_is_taken_over) {
  const directory d;
  constexpr std::uint64_t salt = 77;
  {
    const auto tree = open_lmdb_store(d.path);
    bytes row(20);
    row[0] = salt;
    row[8] = 5;  // of six commits
    const auto crc = crc32c(bytes_view(row).first(16));
    std::memcpy(row.data() + 16, &crc, 4);
    write_batch batch;
    batch.put(log_table, view("log"), row);
    batch.put(0, view("k"), view("5"));
    BOOST_REQUIRE((*tree)->commit(batch.writes()));
    batch.clear();
    batch.put(0, view("k"), view("6"));
    const auto record = encode_commit(batch.writes(), 6, salt);
    BOOST_REQUIRE((*open_log_file(d.path / "log-1"))->write(0, *record));
  }
  const auto looked_at = open_logged_lmdb(d.path, {.read_only = true});
  BOOST_TEST((*looked_at)->snapshot().error().code == "directory.refused");
  for (int start = 0; start < 2; ++start) {
    auto s = open_logged_lmdb(d.path);
    BOOST_REQUIRE(s);
    BOOST_TEST(get(**s, "k") == "6");
    BOOST_TEST(!std::filesystem::exists(d.path / "log-1"));
  }
}

BOOST_AUTO_TEST_CASE(a_commit_larger_than_a_file_goes_to_the_tree_in_its_turn) {
  const machine m;
  write_batch batch;
  {
    auto s = m.start(small);
    for (const std::string& value :
         {std::string("before"), std::string(5'000, '7'), std::string("after")}) {
      batch.clear();
      batch.put(0, view("k"), view(value));
      batch.put(0, view("seen " + value.substr(0, 5)), view("x"));
      BOOST_REQUIRE((*s)->commit(batch.writes()));
    }
    BOOST_TEST(text(**(*(*s)->snapshot())->get(0, view("k"))) == "after");
  }
  auto s = m.start(small);
  BOOST_TEST(text(**(*(*s)->snapshot())->get(0, view("k"))) == "after");
  BOOST_TEST(all_of(**(*s)->snapshot(), 1).size() == 4u);
}

BOOST_AUTO_TEST_CASE(readers_of_this_and_of_another_process_see_whole_commits_while_it_writes) {
  const directory d;
  auto s = open_logged_lmdb(d.path, {}, {.settle_bytes = 20'000, .file_bytes_max = 60'000});
  BOOST_REQUIRE(s);
  std::atomic<bool> ends{false};
  std::atomic<std::uint64_t> committed{0};
  // What is wrong with what a reader sees, or nothing. Boost's checks are not for other threads.
  const auto read = [&](store& from, std::string& wrong) {
    std::uint64_t last = 0;
    for (int seen = 0; (!ends || seen < 10) && wrong.empty();) {
      const auto least = committed.load();
      auto snapshot = from.snapshot();
      if (!snapshot) {
        wrong = snapshot.error().detail;
        break;
      }
      const auto a = (*snapshot)->get(0, view("a")), b = (*snapshot)->get(1, view("b"));
      if (!a || !b || a->has_value() != b->has_value()) wrong = "a row is missing";
      if (!wrong.empty() || !a->has_value()) continue;
      const auto now = std::stoull(text(**a));
      if (text(**a) != text(**b)) wrong = text(**a) + " and " + text(**b) + " of one commit";
      if (now < std::max(last, least)) wrong = std::to_string(now) + " is older than what was seen";
      last = now;
      ++seen;
    }
  };
  std::string here, there;
  lmdb_options read_only;
  read_only.read_only = true;
  auto other = open_logged_lmdb(d.path, read_only);
  BOOST_REQUIRE(other);
  std::thread inside([&] { read(**s, here); }), outside([&] { read(**other, there); });
  write_batch batch;
  for (std::uint64_t i = 1; i <= 400; ++i) {
    batch.clear();
    batch.put(0, view("a"), view(std::to_string(i)));
    batch.put(0, view("filler" + std::to_string(i)), bytes(300));
    batch.put(1, view("b"), view(std::to_string(i)));
    BOOST_REQUIRE((*s)->commit(batch.writes()));
    committed = i;
  }
  ends = true;
  inside.join();
  outside.join();
  BOOST_TEST(here == "");
  BOOST_TEST(there == "");
  *s = nullptr;
  auto again = open_logged_lmdb(d.path);
  BOOST_REQUIRE(again);
  BOOST_TEST(text(**(*(*again)->snapshot())->get(1, view("b"))) == "400");
}
