"""The programs that write and rotate a log file in the folder "logs".

The seed selects their options in cycles, so that a few consecutive seeds use every
option. Each method returns when the files have reached their final names. The
rotators have a false clock, which advances by a day with each rotation.
"""

import gzip
import os
import shlex
import shutil
import signal
from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from datetime import datetime, timedelta
from pathlib import Path

from process import Process, output_of, step, wait_until


LOGS = Path("logs").absolute()
MANY = 99


def cycle[T](seed: int, choices: Sequence[T]) -> T:
    return choices[seed % len(choices)]


def satisfies(path: Path, test: Callable[[bytes], bool]) -> bool:
    """A rotator may rename the file at any moment."""
    try:
        return test(path.read_bytes())
    except FileNotFoundError:
        return False


class Rotator(ABC):
    # The file that the application writes to.
    path = LOGS / "app.log"
    # The folder of the rotated files, if it is not that of the current file.
    elsewhere: str | None = None
    # A rotation moves the file away, so an old process can still write to it.
    renames = True
    # A rotation may empty a file, so that even an open descriptor cannot read its lines.
    truncates = False
    # After a rotation, the lines go to an empty file.
    starts_new_file = True
    # The same holds after a power cut.
    starts_new_file_after_crash = False
    # The rotator takes a rotated name with any suffix for its own, and renames that file.
    claims_longer_names = False
    # The rotator deletes an empty file, and leaves its number unused.
    skips_number = False
    # The pattern that bk-ship must get, if the files need one.
    pattern_of_files: str | None = None

    def __init__(self) -> None:
        # The next dates cross into a new year, so day-first names sort wrongly.
        self.date = datetime(2030, 12, 29, 12)
        self.advance_clock()

    @abstractmethod
    def write(self, data: bytes) -> None:
        pass

    @abstractmethod
    def rotate(self) -> None:
        pass

    def current(self) -> Path:
        """Return the file that gets the next line."""
        return self.path

    def cut_power(self, size: int) -> None:
        os.truncate(self.current(), size)

    def advance_clock(self) -> None:
        self.date += timedelta(days=1)
        Path("clock.new").write_text(f"{self.date}\n")
        os.rename("clock.new", "clock")

    def with_clock(self, *command: str) -> list[str]:
        return ["env", f"LD_PRELOAD={os.environ['CLOCK_PRELOAD']}", "TZ=UTC",
                f"FAKETIME_TIMESTAMP_FILE={Path('clock').absolute()}",
                "FAKETIME_NO_CACHE=1", "NO_FAKE_STAT=1", "FAKE_UTIME=0", *command]


class Logrotate(Rotator):
    def __init__(self, seed: int, keep: int):
        super().__init__()
        method = cycle(seed, ["create", "copytruncate", "nocreate", "renamecopy", "copy"])
        naming: list[str] = cycle(seed, [
            [], ["dateext"], ["extension .log"], ["dateext", "dateformat -%d-%m-%Y"],
            ["start 0", "addextension .log"], ["start 8"],
            ["dateext", "dateformat .%s", "extension .log"]])
        zstd = [f"compresscmd {shutil.which('zstd')}", "compressext .zst",
                "compressoptions -q"]
        compression: list[str] = cycle(seed, [
            [], ["compress"], ["compress", "delaycompress", *zstd], [],
            ["compress", *zstd], ["compress", "delaycompress"]])
        if "dateformat -%d-%m-%Y" in naming:
            # logrotate would delete files from the middle, which nobody can notice.
            keep = MANY
        options = [method, f"rotate {keep}", *naming, *compression]
        if seed % 11 in (3, 6):
            options += ["olddir old", "createolddir"]
            self.elsewhere = f"{LOGS}/old"
        step(f"logrotate with: {', '.join(options)}")
        config = Path("logrotate.conf")
        config.write_text("\n".join([f'"{self.path}" {{', "missingok", *options, "}\n"]))
        config.chmod(0o644)
        self.renames = method in ("create", "nocreate")
        self.truncates = method == "copytruncate"
        self.starts_new_file = method != "copy"

    def write(self, data: bytes) -> None:
        with open(self.path, "ab") as file:
            file.write(data)

    def rotate(self) -> None:
        self.advance_clock()
        output_of(*self.with_clock("logrotate", "-f", "-s", "state", "logrotate.conf"))


class Counter(Rotator):
    """A logger that continues in app.log.1, app.log.2 and so on, as winston does.

    It never renames a file. It may compress the full files, and delete the oldest.
    """

    pattern_of_files = "app.log*"

    def __init__(self, seed: int, keep: int):
        super().__init__()
        self.compresses = seed % 2 == 0
        self.keep = keep
        self.files = [self.path]
        self.number = 0
        step(f"a counting logger with: keep={keep} compresses={self.compresses}")

    def current(self) -> Path:
        return self.files[-1]

    def write(self, data: bytes) -> None:
        with open(self.current(), "ab") as file:
            file.write(data)

    def rotate(self) -> None:
        full = self.current()
        if full.stat().st_size == 0:
            return
        self.number += 1
        self.files.append(Path(f"{self.path}.{self.number}"))
        self.current().touch()
        if self.compresses:
            self.files[-2] = Path(f"{full}.gz")
            self.files[-2].write_bytes(gzip.compress(full.read_bytes()))
            full.unlink()
        while len(self.files) > self.keep + 1:
            self.files.pop(0).unlink()


class PipedRotator(Rotator):
    """A rotator that reads the lines from its standard input."""

    def start(self, *command: str) -> None:
        self.process = Process("rotator", *command)

    def send(self, data: bytes) -> None:
        assert self.process.child.stdin is not None
        self.process.child.stdin.write(data)

    def write(self, data: bytes) -> None:
        self.send(data)
        wait_until(lambda: satisfies(self.path, lambda text: text.endswith(data)),
                   "the rotator to write the lines")


class Svlogd(PipedRotator):
    path = LOGS / "current"
    starts_new_file_after_crash = True

    def __init__(self, seed: int, keep: int):
        super().__init__()
        config = ["s0", f"n{keep}", *(["!gzip"] if seed % 2 else [])]
        step(f"svlogd with: {', '.join(config)}")
        (LOGS / "config").write_text("\n".join(config) + "\n")
        self.start("svlogd", str(LOGS))

    def rotate(self) -> None:
        if self.path.exists() and self.path.stat().st_size > 0:
            before = set(LOGS.glob("@*"))
            # svlogd overlooks a signal that arrives while it is busy.
            wait_until(self.is_idle, "svlogd to wait for input")
            self.process.child.send_signal(signal.SIGALRM)
            wait_until(lambda: [path.suffix for path in LOGS.glob("@*")
                                if path not in before] == [".s"], "svlogd to rotate")
            self.await_new_file()

    def cut_power(self, size: int) -> None:
        """After a crash, svlogd renames the file to @TIME.u."""
        self.process.stop(signal.SIGKILL)
        super().cut_power(size)
        self.start("svlogd", str(LOGS))
        self.await_new_file()

    def is_idle(self) -> bool:
        return "(sleeping)" in Path(f"/proc/{self.process.child.pid}/status").read_text()

    def await_new_file(self) -> None:
        """svlogd deletes old files last, and then sleeps until it has input."""
        wait_until(lambda: satisfies(self.path, lambda text: not text)
                   and self.is_idle(), "svlogd to start a new file")


class Rotatelogs(PipedRotator):
    """rotatelogs starts a new file with the first line of a new day."""

    def __init__(self, seed: int, keep: int):
        super().__init__()
        names = cycle(seed, [
            [f"{LOGS}/app.log.%Y-%m-%d"], ["-n", str(keep + 1), f"{LOGS}/app"],
            [f"{LOGS}/app"], [f"{LOGS}/app-%d%b%Y.log"]])
        self.truncates = "-n" in names
        command = ["rotatelogs", "-L", str(self.path), *names, "86400"]
        step(shlex.join(command))
        self.start(*self.with_clock(*command))

    def rotate(self) -> None:
        self.advance_clock()


class Log4j(PipedRotator):
    """Drives t/interop/java/shipping/Application.java."""

    def __init__(self, seed: int, keep: int):
        super().__init__()
        self.pattern, index = cycle(seed, [
            ("app-%i.log", "max"), ("app.log.%i", "min"),
            ("app-%d{MM-dd-yyyy}-%i.log", "max"), ("app.%i.log", "nomax"),
            ("app.log.%d{yyyy-MM-dd}", "max")])
        self.pattern += cycle(seed, ["", ".gz"])
        self.claims_longer_names = "%i" in self.pattern and self.pattern.endswith(".gz")
        self.skips_number = index == "min"
        step(f"Log4j 2 with: filePattern={self.pattern} fileIndex={index} max={keep}")
        self.start("java", "-Xmx64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                   "shipping.Application", str(self.path), f"{LOGS}/{self.pattern}",
                   index, str(keep))
        self.requests = 0

    def request(self, name: str) -> None:
        self.send(f"!{name}\n".encode())
        self.requests += 1
        wait_until(lambda: Path("rotator.out").read_text().count("!\n") == self.requests,
                   f"Log4j to complete '{name}'")

    def write(self, data: bytes) -> None:
        self.send(data)
        self.request("finish")

    def rotate(self) -> None:
        self.request("next day" if "%d" in self.pattern else "roll over")


ROTATORS: dict[str, Callable[[int, int], Rotator]] = {
    "logrotate": Logrotate, "svlogd": Svlogd, "rotatelogs": Rotatelogs, "log4j": Log4j,
    "counter": Counter}
