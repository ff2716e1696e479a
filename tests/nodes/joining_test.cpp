// layer: nodes
// How a node comes to know who it is: the token's text and its signature, what the directory keeps,
// and which of configuration, directory and token counts.
#define BOOST_TEST_MODULE joining
#include <boost/test/unit_test.hpp>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "cluster/base/directory_lock.hpp"
#include "cluster/transport/curve_key.hpp"
#include "nodes/joining/join_token.hpp"
#include "nodes/joining/joined_node.hpp"

using namespace millrace;
using namespace millrace::joining;

namespace {

struct scratch {
  scratch() {
    std::string pattern =
        (std::filesystem::temp_directory_path() / "millrace-join-XXXXXX").string();
    BOOST_REQUIRE(::mkdtemp(pattern.data()) != nullptr);
    path = pattern;
  }
  ~scratch() {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }
  std::filesystem::path path;
};

join_token token() {
  join_token t;
  t.cluster = "works";
  t.node = 4;
  t.secret = make_secret();
  t.urls = {"https://a.example:8480"};
  t.peers = {{1, {}, "tcp://10.1.0.1:8490", "tcp://10.1.0.1:8491", {make_curve_key().public_key}}};
  return t;
}

node_config settings(const scratch& at) {
  node_config c;
  c.data = (at.path / "data").string();
  c.cluster.given = true;
  c.cluster.consensus = "tcp://10.1.0.4:8490";
  c.cluster.bulk = "tcp://10.1.0.4:8491";
  return c;
}

joined_node fourth() {
  joined_node n;
  n.admitted = true;
  n.cluster = "works";
  n.node = 4;
  n.invitation = "a1";
  n.secret_key = make_curve_key().secret_key;
  n.peers = token().peers;
  return n;
}

std::string code_of(const result<void>& r) { return r ? "" : r.error().code; }

}  // namespace

BOOST_AUTO_TEST_CASE(a_token_says_the_same_when_it_is_read) {
  const auto t = token();
  const auto text = to_text(t);
  const auto read = parse_token(text);
  BOOST_REQUIRE(read);
  BOOST_TEST(read->cluster == "works");
  BOOST_TEST(read->node == 4u);
  BOOST_TEST(read->secret == t.secret);
  BOOST_TEST(read->urls == t.urls, boost::test_tools::per_element());
  BOOST_CHECK(read->peers == t.peers);
  for (const auto& wrong : {text.substr(0, text.size() - 4), text.substr(1), std::string("dev-ops"),
                            std::string("millrace1-")})
    BOOST_TEST(!parse_token(wrong), wrong);
}

BOOST_AUTO_TEST_CASE(what_was_signed_with_a_token_cannot_be_changed) {
  const auto secret = make_secret();
  join_request r{"works", 4, "eu", "tcp://a:1", "tcp://a:2", "key"};
  const auto signature = sign(r, secret);
  const auto invitation = invitation_of(secret);
  BOOST_TEST(invitation.size() == 64u);
  BOOST_TEST(is_signed(r, invitation, signature));
  BOOST_TEST(!is_signed(r, invitation_of(make_secret()), signature));
  BOOST_TEST(!is_signed(r, invitation, sign(r, make_secret())));
  r.public_key = "another";
  BOOST_TEST(!is_signed(r, invitation, signature));
  BOOST_TEST(!is_signed(r, "", ""));
}

BOOST_AUTO_TEST_CASE(a_node_that_has_joined_needs_no_token) {
  const scratch at;
  const auto n = fourth();
  auto c = settings(at);
  BOOST_REQUIRE(write_joined(c.data, n));
  const auto mode = std::filesystem::status(at.path / "data" / joined_file).permissions();
  BOOST_CHECK((mode & std::filesystem::perms::others_all) == std::filesystem::perms::none);
  BOOST_REQUIRE(enter_cluster(c));
  BOOST_TEST(c.cluster.node == 4u);
  BOOST_TEST(c.cluster.name == "works");
  BOOST_TEST(c.cluster.secret_key == n.secret_key);
  BOOST_TEST(c.cluster.founders.empty());
  BOOST_TEST(c.cluster.joined);

  auto later = n.peers;
  later[0].consensus = "tcp://10.1.0.9:8490";
  peers_on_disk(c).tick(later);
  auto again = settings(at);
  BOOST_REQUIRE(enter_cluster(again));
  BOOST_CHECK(again.cluster.peers == later);
}

BOOST_AUTO_TEST_CASE(a_directory_is_taken_for_nobody_else) {
  const scratch at;
  auto n = fourth();
  n.instead_of = 2;
  BOOST_REQUIRE(write_joined(settings(at).data, n));
  auto c = settings(at);
  c.cluster.node = 3;
  BOOST_TEST(code_of(enter_cluster(c)) == "directory.refused");
  c = settings(at);
  c.cluster.name = "other";
  BOOST_TEST(code_of(enter_cluster(c)) == "directory.refused");
  c = settings(at);
  c.cluster.join = to_text(token());  // of another invitation
  BOOST_TEST(code_of(enter_cluster(c)) == "directory.refused");
  c = settings(at);
  c.cluster.node = 2;  // its file is still of the node that was lost
  BOOST_TEST(code_of(enter_cluster(c)) == "");
  BOOST_TEST(c.cluster.node == 4u);
  std::ofstream(at.path / "data" / joined_file, std::ios::trunc) << "{";
  BOOST_TEST(code_of(enter_cluster(c)) == "directory.refused");
}

BOOST_AUTO_TEST_CASE(a_token_is_for_a_new_node_of_its_cluster) {
  const scratch at;
  auto c = settings(at);
  BOOST_TEST(code_of(enter_cluster(c)) == "config.invalid");  // neither number nor token
  c.cluster.join = "not a token";
  BOOST_TEST(code_of(enter_cluster(c)) == "config.invalid");
  c.cluster.join = to_text(token());
  c.cluster.name = "other";
  BOOST_TEST(code_of(enter_cluster(c)) == "config.invalid");
  c.cluster.name.clear();
  std::filesystem::create_directories(c.data + "/journal");
  BOOST_TEST(code_of(enter_cluster(c)) == "directory.refused");  // it holds data
  std::filesystem::remove(c.data + "/journal");
  {
    const auto another = directory_lock::acquire(c.data, "lock");  // joins there as well
    BOOST_REQUIRE(another);
    BOOST_TEST(code_of(enter_cluster(c)) == "directory.refused");
  }
  BOOST_TEST(!std::filesystem::exists(std::filesystem::path(c.data) / joined_file));
  node_config by_hand = settings(at);
  by_hand.cluster.node = 1;
  BOOST_TEST(code_of(enter_cluster(by_hand)) == "");
  BOOST_TEST(!by_hand.cluster.joined);
}
