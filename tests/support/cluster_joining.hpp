// Operators' commands, and a node that joins a cluster of processes by a token.
#pragma once

#include <cstdio>
#include <set>

#include "tests/support/cluster_processes.hpp"

namespace millrace::test {

/// Standard output of the program, which has to end well.
inline std::string millrace_says(const std::string& arguments) {
  const auto command = std::string(MILLRACE_PROGRAM) + ' ' + arguments;
  auto* out = ::popen(command.c_str(), "r");
  BOOST_REQUIRE(out != nullptr);
  std::string text;
  char part[4096];
  while (const auto n = std::fread(part, 1, sizeof part, out)) text.append(part, n);
  BOOST_REQUIRE_MESSAGE(::pclose(out) == 0, command << '\n' << text);
  return text;
}

/// A token from node `at`.
inline std::string invite(const cluster& c, std::size_t at) {
  auto token = millrace_says("cluster invite --url " + c.url(at));
  BOOST_REQUIRE(!token.empty());
  token.pop_back();
  return token;
}

/// All that a new node's configuration needs; `join`: the token, empty once it has joined.
inline void write_joining(const dev_node& n, const std::string& join) {
  const auto tcp = [](std::uint16_t port) {
    return "'tcp://127.0.0.1:" + std::to_string(port) + "'\n";
  };
  std::ofstream(n.config) << "[node]\ndata = 'data'\n[http]\naddress = '127.0.0.1:" << n.ports.http
                          << "'\n[client_port]\naddress = " << tcp(n.ports.client)
                          << "[cluster]\nregion = 'local'\nconsensus = " << tcp(n.ports.consensus)
                          << "bulk = " << tcp(n.ports.bulk)
                          << (join.empty() ? "" : "join = '" + join + "'\n");
}

/// The plant is carried by these and no others.
inline bool rests_on(const cluster& c, std::size_t at, const std::string& plant,
                     const std::set<std::string>& carriers) {
  const auto p = c.plant(at, plant);
  if (p.text("state") != "serving" || p.has("move")) return false;
  std::set<std::string> voters, replicas;
  for (const auto& v : p.find("voters")->items()) voters.insert(v.text());
  for (const auto& r : p.find("replicas")->items()) replicas.insert(r.text("node"));
  return voters == carriers && replicas == carriers;
}

}  // namespace millrace::test
