// The registry of kinds: filled once at the start of the program, then read several times for each
// command.
#include "cluster/kind.hpp"

#include "cluster/base/check.hpp"

namespace millrace {

flatbuffers::FlatBufferBuilder& packing_room() {
  thread_local flatbuffers::FlatBufferBuilder builder(4096);
  builder.Clear();
  return builder;
}

void kind_registry::add(std::unique_ptr<kind> k) {
  const bool fresh = by_name_.insert(k->model().name, k.get()).second;
  check(fresh);
  kinds_.push_back(std::move(k));
}

const kind* kind_registry::find(std::string_view name) const {
  const auto* found = by_name_.find(name);
  return found == nullptr ? nullptr : *found;
}

}  // namespace millrace
