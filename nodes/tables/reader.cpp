// The reader keeps a window of decoded text that always holds the longest allowed row.
#include "nodes/tables/reader.hpp"

#include <utility>

#include "nodes/tables/decoder.hpp"
#include "nodes/tables/header.hpp"
#include "nodes/tables/split.hpp"
#include "schemas/text.hpp"

namespace millrace::tables {
namespace {

constexpr std::size_t row_bytes_max = 1 << 20;

}  // namespace

struct reader::state {
  explicit state(decoder opened) : source(std::move(opened)) {}

  std::string_view window() {
    if (text.size() - at < row_bytes_max && !source.at_end()) {
      text.erase(0, std::exchange(at, 0));
      while (text.size() < 2 * row_bytes_max && !source.at_end()) source.append_to(text);
    }
    return std::string_view(text).substr(at, row_bytes_max);
  }

  void skip_line() {
    for (auto rest = window(); !rest.empty(); rest = window()) {
      const auto end = rest.find_first_of("\r\n");
      at += std::min(end, rest.size());
      if (end == std::string_view::npos) continue;
      const std::size_t line_end = window().starts_with("\r\n") ? 2 : 1;
      at += line_end;
      return;
    }
  }

  [[nodiscard]] row checked(raw_row raw, std::size_t first_line) const {
    row out{first_line, std::move(raw.cells), {}, {}};
    const auto fail = [&](std::string fault, std::size_t cell) {
      out.fault = std::move(fault);
      if (cell < head.columns.size()) out.fault_column = head.columns[cell];
      return std::move(out);
    };
    if (!raw.fault.empty()) return fail(std::string(raw.fault), raw.fault_cell);
    const auto count = out.cells.size();
    if (count <= header_cells || head.allows_padding)
      while (out.cells.size() > head.columns.size() && out.cells.back().empty())
        out.cells.pop_back();
    if (out.cells.size() != head.columns.size())
      return fail(std::to_string(count) + " fields where the header has " +
                      std::to_string(head.columns.size()),
                  head.columns.size());
    for (std::size_t i = 0; i < out.cells.size(); ++i) {
      auto& cell = out.cells[i];
      if (!is_utf8(cell)) return fail("not " + source.encoding() + std::string(encoding_advice), i);
      if (cell.find('\0') != std::string::npos) return fail("contains a NUL character", i);
      if (reject_unknown && head.columns[i].empty() && !cell.empty())
        return fail("column " + std::to_string(i + 1) + " has a value but no name", i);
      cell = to_nfc(cell);
    }
    return out;
  }

  decoder source;
  std::string text;
  std::size_t at = 0, line = 1;
  header head;                   // without the unnamed columns at its end
  std::size_t header_cells = 0;  // with them
  bool reject_unknown = false, ended = false;
};

reader::reader(std::unique_ptr<state> opened) : state_(std::move(opened)) {}
reader::reader(reader&&) noexcept = default;
reader& reader::operator=(reader&&) noexcept = default;
reader::~reader() = default;

result<reader> reader::open(std::istream& in, const layout& expected) {
  auto source = decoder::open(in, expected.encoding);
  if (!source) return source.error();
  auto s = std::make_unique<state>(std::move(*source));
  auto head = find_header(s->window(), expected);
  if (!head) return head.error();
  if (head->size == row_bytes_max) return error{"csv.invalid", "the header is longer than 1 MiB"};
  s->head = std::move(*head);
  s->at = s->head.size;
  s->line += s->head.lines;
  s->header_cells = s->head.columns.size();
  while (s->head.columns.back().empty()) s->head.columns.pop_back();
  s->reject_unknown = expected.reject_unknown;
  return reader(std::move(s));
}

const std::vector<std::string>& reader::columns() const { return state_->head.columns; }

std::optional<std::size_t> reader::find(std::string_view name) const {
  return find_column(columns(), name);
}

char reader::separator() const { return state_->head.separator; }

std::optional<row> reader::next() {
  auto& s = *state_;
  for (auto rest = s.window(); !rest.empty() && !s.source.failed(); rest = s.window()) {
    auto raw = split_row(rest, separator());
    if (raw.size == row_bytes_max) {
      s.skip_line();
      return row{s.line++, {}, "the line is longer than 1 MiB", {}};
    }
    s.at += raw.size;
    const auto line = std::exchange(s.line, s.line + raw.lines);
    if (raw.is_blank()) continue;
    auto out = s.checked(std::move(raw), line);
    const bool repeats_header = columns().size() > 1 && out.cells == columns();
    if (!repeats_header) return out;
  }
  if (!s.source.failed() || std::exchange(s.ended, true)) return std::nullopt;
  return row{s.line, {}, "a read error occurred; this line and the rest were not read", {}};
}

}  // namespace millrace::tables
