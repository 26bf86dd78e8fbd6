"""Finds the fields of an entry by the rules of bk-query(7), without bk-read's code.

A text is an entry's bytes, decoded as UTF-8 with surrogate escapes.
"""

import json
import re

from lenient_json import INSIDE, Container, unescape

CRI = re.compile(r"\d{4}-\d\d-\d\dT\S+ (stdout|stderr) ([PF]) (.*)", re.S)
COLOUR = r"(?:\x1b|\\u001[bB]|#033)\[[0-9;:]*[mK]"
ADDRESS = r"(?:\d+(?:\.\d+){3}|::1)"
ACCESS = re.compile(
    rf'(?:^| )(?P<client>{ADDRESS})(?:, ?{ADDRESS})*(?: -(?: (?P<user>[^"\[]*))?)? '
    rf'\[\d[^]]*] "(?P<request>{INSIDE})" (?P<status>-?\d+|-) (?P<bytes>\d+|-)(?![^ \t])'
    rf'(?: "(?P<referer>{INSIDE})"(?: "(?P<agent>{INSIDE})")?)?')
REQUEST = re.compile(r"(?P<method>[A-Z]+) (?:https?://[^/]*)?(?P<path>[^?]+?)"
                     r"(?:\?(?P<query>.*?))? HTTP/\S+")
OBJECT = rf'\{{\s*"{INSIDE}"\s*:'
TOKEN = re.compile(rf'(?P<object>{OBJECT})'
                   rf'|(?<![^ \t\x1d(\[{{])'
                   rf'(?:"(?P<quoted>{INSIDE})"|(?P<key>[^\s="(\[{{]+))='
                   rf'|"{INSIDE}(?P<closed>")?')
CLOSER = re.compile(r"[)\]}]")
SINGLE_QUOTED = re.compile(r"'((?:[^'\\]|\\.|'(?=\w))*)'?")
SEVERITIES = "emerg alert crit err warning notice info debug".split()
FACILITIES = ("kern user mail daemon auth syslog lpr news uucp cron authpriv ftp ntp "
              "audit alert clock").split() + [f"local{n}" for n in range(8)]


def without_colours(text: str) -> str:
    return re.sub(rf"(\\\\)|{COLOUR}", lambda found: found[1] or "", text)


def first_line(text: str) -> str:
    return without_colours(text).split("\n")[0].removesuffix("\r")


def unwrap(entry: str) -> str:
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
    return text


def trim(value: str) -> str:
    """Remove the punctuation after an unquoted value."""
    bare = value[:-1] if value.endswith((",", ";")) else value
    for closer, opener in (")(", "][", "}{"):
        if bare.endswith(closer) and bare.count(closer) > bare.count(opener):
            return trim(bare[:-1])
    return bare[:-1] if bare.endswith(("'", '"')) and bare.count(bare[-1]) % 2 else bare


def closing_brace(line: str, start: int) -> int | None:
    depth = 0
    for token in re.finditer(rf'"{INSIDE}"?|[{{}}]', line[start:]):
        depth += {"{": 1, "}": -1}.get(token[0], 0)
        if depth == 0:
            return start + token.end()
    return None


class Line:
    def __init__(self, text: str):
        self.whole = text
        header = re.match(r"<(\d+)>", text)
        self.text = text[header.end():] if header else text
        self.syslog = {"severity": SEVERITIES[int(header[1]) % 8],
                       "facility": FACILITIES[int(header[1]) // 8]} if header else {}
        self.final: Container | None = None
        self.access: dict[str, str] = {}
        self.has_pairs = False
        self.pairs: dict[str, str] = {}
        self.inner: dict[str, str] = {}
        # Each object, the key whose value it is, and its text beyond a flaw.
        self.objects: list[tuple[Container, str | None, str]] = []
        self.scan(self.text, self.pairs)
        if access := ACCESS.search(self.text):
            parts = access.groupdict()
            if request := REQUEST.fullmatch(parts.pop("request")):
                parts |= request.groupdict()
            self.access = {k: unescape(v) for k, v in parts.items() if v is not None}

    def scan(self, text: str, pairs: dict[str, str], in_object: bool = False) -> None:
        at, is_bracketed = 0, False
        while token := TOKEN.search(text, at):
            is_bracketed &= not CLOSER.search(text, at, token.start())
            key = token["key"] or token["quoted"] and unescape(token["quoted"])
            if token["object"]:
                at = (token.start() + 1 if in_object else
                      self.take_object(text, token.start(), None))
            elif key:
                is_bracketed |= text.endswith(tuple("([{"), 0, token.start())
                self.has_pairs = True
                into = self.inner if is_bracketed else pairs
                into[key], at = self.take_value(text, token.end(), key, in_object)
            elif token["closed"] or in_object and not self.has_pairs:
                at = token.end()
            else:
                at = token.start() + 1

    def take_object(self, text: str, start: int, key: str | None) -> int:
        found = Container(text, start)
        end = found.end or closing_brace(text, start)
        self.objects.append((found, key, "" if found.end else text[found.flaw:]))
        is_last = not text[end:].strip() if end else not (
            self.has_pairs or ACCESS.search(text[:start]))
        if is_last and key is None and text is self.text:
            self.final = found
        if end is None:
            self.scan(text[found.read:], self.inner, in_object=True)
        return end or len(text)

    def take_value(self, text: str, at: int, key: str,
                   in_object: bool) -> tuple[str, int]:
        if quoted := re.compile(rf'"({INSIDE})"?').match(text, at):
            return unescape(quoted[1], is_pair=True), quoted.end()
        if quoted := SINGLE_QUOTED.match(text, at):
            self.scan(quoted[1], self.inner, in_object)
            return unescape(quoted[1], is_pair=True), quoted.end()
        if not in_object and re.match(OBJECT, text[at:]):
            end = self.take_object(text, at, key)
            return text[at:end], end
        array = Container(text, at) if text.startswith("[", at) else None
        if array and array.end:
            return array.text(text, at), array.end
        word = trim(re.split(r"[ \t\x1d]", text[at:])[0])
        return word, at + len(word) + text.startswith('"', at + len(word))

    def names_of(self, key: str) -> list[tuple[Container, str, str]]:
        """Return each object with each name of the key in it, the strongest first."""
        return [(found, name, unread) for found, pair, unread in reversed(self.objects)
                for name in dict.fromkeys([key.removeprefix(f"{pair}."), key])]

    def field(self, key: str) -> str | None:
        values = [self.final.member(key) if self.final else None, self.access.get(key),
                  self.pairs.get(key), self.inner.get(key),
                  *(found.member(name) for found, name, _ in self.names_of(key))]
        return next((value for value in values if value is not None), None)

    def has_unread(self, key: str) -> bool:
        endings = [key, *(key[dot.end():] for dot in re.finditer(r"\.", key))]
        return any(found.is_broken_at(name) or
                   any(f'"{end}":' in unread for end in endings)
                   for found, name, unread in self.names_of(key))


class Entry:
    def __init__(self, text: str, is_journal: bool = False):
        self.text = text
        self.own: dict[str, str] = {}
        if is_journal:
            self.own = json.loads(text)
            message = self.own["MESSAGE"]
            text = self.own["MESSAGE"] = without_colours(
                message if isinstance(message, str) else bytes(message).decode())
        self.line = Line(first_line(text if is_journal else unwrap(text)))
        self.known: dict[str, str | None] = {}

    def field(self, key: str) -> str | None:
        if key not in self.known:
            values = [self.own.get(key), self.line.field(key), self.line.syslog.get(key)]
            self.known[key] = next((value for value in values if value is not None), None)
        return self.known[key]
