// layer: cluster
// One plant in a backup: made while its log goes on, founded anew from the file, led by who belongs
// to it, and refused when it is not whole.
#define BOOST_TEST_MODULE backup_part
#include "cluster/snapshot/backup_part.hpp"

#include <boost/test/unit_test.hpp>

#include "cluster/journal/entry.hpp"
#include "cluster/journal/generations.hpp"
#include "cluster/journal/journal_verify.hpp"
#include "tests/support/snapshot_harness.hpp"

using namespace millrace;
using namespace millrace::test;

namespace {

/// A plant whose log has commands, made into a file up to its end.
struct backed_up {
  explicit backed_up(journal_index needed_from = 10) : from(20) {
    auto maker = backup_part_maker::begin(from.source(), *files, "part", needed_from);
    BOOST_REQUIRE_MESSAGE(maker, (maker ? "" : maker.error().detail));
    while (!*(*maker)->step(1000)) {
    }
    from.log.core.propose(from.group, entry_of("after the state was written"));
    (void)from.log.turn();
    auto made = (*maker)->end(from.log.core.status(from.group)->last);
    BOOST_REQUIRE_MESSAGE(made, (made ? "" : made.error().detail));
    part = *made;
  }
  std::shared_ptr<memory_files> platter = std::make_shared<memory_files>();
  std::unique_ptr<file_area> files = open_memory_files(platter);
  maker_node from;
  backup_part part;
};

struct empty_node {
  std::shared_ptr<memory_disk> journal_disk = std::make_shared<memory_disk>();
  std::shared_ptr<memory_disk> state_disk = std::make_shared<memory_disk>();
  memory_store state{state_disk}, journal_store{journal_disk};
};

founding anew(std::uint32_t generation) {
  founding how;
  how.generation = generation;
  how.by = "operator";
  how.statement = "restored";
  return how;
}

}  // namespace

BOOST_AUTO_TEST_CASE(a_plant_is_founded_anew_with_all_that_its_journal_had) {
  backed_up b;
  BOOST_TEST(b.part.checkpoint == 20u);
  BOOST_TEST(b.part.first == 10u);
  BOOST_TEST(b.part.last == b.from.log.core.status(b.from.group)->last);
  BOOST_TEST(b.part.size == *b.files->size("part"));
  empty_node to;
  const auto founded = found_from(b.part, *b.files, "part", to.state, to.journal_store, 1, anew(7));
  BOOST_REQUIRE_MESSAGE(founded, (founded ? "" : founded.error().detail));
  BOOST_TEST(founded->here);
  BOOST_TEST((rows_of(to.state, "hamburg") == rows_of(b.from.state, "hamburg")));

  process again(to.journal_disk);
  const auto* g = again.core.log().find("hamburg");
  BOOST_REQUIRE(g != nullptr);
  BOOST_TEST(g->generation == 7u);
  BOOST_TEST(g->last == b.part.last + 2);
  BOOST_TEST(to_hex(*again.core.log().chain_at(g->number, b.part.last)) == b.part.chain);
  const auto group = again.open("hamburg", 20);
  const auto status = *again.core.status(group);
  BOOST_TEST((status.role == group_role::leader));
  BOOST_TEST(status.delivered == b.part.last + 2);
  again.core.propose(group, entry_of("in the new generation"));
  BOOST_REQUIRE(again.turn());
  auto snapshot = again.store.snapshot();
  const auto tail = read_journal(**snapshot, group, b.part.last + 2, b.part.last + 2, 0);
  BOOST_REQUIRE(tail);
  const auto record = *entry_view::verify(*tail->front().entry.payload)->begin();
  BOOST_TEST(record->code()->string_view() == founded_code);
  BOOST_TEST(record->consumed()->generation() == 7u);
  BOOST_TEST(record->detail()->string_view() == "restored");
}

BOOST_AUTO_TEST_CASE(all_members_found_it_alike_and_others_get_no_data) {
  backed_up b;
  auto how = anew(2);
  how.members = membership::of_voters(std::vector<node_number>{1, 2, 3});
  std::string chain;
  for (const node_number self : {1, 2, 3}) {
    empty_node to;
    const auto founded =
        found_from(b.part, *b.files, "part", to.state, to.journal_store, self, how);
    BOOST_REQUIRE(founded);
    BOOST_TEST(founded->here);
    journal log(to.journal_store);
    BOOST_REQUIRE(log.load());
    const auto head = to_hex(log.find("hamburg")->head);
    if (chain.empty()) chain = head;
    BOOST_TEST(head == chain);
  }
  empty_node other;
  const auto founded =
      found_from(b.part, *b.files, "part", other.state, other.journal_store, 4, how);
  BOOST_REQUIRE(founded);
  BOOST_TEST(!founded->here);
  BOOST_TEST(rows_of(other.state, "hamburg").empty());
  journal log(other.journal_store);
  BOOST_REQUIRE(log.load());
  BOOST_REQUIRE(log.find("hamburg") != nullptr);
  BOOST_TEST(log.find("hamburg")->closed);
  BOOST_TEST(log.find("hamburg")->last == 0u);
}

BOOST_AUTO_TEST_CASE(a_founder_that_was_restored_without_its_plant_joins_it_with_an_empty_log) {
  backed_up b;
  auto how = anew(2);
  how.members = membership::of_voters(std::vector<node_number>{2, 3, 4});
  empty_node to;
  BOOST_REQUIRE(found_from(b.part, *b.files, "part", to.state, to.journal_store, 1, how));

  process founder(to.journal_disk);
  const auto group =
      founder.core.open_group("hamburg", 0, std::make_shared<recorder>(), founder.now,
                              membership::of_voters(std::vector<node_number>{1}));
  BOOST_REQUIRE(group);
  founder.now += 60'000;
  (void)founder.turn();
  BOOST_TEST((founder.core.status(*group)->role == group_role::follower));
  BOOST_TEST(founder.core.status(*group)->last == 0u);
}

BOOST_AUTO_TEST_CASE(an_idle_plant_whose_journal_ends_with_its_checkpoint_is_one_too) {
  maker_node from(20);
  BOOST_REQUIRE(from.log.core.checkpointed(from.group, 25, from.log.now));
  (void)from.log.turn();
  fill_state(from.state, "hamburg", 25, 10);
  while (*from.log.core.retain_from(from.group, 26)) {
  }
  auto files = open_memory_files(std::make_shared<memory_files>());
  auto maker = backup_part_maker::begin(from.source(), *files, "part", 26);
  BOOST_REQUIRE(maker);
  while (!*(*maker)->step(1 << 20)) {
  }
  const auto part = (*maker)->end(25);
  BOOST_REQUIRE(part);
  empty_node to;
  BOOST_REQUIRE(found_from(*part, *files, "part", to.state, to.journal_store, 1, anew(2)));
  process again(to.journal_disk);
  BOOST_TEST((again.core.status(again.open("hamburg", 25))->role == group_role::leader));
}

BOOST_AUTO_TEST_CASE(an_old_generation_and_a_file_that_is_not_whole_are_refused) {
  backed_up b;
  empty_node to;
  const auto old = found_from(b.part, *b.files, "part", to.state, to.journal_store, 1, anew(1));
  BOOST_REQUIRE(!old);
  BOOST_TEST(old.error().code == "config.invalid");
  auto& content = b.platter->all["part"].content;
  const auto whole = content;
  for (const std::size_t cut : {std::size_t{1}, std::size_t{60}, whole.size() / 2}) {
    content.assign(whole.begin(), whole.end() - static_cast<long>(cut));
    empty_node other;
    BOOST_TEST(!found_from(b.part, *b.files, "part", other.state, other.journal_store, 1, anew(2)));
  }
  content = whole;
  auto part = b.part;
  part.chain[0] = part.chain[0] == '0' ? '1' : '0';
  empty_node last;
  const auto other = found_from(part, *b.files, "part", last.state, last.journal_store, 1, anew(2));
  BOOST_REQUIRE(!other);
  BOOST_TEST(other.error().code == "journal.damaged");
}
