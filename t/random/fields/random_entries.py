"""Writes random entries in the formats of bk-query(7), with their usual flaws."""

import json
import random
import re
import sys
from collections.abc import Callable

from lenient_json import encode

PAIR_KEYS = ["status", "level", "id", "ms", "path", "a.b", "a.b.c", "b", "c", "user"]
JSON_KEYS = [*PAIR_KEYS, "a", "b.c", "é/k", "severity"]
KEYS = [*JSON_KEYS, "client", "method", "query", "bytes", "referer", "agent", "facility",
        "body", "body.id", "body.a.b", "PRIORITY"]
NUMBERS = ["0", "-0", "7", "200", "404", "500", "503", "-1.5", "0.25", "5e2", "1E-3",
           "500.0", "9007199254740992", "9007199254740993"]
DURATIONS = ["250ms", "0.25s", "250000001ns", "80\u00b5s", "80\u03bcs", "80us",
             "1m30s", "90s",
             "1.5m", ".025h", "1h0m0.5s", "-1s500ms", "+7s", "0s", "500s"]
TEXTS = ["", "error", "Error", "ERRORS", "250ms", "007", "+5", ".5", "0x10", "1e", "-",
         "a b", "x status=200", 'say "no way"', "c:\\new", "tab\there", "Été", "été",
         "\bback", "/a/b", "😀ok", "10.0.0.1", "10.0.0.17", "}", '{"id":1', "a_b",
         "\abell\vtab", "can't", "f(7)", "1,2", "1m30", "5e2s", "7d"]
COLOURS = ["\x1b[0m", "\x1b[1;31m", "\x1b[K", "#033[36m", "\\u001b[38:5:2m"]
STAMP = "2026-03-09T14:05:07.123456789Z"

rng = random.Random(int(sys.argv[1]))
pick = rng.choice


def random_text() -> str:
    return pick([pick(NUMBERS), pick(TEXTS), pick(TEXTS), f"r_{rng.getrandbits(48):x}",
                 pick(DURATIONS), f"10.{rng.randrange(256)}.{rng.randrange(256)}.1"])


def json_string(text: str) -> str:
    escapes_all = rng.random() < 0.15
    return '"' + "".join(
        f"\\u{ord(c):04x}" if escapes_all and c.isascii() and not c.isalnum() else
        "\\/" if c == "/" and rng.random() < 0.3 else
        c if c.isascii() and c.isalnum() else
        json.dumps(c, ensure_ascii=rng.random() < 0.5)[1:-1] for c in text) + '"'


def json_value() -> str:
    return json_string(random_text()) if rng.random() < 0.65 else pick(NUMBERS)


def json_array() -> str:
    members = [pick([json_value()] * 3 + ['{"id":2}', "[7]"])
               for _ in range(rng.randrange(4))]
    return "[" + pick([",", ", "]).join(members) + "]"


def json_object(depth: int = 0, least: int = 0) -> str:
    space = pick(["", "", " "])
    members = []
    for key in rng.choices(JSON_KEYS, k=rng.randrange(least, 7)):
        if key in ("a", "b", "a.b") and depth < 2 and rng.random() < 0.7:
            value = json_object(depth + 1)
        elif rng.random() < 0.04:
            value = pick(["12ms", "0.004, 0.002", "None", "007", '"a "b" c"'])
        elif rng.random() < 0.15:
            value = pick(["true", "null", "NaN", "-", "***", ""])
        else:
            value = json_array() if rng.random() < 0.1 else json_value()
        members.append(f"{json_string(key)}:{space}{value}")
    return "{" + f",{space}".join(members) + "}"


def cut_object() -> str:
    text = json_object(least=1)
    return text[:rng.randrange(text.index(":") + 1, len(text))]


def quote(value: str) -> str:
    """Quote a value as JSON, Go or Python does."""
    if rng.random() < 0.5:
        return json_string(value)
    if rng.random() < 0.5 or "{" in value:
        text = json.dumps(value, ensure_ascii=False).replace("😀", "\\U0001f600")
        return text.replace("\\u0007", "\\a").replace("\\u000b", "\\v")
    return "'" + value.replace("\\", "\\\\").replace("'", pick(["'", "\\'"])) + "'"


def pair() -> str:
    key, value = pick(PAIR_KEYS), random_text()
    if rng.random() < 0.07:
        return pick(["body=", ""]) + json_object(least=1)
    if re.search(r'[\s"{}\x08]', value) or rng.random() < 0.3:
        value = quote(value)
    inner = f"{pick(PAIR_KEYS)}={pick(NUMBERS)}"
    return pick([f"{key}={value}"] * 12 + [
        f"x{key}={value}", f"?{key}=1", f'"quoted {key}=1"', "text", "it's",
        f'"{key}"={value}',
        f"({key}={value})", f"[{inner} {key}={value}],", f"f{{{inner}, {key}={value}}}",
        f"{key}={value},", f"{key}={value};", f"{inner}'", f'{inner}"',
        f"{key}={json_array()}",
        f"msg='op=x {inner} {key}=\"y\"'"])


def pairs() -> str:
    separator = pick([" ", " ", "\t", "  ", "\x1d"])
    return separator.join(pair() for _ in range(rng.randrange(5)))


def access_text(text: str) -> str:
    """Escape a text as nginx or as Apache does."""
    if rng.random() < 0.5:
        text = text.replace("\\", "\\\\").replace('"', '\\"')
        return "".join(chr(b) if 32 <= b < 127 else f"\\x{b:02x}" for b in encode(text))
    return "".join(chr(b) if 32 <= b < 127 and chr(b) not in '"\\' else f"\\x{b:02X}"
                   for b in encode(text))


def access_line() -> str:
    target = (pick(["/"] * 4 + ["https://a.org:8443/"]) + access_text(random_text()) +
              pick(["", "", "?", "?id=7&a=b?c"]))
    referer, agent = access_text(random_text()), access_text(random_text())
    request = pick([f"{pick(['GET', 'POST'])} {target} HTTP/1.1"] * 5 +
                   ["-", "", "\\x16\\x03\\x01", "no such request"])
    clients = pick([", ", ","]).join(rng.choices(["10.0.0.1", "10.0.0.17", "::1"],
                                                 k=pick([1, 1, 2, 3])))
    return (clients + pick([" - -", " - amy", " - jo ann", " - ", " -", ""]) +
            f' [09/Mar/2026:14:05:07 +0100] "{request}" '
            f"{pick([*NUMBERS[3:7], '0', '-1', '-'])} "
            f"{pick(['-', '0', '502', '12345'])}" +
            pick(["", f' "{referer}" "{agent}"']) +
            pick(["", "", " " + pairs()]))


def colour(line: str) -> str:
    """Put colour codes between words, and sometimes inside one."""
    return re.sub(r"\\(?:u....|U.{8}|x..|.)|\b|(?<=\w)(?=\w)",
                  lambda found: found[0] or pick(COLOURS) * (rng.random() < 0.08), line)


def random_line() -> str:
    prefix = pick(["", "", "Mar  9 14:05:07 web1 app[7]: ", "{main} INFO ",
                   f"<{rng.randrange(192)}>Mar  9 14:05:07 app: "])
    writers: list[Callable[[], str]] = [
        json_object, pairs, access_line, json_object, pairs, access_line,
        lambda: f"{pairs()} {json_object()}", lambda: json_object() + " []",
        lambda: pick(["", "", "id=7 ", "status=500 body="]) + cut_object()]
    line = prefix + pick(writers)()
    return (colour(line) if rng.random() < 0.2 else line) + pick(["", "", "", "\r"])


def container_entry() -> str:
    """Cut a line into the parts that a container runtime would store."""
    line = random_line()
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


def plain_entry() -> str:
    return random_line() + pick(["", "", '\n\tid=9 {"ms":1}'])


def journal_entry() -> str:
    message = plain_entry()
    return json.dumps({"__REALTIME_TIMESTAMP": "1773065107000000",
                       "PRIORITY": pick("0367"),
                       pick(["level", "UNIT", "UNIT"]): "error",
                       "MESSAGE": pick([message, message, list(encode(message)) or ""])})
