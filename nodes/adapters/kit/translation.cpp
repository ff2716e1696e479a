// Values of XML documents in Millrace's forms, and the outcome of a document.
// Numbers and times follow the same rules as in table files.
#include "nodes/adapters/kit/translation.hpp"

#include <algorithm>

#include "cluster/base/sha256.hpp"
#include "nodes/adapters/kit/stops.hpp"
#include "nodes/adapters/kit/unread_parts.hpp"
#include "schemas/text.hpp"

namespace millrace::documents {
namespace {

constexpr std::size_t note_bytes_max = 600;

}  // namespace

bool is_one_of(std::string_view value, names choices) {
  return std::ranges::find(choices, value) != choices.end();
}

void set_given(json_value& object, std::string_view key, const std::string& value) {
  if (!value.empty()) object.set(key, value);
}

const json_value::array& items_of(const json_value& object, std::string_view key) {
  static const json_value::array none;
  const auto* member = object.find(key);
  return member == nullptr ? none : member->items();
}

std::string fingerprint(std::string_view text) { return sha256_hex(text).substr(0, 32); }

std::string unit_code_of(const std::string& written, const connectors::setting_values& settings) {
  const auto code = connectors::value_reader(settings).unit(written);
  return code ? *code : "";
}

translation::translation(const connectors::endpoint_context& endpoint, std::string record_key,
                         std::string hint)
    : endpoint_(endpoint),
      values_(settings()),
      key_(std::move(record_key)),
      hint_(std::move(hint)),
      time_zone_(settings().text("time_zone")) {}

const std::string& translation::time_zone() {
  if (time_zone_.empty()) {
    const auto zone = endpoint_.reader->time_zone();
    if (!zone) outage_ = zone.error();
    time_zone_ = zone ? *zone : "UTC";
  }
  return time_zone_;
}

bool translation::speaks_for(System system) const {
  return endpoint_.system == System::none || endpoint_.system == system ||
         std::ranges::count(settings().list("speaks_for"), std::string(EnumNameSystem(system))) > 0;
}

bool translation::serves(const std::string& site) const {
  const auto sites = settings().list("sites");
  return site.empty() || sites.empty() || std::ranges::count(sites, site) > 0;
}

json_value translation::state(std::string_view kind, const std::string& id) {
  if (outage_ || !is_actor_id(id)) return {};
  auto found = endpoint_.reader->state(kind, id);
  if (found) return std::move(*found);
  if (found.error().code != "actor.unknown") outage_ = found.error();
  return {};
}

json_value::array translation::rows(const std::string& kind, const std::string& id,
                                    const std::string& table) {
  if (outage_) return {};
  auto found = endpoint_.reader->rows(kind, id, table);
  if (found) return std::move(*found);
  outage_ = found.error();
  return {};
}

json_value translation::row(const std::string& kind, const std::string& id,
                            const std::string& table, const std::string& key) {
  if (outage_ || !is_actor_id(id)) return {};
  auto found = endpoint_.reader->row(kind, id, table, key);
  if (found) return std::move(*found);
  outage_ = found.error();
  return {};
}

std::string translation::find(std::string_view kind, std::string_view field,
                              const std::string& value) {
  const auto ids = find_all(kind, field, value);
  return ids.size() == 1 ? ids.front() : "";
}

std::vector<std::string> translation::find_all(std::string_view kind, std::string_view field,
                                               const std::string& value) {
  if (outage_ || !is_actor_id(value)) return {};
  auto ids = endpoint_.reader->find(kind, field, value);
  if (ids) return std::move(*ids);
  outage_ = ids.error();
  return {};
}

std::string translation::id_of(const std::string& kind, const std::string& written) {
  if (written.empty() || written.find_first_not_of("0123456789") != std::string::npos ||
      settings().boolean("keep_leading_zeros"))
    return written;
  auto& id = ids_[{kind, written}];
  if (!id.empty()) return id;
  bool exists = false;
  id = values_.known_id(
      kind, written, [&](const std::string& one) { return exists = !state(kind, one).is_null(); });
  const std::size_t sap_width = kind == "order" ? 12 : 18;
  if (!exists && id.size() >= sap_width)
    id.erase(0, std::min(id.find_first_not_of('0'), id.size() - 1));
  return id;
}

element translation::required(element parent, names wanted) {
  const auto found = parent.first_of(wanted);
  if (!found) reject(parent, std::string(*wanted.begin()) + " is missing.");
  return found;
}

decimal translation::number(element field) {
  const auto text = field.text();
  if (text.empty()) return {};
  const auto value = values_.number(text);
  if (!value) reject(field, value.error().detail);
  return value ? *value : decimal();
}

std::string translation::unit(element field) {
  const auto text = field.text();
  if (text.empty()) return {};
  const auto code = values_.unit(text);
  if (!code) reject(field, code.error().detail);
  return code ? *code : "";
}

std::string translation::time(element field, tables::date_means date_only) {
  const auto text = field.text();
  if (text.empty() || text.starts_with("0001-01-01")) return {};  // .NET's unset DateTime
  if (text.starts_with("9999")) return {};                        // "never"
  const auto value = values_.time(text, time_zone(), date_only);
  if (!value) reject(field, value.error().detail);
  return value && value->given() ? value->to_string() : "";
}

connectors::input_command& translation::send(System owner, std::string kind, std::string id,
                                             std::string command, json_value body) {
  if (!is_actor_id(id)) reject('"' + id + "\" is not a valid " + kind + " id (1 to 80 bytes).");
  out_.commands.push_back({std::move(kind), std::move(id), std::move(command), std::move(body)});
  out_.commands.back().system = speaks_for(owner) ? owner : endpoint_.system;
  return out_.commands.back();
}

connectors::input_command& translation::hold(System owner, std::string kind, std::string id,
                                             json_value body) {
  const bool can_be_sent = is_actor_id(id);
  auto& command = send(owner, std::move(kind), std::move(id), "place-hold", std::move(body));
  command.is_stop = can_be_sent;
  return command;
}

void translation::reserve_last_stop() {
  auto reserved = std::move(out_.commands.back());
  out_.commands.pop_back();
  out_.commands.back().fallback.push_back(std::move(reserved));
}

void translation::snapshot_of(std::string subject, std::string version) {
  if (version.empty()) return;
  out_.subject = std::move(subject);
  out_.version = std::move(version);
}

bool translation::is_overtaken(const std::string& subject, const std::string& version) {
  if (outage_) return false;
  const auto last = endpoint_.reader->last_version(endpoint_.name, subject);
  if (!last) outage_ = last.error();
  return last && version < *last;
}

void translation::note(const std::string& sentence) {
  if (stopped() || out_.reason.ends_with("...") || out_.reason.find(sentence) != std::string::npos)
    return;
  if (!out_.reason.empty()) out_.reason += ' ';
  out_.reason += out_.reason.size() < note_bytes_max ? sentence : "...";
}

void translation::leave_unread(std::string name, bool essential) {
  out_.unread.push_back({std::move(name), essential});
}

void translation::reject(element where, const std::string& reason) {
  if (!stopped()) reject(where ? where.path() + ": " + reason : reason);
}

void translation::stop(action what, std::string reason) {
  if (stopped()) return;
  out_.what = what;
  out_.reason = std::move(reason);
}

result<connectors::mapped_record> translation::finish() && {
  if (outage_) return *outage_;
  if (!stopped() && !awaited_.empty()) {
    connectors::mapped_record checked;
    checked.unread = out_.unread;
    connectors::report_unread(checked, settings());
    if (checked.what != action::submit) return std::move(out_);
    for (auto& command : out_.commands) command.is_stop = true;
    wait(awaited_);
    return std::move(out_);
  }
  if (!stopped() && !has_commands() && !empty_reason_.empty()) {
    auto checked = out_;
    connectors::report_unread(checked, settings());
    if (checked.what == action::submit)
      filter(empty_reason_ + (checked.reason.empty() ? "" : ' ' + checked.reason));
  }
  if (out_.what == action::filter) out_.commands.clear();
  if (stopped()) {
    out_.commands = connectors::stops_in(out_.commands);
    out_.unread.clear();  // reading did not come to its end
  }
  return std::move(out_);
}

}  // namespace millrace::documents
