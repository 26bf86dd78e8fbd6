"""run.py TOP PROGRAMS EXPECTATIONS PATTERN: types the examples of the documents.

TOP has the README and man/, and PROGRAMS is the programs' folder bin/. The regular
expression PATTERN selects documents by name: README, bk-add.1 or "bk-add --help".
Each document gets a new account, where its examples are typed in order and unchanged.
Every command must succeed, and print the output that the document shows, if any.
The file EXPECTATIONS has the exceptions, input files and further checks; see its header.
"""

import os
import re
import subprocess
import sys
import time
import tomllib
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from account import HOME, TIMEOUT, Failure, Terminal, in_new_account
from documents import Example, find_documents, numbered

# The shell prints the number of each new job. A busy machine causes warnings.
NOISE = re.compile(r"^\[\d+\] \d+$|: no hub is responding$|: writes are stable again"
                   r"|: bookie \S+ failed (again )?at entry")
FIRST_USE = ": no cluster is configured; "


@dataclass
class Expectation:
    test: str = ""
    inputs: dict[str, str] = field(default_factory=dict)
    meanwhile: str = ""
    until: str = ""
    check: str = ""


def select(examples: list[Example], selector: str) -> list[Example]:
    if selector == "*":
        return examples
    if found := re.fullmatch(r"(.*) #([\d ]+)", selector):
        numbers = [int(word) for word in found[2].split()]
        chosen = [e for e in examples if e.heading == found[1] and e.number in numbers]
        expected = len(numbers)
    else:
        chosen = [e for e in examples if selector in e.text]
        expected = 1
    if len(chosen) != expected:
        raise Failure(f"{selector!r} selects {len(chosen)} examples, not {expected}")
    return chosen


def verify_reference(top: Path, test: str) -> None:
    """The other test's file must exist, and contain the text after the colon."""
    name, _, text = test.partition(": ")
    path = top / "t" / name
    if not text or not path.is_file() or text not in path.read_text():
        raise Failure(f"there is no such test: {test}")


def create_input(example: Example, name: str, command: str) -> None:
    """Runs the command without the programs, so that it can only write the file."""
    path = Path(name)
    words = re.findall(r"[\w./*-]+", example.text)
    if not any(named.full_match(word) for word in words for named in (path, path.parent)
               if named.name):
        raise Failure(f"the example does not name the input file {name}")
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("w") as file:
        subprocess.run(["bash", "-ec", command], stdout=file, check=True,
                       env={"PATH": "/usr/bin:/bin", "TZ": os.environ["TZ"]})
    if path.read_bytes().startswith(b"#!"):
        path.chmod(0o755)


def visible_lines(output: str, shows_first_use: bool = False) -> list[str]:
    return [" ".join(line.replace(HOME, "~").split()) for line in output.splitlines()
            if not NOISE.search(line) and (shows_first_use or FIRST_USE not in line)]


def failure_of(script: str, output: str) -> str | None:
    """Runs a script of the expectations, and returns its trace if it fails."""
    result = subprocess.run(
        ["bash", "-exo", "pipefail", "-c", script], text=True, timeout=TIMEOUT,
        env=os.environ | {"output": "\n".join(visible_lines(output))[-100000:]},
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return None if result.returncode == 0 else f"this check failed:\n{result.stdout}"


def watch(terminal: Terminal, expectation: Expectation) -> None:
    """Waits for the effect of a command that keeps running, and then presses Ctrl-C."""
    deadline = time.monotonic() + TIMEOUT
    for script in filter(None, (expectation.meanwhile, expectation.until)):
        pause = 0.05
        while True:
            if (status := terminal.poll_prompt(pause)) is not None:
                raise Failure(f"exit status {status}, but it should keep running")
            if (failure := failure_of(script, terminal.output)) is None:
                break
            if time.monotonic() > deadline:
                raise Failure(failure)
            pause = min(2 * pause, 1)
    terminal.interrupt()


def type_example(terminal: Terminal, example: Example, expectation: Expectation) -> None:
    for name, command in expectation.inputs.items():
        create_input(example, name, command)
    typed, shown = example.typed_and_shown()
    for count, line in enumerate(typed, 1):
        terminal.type(line)
        if expectation.until and count == len(typed):
            watch(terminal, expectation)
        elif (status := terminal.await_prompt()) != 0 and "$?" not in line:
            raise Failure(f"exit status {status}: {line}")
    shows_first_use = any(FIRST_USE in line for line in shown)
    wanted = visible_lines("\n".join(shown), shows_first_use)
    printed = visible_lines(terminal.output, shows_first_use)
    if shown and printed != wanted:
        raise Failure("the document shows other output:\n" + "\n".join(shown))
    if expectation.check and (failure := failure_of(expectation.check, terminal.output)):
        raise Failure(failure)


def type_document(name: str, plan: dict[Example, Expectation]) -> bool:
    terminal = Terminal()
    succeeded = True
    for example, expectation in plan.items():
        terminal.output = ""
        try:
            type_example(terminal, example, expectation)
        except Failure as failure:
            print(f"{name}: {example}: {failure}\nThe terminal has:")
            print(terminal.output[-1000:])
            terminal.interrupt()
            succeeded = False
    return succeeded


def main(top: Path, programs: Path, expectations: Path, pattern: str) -> bool:
    documents = find_documents(top, programs)
    tables = tomllib.loads(expectations.read_text())
    if unknown := tables.keys() - documents.keys():
        sys.exit(f"there are no such documents: {sorted(unknown)}")
    succeeded = True
    typed = 0
    for name in filter(re.compile(pattern).search, documents):
        examples = numbered(documents[name])
        fields: dict[Example, dict[str, object]] = {e: {} for e in examples}
        try:
            for selector, table in tables.get(name, {}).items():
                if "test" in table:
                    verify_reference(top, table["test"])
                for example in select(examples, selector):
                    fields[example] |= table
        except Failure as failure:
            print(f"{name}: {failure}")
            succeeded = False
            continue
        plan = {example: Expectation(**table)  # type: ignore[arg-type]
                for example, table in fields.items() if "test" not in table}
        if plan:
            succeeded &= in_new_account(programs, partial(type_document, name, plan))
            typed += len(plan)
    print(f"typed {typed} examples")
    return succeeded and typed > 0


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    top, programs, expectations = map(Path, sys.argv[1:4])
    sys.exit(not main(top, programs, expectations, sys.argv[4]))
