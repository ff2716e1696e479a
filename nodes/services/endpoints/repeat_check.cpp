// A record can write only one subject. The first record with an effect writes the effect's subject,
// with all its marks. A later one writes a subject for the marks in which it differs from the
// first, so a column that only one of them has does not count.
//
//   version = COUNT:10 RECORD:8 ORIGIN:8 (NAME:8 VALUE:8)*     all but COUNT are hashes
//
// The ledger keeps the highest version, so COUNT lets a confirmed record replace the first.
#include "nodes/services/endpoints/repeat_check.hpp"

#include <charconv>

namespace millrace::endpoints {
namespace {

constexpr std::size_t count_digits = 10, hash_digits = 8;
constexpr std::size_t marks_at = count_digits + 2 * hash_digits;

std::string brief_hash(std::string_view text) { return short_digest(text).substr(0, hash_digits); }

std::string next_count(std::string_view version) {
  std::uint64_t count = 0;
  std::from_chars(version.data(), version.data() + std::min(version.size(), count_digits), count);
  const auto digits = std::to_string(count + 1);
  return std::string(count_digits - std::min(digits.size(), count_digits), '0') + digits;
}

}  // namespace

std::string subject_of_effect(const std::string& effect) {
  return short_digest("postings\n" + effect);
}

result<repeat_finding> check_repeat(input_ledger& ledger, const std::string& record,
                                    const connectors::posting_likeness& likeness) {
  const auto own = brief_hash(record);
  const auto origin = brief_hash(likeness.origin.empty() ? record : likeness.origin);
  std::map<std::string, std::string> marks;
  for (const auto& [name, value] : likeness.marks) marks[brief_hash(name)] = brief_hash(value);

  repeat_finding out{false, subject_of_effect(likeness.effect)};
  auto earlier = ledger.last_version(out.subject);
  if (!earlier) return earlier.error();
  std::string differences;
  for (auto at = marks_at; at + 2 * hash_digits <= earlier->size(); at += 2 * hash_digits)
    if (const auto mark = marks.find(earlier->substr(at, hash_digits));
        mark != marks.end() && mark->second != earlier->substr(at + hash_digits, hash_digits))
      differences += mark->first + mark->second;
  if (!differences.empty() && !likeness.is_change) {
    out.subject = short_digest(out.subject + differences);
    earlier = ledger.last_version(out.subject);
    if (!earlier) return earlier.error();
    marks.clear();
  }
  out.is_doubtful = earlier->size() >= marks_at &&
                    earlier->substr(count_digits, hash_digits) != own &&
                    earlier->substr(count_digits + hash_digits, hash_digits) != origin;
  if (!earlier->empty() && !out.is_doubtful) return repeat_finding();
  out.version = next_count(*earlier) + own + origin;
  for (const auto& [name, value] : marks) out.version += name + value;
  return out;
}

}  // namespace millrace::endpoints
