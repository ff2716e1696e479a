// The runtime deduplicates durably. The keys remembered here only spare it the records that the
// overlap of every sweep returns again.
#include "nodes/adapters/rest/rest_input.hpp"

#include <algorithm>
#include <unordered_set>

#include "nodes/adapters/exchange/mapped_reader.hpp"
#include "nodes/adapters/kit/push_access.hpp"
#include "nodes/adapters/mapping/message_values.hpp"
#include "nodes/adapters/rest/rest_blocks.hpp"
#include "nodes/adapters/rest/rest_message.hpp"
#include "nodes/adapters/rest/rest_page.hpp"
#include "nodes/adapters/rest/rest_paging.hpp"
#include "nodes/adapters/webhook_signature.hpp"
#include "nodes/common/wall_clock.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors {
namespace {

constexpr std::size_t remembered_records_max = 100'000;

std::string_view pushed_header(const pushed_message& message, std::string_view name) {
  const auto found = message.headers.find(name);
  return found != message.headers.end() ? found->second : std::string_view();
}

/// For a mapping that has "read_blocks", but no "inbound".
class block_input final : public input {
 public:
  block_input(endpoint_context context, std::shared_ptr<const mapping> rules,
              std::shared_ptr<http_queries> queries)
      : context_(std::move(context)), mapping_(std::move(rules)), queries_(std::move(queries)) {}

  result<mapped_record> map(const input_record&) override {
    return mapped_record{
        mapped_record::action::reject, {}, "The mapping has no \"inbound\" section."};
  }
  result<std::vector<block_reading>> read_blocks(std::span<const std::string> lots) override {
    return read_mapped_blocks(mapping_->file(), context_, *queries_, lots);
  }

 private:
  const endpoint_context context_;
  const std::shared_ptr<const mapping> mapping_;
  const std::shared_ptr<http_queries> queries_;
};

class rest_input final : public input {
 public:
  rest_input(endpoint_context context, std::shared_ptr<const inbound_mapping> rules,
             std::unique_ptr<message_reader> reader, webhook_secrets secrets,
             std::shared_ptr<http_queries> queries)
      : context_(std::move(context)),
        mapping_(std::move(rules)),
        reader_(std::move(reader)),
        secrets_(std::move(secrets)),
        queries_(std::move(queries)) {
    if (queries_ && mapping_->file().at("/inbound/poll") != nullptr)
      paging_.emplace(mapping_->file(), context_.settings.text("url"));
  }

  result<input_page> poll(const std::string& cursor) override {
    if (!paging_) return input_page{{}, cursor};
    if (gateway::wall_clock() < not_before_)
      return error{"client.rate_limited",
                   "The system asked to wait until " + not_before_.to_string() + '.'};
    if (sweep_.url.empty() || cursor != cursor_) {
      auto first = paging_->begin(cursor);
      if (!first) return std::move(first).error();
      sweep_ = *std::move(first);
      cursor_ = cursor;
      last_page_.clear();
    }
    const auto response = with_json_body(
        sweep_.request, queries_->send(sweep_.request, context_.settings.integer("timeout_ms")));
    if (!response.ok()) return failure(response);
    auto page = read_page(response);
    if (!page)
      sweep_ = {};
    else if (page->records.empty())
      turn_page();
    return page;
  }

  result<void> acknowledge(const input_page& page, std::span<const record_outcome>) override {
    if (handled_.size() > remembered_records_max) handled_.clear();
    for (const auto& record : page.records) handled_.insert(fingerprint(record.content));
    turn_page();
    return {};
  }

  result<void> authenticate(const pushed_message& message) override {
    const auto keys = context_.settings.list("inbound_secrets");
    if (keys.empty()) return input::authenticate(message);
    const auto header = fold_case(context_.settings.text("signature_header"));
    const auto signs_body = [&](const auto& key) {
      return verify_body_hmac(key, pushed_header(message, header), message.body);
    };
    if (!header.empty() ? std::ranges::any_of(keys, signs_body)
                        : secrets_.verify(pushed_header(message, "webhook-id"),
                                          pushed_header(message, "webhook-timestamp"),
                                          pushed_header(message, "webhook-signature"), message.body,
                                          gateway::wall_clock().micros() / timestamp::scale_us))
      return {};
    return error{"auth.invalid", "The webhook's signature is missing, wrong or expired."};
  }

  result<std::vector<input_record>> split(const pushed_message& message) override {
    return split_pushed(*reader_, message);
  }
  result<mapped_record> map(const input_record& record) override { return reader_->map(record); }
  std::optional<pushed_reply> reply(const pushed_message& message,
                                    const result<json_value>& report) override {
    return reader_->reply(message, report);
  }
  bool maps_without_state() const override { return true; }

  result<std::vector<block_reading>> read_blocks(std::span<const std::string> lots) override {
    if (!mapping_->file().has("read_blocks")) return input::read_blocks(lots);
    return read_mapped_blocks(mapping_->file(), context_, *queries_, lots);
  }

 private:
  static std::string fingerprint(std::string_view text) { return short_hash(text, 16); }

  error failure(const http_outcome& response) {
    const auto verdict = verdict_of(rest_answer_of(response), {});
    not_before_ = gateway::wall_clock().plus_ms(verdict.retry_after_ms);
    // The link may have expired.
    if (verdict.what != attempt_result::verdict::retry || verdict.answered) sweep_ = {};
    const bool is_fault = response.status != 0 && !response.failure.empty();
    return {"client.connection",
            "Polling failed: " + (is_fault ? response.failure : verdict.detail)};
  }

  result<input_page> read_page(const http_outcome& response) {
    const auto read = read_polled_page(mapping_->file(), sweep_.request, response);
    if (!read) return read.error();
    const auto& records = read->records;
    auto next = paging_->advance(sweep_, response, read->body, records, gateway::wall_clock());
    if (!next) return std::move(next).error();
    const bool more = !next->url.empty();
    input_page page{{}, more ? cursor_ : next->highest, more};
    this_page_.clear();
    const auto values = message_values(mapping_->file())
                            .of({{}, {response.headers.begin(), response.headers.end()}, "poll"});
    const auto values_text = values.is_null() ? std::string() : values.dump();
    for (const auto& record : records) {
      auto content = record.dump();
      const auto print = fingerprint(content);
      this_page_ += print;
      if (!handled_.contains(print))
        page.records.push_back({mapping_->key(record, values),
                                std::move(content),
                                "poll",
                                read->record_format,
                                {},
                                values_text});
    }
    if (more && !this_page_.empty() && this_page_ == last_page_)
      return error{"mapping.bad_value",
                   "The system returned the same page twice. Check the paging parameters."};
    if (next->may_be_cut && page.records.empty())
      return error{"mapping.bad_value",
                   "The system returns its newest " + std::to_string(records.size()) +
                       " records first, so older ones may be missing. Ask for ascending order or "
                       "set up paging. If its limit is higher, set page_size to that."};
    following_ = *std::move(next);
    return page;
  }

  void turn_page() {
    sweep_ = following_;
    last_page_ = this_page_;
  }

  const endpoint_context context_;
  const std::shared_ptr<const inbound_mapping> mapping_;
  const std::unique_ptr<message_reader> reader_;
  const webhook_secrets secrets_;
  const std::shared_ptr<http_queries> queries_;
  std::optional<rest_paging> paging_;
  std::string cursor_;
  poll_sweep sweep_, following_;       // `following_` applies once the page is committed
  std::string last_page_, this_page_;  // fingerprints of their records
  timestamp not_before_;
  std::unordered_set<std::string> handled_;
};

}  // namespace

result<std::unique_ptr<input>> open_rest_input(const endpoint_context& context,
                                               std::shared_ptr<guarded_client> client) {
  const auto& values = context.settings;
  if (values.text("mapping").empty())
    return error{"config.invalid", "An input needs a mapping with an \"inbound\" section."};
  if (const auto valid = validate_push_access(values); !valid) return valid.error();
  const auto whole = mapping::load(values.text("mapping"));
  if (!whole) return whole.error();
  const auto& file = (*whole)->file();
  std::shared_ptr<http_queries> queries;
  if (file.has("read_blocks") || file.at("/inbound/poll") != nullptr) {
    if (!client)
      return error{"config.invalid", std::string("The mapping ") +
                                         (file.has("read_blocks") ? "reads blocks" : "polls") +
                                         ", so the endpoint needs a url."};
    auto opened = http_queries::open(context, std::move(client));
    if (!opened) return opened.error();
    queries = *std::move(opened);
  }
  if (file.has("read_blocks") && !file.has("inbound"))
    return std::unique_ptr<input>(
        std::make_unique<block_input>(context, *whole, std::move(queries)));
  auto rules = inbound_mapping::load_for(context);
  if (!rules) return std::move(rules).error();
  auto reader = exchange::open_webhook_reader(context, *rules);
  if (!reader) return reader.error();
  auto secrets = webhook_secrets::parse(values.text("signature_header").empty()
                                            ? values.list("inbound_secrets")
                                            : std::vector<std::string>());
  if (!secrets) return error{"config.invalid", "inbound_secrets: " + secrets.error().detail};
  return std::unique_ptr<input>(std::make_unique<rest_input>(
      context, *std::move(rules), *std::move(reader), *std::move(secrets), std::move(queries)));
}

}  // namespace millrace::connectors
