"""usage: t/harness/explore/run [-l] MINUTES [TEST...]

Runs the random tests with new seeds, prints the command that repeats each failure,
and counts the runs of each test. No run starts after MINUTES, but the runs in
progress are completed. A TEST is a name such as shipping/svlogd, or a family such as
shipping. Each family gets the same time, and its tests share that time equally.

  -l  list the selected tests without running them

Environment:
  BUILD         the build directory (build)
  PROGRAMS_DIR  the directory of the programs to test ($BUILD/bin); the tests that
                are linked with the product's code are then omitted
  JOBS          the number of tests that run at once (3 per processor)
  RUN_SECONDS   the time after which a run counts as a hang (1800)

The exit status is 0 if all runs pass, 1 if any fails, 64 for wrong usage and 130
after an interruption. The output of a failed run is kept in $BUILD/log/explore.
"""

import os
import random
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import NoReturn

from random_tests import Test, all_tests

BUILD = os.environ.get("BUILD") or "build"
LOGS = Path(BUILD, "log/explore")
PROGRAMS = "bk-add bk-read bk-ledger bk-bookied hub-pub hub-sub hub-relay".split()
# Up to release 0.5.0, bk-add did the work of these programs.
SPLIT_PROGRAMS = "bk-ship bk-journal bk-listen".split()
# The other test targets use smaller seeds.
SEEDS = range(1_000_000, 2_000_000_000)
# These limits per test keep a frequent failure from filling the disk.
MAX_KEPT_FOLDERS = 3
MAX_FAILURES = 50
# glibc fills new and freed memory with a pattern, unless it is in a thread's cache.
PERTURBATION = {"MALLOC_PERTURB_": "165",
                "GLIBC_TUNABLES": "glibc.malloc.tcache_count=0"}
FAILURE_LINE = re.compile(r"FAILED|not ok|# to reproduce")


@dataclass
class Tally:
    test: Test
    passed: int = 0
    failed: int = 0
    seconds: float = 0


class Run:
    """One seed of a test, with its own session and temporary folder."""

    def __init__(self, tally: Tally, settings: dict[str, str]):
        test, seed = tally.test, random.choice(SEEDS)
        command = test.command(seed)
        self.tally = tally
        self.repeat = shlex.join(["env", *map("=".join, settings.items()), *command])
        self.log = LOGS / f"{test.name.replace('/', '-')}-{seed}.log"
        self.folder = tempfile.mkdtemp(prefix="bk-explore.",
                                       dir="/dev/shm" if test.is_in_memory else None)
        self.began = time.monotonic()
        with open(self.log, "wb") as log:
            # env reports a missing program like any other failure.
            self.child = subprocess.Popen(
                ["env", *command], env={**os.environ, **settings, "TMPDIR": self.folder},
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

    def seconds(self) -> float:
        return time.monotonic() - self.began

    def has_exited(self) -> bool:
        """The child stays a zombie, so that its process group id is not reused."""
        flags = os.WEXITED | os.WNOHANG | os.WNOWAIT
        return os.waitid(os.P_PID, self.child.pid, flags) is not None

    def end_processes(self) -> int:
        with suppress(ProcessLookupError):
            os.killpg(self.child.pid, signal.SIGKILL)
        subprocess.run(["t/lib/shell/reap", self.folder], start_new_session=True)
        self.tally.seconds += self.seconds()
        return self.child.wait()

    def remove_files(self) -> None:
        shutil.rmtree(self.folder, ignore_errors=True)
        self.log.unlink()

    def finish(self) -> None:
        """Count and report a run that has exited or that hangs."""
        hangs = not self.has_exited()
        status = self.end_processes()
        if status == 0:
            self.tally.passed += 1
            self.remove_files()
            return
        self.tally.failed += 1
        reason = (f"no result after {self.seconds():.0f} s" if hangs
                  else f"signal {-status}" if status < 0 else f"exit status {status}")
        lines = self.log.read_text(errors="replace").splitlines()
        excerpt = list(filter(FAILURE_LINE.match, lines))[:6] or lines[-6:]
        details = [*(line[:300] for line in excerpt), f"output: {self.log}"]
        if self.tally.failed <= MAX_KEPT_FOLDERS and os.listdir(self.folder):
            details.append(f"files:  {self.folder}")
        else:
            shutil.rmtree(self.folder, ignore_errors=True)
        print(f"FAILED  {self.tally.test.name}: {reason}", *details,
              f"repeat: {self.repeat}", sep="\n    ", flush=True)
        with open(self.log, "a") as log:
            print(f"repeat: {self.repeat}", file=log)


class Search:
    def __init__(self, tests: list[Test], settings: dict[str, str]):
        self.tallies = [Tally(test) for test in tests]
        self.settings = settings
        self.runs: list[Run] = []
        self.is_interrupted = False

    def time_used(self, tallies: Iterable[Tally]) -> float:
        """A run in progress is assumed to need as long again as it has taken."""
        return sum(tally.seconds + sum(2 * run.seconds() + 1 for run in self.runs
                                       if run.tally is tally) for tally in tallies)

    def next_test(self) -> Tally | None:
        """Select the family that has had the least time, and then likewise its test."""
        def usage(tally: Tally) -> tuple[float, float]:
            family = (t for t in self.tallies if t.test.family == tally.test.family)
            return round(self.time_used(family), 2), self.time_used([tally])

        eligible = [tally for tally in self.tallies if tally.failed < MAX_FAILURES]
        unstarted = [tally for tally in eligible if self.time_used([tally]) == 0]
        return min(unstarted or eligible, key=usage) if eligible else None

    def interrupt(self, *_: object) -> None:
        self.is_interrupted = True

    def run(self, seconds: float, jobs: int, run_seconds: float) -> None:
        deadline = time.monotonic() + seconds
        try:
            while not self.is_interrupted:
                while len(self.runs) < jobs and (tally := self.next_test()):
                    if time.monotonic() > deadline and self.time_used(self.tallies):
                        break
                    self.runs.append(Run(tally, self.settings))
                if not self.runs:
                    break
                time.sleep(0.02)
                for run in list(self.runs):
                    if run.has_exited() or run.seconds() > run_seconds:
                        self.runs.remove(run)
                        run.finish()
        finally:
            for run in self.runs:
                run.end_processes()
                run.remove_files()

    def print_counts(self) -> None:
        print(f"{'test':20} {'runs':>7} {'failed':>7} {'seconds':>8}")
        for t in self.tallies:
            note = "  stopped early after so many failures" * (t.failed >= MAX_FAILURES)
            print(f"{t.test.name:20} {t.passed + t.failed:7} {t.failed:7} "
                  f"{t.seconds:8.0f}{note}")
        print(f"{sum(t.passed for t in self.tallies)} passed, "
              f"{sum(t.failed for t in self.tallies)} failed"
              + ", interrupted" * self.is_interrupted)


def refuse(message: str) -> NoReturn:
    print(f"explore: {message}", file=sys.stderr)
    sys.exit(os.EX_USAGE)


def positive_number(name: str, text: str, allow_fraction: bool = True) -> float:
    pattern = r"[0-9]*\.?[0-9]+" if allow_fraction else "[0-9]+"
    if not re.fullmatch(pattern, text) or float(text) == 0:
        refuse(f"{name} must be a {'' if allow_fraction else 'whole '}number above 0, "
               f"such as 10, but it is '{text}'")
    return float(text)


def read_settings() -> dict[str, str]:
    """Return the variables that a run needs, also when it is repeated."""
    settings = {name: os.environ.get(name) or value
                for name, value in PERTURBATION.items()}
    if BUILD != "build":
        settings["BUILD"] = BUILD
    if programs := os.environ.get("PROGRAMS_DIR"):
        # The script "run" has left the caller's folder.
        folder = Path(os.environ.get("OLDPWD", ""), programs).resolve()
        is_split = any((folder / name).exists() for name in SPLIT_PROGRAMS)
        for name in PROGRAMS + SPLIT_PROGRAMS * is_split:
            if not os.access(folder / name, os.X_OK):
                refuse(f"PROGRAMS_DIR: {folder} has no program {name}")
        settings["PROGRAMS_DIR"] = str(folder)
    return settings


def select_tests(names: list[str], has_other_programs: bool) -> list[Test]:
    tests = [test for test in all_tests(BUILD)
             if not (has_other_programs and test.is_linked)]
    for name in names:
        if not any(name in (test.name, test.family) for test in tests):
            refuse(f"no such test{' with PROGRAMS_DIR' * has_other_programs}: {name}; "
                   f"the tests are {', '.join(test.name for test in tests)}")
    return [test for test in tests if not names or {test.name, test.family} & set(names)]


def main(arguments: list[str]) -> int:
    if arguments[:1] in (["-h"], ["--help"]):
        print(__doc__, end="")
        return 0
    only_lists = arguments[:1] == ["-l"]
    minutes, *names = arguments[only_lists:] or [""]
    seconds = 60 * positive_number("MINUTES", minutes)
    jobs = os.environ.get("JOBS") or str(3 * len(os.sched_getaffinity(0)))
    limits = (int(positive_number("JOBS", jobs, allow_fraction=False)),
              positive_number("RUN_SECONDS", os.environ.get("RUN_SECONDS") or "1800"))
    settings = read_settings()
    tests = select_tests(names, "PROGRAMS_DIR" in settings)
    if only_lists:
        print(*(test.name for test in tests), sep="\n")
        return 0

    LOGS.mkdir(parents=True, exist_ok=True)
    search = Search(tests, settings)
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, search.interrupt)
    # Under nohup, the search continues. Unlike SIG_IGN, a handler is not inherited.
    has_nohup = signal.getsignal(signal.SIGHUP) == signal.SIG_IGN
    signal.signal(signal.SIGHUP, (lambda *_: None) if has_nohup else search.interrupt)
    print(f"Starting runs of {len(tests)} test(s) for {minutes} minute(s), with the "
          f"programs in {settings.get('PROGRAMS_DIR', f'{BUILD}/bin')}", flush=True)
    search.run(seconds, *limits)
    search.print_counts()
    return 130 if search.is_interrupted else int(any(t.failed for t in search.tallies))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
