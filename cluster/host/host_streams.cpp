// What other plants say to this one: messages and watermarks, and that their group was founded
// anew. For a backup a plant stops listening for a moment, so that a cut through all plants is one
// in which nobody has heard what was not said.
#include <algorithm>

#include "cluster/host/host.hpp"

namespace millrace {

namespace {
constexpr std::size_t postponed_max = 1'024;  // frames; beyond, their senders say them again
constexpr std::int64_t superseded_said_us = 60'000'000;
}  // namespace

void plant_host::on_messages(const message_frame& frame, timestamp now) {
  if (!leading_ || postpone(frame, now)) return;
  const stream_table::in_key key{frame.from_plant, frame.generation, frame.lane};
  const auto heard = heard_of_.find(frame.from_plant);
  if (frame.generation < tables_.streams().newest(frame.from_plant) ||
      (heard != heard_of_.end() && frame.generation < heard->second)) {
    if (now.micros() < superseded_said_.micros() + superseded_said_us) return;
    superseded_said_ = now;
    port_->alarm("stream.superseded",
                 frame.from_plant + " speaks in generation " + std::to_string(frame.generation) +
                     ", but was re-created in a new generation: its messages are ignored");
    return;
  }
  if (const auto common = tables_.streams().in_common(key, frame.foundings)) {
    if (begins_.insert(key).second) begin_stream(key, *common);
    return end_turn(now);  // it says the same again
  }
  auto& in = tables_.streams().in(frame.from_plant, frame.generation, frame.lane);
  auto number = frame.first;
  for (const auto& m : frame.messages) {
    if (in.receive(number))
      dispatch_message(frame.from_plant, frame.generation, frame.lane, {number, m});
    ++number;
  }
  watermarks_due_.insert(key);
  end_turn(now);
}

void plant_host::heard_of(const std::string& plant, std::uint32_t generation) {
  auto& latest = heard_of_[plant];
  latest = std::max(latest, generation);
}

void plant_host::begin_stream(const stream_table::in_key& key, std::uint64_t common) {
  engine::RecordT r;
  r.source = engine::Source::host;
  r.code = stream_begins_code;
  r.consumed = std::make_unique<engine::ConsumedT>();
  r.consumed->plant = key.plant;
  r.consumed->generation = key.generation;
  r.consumed->lane = key.lane;
  r.consumed->number = common;
  host_record(std::move(r));
}

void plant_host::on_watermark(const watermark_frame& frame, timestamp now) {
  if (!leading_ || frame.generation != generation() || postpone(frame, now)) return;
  auto& out = tables_.streams().out(frame.from_plant, frame.lane);
  if (frame.watermark < out.acked()) {
    if (!out.rewind(frame.watermark))
      port_->alarm("stream.behind", frame.from_plant + " stands at " +
                                        std::to_string(frame.watermark) +
                                        ", below what is still kept for it");
  } else if (frame.watermark <= out.journaled()) {
    if (frame.watermark > out.acked()) tables_.streams().moved(out, now.micros());
    out.advance(frame.watermark);
  } else {
    auto& proposed = acks_[{frame.from_plant, frame.lane}];
    if (frame.watermark > proposed) {
      proposed = frame.watermark;
      tables_.streams().moved(out, now.micros());
      engine::RecordT r;
      r.source = engine::Source::host;
      r.consumed = std::make_unique<engine::ConsumedT>();
      r.consumed->plant = frame.from_plant;
      r.consumed->generation = frame.generation;
      r.consumed->lane = frame.lane;
      r.consumed->number = frame.watermark;
      host_record(std::move(r));
    }
  }
  end_turn(now);
}

// ---- a cut through all plants ----

bool plant_host::hold_streams(std::uint64_t token, std::int64_t us, timestamp now) {
  if (!leading_) return false;
  held_under_ = token;
  streams_held_until_ = timestamp::from_micros(now.micros() + us);
  return true;
}

journal_index plant_host::cut_here(std::uint64_t token, timestamp now) {
  if (!leading_ || held_under_ != token || now >= streams_held_until_) return 0;
  const auto here = tables_.applied();
  listen_again(now);
  return here;
}

void plant_host::listen_again(timestamp now) {
  held_under_ = 0;
  for (const auto& frame : std::exchange(postponed_, {}))
    if (const auto* messages = std::get_if<message_frame>(&frame))
      on_messages(*messages, now);
    else
      on_watermark(std::get<watermark_frame>(frame), now);
}

/// True while the plant does not listen: the frame is looked at afterwards.
bool plant_host::postpone(const std::variant<message_frame, watermark_frame>& frame,
                          timestamp now) {
  if (held_under_ != 0 && now >= streams_held_until_) listen_again(now);
  if (held_under_ == 0) return false;
  if (postponed_.size() < postponed_max) postponed_.push_back(frame);
  return true;
}

void plant_host::message_consumed(const stream_table::in_key& key) {
  if (leading_) watermarks_due_.insert(key);
}

void plant_host::stream_acknowledged(const stream_table::out_key& key) { acks_.erase(key); }

void plant_host::stream_continued(const stream_table::in_key& key, std::uint64_t common,
                                  std::uint64_t lost) {
  begins_.erase(key);
  if (!leading_) return;
  watermarks_due_.insert(key);
  if (lost > 0)
    port_->alarm("stream.branched", std::to_string(lost) + " messages of " + key.plant +
                                        " were received that its generation " +
                                        std::to_string(key.generation) + " lacks, priority class " +
                                        EnumNameLane(key.lane) + " above " +
                                        std::to_string(common));
}

}  // namespace millrace
