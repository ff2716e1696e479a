// The smallest package that ECMA-376 allows, with inline strings.
#include "nodes/tables/workbook_writer.hpp"

#include <zip.h>

#include <algorithm>
#include <map>
#include <memory>

#include "nodes/tables/output.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::tables {
namespace {

constexpr std::size_t written_rows_max = 1 << 20, column_width_max = 60;
constexpr std::int64_t serial_of_1970 = 25'569, day_us = 86'400'000'000;
const std::string xml_start = R"(<?xml version="1.0" encoding="UTF-8" standalone="yes"?>)";
const std::string schemas_url = "http://schemas.openxmlformats.org/";
const std::string main_xmlns = " xmlns=\"" + schemas_url + "spreadsheetml/2006/main\"";

/// The styles are: 0 plain, 1 heading, 2 date, 3 text, 4 wrapped text.
constexpr std::string_view styles_xml =
    R"(<numFmts count="1"><numFmt numFmtId="164" formatCode="yyyy\-mm\-dd"/></numFmts>)"
    R"(<fonts count="2"><font/><font><b/></font></fonts><fills count="2">)"
    R"(<fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/>)"
    R"(</fill></fills><borders count="1"><border/></borders>)"
    R"(<cellStyleXfs count="1"><xf/></cellStyleXfs><cellXfs count="5"><xf/>)"
    R"(<xf fontId="1" applyFont="1"/><xf numFmtId="164" applyNumberFormat="1"/>)"
    R"(<xf numFmtId="49" applyNumberFormat="1"/>)"
    R"(<xf applyAlignment="1"><alignment vertical="top" wrapText="1"/></xf></cellXfs>)"
    R"(<cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles>)";

std::string xml_text(std::string_view text) {
  const auto plain = plain_lines(text);
  std::string out;
  for (std::size_t at = 0; at < plain.size(); ++at) {
    const auto rest = std::string_view(plain).substr(at);
    if (rest.starts_with("\xef\xbf\xbe") || rest.starts_with("\xef\xbf\xbf"))  // not allowed in XML
      at += 2;
    else if (rest.starts_with("_x"))  // would start an escape
      out += "_x005F_";
    else if (const char c = plain[at]; c == '<' || c == '>' || c == '&' || c == '"')
      out += "&#" + std::to_string(int{c}) + ';';
    else
      out += c;
  }
  return out;
}

std::string cell_name(std::size_t column, std::size_t row) {
  constexpr std::size_t letters = 26;
  auto out = std::to_string(row + 1);
  for (++column; column != 0; column = (column - 1) / letters)
    out.insert(0, 1, static_cast<char>('A' + (column - 1) % letters));
  return out;
}

/// Empty for an empty cell.
std::string cell_xml(const written_cell& cell, char text_style) {
  if (const auto* number = std::get_if<decimal>(&cell))
    return "><v>" + number->to_string() + "</v>";
  if (const auto* day = std::get_if<day_cell>(&cell)) {
    const auto at = start_of_day(day->iso, "UTC");
    return at ? R"( s="2"><v>)" + std::to_string(at->micros() / day_us + serial_of_1970) + "</v>"
              : "";
  }
  const auto& text = std::get<std::string>(cell);
  if (text.empty()) return {};
  return std::string(" s=\"") + text_style + R"(" t="inlineStr"><is><t xml:space="preserve">)" +
         xml_text(text) + "</t></is>";
}

std::string sheet_xml(const written_sheet& sheet) {
  std::vector<std::size_t> widths;
  std::string data;
  for (std::size_t r = 0; r < sheet.rows.size(); ++r) {
    const auto& row = sheet.rows[r];
    widths.resize(std::max(widths.size(), row.size()), 12);
    data += "<row r=\"" + std::to_string(r + 1) + "\">";
    for (std::size_t c = 0; c < row.size(); ++c) {
      const auto xml = cell_xml(row[c], r == 0 ? '1' : sheet.is_table ? '3' : '4');
      if (!xml.empty()) data += "<c r=\"" + cell_name(c, r) + '"' + xml + "</c>";
      if (const auto* text = std::get_if<std::string>(&row[c]))
        widths[c] = std::clamp(text->size() + 4, widths[c], column_width_max);
    }
    data += "</row>";
  }
  auto out = xml_start + "<worksheet" + main_xmlns + '>';
  if (sheet.is_table)
    out += R"(<sheetViews><sheetView workbookViewId="0"><pane ySplit="1" topLeftCell="A2" )"
           R"(activePane="bottomLeft" state="frozen"/></sheetView></sheetViews>)";
  out += "<cols>";
  for (std::size_t c = 1; c <= widths.size(); ++c)
    out += "<col min=\"" + std::to_string(c) + "\" max=\"" + std::to_string(c) + "\" width=\"" +
           std::to_string(widths[c - 1]) + R"(" customWidth="1"/>)";
  out += "</cols><sheetData>" + data + "</sheetData>";
  if (sheet.is_table)
    out += "<autoFilter ref=\"A1:" + cell_name(widths.size() - 1, sheet.rows.size() - 1) + "\"/>";
  return out + "</worksheet>";
}

std::map<std::string, std::string> parts_of(const std::vector<written_sheet>& sheets) {
  std::map<std::string, std::string> parts;
  std::string types, listed;
  const auto relation = [](const std::string& id, const std::string& type,
                           const std::string& part) {
    return "<Relationship Id=\"" + id + "\" Type=\"" + schemas_url +
           "officeDocument/2006/relationships/" + type + "\" Target=\"" + part + "\"/>";
  };
  const auto add = [&](const std::string& name, const std::string& type, std::string xml) {
    parts["xl/" + name] = std::move(xml);
    types += "<Override PartName=\"/xl/" + name +
             "\" ContentType=\"application/vnd.openxmlformats-officedocument.spreadsheetml." +
             type + "+xml\"/>";
  };
  auto related = relation("styles", "styles", "styles.xml");
  for (std::size_t i = 1; i <= sheets.size(); ++i) {
    const auto id = "sheet" + std::to_string(i);
    add("worksheets/" + id + ".xml", "worksheet", sheet_xml(sheets[i - 1]));
    related += relation(id, "worksheet", "worksheets/" + id + ".xml");
    listed += "<sheet name=\"" + xml_text(sheets[i - 1].name) + "\" sheetId=\"" +
              std::to_string(i) + "\" r:id=\"" + id + "\"/>";
  }
  add("styles.xml", "styles",
      xml_start + "<styleSheet" + main_xmlns + '>' + std::string(styles_xml) + "</styleSheet>");
  add("workbook.xml", "sheet.main",
      xml_start + "<workbook" + main_xmlns + " xmlns:r=\"" + schemas_url +
          "officeDocument/2006/relationships\"><sheets>" + listed + "</sheets></workbook>");
  const auto start =
      xml_start + "<Relationships xmlns=\"" + schemas_url + "package/2006/relationships\">";
  parts["_rels/.rels"] =
      start + relation("book", "officeDocument", "xl/workbook.xml") + "</Relationships>";
  parts["xl/_rels/workbook.xml.rels"] = start + related + "</Relationships>";
  parts["[Content_Types].xml"] =
      xml_start + "<Types xmlns=\"" + schemas_url +
      "package/2006/content-types\">"
      R"(<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>)" +
      types + "</Types>";
  return parts;
}

}  // namespace

result<std::string> write_workbook(const std::vector<written_sheet>& sheets) {
  const error too_large{"request.too_large",
                        "The workbook is too large. A sheet has at most 1,048,576 rows."};
  if (std::ranges::any_of(sheets,
                          [](const auto& one) { return one.rows.size() > written_rows_max; }))
    return too_large;
  const auto parts = parts_of(sheets);
  const std::unique_ptr<zip_source_t, void (*)(zip_source_t*)> file(
      zip_source_buffer_create(nullptr, 0, 0, nullptr), zip_source_free);
  auto* archive = file ? zip_open_from_source(file.get(), ZIP_TRUNCATE, nullptr) : nullptr;
  if (archive == nullptr) return too_large;
  zip_source_keep(file.get());  // the archive frees it too
  bool whole = true;
  for (const auto& [name, xml] : parts) {
    auto* source = zip_source_buffer(archive, xml.data(), xml.size(), 0);
    const auto index = zip_file_add(archive, name.c_str(), source, 0);
    if (index < 0) zip_source_free(source);
    whole =
        whole && index >= 0 &&
        zip_set_file_compression(archive, static_cast<zip_uint64_t>(index), ZIP_CM_DEFLATE, 1) == 0;
  }
  if (!whole || zip_close(archive) != 0) {
    zip_discard(archive);
    return too_large;
  }
  zip_stat_t size;
  if (zip_source_stat(file.get(), &size) != 0 || zip_source_open(file.get()) != 0) return too_large;
  std::string out(size.size, '\0');
  whole = zip_source_read(file.get(), out.data(), out.size()) == std::ssize(out);
  zip_source_close(file.get());
  return whole ? result<std::string>(std::move(out)) : too_large;
}

}  // namespace millrace::tables
