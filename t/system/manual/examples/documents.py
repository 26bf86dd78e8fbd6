"""Finds the examples in the README, the manual pages and the programs' --help."""

import re
import subprocess
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from html import unescape
from pathlib import Path

type Blocks = Iterator[tuple[str, str]]

HEADING_OR_DISPLAY = re.compile(
    r'<h[12] [^>]*>(?P<heading>.*?)</h[12]>'
    r'|<div class="Bd[^>]*>\s*<pre>(?P<display>.*?)</pre>'
    r'|(?P<lines>(?:<div class="Bd[^>]*><code class="Li">.*?</code></div>\s*)+)', re.S)
HEADING_OR_BLOCK = re.compile(
    r"^(?P<heading>\S.*)\n(?:-{3,}|={3,})$"
    r"|^```.*\n(?P<fenced>(?:.*\n)*?)```$"
    r"|^(?P<indented>(?P<indent> +)\$ .*\n(?:(?P=indent).*\n)*)", re.M)


@dataclass(frozen=True)
class Example:
    """A display, which is the one with this number under its heading."""

    heading: str
    number: int
    text: str

    def __str__(self) -> str:
        return f"{self.heading} #{self.number}"

    def typed_and_shown(self) -> tuple[list[str], list[str]]:
        """Separates the lines to type from the output. Only prompts imply output."""
        lines = self.text.splitlines()
        if not lines[0].startswith("$ "):
            return lines, []
        typed: list[str] = []
        shown: list[str] = []
        for line in lines:
            if line.startswith("$ "):
                typed.append(line[2:])
            else:
                (typed if typed[-1].endswith(("\\", "|", "&&")) else shown).append(line)
        return typed, shown


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def without_markup(html: str) -> str:
    return unescape(re.sub(r"<[^>]*>", "", html)).replace("\xa0", " ")


def one_line(html: str) -> str:
    return " ".join(without_markup(html).split())


def page_blocks(page: Path) -> Blocks:
    """Reads the formatted page, because mdoc may change what the source says."""
    heading = ""
    for found in HEADING_OR_DISPLAY.finditer(output_of("mandoc", "-T", "html", page)):
        if found["heading"]:
            heading = one_line(found["heading"])
        elif found["display"]:
            yield heading, without_markup(found["display"]).strip("\n")
        else:
            yield heading, "\n".join(map(one_line, found["lines"].split("</div>")[:-1]))


def readme_blocks(readme: Path) -> Blocks:
    heading = ""
    for found in HEADING_OR_BLOCK.finditer(readme.read_text()):
        if found["heading"]:
            heading = found["heading"]
        elif found["fenced"]:
            yield heading, found["fenced"].rstrip()
        else:
            text = re.sub(f"(?m)^{found['indent']}", "", found["indented"])
            yield heading, text.rstrip()


def help_blocks(program: Path, *command: str) -> Blocks:
    """Each of the indented lines that end the help is an example."""
    text = output_of(program, *command, "--help")
    found = re.search(r"\n\S.*\n((?:  .*\n)+)\Z", text)
    if found is None:
        raise ValueError(f"the help of {program} {command} does not end with examples")
    for line in found[1].splitlines():
        yield "Examples", line.strip()


def numbered(blocks: Iterable[tuple[str, str]]) -> list[Example]:
    counts: Counter[str] = Counter()
    examples = []
    for heading, text in blocks:
        counts[heading] += 1
        examples.append(Example(heading, counts[heading], text))
    return examples


def find_documents(top: Path, programs: Path) -> dict[str, Blocks]:
    """Maps the name of each document to its blocks, which are read on demand."""
    documents = {"README": readme_blocks(top / "README")}
    for page in sorted(top.glob("man/*.[1-8]")):
        documents[page.name] = page_blocks(page)
    for program in sorted(programs.iterdir()):
        documents[f"{program.name} --help"] = help_blocks(program)
    ledger = programs / "bk-ledger"
    for line in output_of(ledger, "--complete", "--", "").splitlines():
        command = line.split()[0]
        documents[f"bk-ledger {command} --help"] = help_blocks(ledger, command)
    return documents
