// No Publish request is outstanding while Millrace commits, so a slow plant leaves the changes in
// the server's queues, where an overflow is flagged.
#include "nodes/adapters/opcua/stack/subscription.hpp"

#include <algorithm>
#include <array>

#include "nodes/common/wall_clock.hpp"

namespace millrace::connectors::opcua {
namespace {

constexpr std::uint32_t changes_per_message = 5'000;
constexpr int messages_per_publish_max = 100;
constexpr UA_StatusCode overflow_bits = 0x0480;  // Part 4, 7.39.1: InfoType DataValue, Overflow

/// A server may send any number.
std::uint32_t bounded_ms(double ms) {
  return ms > 0 ? static_cast<std::uint32_t>(std::min(ms, 600'000.0)) : 0;
}

}  // namespace

result<sampling> subscription::start(channel& link, std::span<const std::string> nodes,
                                     const namespace_table& namespaces, const sampling& wanted) {
  UA_CreateSubscriptionRequest request{};
  request.requestedPublishingInterval = static_cast<double>(wanted.publish_ms);
  request.requestedMaxKeepAliveCount = 1;
  request.requestedLifetimeCount = static_cast<UA_UInt32>(session_lifetime_ms / wanted.publish_ms);
  request.maxNotificationsPerPublish = changes_per_message;
  request.publishingEnabled = true;
  const auto created =
      link.must<owned<UA_CreateSubscriptionResponse, UA_TYPES_CREATESUBSCRIPTIONRESPONSE>>(
          request, UA_TYPES_CREATESUBSCRIPTIONREQUEST);
  if (!created) return created.error();
  const auto interval = (*created)->revisedPublishingInterval;
  id_ = (*created)->subscriptionId;
  silence_ms_max_ = bounded_ms(interval * (*created)->revisedMaxKeepAliveCount);
  sampling granted{bounded_ms(interval), 0, wanted.queue_size};
  while (items_ < nodes.size()) {
    const auto part = nodes.subspan(items_, std::min(link.items_per_call, nodes.size() - items_));
    if (const auto added = monitor(link, part, namespaces, wanted, granted); !added)
      return added.error();
  }
  watched_ = items_;
  // Changes wait for the next message, which such a server sends only after several intervals of
  // silence. Its own clock breaks that silence.
  if ((*created)->revisedMaxKeepAliveCount > 1) {
    const std::array clock{"i=" + std::to_string(UA_NS0ID_SERVER_SERVERSTATUS_CURRENTTIME)};
    auto ignored = granted;
    std::ignore = monitor(link, clock, namespaces, {0, granted.publish_ms / 2, 1}, ignored);
  }
  return granted;
}

result<void> subscription::monitor(channel& link, std::span<const std::string> nodes,
                                   const namespace_table& namespaces, const sampling& wanted,
                                   sampling& granted) {
  std::vector<node_id> ids;
  std::vector<UA_MonitoredItemCreateRequest> items;
  for (const auto& node : nodes) {
    auto& item = items.emplace_back();
    item.itemToMonitor.nodeId = *ids.emplace_back(node_of(node, namespaces));
    item.itemToMonitor.attributeId = UA_ATTRIBUTEID_VALUE;
    item.monitoringMode = UA_MONITORINGMODE_REPORTING;
    item.requestedParameters.clientHandle = static_cast<UA_UInt32>(++items_);
    item.requestedParameters.samplingInterval = static_cast<double>(wanted.sample_ms);
    item.requestedParameters.queueSize = static_cast<UA_UInt32>(wanted.queue_size);
    item.requestedParameters.discardOldest = true;
  }
  UA_CreateMonitoredItemsRequest request{};
  request.subscriptionId = id_;
  request.timestampsToReturn = UA_TIMESTAMPSTORETURN_BOTH;
  request.itemsToCreate = items.data();
  request.itemsToCreateSize = items.size();
  const auto created =
      link.must<owned<UA_CreateMonitoredItemsResponse, UA_TYPES_CREATEMONITOREDITEMSRESPONSE>>(
          request, UA_TYPES_CREATEMONITOREDITEMSREQUEST);
  if (!created) return created.error();
  if ((*created)->resultsSize != items.size())
    return link.failure(UA_STATUSCODE_BADUNKNOWNRESPONSE);
  for (std::size_t i = 0; i < items.size(); ++i) {
    const auto& one = (*created)->results[i];
    if (is_bad(one.statusCode))
      return error{"config.invalid", "Cannot subscribe to " + nodes[i] + " (" +
                                         status_of(one.statusCode) +
                                         "). List the nodes with `millrace endpoint browse`."};
    granted.sample_ms =
        std::max<std::int64_t>(granted.sample_ms, bounded_ms(one.revisedSamplingInterval));
    granted.queue_size = std::min<std::int64_t>(granted.queue_size, one.revisedQueueSize);
  }
  return {};
}

result<publication> subscription::publish(channel& link) {
  publication out;
  for (int left = messages_per_publish_max; left > 0; --left) {
    const auto more = receive_message(link, out);
    if (!more) return more.error();
    if (!*more) break;
  }
  return out;
}

result<bool> subscription::receive_message(channel& link, publication& out) {
  UA_SubscriptionAcknowledgement acknowledgement{id_, std::exchange(unacknowledged_, 0)};
  UA_PublishRequest request{};
  if (acknowledgement.sequenceNumber != 0) {
    request.subscriptionAcknowledgements = &acknowledgement;
    request.subscriptionAcknowledgementsSize = 1;
  }
  const auto response = link.must<owned<UA_PublishResponse, UA_TYPES_PUBLISHRESPONSE>>(
      request, UA_TYPES_PUBLISHREQUEST, silence_ms_max_);
  if (!response) return response.error();
  const auto& message = (*response)->notificationMessage;
  // A keep-alive message has the number of the next message with changes.
  if (next_sequence_ != 0 && message.sequenceNumber > next_sequence_)
    return link.failure(UA_STATUSCODE_BADDATALOST);
  if (message.notificationDataSize > 0) {
    unacknowledged_ = message.sequenceNumber;
    next_sequence_ = message.sequenceNumber + 1;
  }
  const auto now = gateway::wall_clock();
  for (const auto& part : std::span(message.notificationData, message.notificationDataSize)) {
    if (part.encoding < UA_EXTENSIONOBJECT_DECODED ||
        part.content.decoded.type != ua_type(UA_TYPES_DATACHANGENOTIFICATION))
      return link.failure(UA_STATUSCODE_BADNOSUBSCRIPTION);  // a status change, such as its expiry
    const auto& changes = *static_cast<const UA_DataChangeNotification*>(part.content.decoded.data);
    for (const auto& one : std::span(changes.monitoredItems, changes.monitoredItemsSize)) {
      if (one.clientHandle == 0 || one.clientHandle > items_)
        return link.failure(UA_STATUSCODE_BADUNKNOWNRESPONSE);
      if (one.clientHandle > watched_) continue;
      out.push_back({one.clientHandle - 1, reading_of(one.value, now),
                     (one.value.status & overflow_bits) == overflow_bits});
    }
  }
  return (*response)->moreNotifications;
}

}  // namespace millrace::connectors::opcua
