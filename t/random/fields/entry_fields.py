"""Finds the fields of an entry by the rules of bk-read(1), and shares no code with it.

A text is an entry's bytes, decoded as UTF-8 with surrogate escapes.
"""

import json
import re
from typing import Any

INSIDE = r'(?:[^"\\]|\\.)*'
CRI = re.compile(r"\d{4}-\d\d-\d\dT\S+ (stdout|stderr) ([PF]) (.*)", re.S)
ACCESS = re.compile(
    rf'(?:^| )(?P<client>\S+) - (?P<user>[^"\[]+) \[\d[^]]*] "(?P<request>{INSIDE})" '
    rf'(?P<status>\d{{3}}|-) (?P<bytes>\d+|-)(?![^ \t])'
    rf'(?: "(?P<referer>{INSIDE})"(?: "(?P<agent>{INSIDE})")?)?')
REQUEST = re.compile(r"(?P<method>[A-Z]+) (?P<path>[^?]+?)(?:\?(?P<query>.*?))? HTTP/\S+")
WORD = re.compile(rf'(?:[^ \t"]|"{INSIDE}")+')
PAIR = re.compile(rf'([^="]+)=(?:"({INSIDE})".*|(.*))')


class Nested(str):
    """Stands for an object or array, whose spelling the parser does not keep."""


def encode(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")


def unescape(text: str) -> str:
    parts = re.findall(r"\\x[0-9a-fA-F]{2}|(?:\\u[0-9a-fA-F]{4})+|\\.|.", text, re.S)
    return b"".join(
        bytes.fromhex(part[2:]) if part.startswith("\\x") else
        encode(json.loads(f'"{part}"') if part.startswith("\\") else part)
        for part in parts).decode("utf-8", "surrogateescape")


def first_line(entry: str) -> str:
    text, own = "", None
    for line in entry.split("\n"):
        if cri := CRI.fullmatch(line):
            stream, part = cri[1], cri[3] + ("\n" if cri[2] == "F" else "")
        elif line.startswith('{"log":'):
            stream, part = json.loads(line)["stream"], json.loads(line)["log"]
        else:
            stream, part = own, line + "\n"
        own = own or stream
        text += part if stream == own else ""
    return text.split("\n")[0].removesuffix("\r")


def final_object(line: str) -> tuple[int, dict[str, Any]]:
    for brace in re.finditer("{", line):
        try:
            return brace.start(), json.loads(line[brace.start():], parse_int=str,
                                             parse_float=str, parse_constant=str)
        except ValueError:
            pass
    return len(line), {}


def member(value: Any, key: str) -> str | None:
    if not isinstance(value, dict):
        return None
    if key in value:
        found = value[key]
        return (found if isinstance(found, str) else
                Nested("{") if isinstance(found, (dict, list)) else json.dumps(found))
    inner = (member(value.get(key[:dot.start()]), key[dot.end():])
             for dot in re.finditer(r"\.", key))
    return next((found for found in inner if found is not None), None)


class Entry:
    def __init__(self, text: str):
        self.text = text
        self.line = first_line(text)
        start, self.object = final_object(self.line)
        self.others: dict[str, str] = {}
        for word in WORD.finditer(self.line[:start]):
            if pair := PAIR.fullmatch(word[0]):
                self.others[pair[1]] = pair[3] if pair[2] is None else unescape(pair[2])
        if access := ACCESS.search(self.line):
            parts = access.groupdict()
            if request := REQUEST.fullmatch(parts.pop("request")):
                parts |= request.groupdict()
            self.others |= {k: unescape(v) for k, v in parts.items() if v is not None}

    def field(self, key: str) -> str | None:
        found = member(self.object, key)
        return found if found is not None else self.others.get(key)
