// FlatBuffer -> JSON along the plans; the caller has verified the table.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstring>

#include "schemas/common_generated.h"
#include "schemas/json.hpp"
#include "schemas/json_as_sent.hpp"
#include "schemas/json_cursor.hpp"
#include "schemas/native_text.hpp"
#include "schemas/plan.hpp"

namespace millrace {
namespace {

using flatbuffers::Table;

enum class absent_lists : std::uint8_t { written, omitted };

constexpr std::string_view hex_digits = "0123456789abcdef";

/// The position of the next quote, backslash or control character; the size if there is none.
std::size_t next_escape(std::string_view text, std::size_t at) {
  constexpr std::uint64_t ones = 0x0101010101010101, tops = ones * 0x80;
  const auto zero_in = [](std::uint64_t word) { return (word - ones) & ~word & tops; };
  for (; at + 8 <= text.size(); at += 8) {
    std::uint64_t word = 0;
    std::memcpy(&word, text.data() + at, 8);
    const auto control = (word - ones * 0x20) & ~word & tops;
    if ((control | zero_in(word ^ ones * '"') | zero_in(word ^ ones * '\\')) != 0) break;
  }
  for (; at < text.size(); ++at)
    if (const auto c = static_cast<unsigned char>(text[at]); c < 0x20 || c == '"' || c == '\\')
      break;
  return at;
}

void append_escaped(char c, json_cursor& out) {
  switch (c) {
    case '"':
      return out.put("\\\"");
    case '\\':
      return out.put("\\\\");
    case '\n':
      return out.put("\\n");
    case '\r':
      return out.put("\\r");
    case '\t':
      return out.put("\\t");
    default:
      out.put("\\u00");
      out.put(hex_digits[c >> 4]);
      out.put(hex_digits[c & 0xf]);
  }
}

void append_text(std::string_view text, json_cursor& out) {
  out.put('"');
  std::size_t begin = 0;
  for (auto i = next_escape(text, 0); i < text.size(); i = next_escape(text, begin)) {
    out.put(text.substr(begin, i - begin));
    append_escaped(text[i], out);
    begin = i + 1;
  }
  out.put(text.substr(begin));
  out.put('"');
}

/// An identifier of the schema, which needs no escapes.
void append_name(std::string_view name, json_cursor& out) {
  out.put('"');
  out.put(name);
  out.put('"');
}

/// A decimal or a time.
template <class Value>
void append_quoted(Value value, json_cursor& out) {
  out.write<native_text_max + 2>([value](char* to) {
    *to = '"';
    to = write_text(value, to + 1);
    *to = '"';
    return to + 1;
  });
}

template <class Number>
void append_number(Number value, json_cursor& out) {
  constexpr std::size_t length_max = 32;
  out.write<length_max>(
      [value](char* to) { return std::to_chars(to, to + length_max, value).ptr; });
}

void append_hash(std::uint64_t hi, std::uint64_t lo, json_cursor& out) {
  out.put('"');
  for (const auto half : {hi, lo})
    for (int shift = 60; shift >= 0; shift -= 4) out.put(hex_digits[(half >> shift) & 0xf]);
  out.put('"');
}

template <class Number>
void append_whole(const field_plan& field, Number value, json_cursor& out) {
  if (field.shape == value_shape::boolean) {
    out.put(value != 0 ? "true" : "false");
    return;
  }
  if (field.shape == value_shape::enumeration)
    for (const auto& option : field.options)
      if (option.value == static_cast<std::int64_t>(value)) return append_name(option.name, out);
  append_number(value, out);
}

template <class Number>
void append_real(Number value, json_cursor& out) {
  if (std::isfinite(value))
    append_number(value, out);
  else
    out.put("null");
}

/// The scalar at `at`.
void append_scalar(const field_plan& field, const std::uint8_t* at, json_cursor& out) {
  using flatbuffers::ReadScalar;
  switch (field.scalar) {
    case reflection::Bool:
    case reflection::UType:
    case reflection::UByte:
      return append_whole(field, ReadScalar<std::uint8_t>(at), out);
    case reflection::Byte:
      return append_whole(field, ReadScalar<std::int8_t>(at), out);
    case reflection::Short:
      return append_whole(field, ReadScalar<std::int16_t>(at), out);
    case reflection::UShort:
      return append_whole(field, ReadScalar<std::uint16_t>(at), out);
    case reflection::Int:
      return append_whole(field, ReadScalar<std::int32_t>(at), out);
    case reflection::UInt:
      return append_whole(field, ReadScalar<std::uint32_t>(at), out);
    case reflection::Long:
      return append_whole(field, ReadScalar<std::int64_t>(at), out);
    case reflection::ULong:
      return append_whole(field, ReadScalar<std::uint64_t>(at), out);
    case reflection::Float:
      return append_real(ReadScalar<float>(at), out);
    case reflection::Double:
      return append_real(ReadScalar<double>(at), out);
    default:  // no scalar; later FlatBuffers know more of these
      return;
  }
}

void append_table(const table_plan& plan, const Table& table, json_cursor& out, absent_lists lists);

/// The value at `at`: in place for scalars and structs, behind an offset for strings and tables.
void append_value(const field_plan& field, const std::uint8_t* at, json_cursor& out,
                  absent_lists lists) {
  using flatbuffers::ReadScalar;
  const auto* target = at + (field.shape == value_shape::text || field.shape == value_shape::table
                                 ? ReadScalar<flatbuffers::uoffset_t>(at)
                                 : 0);
  switch (field.shape) {
    case value_shape::boolean:
    case value_shape::integer:
    case value_shape::real:
    case value_shape::enumeration:
      return append_scalar(field, at, out);
    case value_shape::text:
      return append_text(reinterpret_cast<const flatbuffers::String*>(target)->string_view(), out);
    case value_shape::table:
      return append_table(*field.table, *reinterpret_cast<const Table*>(target), out, lists);
    case value_shape::decimal:
      return append_quoted(decimal::from_micros(ReadScalar<std::int64_t>(at)), out);
    case value_shape::time:
      return append_quoted(timestamp::from_micros(ReadScalar<std::int64_t>(at)), out);
    case value_shape::hash:
      return append_hash(ReadScalar<std::uint64_t>(at), ReadScalar<std::uint64_t>(at + 8), out);
    case value_shape::choice:
      return;  // written by append_choice
  }
}

void append_vector(const field_plan& field, const Table& table, json_cursor& out,
                   absent_lists lists) {
  out.put('[');
  if (const auto* vector = table.GetPointer<const flatbuffers::VectorOfAny*>(field.slot)) {
    const bool is_offset = field.shape == value_shape::text || field.shape == value_shape::table;
    const std::size_t width = is_offset ? sizeof(flatbuffers::uoffset_t) : field.size;
    for (std::size_t i = 0; i < vector->size(); ++i) {
      if (i > 0) out.put(',');
      append_value(field, vector->Data() + i * width, out, lists);
    }
  }
  out.put(']');
}

/// Null if the union is empty, or has a member that this version does not know.
const choice_option* choice_in(const field_plan& field, const Table& table) {
  const auto member = table.GetField<std::uint8_t>(field.type_slot, 0);
  const auto found = std::ranges::find(field.choices, member, &choice_option::member);
  return table.CheckField(field.slot) && found != field.choices.end() ? &*found : nullptr;
}

void append_choice(const choice_option& choice, const Table& inner, json_cursor& out,
                   absent_lists lists) {
  out.put_key('{', choice.name);
  append_table(*choice.table, inner, out, lists);
  out.put('}');
}

/// False when the field is absent and its absence has no value.
bool is_written(const field_plan& field, const Table& table) {
  if (field.is_vector) return true;
  const auto* at = table.GetAddressOf(field.slot);
  switch (field.shape) {
    case value_shape::boolean:
    case value_shape::integer:
    case value_shape::real:
    case value_shape::enumeration:
      return at || !field.nullable;
    case value_shape::time:
      return at && flatbuffers::ReadScalar<std::int64_t>(at) != 0;  // 0 = not given
    case value_shape::hash:
      return at && (flatbuffers::ReadScalar<std::uint64_t>(at) != 0 ||
                    flatbuffers::ReadScalar<std::uint64_t>(at + 8) != 0);
    case value_shape::choice:
      return choice_in(field, table) != nullptr;
    case value_shape::text:
    case value_shape::decimal:
    case value_shape::table:
      return at != nullptr;
  }
  return false;
}

void append_default(const field_plan& field, json_cursor& out) {
  if (field.shape == value_shape::real) return append_real(field.default_real, out);
  append_whole(field, field.default_integer, out);
}

/// Most fields take a few bytes, so calls of the functions above would cost more than their work.
[[gnu::flatten]] void append_table(const table_plan& plan, const Table& table, json_cursor& out,
                                   absent_lists lists) {
  bool is_first = true;
  for (const auto& field : plan.fields) {
    if (!is_written(field, table)) continue;
    if (lists == absent_lists::omitted && field.is_vector && !table.CheckField(field.slot))
      continue;
    out.put_key(is_first ? '{' : ',', field.name);
    if (field.is_vector) {
      append_vector(field, table, out, lists);
    } else if (field.shape == value_shape::choice) {
      append_choice(*choice_in(field, table), *table.GetPointer<const Table*>(field.slot), out,
                    lists);
    } else if (const auto* at = table.GetAddressOf(field.slot)) {
      append_value(field, at, out, lists);
    } else {
      append_default(field, out);
    }
    is_first = false;
  }
  if (is_first) out.put('{');
  out.put('}');
}

/// A scalar's JSON without its quotes.
std::string plain_text(const field_plan& field, const std::uint8_t* at) {
  if (field.shape == value_shape::text)
    return reinterpret_cast<const flatbuffers::String*>(
               at + flatbuffers::ReadScalar<flatbuffers::uoffset_t>(at))
        ->str();
  std::string out;
  json_cursor cursor(out);
  if (at != nullptr)
    append_value(field, at, cursor, absent_lists::written);
  else
    append_default(field, cursor);
  cursor.flush();
  return out.starts_with('"') ? out.substr(1, out.size() - 2) : out;
}

void append_root(const table_model& type, bytes_view table, std::string& out, absent_lists lists) {
  json_cursor cursor(out);
  append_table(*type.plan, *flatbuffers::GetRoot<Table>(table.data()), cursor, lists);
  cursor.flush();
}

}  // namespace

void table_to_json(const schema_model&, const table_model& type, bytes_view table,
                   std::string& out) {
  append_root(type, table, out, absent_lists::written);
}

void table_to_json_as_sent(const table_model& type, bytes_view table, std::string& out) {
  append_root(type, table, out, absent_lists::omitted);
}

std::optional<std::string> field_text(const table_model& type, bytes_view table,
                                      std::string_view pointer) {
  const auto* plan = type.plan;
  const auto* here = flatbuffers::GetRoot<Table>(table.data());
  while (!pointer.empty() && pointer.front() == '/') {
    const auto end = pointer.find('/', 1);
    const auto name = pointer.substr(1, end == std::string_view::npos ? end : end - 1);
    pointer.remove_prefix(std::min(end, pointer.size()));
    const auto found = std::ranges::find(plan->fields, name, &field_plan::name);
    if (found == plan->fields.end()) return std::string();
    const auto& field = *found;
    if (field.is_vector || field.shape == value_shape::choice) return std::nullopt;
    if (!is_written(field, *here)) return std::string();
    const auto* at = here->GetAddressOf(field.slot);
    if (pointer.empty()) return field.shape == value_shape::table ? "" : plain_text(field, at);
    if (field.shape != value_shape::table) return std::string();
    plan = field.table;
    here = here->GetPointer<const Table*>(field.slot);
  }
  return std::string();
}

void append_json_string(std::string_view text, std::string& out) {
  json_cursor cursor(out);
  append_text(text, cursor);
  cursor.flush();
}

}  // namespace millrace
