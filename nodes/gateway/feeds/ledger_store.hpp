// Keeps a subscription's messages as rejected records of its endpoint's ledger. Operators list,
// retry and discard them with the commands for an input's records.
#pragma once

#include "nodes/adapters/feed/message_store.hpp"
#include "nodes/gateway/feeds/feed_cursor.hpp"

namespace millrace::gateway::feeds {

/// All of them, oldest first.
[[nodiscard]] result<std::vector<endpoints::rejected_record>> kept_records(
    endpoints::input_ledger& ledger);
[[nodiscard]] connectors::kept_message kept_message_of(const endpoints::rejected_record& row);
/// Asks the feed to send the message again, and waits a few seconds for the outcome.
[[nodiscard]] result<endpoint_input::FoundT> retry_kept_message(endpoints::input_ledger& ledger,
                                                                endpoints::rejected_record row);

class ledger_store final : public connectors::message_store {
 public:
  /// `ledger` and `cursor` outlive it.
  ledger_store(endpoints::input_ledger& ledger, feed_cursor& cursor,
               std::function<result<void>()> save_cursor, std::function<bool()> is_enabled,
               std::function<bool()> is_leading)
      : ledger_(ledger),
        cursor_(cursor),
        save_cursor_(std::move(save_cursor)),
        is_enabled_(std::move(is_enabled)),
        is_leading_(std::move(is_leading)) {}

  /// The next `refresh` reads the ledger.
  void invalidate() { is_current_ = false; }
  void set_resumed(bool is_resumed) { is_resumed_ = is_resumed; }

  [[nodiscard]] bool can_keep() const override { return !is_enabled_ || is_enabled_(); }
  result<void> refresh() override;
  [[nodiscard]] const std::vector<connectors::kept_message>& kept() const override { return kept_; }
  result<std::string> event_of(const connectors::kept_message& one) override;
  result<void> keep(const connectors::kept_message& one, const std::string& event) override;
  result<void> remove(const connectors::kept_message& one) override;
  result<bool> was_sent(const std::string& name) override;
  result<void> note_sent(const std::string& name) override;
  [[nodiscard]] bool is_leading() const override { return is_leading_(); }
  [[nodiscard]] bool is_resumed() const override { return is_resumed_; }
  [[nodiscard]] bool ends_group(const std::string& event) const override;
  result<void> note_group_end(const std::string& event) override;

  /// Removes secrets from a reason, which can quote the receiver.
  std::function<std::string(const std::string&)> redact;

 private:
  [[nodiscard]] std::string record_of_name(const std::string& name) const;

  endpoints::input_ledger& ledger_;
  feed_cursor& cursor_;
  std::function<result<void>()> save_cursor_;
  std::function<bool()> is_enabled_, is_leading_;
  std::vector<connectors::kept_message> kept_;
  std::map<std::string, endpoint_input::ContentT> contents_;  // by key
  bool is_current_ = false, is_resumed_ = true;
};

}  // namespace millrace::gateway::feeds
