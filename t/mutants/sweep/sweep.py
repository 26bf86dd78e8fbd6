"""Disables each refusing condition in turn, and shows that a quick test then fails.

The file "scope" lists the sources and their tests. All mutants are compiled into one copy
of the tree, build/sweep. Each test first runs without a mutant, and records those that
would change a result. It then runs with each of these that no earlier test has noticed.
The output is TAP. $JOBS tests run at once, by default three per processor.
"""

import argparse
import fcntl
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from fnmatch import fnmatch
from glob import glob
from itertools import groupby
from pathlib import Path
from threading import Timer

from refusals import Mutant, find_mutants
from syntax import Function, Source

HERE = Path('t/mutants/sweep')
TREE = Path('build/sweep')
# Each source has its own range of numbers, so a change recompiles only that source.
NUMBERS_PER_SOURCE = 1000
CLEAN_RUN_LIMIT = 600
PROCESSORS = os.process_cpu_count() or 1
JOBS = int(os.environ.get('JOBS') or 3 * PROCESSORS)


@dataclass
class Scope:
    functions: list[Function] = field(default_factory=list)
    tests: dict[str, list[str]] = field(default_factory=dict)  # Patterns, by source.
    excuses: set[str] = field(default_factory=set)

    def add_source(self, path: str, patterns: list[str]) -> None:
        functions = list(Source(path, Path(path).read_text()).functions())
        for pattern in patterns:
            if not any(fnmatch(f.name, pattern) for f in functions):
                sys.exit(f'{path} has no function {pattern}')
        self.functions += [f for f in functions
                           if any(fnmatch(f.name, p) for p in patterns or ['*'])]


def read_scope() -> Scope:
    scope = Scope()
    for paragraph in (HERE / 'scope').read_text().split('\n\n'):
        tests: list[str] = []
        for line in paragraph.splitlines():
            match line.split():
                case ['source', pattern, *functions]:
                    for path in sorted(glob(pattern)) or sys.exit(f'no source {pattern}'):
                        scope.add_source(path, functions)
                        scope.tests[path] = tests
                case ['test', pattern]:
                    tests.append(pattern)
                case ['excuse', *words]:
                    scope.excuses.add(' '.join(words))
                case _ if not line.startswith('#'):
                    sys.exit(f'invalid line in {HERE}/scope: {line}')
    return scope


@dataclass(frozen=True)
class Test:
    job: tuple[str, ...]
    case: str  # This is empty for a unit test, which runs as a whole.

    @property
    def path(self) -> str:
        return self.job[1]

    def __str__(self) -> str:
        return f'{self.path} ({self.case})' if self.case else self.path


def quick_tests(patterns: list[str]) -> list[Test]:
    """Return the matching tests of "make check", in the order of the patterns."""
    listing = subprocess.check_output(['t/run', '-L', 'quick'], text=True)
    tests = [Test(tuple(job.split()), case) for job, _, case in
             (line.partition('\t') for line in listing.splitlines())]
    selected = [t for pattern in patterns for t in tests if fnmatch(t.path, pattern)]
    return list(dict.fromkeys(selected))


def instrument(source: Source, numbers: dict[Mutant, int]) -> str:
    insertions = []
    for mutant, number in numbers.items():
        if mutant.span.source is source:
            start, end = mutant.span.offsets
            call = f'SWEEP_{mutant.change.name}({number}, {mutant.value:d}, '
            insertions += [(start, number, call), (end, -1, ')')]
    text = source.text
    for offset, _, insertion in sorted(insertions, reverse=True):
        text = text[:offset] + insertion + text[offset:]
    # Without optimization, the source compiles faster, and no guard is inferred.
    return f'#pragma GCC optimize 0\n#include "{HERE}/switch.h"\n#line 1\n{text}'


def copy_sources(changed: dict[str, str]) -> None:
    """Update the copy. Files keep their times, so make rebuilds only what differs."""
    if not TREE.exists():
        (TREE / 'build').mkdir(parents=True)
        for path in Path('build').iterdir():
            if path.is_file() or path.name in ('embedded', 'gen', 'obj'):
                subprocess.run(['cp', '-a', path, TREE / 'build'], check=True)
        # With one counter of ports, no test reaches the servers of the other tree.
        (TREE / 'build/next-port').unlink(missing_ok=True)
        (TREE / 'build/next-port').symlink_to('../../next-port')
    wanted = files_in(Path())
    for path in files_in(TREE) - wanted:
        (TREE / path).unlink()
    for path in wanted:
        copy = TREE / path
        text = changed.get(str(path))
        content = path.read_bytes() if text is None else text.encode()
        if copy.exists() and copy.read_bytes() == content:
            continue
        keeps_time = not copy.exists() and text is None
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_bytes(content)
        (shutil.copystat if keeps_time else shutil.copymode)(path, copy)


def files_in(tree: Path) -> set[Path]:
    files = set()
    for folder, folders, names in tree.walk():
        folders[:] = set(folders) - {'build', '.git', '__pycache__'}
        files |= {(folder / name).relative_to(tree) for name in names
                  if (folder / name).is_file()}
    return files


def build(test: Test) -> None:
    target = 'sweep-programs' if test.case else f'build/t/{Path(test.path).stem}'
    if subprocess.run(['make', '-s', '-C', TREE, f'-j{min(JOBS, PROCESSORS)}',
                       '-f', 'Makefile', '-f', 't/mutants/rules.mk', target]).returncode:
        sys.exit(f'cannot build {target} in {TREE}')


def reap(folder: str) -> None:
    """End the processes of the tests whose files are in this folder."""
    subprocess.run(['t/lib/shell/reap', folder])


def run(test: Test, limit: float, **variables: str) -> str | None:
    """Run a test until its first failure. Return its output then, and otherwise None."""
    name = re.sub(r'[][().*+?^$|{}\\]', r'\\\g<0>', test.case)
    output = ''
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as files:
        os.chmod(files, 0o755)
        os.mkdir(tmp := f'{files}/tmp')
        variables |= {'TMPDIR': tmp, 'BUILD': 'build', 'BK_TEST_FILTER': f'^{name}$'}
        with subprocess.Popen(
                ['sh', '-c', '"$@"; exit', 'sh', TREE / 't/run', '--job', *test.job],
                env=os.environ | variables, stdin=subprocess.DEVNULL, text=True,
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors='replace',
                process_group=0) as process:
            timer = Timer(limit, reap, [files])
            timer.start()
            try:
                for line in process.stdout or ():
                    output += line
                    if line.startswith('not ok') and 'SWEEP_MUTANT' in variables:
                        break
                else:
                    process.wait()
            finally:
                timer.cancel()
                if process.returncode != 0 or test.case:
                    reap(files)
    has_passed = process.returncode == 0 and re.search('^ok ', output, re.MULTILINE)
    return None if has_passed else output


@dataclass
class Sweep:
    numbers: dict[Mutant, int]
    alive: dict[Mutant, list[str]]  # The value holds the patterns of the mutant's tests.
    pool: ThreadPoolExecutor
    reached: set[Mutant] = field(default_factory=set)

    def concerned(self, test: Test) -> list[Mutant]:
        return [mutant for mutant, patterns in self.alive.items()
                if any(fnmatch(test.path, pattern) for pattern in patterns)]

    def record(self, test: Test) -> tuple[Test, float, bytes]:
        """Run a test without a mutant, and return its duration and its record."""
        with tempfile.NamedTemporaryFile() as record:
            os.chmod(record.name, 0o666)
            record.truncate(max(self.numbers.values()) + 1)
            began = time.monotonic()
            failure = run(test, CLEAN_RUN_LIMIT, SWEEP_RECORD=record.name)
            if failure is not None:
                sys.exit(f'{failure}{test} fails without a mutant')
            return test, time.monotonic() - began, record.read()

    def try_file(self, tests: list[Test]) -> None:
        """Try the tests of one file, the fastest first."""
        if not (mutants := self.concerned(tests[0])):
            return
        build(tests[0])
        records = sorted(self.pool.map(self.record, tests), key=lambda r: r[1])

        def find_failing(mutant: Mutant) -> Test | None:
            number = self.numbers[mutant]
            for test, seconds, record in records:
                if record[number]:
                    self.reached.add(mutant)
                    if run(test, 30 + 5 * seconds, SWEEP_MUTANT=str(number)) is not None:
                        return test
            return None

        for mutant, test in zip(mutants, self.pool.map(find_failing, mutants)):
            if test is not None:
                print(f'ok - {mutant}: found by {test}', flush=True)
                del self.alive[mutant]


@contextmanager
def workers() -> Iterator[ThreadPoolExecutor]:
    """Provide the threads for the tests, and finally end all their processes."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory() as scratch, ThreadPoolExecutor(JOBS) as pool:
        os.chmod(scratch, 0o755)
        tempfile.tempdir = scratch
        try:
            yield pool
        finally:
            pool.shutdown(wait=False, cancel_futures=True)
            reap(scratch)


def number_mutants(mutants: list[Mutant], paths: list[str]) -> dict[Mutant, int]:
    numbers = {}
    for path, group in groupby(mutants, lambda m: m.span.source.path):
        for i, mutant in enumerate(group):
            assert i < NUMBERS_PER_SOURCE
            numbers[mutant] = paths.index(path) * NUMBERS_PER_SOURCE + i
    return numbers


def main() -> int:
    parser = argparse.ArgumentParser(prog=f'{HERE}/run', description=__doc__)
    parser.add_argument('-n', action='store_true', help='only list the mutants')
    parser.add_argument('-t', metavar='TEXT', default='',
                        help='run only the tests whose path contains this text')
    parser.add_argument('selection', nargs='*', metavar='TEXT',
                        help='try only the mutants whose line in the list contains this')
    options = parser.parse_args()
    TREE.parent.mkdir(exist_ok=True)
    began = time.monotonic()
    scope = read_scope()
    mutants = find_mutants(scope.functions)
    if stale := scope.excuses - {m.description for m in mutants}:
        sys.exit(f'no such mutant to excuse: {min(stale)}')
    selected = [m for m in mutants if m.description not in scope.excuses
                and any(text in str(m) for text in options.selection or [''])]
    if not selected:
        sys.exit('no mutant is selected')
    if options.n:
        print(*selected, sep='\n')
        return 0
    numbers = number_mutants(mutants, list(scope.tests))
    # Another sweep would replace the programs of this one.
    fcntl.flock(os.open(f'{TREE}.lock', os.O_CREAT | os.O_WRONLY, 0o644), fcntl.LOCK_EX)
    copy_sources({source.path: instrument(source, numbers)
                  for source in {m.span.source for m in mutants}})
    print(f'1..{len(selected)}', flush=True)
    tests = quick_tests([p for patterns in scope.tests.values() for p in patterns])
    with workers() as pool:
        alive = {m: scope.tests[m.span.source.path] for m in selected}
        sweep = Sweep(numbers, alive, pool)
        for path, group in groupby(tests, lambda t: t.path):
            if options.t in path:
                sweep.try_file(list(group))
    for mutant in sweep.alive:
        reason = 'no test fails' if mutant in sweep.reached else 'no test gets there'
        print(f'not ok - {mutant}: {reason}')
    print(f'# {len(selected) - len(sweep.alive)} found, {len(sweep.alive)} survived,',
          f'{time.monotonic() - began:.0f} s')
    return 1 if sweep.alive else 0


if __name__ == '__main__':
    sys.exit(main())
