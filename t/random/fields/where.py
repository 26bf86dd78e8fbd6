"""where.py SEED: compares bk-read's --where, --unless, --fields and %{KEY}
with entry_fields.py.

Each log is searched without and with an index. The logs are short, and each has its own
index, so the index rules out most of them.
"""

import json
import operator
import re
import subprocess
import sys
from decimal import Decimal

from entry_fields import COLOUR, Entry, without_colours
from lenient_json import Array, encode
from random_entries import (DURATIONS, KEYS, NUMBERS, container_entry, journal_entry,
                            pick,
                            plain_entry, rng)

LOGS = 24
SEARCHES = 80
NUMBER = re.compile(r"[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?")
NANOSECONDS = {"ns": 1, "us": 10**3, "\u00b5s": 10**3, "\u03bcs": 10**3, "ms": 10**6,
               "s": 10**9, "m": 60 * 10**9, "h": 3600 * 10**9}
TERM = rf"(\d+\.?\d*|\.\d+)({'|'.join(NANOSECONDS)})"
ORDERS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}
PATTERNS = ["^5", "rror", "^$", r"\d\.\d", "[a-f]{2}", r"\bway\b", "^/a"]
ESCAPE = rf"\\[nrt]|\\u[0-9a-fA-F]{{4}}|{COLOUR}"
# A word after a character that is usually escaped need not occur in a matching entry.
WORD_START = r'(?:^|(?<=[ -~])(?<![a-zA-Z0-9"\\]))'
CUT_LINE = re.compile(r'\S+ std... P .*\n|\{"log":.*(?<!\\n)","stream".*\n')
PLAIN = ["--match", "log.*"]
JOURNAL = ["--match", "journal.*", "--journal"]

type Condition = tuple[str, str, str]

seal = ["--seal", "key"] if rng.random() < 0.5 else []


def fold(text: str, ignores_case: bool) -> str:
    return text.casefold() if ignores_case else text


def to_amount(text: str) -> tuple[str, Decimal] | None:
    """Return the kind and the size of a number or a duration."""
    if NUMBER.fullmatch(text):
        return "number", Decimal(text)
    if not re.fullmatch(f"[-+]?({TERM})+", text):
        return None
    size = sum((Decimal(n) * NANOSECONDS[unit] for n, unit in re.findall(TERM, text)),
               Decimal())
    return "duration", -size if text.startswith("-") else size


def holds(value: str, sign: str, wanted: str, ignores_case: bool) -> bool | None:
    """Return None for a value that is not an amount of the same kind as the limit."""
    if sign in ORDERS:
        amount, limit = to_amount(value), to_amount(wanted)
        assert limit is not None
        return (bool(ORDERS[sign](amount, limit))
                if amount and amount[0] == limit[0] else None)
    texts = [value, *value.members] if isinstance(value, Array) else [value]
    if "~" in sign:
        found = any(re.search(wanted, text, re.A | (re.I if ignores_case else 0))
                    for text in texts)
    else:
        found = fold(wanted, ignores_case) in [fold(text, ignores_case) for text in texts]
    return found != sign.startswith("!")


def has_word(text: str, word: str, ignores_case: bool) -> bool:
    word = f"(?i:{re.escape(word)})" if ignores_case else re.escape(word)
    return bool(re.search(rf"(?:(?<![a-zA-Z0-9])|{ESCAPE}){word}(?![a-zA-Z0-9])", text))


def has_words(text: str, value: str, ignores_case: bool) -> bool:
    words = re.findall(f"{WORD_START}[a-zA-Z0-9]+", value)
    return all(has_word(text, word, ignores_case) for word in words)


def is_hidden(entry: Entry, key: str, value: str, ignores_case: bool) -> bool:
    """Return whether an escape or colour inside a word or address makes "=" fail."""
    if entry.own or key in ("severity", "facility") or CUT_LINE.match(entry.text):
        return False
    triples = re.findall(rf"{WORD_START}(?=(\d+\.\d+\.\d+))", value)
    has_triples = (all(has_word(entry.text, triple, False) for triple in triples) or
                   any(has_word(entry.text, "u002e" + word, True)
                       for word in re.findall(rf"{WORD_START}\d+\.(?=(\d+))", value)))
    return not (has_words(entry.text, value, ignores_case) and has_triples)


def judge(entry: Entry, condition: Condition, ignores_case: bool) -> bool | str | None:
    """Return the result of holds(), or "unread" for a key beyond a flaw."""
    key, sign, wanted = condition
    result: bool | str | None = False
    if (value := entry.field(key)) is not None:
        result = holds(value, sign, wanted, ignores_case)
    elif entry.line.has_unread(key):
        may_hold = sign != "=" or has_words(entry.line.whole, wanted, ignores_case)
        result = may_hold and "unread"
    if result and sign == "=" and is_hidden(entry, key, wanted, ignores_case):
        return False
    return result


def random_condition(entry: Entry) -> Condition:
    key = pick([k for k in KEYS if entry.field(k) is not None] or KEYS)
    sign = pick(["="] * 7 + ["!=", "!=", "~", "!~", *ORDERS])
    value = entry.field(key)
    if "~" in sign:
        return key, sign, pick(PATTERNS)
    if sign in ORDERS:
        return key, sign, pick(pick([NUMBERS, DURATIONS]))
    if isinstance(value, Array):
        value = pick([value, *value.members])
    return key, sign, "error" if value is None else value


def spell(key: str, sign: str, value: str) -> str:
    blank = pick(["", "", " "])
    if re.search(r"""^["'=~]|^\s|\s$""", value) or rng.random() < 0.3:
        value = json.dumps(value)
    return f"{key}{blank}{sign}{blank}{value}"


def run(*command: str, stdin: bytes = b"", end: str = "\0") -> tuple[list[str], str]:
    result = subprocess.run([*command, *seal], input=stdin, capture_output=True)
    if result.returncode != 0:
        sys.exit(f"FAILED: {command}: {result.stderr!r}")
    return result.stdout.decode().split(end)[:-1], result.stderr.decode()


def read(logs: list[str], template: str, *options: str) -> tuple[list[str], str]:
    """Return a row for each selected entry, and the warnings."""
    if logs is PLAIN:
        return run("bk-read", *logs, "-o", template + "\\0", *options)
    # --journal allows -o only in a tally.
    rows, warnings = run("bk-read", *logs, "--tally", "-J", "-o", "%e " + template,
                         *options, end="\n")
    values = [json.loads(row)["value"].split(" ", 1) for row in rows]
    return [row for _, row in sorted(values, key=lambda value: int(value[0]))], warnings


def check_format(logs: list[str], entries: dict[str, Entry]) -> None:
    tokens = ",".join(f"%{{{key}}}{{json}}" for key in KEYS)
    rows, _ = read(logs, f"[{tokens}]")
    for entry, row in zip(entries.values(), rows, strict=True):
        for key, got in zip(KEYS, json.loads(row)):
            if got != (want := entry.field(key)):
                sys.exit(f"FAILED: %{{{key}}} is {got!r}, not {want!r}: {entry.text!r}")


def check_fields(logs: list[str], entries: dict[str, Entry]) -> None:
    """Check that --fields lists every key, with the value that --where selects."""
    rows, _ = run("bk-read", *logs, "-J", "--fields", end="\n")
    listed = {name: json.loads(row)["fields"]
              for name, row in zip(entries, rows, strict=True)}
    for name, fields in listed.items():
        entry = entries[name]
        for key in {*KEYS, *fields}:
            got, want = fields.get(key), entry.field(key)
            # The model removes the colours that only the second reading of MESSAGE does.
            if key == "MESSAGE" and got is not None:
                got = without_colours(got)
            is_parent = (want or "").startswith("{") and any(
                other.startswith(f"{key}.") for other in fields)
            if got != want and not (got is None and is_parent):
                sys.exit(f"FAILED: --fields has {key}={got!r}, not {want!r}: "
                         f"{entry.text!r}")
    for name in rng.sample([name for name in listed if listed[name]], SEARCHES // 8):
        options = [f"--where={key}={json.dumps(value, ensure_ascii=False)}"
                   for key, value in listed[name].items()
                   if not is_hidden(entries[name], key, value, False)]
        if name not in read(logs, "%n:%e", *options)[0]:
            sys.exit(f"FAILED: {options} misses {entries[name].text!r}")


def check_tally(options: list[str], selected: dict[str, Entry], warnings: str) -> None:
    """Check that a tally has the fields and the warnings of the same search."""
    key = KEYS[len(selected) % len(KEYS)]
    rows, own_warnings = run("bk-read", *PLAIN, "--tally", "-J", "-o",
                             f'["%n:%e",%{{{key}}}{{json}}]', *options, end="\n")
    got = sorted(json.loads(json.loads(row)["value"]) for row in rows)
    if got != sorted([name, entry.field(key)] for name, entry in selected.items()):
        sys.exit(f"FAILED: {options}: the tally of {key} differs")
    if not set(warnings.splitlines()) <= set(own_warnings.splitlines()):
        sys.exit(f"FAILED: {options}: the tally's warnings differ: {own_warnings}")


def check_search(logs: list[str], entries: dict[str, Entry]) -> tuple[int, int]:
    """Return the numbers of matches and of unread entries."""
    model = pick(list(entries.values()))
    conditions = [random_condition(model) for _ in range(pick([0, 1, 1, 1, 1, 2]))]
    ignores_case = rng.random() < 0.3
    options = [f"--where={spell(*c)}" for c in conditions] + ["-i"] * ignores_case
    if logs is PLAIN and rng.random() < 0.2:
        options.append("--find=10")
        entries = {name: e for name, e in entries.items()
                   if re.search(rf"(\b|{ESCAPE})10\b", e.text, re.A)}
    exclusions = [random_condition(pick([model, pick(list(entries.values()) or [model])]))
                  for _ in range(pick([0, 0, 0, 1, 2] if conditions else [1, 2]))]
    options += [f"--unless={spell(*c)}" for c in exclusions]
    excluded = {name: [judge(e, c, ignores_case) for c in exclusions]
                for name, e in entries.items()}
    results = {name: [judge(e, c, ignores_case) for c in conditions]
               for name, e in entries.items() if True not in excluded[name]}
    want = [name for name, result in results.items() if set(result) <= {True}]
    kept = sum(not set(excluded[name]) <= {False} for name in want)
    noted = [result for result in results.values() if False not in result]
    skipped = [sum(r[i] is None for r in noted) for i in range(len(conditions))]
    unread = sum("unread" in r for r in noted)
    got, warnings = read(logs, "%n:%e", *options)
    if got != want:
        wrong = [entries[name].text if name in entries else name
                 for name in set(got) ^ set(want)]
        sys.exit(f"FAILED: {options}: the results differ in {wrong}")
    if re.findall(r"skipped (\d+) ", warnings) != [str(n) for n in skipped if n > 0]:
        sys.exit(f"FAILED: {options}: {skipped} values are not numbers: {warnings}")
    if re.findall(r"could not judge (\d+) ", warnings) != [str(unread)] * (unread > 0):
        sys.exit(f"FAILED: {options}: {unread} entries are unread: {warnings}")
    if re.findall(r"kept (\d+) ", warnings) != [str(kept)] * (kept > 0):
        sys.exit(f"FAILED: {options}: --unless cannot judge {kept} entries: {warnings}")
    if logs is PLAIN:
        check_tally(options, {name: entries[name] for name in want}, warnings)
    return len(want), unread


def store(log: str, texts: list[str]) -> dict[str, Entry]:
    run("bk-add", "-q0", log, stdin=encode("\0".join([*texts, ""])))
    return {f"{log}:{i}": Entry(text, log.startswith("journal"))
            for i, text in enumerate(texts)}


def main() -> None:
    entries: dict[str, Entry] = {}
    for n in range(LOGS):
        write = container_entry if n % 4 == 0 else plain_entry
        entries |= store(f"log.{n:02}", [write() for _ in range(pick([5, 30, 100]))])
    journal = store("journal.0", [journal_entry() for _ in range(200)])
    check_format(PLAIN, entries)
    check_format(JOURNAL, journal)
    check_fields(PLAIN, entries)
    check_fields(JOURNAL, journal)
    counts = [check_search(PLAIN, entries) for _ in range(SEARCHES // 2)]
    run("bk-ledger", "index", "-q", "--match", "*")
    counts += [check_search(PLAIN, entries) for _ in range(SEARCHES)]
    counts += [check_search(JOURNAL, journal) for _ in range(SEARCHES // 4)]
    matches, unread = map(sum, zip(*counts))
    if matches == 0 or unread == 0:
        sys.exit("FAILED: no search had a match, or none had an unread entry")
    print(f"{len(entries) + len(journal)} entries, {matches} matches, {unread} unread")


main()
