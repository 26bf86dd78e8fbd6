"""Retention limits, and the lines that they oblige a log to keep.

The rules come from bk-ledger-retention(1). They use only what the test has sent
and when, by its own monotonic clock, and neither the product's metadata nor any wall
clock.
"""

import bisect
import random
import time
from dataclasses import dataclass

DAY = 86400
SHORT_TIME = 12  # A time limit that lines exceed during a run.


@dataclass(frozen=True)
class Limits:
    seconds: int = 0
    size: int = 0

    @staticmethod
    def choose(rng: random.Random) -> "Limits":
        return Limits(rng.choice([0, SHORT_TIME, SHORT_TIME, 7 * DAY, 30 * DAY]),
                      rng.choice([0, 0, 8000]))

    def options(self) -> list[str]:
        return ["--keep-time", f"{self.seconds}s", "--keep-size", f"{self.size}B"]

    def __str__(self) -> str:
        return " and ".join([f"{self.seconds} s"] * (self.seconds > 0)
                            + [f"{self.size} bytes"] * (self.size > 0)) or "everything"


class History:
    """The time and the size of each line that was sent to a log."""

    def __init__(self, limits: Limits):
        self.limits = limits
        self.sent_at: list[float] = []
        self.ends: list[int] = []  # the total size up to and including each line

    def add(self, line: str) -> None:
        """Call this before sending the line, so that its age is not underestimated."""
        self.ends.append(len(line) + (self.ends[-1] if self.ends else 0))
        self.sent_at.append(time.monotonic())

    def age(self, number: int) -> float:
        return time.monotonic() - self.sent_at[number]

    def first_required(self) -> int:
        """Return the number of the oldest line that no limit may have deleted yet."""
        first = 0
        if self.limits.seconds:
            first = bisect.bisect(self.sent_at, time.monotonic() - self.limits.seconds)
        if self.limits.size and self.ends:
            first = max(first, bisect.bisect(self.ends, self.ends[-1] - self.limits.size))
        return first
