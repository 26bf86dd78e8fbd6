"""paging_model.py SEED: compares bk-read --before with lists of the stored entries.

The logs have several ledgers, and times that repeat or step back.
"""

import json
import random
import subprocess
import sys
from dataclasses import dataclass
from datetime import UTC, datetime

START = 1_700_000_000
LOGS = ["page.a", "page.b", "page.c"]
ROUNDS = 12

rng = random.Random(int(sys.argv[1]))


@dataclass(frozen=True)
class Entry:
    log: str
    position: str
    second: int
    word: str


def run(*command: str, stdin: str = "") -> list[str]:
    result = subprocess.run(command, input=stdin, capture_output=True, text=True)
    if result.returncode != 0:
        sys.exit(f"FAILED: {command}: {result.stderr}")
    return result.stdout.splitlines()


def store(log: str) -> list[Entry]:
    entries: list[Entry] = []
    for _ in range(rng.randint(2, 5)):
        second = START + rng.randrange(100)
        steps = rng.choice([[0], [0, 0, 1], [-3, 0, 0, 4]])
        lines = [(second := second + rng.choice(steps),
                  rng.choices(["info", "warn", "rare"], [30, 10, 1])[0])
                 for _ in range(rng.choice([1, 7, 60, 600]))]
        text = "".join(f"{datetime.fromtimestamp(t, UTC):%FT%TZ} level={word}\n"
                       for t, word in lines)
        positions = run("bk-add", "--line-time", "-o", "%l:%e\\n", log, stdin=text)
        entries += [Entry(log, position, *line)
                    for position, line in zip(positions, lines, strict=True)]
    return entries


def random_search(entries: list[Entry]) -> tuple[list[str], set[Entry]]:
    """Return options, and the entries that they select."""
    options, word = [], rng.choice(["warn", "rare"])
    if rng.random() < 0.6:
        options.append(rng.choice(["--find=", "--grep=", "--where=level="]) + word)
        entries = [e for e in entries if e.word == word]
    since, until = sorted(START + rng.randrange(-20, 200) for _ in range(2))
    if rng.random() < 0.4:
        options.append(f"--since=@{since}")
        entries = [e for e in entries if e.second >= since]
    if rng.random() < 0.4:
        options.append(f"--until=@{until}")
        entries = [e for e in entries if e.second < until]
    return options + ["--merge"] * (rng.random() < 0.4), set(entries)


def read(logs: dict[str, list[Entry]], *options: str) -> dict[str, list[Entry]]:
    """Return the printed entries of each log, in the log's order."""
    rows = run("bk-read", "--match=page.*", "-J", *options)
    printed = ["{ledger}:{entry}".format(**json.loads(row)) for row in rows]
    unique = set(printed)
    found = {log: [e for e in logs[log] if e.position in unique] for log in logs}
    expect(len(printed), sum(map(len, found.values())), list(options))
    return found


def expect(got: object, want: object, options: list[str]) -> None:
    if got != want:
        sys.exit(f"FAILED: {options}: got {got!r:.900}, not {want!r:.900}")


def check_ends(logs: dict[str, list[Entry]]) -> None:
    """Give each log up to three positions, and list, count or take the last entries."""
    options, selected = random_search([e for log in logs.values() for e in log])
    want = {}
    for log, entries in logs.items():
        firsts = [i for i, e in enumerate(entries) if e.position.endswith(":0")]
        ends = [rng.choice(rng.choice([firsts, list(range(len(entries)))]))
                for _ in range(rng.randrange(4))]
        options += [f"--before={entries[i].position}" for i in ends]
        want[log] = [e for e in entries[:min(ends, default=None)] if e in selected]
    expect(read(logs, *options), want, options)
    expect(run("bk-read", "--match=page.*", "--tally", *options),
           [str(sum(map(len, want.values())))], options)
    n = rng.choice([1, 5, 100])
    options.append(f"-n{n}")
    expect(read(logs, *options), {log: want[log][-n:] for log in logs}, options)


def check_paging(logs: dict[str, list[Entry]]) -> int:
    """Page backwards until nothing is left, and return the number of entries."""
    options, selected = random_search([e for log in logs.values() for e in log])
    options.append(f"-n{len(selected) // 6 + 1}")
    seen: dict[str, list[Entry]] = {log: [] for log in logs}
    for _ in range(7):
        ends = [f"--before={entries[0].position}" for entries in seen.values() if entries]
        page = read(logs, *options, *ends)
        seen = {log: page[log] + seen[log] for log in logs}
    expect(seen, {log: [e for e in logs[log] if e in selected] for log in logs}, options)
    return len(selected)


def main() -> None:
    logs = {log: store(log) for log in LOGS}
    paged = 0
    for i in range(2 * ROUNDS):
        if i == ROUNDS:
            run("bk-ledger", "index", "-q", "--match", "page.*")
        check_ends(logs)
        if i % 2 == 0:
            paged += check_paging(logs)
    if paged == 0:
        sys.exit("FAILED: no search had a match")
    print(f"{paged} entries paged")


main()
