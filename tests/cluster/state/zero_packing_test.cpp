// layer: cluster
// The stored form of packed child rows.
#define BOOST_TEST_MODULE zero_packing
#include "cluster/state/zero_packing.hpp"

#include <boost/test/unit_test.hpp>
#include <random>

#include "cluster/state/state_digest.hpp"

using namespace millrace;

namespace {

bytes packed_form(const bytes& plain) {
  bytes out{1, 2, 3};
  pack_zeros(plain, out);
  return out;
}

}  // namespace

BOOST_AUTO_TEST_CASE(the_format_is_as_documented) {
  const bytes plain{8, 0, 0, 0, 3, 0, 0x80, 0, 0, 0, 0, 0, 0, 0,
                    0, 0, 1, 2, 3, 4, 5,    6, 7, 8, 0, 9, 0};
  const bytes expected{3, 0x51, 8, 3, 0x80, 0, 0xFF, 0, 1, 2, 3, 4, 5, 6, 7, 8, 0x02, 9};
  BOOST_TEST(packed_form(plain) == expected);
  BOOST_TEST(unpack_zeros(expected).value() == plain);
}

BOOST_AUTO_TEST_CASE(every_length_and_share_of_zeros_comes_back) {
  std::mt19937 generator(1);
  for (const unsigned zero_percent : {0, 5, 50, 100})
    for (std::size_t size = 0; size < 5'000; size += size < 70 ? 1 : 409) {
      bytes plain(size);
      for (auto& b : plain)
        if (generator() % 100 >= zero_percent) b = static_cast<std::uint8_t>(1 + generator() % 255);
      BOOST_REQUIRE(unpack_zeros(packed_form(plain)) == plain);
    }
}

BOOST_AUTO_TEST_CASE(malformed_input_is_refused) {
  for (const auto& bad :
       std::vector<bytes>{{}, {8, 0}, {3}, {0, 0x03, 1}, {0, 0xFF}, {0, 0xFF, 0, 1}})
    BOOST_TEST(!unpack_zeros(bad));
}

BOOST_AUTO_TEST_CASE(every_flipped_bit_of_a_packed_row_is_noticed) {
  bytes row(64);
  row[10] = 7;
  write_batch batch;
  put_packed_child(batch, "key", std::make_shared<const bytes>(row));
  const auto stored = batch.writes().front().head;
  bytes value(stored.begin(), stored.end());
  BOOST_REQUIRE(value.size() < row.size());
  BOOST_TEST(bool(check_state_row(state_table::children, {}, value)));
  BOOST_TEST(!check_state_row(state_table::actors, {}, value));
  for (std::size_t bit = 0; bit < 8 * value.size(); ++bit) {
    auto flipped = value;
    flipped[bit / 8] ^= static_cast<std::uint8_t>(1 << bit % 8);
    BOOST_TEST(!check_state_row(state_table::children, {}, flipped));
  }
}
