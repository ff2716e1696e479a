// Fixed-width text. Each line is an object. With several types of line, one field tells them apart,
// and "nest" makes the lines of a type a list inside the line that they follow.
#include <algorithm>
#include <charconv>

#include "nodes/adapters/format/charset.hpp"
#include "nodes/adapters/format/fixed_field.hpp"
#include "nodes/adapters/format/lines.hpp"
#include "nodes/adapters/format/syntaxes.hpp"
#include "nodes/adapters/format/tree.hpp"
#include "nodes/common/comma_list.hpp"
#include "schemas/text.hpp"

namespace millrace::formats {
namespace {

constexpr std::size_t line_fields_max = 1000, line_types_max = 50;

struct line_type {
  std::string code;    // empty if there is only one type
  std::string parent;  // the code of the type whose lines contain these
  std::vector<fixed_field> fields;

  [[nodiscard]] bool has_field(std::string_view name) const {
    return !name.empty() && std::ranges::find(fields, name, &fixed_field::name) != fields.end();
  }
};

std::string_view take_characters(std::string_view& text, std::size_t count) {
  std::size_t size = 0;
  for (; count > 0 && size < text.size(); --count) size += character_size(text.substr(size));
  return std::exchange(text, text.substr(size)).substr(0, size);
}

/// LF, CRLF and CR each end a line.
std::string_view take_line(std::string_view& text) {
  const auto line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
  return line;
}

/// Holds the lines that further ones may belong to, and passes on the outermost when it ends.
class open_lines {
 public:
  explicit open_lines(const record_handler& take) : take_(take) {}

  result<void> add(const line_type& type, json_value::object fields, std::size_t line) {
    while (!open_.empty() && (type.parent.empty() || open_.back().type->code != type.parent)) {
      if (open_.size() == 1 && !type.parent.empty()) return orphan(type, line);
      if (auto closed = close_last(); !closed) return closed;
    }
    if (open_.empty() && !type.parent.empty()) return orphan(type, line);
    values_ = (open_.empty() ? 0 : values_) + fields.size() + 1;
    open_.push_back({&type, line, {}});
    for (auto& [key, value] : fields) open_.back().members.add(key, std::move(value));
    return check_value_count(values_);
  }

  result<void> finish() {
    while (!open_.empty())
      if (auto closed = close_last(); !closed) return closed;
    return {};
  }

 private:
  struct entry {
    const line_type* type;
    std::size_t line;
    repeating_members members;
  };

  static error orphan(const line_type& type, std::size_t line) {
    return cannot_read(line, "a line of type " + type.code + " must follow one of type " +
                                 type.parent + ", to which it belongs");
  }

  result<void> close_last() {
    auto last = std::move(open_.back());
    open_.pop_back();
    json_value record(std::move(last.members).take());
    if (open_.empty()) return take_(std::move(record), last.line);
    open_.back().members.add(last.type->code, std::move(record), true);
    return {};
  }

  const record_handler& take_;
  std::vector<entry> open_;
  std::size_t values_ = 0;
};

/// Compares the fields that count lines with the lines of a message.
class line_counts {
 public:
  explicit line_counts(const std::vector<line_type>& types) {
    for (const auto& type : types)
      for (const auto& field : type.fields)
        if (!field.counts().empty()) counters_.push_back({&type, &field});
  }

  void add(const line_type& type, const json_value::object& fields) {
    for (auto& one : counters_) {
      one.found += std::ranges::count(one.field->counts(), type.code);
      const auto value = std::ranges::find(fields, one.field->name(), &json_value::member::key);
      if (one.type != &type || value == fields.end()) continue;
      std::int32_t count = 0;
      const auto digits = value->value.text();
      std::from_chars(digits.data(), digits.data() + digits.size(), count);
      one.stated += count;
    }
  }

  [[nodiscard]] result<void> check() const {
    for (const auto& one : counters_)
      if (one.stated != one.found)
        return error{"document.invalid", "The message has " + std::to_string(one.found) +
                                             " lines of type " + comma_list(one.field->counts()) +
                                             ", but the field " + one.field->name() + " of its " +
                                             one.type->code + " lines counts " +
                                             std::to_string(one.stated) + ". It may be cut off."};
    return {};
  }

 private:
  struct counter {
    const line_type* type;
    const fixed_field* field;
    std::int64_t stated = 0, found = 0;
  };

  std::vector<counter> counters_;
};

class fixed_format final : public format {
 public:
  explicit fixed_format(option_reader& options)
      : ends_(options), type_field_(options.text("type_field")) {
    const auto* fields = options.find("fields");
    const auto& types = options.members("types");
    if (fields != nullptr ? !types.empty() || !type_field_.empty()
                          : types.empty() || type_field_.empty())
      options.refuse("", R"(needs either "fields", or "type_field" and "types")");
    if (fields != nullptr) add_type("", *fields, "/fields", options);
    if (types.size() > line_types_max)
      options.refuse("/types", "has more than " + std::to_string(line_types_max) + " types");
    else
      for (const auto& [code, list] : types)
        add_type(code, list, "/types" + step_to(code), options);
    for (const auto& [code, parent] : options.members("nest")) nest(code, parent.text(), options);
    for (const auto& type : types_) check_counted_types(type, options);
  }

  result<std::string> encode(const json_value& tree) const override {
    std::string out;
    if (const auto written = append_lines(tree, nullptr, out); !written) return written.error();
    return ends_.finish(std::move(out));
  }

  result<json_value> decode(std::string_view text) const override {
    return all_records(*this, text);
  }

  result<outside_paths> read_records(std::string_view text, const std::string& pointer,
                                     const record_handler& take) const override {
    if (!pointer.empty()) return format::read_records(text, pointer, take);
    if (text.ends_with('\x1A')) text.remove_suffix(1);  // DOS's end of file
    open_lines records(take);
    line_counts counts(types_);
    for (std::size_t number = 1; !text.empty(); ++number) {
      const auto line = take_line(text);
      if (trim_blanks(line).empty()) continue;
      const auto* type = type_of_line(line);
      if (type == nullptr) return cannot_read(number, "its " + type_field_ + ' ' + is_no_type());
      auto fields = read_line(*type, line, number);
      if (!fields) return fields.error();
      counts.add(*type, *fields);
      if (auto added = records.add(*type, *std::move(fields), number); !added) return added.error();
    }
    if (const auto whole = counts.check(); !whole) return whole.error();
    if (const auto finished = records.finish(); !finished) return finished.error();
    return outside_paths();
  }

  std::string_view name() const override { return "fixed"; }
  std::string media_type() const override { return "text/plain"; }

 private:
  void add_type(const std::string& code, const json_value& list, const std::string& at,
                option_reader& options) {
    if (list.items().empty() || list.items().size() > line_fields_max)
      return options.refuse(
          at, "must be a list of 1 to " + std::to_string(line_fields_max) + " fields");
    line_type type{code, {}, {}};
    for (const auto& item : list.items()) {
      const auto here = at + '/' + std::to_string(type.fields.size());
      fixed_field field(options.part(item, here));
      if (type.has_field(field.name())) options.refuse(here + "/name", "is there twice");
      if (std::string unused; !type_field_.empty() && field.name() == type_field_ &&
                              (code.empty() || !field.write(code, unused)))
        options.refuse(here, "cannot hold the type \"" + code + '"');
      type.fields.push_back(std::move(field));
    }
    if (!type_field_.empty() && !type.has_field(type_field_))
      options.refuse(at, "lacks the field " + type_field_);
    types_.push_back(std::move(type));
  }

  void check_counted_types(const line_type& type, option_reader& options) const {
    const auto at = type.code.empty() ? "/fields" : "/types" + step_to(type.code);
    for (std::size_t i = 0; i < type.fields.size(); ++i)
      for (const auto& code : type.fields[i].counts())
        if (type_named(code) == nullptr || type.fields[i].name().empty())
          options.refuse(at + '/' + std::to_string(i) + "/counts",
                         "must list some of the \"types\", in a field that has a name");
  }

  void nest(const std::string& code, const std::string& parent, option_reader& options) {
    const auto at = "/nest" + step_to(code);
    const auto child = std::ranges::find(types_, code, &line_type::code);
    const auto* outer = type_named(parent);
    if (code.empty() || child == types_.end() || outer == nullptr)
      return options.refuse(at, "must map one of the \"types\" to the type that contains it");
    if (outer->has_field(code)) return options.refuse(at, "is also a field of " + parent);
    for (; outer != nullptr; outer = type_named(outer->parent))
      if (outer->code == code) return options.refuse(at, "would contain itself");
    child->parent = parent;
  }

  [[nodiscard]] const line_type* type_named(const std::string& code) const {
    const auto found = std::ranges::find(types_, code, &line_type::code);
    return code.empty() || found == types_.end() ? nullptr : &*found;
  }

  [[nodiscard]] std::string is_no_type() const {
    std::vector<std::string> codes;
    codes.reserve(types_.size());
    for (const auto& type : types_) codes.push_back(type.code);
    return "is none of " + comma_list(codes);
  }

  /// `implied` is the type of a nested list.
  result<void> append_lines(const json_value& tree, const line_type* implied,
                            std::string& out) const {
    return for_each_line(tree, is_no_list, [&](const json_value& line) -> result<void> {
      if (!line.is_object()) return cannot_write("", "must be an object of a line's fields");
      const auto* type = type_field_.empty()     ? &types_.front()
                         : line.has(type_field_) ? type_named(line.text(type_field_))
                                                 : implied;
      if (type == nullptr) return cannot_write(step_to(type_field_), is_no_type());
      return append_line(line, *type, out);
    });
  }

  result<void> append_line(const json_value& line, const line_type& type, std::string& out) const {
    const json_value none, code(type.code);
    for (const auto& field : type.fields) {
      const auto* value = field.name().empty()          ? nullptr
                          : field.name() == type_field_ ? &code
                                                        : line.find(field.name());
      if (const auto written = field.write(value != nullptr ? *value : none, out); !written)
        return within(step_to(field.name()), written.error());
    }
    ends_.end_line(out);
    for (const auto& [key, value] : line.members()) {
      if (type.has_field(key)) continue;
      const auto* inner = type_named(key);
      if (inner == nullptr || inner->parent != type.code)
        return cannot_write(step_to(key), "is not among the line's fields");
      if (const auto written = append_lines(value, inner, out); !written)
        return within(step_to(key), written.error());
    }
    return {};
  }

  [[nodiscard]] const line_type* type_of_line(std::string_view line) const {
    if (type_field_.empty()) return &types_.front();
    for (const auto& type : types_) {
      auto rest = line;
      for (const auto& field : type.fields) {
        const auto text = take_characters(rest, field.width());
        if (field.name() != type_field_) continue;
        if (trim_blanks(text) == type.code) return &type;
        if (const auto code = field.read(text); code && code->text() == type.code) return &type;
        break;
      }
    }
    return nullptr;
  }

  result<json_value::object> read_line(const line_type& type, std::string_view line,
                                       std::size_t number) const {
    if (std::ranges::any_of(line, [](unsigned char c) { return c < ' '; }))
      return cannot_read(number, "it has a tab or another control character");
    json_value::object out;
    std::size_t next_column = 1;
    for (const auto& field : type.fields) {
      const auto text = take_characters(line, field.width());
      const auto column = std::exchange(next_column, next_column + field.width());
      if (field.name().empty()) continue;
      auto value = field.name() == type_field_ ? json_value(type.code) : field.read(text);
      if (!value)
        return cannot_read(number, "the field " + field.name() + " at column " +
                                       std::to_string(column) + ' ' + value.error().detail);
      if (!value->is_null()) out.push_back({field.name(), *std::move(value)});
    }
    if (trim_blanks(line).empty()) return out;
    return cannot_read(number, "it goes on after column " + std::to_string(next_column - 1) +
                                   ", where its last field ends");
  }

  line_ends ends_;
  std::string type_field_;
  std::vector<line_type> types_;
};

}  // namespace

format_ptr fixed_syntax(option_reader& options) { return std::make_shared<fixed_format>(options); }

}  // namespace millrace::formats
