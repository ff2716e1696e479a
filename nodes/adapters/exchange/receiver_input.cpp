// The order is: commit the records, store the position, settle the messages. After a crash between
// these steps the source offers the messages again, and the committed records are duplicates.
#include "nodes/adapters/exchange/receiver_input.hpp"

#include <algorithm>
#include <deque>

#include "nodes/adapters/kit/push_access.hpp"
#include "nodes/tables/output.hpp"
#include "schemas/text.hpp"

namespace millrace::exchange {
namespace {

using connectors::input_record;

constexpr std::size_t page_records_max = 200;
constexpr std::size_t page_bytes_max = 8U << 20U;
/// Starts the format of a record that stands for a message which could not be read.
constexpr std::string_view unread_format = "unread: ";

/// The messages of one call of `receive`, until they are settled.
struct received_batch {
  struct open_record {
    input_record record;
    std::size_t message;  // its position in `messages`
  };
  std::vector<transports::message> messages = {};  // without their bodies
  std::vector<std::string> rejections = {};
  std::deque<open_record> records = {};    // those without a committed outcome
  std::string cursor = {}, position = {};  // before and after these messages
  bool more = false;
  std::chrono::steady_clock::time_point started = {};
  std::optional<std::chrono::steady_clock::time_point> unread_since = {};
};

input_record unread_record(const transports::message& message, std::string content,
                           const std::string& why) {
  const auto& name = message.id.empty() ? message.handle : message.id;
  return {.key = name.empty() ? message.source + ' ' + why : name,
          .content = std::move(content),
          .source = message.source,
          .format = std::string(unread_format) + why,
          .origin = "unread"};
}

class receiver_input final : public connectors::input {
 public:
  receiver_input(std::unique_ptr<transports::receiver> receiver,
                 std::unique_ptr<connectors::message_reader> reader)
      : reader_(std::move(reader)), receiver_(std::move(receiver)) {}

  result<connectors::input_page> poll(const std::string& cursor) override {
    connectors::input_page page{{}, cursor};
    if (!receiver_) return page;
    // Another leader has moved the cursor meanwhile, and it must not move back.
    if (cursor != batch_.cursor) batch_.position = batch_.cursor = cursor;
    if (batch_.records.empty() && batch_.position == cursor)
      if (const auto settled = settle(); !settled) return settled.error();
    if (batch_.messages.empty()) {
      if (const auto received = receive(cursor); !received) return received.error();
    } else {
      // This poll only finishes earlier work, and has not looked for new messages.
      batch_.unread_since = std::min(batch_.unread_since.value_or(batch_.started), batch_.started);
    }
    std::size_t bytes = 0;
    for (const auto& open : batch_.records) {
      if (page.records.size() == page_records_max || bytes > page_bytes_max) break;
      page.records.push_back(open.record);
      bytes += open.record.content.size();
    }
    const bool is_last = page.records.size() == batch_.records.size();
    if (is_last) page.cursor = batch_.position;
    page.more = !is_last || batch_.more;
    page.unread_since = batch_.unread_since;
    return page;
  }

  result<void> acknowledge(const connectors::input_page& /*page*/,
                           std::span<const connectors::record_outcome> outcomes) override {
    for (const auto& outcome : outcomes.first(std::min(outcomes.size(), batch_.records.size()))) {
      const auto& [record, message] = batch_.records.front();
      if (outcome.status == connectors::record_status::rejected)
        batch_.rejections[message] +=
            tables::single_line(record.source + ": " + outcome.reason) + '\n';
      batch_.records.pop_front();
    }
    return batch_.records.empty() ? settle() : result<void>();
  }

  result<std::vector<input_record>> split(const connectors::pushed_message& message) override {
    return connectors::split_pushed(*reader_, message);
  }

  result<connectors::mapped_record> map(const input_record& record) override {
    // A retry has no origin. It reads the content that the record has, or that an operator gave it.
    if (record.format.starts_with(unread_format) &&
        (record.content.empty() || !record.origin.empty()))
      return connectors::rejected_because(record.format.substr(unread_format.size()));
    return reader_->map(record);
  }

  [[nodiscard]] bool maps_without_state() const override { return reader_->maps_without_state(); }

  std::optional<connectors::pushed_reply> reply(const connectors::pushed_message& message,
                                                const result<json_value>& report) override {
    return reader_->reply(message, report);
  }

 private:
  result<void> receive(const std::string& cursor) {
    const auto started = std::chrono::steady_clock::now();
    auto arrived = receiver_->receive(cursor);
    if (!arrived) return arrived.error();
    batch_ = {.messages = std::move(arrived->messages),
              .cursor = cursor,
              .position = arrived->position.empty() ? cursor : arrived->position,
              .more = arrived->more,
              .started = started,
              .unread_since = arrived->unread_since};
    batch_.rejections.resize(batch_.messages.size());
    for (std::size_t i = 0; i < batch_.messages.size(); ++i)
      for (auto& record : take_records(batch_.messages[i]))
        batch_.records.push_back({std::move(record), i});
    return {};
  }

  /// Takes the body out of the message.
  std::vector<input_record> take_records(transports::message& from) {
    connectors::pushed_message message{std::exchange(from.body, {}), {}, from.source, from.id};
    if (!from.failure.empty()) return {unread_record(from, std::move(message.body), from.failure)};
    for (const auto& [name, value] : from.headers) message.headers.emplace(fold_case(name), value);
    auto records = reader_->split(message);
    if (!records) return {connectors::whole_record(*reader_, std::move(message))};
    if (from.may_be_cut && !records->empty())
      if (const auto kept = reader_->doubt(records->back()); !kept)
        return {unread_record(from, {}, kept.error().detail)};
    return *std::move(records);
  }

  /// After an error, the next poll tries again.
  result<void> settle() {
    if (batch_.messages.empty()) return {};
    auto settled = receiver_->settle(batch_.messages, batch_.rejections);
    if (settled) batch_.messages.clear();
    return settled;
  }

  std::unique_ptr<connectors::message_reader> reader_;  // the receiver may call it
  std::unique_ptr<transports::receiver> receiver_;
  received_batch batch_;
};

}  // namespace

result<std::unique_ptr<connectors::input>> open_input(
    const transports::transport& over, const connectors::endpoint_context& endpoint,
    result<std::unique_ptr<connectors::message_reader>> reader) {
  if (!reader) return reader.error();
  if (const auto valid = connectors::validate_push_access(endpoint.settings); !valid)
    return valid.error();
  if (!over.open_receiver || (over.enabled && !over.enabled(endpoint.settings).in))
    return input_over(nullptr, *std::move(reader));
  auto receiver = over.open_receiver(endpoint, [judge = reader->get()](const std::string& content) {
    return judge->is_complete(content);
  });
  if (!receiver) return receiver.error();
  return input_over(*std::move(receiver), *std::move(reader));
}

std::unique_ptr<connectors::input> input_over(std::unique_ptr<transports::receiver> receiver,
                                              std::unique_ptr<connectors::message_reader> reader) {
  return std::make_unique<receiver_input>(std::move(receiver), std::move(reader));
}

}  // namespace millrace::exchange
