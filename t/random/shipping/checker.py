"""Compares the stored lines with the written ones, and judges the warnings.

The checker knows nothing about how bk-ship finds files. Every line but the header is
unique, so the content of the disk shows which lines must be stored.
A line may be missing only if the scenario has destroyed it, and each gap in the log
needs its own warning, which names the application's file and that kind of loss.
"""

import gzip
import re
import subprocess
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from itertools import takewhile
from pathlib import Path

from process import Failure

# A warning reports a loss as a fact if it has these words, unless it says "may".
CERTAIN_LOSS = re.compile(r"^(?!.*\bmay\b).*\b(missing|lost|not stored)\b")


@dataclass
class Gap:
    """Consecutive lines that were destroyed before bk-ship had stored them."""

    lines: list[bytes]
    # The gap includes lines of a file of which other lines are stored.
    has_partial_file: bool = False
    whole_files: int = 0

    def is_named_by(self, text: str) -> bool:
        """`text` is a warning without the name of the file."""
        if not re.match("lines (may be|are) missing from the log", text):
            return False
        if count := re.search(r"files were deleted before they were read: (\d+)", text):
            return not self.has_partial_file and self.whole_files <= int(count[1])
        if re.search("the last known rotated file is deleted|svlogd may have deleted"
                     "|was empty when it was last seen|only a header identifies", text):
            return not self.has_partial_file
        return re.search("cannot resume at byte|while the log was unavailable",
                         text) is not None


def are_named(gaps: list[Gap], texts: list[str]) -> bool:
    """Return whether each gap can be paired with a different warning."""
    return not gaps or any(
        gaps[0].is_named_by(text) and are_named(gaps[1:], texts[:i] + texts[i + 1:])
        for i, text in enumerate(texts))


def content_of(path: Path) -> bytes:
    data = path.read_bytes()
    if data.startswith(b"\x1f\x8b"):
        return gzip.decompress(data)
    if data.startswith(b"\x28\xb5\x2f\xfd"):
        return subprocess.run(["zstd", "-d"], input=data, capture_output=True,
                              check=True).stdout
    return data


def lines_in(paths: Iterable[Path]) -> set[bytes]:
    return {line for path in paths if path.is_file()
            for line in content_of(path).splitlines()}


def describe(lines: list[bytes]) -> str:
    return f"{len(lines)} line(s), from {lines[0][:30]!r} to {lines[-1][:30]!r}"


@dataclass
class File:
    """The lines of one file in the order of writing, including any that were cut off."""

    lines: list[bytes] = field(default_factory=list)
    has_header: bool = False
    # The file was empty. Its number is unused, as if a file with lines had been deleted.
    leaves_gap: bool = False


class Checker:
    def __init__(self, path: Path, header: list[bytes]):
        self.path = path
        self.header = header
        self.files = [File()]
        # These lines can vanish without a trace: late writes, and tails that were cut.
        self.untraceable: set[bytes] = set()
        self.late: set[bytes] = set()
        self.power_was_cut = False
        # Each line that a power cut left alone in its file, with the lines that were cut.
        self.sole_survivors: list[tuple[bytes, list[bytes]]] = []
        # The state at the previous check.
        self.stored: list[bytes] = []
        self.newest: bytes | None = None
        self.active: set[bytes] = set()
        self.lost: set[bytes] = set()
        self.has_shown_rotated_file = False
        self.had_doubt = False
        self.had_loss = False

    def written(self) -> list[bytes]:
        return [line for file in self.files for line in file.lines]

    def record_late_write(self, lines: list[bytes]) -> None:
        self.untraceable.update(lines)
        self.late.update(lines)

    def record_power_cut(self, cut: list[bytes], last_kept: bytes) -> None:
        self.untraceable.update(cut)
        self.power_was_cut = True
        if not self.header and last_kept == self.files[-1].lines[0]:
            self.sole_survivors.append((last_kept, cut))
        if self.newest in cut:
            self.newest = last_kept

    def scan_disk(self, open_file: File | None = None) -> None:
        """Determine what the next check requires. The files must be at rest.

        bk-ship has had `open_file` open since the last check, so it can read that file
        even after its deletion.
        """
        self.on_disk = lines_in(self.path.parent.rglob("*"))
        # The last file that bk-ship knows is gone, so it cannot tell what it missed.
        self.has_doubt = self.newest is not None and self.newest not in self.on_disk
        self.required = self.on_disk.intersection(self.written()) - self.lost
        if self.has_doubt and not self.has_shown_rotated_file:
            # Only a name such as app.log.1 now distinguishes a rotated file from the
            # files of other programs.
            self.required &= lines_in(self.path.parent.rglob(f"{self.path.name}*"))
        # svlogd keeps the file of a crash, @TIME.u, even when it deletes newer ones.
        self.has_doubt |= self.newest in lines_in(self.path.parent.glob("@*.u"))
        self.has_doubt |= not self.active <= self.on_disk
        later = takewhile(lambda file: self.newest not in file.lines, self.files[::-1])
        self.has_doubt |= any(file.leaves_gap for file in later)
        if open_file is not None:
            self.required |= set(open_file.lines) - self.untraceable - self.lost

    def active_late_lines(self) -> set[bytes]:
        """Return the late lines at the path, if no other file was written after them.

        A logger that counts upwards then still seems to use its first file, so nothing
        proves that this file had no further lines when it was deleted.
        """
        times = {path: path.lstat().st_mtime_ns
                 for path in self.path.parent.glob(f"{self.path.name}*")}
        is_last = self.path in times and times[self.path] == max(times.values())
        return self.late & lines_in([self.path]) if is_last else set()

    def problem(self, stored: list[bytes], warnings: list[str]) -> str | None:
        """Raise Failure for a wrong result. Describe an incomplete one."""
        if stored[:len(self.stored)] != self.stored:
            raise Failure("the log no longer begins with the lines of the last check")
        counts = Counter(stored)
        known = set(self.written() + self.header)
        if foreign := [line for line in stored if line not in known]:
            raise Failure(f"stored, but not written to this file: {describe(foreign)}")
        banners = self.possible_banners(stored)
        if repeated := [line for line in self.written()
                        if counts[line] > 1 + banners.count(line)]:
            raise Failure(f"stored more than once: {describe(repeated)}")
        self.check_order(stored)
        with_header = [file for file in self.files if file.has_header]
        if any(counts[line] > len(with_header) for line in self.header):
            raise Failure("the header was stored more often than it was written")

        absent = [line for line in self.written() if line not in counts]
        if missing := [line for line in absent if line in self.required]:
            return f"readable, but not stored: {describe(missing)}"
        begun = sum(any(line in counts for line in file.lines) for file in with_header)
        if any(counts[line] < begun for line in self.header):
            return f"{begun} files were stored, but not all of their headers"
        start = f"bk-ship: {self.path}: "
        texts = [text.removeprefix(start) for text in warnings if text.startswith(start)]
        repeats = sum(max(0, counts[line] - max(1, self.stored.count(line)))
                      for line in set(banners))
        if repeats > sum("repeated" in text for text in texts):
            return f"repeated without a warning: {describe(banners)}"
        if not are_named(gaps := self.new_gaps(set(stored)), texts):
            return ("lost without a warning that names the loss: "
                    + "; ".join(describe(gap.lines) for gap in gaps))
        return None

    def possible_banners(self, stored: list[bytes]) -> list[bytes]:
        """Return the lines that may be stored again after a power cut.

        A program that empties its file and prints the same first line leaves the same
        file, and skipping that line would lose it. The line is not such a banner if a
        removed line in the log has a time or counter at the same place.
        """
        def prefix(line: bytes) -> bytes:
            return re.split(rb"\d", line, maxsplit=1)[0]

        return [line for line, cut in self.sole_survivors
                if (removed := set(cut).intersection(stored))
                and prefix(line) not in map(prefix, removed)]

    def new_gaps(self, stored: set[bytes]) -> list[Gap]:
        gaps = [Gap([])]
        for file in self.files:
            lines = [line for line in file.lines
                     if line not in self.lost and line not in self.untraceable]
            is_partial = not stored.isdisjoint(file.lines)
            for line in lines:
                if line not in stored:
                    gaps[-1].lines.append(line)
                    gaps[-1].has_partial_file |= is_partial
                elif gaps[-1].lines:
                    gaps.append(Gap([]))
            gaps[-1].whole_files += bool(lines) and not is_partial
        return [gap for gap in gaps if gap.lines]

    def check_order(self, stored: list[bytes]) -> None:
        index = {line: i for i, line in reversed(list(enumerate(stored)))}
        for file in self.files:
            lines = [line for line in file.lines if line in index]
            for first, second in zip(lines, lines[1:]):
                if index[first] > index[second]:
                    raise Failure(f"stored in the wrong order: {second!r}, {first!r}")

    def accept(self, stored: list[bytes], warnings: list[str], has_failed: bool) -> None:
        """Check that each warning had a cause, and begin the next period.

        A running bk-ship may print its warning just after a check, so a cause also
        counts for the following period. It may keep a deleted file open for longer, so
        a lost late write can be reported at any time.
        """
        lost = set(self.written()).difference(stored)
        has_loss = bool(lost - self.lost)
        has_doubt = self.has_doubt or self.power_was_cut
        for warning in warnings:
            if not (has_doubt or self.had_doubt or lost & self.late):
                raise Failure(f"a warning without a cause: {warning}")
            if CERTAIN_LOSS.match(warning) and not (has_loss or self.had_loss):
                raise Failure(f"a report of a loss that did not happen: {warning}")
        if has_failed and not (warnings and (self.has_doubt or has_loss
                                             or lost & self.late)):
            raise Failure("bk-ship exited 1, although no line can be missing")
        self.had_doubt, self.had_loss, self.lost = has_doubt, has_loss, lost
        self.power_was_cut = False
        self.stored = stored
        self.active = self.active_late_lines()
        present = [line for line in self.written()
                   if line in self.required and line in self.on_disk]
        self.newest = present[-1] if present else self.newest
        self.has_shown_rotated_file |= not set(present) <= set(self.files[-1].lines)
