"""Takes a bk-ship command from the README, runs it, and reads all logs."""

import json
import os
import random
import re
import shlex
import signal
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from process import Failure, Process, attempt, has_end_in_doubt, step, wait_until
from time_skip import SKIP_FILE

README = Path(__file__).resolve().parents[4] / "README"
# The command follows a prompt, or the five time fields of a crontab.
COMMAND_LINE = re.compile(r"^(?:\$|(?:[*/\d]+ ){4}\*) (bk-ship .*)", re.MULTILINE)
NAME = "bk-ship"


def readme_commands() -> list[list[str]]:
    commands = [shlex.split(line.replace("\\%", "%"), comments=True)
                for line in COMMAND_LINE.findall(README.read_text())]
    if not commands or not all(words[-1].endswith("/*.log") for words in commands):
        raise Failure(f"expected commands that ship DIR/*.log in the README: {commands}")
    return commands


def read_logs() -> dict[str, list[str]]:
    """Return the lines of each log that has any."""
    result = attempt("bk-read", "-J", "--match", "*")
    if result.returncode not in (0, os.EX_NOINPUT) and not has_end_in_doubt(result):
        raise Failure(f"bk-read exited {result.returncode}: {result.stderr}")
    logs: dict[str, list[str]] = {}
    for entry in map(json.loads, result.stdout.splitlines()):
        logs.setdefault(entry["name"], []).extend(entry["payload"].splitlines())
    return logs


def io_counter(process: str, name: str) -> int:
    text = Path(f"/proc/{process}/io").read_text()
    return int(text.partition(f"{name}:")[2].split()[0])


@dataclass
class Operands:
    """What one run was asked to ship."""

    patterns: list[Path]
    files: list[Path]
    # The run is not the usual command. Its only operand is a rotated file.
    is_direct: bool = False

    def select(self, path: Path) -> bool:
        return path in self.files or any(map(path.match, map(str, self.patterns)))

    def has_empty_pattern(self) -> bool:
        return not all(any(path.parent.glob(path.name)) for path in self.patterns)


class Command:
    def __init__(self, folders: list[Path], rng: random.Random):
        self.program, *self.arguments, pattern = rng.choice(readme_commands())
        self.patterns = [folder / Path(pattern).name for folder in folders]
        self.is_quoted = rng.random() < 0.5
        self.process: Process | None = None
        self.operands = Operands([], [])
        self.runs = 0
        self.kills = 0
        # The kernel adds the counters of a finished child to those of its parent.
        self.read_before = 0
        self.bytes_read = 0  # by the last run, unless it was a follower
        self.follows = False
        self.messages: list[str] = []  # of all runs
        Path(f"{NAME}.log").touch()

    def start(self, *options: str, only: Path | None = None) -> Process:
        """Like a shell, pass an unquoted pattern unchanged if it matches nothing."""
        self.operands = Operands([], [only] if only else [], only is not None)
        words = [only] if only else []
        for pattern in [] if only else self.patterns:
            files = [] if self.is_quoted else sorted(pattern.parent.glob(pattern.name))
            self.operands.files += files
            self.operands.patterns += [] if files else [pattern]
            words += files or [pattern]
        command = [self.program, *options, *self.arguments, *map(str, words)]
        step("$ " + shlex.join(command).replace(f"{os.getcwd()}/", ""))
        self.runs += 1
        self.read_before = io_counter("self", "rchar")
        self.process = Process(NAME, "env", f"TIME_SKIP_FILE={SKIP_FILE.absolute()}",
                               f"LD_PRELOAD={os.environ['SKIP_PRELOAD']}", *command)
        self.follows = "-F" in options
        self.process.may_exit = not self.follows
        return self.process

    def is_running(self) -> bool:
        return self.process is not None and self.process.is_running()

    def wait(self) -> int:
        assert self.process is not None
        wait_until(lambda: not self.is_running(), "bk-ship to exit", 0.005)
        self.bytes_read = io_counter("self", "rchar") - self.read_before
        return self.process.wait()

    def stop(self, how: signal.Signals) -> int:
        assert self.process is not None
        step(f"send {how.name} to bk-ship")
        self.kills += how == signal.SIGKILL
        self.process.child.send_signal(how)
        return self.wait()

    def await_signal_handler(self) -> None:
        """Before bk-ship blocks or catches SIGTERM, that signal would simply kill it."""
        assert self.process is not None
        status = Path(f"/proc/{self.process.child.pid}/status")

        def handles_signal() -> bool:
            masks = re.findall(r"Sig(?:Blk|Cgt):\s+(\w+)", status.read_text())
            return any(int(mask, 16) >> (signal.SIGTERM - 1) & 1 for mask in masks)
        wait_until(lambda: not self.is_running() or handles_signal(), "bk-ship to start")

    def count_reads(self) -> int:
        """Return the number of read calls, which measures the progress of the run."""
        assert self.process is not None
        with suppress(OSError):  # The process has just ended.
            return io_counter(str(self.process.child.pid), "syscr")
        return 0

    def kill_after(self, reads: int) -> None:
        wait_until(lambda: not self.is_running() or self.count_reads() >= reads,
                   "bk-ship to read its files", 0.0005)
        self.stop(signal.SIGKILL)

    def take_messages(self) -> list[str]:
        """Return what the runs have printed since the last call."""
        text = Path(f"{NAME}.log").read_text().replace(f"{os.getcwd()}/", "")
        messages = text.split("\n")[len(self.messages):-1]
        self.messages += messages
        for message in messages:
            step(f"    {message}")
        return messages
