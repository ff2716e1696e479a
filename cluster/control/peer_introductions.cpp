// A response is only stored on the link's thread, because changing the peers waits for that thread.
#include "cluster/control/peer_introductions.hpp"

#include <algorithm>
#include <utility>

#include "cluster/base/row.hpp"

namespace millrace {

void peer_introductions::receive(node_number from, bytes_view frame) {
  const std::scoped_lock lock(mutex_);
  if (!frame.empty())
    received_.assign(frame.begin(), frame.end());
  else if (!offered_.empty())
    local_.bulk().send(from, bulk_tag::introductions, offered_);
}

void peer_introductions::offer(const std::vector<peer_entry>& nodes) {
  row_writer out;
  for (const auto& n : nodes) out.u64(n.node).text(n.keys.front()).text(n.consensus).text(n.bulk);
  const std::scoped_lock lock(mutex_);
  offered_ = out.seal();
  received_.clear();
}

void peer_introductions::ask(const std::set<node_number>& removed) {
  bytes response;
  {
    const std::scoped_lock lock(mutex_);
    offered_.clear();
    response.swap(received_);
  }
  const auto known = local_.peers();
  for (const auto& p : known)
    if (p.up) local_.bulk().send(p.node, bulk_tag::introductions, {});
  auto row = row_reader::open(response, "a list of nodes");
  std::vector<peer_entry> unknown;
  while (row && !row->at_end()) {
    peer_entry one;
    one.node = row->u64();
    one.keys.emplace_back(row->text());
    one.consensus = row->text();
    one.bulk = row->text();
    if (!row->ok()) return;
    if (one.node != local_.self() && std::ranges::count(known, one.node, &peer_status::node) == 0)
      unknown.push_back(std::move(one));
  }
  if (!unknown.empty()) local_.know_peers(unknown, removed);
}

}  // namespace millrace
