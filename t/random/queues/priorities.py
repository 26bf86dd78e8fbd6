"""priorities.py SEED EPISODES: lets a worker with priorities drain random backlogs.

Each episode chooses the hubs, the topics and their order, and the kind of worker. A topic
may be paused or limited, some jobs postpone themselves for an hour, and a worker without
priorities may compete. The checks use only the jobs that the workers have recorded.
"""

import random
import signal
import sys
from collections import Counter
from pathlib import Path

from drills import lines_of
from process import Failure, Process, check_survivors, step, wait_until
from regions import Region
from seeds import run_seed

# A job is a line with its topic, its number, "run" or "postpone", and padding.
COMMAND = 'read -r t n what _; echo "$t $n" >>"$0"; [ "$what" = run ] || exit 75'
LIBRARY = """import bk, sys
log, window, *topics = sys.argv[1:]
with bk.connect().work(topics[-1], "s", window=int(window), priority=topics[:-1],
                       retry_delay=(3600, 3600)) as worker, open(log, "a", 1) as out:
    for job in worker:
        topic, number, what, _ = job.data.decode().split()
        print(topic, number, file=out)
        job.finish() if what == "run" else job.retry(delay=3600)"""


def check_priorities(starts: list[str], order: list[str], slots: int,
                     exempt: set[str]) -> None:
    """A job may be recorded before only those urgent jobs that had the other slots."""
    later = Counter(line.split()[0] for line in starts)
    for line in starts:
        topic = line.split()[0]
        later[topic] -= 1
        overtaken = sum(later[t] for t in order[:order.index(topic)] if t not in exempt)
        if overtaken >= slots:
            raise Failure(f"job {line} started before {overtaken} more urgent ones")


class Scenario:
    def __init__(self, seed: int):
        self.rng = random.Random(seed)
        self.region = Region("east", seed % 2 == 0)
        self.shards = self.rng.choice(["2", "8"])

    def start_hubs(self, count: int) -> None:
        """Restarted hubs have no message in memory."""
        region = self.region
        for hub in region.hubs:
            hub.stop(signal.SIGTERM)
        region.hubs = [region.server(f"h{n}", "hub-relay", "--shards", self.shards,
                                     "--listen", f"127.0.0.1:{port}")
                       for n, port in enumerate(region.hub_ports[:count], 1)]

    def count_moves(self) -> int:
        """A topic has no job ready while its shard moves to another hub."""
        return sum(log.read_text().count("rebalancing: releasing")
                   for log in Path().glob("east-h*.log"))

    def hub_sub(self, *words: str) -> None:
        self.region.output_of("hub-sub", "-s", "s", *words)

    def publish(self, topic: str) -> list[str]:
        """Create a backlog, which may exceed what a hub loads at once."""
        numbers = range(self.rng.choice([0, 1, 10, 60]))
        padding = "x" * self.rng.choice([1, 1, 20000])
        Path("input").write_text("".join(
            f"{topic} {n} {"postpone" if n % 9 == 4 else "run"} {padding}\n"
            for n in numbers))
        self.hub_sub("-c", "0", topic)
        self.region.output_of("sh", "-c", f"hub-pub {topic} <input")
        return [f"{topic} {n}" for n in numbers]

    def start_worker(self, log: str, *words: str) -> Process:
        return Process(log, *self.region.command(
            "hub-sub", "-s", "s", "--shared", "--retry-delay", "1h,1h", *words,
            "--", "sh", "-c", COMMAND, log))

    def await_jobs(self, logs: list[str], jobs: list[str]) -> None:
        def starts() -> list[str]:
            check_survivors()
            return sorted(line for log in logs for line in lines_of(log))

        wait_until(lambda: len(starts()) >= len(jobs), "the jobs to start")
        if starts() != sorted(jobs):
            raise Failure(f"these jobs started: {starts()}")

    def run_episode(self, episode: int) -> None:
        rng, moves = self.rng, self.count_moves()
        order = [f"e{episode}.{n}" for n in rng.sample(range(50), rng.randint(2, 6))]
        jobs = {topic: self.publish(topic) for topic in rng.sample(order, len(order))}
        paused, limited = (rng.choice([None, topic]) for topic in rng.sample(order, 2))
        if paused:
            self.hub_sub("--pause", paused)
        if limited:  # The postponed jobs keep their places, and fill these two.
            self.hub_sub("-c", "0", "--per-topic", "2", limited)
            del jobs[limited][14:]
        if rng.random() < 0.5:
            self.start_hubs(rng.choice([1, 2]))
        slots = rng.choice([1, 1, 4, 0])  # 0 selects the library.
        window = max(slots, 1) * rng.choice([1, 1, 5])
        # With several hubs, a rival would return urgent jobs at any time.
        has_rival = len(self.region.hubs) == 1 and rng.random() < 0.4
        step(f"{order=} {paused=} {limited=} {slots=} {window=} {has_rival=}")

        logs = [f"ranked{episode}", f"rival{episode}"]
        for log in logs:
            Path(log).touch()
        workers = [self.start_worker(logs[1], *order)] if has_rival else []
        workers.append(
            self.start_worker(logs[0], "--priority", f"-j{slots}", f"--window={window}",
                              *order) if slots else
            Process(logs[0], *self.region.command(
                sys.executable, "-B", "-c", LIBRARY, logs[0], str(window), *order)))
        self.await_jobs(logs, [job for t in order if t != paused for job in jobs[t]])
        exempt = {limited} if limited and (window > 1 or has_rival) else set()
        if len(self.region.hubs) == 1 or self.count_moves() == moves:
            check_priorities(lines_of(logs[0]), order, max(slots, 1), exempt)
        if paused:
            self.hub_sub("--resume", paused)
            self.await_jobs(logs, [job for t in order for job in jobs[t]])
        for worker in workers:
            worker.stop(signal.SIGTERM)

    def run(self, episodes: int) -> None:
        self.start_hubs(self.rng.choice([1, 2]))
        for episode in range(1, episodes + 1):
            step(f"EPISODE {episode}")
            self.run_episode(episode)


if __name__ == "__main__":
    sys.exit(run_seed(lambda seed, episodes: Scenario(seed).run(episodes),
                      "t/random/queues/run --priority"))
