"""Reads the JSON in a line by the rules of bk-query(7), up to its first flaw."""

import json
import re

INSIDE = r'(?:[^"\\]|\\.)*'
NAME = re.compile(rf'\s*"({INSIDE})"\s*:')
SCALAR = re.compile(rf'"({INSIDE})"|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?'
                    r"|true|false|null|NaN|-?Infinity|-|\*+|(?=[,}\]])")
ESCAPES = {"a": "\a", "v": "\v", "'": "'"}


def encode(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")


def unescape(text: str, is_pair: bool = False) -> str:
    def decode(part: str) -> bytes:
        if not re.fullmatch(r'\\(?:["\\/bfnrt]|x..|u.{4,})', part):
            if is_pair and len(part) == 10:
                return encode(chr(int(part[2:], 16)))
            return encode(ESCAPES.get(part[1:], part) if is_pair else part)
        if part[1] == "x":
            return bytes.fromhex(part[2:])
        return encode(json.loads(f'"{part}"'))

    parts = re.findall(r"\\x[0-9a-fA-F]{2}|(?:\\u[0-9a-fA-F]{4})+|\\U[0-9a-f]{8}|\\.|.",
                       text, re.S)
    return b"".join(map(decode, parts)).decode("utf-8", "surrogateescape")


class Array(str):
    """The text of an array, and its members."""

    members: list[str]


class Container:
    """The object or array at the offset `start` of a line."""

    def __init__(self, line: str, start: int):
        self.is_object = line[start] == "{"
        self.names: list[str] = []
        self.values: list[str] = []
        self.children: dict[str, Container | None] = {}
        self.broken: tuple[str, Container | None] | None = None
        self.end: int | None = None  # It stays None after a flaw.
        self.read = start + 1        # The end of the last complete member.
        self.flaw = start + 1
        closer = "}" if self.is_object else "]"
        while not line[self.read:].lstrip().startswith(closer):
            if not self.read_member(line, closer):
                return
        self.end = line.index(closer, self.read) + 1

    def read_member(self, line: str, closer: str) -> bool:
        at = self.flaw = self.read
        name = ""
        child: Container | None = None
        if self.values and (at := line.find(",", at) + 1) == 0:
            return False
        if self.is_object:
            if not (found := NAME.match(line, at)):
                return False
            name, at = unescape(found[1]), found.end()
        at = len(line) - len(line[at:].lstrip())
        if at == len(line):
            return False
        self.flaw = at
        if line[at] in "{[":
            child = Container(line, at)
            self.flaw, end, value = child.flaw, child.end, child.text(line, at)
        elif scalar := SCALAR.match(line, at):
            end = scalar.end()
            value = scalar[0] if scalar[1] is None else unescape(scalar[1])
        else:
            end, value = None, ""
        following = line[end:].lstrip()[:1]
        may_continue = not following and re.fullmatch(r"[-+\d.eE*]+|NaN", line[at:end])
        if end is None or may_continue or following not in ("", ",", closer):
            self.broken = (name, child)
            return False
        self.names.append(name)
        self.values.append(value)
        self.children[name] = child
        self.read = end
        return True

    def text(self, line: str, start: int) -> str:
        if self.is_object:
            return line[start:self.end]
        array = Array(line[start:self.end])
        array.members = self.values
        return array

    def parents(self, key: str) -> list[tuple["Container", str]]:
        """Return each object that a part of the key names, with the rest of the key."""
        children = (dict([self.broken]) if self.broken else {}) | self.children
        found = [(children.get(key[:dot.start()]), key[dot.end():])
                 for dot in re.finditer(r"\.", key)]
        return [(child, rest) for child, rest in found if child and child.is_object]

    def member(self, key: str) -> str | None:
        values = [dict(zip(self.names, self.values)).get(key),
                  *(child.member(rest) for child, rest in self.parents(key))]
        return next((value for value in values if value is not None), None)

    def is_broken_at(self, key: str) -> bool:
        return (self.broken is not None and self.broken[0] == key or
                any(child.is_broken_at(rest) for child, rest in self.parents(key)))
