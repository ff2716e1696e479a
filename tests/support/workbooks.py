"""Writes small .xlsx files with the standard library, cell by cell as spreadsheets store them."""

import io
import zipfile
from xml.sax.saxutils import escape

MAIN = "http://schemas.openxmlformats.org/spreadsheetml/2006/main"
TYPES = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
DATE, TIME, PADDED, PERCENT, PREFIXED, COMPACT_DATE, POUNDS = range(1, 8)
STYLES = (f'<styleSheet xmlns="{MAIN}"><numFmts><numFmt numFmtId="164" formatCode="[$-407]dd\\.mm\\.yyyy\\ hh:mm"/>'
          '<numFmt numFmtId="165" formatCode="000000"/><numFmt numFmtId="166" formatCode="&quot;L-&quot;00000"/>'
          '<numFmt numFmtId="167" formatCode="yymmdd"/><numFmt numFmtId="168" formatCode="#,##0&quot; lb&quot;"/>'
          '</numFmts><cellStyleXfs><xf numFmtId="14"/></cellStyleXfs><cellXfs>'
          + "".join(f'<xf numFmtId="{number}"/>' for number in (0, 14, 164, 165, 9, 166, 167, 168)) + "</cellXfs></styleSheet>")

Cell = str | float | tuple[float | str, int] | None  # text, a number, a stored number with a style, or nothing


def relationships(targets: list[tuple[str, str]]) -> str:
    return ('<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">'
            + "".join(f'<Relationship Id="r{n}" Type="{TYPES}/{kind}" Target="{part}"/>' for n, (kind, part) in enumerate(targets))
            + "</Relationships>")


def sheet_xml(rows: list[list[Cell]], strings: dict[str, int], tail: str) -> str:
    def cell(reference: str, value: Cell) -> str:
        if isinstance(value, str) and value.startswith("="):
            return f'<c r="{reference}" t="str"><f>{value[1:]}</f></c>'
        if isinstance(value, str):
            return f'<c r="{reference}" t="s"><v>{strings.setdefault(value, len(strings))}</v></c>'
        number, style = value if isinstance(value, tuple) else (value, 0)
        return "" if number is None else f'<c r="{reference}" s="{style}"><v>{number}</v></c>'

    lines = (f'<row r="{n}">' + "".join(cell(f"{chr(65 + i)}{n}", value) for i, value in enumerate(row)) + "</row>"
             for n, row in enumerate(rows, 1) if row)
    return f'<worksheet xmlns="{MAIN}"><sheetData>{"".join(lines)}</sheetData>{tail}</worksheet>'


def workbook(sheets: dict[str, list[list[Cell]]], tail: str = "", properties: str = "", packing: int = zipfile.ZIP_DEFLATED) -> bytes:
    """`tail` follows each sheet's cells. `properties` are attributes of the workbook."""
    strings: dict[str, int] = {}
    parts = {f"xl/sheet{n}.xml": sheet_xml(rows, strings, tail) for n, rows in enumerate(sheets.values())}
    related = [("worksheet", '/' + name) for name in parts] + [("styles", "styles.xml"), ("sharedStrings", "strings.xml")]
    listed = "".join(f'<sheet name="{name}" r:id="r{n}"/>' for n, name in enumerate(sheets))
    parts |= {"_rels/.rels": relationships([("officeDocument", "xl/workbook.xml")]), "xl/_rels/workbook.xml.rels": relationships(related),
              "xl/workbook.xml": f'<workbook xmlns="{MAIN}" xmlns:r="{TYPES}"><workbookPr {properties}/>'
                                 f'<sheets>{listed}</sheets></workbook>',
              "xl/styles.xml": STYLES,
              "xl/strings.xml": f'<sst xmlns="{MAIN}">' + "".join(f"<si><t>{escape(text)}</t></si>" for text in strings) + "</sst>"}
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", packing) as archive:
        for name, text in parts.items():
            archive.writestr(name, text)
    return out.getvalue()
