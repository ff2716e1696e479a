// A branch is whole before the log that it was copied from is given up: who crashes in between
// writes it again.
#include "cluster/journal/sealed_branches.hpp"

#include <algorithm>
#include <charconv>

#include "cluster/journal/journal_rows.hpp"

namespace millrace {

namespace {

constexpr std::size_t size_bytes = 4;
constexpr char between = '~';  // stands in no plant's name

std::string name_of(const sealed_branches::entry& e) {
  return e.plant + between + std::to_string(e.what.generation) + between +
         std::to_string(e.what.after) + between + std::to_string(e.what.last);
}

/// Nothing when it is another kind of file.
std::optional<sealed_branches::entry> entry_of(std::string_view name) {
  std::uint64_t numbers[3] = {};
  for (int i = 2; i >= 0; --i) {
    const auto at = name.rfind(between);
    if (at == std::string_view::npos) return std::nullopt;
    const auto text = name.substr(at + 1);
    const auto [end, bad] = std::from_chars(text.data(), text.data() + text.size(), numbers[i]);
    if (bad != std::errc() || end != text.data() + text.size()) return std::nullopt;
    name = name.substr(0, at);
  }
  return sealed_branches::entry{std::string(name),
                                {static_cast<std::uint32_t>(numbers[0]), numbers[1], numbers[2]}};
}

/// Entries from `first` on with what they follow, as many as a frame holds.
result<history_part> part_from(store_snapshot& from, const journal_group& log,
                               journal_index first) {
  history_part out{log.name, log.generation, {}};
  out.chunk.before = log.anchor;
  if (first > log.anchor.index + 1) {
    const auto before = read_journal(from, log.number, first - 1, first - 1, 0);
    if (!before) return before.error();
    out.chunk.before = {first - 1, before->front().entry.term, before->front().chain};
  }
  auto read = read_journal(from, log.number, first,
                           std::min(log.last, first + history_entries_max - 1), history_bytes_max);
  if (!read) return read.error();
  for (auto& e : *read) out.chunk.entries.push_back(std::move(e.entry));
  return out;
}

}  // namespace

result<std::unique_ptr<sealed_branches>> sealed_branches::open(std::unique_ptr<file_area> files) {
  std::unique_ptr<sealed_branches> out(new sealed_branches(std::move(files)));
  const auto names = out->files_->names();
  if (!names) return names.error();
  for (const auto& name : *names)
    if (auto e = entry_of(name)) out->all_.push_back(std::move(*e));
  return out;
}

result<void> sealed_branches::seal(store& journal, const journal_group& log, journal_index after) {
  const auto snapshot = journal.snapshot();
  if (!snapshot) return snapshot.error();
  const entry e{log.name, {log.generation, after, log.last}};
  const auto name = name_of(e);
  const std::scoped_lock lock(mutex_);
  if (auto ok = files_->remove(name); !ok) return ok;
  bool commands = false;
  for (auto at = std::max(after, log.anchor.index) + 1; at <= log.last;) {
    const auto part = part_from(**snapshot, log, at);
    if (!part) return part.error();
    for (const auto& one : part->chunk.entries) commands |= one.type == entry_type::command;
    at += part->chunk.entries.size();
    const auto frame = encode_history(*part);
    bytes sized(size_bytes);
    for (std::size_t i = 0; i < size_bytes; ++i)
      sized[i] = static_cast<std::uint8_t>(frame.size() >> (8 * i));
    sized.insert(sized.end(), frame.begin(), frame.end());
    if (auto ok = files_->append(name, sized); !ok) return ok;
  }
  if (!commands) return files_->remove(name);
  if (auto ok = files_->sync(name); !ok) return ok;
  if (std::ranges::none_of(all_, [&](const entry& known) { return name_of(known) == name; }))
    all_.push_back(e);
  return {};
}

std::vector<sealed_branches::entry> sealed_branches::all() const {
  const std::scoped_lock lock(mutex_);
  return all_;
}

std::vector<sealed_branch> sealed_branches::of(std::string_view plant) const {
  const std::scoped_lock lock(mutex_);
  std::vector<sealed_branch> out;
  for (const auto& e : all_)
    if (e.plant == plant) out.push_back(e.what);
  return out;
}

result<std::optional<std::pair<history_part, std::uint64_t>>> sealed_branches::read(
    const entry& of, std::uint64_t at) const {
  using next = std::optional<std::pair<history_part, std::uint64_t>>;
  const error damaged{"state.damaged", "the divergent log suffix " + name_of(of) + " is damaged"};
  const std::scoped_lock lock(mutex_);
  const auto head = files_->get(name_of(of), at, size_bytes);
  if (!head) return head.error();
  if (head->empty()) return next();
  if (head->size() != size_bytes) return damaged;
  std::size_t size = 0;
  for (std::size_t i = 0; i < size_bytes; ++i) size |= std::size_t{(*head)[i]} << (8 * i);
  const auto frame = files_->get(name_of(of), at + size_bytes, size);
  if (!frame) return frame.error();
  auto content = decode_history(*frame);
  auto* part = content ? std::get_if<history_part>(&*content) : nullptr;
  if (part == nullptr) return damaged;
  return next(std::pair(std::move(*part), at + size_bytes + size));
}

}  // namespace millrace
