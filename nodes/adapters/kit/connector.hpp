// The interface between Millrace and one protocol: a descriptor, an output for deliveries and an
// input for records. See docs/guides/write-a-connector.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/api/engine.hpp"
#include "nodes/adapters/kit/connector_settings.hpp"
#include "nodes/adapters/mapping.hpp"
#include "nodes/common/json_value.hpp"

namespace millrace::connectors {

struct journal_position {
  std::uint64_t index = 0;
  std::uint32_t ordinal = 0;
};

struct changed_actors {
  std::set<std::pair<std::string, std::string>> actors = {};  // kind and id
  journal_position next = {};
  bool more = false;
};

/// A field for `plant_reader::find` with the kind "batch": any supplier lot after a lot's first.
inline constexpr std::string_view further_supplier_lot = "further_supplier_lot";

/// Read access to the endpoint's plant. Thread-safe. Calls block, so they are not allowed in
/// `attempt_delivery` or `preview`.
class plant_reader {
 public:
  virtual ~plant_reader() = default;
  /// The State table of an actor as JSON. Errors: actor.unknown if it does not exist; any other
  /// error is temporary.
  [[nodiscard]] virtual result<json_value> state(std::string_view kind, std::string_view id) = 0;
  /// The ids of all actors of a kind whose indexed field has this value.
  [[nodiscard]] virtual result<std::vector<std::string>> find(std::string_view kind,
                                                              std::string_view field,
                                                              std::string_view value) = 0;
  /// The plant's IANA time zone; "UTC" if it has none.
  [[nodiscard]] virtual result<std::string> time_zone() = 0;
  /// Some ids of a kind after `after`, in order; none at the end.
  [[nodiscard]] virtual result<std::vector<std::string>> ids(const std::string& /*kind*/,
                                                             const std::string& /*after*/) {
    return error{"node.not_ready", "This needs a running plant."};
  }
  /// Some of the actors that changed after a position. Without one, the current position.
  [[nodiscard]] virtual result<changed_actors> changes(std::optional<journal_position> /*after*/) {
    return error{"node.not_ready", "This needs a running plant."};
  }
  /// All child rows of an actor's table, as JSON.
  [[nodiscard]] virtual result<json_value::array> rows(const std::string& /*kind*/,
                                                       const std::string& /*id*/,
                                                       const std::string& /*table*/) {
    return error{"node.not_ready", "This needs a running plant."};
  }
  /// The highest `mapped_record::version` that an endpoint has committed for a subject; else empty.
  [[nodiscard]] virtual result<std::string> last_version(const std::string& /*endpoint*/,
                                                         const std::string& /*subject*/) {
    return std::string();
  }
  /// The child row with that key, as JSON; null if the row or its actor does not exist.
  [[nodiscard]] virtual result<json_value> row(const std::string& /*kind*/,
                                               const std::string& /*id*/,
                                               const std::string& /*table*/,
                                               const std::string& /*key*/) {
    return error{"node.not_ready", "This needs a running plant."};
  }
  /// Whether an endpoint has committed a record with that `input_record::key`.
  [[nodiscard]] virtual result<bool> has_committed(const std::string& /*endpoint*/,
                                                   const std::string& /*record_key*/) {
    return false;
  }
  /// True while a gap of a restore or a failover is open. A block that the plant's holds do not
  /// explain may then be that of a lost hold, and must stay.
  [[nodiscard]] virtual result<bool> may_lack_holds() { return false; }
};

struct input_command;

/// What a connector knows about the endpoint that it serves. Copy what you need.
struct endpoint_context {
  std::string plant;
  std::string name;
  System system = System::none;
  setting_values settings = {};  // validated, with defaults added and secrets resolved
  std::shared_ptr<plant_reader> reader = {};
  bool allow_loopback = false;  // the node runs with --dev
  /// Submits one command under an idempotency key, e.g. the response to a stock query. Blocks. A
  /// refusal is returned as an error.
  std::function<result<void>(const input_command&, std::string_view key)> submit = {};
  bool is_input_only = false;  // the endpoint has `direction=in`
  /// The values of the setting `mapping_secrets`, by the names that the mapping uses.
  std::map<std::string, std::string> mapping_secrets = {};
};

/// Sends deliveries. `attempt_delivery` and `preview` are thread-safe and must not block. The
/// destructor completes every outstanding attempt.
class output : public sink {
 public:
  /// What an attempt would send, without contacting the other system.
  [[nodiscard]] virtual result<mapped_request> preview(const attempt& a) const = 0;
};

/// An output written as blocking calls. Wrap it with `run_on_workers`.
class blocking_output {
 public:
  virtual ~blocking_output() = default;
  /// Every network call in it needs a timeout.
  [[nodiscard]] virtual attempt_result deliver(const attempt& a) = 0;
  /// As `output::preview`; may run at the same time as `deliver`.
  [[nodiscard]] virtual result<mapped_request> preview(const attempt& a) const = 0;
  /// As `sink::limits`. The concurrency defaults to the number of workers.
  [[nodiscard]] virtual delivery_limits limits() const { return {}; }
};

/// Runs at most `workers` calls of `deliver` at a time. Holds overtake other waiting deliveries.
[[nodiscard]] std::unique_ptr<output> run_on_workers(std::unique_ptr<blocking_output> blocking,
                                                     std::size_t workers = 1);

/// One unit of input, such as a document or a row. It must be enough for `input::map` on any node.
struct input_record {
  /// Identifies this version of the record within the endpoint. A key that was committed before is
  /// a duplicate. Empty = a hash of `content`.
  std::string key;
  std::string content;      // the original bytes
  std::string source = {};  // for the operator: "orders.xml, document 2"
  std::string format = {};  // a hint from `poll` or `split` to `map`
  std::string origin = {};  // a hash of its file, for `posting_likeness`; empty in a retry
  /// What `map` reads of the record's message, such as a header, as a JSON object. It is kept with
  /// a rejected record (feature level 7).
  std::string message = {};
};

/// A command for an actor of the endpoint's plant, as the HTTP API takes it.
struct input_command {
  std::string kind;  // "order"
  std::string id;
  std::string command;  // "request-release"
  json_value body = json_value::make_object();
  /// The idempotency key covers the record's key, kind, id, command and this suffix. Commands of a
  /// record that agree in all of these are numbered in order.
  std::string key_suffix = {};
  System system = System::none;                // the sender; none = the endpoint's system
  std::vector<std::string> duplicate_on = {};  // refusal codes that mean "already done"
  std::vector<std::string> wait_on = {};       // refusal codes that mean "try again later"
  std::vector<std::string> fall_back_on = {};  // refusal codes that run `fallback` instead
  std::vector<input_command> fallback = {};    // "create, else change"
  std::string signature_meaning = {};          // for signed commands
  std::string signature_reason = {};
  /// A hold that is sent even if the record is rejected or waits, or an earlier command is refused.
  /// Stops with the same kind and id need different suffixes.
  bool is_stop = false;
};

/// A part of a record that the connector did not read, or a mapped part that the record lacks.
struct unread_part {
  std::string name;        // the same in every record, so without positions and values
  bool essential = false;  // it can carry stock, genealogy, a status or an expiry date
};

/// For a record that adds quantities and has no id of its own. If a record of another origin had
/// the same `effect`, and no mark that both have differs, this one is kept as a possible repeat.
struct posting_likeness {
  std::string effect = {};                        // empty = no check
  std::map<std::string, std::string> marks = {};  // values that tell two real postings apart
  std::string origin = {};                        // default: that of the record
  std::string advice = {};                        // for the operator: how to avoid the doubt
  bool is_change = false;  // it says that it replaces a record, so no mark clears it
};

/// What a record means.
struct mapped_record {
  enum class action : std::uint8_t {
    submit,  // run `commands` in order; the first unexpected refusal rejects the record
    filter,  // not for us, such as one of Millrace's own postings
    reject,  // keep it for the operator
    wait     // keep it and retry automatically, e.g. until its master data arrives
  };
  action what = action::submit;
  std::vector<input_command> commands = {};  // with reject and wait, only the stops are sent
  std::string reason = {};   // why it is not submitted; with submit, an optional note
  std::string summary = {};  // for the operator: "LOIPRO order 4711"
  /// For snapshots that may arrive out of order: the record is filtered if `version` sorts below
  /// (bytewise) the last version committed for `subject`. Empty = no check.
  std::string subject = {};
  std::string version = {};
  /// Named in the outcome and counted per endpoint. An essential part rejects the record.
  std::vector<unread_part> unread = {};
  posting_likeness likeness = {};  // not used together with `subject`
  /// With submit: results of deliveries to the endpoint's system. They follow the commands.
  std::vector<late_result> results = {};
  bool skips_unknown_results = false;  // else one that names no delivery rejects the record
};

/// A waiting record counts as rejected until a retry succeeds.
enum class record_status : std::uint8_t { committed, duplicate, filtered, rejected, waiting };

struct record_outcome {
  record_status status = record_status::committed;
  std::string reason = {};
};

struct input_page {
  std::vector<input_record> records;
  std::string cursor;  // UTF-8, at most 64 KiB; each change is a journal entry
  bool more = false;   // poll again at once
  /// Set if the poll has left data for later that may have arrived at any time after this.
  std::optional<std::chrono::steady_clock::time_point> unread_since = {};
};

/// What an external system has of the block that a lot's holds need.
struct block_reading {
  enum class finding : std::uint8_t {
    intact,
    too_small,
    gone,
    repaired,  // a user had removed it, and the input has restored it
    surplus    // Millrace's own block covers more than is held, and a release would reduce it
  };
  finding what = finding::intact;
  std::string detail = {};  // for the operator, unless it is intact
  bool is_unseen = false;   // intact only because the system lacks the lot, as `detail` says

  [[nodiscard]] bool covers_holds() const {
    return what == finding::intact || what == finding::surplus;
  }
};

/// Held lots that users of an external system have touched.
struct disturbed_lots {
  std::set<std::string> ids = {};
  bool all = false;
};

/// An HTTP request for an input.
struct pushed_message {
  std::string body;
  std::map<std::string, std::string, std::less<>> headers = {};  // names in lower case
  std::string source = {};  // the `source` query parameter, usually a file name
  std::string id = {};      // of a message from a queue: the same in a redelivery
};

/// The response to a pushed message, for a sender that expects its own protocol.
struct pushed_reply {
  int status = 200;
  std::string media_type = {};
  std::string body = {};
};

/// Reads records. Calls on one instance may block and never overlap. Only the plant's leader polls.
/// Any node may take a pushed message or retry a record, and opens a new instance to do so.
class input {
 public:
  virtual ~input() = default;
  /// The records after `cursor`, which is empty at first. Called every `poll_interval_ms` if the
  /// connector declares that setting, else every second. After a failure the same cursor is polled
  /// again.
  [[nodiscard]] virtual result<input_page> poll(const std::string& cursor) {
    return input_page{{}, cursor};
  }
  /// Called once the page's outcomes (one per record) and its cursor are committed, e.g. to archive
  /// a file. A crash can skip this call; the next `poll` then gets the new cursor.
  [[nodiscard]] virtual result<void> acknowledge(const input_page& /*page*/,
                                                 std::span<const record_outcome> /*outcomes*/) {
    return {};
  }
  /// Checks the signature of a message that came without a Millrace token. An error becomes 401.
  [[nodiscard]] virtual result<void> authenticate(const pushed_message& /*message*/) {
    return error{"auth.missing", "This endpoint needs a bearer token."};
  }
  /// The records in a pushed message. On an error the whole body is kept as one rejected record.
  [[nodiscard]] virtual result<std::vector<input_record>> split(const pushed_message& message) {
    return std::vector<input_record>{{{}, message.body, message.source}};
  }
  /// Has no side effects: it may run more than once for a record, and serves dry runs. It sees the
  /// effects of earlier records on the actors that it reads. Return an error only for a temporary
  /// failure, such as one of `plant_reader`.
  [[nodiscard]] virtual result<mapped_record> map(const input_record& record) = 0;
  /// True if `map` reads no actor that records change. Similar records are then committed together.
  [[nodiscard]] virtual bool maps_without_state() const { return false; }
  /// One reading for each lot, with a number of requests that does not grow with the lots. Writes
  /// nothing. Called between polls, if the connector declares `verify_interval_setting()`.
  [[nodiscard]] virtual result<std::vector<block_reading>> read_blocks(
      std::span<const std::string> /*lots*/) {
    return error{"config.invalid", "The connector cannot read holds back."};
  }
  /// The lots since the last call. Their holds are verified without waiting for the schedule.
  [[nodiscard]] virtual disturbed_lots take_disturbed() { return {}; }
  /// True if `read_blocks` can find a `surplus`. The lots of released holds are then read too.
  [[nodiscard]] virtual bool finds_surplus() const { return false; }
  /// Replaces the response to a pushed message. `report` is the usual response with the outcome of
  /// each record, or the reason why the message was not taken. Nothing = send `report`.
  [[nodiscard]] virtual std::optional<pushed_reply> reply(const pushed_message& /*message*/,
                                                          const result<json_value>& /*report*/) {
    return std::nullopt;
  }
};

/// One line of `millrace endpoint test`.
struct check_result {
  enum class verdict : std::uint8_t { passed, failed, skipped };
  std::string name;
  verdict what = verdict::passed;
  std::string detail = {};
};

struct directions {
  bool in = false;
  bool out = false;
};

struct connector {
  std::string name = {};
  std::string summary;  // one sentence
  std::vector<setting> settings = {};
  /// The sides that these settings turn on. Null = every side that the connector has.
  std::function<directions(const setting_values&)> enabled = {};
  /// Null = the connector lacks that side. Neither contacts the other system or writes anything:
  /// they also run to validate a new endpoint. Error: config.invalid.
  std::function<result<std::unique_ptr<output>>(const endpoint_context&)> open_output = {};
  std::function<result<std::unique_ptr<input>>(const endpoint_context&)> open_input = {};
  /// Checks connection, credentials and permissions. May block; writes nothing.
  std::function<std::vector<check_result>(const endpoint_context&)> check = {};
  /// True if the source keeps nothing while no node reads it, so that a change of leader loses
  /// records. Null = false.
  std::function<bool(const setting_values&)> is_live_input = {};
  /// What the input cannot see although it works, for recalls: "rows that ...". Null or empty =
  /// nothing.
  std::function<std::string(const setting_values&)> may_miss = {};
};

/// The table in connector_table.cpp.
[[nodiscard]] std::span<const connector> all_connectors();
/// Null if there is no such connector.
[[nodiscard]] const connector* find_connector(std::string_view name);

}  // namespace millrace::connectors
