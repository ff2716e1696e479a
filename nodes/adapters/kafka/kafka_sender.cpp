// Writes each message as one record, and waits until all in-sync replicas have it.
#include <librdkafka/rdkafka.h>

#include "nodes/adapters/kafka/client.hpp"
#include "nodes/adapters/kafka/kafka_transport.hpp"
#include "nodes/adapters/kafka/producer.hpp"

namespace millrace::connectors::kafka {
namespace {

using transports::response;
using outcome = response::outcome;

/// The mapping's header "key" is the record's key, and its others replace Millrace's.
message record_of(const transports::request& what) {
  message out{.key = what.key, .value = what.body, .headers = transports::header_list()};
  std::map<std::string, std::string> defaults{{"content-type", what.media_type},
                                              {"message-id", what.id}};
  for (const auto& header : what.headers) {
    defaults.erase(header.first);
    if (header.first == "key")
      out.key = header.second;
    else
      out.headers->push_back(header);
  }
  for (const auto& header : defaults)
    if (!header.second.empty()) out.headers->emplace_back(header);
  return out;
}

bool is_records_fault(int code) {
  return code == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE || code == RD_KAFKA_RESP_ERR_INVALID_RECORD;
}

class topic_sender final : public transports::sender {
 public:
  explicit topic_sender(endpoint_context context) : context_(std::move(context)) {
    context_.settings.values["topic"] = {context_.settings.text("send_to")};
  }

  response send(const transports::request& what) override {
    const auto topic =
        what.target.empty() ? context_.settings.text("topic") : what.target.substr(1);
    if (const auto valid = validate_topic("The topic \"" + topic + '"', topic); !valid)
      return {.what = outcome::refused, .failure = valid.error().detail};
    auto record = record_of(what);
    const auto limit = static_cast<std::size_t>(context_.settings.integer("max_message_bytes"));
    if (const auto size = record.bytes() + batch_overhead_bytes; size > limit)
      return {.what = outcome::refused,
              .failure = "The message needs " + std::to_string(size) +
                         " bytes, which is more than max_message_bytes."};
    if (const auto ready = prepare(topic); !ready)
      return {.what = outcome::unsent,
              .failure = ready.error().detail,
              .concerns_all = ready.error().code == "config.invalid"};
    const auto sent = producer_->send({&record, 1}, topic);
    if (sent) return {.what = outcome::stored, .status = 200};
    producer_.reset();
    return {.what = is_records_fault(record.outcome) ? outcome::refused
                    : record.may_be_stored           ? outcome::unknown
                                                     : outcome::unsent,
            .failure = sent.error().detail};
  }

 private:
  /// A record for a missing topic would only time out.
  result<void> prepare(const std::string& topic) {
    if (!producer_) {
      auto connected = producer::connect(context_);
      if (!connected) return connected.error();
      producer_ = std::move(*connected);
      found_ = {context_.settings.text("topic")};
    }
    if (found_.contains(topic)) return {};
    auto found = producer_->find_topic(topic);
    if (found)
      found_.insert(topic);
    else
      producer_.reset();
    return found;
  }

  endpoint_context context_;
  std::unique_ptr<producer> producer_;
  std::set<std::string> found_;
};

}  // namespace

std::unique_ptr<transports::sender> make_sender(const endpoint_context& context) {
  return std::make_unique<topic_sender>(context);
}

}  // namespace millrace::connectors::kafka
