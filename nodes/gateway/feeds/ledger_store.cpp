// Only the feed's runner sends, so an operator's retry marks the record as waiting. A sent message
// ends as `filtered`, because a committed record could not be kept again after a replay.
#include "nodes/gateway/feeds/ledger_store.hpp"

#include <algorithm>
#include <thread>

namespace millrace::gateway::feeds {
namespace {

using connectors::kept_message;

constexpr std::uint32_t records_per_page = 500;
constexpr std::chrono::milliseconds outcome_poll_interval{100};
constexpr int outcome_polls_max = 100;

result<void> settle_one(endpoints::input_ledger& ledger, const std::string& record,
                        endpoint_input::Status status, bool is_new,
                        const endpoints::rejected_record* row = nullptr) {
  std::vector<endpoint_input::SettleT> outcomes(1);
  auto& command = outcomes.front();
  command.record = record;
  command.received = is_new;
  command.outcome = std::make_unique<endpoint_input::RecordRowT>();
  command.outcome->status = status;
  if (row != nullptr) command.rejection = std::make_unique<endpoints::rejected_record>(*row);
  return ledger.settle(std::move(outcomes));
}

}  // namespace

result<std::vector<endpoints::rejected_record>> kept_records(endpoints::input_ledger& ledger) {
  const auto state = ledger.state();
  if (!state) return state.error();
  std::vector<endpoints::rejected_record> out;
  while (out.size() < state->rejected - state->discarded) {
    const auto page = ledger.list(out.empty() ? 0 : out.back().number, records_per_page);
    if (!page) return page.error();
    if (page->empty()) break;
    out.insert(out.end(), page->begin(), page->end());
  }
  return out;
}

kept_message kept_message_of(const endpoints::rejected_record& row) {
  kept_message out{row.key,  row.summary, row.source, row.recipient,
                   row.code, row.reason,  row.waiting};
  out.holds = row.holds;
  return out;
}

result<endpoint_input::FoundT> retry_kept_message(endpoints::input_ledger& ledger,
                                                  endpoints::rejected_record row) {
  if (row.waiting) return ledger.record(row.record);
  const auto asked = settle_one(ledger, row.record, endpoint_input::Status::waiting, false, &row);
  if (!asked) return asked.error();
  for (int polls = 1;; ++polls) {
    std::this_thread::sleep_for(outcome_poll_interval);
    auto found = ledger.record(row.record);
    if (!found || !found->rejection || !found->rejection->waiting || polls == outcome_polls_max)
      return found;
  }
}

result<void> ledger_store::refresh() {
  if (is_current_) return {};
  const auto rows = kept_records(ledger_);
  if (!rows) return rows.error();
  kept_.clear();
  contents_.clear();
  for (const auto& row : *rows)
    contents_[kept_.emplace_back(kept_message_of(row)).key()] = *row.current;
  is_current_ = true;
  return {};
}

result<std::string> ledger_store::event_of(const kept_message& one) {
  return ledger_.load(endpoints::id_of_record_key(one.key()), contents_[one.key()]);
}

result<void> ledger_store::keep(const kept_message& one, const std::string& event) {
  const auto key = one.key(), record = endpoints::id_of_record_key(key);
  const auto known = std::ranges::find(kept_, key, &kept_message::key);
  const bool is_new = known == kept_.end();
  const auto content =
      is_new ? ledger_.store(record, event) : result<endpoint_input::ContentT>(contents_[key]);
  if (!content) return content.error();
  endpoints::rejected_record row;
  row.key = one.event;
  row.source = one.actor;
  row.summary = one.type;
  row.code = one.code;
  row.reason = endpoints::display_text(redact ? redact(one.reason) : one.reason);
  row.recipient = one.recipient;
  row.holds = one.holds;
  row.current = std::make_unique<endpoint_input::ContentT>(*content);
  const auto status =
      one.is_waiting ? endpoint_input::Status::waiting : endpoint_input::Status::rejected;
  if (auto settled = settle_one(ledger_, record, status, is_new, &row); !settled) return settled;
  contents_[key] = *content;
  (is_new ? kept_.emplace_back() : *known) = one;
  return {};
}

result<void> ledger_store::remove(const kept_message& one) {
  const auto key = one.key();
  auto settled = settle_one(ledger_, endpoints::id_of_record_key(key),
                            endpoint_input::Status::filtered, false);
  if (!settled) return settled;
  std::erase_if(kept_, [&](const kept_message& other) { return other.key() == key; });
  contents_.erase(key);
  return {};
}

std::string ledger_store::record_of_name(const std::string& name) const {
  return endpoints::id_of_record_key(cursor_.identity.start + '\n' + name);
}

result<bool> ledger_store::was_sent(const std::string& name) {
  const auto found = ledger_.record(record_of_name(name));
  if (!found) return found.error();
  return found->record != nullptr;
}

result<void> ledger_store::note_sent(const std::string& name) {
  return settle_one(ledger_, record_of_name(name), endpoint_input::Status::committed, true);
}

bool ledger_store::ends_group(const std::string& event) const {
  return std::ranges::count(cursor_.group_ends, event) > 0;
}

result<void> ledger_store::note_group_end(const std::string& event) {
  if (!can_keep() || ends_group(event)) return {};
  cursor_.group_ends.push_back(event);
  return save_cursor_();
}

}  // namespace millrace::gateway::feeds
