// The time zone is not noted, because a command to the plant's own actor never joins a group.
#include "nodes/services/endpoints/tracking_reader.hpp"

#include <utility>

namespace millrace::endpoints {
namespace {

constexpr std::size_t remembered_states_max = 1'000;

}  // namespace

tracking_reader::session::session(tracking_reader& reader) : reader_(reader) {
  reader_.owner_ = std::this_thread::get_id();
}

tracking_reader::session::~session() {
  reader_.reads_ = {};
  reader_.time_zone_.reset();
  reader_.states_.clear();
  reader_.owner_ = std::thread::id();
}

observed_reads tracking_reader::session::take_reads() { return std::exchange(reader_.reads_, {}); }

result<json_value> tracking_reader::state(std::string_view kind, std::string_view id) {
  if (!is_tracking()) return plant_->state(kind, id);
  const auto& actor = reads_.actors.emplace_back(kind, id);
  if (const auto read = states_.find(actor); read != states_.end()) return read->second;
  auto found = plant_->state(kind, id);
  if (states_.size() < remembered_states_max && (found || found.error().code == "actor.unknown"))
    states_.emplace(actor, found);
  return found;
}

result<std::vector<std::string>> tracking_reader::find(std::string_view kind,
                                                       std::string_view field,
                                                       std::string_view value) {
  auto found = plant_->find(kind, field, value);
  if (!found || !is_tracking()) return found;
  reads_.values.emplace_back(field, value);
  for (const auto& id : *found) reads_.actors.emplace_back(kind, id);
  return found;
}

result<std::string> tracking_reader::time_zone() {
  if (!is_tracking()) return plant_->time_zone();
  if (time_zone_) return *time_zone_;
  auto zone = plant_->time_zone();
  if (zone) time_zone_ = *zone;
  return zone;
}

result<std::vector<std::string>> tracking_reader::ids(const std::string& kind,
                                                      const std::string& after) {
  if (is_tracking()) reads_.is_unbounded = true;
  return plant_->ids(kind, after);
}

result<connectors::changed_actors> tracking_reader::changes(
    std::optional<connectors::journal_position> after) {
  if (is_tracking()) reads_.is_unbounded = true;
  return plant_->changes(after);
}

void tracking_reader::note_rows(const std::string& kind, const std::string& id) {
  if (!is_tracking()) return;
  reads_.actors.emplace_back(kind, id);
  reads_.is_unbounded |= kind == "material";  // its lots write its rows of serial numbers
}

result<json_value::array> tracking_reader::rows(const std::string& kind, const std::string& id,
                                                const std::string& table) {
  note_rows(kind, id);
  return plant_->rows(kind, id, table);
}

result<json_value> tracking_reader::row(const std::string& kind, const std::string& id,
                                        const std::string& table, const std::string& key) {
  note_rows(kind, id);
  return plant_->row(kind, id, table, key);
}

result<std::string> tracking_reader::last_version(const std::string& endpoint,
                                                  const std::string& subject) {
  if (is_tracking()) reads_.subjects.push_back(subject);
  return plant_->last_version(endpoint, subject);
}

result<bool> tracking_reader::has_committed(const std::string& endpoint,
                                            const std::string& record_key) {
  if (is_tracking()) reads_.record_keys.push_back(record_key);
  return plant_->has_committed(endpoint, record_key);
}

}  // namespace millrace::endpoints
