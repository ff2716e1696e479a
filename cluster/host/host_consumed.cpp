// Records that use something up: a message, a timer, a delivery; what operators ordered; and where
// a new generation begins, of this plant or of one that sends to it. Applied on every replica
// alike.
#include "cluster/host/host.hpp"
#include "schemas/fields.hpp"

namespace millrace {

void plant_host::apply_consumed(const engine::Record& r, const position& at) {
  const auto& c = *r.consumed();
  switch (r.source()) {
    case engine::Source::message: {
      const auto from = text(c.plant());
      if (from.empty() || from == options_.plant) {
        auto& in = own_stream(c.lane());
        in.finish(c.number());
        streams_.out(options_.plant, c.lane()).acknowledge(in.watermark(), 0);
      } else {
        streams_.finish({std::string(from), c.generation(), c.lane()}, c.number());
        if (leading_) watermarks_due_.insert({std::string(from), c.generation(), c.lane()});
      }
      return;
    }
    case engine::Source::timer:
      timers_.fire(text(r.actor()), text(c.timer()), time_of(c.due()));
      return;
    case engine::Source::delivery:
      end_filed(c.number(), r.delivery(), at);
      return;
    case engine::Source::host:
      if (text(r.code()) == stream_begins_code) {
        apply_begin({std::string(text(c.plant())), c.generation(), c.lane()}, c.number());
      } else if (c.plant() != nullptr) {
        auto& out = streams_.out(text(c.plant()), c.lane());
        out.acknowledge(c.number(), stream_history);
        acks_.erase({std::string(text(c.plant())), c.lane()});
      } else {
        apply_operator(r, at);
      }
      return;
    case engine::Source::client:
    case engine::Source::exception:
      return;
  }
}

void plant_host::apply_operator(const engine::Record& r, const position& at) {
  if (r.delivery() != nullptr) end_filed(r.delivery()->number(), r.delivery(), at);
  if (text(r.code()) == founded_code && r.consumed() != nullptr)
    apply_founding(r.consumed()->generation(), at);
  if (text(r.code()) != endpoint_pause_code || r.consumed() == nullptr) return;
  auto& window = pauses_[r.system()];
  const auto until = time_of(r.consumed()->due()), end = until.given() ? until : at.stamp;
  if (until.given() || r.consumed()->number() != 0)  // else it ends early, at the rate it had
    window.drain_per_s = static_cast<std::uint32_t>(r.consumed()->number());
  window = {end, std::string(text(r.detail())), window.drain_per_s};
  outbox_.pause(r.system(), end, window.reason, window.drain_per_s);
}

void plant_host::end_filed(std::uint64_t number, const engine::DeliveryDone* d,
                           const position& at) {
  const auto how = d != nullptr ? d->end() : engine::DeliveryEnd::acknowledged;
  if (how != engine::DeliveryEnd::acknowledged && how != engine::DeliveryEnd::discarded)
    outbox_.bring_back(number, fetcher());
  const auto edited = d != nullptr ? octets(d->body()) : bytes();
  outbox_.end(number, how, d != nullptr ? text(d->document()) : std::string_view(),
              d != nullptr ? text(d->detail()) : std::string_view(),
              edited.empty() ? nullptr : &edited, at.stamp, at.index);
  if (const auto it = discards_.find(number); it != discards_.end()) {
    auto cb = std::move(it->second);
    discards_.erase(it);
    cb({});
  }
}

/// What is filed from now on is of the new generation; what was filed before keeps its name.
void plant_host::apply_founding(std::uint32_t generation, const position& at) {
  if (generation <= generations_.last().generation) return;
  generations_.found({generation, at.index, outbox_.next_number()});
  outbox_.name_by(generations_);
  for (auto& [key, out] : streams_.outgoing())
    if (key.plant != options_.plant) out.found(generation);
}

/// Another plant's group was founded anew: its streams go on from what both generations have.
void plant_host::apply_begin(const stream_table::in_key& key, std::uint64_t common) {
  const auto lost = streams_.begin(key, common);
  begins_.erase(key);
  if (!leading_) return;
  watermarks_due_.insert(key);
  if (lost > 0)
    port_->alarm("stream.branched", std::to_string(lost) + " messages of " + key.plant +
                                        " were taken that its generation " +
                                        std::to_string(key.generation) + " does not have, lane " +
                                        EnumNameLane(key.lane) + " above " +
                                        std::to_string(common));
}

}  // namespace millrace
