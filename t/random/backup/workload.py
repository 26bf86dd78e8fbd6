"""The clients of the cluster that is backed up, and what a backup owes to them."""

import random
import time
from collections.abc import Callable
from dataclasses import dataclass

from process import Failure, Process, check_survivors, output_of, wait_until
from retention import DAY, Limits
from streams import AbandonedLog, DelayedTopic, Log, Queue, ShippedLog, Stream, Topic

TURN_SECONDS = 0.05
JOBS = ("hub-sub", "-s", "workers", "jobs")
# These keep most shards in use, so that a queue's snapshot has to wait to be copied.
IDLE_TOPICS = [f"idle{number}" for number in range(50)]


@dataclass
class Contents:
    """What a backup must contain."""

    lines: dict[Stream, range]
    unfinished_jobs: list[str]

    def release_expired(self) -> None:
        """Call this when the backup ends, to excuse what expired or was consumed."""
        self.lines = {stream: range(stream.first_required(), lines.stop)
                      for stream, lines in self.lines.items()}

    def verify(self) -> None:
        for stream, lines in self.lines.items():
            stream.verify(lines)
        output_of("hub-sub", "-s", "idle", "--attach", "-c", "0", *IDLE_TOPICS)
        output_of(*JOBS, "--run-now", "all")
        ran = output_of(*JOBS, "--shared", "--drain").split()
        if sorted(ran) != sorted(self.unfinished_jobs):
            raise Failure(f"the jobs {ran} ran instead of {self.unfinished_jobs}")


class KeyedTopic:
    """Its jobs must keep their keys, and no two of them may ever have the same key."""

    def __init__(self) -> None:
        self.keys: dict[str, str] = {}  # by body
        output_of("hub-sub", "-s", "reader", "-c", "0", "keyed")

    def add_job(self) -> None:
        output_of("hub-pub", "--wait", "-m", str(len(self.keys)), "keyed")
        found = output_of("hub-sub", "-s", "reader", "--wait", "--peek", "-o", "%s %K\\n",
                          "keyed")
        for body, key in map(str.split, found.splitlines()):
            if self.keys.setdefault(body, key) != key:
                raise Failure(f"the job key {self.keys[body]} has changed to {key}")
        if len(set(self.keys.values())) != len(self.keys):
            raise Failure(f"two jobs have the same key: {self.keys}")


class Workload:
    """The clients get input only while the test waits in run_until() or run_for()."""

    def __init__(self, rng: random.Random):
        self.abandoned = AbandonedLog("abandoned")
        self.streams: list[Stream] = [
            self.abandoned,
            Log("rolling", "--roll-size", "4k", rng.choice(["-W2", "-W3"]), "-E3", "-A2"),
            Log("expiring", "--roll-size", "4k", limits=Limits(7 * DAY, 30000)),
            Log("encrypted", is_encrypted=True),
            ShippedLog("shipped", *rng.choice(["", "--roll-size 8k"]).split()),
            *(Topic(f"topic{number}") for number in rng.sample(range(100), 2)),
            DelayedTopic("soon", is_due_soon=True),
            DelayedTopic("tomorrow", is_due_soon=False),
            *(Queue(f"busy{number}", backlog=0) for number in rng.sample(range(100), 2)),
            Queue("lagging", backlog=400)]
        self.next_turn = 0.0
        self.unfinished_jobs: list[str] = []
        output_of("hub-sub", "-s", "idle", "-c", "0", *IDLE_TOPICS)
        output_of(*JOBS, "--shared", "-c", "0")
        # Every try fails, so the unfinished jobs wait for a retry.
        Process("worker", *JOBS, "--shared", "--wait", "--retry-delay", "1h,1h", "--",
                "false")

    def add_jobs(self, rng: random.Random) -> None:
        """Finish one of three new jobs, so that the subscription gets holes."""
        finished = rng.randrange(3)
        for number in range(3):
            job = rng.randbytes(4).hex()
            job_id = output_of("hub-pub", "--wait", "-o", "%i", "-m", job, "jobs")
            if number == finished:
                output_of(*JOBS, "--skip", job_id)
            else:
                self.unfinished_jobs.append(job)

    def acknowledged(self) -> Contents:
        return Contents({s: range(s.count_settled()) for s in self.streams},
                        self.unfinished_jobs.copy())

    def run_until(self, condition: Callable[[], object], what: str) -> None:
        def poll() -> object:
            if time.monotonic() >= self.next_turn:
                check_survivors()
                for stream in self.streams:
                    stream.take_turn()
                self.next_turn = time.monotonic() + TURN_SECONDS
            return condition()
        wait_until(poll, what, 0.002)

    def run_for(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        self.run_until(lambda: time.monotonic() >= end, "the time to pass")

    def advance(self, count: int) -> None:
        """Run until every writer has stored this many new lines."""
        if not self.abandoned.process.is_running():
            self.abandoned.start()
        goals = {stream: len(stream.record.sent) + count for stream in self.streams}
        self.run_until(lambda: all(s.settled >= goal for s, goal in goals.items()),
                       "the writers")
