"""The logs and topics that are written while backups run, and read after the restore."""

import random
import signal
from contextlib import suppress
from pathlib import Path

from process import Failure, Process, output_of, step, wait_until
from restored import Record
from retention import History, Limits

WINDOW = 100  # This many unacknowledged lines fit into a pipe, so sending never blocks.


def count_through_last(process: Process) -> int:
    """Return 1 plus the number of the last complete line that the process printed."""
    lines = Path(f"{process.name}.out").read_text().rsplit("\n", 2)[:-1]
    return int(lines[-1].split()[1]) + 1 if lines else 0


class Stream:
    """Numbered lines, and a writer that prints those that were acknowledged."""

    lines_per_turn = 2

    def __init__(self, name: str, *command: str, limits: Limits = Limits()):
        self.name = name
        self.command = command
        self.record = Record(name)
        self.history = History(limits)
        self.rng = random.Random(name)
        self.settled = 0
        self.start()

    def start(self) -> None:
        self.process = Process(self.name, *self.command)
        self.witness = self.process  # It prints the lines that are stored.

    def count_settled(self) -> int:
        """Return the number of lines that are acknowledged or uncertain."""
        self.settled = max(self.settled, count_through_last(self.witness))
        return self.settled

    def first_required(self) -> int:
        return self.history.first_required()

    def write(self, data: bytes) -> None:
        assert self.process.child.stdin is not None
        self.process.child.stdin.write(data)

    def send(self, count: int) -> None:
        for _ in range(count):
            line = f"{self.name} {len(self.record.sent)} {self.rng.randbytes(100).hex()}"
            self.record.sent.append(line)
            self.history.add(line)
            self.write(f"{line}\n".encode())

    def take_turn(self) -> None:
        if len(self.record.sent) - self.count_settled() < WINDOW:
            self.send(self.lines_per_turn)

    def kill(self) -> None:
        self.process.stop(signal.SIGKILL)
        self.record.uncertain.update(range(self.count_settled(), len(self.record.sent)))
        self.settled = len(self.record.sent)

    def read(self) -> list[str]:
        raise NotImplementedError

    def verify(self, required: range) -> None:
        found = self.read()
        step(f"{self.name} has {len(found)} lines, and needs {len(required)}")
        self.record.check(found, required)

    def resume(self) -> None:
        """Check that the restored cluster stores further lines."""
        self.send(3)
        sent = self.record.sent
        wait_until(lambda: self.count_settled() == len(sent)
                   or not self.process.is_running(), f"the new lines of {self.name}")
        self.process.stop(signal.SIGTERM)
        if self.read()[-3:] != sent[-3:]:
            raise Failure(f"{self.name} lacks its new lines:\n{self.process.log()}")


class Log(Stream):
    program: tuple[str, ...] = ("bk-add", "-T")

    def __init__(self, name: str, *options: str, limits: Limits = Limits(),
                 is_encrypted: bool = False):
        self.key = ["--seal", f"{name}.key"] if is_encrypted else []
        if is_encrypted:
            output_of("bk-ledger", "keygen", f"{name}.key")
        super().__init__(name, *self.program, "--wait", "--fence", *self.key,
                         *limits.options(), name, *options, limits=limits)

    def read(self) -> list[str]:
        # This keeps retention from deleting a ledger under the reader.
        output_of("bk-ledger", "set", *Limits().options(), self.name)
        return output_of("bk-read", *self.key, self.name).splitlines()

    def resume(self) -> None:
        """The old writer cannot use the new cluster, so it is replaced."""
        if self.process.is_running():
            with suppress(BrokenPipeError):
                self.send(1)
            wait_until(lambda: "metadata store" in self.process.log(),
                       f"the writer of {self.name} to report the lost cluster")
            self.process.stop(signal.SIGKILL)
            if count_through_last(self.witness) == len(self.record.sent):
                raise Failure(f"{self.name} has acknowledged a line without a cluster")
        self.start()
        super().resume()


class AbandonedLog(Log):
    """Its writers die before they can tell the bookies of their last acknowledgement."""

    def take_turn(self) -> None:
        if self.process.is_running():
            super().take_turn()

    def abandon(self) -> None:
        self.send(1)
        wait_until(lambda: self.count_settled() == len(self.record.sent),
                   f"the last line of {self.name}", 0)
        self.kill()


class ShippedLog(Log):
    """bk-ship prints no acknowledgements, so a reader follows its log."""

    program = ("bk-ship", "-F", "--plain", "--linger", "0")

    def __init__(self, name: str, *options: str):
        self.file = Path(f"{name}.txt")
        self.file.touch()
        self.reader: Process | None = None
        super().__init__(name, *options, str(self.file))

    def start(self) -> None:
        if self.reader is not None:
            self.reader.stop(signal.SIGKILL)
        super().start()
        self.witness = self.reader = Process(f"{self.name}-reader", "bk-read", "-F",
                                             "--wait", self.name)
        self.reader.may_exit = True

    def write(self, data: bytes) -> None:
        with self.file.open("ab") as file:
            file.write(data)

    def kill(self) -> None:
        """No line becomes uncertain, because the next shipper must store the rest."""
        self.process.stop(signal.SIGKILL)

    def resume(self) -> None:
        super().resume()
        self.verify(range(len(self.record.sent)))


class Topic(Stream):
    def __init__(self, name: str, *options: str):
        output_of("hub-sub", "-s", "reader", "-c", "0", name)
        self.subscriber = ("hub-sub", "-s", "reader", name)
        super().__init__(name, "hub-pub", "--wait", "-o", "%s\\n", *options, name)

    def read(self) -> list[str]:
        return output_of(*self.subscriber, "--peek").splitlines()


class DelayedTopic(Topic):
    """Its messages are either due during the backups, or long after the test."""

    def __init__(self, name: str, is_due_soon: bool):
        self.is_due_soon = is_due_soon
        super().__init__(name, "--delay", "1s" if is_due_soon else "1d")

    def list_delayed(self) -> list[str]:
        return output_of("hub-pub", "--list", "-o", "%s\\n", self.name).splitlines()

    def read(self) -> list[str]:
        if self.is_due_soon:
            wait_until(lambda: not self.list_delayed(), f"the messages of {self.name}")
            return super().read()
        if super().read():
            raise Failure(f"{self.name} has published a message before it was due")
        return self.list_delayed()


class Queue(Topic):
    """A consumer stays `backlog` messages behind, so the hub keeps deleting ledgers."""

    lines_per_turn = 15

    def __init__(self, name: str, backlog: int):
        super().__init__(name)
        self.backlog = backlog
        self.consumed = 0
        self.consumer: Process | None = None

    def first_required(self) -> int:
        if self.consumer is not None:
            self.consumed = max(self.consumed, count_through_last(self.consumer))
        return self.consumed

    def take_turn(self) -> None:
        super().take_turn()
        if self.consumer is not None and self.consumer.is_running():
            return
        if (count := self.settled - self.first_required() - self.backlog) >= 40:
            self.consumer = Process(f"{self.name}-consumer", *self.subscriber, "--wait",
                                    "-c", str(count))
            self.consumer.may_exit = True

    def resume(self) -> None:
        """A consumer would take the lines that the check expects to find."""
        if self.consumer is not None:
            self.consumer.stop(signal.SIGKILL)
        super().resume()
