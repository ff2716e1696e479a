#!/usr/bin/env python3
"""Group sources into unity translation units, so that shared headers are compiled once a group.

Usage: unity.py sources|suites LINES_MAX OUTPUT_DIR FILE...   Prints the units as a CMake list.

The files of a folder are grouped first. Then each group joins a neighbouring one that has room for it.

sources: files share a unit unless one uses a name that is local to another.
         The check is lexical; a file with the comment "// unity: apart" is never grouped.
suites:  each Boost.Test file becomes a test suite, whose namespace keeps its names apart.
"""

import collections
import functools
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).parent.parent
NOT_CODE = re.compile(r'''R"(\w*)\(.*?\)\1"|//[^\n]*|'(?:\\.|[^'\\])'|"(?:\\.|[^"\\\n])*"''', re.S)
ANONYMOUS = re.compile(r"^namespace \{$(.*?)^\}  $", re.M | re.S)  # its closing comment is stripped
ALIAS = re.compile(r"^(?:using (?:[\w:]+::)?|namespace )(\w+)(?: =[^;]*)?;", re.M)
DIRECTIVE = re.compile(r"^using (?:namespace|enum) [\w:]+;", re.M)
TYPE = re.compile(r"^(?:struct|class|enum class|enum|concept) (\w+)", re.M)
INCLUDE = re.compile(r'^#include "(.*)"', re.M)
DEFINED_TYPE = re.compile(r"^(?:struct|class) (\w+) [^;]*\{", re.M)
DECLARED = re.compile(r"^(?!using |namespace |template |struct |class |enum )[\w\[][^=({;]*?[ &*\n](\w+)(\(| =|\{|;|\[)", re.M)
NAMESPACE = re.compile(r"^namespace ([\w:]+) \{", re.M)
UNQUALIFIED = re.compile(r"(?<![\w.])(?<!->)(?<!::)([A-Za-z_]\w*)([(<]?)")


@functools.cache
def read_header(header: str) -> tuple[list[str], list[str]]:
    """The types that one of the project's headers defines, and the headers it includes."""
    path = ROOT / header
    text = path.read_text(encoding="utf-8") if path.exists() else ""
    return DEFINED_TYPE.findall(text), INCLUDE.findall(text)


def included_headers(text: str) -> list[str]:
    """The project's headers that a source includes, directly or not."""
    headers = INCLUDE.findall(text)
    for header in headers:
        headers += [other for other in read_header(header)[1] if other not in headers]
    return headers


def included_types(text: str) -> set[tuple[str, str]]:
    """(type, header) for every type that a source sees through its includes."""
    return {(name, header) for header in included_headers(text) for name in read_header(header)[0]}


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
        opened = NAMESPACE.findall(code)
        self.namespaces = {name + "::" for name in opened}
        # Indentation does not show nesting, so a later namespace may be inside the first.
        self.namespaces |= {f"{opened[0]}::{name}::" for name in opened[1:]}
        # A file that starts with other code has names in the global namespace.
        if not re.match(r"(\s*#.*)*\s*namespace [\w:]+ \{", code):
            self.namespaces.add("")
        self.types = included_types(self.text)
        self.opens_names = bool(re.search(r"using (namespace|enum) ", code))
        uses = UNQUALIFIED.findall(code)
        self.used = {name for name, _ in uses}
        self.called = {name for name, after in uses if after}

    def makes_ambiguous(self, other: "Source") -> bool:
        """Whether our headers define a second type with a name that the other file uses."""
        new_types = {name for name, _ in self.types - other.types}
        return other.opens_names and any(name in new_types and name in other.used for name, _ in other.types)

    def is_visible_to(self, later: "Source") -> bool:
        """Whether name lookup in the later file can reach the namespaces of this one."""
        return later.opens_names or any(inner.startswith(outer) for outer in self.namespaces for inner in later.namespaces)

    def leaks_into(self, later: "Source") -> bool:
        new_types = {name for name, _ in self.types - later.types}
        if new_types & (later.functions | later.others) or self.makes_ambiguous(later):
            return True
        aliases = {name for name, text in self.aliases.items() if later.aliases.get(name) != text}
        return self.is_visible_to(later) and bool(
            self.functions & (later.called | later.others | later.aliases.keys())
            or (self.others | aliases) & later.used
            or (self.functions & later.used if later.directives else False)
            or self.directives - later.directives
        )


def place(source: Source, group: list[Source], isolated: bool, lines_max: int) -> bool:
    """Insert the source at the last position in the group where no name leaks, if there is one."""
    if sum(member.lines for member in group) + source.lines > lines_max:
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


def grouped(paths: list[pathlib.Path], suites: bool, lines_max: int) -> list[list[Source]]:
    folders: dict[str, list[list[Source]]] = collections.defaultdict(list)
    for path in sorted(paths):
        source = Source(path)
        groups = folders[path.parent.name]
        if not any(place(source, group, suites, lines_max) for group in groups):
            groups.append([source])
    units: list[list[Source]] = []
    for group in (group for groups in folders.values() for group in groups):
        # The latest unit comes first, because neighbouring folders share most of their headers.
        for unit in reversed(units):
            joined = unit.copy()
            if all(place(source, joined, suites, lines_max) for source in group):
                unit[:] = joined
                break
        else:
            units.append(group)
    return units


def main() -> None:
    suites, lines_max, output = sys.argv[1] == "suites", int(sys.argv[2]), pathlib.Path(sys.argv[3])
    output.mkdir(parents=True, exist_ok=True)
    units = []
    numbers: collections.Counter[str] = collections.Counter()
    for group in grouped([pathlib.Path(name) for name in sys.argv[4:]], suites, lines_max):
        folder = group[0].path.parent.name
        numbers[folder] += 1
        unit, text = output / f"{folder}_{numbers[folder]}.cpp", unit_text(group, suites)
        if not unit.exists() or unit.read_text(encoding="utf-8") != text:
            unit.write_text(text, encoding="utf-8")
        units.append(str(unit))
    print(";".join(units), end="")


if __name__ == "__main__":
    main()
