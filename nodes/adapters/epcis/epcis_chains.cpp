// A partner's intermediate lots never reach this plant, so Millrace has no lot at which two of its
// transformations could meet. Each event therefore learns here what the file makes from its
// outputs.
//
//   references = ("t" ID | "i" LOT | "o" LOT)*    one a line: transformationID, inputs and outputs
//                "h"? ("e" LOT)*                  the header has expiry dates; lots that may get
//                one
//   hint       = ("t" | "!" | "i" LOT | "o" LOT)*  shared id, too many, intermediate and final lots
//                ("r" LOT)*                        inputs that have an ILMD number
//                "h"?                             the first event with that header
//   LOT        = product, a tab, the lot number; of an output also a tab and its ILMD number
#include <algorithm>
#include <map>
#include <set>
#include <sstream>

#include "nodes/adapters/epcis/epcis_expiry.hpp"

namespace millrace::documents::epcis {
namespace {

constexpr std::size_t hint_bytes_max = 3'900;  // a kept record stores 4,000
constexpr std::size_t chain_steps_max = 2'000;

std::vector<std::string> lines_in(const std::string& text) {
  std::vector<std::string> out;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);)
    if (!line.empty()) out.push_back(line);
  return out;
}

/// The transformations of a file. Events that share a transformationID are one.
class transformations {
 public:
  explicit transformations(std::span<const connectors::input_record> records) {
    for (const auto& record : records) {
      const auto lines = lines_in(record.format);
      const bool has_id = !lines.empty() && lines.front().starts_with('t');
      const auto number =
          has_id ? by_id_.emplace(lines.front(), all_.size()).first->second : all_.size();
      if (number == all_.size()) all_.emplace_back();
      of_record_.push_back(number);
      inputs_.emplace_back();
      dated_.emplace_back();
      ++all_[number].events;
      for (const auto& line : lines) {
        if (line == "h") header_reader_ = std::min(header_reader_, dated_.size() - 1);
        if (line.starts_with('e')) dated_.back().insert(line.substr(1));
        if (line.starts_with('i')) {
          users_[line.substr(1)].insert(number);
          inputs_.back().push_back(line.substr(1));
        }
        if (!line.starts_with('o')) continue;
        const auto end = line.rfind('\t');
        all_[number].outputs[line.substr(1, end - 1)] = line.substr(end);
        if (end + 1 < line.size()) renamed_[line.substr(1, end - 1)] = line.substr(1);
      }
    }
  }

  [[nodiscard]] std::string hint_for(std::size_t record) const {
    auto hint = chain_of(record);
    for (const auto& lot : dated_[record])  // one that does not fit is awaited
      if (users_.contains(lot) && hint.size() + lot.size() < hint_bytes_max)
        hint += 'i' + lot + '\n';
    return record == header_reader_ ? "h\n" + hint : hint;
  }

 private:
  [[nodiscard]] std::string chain_of(std::size_t record) const {
    const auto first = of_record_[record];
    const bool is_shared = all_[first].events > 1;
    std::string hint = is_shared ? "t\n" : "";
    std::set<std::size_t> reached{first};
    std::set<std::string_view> lots;
    std::size_t steps = 0;
    for (std::vector open{first}; !open.empty();) {
      const auto next = open.back();
      open.pop_back();
      for (const auto& [lot, other] : all_[next].outputs) {
        const auto users = users_.find(lot);
        // The event has its own final lots, however many they are.
        if (users == users_.end() && next == first && !is_shared) continue;
        if (lots.insert(lot).second)
          hint += (users == users_.end() ? 'o' : 'i') + lot + other + '\n';
        if (hint.size() > hint_bytes_max || ++steps > chain_steps_max) return "!";
        if (users == users_.end()) continue;
        for (const auto user : users->second) {
          if (++steps > chain_steps_max) return "!";
          if (reached.insert(user).second) open.push_back(user);
        }
      }
    }
    for (const auto& input : inputs_[record])
      if (const auto found = renamed_.find(input); found != renamed_.end())
        hint += 'r' + found->second + '\n';
    return hint.size() > hint_bytes_max ? "!" : hint;
  }

  struct transformation {
    std::map<std::string, std::string> outputs;  // by lot, the tab and the ILMD number
    std::size_t events = 0;
  };
  std::vector<transformation> all_;
  std::vector<std::size_t> of_record_;
  std::vector<std::vector<std::string>> inputs_;  // by record
  std::vector<std::set<std::string>> dated_;      // by record
  std::size_t header_reader_ = SIZE_MAX;
  std::map<std::string, std::string> renamed_;  // by output, the same with its ILMD number
  std::map<std::string, std::size_t> by_id_;
  std::map<std::string, std::set<std::size_t>> users_;  // by input
};

}  // namespace

std::string references_of(element event) {
  if (!event.name().ends_with("Event") || field_of(event, "errorDeclaration")) return {};
  std::string out = expiries_in_header(event).empty() ? "" : "h\n";
  if (event.name() != "TransformationEvent") {
    if (out.empty() && !field_of(event, "ilmd")) return out;
    std::set<std::string> lots;
    for (const auto& one : items_in(event, ""))
      if (const auto lot = one.item.product + '\t' + one.item.lot;
          lot.find('\n') == std::string::npos && lots.insert(lot).second)
        out += 'e' + lot + '\n';
    return out;
  }
  if (const auto id = event["transformationID"].peek(); !id.empty())
    out.insert(0, 't' + fingerprint(id) + '\n');
  for (const std::string side : {"input", "output"})
    for (const auto& [at, item, quantity, unit] : items_in(event, side))
      if (!item.lot.empty() &&
          (item.product + item.lot + item.other_lot).find_first_of("\t\n") == std::string::npos)
        out += side.front() + item.product + '\t' + item.lot +
               (side == "output" ? '\t' + item.other_lot : "") + '\n';
  return out;
}

void relate_events(std::span<connectors::input_record> records) {
  if (std::ranges::all_of(records, [](const auto& one) { return one.format.empty(); })) return;
  const transformations all(records);
  for (std::size_t i = 0; i < records.size(); ++i) records[i].format = all.hint_for(i);
}

later_lots later_lots_in(const std::string& hint) {
  later_lots out;
  for (const auto& line : lines_in(hint)) {
    out.shares_transformation = out.shares_transformation || line == "t";
    out.too_many = out.too_many || line == "!";
    out.reads_header = out.reads_header || line == "h";
    const auto tab = line.find('\t');
    if (tab == std::string::npos || tab == 0) continue;
    const auto end = std::min(line.find('\t', tab + 1), line.size());
    auto& later = line.front() == 'i' ? out.intermediate : out.final;
    (line.front() == 'r' ? out.renamed_inputs : later)
        .push_back({line.substr(1, tab - 1), line.substr(tab + 1, end - tab - 1), "",
                    line.substr(std::min(end + 1, line.size()))});
  }
  return out;
}

}  // namespace millrace::documents::epcis
