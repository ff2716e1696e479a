// docs/connectors/mqtt.md lists the members of a record.
#include "nodes/adapters/kit/machines/metric_changes.hpp"

#include <algorithm>
#include <set>

#include "cluster/base/sha256.hpp"
#include "nodes/adapters/kit/machines/counter.hpp"

namespace millrace::connectors::machines {
namespace {

json_value member_or_null(const json_value& object, std::string_view name) {
  return object.has(name) ? *object.find(name) : json_value();
}

void set_unless_empty(json_value& to, std::string_view name, const json_value& object) {
  auto members = object.members();
  std::erase_if(members, [](const auto& one) { return one.value.is_null(); });
  if (!members.empty()) to.set(name, std::move(members));
}

json_value identified(json_value record, std::string_view occurrence = {}) {
  std::string identity;
  const auto* time =
      record.has("stated_at") ? "stated_at" : "at";  // the same when it is read again
  for (const auto* name : {"event", "node", "device", "metric", time, "value", "previous"})
    identity += record.text(name) + '\n';
  identity += record.text("detail");
  identity += occurrence;
  record.set("id", sha256_hex(identity).substr(0, 24));
  return record;
}

std::optional<decimal> total_in(const json_value& value) {
  const auto total = decimal::parse(value.text());
  return total && !total->is_negative() ? std::optional(*total) : std::nullopt;
}

/// OPC servers pass on their own codes, of which 192 to 255 are good.
bool is_good(const reading& one) { return one.quality >= good_quality && one.quality <= 255; }

bool is_listed(const std::vector<std::string>& names, const reading& one) {
  return std::ranges::count(names, one.metric) > 0;
}

/// The readings in the order of their times, divided into those that count as simultaneous. A birth
/// is one picture, although each of its metrics has the time of its last change.
std::vector<std::vector<const reading*>> moments_of(const edge_report& report) {
  std::vector<const reading*> ordered;
  ordered.reserve(report.readings.size());
  for (const auto& one : report.readings) ordered.push_back(&one);
  if (report.what == edge_report::event::birth) return {ordered};
  const auto own_time = [](const reading* one) {
    return one->stated_at.given() ? one->stated_at : one->at;
  };
  std::ranges::stable_sort(ordered, {}, own_time);
  std::set<std::pair<timestamp, std::string_view>> samples;
  std::set<timestamp> with_repeats;  // a series without times of its own keeps the payload's order
  for (const auto* one : ordered)
    if (!samples.emplace(own_time(one), one->metric).second) with_repeats.insert(own_time(one));
  std::vector<std::vector<const reading*>> moments;
  for (const auto* one : ordered) {
    if (moments.empty() || own_time(moments.back().front()) != own_time(one) ||
        with_repeats.contains(own_time(one)))
      moments.emplace_back();
    moments.back().push_back(one);
  }
  return moments;
}

/// Follows one device through one message.
class device_tracker {
 public:
  device_tracker(const json_value& stored, const json_value& origin, const watched_metrics& watched,
                 metric_changes& out)
      : origin_(origin),
        watched_(watched),
        out_(out),
        values_(member_or_null(stored, "values")),
        times_(member_or_null(stored, "times")),
        doubts_(member_or_null(stored, "doubts")),
        breaks_(member_or_null(stored, "breaks")),
        changes_(member_or_null(stored, "n").integer()) {
    const auto bad_states = member_or_null(stored, "bad_states");
    for (const auto& name : watched.states) {
      if (values_.has(name)) states_.set(name, *values_.find(name));
      if (bad_states.has(name)) bad_states_.set(name, true);
    }
    past_states_ = states_;
  }

  void add(const std::vector<const reading*>& moment) {
    states_before_ = states_;
    for (const auto* one : moment) {
      if (!is_listed(watched_.states, *one)) continue;
      if (is_good(*one)) (one->historical ? past_states_ : states_).set(one->metric, one->value);
      if (!one->historical) bad_states_.set(one->metric, is_good(*one) ? json_value() : true);
    }
    for (const auto* one : moment) add(*one);
  }

  /// Null if there is nothing to remember.
  [[nodiscard]] json_value stored() const {
    if (values_.is_null()) return {};
    auto out = json_value::make_object({{"values", values_}, {"times", times_}});
    if (changes_ > 0) out.set("n", changes_);
    set_unless_empty(out, "doubts", doubts_);
    set_unless_empty(out, "breaks", breaks_);
    set_unless_empty(out, "bad_states", bad_states_);
    return out;
  }

 private:
  [[nodiscard]] json_value record_of(const reading& one, const char* event) const {
    auto record = origin_;
    record.set("event", event).set("metric", one.metric).set("value", one.value);
    record.set("at", one.at.to_string()).set("states", one.historical ? past_states_ : states_);
    if (one.stated_at.given()) record.set("stated_at", one.stated_at.to_string());
    if (!one.historical) set_unless_empty(record, "bad_states", bad_states_);
    return record;
  }

  void add(const reading& one) {
    const bool counts = is_listed(watched_.counters, one),
               is_state = is_listed(watched_.states, one);
    const bool is_sampled = is_listed(watched_.values, one);
    if (counts && !one.historical && (!is_good(one) || !total_in(one.value) || one.has_new_source))
      note_break(one);
    if (!is_good(one)) {
      if (!counts && !is_state && !is_sampled) return;
      auto record = record_of(one, "quality").set("quality", one.quality);
      if (!one.status.empty()) record.set("status", one.status);
      return out_.samples.push_back(identified(std::move(record)));
    }
    if (is_sampled && !one.value.is_null())
      out_.samples.push_back(identified(record_of(one, "value").set("historical", one.historical)));
    if (one.historical) return;
    if (counts && !one.value.is_null())
      add_count(one);
    else if (is_state)
      add_state(one);
  }

  /// Numbered, because a machine whose clock stands still repeats a change with the same time.
  void add_change(json_value record) {
    out_.differences.push_back(identified(std::move(record), std::to_string(++changes_)));
  }

  void add_state(const reading& one) {
    const auto previous = member_or_null(values_, one.metric);
    if (previous == one.value) return;
    auto record = record_of(one, "state").set("previous", previous);
    record.set("previous_at", member_or_null(times_, one.metric));
    values_.set(one.metric, one.value);
    times_.set(one.metric, one.at.to_string());
    if (previous.is_null())
      out_.differences.push_back(identified(std::move(record)));
    else
      add_change(std::move(record));
  }

  /// The next total includes all that was made while the counter could not be read, so it may span
  /// the states of that whole time.
  void note_break(const reading& one) {
    auto known = member_or_null(breaks_, one.metric);
    if (known.is_null()) known.set("states", states_before_);
    if (one.has_new_source) known.set("new_source", true);
    breaks_.set(one.metric, std::move(known));
  }

  /// A counter's first value is only its baseline. An error value such as -1 leaves the baseline as
  /// it is, and has no delta, so the mapping rejects it.
  void add_count(const reading& one) {
    const auto previous = member_or_null(values_, one.metric);
    auto record = record_of(one, "counter").set("previous", previous);
    const auto since = member_or_null(breaks_, one.metric);
    record.set("states_before", since.has("states") ? *since.find("states") : states_before_);
    const auto total = total_in(one.value), before = total_in(previous);
    if (total) breaks_.set(one.metric, {});
    if (total && (!before || since.has("new_source"))) {
      values_.set(one.metric, one.value);
      doubts_.set(one.metric, {});
      if (!before || *before == *total) return;
      record.set("implausible", true);  // only a person knows whether it is the same counter
    } else if (total && before && !add_increment(record, one, *before, *total)) {
      return;
    }
    add_change(std::move(record));
  }

  /// False if there is nothing to report.
  bool add_increment(json_value& record, const reading& one, decimal before, decimal total) {
    const auto doubt = member_or_null(doubts_, one.metric);
    counter_memory memory{before, total_in(member_or_null(doubt, "reading")),
                          total_in(member_or_null(doubt, "before_reset"))};
    if (total == before && !memory.doubtful) return false;
    const auto step = advance_counter(memory, total, watched_.counter_step_max, one.unsigned_bits);
    if (memory.total == total) values_.set(one.metric, one.value);
    json_value remembered;
    if (memory.doubtful) remembered.set("reading", memory.doubtful->to_string());
    if (memory.before_reset) remembered.set("before_reset", memory.before_reset->to_string());
    doubts_.set(one.metric, std::move(remembered));
    if (step.from != before) record.set("previous", json_value::number{step.from.to_string()});
    record.set("reset", step.is_reset);
    if (step.delta)
      record.set("delta", step.delta->to_string());
    else
      record.set("implausible", true);
    return !step.delta || step.delta->is_positive();
  }

  const json_value& origin_;
  const watched_metrics& watched_;
  metric_changes& out_;
  json_value values_, times_, doubts_, breaks_, bad_states_;
  std::int64_t changes_;
  json_value states_ = json_value::make_object(), states_before_, past_states_;
};

}  // namespace

void metric_changes::add(const edge_report& report, const watched_metrics& watched) {
  auto origin = json_value::make_object(
      {{"node", report.node}, {"device", report.device}, {"at", report.at.to_string()}});
  if (!report.detail.empty()) origin.set("detail", report.detail);
  if (report.what == edge_report::event::death || report.what == edge_report::event::gap)
    return samples.push_back(identified(
        json_value(origin).set("event", report.what == edge_report::event::gap ? "gap" : "death")));
  const auto path = report.node + '/' + report.device;
  device_tracker device(member_or_null(last, path), origin, watched, *this);
  for (const auto& moment : moments_of(report)) device.add(moment);
  if (auto stored = device.stored(); !stored.is_null()) last.set(path, std::move(stored));
}

}  // namespace millrace::connectors::machines
