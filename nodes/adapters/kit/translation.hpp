// The translation of one document into commands: reads values and plant state, and collects the
// result. The first fault decides the outcome, so a reader need not check after every field.
// It goes on after a fault, because a hold that it finds later is still sent.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "nodes/adapters/kit/connector.hpp"
#include "nodes/adapters/kit/value_reader.hpp"
#include "nodes/adapters/kit/xml/xml_tree.hpp"

namespace millrace::documents {

[[nodiscard]] bool is_one_of(std::string_view value, names choices);
/// Sets the member unless the value is empty.
void set_given(json_value& object, std::string_view key, const std::string& value);
/// The items of an array member; none if it is absent.
[[nodiscard]] const json_value::array& items_of(const json_value& object, std::string_view key);
/// 128 bits of the SHA-256, in hexadecimal.
[[nodiscard]] std::string fingerprint(std::string_view text);
/// The UN/ECE Recommendation 20 code for a unit as ERPs write it ("KG", "St"); empty if unknown.
/// Entries "FROM=TO" of the `units` setting come first.
[[nodiscard]] std::string unit_code_of(const std::string& written,
                                       const connectors::setting_values& settings);

class translation {
 public:
  /// `endpoint` outlives the translation. With System::none as its system, each command is sent as
  /// the system that owns it.
  translation(const connectors::endpoint_context& endpoint, std::string record_key,
              std::string hint = {});

  [[nodiscard]] const connectors::setting_values& settings() const { return endpoint_.settings; }
  [[nodiscard]] const connectors::endpoint_context& endpoint() const { return endpoint_; }
  [[nodiscard]] const std::string& key() const { return key_; }
  /// The record's `input_record::format`.
  [[nodiscard]] const std::string& hint() const { return hint_; }
  [[nodiscard]] const connectors::value_reader& values() const { return values_; }
  [[nodiscard]] const std::string& time_zone();
  [[nodiscard]] bool speaks_for(System system) const;
  /// False if the `sites` setting excludes that site. An empty site is never excluded.
  [[nodiscard]] bool serves(const std::string& site) const;
  /// An actor's state; null if it does not exist.
  [[nodiscard]] json_value state(std::string_view kind, const std::string& id);
  /// All child rows of an actor's table.
  [[nodiscard]] json_value::array rows(const std::string& kind, const std::string& id,
                                       const std::string& table);
  /// One of them; null if it does not exist.
  [[nodiscard]] json_value row(const std::string& kind, const std::string& id,
                               const std::string& table, const std::string& key);
  /// The id of the only actor whose indexed field has that value; empty if there is none.
  [[nodiscard]] std::string find(std::string_view kind, std::string_view field,
                                 const std::string& value);
  [[nodiscard]] std::vector<std::string> find_all(std::string_view kind, std::string_view field,
                                                  const std::string& value);
  /// The id for the number of an "order" or a "material": that of the object that exists with or
  /// without leading zeros. A new number loses the zeros with which SAP pads it.
  [[nodiscard]] std::string id_of(const std::string& kind, const std::string& written);

  /// The first of these children that has text. Rejects the document if there is none.
  element required(element parent, names wanted);
  /// These three give zero or "" for an empty field, and reject the document for a malformed one.
  [[nodiscard]] decimal number(element field);
  [[nodiscard]] std::string unit(element field);
  [[nodiscard]] std::string time(element field,
                                 tables::date_means date_only = tables::date_means::start_of_day);

  /// The reference is valid until the next call.
  connectors::input_command& send(System owner, std::string kind, std::string id,
                                  std::string command, json_value body = json_value::make_object());
  /// As `send` for place-hold, as a stop: it is sent whatever else is wrong with the document.
  connectors::input_command& hold(System owner, std::string kind, std::string id, json_value body);
  [[nodiscard]] std::span<const connectors::input_command> commands() const {
    return out_.commands;
  }
  [[nodiscard]] bool has_commands() const { return !out_.commands.empty(); }
  /// Makes the last command, a stop, the fallback of the one before it. It is then sent only if
  /// the record is kept.
  void reserve_last_stop();
  /// Reports the result of a delivery. A success that names no delivery is filtered.
  void settle(late_result outcome) {
    out_.skips_unknown_results = outcome.booked;
    out_.results.push_back(std::move(outcome));
  }
  void summarize(std::string summary) { out_.summary = std::move(summary); }
  /// Marks the document as a snapshot of `subject`; see `mapped_record::version`.
  void snapshot_of(std::string subject, std::string version);
  /// True if a snapshot of `subject` with a later version has been applied.
  [[nodiscard]] bool is_overtaken(const std::string& subject, const std::string& version);
  void liken(connectors::posting_likeness likeness) { out_.likeness = std::move(likeness); }
  /// Tells the operator about a part that was not applied.
  void note(const std::string& sentence);
  /// Names a part of the document as unread; see `connectors::unread_part`.
  void leave_unread(std::string name, bool essential);

  void reject(std::string reason) { stop(action::reject, std::move(reason)); }
  void reject(element where, const std::string& reason);
  void filter(std::string reason) { stop(action::filter, std::move(reason)); }
  /// Filters a document without commands, unless a part of it is left unread.
  void filter_if_empty(std::string reason) { empty_reason_ = std::move(reason); }
  void wait(std::string reason) { stop(action::wait, std::move(reason)); }
  /// As `wait`, but reading goes on, and a document without a fault sends all its commands. A retry
  /// sends only those that are new, so they need different suffixes.
  void send_and_wait(std::string reason) { awaited_ = std::move(reason); }
  [[nodiscard]] bool stopped() const { return out_.what != action::submit || outage_.has_value(); }

  /// An error if the plant could not be read.
  [[nodiscard]] result<connectors::mapped_record> finish() &&;

 private:
  using action = connectors::mapped_record::action;
  void stop(action what, std::string reason);

  const connectors::endpoint_context& endpoint_;
  connectors::value_reader values_;
  std::string key_;
  std::string hint_;
  std::string empty_reason_;
  std::string awaited_;
  std::map<std::pair<std::string, std::string>, std::string> ids_;  // by kind and written number
  std::string time_zone_;
  connectors::mapped_record out_;
  std::optional<error> outage_;
};

}  // namespace millrace::documents
