#!/usr/bin/env python3
"""Prints bk-python(7), whose text is the README.md in this folder.

After a change to README.md, run this command at the top of the tree:

    lib/api/python/manual_page.py >man/bk-python.7

It knows only the Markdown that README.md uses. t/system/manual/python-page.bats checks
that the page is current, and that it has all of the README's words.
"""

import re
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path

HEADER = r""".\" lib/api/python/manual_page.py generates this page from README.md there.
.Dd January 9, 2027
.Dt BK-PYTHON 7
.Os
.Sh NAME
.Nm bk-python
.Nd Python package for replicated logs, topics and work queues
.Sh DESCRIPTION"""
FOOTER = """.Sh SEE ALSO
.Xr libbk 3 ,
.Xr bk 7 ,
.Xr bk-queues 7"""
# A fenced block may contain empty lines. Any other block ends at the first one.
BLOCK = re.compile(r"^```.*?^```$|(?:^[^\n]+\n)+", re.MULTILINE | re.DOTALL)


def escape(text: str) -> str:
    return text.replace("\\", r"\e").replace("'", r"\(aq")


def protect(line: str) -> str:
    """Keep roff from taking the line for a request."""
    return rf"\&{line}" if line.startswith(".") else line


def inline(text: str) -> str:
    """Use font escapes, because mdoc's macros would interpret some words."""
    text = re.sub(r"`([^`]+)`", r"\\fB\1\\fR", escape(" ".join(text.split())))
    return protect(re.sub(r"\*\*(.+?)\*\*", r"\\fI\1\\fR", text))


def sentences(text: str) -> list[str]:
    return [protect(line) for line in re.split(r"(?<=\.) (?=[A-Z\\])", inline(text))]


def display(lines: list[str]) -> Iterator[str]:
    yield ".Bd -literal -offset 2n"
    yield from (protect(escape(line)) for line in lines)
    yield ".Ed"


def bullets(block: str) -> Iterator[str]:
    yield ".Bl -bullet"
    for item in re.split(r"^- ", block, flags=re.MULTILINE)[1:]:
        yield ".It"
        yield from sentences(item)
    yield ".El"


def table(lines: list[str]) -> Iterator[str]:
    """The tables are too wide for a terminal, so each row becomes a list item."""
    headings, _, *rows = ([cell.strip() for cell in line.split("|")[1:-1]]
                          for line in lines)
    yield ".Bl -item"
    for row in rows:
        yield ".It"
        for column, (heading, cell) in enumerate(zip(headings, row, strict=True)):
            if cell:
                yield from [".br"] if column else []
                yield from sentences(f"**{heading}:** {cell}")
    yield ".El"


def convert(block: str, after_heading: bool) -> Iterator[str]:
    lines = block.splitlines()
    if block.startswith("## "):
        yield f".Sh {lines[0].removeprefix('## ').upper()}"
    elif block.startswith("### "):
        yield f".Ss {lines[0].removeprefix('### ')}"
    elif block.startswith("```"):
        yield from display(lines[1:-1])
    elif block.startswith("    "):
        yield from display([line.removeprefix("    ") for line in lines])
    elif block.startswith("- "):
        yield from bullets(block)
    elif block.startswith("|"):
        yield from table(lines)
    else:
        yield from [] if after_heading else [".Pp"]
        yield from sentences(block)


def main() -> None:
    blocks = BLOCK.findall(Path(__file__).with_name("README.md").read_text())
    print(HEADER)
    # The first block is the title, which the header replaces.
    for previous, block in pairwise(blocks):
        print(*convert(block, previous.startswith("#")), sep="\n")
    print(FOOTER)


if __name__ == "__main__":
    main()
