// layer: cluster
// Compression changes the size of the journal's rows and nothing that a reader sees.
#define BOOST_TEST_MODULE journal_compression
#include <boost/test/unit_test.hpp>
#include <random>

#include "cluster/api/level_gate.hpp"
#include "cluster/journal/journal_rows.hpp"
#include "cluster/raft/payload_compression.hpp"
#include "cluster/storage/memory_store.hpp"

using namespace millrace;

namespace {

/// One group whose appended entries are numbered from 2.
struct leveled_journal {
  memory_store rows{std::make_shared<memory_disk>()};
  level_gate levels{2, [](level_number) { return result<void>(); }};
  journal writer{rows, {}, &levels};

  explicit leveled_journal(level_number level) {
    BOOST_REQUIRE(levels.learn(level));
    write_batch batch;
    BOOST_REQUIRE(writer.found(batch, "hamburg", 1, node_number{1}));
    BOOST_REQUIRE(rows.commit(batch.writes()));
  }
  const journal_group& metadata() const { return *writer.find("hamburg"); }
  /// Returns the stored row.
  bytes append(const bytes& content) {
    const auto index = metadata().last + 1;
    group_output output;
    output.append.push_back(
        {index, 1, entry_type::command, std::make_shared<const bytes>(content)});
    write_batch batch;
    BOOST_REQUIRE(writer.write(batch, 1, output, index));
    BOOST_REQUIRE(rows.commit(batch.writes()));
    const auto stored = rows.snapshot();
    const auto row = **(*stored)->get(journal_table::entries, journal_rows::entry_key(1, index));
    return {row.begin(), row.end()};
  }
  std::vector<journal_entry> entries(std::size_t bytes_max = SIZE_MAX) {
    auto found = read_journal(**rows.snapshot(), 1, 2, metadata().last, bytes_max);
    BOOST_REQUIRE(found);
    return *found;
  }
};

}  // namespace

BOOST_AUTO_TEST_CASE(rows_shrink_from_level_3_and_the_chain_stays_the_same) {
  const bytes content(10'000, 'a');
  leveled_journal plain(2), upgraded(2);
  BOOST_TEST(upgraded.append(content).size() == journal_head_bytes + content.size());
  BOOST_REQUIRE(upgraded.levels.learn(3));
  BOOST_TEST(upgraded.append(content).size() < 100u);
  plain.append(content);
  plain.append(content);
  BOOST_TEST((upgraded.entries().at(1).chain == plain.entries().at(1).chain));
  BOOST_TEST((*upgraded.entries().at(1).entry.payload == content));
  journal restarted(upgraded.rows);
  BOOST_REQUIRE(restarted.load());
  BOOST_REQUIRE(restarted.image(1));
}

BOOST_AUTO_TEST_CASE(payloads_of_any_size_and_entropy_are_read_back_and_never_grow) {
  std::mt19937 generator(1);
  for (const auto size : std::array<std::size_t, 5>{0, 255, 256, 8192, entry_bytes_max})
    for (const unsigned symbols : {2u, 256u}) {
      bytes content(size);
      for (auto& b : content) b = static_cast<std::uint8_t>(generator() % symbols);
      leveled_journal j(3);
      BOOST_TEST(j.append(content).size() <= journal_head_bytes + size);
      BOOST_TEST((*j.entries().at(0).entry.payload == content));
    }
}

BOOST_AUTO_TEST_CASE(a_read_limit_counts_uncompressed_bytes) {
  leveled_journal j(3);
  for (int i = 0; i < 5; ++i) j.append(bytes(10'000, 'a'));
  BOOST_TEST(j.entries(25'000).size() == 2u);
}

BOOST_AUTO_TEST_CASE(every_flipped_bit_of_a_compressed_row_is_found) {
  const auto intact = leveled_journal(3).append(bytes(10'000, 'a'));
  for (std::size_t bit = 0; bit < intact.size() * 8; ++bit) {
    auto row = intact;
    row[bit / 8] ^= static_cast<std::uint8_t>(1u << bit % 8);
    const auto parsed = journal_rows::parse_entry(journal_rows::entry_key(1, 2), row, true);
    BOOST_REQUIRE(!parsed);
    BOOST_TEST(parsed.error().code == "journal.damaged");
  }
}

BOOST_AUTO_TEST_CASE(truncated_and_oversized_frames_are_rejected) {
  const auto frame = compress_payload(bytes(10'000, 'a'));
  for (std::size_t size = 0; size < frame->size(); ++size)
    BOOST_TEST(!decompress_payload(bytes_view(*frame).first(size)));
  // RFC 8878: magic number, a single segment, and a content size of 4 bytes.
  BOOST_TEST(decompressed_size(bytes{0x28, 0xb5, 0x2f, 0xfd, 0xa0, 0, 0, 1, 0}).value() == 65'536u);
  BOOST_TEST(!decompressed_size(bytes{0x28, 0xb5, 0x2f, 0xfd, 0xa0, 0, 0, 0, 1}));
}
