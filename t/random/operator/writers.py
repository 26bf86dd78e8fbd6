"""Writers of logs and topics, and the record of what was acknowledged to them."""

import re
import signal
import threading
from pathlib import Path
from subprocess import CompletedProcess

from costs import Costs
from hosts import Host
from process import (Failure, Process, attempt, check_survivors, has_end_in_doubt,
                     output_of, step, wait_until)
from retention import History, Limits

# Every line is unique, and can be recognized inside an entry of a hub.
LINE = re.compile(rb"<[a-z]+[0-9]+:[0-9]+>")
UNKNOWN_END = re.compile(r".*: any entries from \d+ on were given up as lost.*\n")
NOT_COMPACTED = re.compile(r"bk-ledger: bookie (\S+): (\d+) entry logs are corrupt .*\n")
CLOCK_WARNING = re.compile(r".*; if the clock is wrong, correct it\n")


def compact(damaged_logs: dict[str, int]) -> None:
    """Apply retention and compact. Only the test's own damage may make this fail.

    `damaged_logs` has the number of damaged entry logs for each bookie id. No repair
    replaces an entry that the bookie no longer needs, so some damage can remain. The
    bookie's scrub must then find it too.
    """
    result = attempt("bk-ledger", "compact")
    skipped = NOT_COMPACTED.findall(result.stderr)
    other_messages = CLOCK_WARNING.sub("", NOT_COMPACTED.sub("", result.stderr))
    if (result.returncode != (1 if skipped else 0) or (skipped and other_messages)
            or any(int(n) > damaged_logs.get(bookie, 0) for bookie, n in skipped)):
        raise Failure(f"bk-ledger compact exited {result.returncode}: {result.stderr}")
    for bookie, _ in skipped:
        if attempt("bk-ledger", "bookie", "--scrub", bookie).returncode == 0:
            output_of("bk-ledger", "compact", "--bookie", bookie)


class Writer:
    """A process that stores numbered lines and prints the acknowledged ones."""

    def __init__(self, name: str, *command: str, files: tuple[str, ...] = (),
                 host: Host | None = None, limits: Limits = Limits()):
        step(f"start {' '.join(command)} {name}" + (f" on {host.name}" if host else "")
             + f", keeping {limits}")
        self.name = name
        self.history = History(limits)
        self.process = Process(name, *(host.enter if host else []),
                               *command, name, *files)
        self.sent = 0
        self.has_unknown_end = False  # whether the operator has had to give that up
        self.feeder: threading.Thread | None = None
        self.enough = threading.Event()

    def lines(self, first: int, end: int) -> list[str]:
        return [f"<{self.name}:{number}>" for number in range(first, end)]

    def acknowledged(self) -> list[str]:
        # A killed writer may have printed only a part of its last line.
        return Path(f"{self.name}.out").read_text().split("\n")[:-1]

    def write(self, data: bytes) -> None:
        assert self.process.child.stdin is not None
        self.process.child.stdin.write(data)

    def end_input(self) -> None:
        assert self.process.child.stdin is not None
        self.process.child.stdin.close()

    def send(self, count: int) -> None:
        lines = self.lines(self.sent, self.sent + count)
        self.sent += count
        try:
            for line in lines:
                self.history.add(line)
                self.write(f"{line}\n".encode())
        except BrokenPipeError:
            self.enough.set()  # check_survivors() reports the exit.

    def store(self, count: int) -> None:
        """Send lines, and wait until they are acknowledged."""
        self.send(count)
        self.await_acknowledgements()

    def await_acknowledgements(self) -> None:
        sent = self.sent
        wait_until(lambda: len(self.acknowledged()) >= sent
                   or not self.process.is_running(), f"the lines of {self.name}")
        check_survivors()

    def keep_busy(self, pause: float = 0.03) -> None:
        """Send lines until finish(), at a rate that falls with their number.

        Each check reads all lines. At a constant rate, a slow check would therefore
        make the next one slower still.
        """
        def feed() -> None:
            while not self.enough.wait(min(pause + self.sent / 10000, 0.25)):
                self.send(3)

        self.feeder = threading.Thread(target=feed, daemon=True)
        self.feeder.start()

    def is_busy(self) -> bool:
        return self.feeder is not None and self.process.is_running()

    def kill(self) -> None:
        step(f"kill {self.name}")
        self.process.stop(signal.SIGKILL)

    def finish(self) -> None:
        """Check that the writer still stores lines, and that it then exits 0."""
        self.enough.set()
        if self.feeder is not None:
            self.feeder.join()
        self.store(5)
        self.end_input()
        if (status := self.process.wait()) != 0:
            raise Failure(f"{self.name} exited {status}:\n{self.process.log()}")

    def check_lines(self, found: list[str], count: int) -> None:
        """Check that `found` has every line below `count` that retention must keep.

        Older lines may precede those, and unacknowledged ones may follow.
        """
        numbers = {line: n for n, line in enumerate(self.lines(0, self.sent))}
        if foreign := [line for line in found if line not in numbers]:
            raise Failure(f"{self.name} has a line that was not sent: {foreign[0]}")
        read = [numbers[line] for line in found]
        if read != sorted(set(read)):
            raise Failure(f"{self.name} has repeated or reordered lines")
        required = range(self.history.first_required(), max([count, *read[-1:]]))
        if lost := sorted(set(required) - set(read)):
            raise Failure(
                f"{self.name} keeps {self.history.limits}, but has lost {len(lost)} of "
                f"its {count} acknowledged lines, from {lost[0]} to {lost[-1]}; the "
                f"newest of them is {self.history.age(lost[-1]):.1f} s old")

    def verify(self) -> None:
        """Read the lines back, without disturbing the writer."""
        raise NotImplementedError


class LogWriter(Writer):
    program: tuple[str, ...] = ("bk-add", "-T")

    def __init__(self, name: str, *options: str, files: tuple[str, ...] = (),
                 host: Host | None = None, limits: Limits = Limits()):
        self.quorums = [option for option in options if re.match("-[EWA]", option)]
        self.has_small_ledgers = "--roll-size" in options
        if limits != Limits():
            output_of("bk-ledger", "create", *limits.options(), *self.quorums, name)
        super().__init__(name, *self.program, *options, files=files, host=host,
                         limits=limits)

    def check_status(self, result: CompletedProcess[str]) -> None:
        """Allow the exit status 1 only for a gap that the reader has to report.

        Retention may delete a ledger that the reader was about to read, and the
        operator may have given up whatever followed the last known entry.
        """
        may_have_gap = self.history.first_required() > 0 or bool(
            self.has_unknown_end and UNKNOWN_END.fullmatch(result.stderr))
        if result.returncode not in (0, int(may_have_gap)):
            raise Failure(f"{' '.join(result.args)} exited {result.returncode}, and "
                          f"{self.name} keeps {self.history.limits}: {result.stderr}")

    def check(self, *command: str, may_end_early: bool = False) -> list[str]:
        """Run a command that prints the log, check its lines and return them.

        Even with `may_end_early`, the command must report that it omits the last lines.
        """
        count = len(self.acknowledged())
        result = attempt(*command)
        if may_end_early and "is unconfirmed" in result.stderr:
            count = 0
        if not (may_end_early and has_end_in_doubt(result)):
            self.check_status(result)
        self.check_lines(result.stdout.splitlines(), count)
        return result.stdout.splitlines()

    def verify(self) -> None:
        # Only a recovery confirms the last lines of a dead writer.
        is_open = self.process.child.returncode != 0
        self.check("bk-read", *["--unconfirmed"] * is_open, self.name)

    def recover(self) -> None:
        if self.process.child.returncode != 0:
            output_of("bk-ledger", "close", "--fence", self.name)
        self.check("bk-read", self.name)

    def await_expiry(self, damaged_logs: dict[str, int]) -> None:
        """Check that the limits of the finished log do delete its old lines."""
        limits = self.history.limits

        def has_expired() -> bool:
            found = self.check("bk-read", self.name)
            if not found or not limits.seconds and found[:1] != self.lines(0, 1):
                return True
            compact(damaged_logs)
            return False

        # A size limit deletes only whole ledgers, and automatic ones have 64 KiB.
        excess = self.history.ends[-1] - limits.size
        if (0 < limits.seconds < self.history.age(-1)
                or not limits.seconds and limits.size
                and excess > (8 if self.has_small_ledgers else 128) * 1024):
            wait_until(has_expired, f"the expiry of {self.name}, which keeps {limits}", 1)


class Shipper(LogWriter):
    """Follows a file, and counts the acknowledged lines in its metrics."""

    program = ("bk-ship", "-F", "--plain")

    def __init__(self, name: str, limits: Limits):
        self.file = Path(f"{name}.txt")
        self.file.touch()
        self.stored = 0
        super().__init__(name, "--metrics", f"unix:{name}.http", files=(str(self.file),),
                         limits=limits)

    def acknowledged(self) -> list[str]:
        metrics = attempt("curl", "-s", "--max-time", "60", "--unix-socket",
                          f"{self.name}.http", "http://localhost/metrics").stdout
        if match := re.search(r"^bk_shipper_stored_lines_total (\d+)$", metrics, re.M):
            self.stored = int(match[1])
        return self.lines(0, self.stored)

    def write(self, data: bytes) -> None:
        with self.file.open("ab") as file:
            file.write(data)

    def end_input(self) -> None:
        self.process.stop(signal.SIGTERM)


class Publisher(Writer):
    def __init__(self, name: str, *options: str):
        output_of("hub-sub", "-s", "audit", "-c", "0", name)
        super().__init__(name, "hub-pub", "-T", *options)

    def verify(self) -> None:
        count = len(self.acknowledged())
        messages = output_of("hub-sub", "-s", "audit", "--peek", self.name)
        # Delivery is at least once, so repeated messages are dropped.
        self.check_lines(list(dict.fromkeys(messages.splitlines())), count)


class Follower:
    """A client that prints the lines of a writer as they arrive."""

    def __init__(self, writer: Writer, *command: str):
        self.writer = writer
        self.process = Process(f"{writer.name}-follower", *command, writer.name)

    def catch_up(self) -> None:
        def lines() -> list[str]:
            check_survivors()
            text = Path(f"{self.process.name}.out").read_text()
            # Delivery is at least once, so repeated messages are dropped.
            return list(dict.fromkeys(text.split("\n")[:-1]))

        count = len(self.writer.acknowledged())
        wait_until(lambda: len(lines()) >= count, f"the lines of {self.process.name}")
        if lines()[:count] != self.writer.lines(0, count):
            raise Failure(f"{self.process.name} printed wrong lines")


def check_costs(costs: Costs, writers: list[Writer], *, faults: int, servers: int,
                other_bytes: int = 0, other_ledgers: int) -> None:
    """Each fault may make each log and each topic's shard start a ledger."""
    size = sum(writer.history.ends[-1] for writer in writers)
    logs = len(writers)
    # A log with a time limit starts a ledger after each tenth of that limit.
    timed = sum(int(10 * (h.sent_at[-1] - h.sent_at[0]) / h.limits.seconds)
                for h in (writer.history for writer in writers) if h.limits.seconds)
    costs.check(faults=faults, records=sum(writer.sent for writer in writers),
                size=size + other_bytes, owners=logs + servers,
                ledgers=logs * (2 + faults) + size // 2048 + timed + other_ledgers)


def verify_retention(writers: list[Writer]) -> None:
    """Check the logs that have limits now, before more of their lines may expire."""
    for writer in writers:
        if writer.history.limits != Limits():
            writer.verify()


def verify_finished(writers: list[Writer], damaged_logs: dict[str, int]) -> None:
    """Read everything back, and wait for expiry. All clocks must be right again."""
    for writer in writers:
        if not isinstance(writer, LogWriter):
            writer.verify()
            continue
        writer.recover()
        writer.await_expiry(damaged_logs)
