"""Runs commands and background processes, and prints the steps of the test."""

import os
import re
import select
import shlex
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import suppress

# The limit for any command or wait, in seconds. Only a hang should reach it.
TIMEOUT = 180

CRASHES = {signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV}

began = time.monotonic()


class Failure(Exception):
    """The product did not behave as required."""


# The failures after which the run continues, so that they hide no worse one.
postponed: list[Failure] = []


def postpone(failure: Failure) -> None:
    step(f"this will fail the run: {failure}")
    postponed.append(failure)


def step(text: str) -> None:
    print(f"{time.monotonic() - began:6.1f}  {text}", flush=True)


def wait_until(condition: Callable[[], object], what: str, pause: float = 0.05) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        check_crashes()
        if time.monotonic() > deadline:
            raise Failure(f"timed out waiting for {what}")
        time.sleep(pause)


def let_pass(seconds: float) -> None:
    """Let a fault or a condition last for this long."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        check_survivors()
        time.sleep(0.1)


def reject_crash(name: str, status: int, log: str) -> None:
    """A shell reports the signal that ended its child as 128 plus its number."""
    number = -status if status < 0 else status - 128
    if number in CRASHES:
        raise Failure(f"{name} crashed with {signal.Signals(number).name}:\n"
                      + "\n".join(log.splitlines()[-10:]))


def attempt(*command: str) -> subprocess.CompletedProcess[str]:
    """Run a command that may fail, but not crash."""
    try:
        result = subprocess.run(command, stdin=subprocess.DEVNULL, text=True,
                                capture_output=True, timeout=TIMEOUT)
    except subprocess.TimeoutExpired as error:
        raise Failure(f"{shlex.join(command)} hangs: {error.stderr!r}") from None
    reject_crash(shlex.join(command), result.returncode, result.stderr)
    return result


def output_of(*command: str) -> str:
    """Run a command that must succeed, and return its standard output."""
    result = attempt(*command)
    if result.returncode != 0:
        raise Failure(f"{shlex.join(command)} exited {result.returncode}: "
                      f"{result.stderr}")
    return result.stdout


def has_end_in_doubt(result: subprocess.CompletedProcess[str]) -> bool:
    """Return whether bk-read failed only because a dead writer's end is in doubt."""
    return (result.returncode == os.EX_TEMPFAIL
            and result.stderr.rstrip().endswith(("so run 'bk-ledger status'",
                                                 "so run 'bk-ledger close'")))


def run_as_step(*command: str) -> subprocess.CompletedProcess[str]:
    """Run a command that may fail, and print it with its output."""
    step(f"$ {shlex.join(command)}")
    return show_result(attempt(*command))


def type_as_step(line: str) -> subprocess.CompletedProcess[str]:
    """Type a command line into a shell on a terminal, and answer yes if it asks."""
    step(f"$ {line}")
    keyboard, terminal = os.openpty()
    with open(keyboard, "r+b", buffering=0) as screen, tempfile.TemporaryFile() as out:
        shell = subprocess.Popen(["sh", "-c", line], stdin=terminal, stdout=out,
                                 stderr=terminal)
        os.close(terminal)
        shown = b""
        deadline = time.monotonic() + TIMEOUT
        with suppress(OSError):  # A read fails once the terminal is closed.
            while select.select([screen], [], [], max(deadline - time.monotonic(), 0))[0]:
                shown += screen.read(4096)
                if shown.endswith(b"[y/N] "):
                    screen.write(b"y\n")
                if time.monotonic() > deadline:
                    break
            raise Failure(f"{line} hangs: {shown!r}")
        status = shell.wait()
        out.seek(0)
        # A progress line is overwritten by whatever follows its carriage return.
        errors = re.sub(r"[^\n]*\r(?!\n)|\r|\x1b\[[0-9;]*[A-Za-z]", "", shown.decode())
        reject_crash(line, status, errors)
        return show_result(
            subprocess.CompletedProcess(line, status, out.read().decode(), errors))


def show_result(
        result: subprocess.CompletedProcess[str]) -> subprocess.CompletedProcess[str]:
    for line in (result.stdout + result.stderr).splitlines():
        if "\tok\t" not in line:
            step(f"    {line}")
    step(f"    exit status {result.returncode}")
    return result


class Process:
    """A background process that writes to the files NAME.out and NAME.log."""

    all: list["Process"] = []

    def __init__(self, name: str, *command: str, keep_fds: tuple[int, ...] = ()):
        self.name = name
        self.may_exit = False
        with open(f"{name}.out", "wb") as out, open(f"{name}.log", "ab") as log:
            self.log_start = log.tell()
            self.child = subprocess.Popen(
                command, bufsize=0, stdin=subprocess.PIPE, stdout=out, stderr=log,
                pass_fds=keep_fds)
        Process.all.append(self)

    def is_running(self) -> bool:
        return self.child.poll() is None

    def log(self) -> str:
        with open(f"{self.name}.log", "rb") as log:
            return log.read()[self.log_start:].decode(errors="replace")

    def wait(self) -> int:
        self.may_exit = True
        wait_until(lambda: not self.is_running(), f"{self.name} to exit")
        reject_crash(self.name, self.child.returncode, self.log())
        return self.child.returncode

    def stop(self, how: signal.Signals) -> None:
        self.child.send_signal(how)
        self.wait()


def start_daemon(name: str, *command: str) -> Process:
    """Start a server, and wait until it is ready."""
    reader, writer = os.pipe()
    daemon = Process(name, *command, "--ready-fd", str(writer), keep_fds=(writer,))
    os.close(writer)
    with open(reader, "rb", buffering=0) as ready:
        os.set_blocking(reader, False)
        wait_until(lambda: ready.read(1) or not daemon.is_running(), name)
    check_survivors()
    return daemon


def check_crashes() -> None:
    for process in Process.all:
        if -(process.child.poll() or 0) in CRASHES:
            reject_crash(process.name, process.child.returncode, process.log())


def check_survivors() -> None:
    """Fail if a process has crashed, or exited although the test did not end it."""
    check_crashes()
    for process in Process.all:
        if not process.may_exit and not process.is_running():
            raise Failure(f"{process.name} exited {process.child.returncode}:\n"
                          f"{process.log()}")


def exit_on_signals() -> None:
    """Let a signal end the test with SystemExit, so that it can call kill_all()."""
    for number in signal.SIGHUP, signal.SIGINT, signal.SIGTERM:
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda received, _: sys.exit(128 + received))


def kill_all() -> None:
    for process in reversed(Process.all):
        process.child.kill()
    for process in Process.all:
        process.child.wait()
