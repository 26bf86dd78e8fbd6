"""Finds the refusing conditions of C functions, and the value that disables each.

A branch refuses if it yields an error status, -1 or NULL, or calls a function that can
refuse. Each operand of its condition is forced to the value that avoids the branch. A
branch that yields success is forced to be taken instead. The conditions of a search, and
conjunctions that guard a step with a status, are forced both ways. The Boolean functions
and variables in an operand are followed to their own operands.

Comparisons with BK_OK only pass on an earlier result. Instead of disabling them, a mutant
ignores the result of one call to a function that can refuse.
"""

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum

from syntax import ASSIGNMENTS, Branch, Function, Span, branches

RESULT = r'(?:^|return \( |(?:status|refusal|code) = |[?:] )'
# A function is a check if it can give one of these results, or calls another check.
VERDICT = re.compile(
    rf'{RESULT}(?:BK_E(?:ACCESS|UA|BADREQ|VERSION|TOOBIG)|DECLINED)\b'
    r'|\b(?:\w*refuse(?!s)\w*|\w*refusal|reject\w*|forbid|\w*call_require'
    r'|gate_client_close|bk_usage) \(')
ERROR = re.compile(rf'{RESULT}(?:BK_E(?!NOMEM|NOENTRY|CANCELED|SYS|IO\b)|EX_(?!OK))'
                   r'|^- 1$|return \( (?:- 1|NULL) \)|BK_LOG_ERROR')
PROGRESS = re.compile(r'^(?:BK_OK|EX_OK|0|break ;)$'
                      r'|\breturn \( (?:BK_OK|EX_OK|0|status) \)')
STEP = re.compile(r'.*\bstatus = \w+ \(')
RIGHT = re.compile(r'\w*(?:_may|has_right|_(?:named|all)_rights?|_all_logs|_allow)'
                   r'(?:_see|_any|_for_chain)?')
NO_MEMORY = re.compile(r'BK_ENOMEM|no_memory|strerror')
ALLOCATOR = (r'(?:[cm]alloc|strn?dup|BK_ARRAY_GROW|add_grant|bk_buf_\w+|bk_fiber_\w+'
             r'|bk_watches_add|\w+_(?:new|conn_init|encode|uri_parse)) \(')
STATUS = r'(?:status|\( status = .* \)) [!=]= '
PASSES_ON = re.compile(rf'{STATUS}BK_(?:OK|ENOMEM|ECANCELED)|errno == ENOMEM')
RETURNS_LITERAL = re.compile(r'return \( (true|false) \) ;( \})?$')
VARIABLE = re.compile(r'(?:\* )?(?:\w+ (?:\.|->) )*(\w+)')


class Change(Enum):
    FORCE = 'is always'
    # Only an allocation can fail here, but the call itself may enforce a rule.
    SKIP = 'is not evaluated, and is'
    IGNORE = 'always succeeds'


@dataclass(frozen=True)
class Mutant:
    function: str
    span: Span
    change: Change
    value: bool = True

    @property
    def description(self) -> str:
        """This text has no line number, so it stays valid while the file changes."""
        value = '' if self.change is Change.IGNORE else f' {self.value}'.lower()
        return f'{self.function}: {self.span} {self.change.value}{value}'

    def __str__(self) -> str:
        source = self.span.source
        line = source.text.count('\n', 0, self.span.offsets[0]) + 1
        return f'{source.path}:{line}: {self.description}'


def operands(condition: Span, value: bool,
             is_distinct: bool = True) -> Iterator[tuple[Span, bool, bool]]:
    """Yield each operand, the value with which it moves the condition towards `value`,
    and whether that differs from forcing a later operand."""
    condition = condition.without_parentheses()
    if len(arms := condition.split('?', ':')) > 1:
        for arm in arms[1::2] + arms[-1:]:
            yield from operands(arm, value, is_distinct)
        return
    for operator, decisive in (('||', True), ('&&', False)):
        if len(parts := condition.split(operator)) > 1:
            parts = [p for p in parts if not PASSES_ON.fullmatch(p.code)]
            for part in parts:
                yield from operands(part, value, value != decisive or part is parts[-1])
            return
    if condition.words[0] == '!' and not any(condition.find('==', '!=')):
        negated = Span(condition.source, condition.start + 1, condition.end)
        yield from operands(negated, not value, is_distinct)
    elif not (condition.code in ('true', 'false') or PASSES_ON.fullmatch(condition.code)):
        yield condition, value, is_distinct


def tests_allocation(function: Function, operand: Span) -> bool:
    if re.search(ALLOCATOR, operand.code):
        return True
    pointer = re.fullmatch(r'(.*) [!=]= NULL', operand.code)
    return pointer is not None and bool(
        re.search(rf' {re.escape(pointer[1])} = {ALLOCATOR}', function.body.code))


def may_go_either_way(function: Function, branch: Branch) -> bool:
    """Return whether the branch may either grant or restrict something."""
    is_match = '*' in function.specifiers and 'return' in branch.then.words
    is_guarded_step = STEP.match(branch.then.code) and any(branch.condition.find('&&'))
    return bool(is_match or is_guarded_step or branch.then.code == 'continue ;')


class Finder:
    def __init__(self, functions: list[Function]) -> None:
        self.functions = functions
        self.mutants: set[Mutant] = set()
        self.followed: set[tuple[Function, bool]] = set()
        self.visited: set[tuple[Span, bool]] = set()
        # The functions that return a status, and can refuse.
        self.checks: set[Function] = set()
        while found := {f for f in functions if f not in self.checks
                        and 'bk_status' in f.specifiers and self.has_verdict(f.body)}:
            self.checks |= found

    def callee(self, call: Span) -> Function | None:
        return next((f for f in self.functions if f.name == call.words[0] and (
            f.body.source is call.source or 'static' not in f.specifiers)), None)

    def has_verdict(self, code: Span) -> bool:
        return bool(VERDICT.search(code.code)) or any(
            self.callee(call) in self.checks for call in code.calls())

    def refuses(self, code: Span) -> bool:
        return self.has_verdict(code) or bool(ERROR.search(code.code))

    def weaken(self, function: Function, condition: Span, value: bool,
               includes_errors: bool = False) -> None:
        if (condition, value) in self.visited:
            return
        self.visited.add((condition, value))
        for operand, forced, is_distinct in operands(condition, value):
            is_error = re.fullmatch(rf'{STATUS}\w+', operand.code)
            if tests_allocation(function, operand) or (is_error and not includes_errors):
                continue
            if is_distinct:
                self.mutants.add(Mutant(function.name, operand, Change.FORCE, forced))
            if variable := VARIABLE.fullmatch(operand.code):
                self.follow_variable(function, operand, variable[1], forced)
            elif operand in operand.calls() and (callee := self.callee(operand)):
                self.follow_predicate(callee, forced)

    def follow_variable(self, user: Function, use: Span, name: str, value: bool) -> None:
        is_member = len(use.words) > 2
        for function in self.functions if is_member else [user]:
            source = function.body.source
            for i in function.body.each(name):
                if (source.words[i + 1] in ASSIGNMENTS
                        and is_member == (source.words[i - 1] in ('.', '->'))):
                    assigned = source.expression_from(i + 2)
                    self.weaken(function, assigned, value)

    def follow_predicate(self, function: Function, value: bool) -> None:
        """Disable what keeps a Boolean function from returning `value`."""
        if (function, value) in self.followed:
            return
        self.followed.add((function, value))
        for i in function.body.each('return'):
            self.weaken(function, function.body.source.expression_from(i + 1), value)
        for branch in branches(function.body):
            if result := RETURNS_LITERAL.search(branch.then.code):
                self.weaken(function, branch.condition, (result[1] == 'true') == value)
            elif branch.otherwise and (
                    result := RETURNS_LITERAL.search(branch.otherwise.code)):
                self.weaken(function, branch.condition, (result[1] == 'true') != value)

    def permissive_value(self, function: Function, branch: Branch) -> bool | None:
        """Return the value of the condition that refuses less, if there is one."""
        then = branch.then
        # A function that explains a refusal returns NULL if there is none.
        if 'why' in function.name and 'char' in function.specifiers:
            return then.code in ('NULL', 'return ( NULL ) ;')
        if self.refuses(then):
            return False
        if branch.otherwise is not None and self.refuses(branch.otherwise):
            return True
        return True if PROGRESS.search(then.code) else None

    def examine(self, function: Function, branch: Branch) -> None:
        if NO_MEMORY.search(branch.then.code):
            self.mutants |= {Mutant(function.name, operand, Change.SKIP, value)
                             for operand, value, _ in operands(branch.condition, False)
                             if VERDICT.search(operand.code)}
        elif branch.otherwise is not None and branch.otherwise.code == 'BK_ENOMEM':
            return
        elif (value := self.permissive_value(function, branch)) is not None:
            self.weaken(function, branch.condition, value, self.refuses(branch.then))
        elif may_go_either_way(function, branch):
            self.weaken(function, branch.condition, True)
            self.weaken(function, branch.condition, False)

    def grant_rights(self) -> None:
        """Let each query of a right succeed, even if no branch depends on it directly."""
        for function in self.functions:
            for call in function.body.calls():
                callee = self.callee(call)
                if callee and callee.is_predicate and RIGHT.fullmatch(callee.name):
                    self.weaken(function, call, True)

    def ignore_checks(self) -> None:
        """The mutants inside a check already cover its call, if it has only one."""
        calls = [(f, call, callee) for f in self.functions for call in f.body.calls()
                 if (callee := self.callee(call)) in self.checks]
        counts = Counter(callee for _, _, callee in calls)
        self.mutants |= {Mutant(f.name, call, Change.IGNORE)
                         for f, call, callee in calls if counts[callee] > 1}


def find_mutants(functions: list[Function]) -> list[Mutant]:
    finder = Finder(functions)
    for function in functions:
        for branch in branches(function.body):
            finder.examine(function, branch)
    # A public predicate that no refusal here uses is taken to grant something.
    for function in functions:
        if (function.is_predicate and 'static' not in function.specifiers
                and (function, False) not in finder.followed):
            finder.follow_predicate(function, True)
    finder.grant_rights()
    finder.ignore_checks()
    return sorted(finder.mutants, key=lambda m: (
        m.span.source.path, m.span.start, -m.span.end, m.description))
