"""markup.py PAGE...: prints the lines whose words or punctuation mdoc would drop or move.

mandoc's lint accepts these lines, because they are valid markup. The usual remedy is to
put \\& before the word, or to write a double quote as \\(dq and a backslash as \\e.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

# These macros change the font of the words after them, until "No" restores it.
FONTS = set("Ar Cm Dv Em Er Ev Fa Fl Fn Ic Li Nm Pa Sx Sy Va Vt Xr".split())
# The manual does not use these macros within a line, so they are meant as words.
WORDS = set("Ad An At Do In Ms".split())
ENCLOSURES = set("Dl Dq Ql Sq".split())
OTHER_MACROS = set("Brq No Ns Oc Oo Op Pf Pq Sc So Ta".split())
MACROS = FONTS | WORDS | ENCLOSURES | OTHER_MACROS
CLOSING = set(".,:;)]?!")
DELIMITERS = CLOSING | set("([")
ARGUMENT = re.compile(r'"(?:[^"]|"")*"?|\S+')
CONTINUATION = re.compile(r"(?!bk|hub-|libbk|systemd|cron|inetd|nginx)[a-z]")
KNOWN_ESCAPE = re.compile(r"\\[-e&]|\\f[BIR]|\\\(..|^[.']\\\".*")


def swallowed_words(words: list[str]) -> Iterator[str]:
    previous_macro = words[0]
    for index, word in enumerate(words[1:], 1):
        has_font_to_restore = previous_macro in FONTS | {"Ns", "Pf"}
        if (word in WORDS or word == "No" and not has_font_to_restore
                or word == "So" and "Sc" not in words[index:]
                or word in MACROS and words[0] == "Dl"):
            yield f"the word {word} is a macro"
        if word in MACROS:
            previous_macro = word


def moved_punctuation(macro: str, words: list[str], next_line: str) -> Iterator[str]:
    """Examines the arguments of a macro that quotes or displays them."""
    end = len(words)
    while end > 0 and words[end - 1] in CLOSING:
        end -= 1
    inside, after = words[:end], words[end:]
    if inside[:1] == ["("] and after[:1] == [")"]:
        inside = inside[1:]
    if len(inside) > 1 and any(word.startswith('"') for word in inside):
        yield "the double quotes disappear"
    if MACROS.isdisjoint(inside) and not DELIMITERS.isdisjoint(inside):
        yield "a delimiter loses the space beside it"
    # Sentences begin with a capital letter or with a name, such as bk-add or systemd.
    sentence_continues = (not CLOSING.isdisjoint(set(after[1:]) - {")"})
                          or CONTINUATION.match(next_line) is not None)
    has_stray_period = after[:1] == ["."] and sentence_continues
    if not inside or has_stray_period or after and macro == "Dl":
        yield "the last argument moves out of the quotation"


def faults(line: str, next_line: str) -> Iterator[str]:
    if "\\" in KNOWN_ESCAPE.sub("", line):
        yield "a backslash begins an escape sequence"
    if not re.match(r"\.[A-Z]", line):
        return
    words = ARGUMENT.findall(line[1:])
    yield from swallowed_words(words)
    for index, word in enumerate(words):
        if word in ENCLOSURES:
            yield from moved_punctuation(word, words[index + 1:], next_line)


if __name__ == "__main__":
    for page in map(Path, sys.argv[1:]):
        lines = page.read_text().replace("\\\n", "").splitlines()
        for line, next_line in zip(lines, [*lines[1:], ""]):
            for fault in faults(line, next_line):
                print(f"{page.name}: {fault}: {line}")
