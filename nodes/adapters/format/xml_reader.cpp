// Only the current record is held in memory.
#include "nodes/adapters/format/xml_reader.hpp"

#include <algorithm>

#include "nodes/adapters/format/tree.hpp"
#include "nodes/adapters/kit/envelopes.hpp"
#include "nodes/common/json_input.hpp"
#include "nodes/tables/header.hpp"
#include "nodes/tables/xml_stream.hpp"
#include "schemas/text.hpp"

namespace millrace::formats {
namespace {

constexpr std::size_t envelope_values_max = 50'000;  // the message log cuts it before this
constexpr std::string_view schema_instance = "http://www.w3.org/2001/XMLSchema-instance";

struct open_element {
  [[nodiscard]] bool has_content() const { return !members.empty() || !trim_blanks(text).empty(); }

  [[nodiscard]] json_value take() {
    auto own = to_nfc(trim_blanks(text));
    if (members.empty()) return own;
    if (!own.empty() || !has_children) members.add("#text", std::move(own));
    return std::move(members).take();
  }

  repeating_members members;
  std::string text;
  bool has_children = false;
};

class xml_record_reader final : public tables::xml_handler {
 public:
  xml_record_reader(const xml_reading& how, const record_handler& take) : how_(how), take_(take) {
    for (std::string_view records = how.records; !records.empty();) {
      const auto step = records.substr(0, records.find('/', 1));
      wanted_.emplace_back(step.substr(1));
      records.remove_prefix(step.size());
    }
  }

  result<void> open(std::string_view name, const std::vector<tables::xml_attribute>& attributes,
                    std::size_t line) override {
    if (root.empty()) root = name;
    if (!open_.empty()) open_.back().has_children = true;
    if (matched_ == path_.size() && matched_ < wanted_.size() &&
        tables::is_same_column(name, wanted_[matched_]))
      deepest_match_ = std::max(deepest_match_, ++matched_);
    path_.emplace_back(name);
    open_.emplace_back();
    if (at_record()) {
      values_ = 0;
      line_ = line;
    }
    for (const auto& one : attributes)
      if (one.space != schema_instance)
        open_.back().members.add('@' + std::string(one.name), to_nfc(trim_blanks(one.value)));
    values_ += in_record() ? attributes.size() + 1 : 0;
    if (values_ <= json_values_max) return {};
    return error{"request.too_large",
                 "A record has more than 1,000,000 elements and attributes. Name the repeated "
                 "element in the mapping's \"records\"."};
  }

  void text(std::string_view piece) override {
    if (!open_.empty()) open_.back().text += piece;
  }

  result<void> close(std::string_view name) override {
    const bool ends_record = at_record(), is_inside = in_record();
    auto closed = std::move(open_.back());
    open_.pop_back();
    const bool is_skipped = path_.size() > 1 && path_[1] == how_.skipped;
    if (!is_inside && !is_skipped && closed.has_content()) {
      note_outside();
      if (envelope.items().size() < envelope_values_max)
        envelope.push(json_value().set(name, closed.take()));
    }
    path_.pop_back();
    matched_ = std::min(matched_, path_.size());
    if (!is_inside) return {};
    if (!ends_record) {
      open_.back().members.add(name, closed.take(), std::ranges::count(how_.lists, name) != 0);
      return {};
    }
    if (!wanted_.empty()) return take_(closed.take(), line_);
    json_value document;
    document.set(name, closed.take());
    return take_(std::move(document), line_);
  }

  /// An export may have no records, but then it has nothing else in their place.
  [[nodiscard]] bool has_records_or_is_empty() const {
    return deepest_match_ == wanted_.size() ||
           (deepest_match_ > 0 && deepest_match_ + 1 == wanted_.size() && !has_other_children_);
  }

  std::string root;
  std::vector<std::string> outside;
  json_value envelope;  // the elements outside the records

 private:
  [[nodiscard]] bool in_record() const { return matched_ == wanted_.size(); }
  [[nodiscard]] bool at_record() const {
    return in_record() && path_.size() == std::max<std::size_t>(wanted_.size(), 1);
  }

  /// Names the element at which the path leaves the way to the records.
  void note_outside() {
    const auto depth = std::min(path_.size(), matched_ + 1);
    has_other_children_ = has_other_children_ || depth == wanted_.size();
    if (outside.size() == outside_paths_max) return;
    std::string path;
    for (std::size_t i = 0; i < depth; ++i) path += '/' + path_[i];
    if (std::ranges::count(outside, path) == 0) outside.push_back(std::move(path));
  }

  const xml_reading& how_;
  const record_handler& take_;
  std::vector<std::string> wanted_, path_;
  std::vector<open_element> open_;
  std::size_t matched_ = 0, deepest_match_ = 0, values_ = 0, line_ = 0;
  bool has_other_children_ = false;
};

}  // namespace

result<outside_paths> read_xml(std::string_view text, const xml_reading& how,
                               const record_handler& take) {
  xml_record_reader reader(how, take);
  tables::xml_stream stream(reader);
  // The parser refuses white space before the declaration. Its line breaks still count.
  const auto start = std::min(text.find('<'), text.size());
  if (text.substr(start).starts_with("<?xml ") && text.find("?>") != std::string_view::npos &&
      trim_blanks(text.substr(0, start)).empty()) {
    if (const auto fed = stream.feed(text.substr(0, start)); !fed) return fed.error();
    text.remove_prefix(text.find("?>") + 2);
  }
  if (const auto fed = stream.feed(text); !fed) return fed.error();
  if (const auto finished = stream.finish(); !finished) return finished.error();
  if (reader.has_records_or_is_empty()) {
    connectors::note_envelope(reader.envelope);
    return std::move(reader.outside);
  }
  std::string others;
  for (const auto& path : reader.outside) others += (others.empty() ? " It has " : ", ") + path;
  return error{"document.invalid", "The XML document <" + reader.root + "> has no element at " +
                                       how.records + ", which the mapping's \"records\" names." +
                                       (others.empty() ? "" : others + '.')};
}

result<json_value> read_xml_tree(std::string_view text, std::span<const std::string> lists) {
  json_value tree;
  const auto read = read_xml(text, {"", lists}, [&](json_value document, std::size_t) {
    tree = std::move(document);
    return result<void>();
  });
  if (!read) return read.error();
  return tree;
}

}  // namespace millrace::formats
