// Only a release, or a stock list that states a status, ends a stop without a warning.
#include "nodes/history/stop_marks.hpp"

#include <algorithm>
#include <cctype>

#include "nodes/history/ledger.hpp"
#include "nodes/history/movement_types.hpp"

namespace millrace::past {
namespace {

bool has_stop_word(std::string_view text) {
  const auto is_letter = [](unsigned char c) { return c >= 0x80 || std::isalpha(c) != 0; };
  std::string word;
  for (std::size_t i = 0; i <= text.size(); ++i) {
    if (const auto c = static_cast<unsigned char>(i < text.size() ? text[i] : ' '); is_letter(c)) {
      word += static_cast<char>(std::tolower(c));
      continue;
    }
    if (word.size() >= 4 && is_among(word,
                                     "blocked hold onhold held quarantine quarantined rejected "
                                     "fail failed recalled gesperrt quarantäne sperrlager"))
      return true;
    word.clear();
  }
  return false;
}

bool states_stock_status(const sheet& table) {
  const auto& chosen = table.chosen;
  // "Qty held" and "Held at" say how much is kept and where.
  for (std::size_t i = 0; i < table.columns.size(); ++i)
    if (const auto& heading = table.columns[i].heading;
        !chosen.uses(i) && has_stop_word(heading) &&
        plain_name(heading).find("held") == std::string::npos)
      return true;
  return chosen[field::stock_type] || chosen[field::blocked] || chosen[field::inspection];
}

/// By lot: what the latest earlier stock list has stopped, if the upload may take that list's
/// place.
std::map<std::string_view, decimal> stopped_by_earlier_list(const upload& read,
                                                            const plant_picture& site) {
  std::map<std::string_view, decimal> out;
  const auto is_stock = [](const movement& m) { return m.what == action::stock; };
  if (std::ranges::none_of(read.rows, is_stock) && std::ranges::none_of(site.set_aside, is_stock))
    return out;
  const std::array earlier{std::span<const movement>(site.stored), site.set_aside};
  std::optional<std::pair<timestamp, std::uint32_t>> latest;
  for (const auto rows : earlier)
    for (const auto& m : rows)
      if (is_stock(m) && (!latest || *latest < std::pair(m.at, m.source)))
        latest.emplace(m.at, m.source);
  for (const auto rows : earlier)
    for (const auto& m : rows)
      if (is_stock(m) && latest && m.source == latest->second &&
          m.type != batch::StockType::unrestricted)
        out[m.lot] += m.quantity;
  return out;
}

movements history_with_upload(const upload& read, const plant_picture& site) {
  movements all;
  all.reserve(site.stored.size() + read.rows.size());
  for (const auto* rows : {&site.stored, &read.rows})
    for (auto m : *rows) {
      if (rows == &read.rows ||
          (m.what == action::stock && std::ranges::count(site.replaced, m.source) != 0))
        m.source = UINT32_MAX;
      all.push_back(m);
    }
  return all;
}

/// Whether the lot has free stock, and less than `stopped` of other stock. Zero means all of it.
bool is_left_free(const ledger& history, std::string_view id, decimal stopped = {}) {
  const auto lot = history.lots().find(id);
  if (lot == history.lots().end()) return false;
  decimal usable, other;
  for (const auto& line : lot->second.totals.stock)
    (line.type == batch::StockType::unrestricted ? usable : other) += line.quantity;
  return usable.is_positive() && (stopped.is_zero() || other < stopped);
}

/// A row has only one remark, and another cause must not hide this one.
void warn_of_stop(remarks& noted, std::uint32_t table, std::uint32_t line, std::string cause) {
  for (auto& one : noted.listed)
    if (one.is == remarks::level::ambiguous && one.table == table && one.line == line)
      one.cause += ". " + cause;
  noted.add(remarks::level::ambiguous, table, line, std::move(cause));
}

}  // namespace

stop_marks::stop_marks(const sheet& table) : table_(table) {
  const bool is_stock = table.what == content::stock;
  const bool is_return = table.what == content::customer_returns;
  if (!is_stock && !is_return && table.what != content::receipts &&
      table.what != content::production && table.what != content::movements)
    return;
  const auto& chosen = table.chosen;
  for (std::size_t i = 0; i < table.columns.size(); ++i) {
    if (chosen[field::movement] == i) columns_.emplace_back(i, reading::movement_code);
    if (chosen.uses(i) && chosen[field::location] != i && chosen[field::status] != i &&
        chosen[field::to] != i)
      continue;
    const auto heading = plain_name(table.columns[i].heading);
    columns_.emplace_back(i, reading::words);
    if (is_among(heading, "stocktype insmk bestandsart"))
      columns_.emplace_back(i, reading::stock_type);
    if (is_stock && has_stop_word(table.columns[i].heading) && !heading.starts_with("val") &&
        !heading.starts_with("wert"))  // MB52 also has the blocked stock's value
      columns_.emplace_back(i, reading::amount);
    if (is_return && is_among(heading, "reason returnreason reasonforreturn grund"))
      columns_.emplace_back(i, reading::any_text);
  }
}

bool stop_marks::is_mark(const std::string& cell, reading how) const {
  if (how == reading::words) return has_stop_word(cell);
  if (how == reading::movement_code)
    return stops_stock(cell) || stops_stock(table_.meaning(field::movement, cell));
  if (how == reading::stock_type)
    return is_among(plain_name(cell), "x s q 2 3 inspection qualityinspection qualitätsprüfung");
  return how == reading::any_text || cell.find_first_of("123456789") != std::string::npos ||
         is_among(plain_name(cell), "yes y x true ja all");
}

std::string stop_marks::find_in(const tables::row& row) const {
  for (const auto& [i, how] : columns_)
    if (i < row.cells.size() && !row.cells[i].empty() && is_mark(row.cells[i], how))
      return preview_text(table_.columns[i].heading) + ": \"" + preview_text(row.cells[i]) + '"';
  return {};
}

void warn_of_freed_stock(upload& read, const plant_picture& site, movements marks) {
  if (site.reports_from.given() || read.sheets.empty()) return;
  auto earlier = stopped_by_earlier_list(read, site);
  std::map<std::string_view, timestamp> decided;  // by lot: the upload's last status or release
  std::map<std::string_view, timestamp> released;
  std::vector<bool> has_status;
  std::ranges::transform(read.sheets, std::back_inserter(has_status), states_stock_status);
  std::uint32_t table = 0;
  for (const auto& m : read.rows) {
    if (m.what == action::stock) table = m.source;
    const bool is_release = m.what == action::block && m.until.given();
    if (!is_release && (m.what != action::stock || !has_status[m.source])) continue;
    auto& at = decided[m.lot];
    at = std::max(at, is_release ? m.until : m.at);
    if (is_release)
      released[m.lot] = std::max(released[m.lot], m.until);
    else
      earlier.erase(m.lot);
  }
  for (const auto& m : site.set_aside) {
    if (m.what != action::block || m.until.given()) continue;
    const auto last = released.find(m.lot);  // a release without a time covers its whole day
    if (last == released.end() || last->second.plus_ms(day_ms) <= m.at) earlier[m.lot] = decimal();
  }
  std::erase_if(marks, [&](const movement& m) {
    const auto last = decided.find(m.lot);
    return read.sheets[m.source].what != content::stock && last != decided.end() &&
           last->second >= m.at;
  });
  if (marks.empty() && earlier.empty()) return;

  const ledger history(history_with_upload(read, site), false);
  const std::string advice =
      ". To keep stock stopped, add a list of blocks or a stock list with a Status column";
  std::set<std::string_view> warned;
  for (const auto& m : marks)
    if (is_left_free(history, m.lot) && warned.insert(m.lot).second)
      warn_of_stop(read.noted, m.source, m.line,
                   std::string(m.reference) + " may mean that lot " + std::string(m.lot) +
                       " is stopped, but the import leaves it free for use" + advice);
  std::string freed;
  for (const auto& [id, stopped] : earlier)
    if (is_left_free(history, id, stopped)) freed.append(freed.empty() ? "" : ", ").append(id);
  if (!freed.empty())
    warn_of_stop(
        read.noted, table, 1,
        "An earlier import has stopped these lots, and this one frees them without a release: " +
            freed + advice);
}

}  // namespace millrace::past
