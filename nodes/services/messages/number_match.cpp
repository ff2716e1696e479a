// The pattern and the filter must agree on what a word is, or a search would skip a file with a
// hit.
#include "nodes/services/messages/number_match.hpp"

#include <algorithm>

#include "schemas/text.hpp"

namespace millrace::messages {
namespace {

// 128 KiB. A file of 4 MiB has about 100,000 different words, which gives 2 % false positives.
constexpr unsigned filter_bits_log2 = 20, bits_per_word = 3;

char ascii_lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; }

bool is_word_byte(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/// A zero before a word, or before the digits in it. `last` is the previous byte that is not one.
bool is_padding(std::string_view text, std::size_t at, char last) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (at + 1 >= text.size() || text[at] != '0' || is_digit(last)) return false;
  return is_word_byte(last) ? is_digit(text[at + 1]) : is_word_byte(text[at + 1]);
}

/// The end of `number`, which has no padding, if it stands at `at`; otherwise npos.
std::size_t end_of_number(std::string_view number, std::string_view text, std::size_t at) {
  char last = 0;
  for (const char wanted : number) {
    while (is_padding(text, at, last)) ++at;
    if (at == text.size() || ascii_lower(text[at++]) != wanted) return std::string_view::npos;
    last = wanted;
  }
  return at;
}

bool is_all_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; });
}

std::uint64_t scrambled(std::uint64_t hash) {
  hash = (hash ^ (hash >> 31U)) * 0x9E3779B97F4A7C15U;
  return hash ^ (hash >> 29U);
}

void visit_word_hashes(std::string_view text, const auto& visit) {
  std::uint64_t previous = 0;
  std::size_t joins_at = std::string_view::npos;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (!is_word_byte(text[at])) continue;
    const bool is_joined = at == joins_at;
    std::uint64_t hash = 0xCBF29CE484222325U;  // FNV-1a
    for (char last = 0; at < text.size() && is_word_byte(text[at]); ++at) {
      if (is_padding(text, at, last)) continue;
      last = ascii_lower(text[at]);
      hash = (hash ^ static_cast<unsigned char>(last)) * 0x100000001B3U;
    }
    hash = scrambled(hash);
    visit(hash);
    if (is_joined) visit(scrambled(previous * 31 + hash));
    previous = hash;
    joins_at = at + 1;
  }
}

std::size_t filter_bit(std::uint64_t hash, unsigned number) {
  return (hash >> (number * filter_bits_log2)) & ((1U << filter_bits_log2) - 1);
}

}  // namespace

number_pattern::number_pattern(std::string_view number) : is_ascii_(is_all_ascii(number)) {
  const auto padded = fold_case(number);
  for (std::size_t at = 0; at < padded.size(); ++at)
    if (!is_padding(padded, at, folded_.empty() ? '\0' : folded_.back())) folded_ += padded[at];
}

bool number_pattern::occurs_in(std::string_view text) const {
  if (folded_.empty()) return true;
  if (is_ascii_ || is_all_ascii(text)) return occurs_in_folded(text);
  return occurs_in_folded(fold_case(text));
}

bool number_pattern::occurs_in_folded(std::string_view text) const {
  for (std::size_t at = 0; at + folded_.size() <= text.size(); ++at) {
    if (ascii_lower(text[at]) != folded_[0] || is_padding(text, at, 0)) continue;
    const auto end = end_of_number(folded_, text, at);
    if (end == std::string_view::npos) continue;
    if (is_word_byte(folded_.back()) && end < text.size() && is_word_byte(text[end])) continue;
    auto start = at;
    while (start > 0 && text[start - 1] == '0') --start;
    if (!is_word_byte(folded_[0]) || start == 0 || !is_word_byte(text[start - 1])) return true;
  }
  return false;
}

void append_word_hashes(std::string_view number, std::vector<std::uint64_t>& out) {
  if (!is_all_ascii(number)) return;  // folding its case can change its words
  visit_word_hashes(number, [&](std::uint64_t hash) { out.push_back(hash); });
}

void word_filter::add(std::string_view text) {
  bits_.resize(std::size_t{1} << filter_bits_log2);
  visit_word_hashes(text, [this](std::uint64_t hash) {
    for (unsigned i = 0; i < bits_per_word; ++i) bits_[filter_bit(hash, i)] = true;
  });
}

bool word_filter::may_contain(std::span<const std::uint64_t> hashes) const {
  for (const auto hash : hashes)
    for (unsigned i = 0; i < bits_per_word; ++i)
      if (bits_.empty() || !bits_[filter_bit(hash, i)]) return false;
  return true;
}

}  // namespace millrace::messages
