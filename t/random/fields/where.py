"""where.py SEED: compares bk-read's --where and %{KEY} with entry_fields.py.

Each log is searched without and with an index. The logs are short, and each has its own
index, so the index rules out most of them.
"""

import json
import operator
import random
import re
import subprocess
import sys
from decimal import Decimal

from entry_fields import Entry, Nested, encode

LOGS = 24
SEARCHES = 80
PAIR_KEYS = ["status", "level", "id", "ms", "path", "a.b", "a.b.c", "b", "c", "user"]
KEYS = [*PAIR_KEYS, "a", "b.c", "é/k", "client", "method", "query", "bytes", "referer",
        "agent"]
NUMBERS = ["0", "-0", "7", "200", "404", "500", "503", "-1.5", "0.25", "5e2", "1E-3",
           "500.0", "9007199254740992", "9007199254740993"]
TEXTS = ["", "error", "Error", "ERRORS", "250ms", "007", "+5", ".5", "0x10", "1e", "-",
         "a b", "x status=200", 'say "no way"', "c:\\new", "tab\there", "Été", "été",
         "\bback", "/a/b", "😀ok", "10.0.0.1", "10.0.0.17", "}", '{"id":1', "a_b"]
NUMBER = re.compile(r"[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?")
ORDERS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}
PATTERNS = ["^5", "rror", "^$", r"\d\.\d", "[a-f]{2}", r"\bway\b", "^/a"]
STAMP = "2026-03-09T14:05:07.123456789Z"

rng = random.Random(int(sys.argv[1]))
pick = rng.choice
seal = ["--seal", "key"] if rng.random() < 0.5 else []


def random_text() -> str:
    return pick([pick(NUMBERS), pick(TEXTS), pick(TEXTS), f"r_{rng.getrandbits(48):x}",
                 f"10.{rng.randrange(256)}.{rng.randrange(256)}.1"])


def json_string(text: str) -> str:
    escapes_all = rng.random() < 0.15
    return '"' + "".join(
        f"\\u{ord(c):04x}" if escapes_all and c.isascii() and not c.isalnum() else
        "\\/" if c == "/" and rng.random() < 0.3 else
        json.dumps(c, ensure_ascii=rng.random() < 0.5)[1:-1] for c in text) + '"'


def json_object(depth: int = 0) -> str:
    space = pick(["", "", " "])
    members = []
    for key in rng.choices(KEYS[:13], k=rng.randrange(7)):
        value = pick([json_string(random_text()), json_string(random_text()),
                      pick(NUMBERS), pick(["true", "null", "NaN", '[1,{"id":2}]'])])
        if key in ("a", "b", "a.b") and depth < 2 and rng.random() < 0.7:
            value = json_object(depth + 1)
        members.append(f"{json_string(key)}:{space}{value}")
    return "{" + f",{space}".join(members) + "}"


def pairs() -> str:
    words = []
    for key in rng.choices(PAIR_KEYS, k=rng.randrange(5)):
        value = random_text()
        if re.search(r'[\s"{}\x08]', value) or rng.random() < 0.3:
            value = json_string(value)
        words.append(pick([f"{key}={value}"] * 5 + [f"x{key}={value}", f"?{key}=1",
                                                    f'"quoted {key}=1"', "text"]))
    return pick([" ", " ", "\t", "  "]).join(words)


def access_text(text: str) -> str:
    """Escape a text as nginx or as Apache does."""
    if rng.random() < 0.5:
        text = text.replace("\\", "\\\\").replace('"', '\\"')
        return "".join(chr(b) if 32 <= b < 127 else f"\\x{b:02x}" for b in encode(text))
    return "".join(chr(b) if 32 <= b < 127 and chr(b) not in '"\\' else f"\\x{b:02X}"
                   for b in encode(text))


def access_line() -> str:
    target = "/" + access_text(random_text()) + pick(["", "", "?", "?id=7&a=b?c"])
    referer, agent = access_text(random_text()), access_text(random_text())
    request = pick([f"{pick(['GET', 'POST'])} {target} HTTP/1.1"] * 5 +
                   ["-", "", "\\x16\\x03\\x01", "no such request"])
    return (f"{pick(['10.0.0.1', '10.0.0.17', '::1'])} - {pick(['-', 'amy', 'jo ann'])} "
            f'[09/Mar/2026:14:05:07 +0100] "{request}" {pick(NUMBERS[3:7])} '
            f"{pick(['-', '0', '502', '12345'])}" +
            pick(["", f' "{referer}" "{agent}"']) +
            pick(["", "", " " + pairs()]))


def wrap(line: str) -> str:
    """Cut a line into the parts that a container runtime would store."""
    cuts = sorted(rng.choices(range(len(line) + 1), k=pick([0, 0, 1, 2])))
    parts = [line[a:b] for a, b in zip([0, *cuts], [*cuts, len(line)])]
    own, other = rng.sample(["stdout", "stderr"], 2)
    lines = [(own, part) for part in parts[:-1]] + [(own, parts[-1] + "\n")]
    if cuts and rng.random() < 0.3:
        lines.insert(1, (other, "status=999\n"))
    if rng.random() < 0.5:
        return "\n".join(json.dumps({"log": part, "stream": stream, "time": STAMP},
                                    separators=(",", ":")) for stream, part in lines)
    return "\n".join(f"{STAMP} {stream} {'F' if part.endswith(chr(10)) else 'P'} "
                     + part.removesuffix("\n") for stream, part in lines)


def random_entry(is_container: bool) -> str:
    prefix = pick(["", "", "Mar  9 14:05:07 web1 app[7]: ", "{main} INFO "])
    line = prefix + pick([json_object(), json_object(), pairs(), access_line(),
                          pairs() + " " + json_object()]) + pick(["", "", "", "\r"])
    return wrap(line) if is_container else line + pick(["", "", '\n\tid=9 {"ms":1}'])


def fold(text: str, ignores_case: bool) -> str:
    return text.lower() if ignores_case else text


def holds(value: str | None, sign: str, wanted: str, ignores_case: bool) -> bool | None:
    """Return None for a value that should be a number and is not."""
    if value is None:
        return False
    if sign in ORDERS:
        return (bool(ORDERS[sign](Decimal(value), Decimal(wanted)))
                if NUMBER.fullmatch(value) else None)
    if "~" in sign:
        found = bool(re.search(wanted, value, re.A | (re.I if ignores_case else 0)))
    else:
        found = fold(value, ignores_case) == fold(wanted, ignores_case)
    return found != sign.startswith("!")


def random_condition(entry: Entry, entries: list[Entry]) -> tuple[str, str, str]:
    key = pick([k for k in KEYS if entry.field(k) is not None] or KEYS)
    sign = pick(["="] * 7 + ["!=", "~", "!~", *ORDERS])
    value = entry.field(key)
    if "~" in sign and any(isinstance(e.field(key), Nested) for e in entries):
        sign = "="
    if "~" in sign:
        return key, sign, pick(PATTERNS)
    if sign in ORDERS:
        return key, sign, pick(NUMBERS)
    return key, sign, "error" if value is None or isinstance(value, Nested) else value


def spell(key: str, sign: str, value: str) -> str:
    blank = pick(["", "", " "])
    if re.search(r'^["=~]|^\s|\s$', value) or rng.random() < 0.3:
        value = json.dumps(value)
    return f"{key}{blank}{sign}{blank}{value}"


def run(*command: str, stdin: bytes = b"") -> tuple[list[str], str]:
    result = subprocess.run([*command, *seal], input=stdin, capture_output=True)
    if result.returncode != 0:
        sys.exit(f"FAILED: {command}: {result.stderr!r}")
    return result.stdout.decode().split("\0")[:-1], result.stderr.decode()


def check_format(entries: list[Entry]) -> None:
    tokens = ",".join(f"%{{{key}}}{{json}}" for key in KEYS)
    rows, _ = run("bk-read", "--match", "log.*", "-o", f"[{tokens}]\\0")
    for entry, row in zip(entries, rows, strict=True):
        for key, got in zip(KEYS, json.loads(row)):
            want = entry.field(key)
            if not (got and got[0] in "{[" if isinstance(want, Nested) else got == want):
                sys.exit(f"FAILED: %{{{key}}} is {got!r}, not {want!r}: {entry.text!r}")


def check_search(entries: list[Entry]) -> int:
    model = pick(entries)
    conditions = [random_condition(model, entries) for _ in range(pick([1, 1, 1, 2]))]
    ignores_case = rng.random() < 0.3
    options = [f"--where={spell(*c)}" for c in conditions] + ["-i"] * ignores_case
    if rng.random() < 0.2:
        options.append("--find=10")
        entries = [e for e in entries
                   if re.search(r"(\b|\\[nrt]|\\u[0-9a-f]{4})10\b", e.text, re.A)]
    results = [[holds(e.field(key), sign, value, ignores_case)
                for key, sign, value in conditions] for e in entries]
    want = [e.text for e, result in zip(entries, results) if all(result)]
    skipped = [sum(r[i] is None and False not in r for r in results)
               for i in range(len(conditions))]
    got, warnings = run("bk-read", "--match", "log.*", "-0", *options)
    if got != want:
        sys.exit(f"FAILED: {options}: the results differ in {set(got) ^ set(want)}")
    if re.findall(r"skipped (\d+) ", warnings) != [str(n) for n in skipped if n > 0]:
        sys.exit(f"FAILED: {options}: {skipped} values are not numbers: {warnings}")
    return len(want)


def main() -> None:
    entries = []
    for n in range(LOGS):
        texts = [random_entry(n % 4 == 0) for _ in range(pick([5, 30, 100]))]
        run("bk-add", "-q0", f"log.{n:02}", stdin=encode("\0".join([*texts, ""])))
        entries += [Entry(text) for text in texts]
    check_format(entries)
    matches = sum(check_search(entries) for _ in range(SEARCHES // 2))
    run("bk-ledger", "index", "-q", "--match", "log.*")
    matches += sum(check_search(entries) for _ in range(SEARCHES))
    if matches == 0:
        sys.exit("FAILED: no search had a match")
    print(f"{len(entries)} entries, {matches} matches")


main()
