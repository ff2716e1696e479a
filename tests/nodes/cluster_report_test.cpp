// layer: nodes
// What an operator sees of a cluster: replicas put together from what the nodes say, a table, and
// what is not well.
#define BOOST_TEST_MODULE cluster_report
#include <boost/test/unit_test.hpp>

#include "cluster/api/refused_member.hpp"
#include "nodes/cli/cluster_report.hpp"
#include "nodes/gateway/admin/cluster.hpp"

using namespace millrace;

namespace {

cluster_node_view saying(node_number n, const char* role, term_number term, journal_index commit,
                         journal_index applied) {
  cluster_node_view out;
  out.node.node = n;
  out.node.up = true;
  plant_status p;
  p.plant = "hamburg";
  p.role = role;
  p.term = term;
  p.commit = commit;
  p.applied = applied;
  out.replicas.push_back(std::move(p));
  return out;
}

json_value parsed(const std::string& text) { return *json_value::parse(text); }

}  // namespace

BOOST_AUTO_TEST_CASE(the_leader_of_the_newest_term_counts_and_the_others_lag) {
  cluster_view view;
  view.nodes = {saying(1, "leader", 4, 90, 90), saying(2, "leader", 5, 100, 100),
                saying(3, "follower", 5, 97, 95)};
  view.plants["hamburg"].voters = {1, 2, 3};
  const auto plants = gateway::plants_of(view);
  BOOST_REQUIRE(plants.size() == 1u);
  const auto& p = plants[0];
  BOOST_TEST(p.leader == 2u);
  BOOST_TEST(p.term == 5u);
  BOOST_TEST(p.commit == 100u);
  BOOST_REQUIRE(p.replicas.size() == 3u);
  BOOST_TEST(p.replicas[2].lag == 5u);
  BOOST_TEST(p.replicas[2].differs == 0u);
  view.nodes[1].replicas[0].members.push_back({3, "voter", 97, true, 64});  // its leader says so
  BOOST_TEST(gateway::plants_of(view)[0].replicas[2].differs == 64u);
}

BOOST_AUTO_TEST_CASE(without_a_leader_replicas_lag_behind_the_furthest_one) {
  cluster_view view;
  view.nodes = {saying(1, "follower", 4, 900, 900), saying(2, "candidate", 5, 905, 903),
                saying(3, "follower", 2, 15, 15)};
  const auto replicas = gateway::plants_of(view).at(0).replicas;
  BOOST_REQUIRE(replicas.size() == 3u);
  BOOST_TEST(replicas[0].lag == 5u);
  BOOST_TEST(replicas[1].lag == 2u);
  BOOST_TEST(replicas[2].lag == 890u);
}

BOOST_AUTO_TEST_CASE(a_plant_that_nobody_answers_for_has_no_leader) {
  cluster_view view;
  view.nodes = {saying(1, "follower", 4, 90, 90)};
  view.plants["munich"].voters = {2};
  const auto plants = gateway::plants_of(view);
  BOOST_REQUIRE(plants.size() == 2u);
  BOOST_TEST(plants[0].leader == 0u);
  BOOST_TEST(plants[1].plant == "munich");
  BOOST_TEST(plants[1].replicas.empty());
}

BOOST_AUTO_TEST_CASE(findings_say_what_is_not_well) {
  const auto well = parsed(
      R"({"nodes":[{"node":1,"up":true},{"node":2,"up":true},{"node":3,"up":true}],
          "plants":[{"plant":"hamburg","voters":[1,2,3],"leader":1,"replicas":[
            {"node":1,"applied":9,"lag":0,"chain_head":"aa"},
            {"node":2,"applied":9,"lag":0,"chain_head":"aa"}]}]})");
  BOOST_TEST(cli::cluster_findings(well).empty());
  const auto ill = parsed(
      R"({"nodes":[{"node":1,"up":true},{"node":2,"up":false},{"node":3,"up":true,"drained":true,"reason":"disk","refused":"Wiped."}],
          "plants":[{"plant":"hamburg","voters":[1,2,3],"leader":1,"replicas":[
            {"node":1,"applied":9,"lag":0,"chain_head":"aa"},
            {"node":3,"applied":9,"lag":20000,"differs":8,"chain_head":"bb"}]},
           {"plant":"munich","voters":[2],"replicas":[]}]})");
  const std::vector<std::string> expected{
      "node 2 is down: start it again (when it does not start, its log says why); it cannot be "
      "given up yet: munich has no leader that could remove it",
      "node 3 is refused: Wiped.",
      "node 3 is drained (disk): `millrace cluster resume 3` lets it take plants again",
      "hamburg: 1 of 3 voters work, it cannot commit before 1 of nodes 2,3 is back",
      "hamburg on node 3 is 20000 entries behind",
      "hamburg on node 3 has another state than most, seen at index 8: it gets the leader's; when "
      "it stays so, run `millrace journal verify --data DIR` there",
      "hamburg: replicas differ at index 9: stop one of them and run `millrace journal verify "
      "--data DIR` on "
      "both",
      "munich: 0 of 1 voters work, it cannot commit before node 2 is back: no other node has its "
      "log"};
  BOOST_TEST(cli::cluster_findings(ill) == expected, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(a_node_that_does_not_know_the_voters_says_so) {
  const auto findings = cli::cluster_findings(parsed(
      R"({"nodes":[{"node":1,"up":true}],
          "plants":[{"plant":"_system","voters":[],"replicas":[{"node":1,"applied":0}]}]})"));
  BOOST_REQUIRE(findings.size() == 1u);
  BOOST_TEST(findings[0].starts_with("_system: this node does not know the voters"));
}

BOOST_AUTO_TEST_CASE(a_cluster_that_has_grown_needs_more_than_one_node_that_knows_it) {
  const auto alone = cli::cluster_findings(parsed(
      R"({"nodes":[{"node":1,"up":true},{"node":2,"up":true},{"node":3,"up":true}],
          "plants":[{"plant":"_system","voters":[1],"leader":1,"replicas":[]}]})"));
  BOOST_REQUIRE(alone.size() == 1u);
  BOOST_TEST(alone[0].find("`millrace plant move _system --to 1,2,3 --reason 'more nodes'`") !=
                 std::string::npos,
             alone[0]);
}

BOOST_AUTO_TEST_CASE(a_plant_on_one_of_three_nodes_is_named_with_the_move_that_mends_it) {
  const auto with = [](const std::string& fourth, const std::string& plant) {
    return cli::cluster_findings(parsed(
        R"({"nodes":[{"node":1,"region":"us","up":true},{"node":2,"region":"us","up":true},
                     {"node":3,"region":"us","up":true},{"node":4,"region":"eu","up":true)" +
        fourth + R"(}],"plants":[{"plant":"hamburg","region":"eu","leader":4,"replicas":[],)" +
        plant + "}]}"));
  };
  const auto alone = with("", R"("voters":[4])");
  BOOST_REQUIRE(alone.size() == 1u);
  BOOST_TEST(alone[0] ==
             "hamburg is hosted by node 4 alone, and lost with it: `millrace plant move hamburg "
             "--to 1,2,4 --reason 'more nodes'` gives it three voters");
  BOOST_TEST(with("", R"("voters":[1,2,4])").empty());
  // A move keeps the standbys, and a voter that is drained for a while.
  BOOST_TEST(with(R"(,"drained":true)", R"("voters":[4],"standbys":[1])")
                 .back()
                 .find("--to 2,3,4 --standby 1 ") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(who_has_the_log_of_a_plant_that_moves_is_named) {
  cluster_view view;
  view.nodes = {saying(1, "follower", 4, 0, 0), saying(2, "follower", 4, 0, 0)};
  for (auto& n : view.nodes) n.replicas[0].members = {{4, "voter", 0, false, 0}};
  view.plants["hamburg"].voters = {1, 2, 3};
  BOOST_TEST(gateway::plants_of(view)[0].carried_by == (std::vector<node_number>{4}),
             boost::test_tools::per_element());
  const auto findings = cli::cluster_findings(parsed(
      R"({"nodes":[{"node":1,"up":true},{"node":2,"up":true},{"node":3,"up":true},{"node":4}],
          "plants":[{"plant":"hamburg","voters":[1,2,3],"carried_by":[4],"replicas":[],
            "move":{"next":"waits for a leader"}}]})"));
  BOOST_REQUIRE(findings.size() == 2u);
  BOOST_TEST(findings[1] ==
             "hamburg: 0 of 1 voters work, it cannot commit before node 4 is back: no other node "
             "has its log");
}

BOOST_AUTO_TEST_CASE(a_plant_is_not_redundant_while_it_gains_its_voters) {
  const auto findings = [](const std::string& carried_by, const std::string& third_term) {
    return cli::cluster_findings(parsed(
        R"({"nodes":[{"node":1,"up":true},{"node":2,"up":true},{"node":3,"up":true}],
            "plants":[{"plant":"hamburg","voters":[1,2,3],"leader":1,"term":3,"carried_by":)" +
        carried_by + R"(,"move":{"next":"node 3 catches up to become a voter"},
            "replicas":[{"node":1,"term":3},{"node":2,"term":3},{"node":3,"term":)" +
        third_term + "}]}]}"));
  };
  const std::vector<std::string> wait{
      "hamburg is not redundant until its move to nodes 1,2,3 has finished. Wait, and check again"};
  BOOST_TEST(findings("[1]", "3") == wait, boost::test_tools::per_element());
  BOOST_TEST(findings("[1,2,3]", "2") == wait, boost::test_tools::per_element());
  BOOST_TEST(findings("[1,2,3]", "3").empty());
}

BOOST_AUTO_TEST_CASE(a_lost_region_is_named_with_its_failover_and_then_who_carries_on) {
  const auto with = [](const std::string& plant) {
    return cli::cluster_findings(parsed(
        R"({"nodes":[{"node":1,"region":"east"},{"node":2,"region":"east"},
                     {"node":3,"region":"east"},{"node":4,"region":"west","up":true},
                     {"node":5,"region":"west","up":true}],
            "plants":[{"plant":"hamburg","voters":[1,2,3],"standbys":[5],)" +
        plant + R"("replicas":[{"node":5,"applied":9}]}]})"));
  };
  const auto lost = with("");
  BOOST_TEST(
      lost.front() ==
      "region east is down, and with it the majority of hamburg: start nodes 1,2,3 again. "
      "When the region is lost for good, `millrace region failover east --url URL_OF_NODE_4 "
      "--url URL_OF_NODE_5 --reason 'region lost' --dry-run` shows what the surviving nodes have; "
      "without --dry-run they take over");
  BOOST_TEST(lost[1].find("remove-node") == std::string::npos, lost[1]);
  const auto after = with(R"("leader":5,"carried_by":[5],)");
  BOOST_TEST(after.front().find("region") == std::string::npos, after.front());
  BOOST_TEST(after.back() ==
             "hamburg is hosted by node 5 alone since the failover: it gets nodes 1,2,3 back when "
             "they are all up; when they are gone for good, `millrace plant move hamburg --to 5 "
             "--standby 4 --reason 'a copy'` gives it a copy; it gets three voters once three "
             "nodes take plants: start, resume or add one");
}

BOOST_AUTO_TEST_CASE(a_node_that_hears_nobody_may_be_the_one_that_was_removed) {
  const auto findings = cli::cluster_findings(
      parsed(R"({"nodes":[{"node":1},{"node":2},{"node":7,"up":true,"self":true}],"plants":[
                 {"plant":"_system","voters":[1,2,7],"replicas":[]}]})"));
  BOOST_TEST(findings.front().find("it was removed while it was down") != std::string::npos);
  for (const auto& f : findings) BOOST_TEST(f.find("remove-node") == std::string::npos, f);
}

BOOST_AUTO_TEST_CASE(who_leads_says_who_is_refused) {
  cluster_view view;
  view.nodes = {saying(1, "leader", 4, 9, 9), saying(2, "follower", 4, 9, 9),
                saying(3, "follower", 4, 9, 9)};
  BOOST_TEST(refused_nodes(view).empty());
  view.nodes[0].replicas[0].members = {{1, "voter"}, {2, "voter"}, {3, role_replaced}};
  view.nodes[2].replicas[0].members = {{1, role_replaced}, {2, "voter"}, {3, "voter"}};
  const auto refused = refused_nodes(view);
  BOOST_TEST(refused.size() == 1u);
  BOOST_TEST(refused.contains(3));
  view.nodes[0].replicas.clear();  // nobody leads: who is right is not known
  BOOST_TEST(refused_nodes(view).contains(1));
}

BOOST_AUTO_TEST_CASE(a_finding_names_the_nodes_that_can_take_a_plant) {
  const auto with = [](const std::string& voters, const std::string& third) {
    return cli::cluster_findings(parsed(
        R"({"nodes":[{"node":1,"up":true},{"node":2,"up":true},{"node":3,"up":)" + third +
        R"(},{"node":4,"up":true,"drained":true},{"node":5,"up":true}],"plants":[{"plant":"hamburg",
            "voters":)" +
        voters + R"(,"leader":1,"replicas":[]}]})"));
  };
  BOOST_TEST(with("[1,2,3]", "false").back() ==
             "hamburg: no further voter may fail: bring node 3 back, or move the plant away from "
             "it with `millrace plant move hamburg --to 1,2,5 --reason 'node lost'`");
  BOOST_TEST(with("[1,2]", "true").back() ==
             "hamburg has only nodes 1,2, so that neither may fail: `millrace plant move hamburg "
             "--to 1,2,3 --reason 'more nodes'` gives it three voters");
  BOOST_TEST(with("[1,2,3]", "true").size() == 1u);  // only the drained node
}

BOOST_AUTO_TEST_CASE(the_table_names_a_plant_once_with_all_its_replicas) {
  const auto table = cli::cluster_table(parsed(
      R"({"nodes":[{"node":1,"region":"eu","up":true,"self":true,"leads":1,"replicas":1}],
          "plants":[{"plant":"hamburg","region":"eu","state":"serving","voters":[1,2],"leader":1,
            "term":3,"commit":10,"replicas":[{"node":1,"role":"leader","applied":10,"lag":0},
            {"node":2,"role":"follower","applied":8,"lag":2}]}]})"));
  BOOST_TEST(table.find("1     eu      up (this)") != std::string::npos, table);
  BOOST_TEST(table.find("hamburg") == table.rfind("hamburg"), table);
  BOOST_TEST(table.find("2 follower  8        2") != std::string::npos, table);
}
