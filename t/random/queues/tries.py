"""Judges the tries and the outcomes of the jobs of mixed_workers.py.

The checker knows what the test published, which faults it caused, what the handlers
printed, and the dead letters. It is called when the subscription has no lag, so every job
has been acknowledged. A job that no fault can have touched must follow its plan exactly.

A job is "NAME PLAN PADDING", with the header "tag". PLAN lists an action for each try,
and the last one repeats. A handler prints "EVENT MS TOPIC ID TRY TAG JOB ." with the
event "started", and then acts:

    finish    prints the event "finished", and succeeds
    slow      does the same after 300 ms
    fail      fails
    postpone  requests another try after 300 ms
    reject    rejects the job
    hang      prints the event "overran" after 8 s unless it is cancelled, and succeeds;
              a blocking Python handler cannot be cancelled, so it fails instead
    crash     kills its worker
"""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

from process import Failure

SUBSCRIBER = "pool"
POSTPONE_MS = 300
TIME_LIMIT = "5s"
CLOCK_ERROR_MS = 20
# A job runs alone after two deaths, and an early death in its first delivery is ignored.
UNCOUNTED_CRASHES = 3

Message = dict[str, Any]  # the output of "hub-sub -J"


@dataclass(frozen=True, order=True)
class Event:
    ms: int
    kind: str
    worker: str  # one run of a worker
    number: int  # the number of the try


@dataclass(frozen=True)
class Disruption:
    worker: str | None = None  # None stands for a server, or for the whole machine.
    is_planned: bool = False  # A planned stop costs no try.


@dataclass
class PlannedJob:
    name: str
    topic: str
    plan: list[str]
    padding: int = 1
    due_ms: int = 0
    id: int | None = None
    events: set[Event] = field(default_factory=set)
    is_delayed: bool = False
    key_id: int = 0
    letters: set[int] = field(default_factory=set)  # their ids in the dead-letter topic
    disruptions: list[Disruption] = field(default_factory=list)

    @property
    def payload(self) -> str:
        return f"{self.name} {','.join(self.plan)} {'x' * self.padding}"

    @property
    def tag(self) -> str:
        return f"é={self.name}"

    def action(self, number: int) -> str:
        return self.plan[min(number, len(self.plan)) - 1]

    def select(self, kind: str) -> list[Event]:
        return sorted(event for event in self.events if event.kind == kind)

    def require(self, condition: object, complaint: str) -> None:
        if not condition:
            raise Failure("\n    ".join([
                f"{self.name} ({','.join(self.plan)}; id {self.id} of {self.topic}) "
                f"{complaint}", *map(str, [*sorted(self.events), *self.disruptions])]))


def check_outcome(job: PlannedJob, max_tries: int) -> None:
    starts = job.select("started")
    # In a frozen worker, a late answer can overtake the timer of the time limit.
    is_done = job.select("finished") or (job.disruptions and job.select("overran"))
    job.require(is_done or job.letters,
                "was acknowledged, but is neither finished nor a dead letter")
    job.require(all(start.ms >= job.due_ms - CLOCK_ERROR_MS for start in starts),
                "started before it was due")
    actions = [job.action(start.number) for start in starts]
    if job.letters and "reject" not in actions:
        tries = (sum(action in ("fail", "postpone", "hang") for action in actions)
                 + sum(not disruption.is_planned for disruption in job.disruptions))
        job.require(tries >= max_tries, f"is a dead letter after at most {tries} tries")


def check_bounds(job: PlannedJob, max_tries: int) -> None:
    """Only a fault of a server, or of a worker that ran the job, explains a repetition.

    A crash that the job has caused itself does not.
    """
    starts = job.select("started")
    victims = {start.worker for start in starts if job.action(start.number) == "crash"}
    involved = {None, *(start.worker for start in starts)} - victims
    rounds = 1 + sum(disruption.worker in involved for disruption in job.disruptions)
    job.require(len(job.select("finished")) <= rounds, "was finished too often")
    job.require(len(job.letters) <= 1 + len(job.disruptions), "has too many dead letters")
    job.require(all(1 <= start.number <= max_tries for start in starts),
                "has a try beyond the limit")
    job.require(len(starts) <= rounds * (max_tries + UNCOUNTED_CRASHES * bool(victims)),
                "was tried too often")


def check_plan(job: PlannedJob, max_tries: int) -> None:
    starts = job.select("started")
    last = next((number for number in range(1, max_tries)
                 if job.action(number) in ("finish", "slow", "reject")), max_tries)
    job.require([start.number for start in starts] == list(range(1, last + 1)),
                f"did not have exactly the tries 1 to {last}")
    job.require(bool(job.letters) != (job.action(last) in ("finish", "slow")),
                "has the wrong outcome")
    for start, following in zip(starts, starts[1:]):
        if job.action(start.number) == "postpone":
            job.require(following.ms - start.ms >= POSTPONE_MS - CLOCK_ERROR_MS,
                        "was not postponed for long enough")


class Checker:
    """Its methods may be given the same message or line again."""

    def __init__(self, max_tries: int):
        self.max_tries = max_tries
        self.jobs: dict[str, PlannedJob] = {}
        self.key_owners: dict[tuple[str, int], str] = {}
        self.recent: list[Disruption] = []  # those since the queue was last empty

    def add(self, job: PlannedJob) -> None:
        self.jobs[job.payload] = job
        job.disruptions += self.recent

    def disrupt(self, disruption: Disruption) -> None:
        """This also affects finished jobs, whose acknowledgements may not be stored."""
        self.recent.append(disruption)
        for job in self.jobs.values():
            job.disruptions.append(disruption)

    def check_unconfirmed_exit(self, worker: str, log: str) -> None:
        """A stopped hub-sub exits 75 only if its acknowledgements were not stored."""
        has_reason = any(disruption.worker in (None, worker) and not disruption.is_planned
                         for disruption in self.recent)
        if not has_reason or "no hub confirmed the latest acknowledgements" not in log:
            raise Failure(f"{worker} exited 75 without a reason:\n{log}")

    def identify(self, payload: str, topic: str, id: int, tag: str) -> PlannedJob:
        if not (job := self.jobs.get(payload)):
            raise Failure(f"this message was never published: {payload:.80}")
        job.id = job.id or id
        job.require((topic, id, tag) == (job.topic, job.id, job.tag),
                    f"appears as id {id} of {topic}, with the tag {tag}")
        return job

    def read_stored(self, messages: Iterable[Message]) -> set[str]:
        """Return the names of the jobs."""
        return {self.identify(m["payload"], m["topic"], m["id"], m["headers"]["tag"]).name
                for m in messages}

    def read_events(self, worker: str, lines: Iterable[str]) -> None:
        """A line without the final period was cut short by a kill."""
        for line in lines:
            if line.endswith(" ."):
                kind, ms, topic, id, number, tag, payload = line[:-2].split(" ", 6)
                self.identify(payload, topic, int(id), tag).events.add(
                    Event(int(ms), kind, worker, int(number)))

    def check_key_id(self, job: PlannedJob, key_id: int) -> None:
        """The dead letters of a delayed job have one key id, which no other job has."""
        job.key_id = job.key_id or key_id
        owner = self.key_owners.setdefault((job.topic, key_id), job.name)
        job.require(key_id >= 10**15 and (key_id, owner) == (job.key_id, job.name),
                    f"has a dead letter with the key id {key_id} of {owner}")

    def read_letters(self, messages: Iterable[Message]) -> None:
        """These are all dead letters, so one that has vanished is noticed."""
        for job in self.jobs.values():
            job.letters.clear()
        for message in messages:
            headers = message.get("headers", {})
            id = int(headers.get("dead-id", 0))
            if (planned := self.jobs.get(message["payload"])) and planned.is_delayed:
                self.check_key_id(planned, id)
                id = planned.id or 0
            job = self.identify(message["payload"], headers.get("dead-topic"), id,
                                headers.get("tag"))
            job.require(headers.get("dead-subscriber") == SUBSCRIBER
                        and headers.get("dead-reason"), f"has the headers {headers}")
            job.letters.add(message["id"])

    def check(self) -> str:
        """Return a summary."""
        jobs = self.jobs.values()
        for job in jobs:
            check_outcome(job, self.max_tries)
            check_bounds(job, self.max_tries)
            if not job.disruptions:
                check_plan(job, self.max_tries)
        self.recent.clear()
        repeats = sum(len(job.select("finished")) + len(job.letters) > 1 for job in jobs)
        return (f"{len(jobs)} jobs, {sum(len(job.select('started')) for job in jobs)} "
                f"tries, {sum(bool(job.letters) for job in jobs)} dead letters, "
                f"{repeats} duplicates")
