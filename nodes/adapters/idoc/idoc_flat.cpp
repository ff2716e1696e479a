// Flat-file IDocs, as an SAP file port of release 4 writes them. Widths are in characters.
//
//   file    = (control data*)+      records end with a line break, or none does and all are padded
//   control = 524 characters that begin with EDI_DC40
//   data    = SEGNAM:30 MANDT:3 DOCNUM:16 SEGNUM:6 PSGNUM:6 HLEVEL:2 SDATA:1000
#include <algorithm>
#include <charconv>
#include <map>
#include <memory>
#include <sstream>

#include "nodes/adapters/idoc/idoc_notations.hpp"
#include "nodes/adapters/idoc/idoc_reader.hpp"
#include "schemas/text.hpp"

namespace millrace::documents::idoc {
namespace {

constexpr std::size_t control_width = 524, data_header_width = 63, data_width = 1063;
constexpr std::size_t segment_levels_max = 32;

struct flat_field {
  std::string name;
  std::size_t offset = 0, width = 0;  // in the whole record
};
using flat_layouts =
    std::map<std::string, std::vector<flat_field>, std::less<>>;  // by segment type

/// "SEGMENT FIELD OFFSET WIDTH ...", with offsets in SDATA. Later versions of a segment only append
/// fields. These are the fields that are read or reported.
constexpr const char* built_in_layouts[] = {
    "E1MARAM MSGFN 0 3 MATNR 3 18 LVORM 76 1 MATKL 82 9 MEINS 109 3 XCHPF 489 1 MHDRZ 520 6"
    " MHDHB 526 6 MSTAE 570 2 MSTAV 572 2 IPRKZ 693 1",
    "E1MAKTM MSGFN 0 3 SPRAS 3 1 MAKTX 4 40 SPRAS_ISO 44 2",
    "E1MARCM MSGFN 0 3 WERKS 3 4 LVORM 22 1 XCHPF 302 1 SERNP 500 4 MMSTA 629 2",
    "E1MARMM MSGFN 0 3 MEINH 3 3 UMREZ 6 5 UMREN 11 5",
    "E1BATMAS MATERIAL 0 18 BATCH 18 10 PLANT 28 4",
    "E1BPBATCHATT AVAILABLE 0 8 EXPIRYDATE 8 8 STATUSKEY 16 1 VENDOR_NO 17 10 VENDRBATCH 27 15"
    " FURTHER_FIELDS 42 958",
    "E1BPBATCHATTX EXPIRYDATE 1 1 VENDOR_NO 3 1 VENDRBATCH 4 1",
    "E1BPBATCHSTATUS RESTRICTED 0 1",
    "E1BPBATCHSTATUSX RESTRICTED 0 1"};
constexpr const char* control_layout =
    "DOCNUM 13 16 TEST 38 1 IDOCTYP 39 30 MESTYP 99 30 SNDPRN 162 10 CREDAT 378 8 CRETIM 386 6"
    " SERIAL 504 20";

std::vector<flat_field> fields_in(std::istream& text, std::size_t base) {
  std::vector<flat_field> out;
  for (flat_field one; text >> one.name >> one.offset >> one.width; out.push_back(one))
    one.offset += base;
  return out;
}

/// The number of bytes in the first `characters` characters of UTF-8 text.
std::size_t bytes_for(std::string_view text, std::size_t characters) {
  std::size_t at = 0;
  for (; at < text.size() && characters > 0; --characters)
    for (++at; at < text.size() && (static_cast<unsigned char>(text[at]) & 0xC0U) == 0x80U;) ++at;
  return at;
}

std::string_view columns(std::string_view record, std::size_t offset, std::size_t width) {
  record.remove_prefix(bytes_for(record, offset));
  return trim_blanks(record.substr(0, bytes_for(record, width)));
}

/// 0 if it is none.
std::size_t count_in(std::string_view digits) {
  std::size_t value = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), value);
  return value;
}

/// Reads the file that WE60 saves under Documentation, Parser.
result<void> add_definitions(const std::string& file, flat_layouts& layouts) {
  std::istringstream lines(file);
  std::vector<flat_field>* fields = nullptr;
  bool found = false;
  std::size_t number = 0;
  for (std::string line; std::getline(lines, line);) {
    ++number;
    std::string keyword, value;
    std::istringstream(line) >> keyword >> value;
    if (keyword == "BEGIN_SEGMENT") {
      fields = &layouts[segment_type_of(value)];
      fields->clear();
    }
    if (keyword == "END_SEGMENT") fields = nullptr;
    if (fields == nullptr) continue;
    if (keyword == "NAME") fields->push_back({segment_type_of('_' + value).substr(1)});
    const bool first = keyword == "BYTE_FIRST" || keyword == "CHARACTER_FIRST";
    if (!first && keyword != "BYTE_LAST" && keyword != "CHARACTER_LAST") continue;
    const auto column = count_in(value);
    if (fields->empty() || column <= data_header_width || column > data_width ||
        (!first && column <= fields->back().offset))
      return error{"config.invalid",
                   "Line " + std::to_string(number) +
                       " of `segment_definitions` is not a column of a field, from 64 to 1063."};
    if (first) fields->back().offset = column - 1;
    if (!first) fields->back().width = column - fields->back().offset;
    found = true;
  }
  if (found) return {};
  return error{
      "config.invalid",
      "`segment_definitions` has no segment. Save it in WE60 under Documentation, Parser."};
}

std::string_view without_leading_breaks(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of("\r\n"), text.size()));
}

bool is_flat_idoc(std::string_view text) {
  return without_leading_breaks(text).starts_with("EDI_DC");
}

error flat_error(std::size_t line, const std::string& why, const char* code = "document.invalid") {
  return {code, "Record " + std::to_string(line) + " of the flat IDoc " + why};
}

/// Calls `take(record, number)` for each record that is not blank.
template <class Take>
result<void> for_each_record(std::string_view text, std::size_t number, Take take) {
  const auto inner = trim_blanks(text);
  const char line_end = inner.find('\n') != std::string_view::npos ? '\n' : '\r';
  const bool has_lines = inner.find(line_end) != std::string_view::npos;
  if (!has_lines) text = without_leading_breaks(text.substr(0, text.find_last_not_of("\r\n") + 1));
  for (; !text.empty(); ++number) {
    const auto width = text.starts_with("EDI_DC") ? control_width : data_width;
    const auto full = bytes_for(text, width);
    const auto end = has_lines ? std::min(text.find(line_end), text.size() - 1) + 1 : full;
    const auto record = text.substr(0, end);
    text.remove_prefix(end);
    if (trim_blanks(record).empty()) continue;
    if (full < end && !trim_blanks(record.substr(full)).empty())
      return flat_error(number, "is longer than " + std::to_string(width) + " characters.");
    if (!has_lines && width == data_width && bytes_for(record, width - 1) == record.size())
      return flat_error(number, "is cut off: without line breaks, it needs 1063 characters.",
                        "document.incomplete");
    if (width == control_width && !record.starts_with("EDI_DC40"))
      return flat_error(
          number, "is a control record of release 3. Use a port with record types of release 4.");
    if (auto taken = take(record, number); !taken) return taken;
  }
  return {};
}

result<std::vector<xml_fragment>> split_flat(std::string_view text) {
  std::vector<xml_fragment> out;
  const auto read =
      for_each_record(text, 1, [&](std::string_view record, std::size_t number) -> result<void> {
        if (out.empty() || record.starts_with("EDI_DC"))
          out.push_back({{}, number, out.size() + 1});
        if (out.size() > documents_per_file_max)
          return flat_error(number, "begins more than 200,000 IDocs. Split the file.");
        out.back().text.append(record.substr(0, record.find_last_not_of(" \r\n") + 1)) += '\n';
        return {};
      });
  if (!read) return read.error();
  return out;
}

/// Writes the records of one IDoc as XML.
class flat_converter {
 public:
  explicit flat_converter(const flat_layouts& layouts) : layouts_(layouts) {}

  result<void> add(std::string_view record, std::size_t number) {
    if (record.starts_with("EDI_DC")) {
      std::istringstream layout(control_layout);
      out_ += "<EDI_DC40>";
      append_fields(record, fields_in(layout, 0));
      out_ += "</EDI_DC40>";
      return {};
    }
    const auto numbers = columns(record, 49, 14);
    if (columns(record, 0, 30).find(' ') != std::string_view::npos ||
        numbers.find_first_not_of("0123456789 ") != std::string_view::npos)
      return flat_error(
          number,
          "has no segment name in columns 1 to 30, or no segment numbers in columns 50 to 63.");
    if (++segments_ > flat_segments_max)
      return flat_error(number, "is beyond its 100,000th segment.");
    const open_segment next{segment_type_of(columns(record, 0, 30)),
                            count_in(columns(record, 49, 6)), count_in(columns(record, 61, 2))};
    // PSGNUM is the parent's SEGNUM. Senders that leave it out give the level.
    const auto parent = count_in(columns(record, 55, 6));
    while (!open_.empty() &&
           (parent != 0 ? open_.back().number != parent : open_.back().level >= next.level))
      close();
    if (parent != 0 && open_.empty())
      return flat_error(number, "has a PSGNUM that is not the SEGNUM of a segment above it.");
    if (open_.size() == segment_levels_max)
      return flat_error(number, "is nested deeper than 32 levels.");
    out_ += '<' + next.type + '>';
    open_.push_back(next);
    if (const auto layout = layouts_.find(next.type); layout != layouts_.end()) {
      append_fields(record, layout->second);
    } else if (is_read_segment(next.type)) {
      return flat_error(number,
                        "is a segment " + next.type +
                            ", whose layout is not built in. Add an idoc endpoint with the parser "
                            "file from WE60 as `segment_definitions`, or use an XML port.");
    } else {
      append_element(out_, "SDATA", columns(record, data_header_width, data_width));
    }
    return {};
  }

  std::string finish() && {
    while (!open_.empty()) close();
    return std::move(out_ += "</IDOC>");
  }

 private:
  struct open_segment {
    std::string type;
    std::size_t number, level;
  };

  /// Empty fields are left out as in XML, except for the flags whose blank is a statement.
  void append_fields(std::string_view record, const std::vector<flat_field>& fields) {
    for (const auto& one : fields) {
      const auto value = columns(record, one.offset, one.width);
      if (!value.empty() || one.name == "LVORM" || one.name == "XCHPF")
        append_element(out_, one.name, value);
    }
  }

  void close() {
    out_ += "</" + open_.back().type + '>';
    open_.pop_back();
  }

  const flat_layouts& layouts_;
  std::string out_ = "<IDOC>";
  std::vector<open_segment> open_;
  std::size_t segments_ = 0;
};

}  // namespace

result<std::vector<notation>> open_flat_notation(const connectors::setting_values& settings) {
  auto layouts = std::make_shared<flat_layouts>();
  for (const auto* one : built_in_layouts) {
    std::istringstream text(one);
    std::string type;
    text >> type;
    (*layouts)[type] = fields_in(text, data_header_width);
  }
  if (settings.has("segment_definitions"))
    if (const auto added = add_definitions(settings.text("segment_definitions"), *layouts); !added)
      return added.error();
  const auto to_xml = [layouts](const xml_fragment& one) -> result<std::string> {
    flat_converter converter(*layouts);
    const auto read = for_each_record(
        one.text, one.line,
        [&](std::string_view record, std::size_t number) { return converter.add(record, number); });
    if (!read) return read.error();
    return std::move(converter).finish();
  };
  return std::vector<notation>{{is_flat_idoc, split_flat, to_xml}};
}

}  // namespace millrace::documents::idoc
