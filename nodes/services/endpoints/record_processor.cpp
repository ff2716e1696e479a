// A group of independent records is settled before any record that depends on them runs. A crash
// repeats at most that group, and its commands replay under their idempotency keys.
#include "nodes/services/endpoints/record_processor.hpp"

#include "nodes/adapters/kit/exception_guard.hpp"
#include "nodes/adapters/kit/message_reader.hpp"
#include "nodes/adapters/kit/stops.hpp"
#include "nodes/adapters/kit/thread_progress.hpp"
#include "nodes/adapters/kit/unread_parts.hpp"
#include "nodes/adapters/mapping/script_allowance.hpp"
#include "nodes/services/endpoints/late_results.hpp"
#include "nodes/services/endpoints/message_sources.hpp"
#include "nodes/services/endpoints/record_schedule.hpp"
#include "nodes/services/endpoints/recurring_holds.hpp"
#include "nodes/services/endpoints/repeat_check.hpp"
#include "nodes/services/endpoints/spreading_holds.hpp"
#include "nodes/services/endpoints/trial_mapper.hpp"

namespace millrace::endpoints {
namespace {

using connectors::input_record;
using connectors::mapped_record;
using endpoint_input::Status;
using record_reports = std::vector<record_report>;

constexpr std::size_t group_records_max =
    250;  // a hold waits for the inputs that actors already have
constexpr std::size_t unread_parts_max = 200, unread_name_bytes_max = 200;
constexpr std::size_t named_stops_max = 10;
constexpr std::size_t trial_records_max = 64;
constexpr std::string_view repeat_warning = "This may repeat or correct an earlier record.";
/// Starts the id of a status record that applies again. Other ids are hexadecimal.
constexpr char restated_mark = 's';

/// For two results of `committed_digest`.
bool has_same_commands(std::string_view earlier, std::string_view digest) {
  return earlier.size() == digest.size() && earlier.ends_with(digest.substr(digest.size() / 2));
}

bool is_kept(Status status) { return status == Status::rejected || status == Status::waiting; }

std::string record_id(const input_record& record) {
  return record.key.empty() ? short_digest(record.content) : id_of_record_key(record.key);
}

/// Every new leader would read the record again, so it must not end the process.
result<mapped_record> map_or_reject(connectors::input& source, const input_record& record,
                                    const connectors::setting_values& settings) {
  if (auto allowed = script_allowance::check(); !allowed) return std::move(allowed).error();
  try {
    auto mapped = source.map(record);
    connectors::note_thread_progress();
    if (mapped) connectors::report_unread(*mapped, settings);
    return mapped;
  } catch (...) {
    return mapped_record{
        mapped_record::action::reject,
        {},
        "The connector failed on this record: " + connectors::current_exception_text()};
  }
}

/// Bounded, because they are journaled with every record. The reason says how many there are.
std::vector<std::string> unread_names(const mapped_record& mapped,
                                      const resolved_endpoint& endpoint) {
  std::vector<std::string> names;
  for (const auto& part : mapped.unread) {
    if (names.size() == unread_parts_max) break;
    const auto name = endpoint.redact(part.name);
    names.push_back(display_text(name.substr(0, unread_name_bytes_max)) +
                    (name.size() > unread_name_bytes_max ? "..." : ""));
  }
  return names;
}

/// The command that was just refused is not sent again, but a wider hold in its fallback is.
std::vector<connectors::input_command> unsent_stops(
    std::span<const connectors::input_command> commands, const record_report& report) {
  const auto& lines = report.commands.items();
  const auto cause = lines.empty() ? json_value::make_object() : lines.back();
  const auto is_cause = [&](const connectors::input_command& stop) {
    return cause.text("kind") == stop.kind && cause.text("id") == stop.id &&
           cause.text("command") == stop.command;
  };
  const bool is_cause_unclear = std::ranges::count_if(commands, is_cause) > 1;
  std::vector<connectors::input_command> stops;
  for (const auto& one : commands)
    if (one.is_stop && (is_cause_unclear || !is_cause(one))) stops.push_back(one);
  for (const auto& one : commands)
    std::ranges::move(connectors::stops_in(one.fallback), std::back_inserter(stops));
  return stops;
}

/// Such a command can change the time zone, on which every mapping depends.
bool changes_plant(std::span<const connectors::input_command> commands) {
  return std::ranges::any_of(commands, [](const connectors::input_command& one) {
    return one.kind == "plant" || changes_plant(one.fallback);
  });
}

/// False if the record cannot be mapped now.
bool only_stops(connectors::input& source, const input_record& record,
                const connectors::setting_values& settings) {
  const auto mapped = map_or_reject(source, record, settings);
  return mapped && std::ranges::all_of(mapped->commands, &connectors::input_command::is_stop);
}

std::string note_of(const record_report& report) {
  std::string note;
  for (const auto& part : {report.source, report.key, report.summary, report.reason})
    if (!part.empty()) note += (note.empty() ? "" : "; ") + part;
  return note;
}

result<record_reports> as_list(result<record_report> report) {
  if (!report) return report.error();
  return record_reports{std::move(*report)};
}

}  // namespace

fair_mutex& input_environment::record_mutex(const std::string& plant, const std::string& endpoint) {
  const std::lock_guard lock(mutex_);
  return endpoints_[plant + '/' + endpoint].records;
}

connectors::known_actors& input_environment::known_to(const std::string& plant,
                                                      const std::string& endpoint) {
  const std::lock_guard lock(mutex_);
  return endpoints_[plant + '/' + endpoint].known;
}

input_options options_of(const rejected_record& kept, run_mode mode) {
  return {mode, kept.sender, kept.systems, kept.overrides};
}

struct record_processor::work {
  const input_record& record;
  std::string id;
  arrival how;
  std::optional<mapped_record> unsplit = {};  // the verdict on a whole message, instead of `map`
  std::size_t position = 0;                   // in its page or message
  std::optional<mapped_record> early = {};    // from `map_early` or a trial
  endpoint_input::FoundT before = {};
  std::optional<mapped_record> mapped = {};  // none if the ledger decides the outcome
  std::string digest = {};                   // `committed_digest`, if it is mapped
  endpoint_input::SettleT settlement = {};
  record_report report = {};
  bool has_reused_key = false;   // `id` is then derived from the key and the content
  bool needs_person = false;     // a retry would apply it, so it must not be automatic
  bool may_spread_hold = false;  // by its commands, before its links are known
  bool is_settled = false;
};

result<std::unique_ptr<record_processor>> record_processor::open(input_environment& shared,
                                                                 const std::string& plant,
                                                                 definition endpoint,
                                                                 input_options options) {
  auto given = values_of(endpoint);
  for (const auto& pair : options.overrides) {
    const auto sign = pair.find('=');
    given.values[pair.substr(0, sign)].push_back(pair.substr(sign + 1));
  }
  set_values(endpoint, given);
  auto ready = shared.factory.resolve(plant, endpoint);
  if (!ready) return ready.error();
  auto reader = std::make_shared<tracking_reader>(std::move(ready->context.reader),
                                                  shared.known_to(plant, endpoint.name));
  ready->context.reader = reader;
  auto opened = ready->open_input();
  if (!opened) return opened.error();
  return std::make_unique<record_processor>(shared, std::move(*ready), std::move(reader),
                                            std::move(*opened), std::move(options));
}

record_processor::record_processor(input_environment& shared, resolved_endpoint endpoint,
                                   std::shared_ptr<tracking_reader> reader,
                                   std::unique_ptr<connectors::input> opened, input_options options)
    : shared_(shared),
      resolved_(std::move(endpoint)),
      reader_(std::move(reader)),
      input_(std::move(opened)),
      options_(std::move(options)),
      secrets_(std::make_shared<const std::vector<std::string>>(resolved_.secrets)),
      ledger_(shared.engine, resolved_.context.plant, resolved_.context.name,
              options_.operator_name.empty() ? options_.sender : options_.operator_name) {
  if (const auto& settings = resolved_.context.settings; settings.has("mapping"))
    if (const auto rules = mapping::load(settings.text("mapping"))) {
      const auto* inbound = (*rules)->file().find("inbound");
      has_mapped_keys_ = inbound != nullptr && inbound->has("key");
      has_mapped_holds_ =
          inbound != nullptr && inbound->dump().find("-hold\"") != std::string::npos;
    }
}

std::string record_processor::committed_digest(const input_record& record,
                                               const mapped_record& mapped) const {
  auto digest = short_digest(record.content);
  if (!has_mapped_keys_) return digest;
  std::string meaning;
  for (const auto& c : mapped.commands)
    meaning += c.kind + '\n' + c.id + '\n' + c.command + '\n' + c.body.dump();
  for (const auto& one : mapped.results)
    meaning += one.name + (one.booked ? "\nbooked" : "\nrejected");
  return digest + short_digest(meaning);
}

result<void> record_processor::compare_with_earlier(work& item, const std::string& earlier_digest) {
  const auto content = short_digest(item.record.content);
  const bool may_differ = has_mapped_keys_ && !earlier_digest.starts_with(content);
  if (item.unsplit || (!may_differ && !has_mapped_holds_)) return {};
  const auto mapped = map_or_reject(*input_, item.record, resolved_.context.settings);
  if (!mapped) return mapped.error();
  // Earlier versions kept no digest of the commands.
  item.has_reused_key =
      may_differ && earlier_digest.size() != content.size() &&
      mapped->what != mapped_record::action::filter &&
      (mapped->what == mapped_record::action::reject ||
       !has_same_commands(earlier_digest, committed_digest(item.record, *mapped)));
  if (item.has_reused_key) {
    item.id = short_digest(item.id + item.record.content);
    return {};
  }
  if (may_differ) item.report.reason = mapped->reason;
  if (mapped->what != mapped_record::action::submit || mapped->subject.empty() ||
      !mapped->version.empty())
    return {};
  const auto status = restate(*resolved_.context.reader, mapped->commands);
  if (!status) return status.error();
  if (!status->commands.empty())
    item.id = restated_mark + short_digest(item.id + status->occurrence);
  return {};
}

result<void> record_processor::apply_known_key(work& item, mapped_record& mapped) {
  const auto keep = [&](const std::string& why) {
    item.needs_person = true;
    mapped.what = mapped_record::action::reject;
    mapped.reason = why + (mapped.reason.empty() ? "" : ' ' + mapped.reason);
  };
  if (item.id.starts_with(restated_mark)) {
    auto status = restate(*resolved_.context.reader, mapped.commands);
    if (!status) return status.error();
    mapped.commands = std::move(status->commands);
    if (mapped.what != mapped_record::action::submit) return {};
    mapped.reason =
        "An equal record was committed before, but the lot's status has changed since. To tell a "
        "new status from an old file, give the mapping a `key` with the time of the change.";
    if (status->is_doubtful && item.how != arrival::retried)
      keep("Retry this record to release the hold, or discard it.");
    return {};
  }
  const auto first_id = record_id(item.record);
  if (!has_mapped_keys_ || item.record.key.empty() || item.id == first_id) return {};
  const auto first = ledger_.record(first_id);
  if (!first) return first.error();
  if (first->record &&
      has_same_commands(first->record->digest, committed_digest(item.record, mapped))) {
    if (mapped.what == mapped_record::action::reject)
      keep("The key " + item.report.key +
           " was committed before, and this version differs only in parts that post nothing. If "
           "they matter, correct the lot or reverse the posting. Then discard this record.");
    if (mapped.what == mapped_record::action::submit) mapped.commands.clear();
  } else if (item.has_reused_key) {
    keep("The key " + item.report.key +
         " was committed before with other values. Retry this record to apply it as a further one, "
         "or discard it.");
  }
  return {};
}

command_runner record_processor::make_runner() const {
  const auto& at = resolved_.context;
  const auto& person = options_.operator_name.empty() ? options_.sender : options_.operator_name;
  return {shared_.engine, {at.plant, at.name, at.system, person, options_.allowed}, options_.mode};
}

result<record_reports> record_processor::take_polled(std::span<const input_record> records) {
  return take_all(records, arrival::polled);
}

result<record_reports> record_processor::take_pushed(const connectors::pushed_message& message) {
  const auto records = input_->split(message);
  if (records) return take_all(*records, arrival::pushed);
  const input_record whole{{}, message.body, message.source};
  const mapped_record verdict{mapped_record::action::reject, {}, describe_error(records.error())};
  auto runner = make_runner();
  return as_list(
      take_and_log({whole, short_digest(record_id(whole)), arrival::pushed, verdict}, runner));
}

result<record_reports> record_processor::retry(const rejected_record& kept,
                                               std::optional<std::string> correction) {
  auto content = correction ? result<std::string>(std::move(*correction))
                            : ledger_.load(kept.record, *kept.current);
  if (!content) return content.error();
  const input_record record{kept.key, std::move(*content), kept.source, kept.format,
                            {},       kept.message};
  auto runner = make_runner();
  if (!kept.unsplit && kept.format != connectors::whole_message_format)
    return as_list(take_and_log({record, kept.record, arrival::retried}, runner));
  const auto records = input_->split(connectors::message_kept_in(record));
  if (!records) {
    const mapped_record verdict{mapped_record::action::reject, {}, describe_error(records.error())};
    return as_list(take_and_log({record, kept.record, arrival::retried, verdict}, runner));
  }
  if (records->size() == 1 && records->front().format == connectors::whole_message_format)
    return as_list(take_and_log({record, kept.record, arrival::retried}, runner));
  auto reports = take_all(*records, arrival::pushed);
  if (!reports) return reports;
  const mapped_record verdict{mapped_record::action::filter, {}, "Replaced by its records."};
  if (const auto closed = take({record, kept.record, arrival::retried, verdict}, runner); !closed)
    return closed.error();
  return reports;
}

result<record_reports> record_processor::take_all(std::span<const input_record> records,
                                                  arrival how) {
  auto runner = make_runner();
  record_reports reports(records.size());
  // A dry run changes nothing, so only the order of its records tells what would exist by then.
  record_schedule schedule(records, options_.mode == run_mode::normal ? group_records_max : 1);
  std::size_t last_committed = 0;
  early_mappings early;
  trial_mapper trials([&](std::size_t at) {
    return map_or_reject(*input_, records[at], resolved_.context.settings);
  });
  spreading_holds holds(shared_.engine, resolved_.context.plant);
  while (!schedule.is_finished()) {
    auto positions = schedule.due();
    const auto is_urgent = [&] {
      return only_stops(*input_, records[positions.front()], resolved_.context.settings);
    };
    if (const auto spread = holds.wait_unless(is_urgent); !spread) return spread.error();
    if (holds.is_watching()) positions.resize(1);  // no other record may join the urgent one
    std::vector<work> due;
    due.reserve(positions.size());
    for (const auto at : positions)
      due.push_back({records[at], record_id(records[at]), how, {}, at});
    if (input_->maps_without_state()) map_early(due, early);
    std::unique_lock lock(shared_.record_mutex(resolved_.context.plant, resolved_.context.name));
    auto group = next_group(schedule, std::move(due), early, trials);
    if (!group) return group.error();
    const auto committed = commit(*group, runner);
    lock.unlock();
    for (auto& item : *group) {
      trials.forget(item.position);
      if (item.mapped && changes_plant(item.mapped->commands)) early.clear();
      if (!item.is_settled) continue;
      if (item.may_spread_hold || group->size() == 1) holds.watch(item.report);
      log(item.record, item.report);
      if (item.report.status == Status::committed)
        last_committed = std::max(last_committed, item.position);
      reports[item.position] = std::move(item.report);
    }
    if (!committed) return committed.error();
  }
  if (const auto spread = holds.wait(); !spread) return spread.error();
  // Master data may follow its order in the same message.
  for (std::size_t i = 0; i < last_committed; ++i) {
    if (reports[i].status != Status::waiting || reports[i].code == "command.deadline") continue;
    if (auto again = take({records[i], record_id(records[i]), arrival::retried}, runner))
      reports[i] = std::move(*again);
    if (reports[i].status != Status::waiting) log(records[i], reports[i]);
  }
  return reports;
}

void record_processor::map_early(std::span<const work> due, early_mappings& known) {
  tracking_reader::session tracking(*reader_);
  for (const auto& item : due) {
    const auto [entry, is_new] = known.try_emplace(item.position);
    if (!is_new) continue;
    auto mapped = map_or_reject(*input_, item.record, resolved_.context.settings);
    if (!mapped) return;  // `prepare` reports the failure
    const bool stops = std::ranges::any_of(mapped->commands, &connectors::input_command::is_stop);
    if (!tracking.take_reads().empty()) return;  // later records are likely to read too
    entry->second = *std::move(mapped);
    if (stops) return;  // a hold does not wait for the mapping of later records
  }
}

result<std::vector<record_processor::work>> record_processor::next_group(record_schedule& schedule,
                                                                         std::vector<work> due,
                                                                         early_mappings& early,
                                                                         trial_mapper& trials) {
  if (const auto found = look_up(due); !found) return found.error();
  tracking_reader::session tracking(*reader_);
  std::map<std::size_t, trial_mapper::trial> tried;
  // Each slice is as long as all before it. Little is wasted if a fence comes soon, and the first
  // records read the master data that later ones share.
  for (std::size_t i = 0, slice_end = 2; i < due.size(); ++i) {
    auto& item = due[i];
    if (i == slice_end && reader_->can_guess()) {
      slice_end = std::min(i + std::min(i, trial_records_max), due.size());
      std::vector<std::size_t> unknown;  // to the ledger, which may decide without a mapping
      for (auto at = i; at < slice_end; ++at)
        if (!due[at].before.record) unknown.push_back(due[at].position);
      tried = trials.try_all(tracking, unknown);
    }
    if (auto known = early.extract(item.position)) item.early = std::move(known.mapped());
    if (auto known = tried.extract(item.position)) {
      item.early = std::move(known.mapped().mapped);
      tracking.resume(std::move(known.mapped().reads));
    }
    std::vector ids{item.id};
    const auto prepared = prepare(item);
    if (!prepared && &item == &due.front()) return prepared.error();
    if (item.id != ids.front()) ids.push_back(item.id);
    auto reads = tracking.take_reads();
    if (reader_->can_guess()) trials.expect(item.position, std::move(reads.questions));
    // A later record that fails waits until it is the first, so that it holds up no earlier one.
    auto footprint = prepared ? footprint_of(item.mapped ? &*item.mapped : nullptr, reads, ids,
                                             input_->maps_without_state())
                              : record_footprint{.is_fence = true};
    item.may_spread_hold = footprint.is_fence || footprint.names_units;
    if (!schedule.plan(item.position, std::move(footprint))) break;
  }
  link_reader links(shared_.engine, resolved_.context.plant);
  add_links(schedule.new_footprints(), links);
  const auto chosen = schedule.take_group();
  if (chosen.size() == due.size()) return due;
  std::vector<work> group;
  group.reserve(chosen.size());
  for (auto& item : due)
    if (std::ranges::binary_search(chosen, item.position)) group.push_back(std::move(item));
  return group;
}

void record_processor::log(const input_record& record, const record_report& report) const {
  // An automatic retry that changes nothing would repeat its entry until the master data arrives.
  const bool still_waits = options_.mode == run_mode::probe && report.status == Status::waiting;
  if (shared_.log != nullptr && options_.mode != run_mode::dry_run && !still_waits)
    messages::log_record(*shared_.log, resolved_.context, secrets_, record, report);
}

result<record_report> record_processor::take_and_log(work item, command_runner& runner) {
  const auto& record = item.record;
  auto report = take(std::move(item), runner);
  if (report) log(record, *report);
  return report;
}

result<record_report> record_processor::take(work item, command_runner& runner) {
  std::unique_lock lock(shared_.record_mutex(resolved_.context.plant, resolved_.context.name));
  if (const auto found = look_up({&item, 1}); !found) return found.error();
  if (const auto prepared = prepare(item); !prepared) return prepared.error();
  if (item.is_settled) return std::move(item.report);
  if (const auto committed = commit({&item, 1}, runner); !committed) return committed.error();
  lock.unlock();
  spreading_holds holds(shared_.engine, resolved_.context.plant);
  holds.watch(item.report);
  (void)holds.wait();  // the record is settled, so a failure here must not hide its outcome
  return std::move(item.report);
}

result<void> record_processor::look_up(std::span<work> items) {
  std::map<std::string, std::string> digests;  // empty unless the record is committed
  if (items.size() == 1) {
    digests.try_emplace(items.front().id);
  } else {
    std::vector<std::string> ids;
    ids.reserve(items.size());
    for (const auto& item : items) ids.push_back(item.id);
    const auto known = ledger_.known(std::move(ids));
    if (!known) return known.error();
    for (const auto& one : *known) digests[one.record] = one.digest;
  }
  for (auto& item : items) {
    const auto known = digests.find(item.id);
    if (known == digests.end()) continue;
    if (known->second.empty()) {
      auto found = ledger_.record(item.id);
      if (!found) return found.error();
      item.before = std::move(*found);
    } else {
      item.before.record = std::make_unique<endpoint_input::RecordRowT>();
      item.before.record->status = Status::committed;
      item.before.record->digest = known->second;
    }
  }
  return {};
}

result<void> record_processor::prepare(work& item) {
  if (const auto* earlier = item.before.record.get();
      earlier != nullptr && earlier->status == Status::committed && item.how != arrival::retried) {
    const auto first_id = item.id;
    if (const auto compared = compare_with_earlier(item, earlier->digest); !compared)
      return compared.error();
    if (item.id != first_id) {
      auto found = ledger_.record(item.id);
      if (!found) return found.error();
      item.before = std::move(*found);
    }
  }
  const auto known = item.before.record ? *item.before.record : endpoint_input::RecordRowT();
  const bool dry = options_.mode == run_mode::dry_run;
  auto& report = item.report;
  report.key = display_text(item.record.key);
  report.source = display_text(item.record.source);
  if (item.how == arrival::retried && !dry && !is_kept(known.status)) {
    report.status = known.status;  // another retry came first
    item.is_settled = true;
    return {};
  }
  item.settlement.outcome = std::make_unique<endpoint_input::RecordRowT>(known);
  item.settlement.outcome->digest = short_digest(item.record.content);
  const bool same_content = known.digest.starts_with(item.settlement.outcome->digest);
  if (known.status == Status::committed) {
    report.status = Status::duplicate;
    if (!same_content)
      report.reason = "This key was committed before with different content." +
                      (report.reason.empty() ? "" : ' ' + report.reason);
  } else if (known.status == Status::discarded && same_content && item.how == arrival::polled) {
    report.status = Status::filtered;
    report.reason = "An operator discarded this record.";
  } else {
    return map(item);
  }
  return {};
}

result<void> record_processor::map(work& item) {
  auto mapped = item.unsplit ? result<mapped_record>(*item.unsplit)
                : item.early ? result<mapped_record>(*std::move(item.early))
                             : map_or_reject(*input_, item.record, resolved_.context.settings);
  if (!mapped && mapped.error().code == "actor.quarantined")  // concerns this record only
    mapped = mapped_record{mapped_record::action::wait, {}, mapped.error().detail};
  if (!mapped) return mapped.error();
  if (auto decided = apply_known_key(item, *mapped); !decided) return decided;
  // The digest has the mapping's own hold ids, so that it does not depend on the lots.
  item.digest = committed_digest(item.record, *mapped);
  if (has_mapped_holds_)
    if (auto numbered = number_holds(*resolved_.context.reader, mapped->commands); !numbered)
      return numbered;
  item.mapped = *std::move(mapped);
  return {};
}

result<void> record_processor::commit(std::span<work> group, command_runner& runner) {
  std::vector<std::string> subjects;
  for (const auto& item : group) {
    if (!item.mapped) continue;
    if (!item.mapped->subject.empty() && !item.mapped->version.empty())
      subjects.push_back(short_digest(item.mapped->subject));
    else if (!item.mapped->likeness.effect.empty())
      subjects.push_back(subject_of_effect(item.mapped->likeness.effect));
  }
  if (auto read = ledger_.prefetch_versions(subjects); !read) return read;
  std::vector<command_job> jobs;
  for (auto& item : group) {
    if (!item.mapped) continue;
    if (auto checked = check_subject(item); !checked) return checked;
    if (item.mapped->what == mapped_record::action::submit)
      jobs.push_back({item.id, item.mapped->commands, *item.settlement.outcome, item.report});
  }
  runner.run_together(jobs);
  std::vector<result_job> results;
  auto ran = jobs.begin();
  for (const auto& item : group) {
    if (ran == jobs.end() || &ran->report != &item.report) continue;
    if (!item.mapped->results.empty() && !ran->failure && !is_kept(item.report.status))
      results.push_back({*item.mapped, *ran});
    ++ran;
  }
  if (!results.empty())
    settle_deliveries(shared_.engine, runner.origin(), options_.mode == run_mode::dry_run, results);

  result<void> outcome;
  std::vector<work*> ended;
  auto job = jobs.begin();
  for (auto& item : group) {
    const bool has_run = job != jobs.end() && &job->report == &item.report;
    const auto failure = has_run ? (job++)->failure : std::nullopt;
    const auto concluded = failure ? result<void>(*failure) : conclude(item, runner);
    item.report.reason = display_text(resolved_.redact(std::move(item.report.reason)));
    if (concluded)
      ended.push_back(&item);
    else if (outcome)
      outcome = concluded;
  }
  if (options_.mode != run_mode::dry_run)
    if (auto settled = settle(ended); !settled) return settled;
  for (auto* item : ended) item->is_settled = true;
  return outcome;
}

result<void> record_processor::check_subject(work& item) {
  auto& mapped = *item.mapped;
  if (auto checked = keep_if_repeated(item, mapped); !checked) return checked;
  item.report.summary = display_text(mapped.summary);
  item.report.reason = mapped.reason;
  if (mapped.subject.empty() || mapped.version.empty()) return {};
  item.settlement.subject = short_digest(mapped.subject);
  item.settlement.version = display_text(mapped.version);
  const auto last = ledger_.last_version(item.settlement.subject);
  if (!last) return last.error();
  if (item.settlement.version < *last) {
    mapped.what = mapped_record::action::filter;
    item.report.reason = "Outdated: a later version of " + mapped.subject + " has been applied.";
  }
  return {};
}

result<void> record_processor::conclude(work& item, command_runner& runner) {
  if (!item.mapped) return {};
  const auto& mapped = *item.mapped;
  auto& report = item.report;
  switch (mapped.what) {
    case mapped_record::action::filter:
      report.status = Status::filtered;
      return {};
    case mapped_record::action::reject:
      report.status = Status::rejected;
      break;
    case mapped_record::action::wait:
      report.status = Status::waiting;
      break;
    case mapped_record::action::submit:
      // A parked fact replaces the reason, which must still name what was left out.
      if (!is_kept(report.status) && !mapped.reason.empty() && report.reason != mapped.reason)
        report.reason += ' ' + mapped.reason;
      break;
  }
  report.unread = item.settlement.unread = unread_names(mapped, resolved_);
  // The record's own pending command has completed, so nothing was left to do.
  if (report.status == Status::duplicate && item.before.rejection &&
      item.before.rejection->code == "command.deadline")
    report.status = Status::committed;
  if (is_kept(report.status)) return send_stops(item, mapped.commands, runner);
  // The sender may repeat the original of a corrected record, which is no reuse of its key.
  if (const auto* corrected = item.before.rejection.get(); corrected != nullptr && has_mapped_keys_)
    item.digest.replace(0, corrected->original->digest.size(), corrected->original->digest);
  item.settlement.outcome->digest = std::move(item.digest);
  return {};
}

result<void> record_processor::keep_if_repeated(work& item, mapped_record& mapped) {
  auto& likeness = mapped.likeness;
  if (mapped.what != mapped_record::action::submit || likeness.effect.empty() ||
      !mapped.subject.empty())
    return {};
  if (likeness.origin.empty()) likeness.origin = item.record.origin;
  auto found = check_repeat(ledger_, item.id, likeness);
  if (!found) return found.error();
  const auto* kept = item.before.rejection.get();
  const bool is_confirmed =
      item.how == arrival::retried && kept != nullptr && kept->reason.starts_with(repeat_warning);
  if (found->is_doubtful && !is_confirmed) {
    item.needs_person = true;
    mapped.what = mapped_record::action::reject;
    mapped.reason = std::string(repeat_warning) +
                    " Discard it if it is a repeat. Retry it to post it as well; for a correction, "
                    "reverse the earlier posting first. " +
                    likeness.advice;
    return {};
  }
  item.settlement.subject = std::move(found->subject);
  item.settlement.version = std::move(found->version);
  return {};
}

result<void> record_processor::send_stops(work& item,
                                          std::span<const connectors::input_command> commands,
                                          command_runner& runner) {
  auto& report = item.report;
  auto stops = unsent_stops(commands, report);
  const auto add_sentence = [&](const std::string& sentence) {
    if (report.reason.find(sentence) != std::string::npos) return;
    if (!report.reason.empty()) report.reason += report.reason.ends_with('.') ? " " : ". ";
    report.reason += sentence;
  };
  if (stops.size() > connectors::record_commands_max) {
    stops.resize(connectors::record_commands_max);
    add_sentence("Only its first 10,000 holds are sent. The other lots are not held.");
  }
  // The reason is cut when it is stored, so holds that are placed must not crowd out the others.
  std::size_t placed = 0, unplaced = 0;
  for (const auto& stop : stops) {
    record_report own;
    if (auto ran = runner.run(item.id, {&stop, 1}, *item.settlement.outcome, own); !ran) return ran;
    for (const auto& line : own.commands.items())
      if (line.text("outcome") != "applied_earlier") report.commands.push(line);
    // A hold on a lot that has not arrived yet must be retried without a person.
    if (own.status == Status::waiting && !item.needs_person) report.status = Status::waiting;
    const bool is_hold = stop.command == "place-hold";  // else a link, through which holds spread
    if (is_kept(own.status) && ++unplaced <= named_stops_max)
      add_sentence(is_hold ? "The hold is not placed yet: " + own.reason : own.reason);
    if (!is_kept(own.status) && is_hold && ++placed <= named_stops_max)
      add_sentence("The hold on " + stop.kind + ' ' + stop.id + " is placed.");
  }
  if (placed > named_stops_max || unplaced > named_stops_max)
    add_sentence("In all, " + std::to_string(placed) + " holds are placed, and " +
                 std::to_string(unplaced) + " holds or links are not.");
  return {};
}

result<rejected_record> record_processor::rejection_for(const work& item) {
  const auto* old = item.before.rejection.get();
  const auto& digest = item.settlement.outcome->digest;
  // The original arriving again does not undo an operator's correction.
  if (old != nullptr && item.how != arrival::retried && digest == old->original->digest &&
      digest != old->current->digest)
    return *old;
  auto row = old != nullptr ? *old : rejected_record();
  if (old == nullptr || digest != old->current->digest) {
    const auto stored = ledger_.store(item.id, item.record.content);
    if (!stored) return stored.error();
    row.current = std::make_unique<endpoint_input::ContentT>(*stored);
  }
  row.key = item.report.key;
  row.source = item.report.source;
  row.format = display_text(item.record.format);
  row.message = item.record.message;
  row.summary = item.report.summary;
  row.code = item.report.code;
  row.reason = item.report.reason;
  row.waiting = item.report.status == Status::waiting;
  row.unsplit = item.unsplit.has_value();
  row.sender = options_.sender;
  row.systems = options_.allowed;
  row.overrides = options_.overrides;
  return row;
}

result<bool> record_processor::describe_outcome(work& item) {
  auto& command = item.settlement;
  auto& report = item.report;
  command.record = item.id;
  command.received = item.how != arrival::retried;
  command.outcome->status = report.status;
  command.note = note_of(report);
  if (!is_kept(report.status)) return true;

  auto row = rejection_for(item);
  if (!row) return row.error();
  report.number = row->number;
  command.outcome->status = row->waiting ? Status::waiting : Status::rejected;
  if (!command.received && item.before.rejection &&
      pack_table(*row) == pack_table(*item.before.rejection) &&
      pack_table(*command.outcome) == pack_table(*item.before.record))
    return false;
  command.rejection = std::make_unique<rejected_record>(std::move(*row));
  return true;
}

result<void> record_processor::settle(std::span<work* const> items) {
  std::vector<endpoint_input::SettleT> outcomes;
  outcomes.reserve(items.size());
  for (auto* item : items) {
    const auto is_new = describe_outcome(*item);
    if (!is_new) return is_new.error();
    if (*is_new) outcomes.push_back(std::move(item->settlement));
  }
  if (auto settled = ledger_.settle(std::move(outcomes)); !settled) return settled;
  for (auto* item : items)
    if (is_kept(item->report.status) && item->report.number == 0)
      if (const auto after = ledger_.record(item->id); after && after->record)
        item->report.number = after->record->number;
  return {};
}

}  // namespace millrace::endpoints
