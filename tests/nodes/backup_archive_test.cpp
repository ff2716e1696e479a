// layer: nodes
// A backup as a file: read back as it was written, open or encrypted; whatever is changed, cut off,
// moved or read with another key is refused.
#define BOOST_TEST_MODULE backup_archive
#include "nodes/backup/archive.hpp"

#include <stdlib.h>
#include <sys/stat.h>

#include <boost/test/unit_test.hpp>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "nodes/backup/restore.hpp"

using namespace millrace;
using namespace millrace::backup;

namespace {

struct directory {
  directory() {
    std::string name = (std::filesystem::temp_directory_path() / "millrace-backup-XXXXXX").string();
    BOOST_REQUIRE(::mkdtemp(name.data()) != nullptr);
    path = name;
  }
  ~directory() { std::filesystem::remove_all(path); }
  [[nodiscard]] std::string file(const std::string& name) const { return (path / name).string(); }
  std::filesystem::path path;
};

std::string read_file(const std::string& name) {
  std::ifstream in(name, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

void write_file(const std::string& name, const std::string& text, ::mode_t mode = 0600) {
  std::ofstream(name, std::ios::binary) << text;
  BOOST_REQUIRE(::chmod(name.c_str(), mode) == 0);
}

/// A plant's file of more than one chunk.
bytes content_of(std::size_t size) {
  bytes out(size);
  for (std::size_t i = 0; i < size; ++i) out[i] = static_cast<std::uint8_t>(i * 31 + i / 251);
  return out;
}

backup_part part_for(const std::string& plant, const bytes& content) {
  sha256_stream hash;
  hash.add(content);
  backup_part p;
  p.plant = plant;
  p.generation = 3;
  p.checkpoint = 7;
  p.first = 5;
  p.last = 12;
  p.stamp = *timestamp::parse("2026-12-18T15:00:00Z");
  p.chain = "00ff";
  p.size = content.size();
  p.sha256 = to_hex(hash.end());
  return p;
}

const bytes large = content_of(2'500'000), small = content_of(10);

void write_archive(const std::string& name, const std::optional<master_key>& key) {
  auto out = archive_writer::create(name, key, *timestamp::parse("2026-12-18T15:01:00Z"));
  BOOST_REQUIRE(out);
  for (const auto* content : {&large, &small}) {
    BOOST_REQUIRE(out->begin(part_for(content == &large ? "hamburg" : "_system", *content)));
    BOOST_REQUIRE(out->write(*content));
  }
  BOOST_REQUIRE(out->finish());
}

}  // namespace

BOOST_AUTO_TEST_CASE(a_backup_comes_back_open_or_encrypted) {
  const directory there;
  master_key key{};
  key[5] = 9;
  for (const auto& with : {std::optional<master_key>(), std::optional(key)}) {
    const auto name = there.file(with ? "sealed" : "open");
    write_archive(name, with);
    struct stat status {};
    BOOST_REQUIRE(::stat(name.c_str(), &status) == 0);
    BOOST_TEST((status.st_mode & 0777) == 0600u);
    const bool readable = read_file(name).find("hamburg") != std::string::npos;
    BOOST_TEST(readable == !with.has_value());
    auto in = archive_reader::open(name, with);
    BOOST_REQUIRE(in);
    BOOST_TEST(in->taken() == "2026-12-18T15:01:00Z");
    for (const auto* content : {&large, &small}) {
      const auto part = in->next();
      BOOST_REQUIRE(part);
      BOOST_TEST((**part == part_for(content == &large ? "hamburg" : "_system", *content)));
      bytes whole;
      for (auto piece = in->read(); !piece->empty(); piece = in->read())
        whole.insert(whole.end(), piece->begin(), piece->end());
      BOOST_TEST((whole == *content));
    }
    BOOST_TEST(!in->next()->has_value());
    BOOST_TEST(!sealed_writer::create(name, with).has_value());  // nothing is overwritten
  }
}

BOOST_AUTO_TEST_CASE(what_was_changed_cut_off_or_continued_is_refused) {
  const directory there;
  master_key key{};
  for (const auto& with : {std::optional<master_key>(), std::optional(key)}) {
    const auto name = there.file("backup");
    std::filesystem::remove(name);
    write_archive(name, with);
    const auto whole = read_file(name);
    BOOST_TEST(look_through(name, with)->size() == 2u);
    const auto refused = [&](const std::string& text) {
      write_file(name, text);
      const auto seen = look_through(name, with);
      return !seen && (seen.error().code == "backup.damaged" || seen.error().code == "backup.key");
    };
    for (std::size_t at = 0; at < whole.size(); at += 99'991) {
      auto other = whole;
      other[at] = static_cast<char>(other[at] ^ 4);
      BOOST_TEST(refused(other), "a bit of byte " << at);
      BOOST_TEST(refused(whole.substr(0, at)), "cut at " << at);
    }
    BOOST_TEST(refused(whole + "x"));
    // The two chunks of the same size change places.
    constexpr std::size_t head = 18 + 1 + 16, chunk = 4 + 1024 * 1024 + 16;
    BOOST_TEST(refused(whole.substr(0, head) + whole.substr(head + chunk, chunk) +
                       whole.substr(head, chunk) + whole.substr(head + 2 * chunk)));
  }
}

BOOST_AUTO_TEST_CASE(keys_are_for_their_owner_and_their_backup_only) {
  const directory there;
  const auto file = there.file("key");
  write_file(file, std::string(63, 'a') + "\n");
  BOOST_TEST(read_master_key(file).error().code == "backup.key");
  write_file(file, "# of the works\n" + std::string(64, 'a') + "\n", 0640);
  BOOST_TEST(read_master_key(file).error().detail.find("chmod 600") != std::string::npos);
  write_file(file, "# of the works\n" + std::string(64, 'a') + "\n");
  const auto key = read_master_key(file);
  BOOST_REQUIRE(key);
  BOOST_TEST((*key)[31] == 0xaau);
  write_archive(there.file("sealed"), *key);
  master_key other{};
  BOOST_TEST(look_through(there.file("sealed"), other).error().code == "backup.key");
  BOOST_TEST(look_through(there.file("sealed"), std::nullopt).error().detail.find("name its key") !=
             std::string::npos);
  write_archive(there.file("open"), std::nullopt);
  BOOST_TEST(look_through(there.file("open"), *key).error().code == "backup.key");
  BOOST_TEST(look_through(there.file("none"), *key).error().code == "file.unreadable");
}

BOOST_AUTO_TEST_CASE(a_directory_that_holds_something_is_left_alone) {
  const directory there;
  write_archive(there.file("backup"), std::nullopt);
  std::filesystem::create_directory(there.path / "data");
  write_file(there.file("data/letter"), "dear reader");
  restore_wish wish;
  wish.file = there.file("backup");
  wish.data = there.path / "data";
  wish.cluster = "works";
  wish.node = "node-1";
  wish.generation = 4;
  BOOST_TEST(restore(wish).error().code == "directory.refused");
  wish.data = there.path / "other";
  BOOST_TEST(!restore(wish));  // its plants are none
  BOOST_TEST(!std::filesystem::exists(there.path / "other"));
  BOOST_TEST(!std::filesystem::exists(there.path / "other.restoring"));
}
