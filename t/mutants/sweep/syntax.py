"""Finds the functions, statements and operands of a C source in this project's style."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property

TOKEN = re.compile(r'''
    (?P<skip> /\*.*?\*/ | //[^\n]* | ^\#(?:\\\n|[^\n])* )
    | "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])*' | \w+
    | -> | && | \|\| | <<=? | >>=? | \+\+ | -- | [-+*/%&|^<>=!]= | \S
''', re.DOTALL | re.MULTILINE | re.VERBOSE)
ASSIGNMENTS = ('=', '|=', '&=', '+=', '-=')


class Source:
    def __init__(self, path: str, text: str) -> None:
        self.path = path
        self.text = text
        self.tokens = [m for m in TOKEN.finditer(text) if not m['skip']]
        self.words = [m[0] for m in self.tokens]
        self.partner: dict[int, int] = {}
        opened = []
        for i, word in enumerate(self.words):
            if word in ('(', '[', '{'):
                opened.append(i)
            elif word in (')', ']', '}'):
                self.partner[i] = opened.pop()
                self.partner[self.partner[i]] = i

    def functions(self) -> Iterator[Function]:
        start = 0
        for i in Span(self, 0, len(self.words)).find(';', '{'):
            end = self.partner.get(i, i) + 1
            if self.words[i - 1:i + 1] == [')', '{']:
                name = self.partner[i - 1] - 1
                yield Function(self.words[name], tuple(self.words[start:name]),
                               Span(self, i, end))
            start = end

    def expression_from(self, start: int, *ends: str) -> Span:
        """Return the expression that begins at this token."""
        rest = Span(self, start, len(self.words))
        return Span(self, start, next(rest.find(';', ',', ')', ']', '}', *ends)))

    def expression_before(self, end: int) -> Span:
        """Return the condition that ends before this token."""
        i = end - 1
        while self.words[i] not in ('(', '[', '{', ',', ';', '?', ':', *ASSIGNMENTS):
            i = min(i, self.partner.get(i, i)) - 1
        return Span(self, i + 1, end)

    def statement_from(self, start: int) -> Span:
        word = self.words[start]
        if word == '{':
            return Span(self, start, self.partner[start] + 1)
        if word not in ('if', 'for', 'while', 'switch'):
            end = next(Span(self, start, len(self.words)).find(';')) + 1
            return Span(self, start, end)
        end = self.statement_from(self.partner[start + 1] + 1).end
        if word == 'if' and self.words[end] == 'else':
            end = self.statement_from(end + 1).end
        return Span(self, start, end)


@dataclass(frozen=True)
class Span:
    """The tokens from `start` up to, but not including, `end`."""
    source: Source
    start: int
    end: int

    @cached_property
    def words(self) -> list[str]:
        return self.source.words[self.start:self.end]

    @cached_property
    def code(self) -> str:
        """The tokens with one blank between them, and with empty strings."""
        return ' '.join('""' if w[0] == '"' else w for w in self.words)

    @property
    def offsets(self) -> tuple[int, int]:
        tokens = self.source.tokens
        return tokens[self.start].start(), tokens[self.end - 1].end()

    def __str__(self) -> str:
        return ' '.join(self.source.text[slice(*self.offsets)].split())

    def each(self, *words: str) -> Iterator[int]:
        return (i for i, w in enumerate(self.words, self.start) if w in words)

    def find(self, *words: str) -> Iterator[int]:
        """Yield the positions of these words outside brackets."""
        i = self.start
        while i < self.end:
            if self.source.words[i] in words:
                yield i
            i = max(i, self.source.partner.get(i, i)) + 1

    def split(self, *words: str) -> list[Span]:
        cuts = [self.start - 1, *self.find(*words), self.end]
        return [Span(self.source, a + 1, b) for a, b in zip(cuts, cuts[1:])]

    def without_parentheses(self) -> Span:
        if self.words[0] == '(' and self.source.partner[self.start] == self.end - 1:
            return Span(self.source, self.start + 1, self.end - 1).without_parentheses()
        return self

    def calls(self) -> Iterator[Span]:
        """Yield the calls of named functions."""
        for i in self.each('('):
            name = self.source.words[i - 1]
            if (i > self.start and name.isidentifier()
                    and name not in ('if', 'for', 'while', 'switch', 'return', 'sizeof')
                    and self.source.words[i - 2] not in ('.', '->')):
                yield Span(self.source, i - 1, self.source.partner[i] + 1)


@dataclass(frozen=True)
class Function:
    name: str
    specifiers: tuple[str, ...]
    body: Span

    @property
    def is_predicate(self) -> bool:
        return 'bool' in self.specifiers


@dataclass(frozen=True)
class Branch:
    """An "if" or a "?:". `otherwise` is None without an "else"."""
    condition: Span
    then: Span
    otherwise: Span | None


def branches(body: Span) -> Iterator[Branch]:
    source = body.source
    for i in body.each('if'):
        close = source.partner[i + 1]
        then = source.statement_from(close + 1)
        has_else = source.words[then.end] == 'else'
        yield Branch(Span(source, i + 2, close), then,
                     source.statement_from(then.end + 1) if has_else else None)
    for i in body.each('?'):
        then = source.expression_from(i + 1, ':')
        yield Branch(source.expression_before(i), then,
                     source.expression_from(then.end + 1))
