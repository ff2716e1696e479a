// The time zone is not noted, because a command to the plant's own actor never joins a group.
#include "nodes/services/endpoints/tracking_reader.hpp"

#include <algorithm>
#include <utility>

namespace millrace::endpoints {
namespace {

using asks = plant_question::asks;

constexpr std::size_t remembered_answers_max = 2'000;
constexpr std::size_t concurrent_reads_max = 250;

plant_answer absent_answer(asks what) {
  if (what == asks::state) return error{"actor.unknown", "There is no such actor."};
  return what == asks::search ? json_value::make_array() : json_value();
}

/// Errors other than actor.unknown are not remembered.
bool is_absent_answer(asks what, const plant_answer& answer) {
  return !answer || answer->is_null() || (what == asks::search && answer->items().empty());
}

}  // namespace

tracking_reader::session::session(tracking_reader& reader) : reader_(reader) {
  reader_.owner_ = std::this_thread::get_id();
}

tracking_reader::session::~session() {
  reader_.reads_ = {};
  reader_.time_zone_.reset();
  reader_.answers_.clear();
  reader_.guesses_.reset();
  reader_.owner_ = std::thread::id();
}

observed_reads tracking_reader::session::take_reads() { return std::exchange(reader_.reads_, {}); }

void tracking_reader::session::read_ahead(std::vector<plant_question> questions) {
  auto* plant = dynamic_cast<bulk_reader*>(reader_.plant_.get());
  if (plant == nullptr) return;
  auto& known = reader_.answers_;
  if (known.size() + questions.size() > remembered_answers_max) known.clear();
  std::ranges::sort(questions);
  questions.erase(std::unique(questions.begin(), questions.end()), questions.end());
  std::erase_if(questions, [&](const auto& one) { return known.contains(one); });
  for (auto rest = std::span(questions).first(std::min(questions.size(), remembered_answers_max));
       !rest.empty();) {
    const auto answers = plant->ask_all(rest.first(std::min(rest.size(), concurrent_reads_max)));
    for (std::size_t i = 0; i < answers.size(); ++i) reader_.remember(rest[i], answers[i]);
    // The mapping reports an outage. Further reads would each wait for their deadline.
    if (!known.contains(rest[answers.size() - 1])) return;
    rest = rest.subspan(answers.size());
  }
}

std::vector<plant_question> tracking_reader::session::with_guesses(
    const std::function<void()>& mapping) {
  auto& guesses = reader_.guesses_.emplace();
  mapping();
  auto out = std::move(guesses);
  reader_.guesses_.reset();
  return out;
}

bool tracking_reader::session::confirms(std::span<const plant_question> guesses) const {
  return std::ranges::all_of(guesses, [this](const plant_question& one) {
    const auto known = reader_.answers_.find(one);
    return known != reader_.answers_.end() && is_absent_answer(one.what, known->second);
  });
}

void tracking_reader::remember(const plant_question& question, const plant_answer& answer) {
  if (answers_.size() < remembered_answers_max &&
      (answer || (question.what == asks::state && answer.error().code == "actor.unknown")))
    answers_.emplace(question, answer);
}

plant_answer tracking_reader::ask(plant_question question,
                                  const std::function<plant_answer()>& read) {
  const auto& asked = reads_.questions.emplace_back(std::move(question));
  if (const auto known = answers_.find(asked); known != answers_.end()) return known->second;
  if (guesses_) return absent_answer(guesses_->emplace_back(asked).what);
  auto answer = read();
  remember(asked, answer);
  return answer;
}

result<json_value> tracking_reader::state(std::string_view kind, std::string_view id) {
  const auto read = [&] { return plant_->state(kind, id); };
  if (!is_tracking()) return read();
  reads_.actors.emplace_back(kind, id);
  return ask({asks::state, std::string(kind), std::string(id)}, read);
}

result<std::vector<std::string>> tracking_reader::find(std::string_view kind,
                                                       std::string_view field,
                                                       std::string_view value) {
  if (!is_tracking()) return plant_->find(kind, field, value);
  const auto found = ask({asks::search, std::string(kind), std::string(value), std::string(field)},
                         [&] { return as_answer(plant_->find(kind, field, value)); });
  if (!found) return found.error();
  reads_.values.emplace_back(field == connectors::further_supplier_lot ? "supplier_lot" : field,
                             value);
  std::vector<std::string> ids;
  ids.reserve(found->items().size());
  for (const auto& id : found->items()) {
    ids.push_back(id.text());
    reads_.actors.emplace_back(kind, ids.back());
  }
  return ids;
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
  const auto read = [&] { return plant_->row(kind, id, table, key); };
  if (!is_tracking()) return read();
  if (kind == "epcis_history")  // one actor has the rows of all containers
    reads_.values.emplace_back(epcis_object, key);
  else
    note_rows(kind, id);
  return ask({asks::row, kind, id, table, key}, read);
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
