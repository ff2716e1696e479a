// A report of what the plant knows changes nothing there: every start tells all again, and a report
// without an answer is sent once more.
#include "cluster/control/branch_teller.hpp"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include <spdlog/spdlog.h>

#include "cluster/api/each_reply.hpp"
#include "schemas/platform/branch_kind.hpp"

namespace millrace {

namespace {

constexpr std::size_t conflicts_at_once = 100;
constexpr std::size_t bodies_at_once = 128 * 1024;  // bytes; a single one may have more

std::string name_of(const sealed_branches::entry& of) {
  return of.plant + '~' + std::to_string(of.what.generation) + '~' + std::to_string(of.what.last);
}

}  // namespace

void branch_teller::read_on(const sealed_branches::entry& of, telling& t) {
  while (t.waiting.empty() && !t.read) {
    const auto part = local_.branches().read(of, t.next_part);
    if (!part) spdlog::error("plant={}: {}", of.plant, part.error().detail);
    t.read = !part || !*part;
    if (t.read) return;
    t.next_part = (*part)->second;
    for (const auto& e : (*part)->first.chunk.entries) {
      auto found = t.reader.of(e);
      if (!found) {
        spdlog::error("plant={}: {}", of.plant, found.error().detail);
        continue;
      }
      std::ranges::move(*found, std::back_inserter(t.waiting));
    }
  }
}

/// What the plant is told next. Nothing: it has been told all, or has not answered yet.
std::optional<branch::ReportT> branch_teller::next_report(const sealed_branches::entry& of) {
  const std::scoped_lock lock(mutex_);
  auto& t = told_[name_of(of)];
  if (t.busy || t.done) return std::nullopt;
  read_on(of, t);
  branch::ReportT out;
  out.node = local_.self();
  out.after = of.what.after;
  out.last = of.what.last;
  std::size_t size = 0;
  for (const auto& one : t.waiting) {
    size += one.body.size();
    const bool full = out.conflicts.size() == conflicts_at_once || size > bodies_at_once;
    if (full && !out.conflicts.empty()) break;
    out.conflicts.push_back(one);
  }
  t.busy = true;
  return out;
}

void branch_teller::tell(const sealed_branches::entry& of) {
  const auto report = next_report(of);
  if (!report) return;
  request r;
  r.to = {of.plant, "branch", std::to_string(of.what.generation)};
  r.command = static_cast<std::uint8_t>(branch::schema::command_member<branch::ReportT>());
  r.body = pack_table(*report);
  r.from.name = "millrace-node-" + std::to_string(local_.self());
  r.from.systems = static_cast<system_set>(1u << static_cast<unsigned>(System::ops));
  r.system = System::ops;
  submit_one(cluster_, std::move(r),
             [this, of, sent = report->conflicts.size()](const reply& answer) {
               answered(of, sent, answer);
             });
}

void branch_teller::answered(const sealed_branches::entry& of, std::size_t sent,
                             const reply& answer) {
  const std::scoped_lock lock(mutex_);
  auto& t = told_[name_of(of)];
  t.busy = false;
  if (answer.code != std::exchange(t.refused, answer.code) && !answer.code.empty())
    spdlog::warn("plant={}: its divergent log entries cannot be reported yet: {} {}", of.plant,
                 answer.code, answer.detail);
  if (!answer.code.empty()) return;
  t.waiting.erase(t.waiting.begin(), t.waiting.begin() + static_cast<std::ptrdiff_t>(sent));
  t.done = t.read && t.waiting.empty();
}

}  // namespace millrace
