#!/usr/bin/env python3
"""Group sources into unity translation units, so that shared headers are compiled once a group.

Usage: unity.py sources|suites OUTPUT_DIR FILE...   Prints the units as a CMake list.

sources: files of one folder share a unit unless one uses a name that is local to another.
         The check is lexical; a file with the comment "// unity: apart" is never grouped.
suites:  each Boost.Test file becomes a test suite, whose namespace keeps its names apart.
"""

import collections
import functools
import pathlib
import re
import sys

# Larger units shorten the cold build and lengthen the rebuild after an edit.
UNIT_LINES_MAX = 3000

ROOT = pathlib.Path(__file__).parent.parent
NOT_CODE = re.compile(r'''R"(\w*)\(.*?\)\1"|//[^\n]*|'(?:\\.|[^'\\])'|"(?:\\.|[^"\\\n])*"''', re.S)
ANONYMOUS = re.compile(r"^namespace \{$(.*?)^\}  $", re.M | re.S)  # its closing comment is stripped
ALIAS = re.compile(r"^(?:using (?:[\w:]+::)?|namespace )(\w+)(?: =[^;]*)?;", re.M)
DIRECTIVE = re.compile(r"^using (?:namespace|enum) [\w:]+;", re.M)
TYPE = re.compile(r"^(?:struct|class|enum class|enum|concept) (\w+)", re.M)
INCLUDE = re.compile(r'^#include "(.*)"', re.M)
DEFINED_TYPE = re.compile(r"^(?:struct|class) (\w+) [^;]*\{", re.M)
DECLARED = re.compile(r"^(?!using |namespace |template |struct |class |enum )[\w\[][^=({;]*?[ &*\n](\w+)(\(| =|\{|;|\[)", re.M)
UNQUALIFIED = re.compile(r"(?<![\w.])(?<!->)(?<!::)([A-Za-z_]\w*)([(<]?)")


@functools.cache
def read_header(header: str) -> tuple[list[str], list[str]]:
    """The types that one of the project's headers defines, and the headers it includes."""
    path = ROOT / header
    text = path.read_text(encoding="utf-8") if path.exists() else ""
    return DEFINED_TYPE.findall(text), INCLUDE.findall(text)


def included_types(text: str) -> set[tuple[str, str]]:
    """(type, header) for every type that a source sees through its includes."""
    headers = INCLUDE.findall(text)
    for header in headers:
        headers += [other for other in read_header(header)[1] if other not in headers]
    return {(name, header) for header in headers for name in read_header(header)[0]}


class Source:
    """The file-local names that a clang-formatted source declares, and the names it uses."""

    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self.text = path.read_text(encoding="utf-8")
        self.lines = self.text.count("\n")
        code = NOT_CODE.sub("", self.text)
        local = "\n".join(ANONYMOUS.findall(code) + re.findall(r"^(?:static|constexpr) .*", code, re.M))
        declared = DECLARED.findall(local)
        self.functions = {name for name, after in declared if after == "("}
        self.others = {name for name, after in declared if after != "("} | set(TYPE.findall(local))
        self.aliases = {match[1]: match[0] for match in ALIAS.finditer(code)}
        self.directives = set(DIRECTIVE.findall(code))
        self.types = included_types(self.text)
        self.opens_names = bool(re.search(r"using (namespace|enum) ", code))
        uses = UNQUALIFIED.findall(code)
        self.used = {name for name, _ in uses}
        self.called = {name for name, after in uses if after}

    def makes_ambiguous(self, other: "Source") -> bool:
        """Whether our headers define a second type with a name that the other file uses."""
        new_types = {name for name, _ in self.types - other.types}
        return other.opens_names and any(name in new_types and name in other.used for name, _ in other.types)

    def leaks_into(self, later: "Source") -> bool:
        aliases = {name for name, text in self.aliases.items() if later.aliases.get(name) != text}
        new_types = {name for name, _ in self.types - later.types}
        return bool(
            self.functions & (later.called | later.others | later.aliases.keys())
            or (self.others | aliases) & later.used
            or new_types & (later.functions | later.others)
            or self.makes_ambiguous(later)
            or (self.functions & later.used if later.directives else False)
            or self.directives - later.directives
        )


def place(source: Source, group: list[Source], isolated: bool) -> bool:
    """Insert the source at the last position in the group where no name leaks, if there is one."""
    if sum(member.lines for member in group) + source.lines > UNIT_LINES_MAX:
        return False
    if any("// unity: apart" in member.text for member in (source, *group)):
        return False
    if isolated and any(member.makes_ambiguous(source) or source.makes_ambiguous(member) for member in group):
        return False
    for at in range(len(group), -1, -1):
        if isolated or not (any(s.leaks_into(source) for s in group[:at]) or any(map(source.leaks_into, group[at:]))):
            group.insert(at, source)
            return True
    return False


def unit_text(group: list[Source], suites: bool) -> str:
    if not suites:
        return "".join(f'#include "{source.path}"\n' for source in group)
    headers = dict.fromkeys(line for source in group for line in re.findall(r"^#include .*\n", source.text, re.M))
    return "".join(headers) + "".join(
        f'BOOST_AUTO_TEST_SUITE({source.path.stem})\n#include "{source.path}"\n'
        "BOOST_AUTO_TEST_SUITE_END()\n#undef BOOST_TEST_MODULE\n"
        for source in group
    )


def grouped(paths: list[pathlib.Path], suites: bool) -> dict[str, list[list[Source]]]:
    """The groups of each folder."""
    folders: dict[str, list[list[Source]]] = collections.defaultdict(list)
    for path in sorted(paths, key=lambda path: (path.name, str(path))):
        source = Source(path)
        groups = folders[path.parent.name]
        if not any(place(source, group, suites) for group in groups):
            groups.append([source])
    return folders


def main() -> None:
    suites, output = sys.argv[1] == "suites", pathlib.Path(sys.argv[2])
    folders = grouped([pathlib.Path(name) for name in sys.argv[3:]], suites)
    output.mkdir(parents=True, exist_ok=True)
    units = []
    for folder, groups in folders.items():
        for number, group in enumerate(groups, 1):
            unit, text = output / f"{folder}_{number}.cpp", unit_text(group, suites)
            if not unit.exists() or unit.read_text(encoding="utf-8") != text:
                unit.write_text(text, encoding="utf-8")
            units.append(str(unit))
    print(";".join(units), end="")


if __name__ == "__main__":
    main()
