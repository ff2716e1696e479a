// Reads every partition of its topics from the offsets that the plant stores. It uses librdkafka's
// simple consumer, which needs no consumer group and no rights for one.
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <chrono>

#include "nodes/adapters/kafka/client.hpp"
#include "nodes/adapters/kafka/kafka_transport.hpp"
#include "nodes/adapters/kafka/read_position.hpp"
#include "nodes/adapters/kit/endpoint_guard.hpp"

namespace millrace::connectors::kafka {
namespace {

using transports::arrivals;

constexpr std::size_t page_records_max = 1000, page_bytes_max = 8 << 20;
constexpr int record_wait_ms = 200;
/// A busy partition never reports its end, and the markers of transactions have offsets too.
constexpr std::int64_t offsets_from_end_max = 10;

std::map<std::string, std::string> consumer_options() {
  return {{"isolation.level", "read_committed"},
          {"auto.offset.reset", "error"},
          {"auto.commit.enable", "false"},
          {"enable.auto.offset.store", "false"},
          {"enable.partition.eof", "true"},
          {"check.crcs", "true"},
          {"fetch.wait.max.ms", "100"},
          {"fetch.max.bytes", std::to_string(page_bytes_max)},
          {"queued.max.messages.kbytes", std::to_string(page_bytes_max >> 10)}};
}

std::string bytes_at(const void* start, std::size_t size) {
  return start == nullptr ? std::string() : std::string(static_cast<const char*>(start), size);
}

/// The time is part of the id, because a re-created topic uses its offsets again.
transports::message message_of(const rd_kafka_message_t& record, const std::string& topic) {
  transports::message out{.body = bytes_at(record.payload, record.len), .source = topic};
  out.id = topic + '/' + std::to_string(record.partition) + '/' + std::to_string(record.offset) +
           '@' + std::to_string(rd_kafka_message_timestamp(&record, nullptr));
  if (record.key != nullptr) out.headers.emplace_back("key", bytes_at(record.key, record.key_len));
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&record, &headers) != 0) return out;
  const char* name = nullptr;
  const void* value = nullptr;
  for (std::size_t i = 0, size = 0; rd_kafka_header_get_all(headers, i, &name, &value, &size) == 0;
       ++i)
    out.headers.emplace_back(name, bytes_at(value, size));
  return out;
}

struct partition_id {
  std::string topic;
  std::int32_t number = 0;

  auto operator<=>(const partition_id&) const = default;
  [[nodiscard]] std::string name() const {
    return "partition " + std::to_string(number) + " of the topic " + topic;
  }
};

struct offset_range {
  std::int64_t first = 0, end = 0;
};

/// Discard it after an error.
class consumer {
 public:
  consumer(const endpoint_context& context, address_guard guard, read_position from)
      : client_(context, std::move(guard), client_role::consumer),
        names_(context.settings.list("receive_from")),
        starts_at_end_(context.settings.text("start_at") == "latest"),
        position_(std::move(from)) {}
  consumer(const consumer&) = delete;
  consumer& operator=(const consumer&) = delete;
  ~consumer() {
    for (const auto& partition : started_)
      rd_kafka_consume_stop(topics_.at(partition.topic), partition.number);
    if (queue_ != nullptr) rd_kafka_queue_destroy(queue_);
    for (const auto& entry : topics_) rd_kafka_topic_destroy(entry.second);
  }

  result<void> start() {
    if (auto started = client_.start(consumer_options()); !started) return started;
    queue_ = rd_kafka_queue_new(client_.handle());
    std::erase_if(position_.topics,
                  [&](const auto& entry) { return std::ranges::count(names_, entry.first) == 0; });
    if (auto found = find_partitions(); !found) return found;
    const auto cluster = client_.cluster_id();
    if (!position_.cluster.empty() && !cluster.empty() && cluster != position_.cluster)
      return error{"config.invalid",
                   "The stored offsets are those of another Kafka cluster. Correct brokers, or run "
                   "`millrace endpoint update --reset-cursor`."};
    if (!cluster.empty()) position_.cluster = cluster;
    return {};
  }

  result<arrivals> read() {
    client_.poll();
    // This also notices that the brokers or a topic are gone, which librdkafka only retries.
    const std::chrono::milliseconds interval(client_.timeout_ms());
    if (client_.is_logon_refused() || steady::now() - found_at_ >= interval)
      if (const auto found = find_partitions(); !found) return found.error();
    arrivals out;
    std::size_t bytes = 0;
    const auto is_full = [&] {
      return out.messages.size() >= page_records_max || bytes >= page_bytes_max;
    };
    while (!is_full()) {
      const std::unique_ptr<rd_kafka_message_t, decltype(&rd_kafka_message_destroy)> record(
          rd_kafka_consume_queue(queue_,
                                 out.messages.empty() && !behind_.empty() ? record_wait_ms : 0),
          rd_kafka_message_destroy);
      if (!record) break;
      if (const auto taken = take(*record, out); !taken) return taken.error();
      bytes += record->len;
    }
    waited_ms_ = out.messages.empty() && !behind_.empty() ? waited_ms_ + record_wait_ms : 0;
    if (waited_ms_ > client_.timeout_ms())
      return client_.failure("No broker serves " + behind_.begin()->name(),
                             RD_KAFKA_RESP_ERR__TIMED_OUT);
    out.position = position_.to_string();
    out.more = is_full() || !behind_.empty();
    return out;
  }

 private:
  using steady = std::chrono::steady_clock;

  result<void> find_partitions() {
    const auto found = client_.find_topics(names_);
    if (!found) return found.error();
    std::size_t count = 0;
    for (const auto& entry : *found) count += entry.second.size();
    if (count > partitions_max)
      return error{"config.invalid", "The topics have more than " + std::to_string(partitions_max) +
                                         " partitions. Divide them among several endpoints."};
    for (const auto& [topic, leaders] : *found)
      if (auto added = add_partitions(topic, leaders); !added) return added;
    found_at_ = steady::now();
    return {};
  }

  /// `start_at` applies to a new topic. A new partition of a known one is read from offset 0.
  result<void> add_partitions(const std::string& topic, const partition_leaders& leaders) {
    if (!topics_.contains(topic))
      topics_[topic] = rd_kafka_topic_new(client_.handle(), topic.c_str(), nullptr);
    const bool is_new = !position_.topics.contains(topic);
    auto& offsets = position_.topics[topic];
    offsets.resize(std::max(offsets.size(), leaders.size()));
    for (partition_id partition{topic}; partition.number < std::ssize(leaders);
         ++partition.number) {
      if (is_new) {
        const auto range = offsets_of(partition);
        if (!range) return range.error();
        next_offset(partition) = starts_at_end_ ? range->end : range->first;
      }
      // Without a leader, its end says nothing about what producers have written.
      if (leaders[static_cast<std::size_t>(partition.number)] < 0 && !behind_.contains(partition))
        stop(partition);
      if (!started_.contains(partition))
        if (auto started = start(partition); !started) return started;
    }
    return {};
  }

  result<void> start(const partition_id& partition) {
    if (rd_kafka_consume_start_queue(topics_.at(partition.topic), partition.number,
                                     next_offset(partition), queue_) != 0)
      return client_.failure("Cannot read " + partition.name(), rd_kafka_last_error());
    started_.insert(partition);
    behind_.insert(partition);
    return {};
  }

  void stop(const partition_id& partition) {
    if (started_.erase(partition) > 0)
      rd_kafka_consume_stop(topics_.at(partition.topic), partition.number);
  }

  result<void> take(const rd_kafka_message_t& record, arrivals& out) {
    if (record.rkt == nullptr) return client_.failure("Cannot read the topics", record.err);
    const partition_id partition{rd_kafka_topic_name(record.rkt), record.partition};
    if (!started_.contains(partition))
      return client_.failure("Cannot read the topic " + partition.topic, record.err);
    switch (record.err) {
      case RD_KAFKA_RESP_ERR_NO_ERROR:
        out.messages.push_back(message_of(record, partition.topic));
        next_offset(partition) = record.offset + 1;
        note_distance_from_end(partition);
        return {};
      case RD_KAFKA_RESP_ERR__PARTITION_EOF:  // also passes the markers of transactions
        next_offset(partition) = std::max(next_offset(partition), record.offset);
        behind_.erase(partition);
        return {};
      case RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET:
        return pass_gap(partition, out);
      default:
        return client_.failure("Cannot read " + partition.name(), record.err);
    }
  }

  void note_distance_from_end(const partition_id& partition) {
    offset_range fetched;
    rd_kafka_get_watermark_offsets(client_.handle(), partition.topic.c_str(), partition.number,
                                   &fetched.first, &fetched.end);
    if (fetched.end - next_offset(partition) > offsets_from_end_max)
      behind_.insert(partition);
    else
      behind_.erase(partition);
  }

  /// The partition lacks the next offset. Reports that, and goes on with its first record.
  result<void> pass_gap(const partition_id& partition, arrivals& out) {
    const auto range = offsets_of(partition);
    if (!range) return range.error();
    auto& next = next_offset(partition);
    const auto from = std::to_string(next);
    if (next < range->first || next > range->end) {
      const auto what =
          next < range->first
              ? "Kafka removed the records " + from + " to " + std::to_string(range->first - 1) +
                    " of " + partition.name() + " before Millrace had read them."
              : "Millrace had read " + partition.name() + " up to offset " + from +
                    ", but it now ends at " + std::to_string(range->end) +
                    ". It was re-created or has lost records, and is read again from its start.";
      out.messages.push_back(
          {.body = {},
           .source = partition.topic,
           .failure = what + " Have missing messages sent again, then discard this record."});
      next = range->first;
    }
    stop(partition);
    return start(partition);
  }

  result<offset_range> offsets_of(const partition_id& partition) {
    offset_range out;
    if (const auto code = rd_kafka_query_watermark_offsets(
            client_.handle(), partition.topic.c_str(), partition.number, &out.first, &out.end,
            client_.timeout_ms());
        code != 0)
      return client_.failure("Cannot read the offsets of " + partition.name(), code);
    return out;
  }

  std::int64_t& next_offset(const partition_id& partition) {
    return position_.topics[partition.topic][static_cast<std::size_t>(partition.number)];
  }

  client client_;
  const std::vector<std::string> names_;
  const bool starts_at_end_;
  read_position position_;
  rd_kafka_queue_t* queue_ = nullptr;
  std::map<std::string, rd_kafka_topic_t*> topics_;
  std::set<partition_id> started_;
  std::set<partition_id> behind_;  // not known to be read to their end
  steady::time_point found_at_;
  int waited_ms_ = 0;  // for such partitions, since the last record
};

class topic_receiver final : public transports::receiver {
 public:
  explicit topic_receiver(endpoint_context context) : context_(std::move(context)) {}

  result<arrivals> receive(const std::string& position) override {
    if (position != reached_) consumer_.reset();
    auto out = read(position);
    if (out)
      reached_ = out->position;
    else
      consumer_.reset();
    return out;
  }

  /// The stored position is the acknowledgement.
  result<void> settle(std::span<const transports::message>, std::span<const std::string>) override {
    return {};
  }

 private:
  result<arrivals> read(const std::string& position) {
    if (!consumer_) {
      auto guard = endpoint_guard(context_);
      if (!guard) return guard.error();
      auto from = read_position::parse(position);
      if (!from) return from.error();
      consumer_ = std::make_unique<consumer>(context_, *std::move(guard), *std::move(from));
      if (const auto started = consumer_->start(); !started) return started.error();
    }
    return consumer_->read();
  }

  const endpoint_context context_;
  std::unique_ptr<consumer> consumer_;
  std::string reached_;
};

}  // namespace

std::unique_ptr<transports::receiver> make_receiver(const endpoint_context& context) {
  return std::make_unique<topic_receiver>(context);
}

}  // namespace millrace::connectors::kafka
