"""mixed_workers.py SEED EPISODES: shares one queue among all kinds of workers.

The workers use hub-sub, C, Python, bk.aio and Go. The seed determines their settings, the
plan of each job and the faults, but not the timing. Episode 0 has no fault. In the
others, jobs also crash their workers, and workers, hubs and bookies are stopped, frozen
and killed, unless the seed is faultless. After each episode, the queue must drain, and
tries.py judges the result. "run --workers" provides the folder and the programs.

Every job must end finished or as an intact dead letter. Without a fault, it has exactly
its planned tries. Each fault of a server, or of a worker that ran the job, may repeat it
once. This test bounds no other cost.
"""

import json
import os
import random
import signal
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from alarms import Stalls, is_faultless
from clients import Client
from drills import lines_of
from process import Failure, Process, check_survivors, output_of, step, wait_until
from regions import Region, Server
from seeds import run_seed
from tries import SUBSCRIBER, TIME_LIMIT, Checker, Disruption, PlannedJob

PROGRAMS = Path(__file__).with_name("workers")
LIBRARY_WORKERS = {
    "c": ["libbk_planned_jobs"],
    "python": [sys.executable, "-B", str(PROGRAMS / "planned_jobs.py"), "blocking"],
    "aio": [sys.executable, "-B", str(PROGRAMS / "planned_jobs.py"), "aio"],
    "go": ["./go-worker"]}
PLANS = {"finish": 50, "slow": 20, "fail,finish": 8, "postpone,slow": 6, "reject": 6,
         "fail,postpone,finish": 3, "postpone,reject": 2, "fail": 3, "postpone": 2}
HANGING_PLANS = ["hang,finish", "fail,fail,hang,reject"]
CRASHING_PLANS = ["crash", "crash,finish", "fail,crash,slow"]


class Scenario:
    def __init__(self, seed: int):
        self.seed = seed
        rng = self.rng = random.Random(seed)
        self.checker = Checker(rng.choice([3, 4]))
        self.stalls = 0
        self.topic = rng.choice(["jobs.0", "jobs.*"])
        self.topics = ["jobs.0"]
        self.selection = ["--match", self.topic] if "*" in self.topic else [self.topic]
        self.seal = rng.choice(["", "--seal key"]).split()
        options = ["--shards", rng.choice("14"),
                   *rng.choice(["", "--ledger-size 16k", "--memory 1M"]).split()]
        step(f"hubs: {' '.join(options)}; workers: --max-tries {self.checker.max_tries} "
             f"{' '.join(self.seal + self.selection)}")
        output_of("bk-ledger", "keygen", "key")
        region = self.region = Region("east", seed % 2 == 0)
        addresses = [f"127.0.0.1:{port}" for port in region.hub_ports]
        region.hubs = [region.server(f"h{n}", "hub-relay", "--listen", address, *options)
                       for n, address in enumerate(addresses, 1)]
        # A worker must be able to start while a frozen server locks the embedded store.
        os.environ["HUB"] = ",".join(f"tcp://{address}" for address in addresses)
        for name in SUBSCRIBER, "audit":
            region.output_of("hub-sub", "-s", name, "-c", "0", *self.selection)
        self.auditor = Client("audit", region, "hub-sub", "-s", "audit", "-J", *self.seal,
                              *self.selection)
        self.auditor.process.may_exit = False
        self.workers = [self.worker(name) for name in ("hub-sub", *LIBRARY_WORKERS)]
        self.publishers: list[Process] = []

    def worker(self, name: str) -> Client:
        slots = self.rng.choice([1, 2, 4])
        settings = {"window": slots * self.rng.choice([1, 1, 4]), "dead-letter": "dead",
                    "max-tries": self.checker.max_tries, "retry-delay": "20ms,100ms",
                    **({"seal": "key"} if self.seal else {})}
        step(f"{name} runs {slots} of {settings['window']} jobs at once")
        if name in LIBRARY_WORKERS:
            settings["time-limit"] = TIME_LIMIT
            return Client(name, self.region, *LIBRARY_WORKERS[name], self.topic,
                          SUBSCRIBER, str(slots),
                          "\n".join(f"{key} {value}" for key, value in settings.items()))
        return Client(name, self.region, "hub-sub", "-s", SUBSCRIBER, "--shared",
                      "-j", str(slots), "--timeout", TIME_LIMIT,
                      *(f"--{key}={value}" for key, value in settings.items()),
                      *self.selection, "--", str(PROGRAMS / "command"))

    def supervise(self) -> None:
        check_survivors()
        while self.stalls < Stalls.count:
            step("the machine has stalled")
            self.stalls += 1
            self.checker.disrupt(Disruption())
        for worker in self.workers:
            run = worker.process
            if worker.supervise():
                worker.expected_exits = ()
                if run.child.returncode == os.EX_TEMPFAIL:
                    self.checker.check_unconfirmed_exit(run.name, run.log())
                if run.child.returncode != 0:
                    self.checker.disrupt(Disruption(run.name))
        for publisher in self.publishers:
            if status := publisher.child.poll():
                raise Failure(f"{publisher.name} exited {status}:\n{publisher.log()}")

    def wait_until(self, condition: Callable[[], object], what: str) -> None:
        def is_met() -> object:
            self.supervise()
            return condition()
        wait_until(is_met, what, 0.3)

    def publish(self, plans: list[str], delay_ms: int = 0) -> None:
        name = f"pub{len(self.publishers)}"
        with open(f"{name}.json", "w") as file:
            for number, plan in enumerate(plans):
                job = PlannedJob(f"{name}/{number}", self.rng.choice(self.topics),
                                 plan.split(","), self.rng.choice([1, 30, 700]),
                                 int(time.time() * 1000) + delay_ms,
                                 is_delayed=delay_ms > 0)
                self.checker.add(job)
                print(json.dumps({"topic": job.topic, "payload": job.payload,
                                  "headers": {"tag": job.tag}}), file=file)
        self.publishers.append(Process(name, *self.region.command(
            "sh", "-c", 'exec hub-pub --wait -J "$@" <"$0"', f"{name}.json", *self.seal,
            *([f"--delay={delay_ms}ms"] if delay_ms else []))))
        self.publishers[-1].may_exit = True

    def publish_for(self, seconds: float) -> None:
        """Publish a burst of jobs in each third of the period."""
        for _ in range(3):
            self.publish(self.rng.choices(list(PLANS), list(PLANS.values()),
                                          k=self.rng.choice([5, 20, 40])),
                         self.rng.choice([0, 0, 0, 200, 1500]))
            end = time.monotonic() + seconds / 3
            while time.monotonic() < end:
                self.supervise()
                time.sleep(0.05)

    # Faults

    def end_worker(self) -> None:
        worker = self.rng.choice(self.workers)
        how = self.rng.choice([signal.SIGKILL, signal.SIGTERM])
        if how == signal.SIGTERM:
            if worker.expected_exits:
                return
            # A worker that has just started has no signal handler yet.
            worker.expected_exits = (0,) if self.has_worked(worker) else (0, -how)
            if worker.name == "hub-sub":
                worker.expected_exits += (os.EX_TEMPFAIL,)  # See supervise().
            self.checker.disrupt(Disruption(worker.process.name, is_planned=True))
        step(f"send {how.name} to {worker.process.name}")
        worker.process.child.send_signal(how)

    @contextmanager
    def stop_server(self, server: Server) -> Iterator[None]:
        self.checker.disrupt(Disruption())
        server.stop(self.rng.choice([signal.SIGKILL, signal.SIGKILL, signal.SIGTERM]))
        yield
        self.checker.disrupt(Disruption())  # Shards move again.
        server.start()

    @contextmanager
    def freeze(self, process: Process, disruption: Disruption) -> Iterator[None]:
        step(f"freeze {process.name}")
        self.checker.disrupt(disruption)
        process.child.send_signal(signal.SIGSTOP)
        yield
        step(f"thaw {process.name}")
        process.child.send_signal(signal.SIGCONT)

    def cause_faults(self) -> None:
        rng, region = self.rng, self.region
        if rng.random() < 0.4:
            self.publish([rng.choice(CRASHING_PLANS)])
        self.end_worker()
        servers = rng.sample([*region.hubs, rng.choice(region.bookies)],
                             rng.choice([0, 1, 1, 2, 3]))
        stopped = sum(rng.random() < 0.7 for _ in servers)
        with ExitStack() as stack:
            # Freezes begin last and end first, because they may lock the embedded store.
            for server in servers[:stopped]:
                stack.enter_context(self.stop_server(server))
            for server in servers[stopped:]:
                stack.enter_context(self.freeze(server.process, Disruption()))
            if rng.random() < 0.5:
                run = rng.choice(self.workers).process
                stack.enter_context(self.freeze(run, Disruption(run.name)))
            # A hub's session expires after 5 s, and a worker's after 20 s.
            self.publish_for(rng.choices([0.5, 2, 7, 23], [5, 6, 5, 2])[0])
            self.end_worker()
        self.publish_for(0.5)
        self.end_worker()

    # The course of the test

    @staticmethod
    def has_worked(worker: Client) -> bool:
        return Path(f"{worker.process.name}.out").stat().st_size > 0

    def has_no_lag(self) -> bool:
        topics = {job.topic for job in self.checker.jobs.values()}
        lines = self.region.output_of("hub-sub", "-s", SUBSCRIBER, "--lag", "-J", *topics)
        lags = [json.loads(line)["lag"] for line in lines.splitlines()]
        return lags == [0] * len(topics)

    def drain(self) -> None:
        self.wait_until(
            lambda: len(self.checker.read_stored(map(json.loads, self.auditor.lines())))
            == len(self.checker.jobs), "every job to join its topic")
        try:
            self.wait_until(self.has_no_lag, "the queue to drain")
        except Failure:
            step(self.region.output_of("hub-sub", "-s", SUBSCRIBER, "--list", *self.seal,
                                       *self.selection))
            raise

    def check(self) -> None:
        self.drain()
        letters = self.region.output_of("hub-sub", "--peek", "-J", *self.seal, "dead")
        self.checker.read_letters(map(json.loads, letters.splitlines()))
        for worker in self.workers:
            for run in worker.runs:
                self.checker.read_events(run.name, lines_of(f"{run.name}.out"))
        self.supervise()
        step(f"CHECKED {self.checker.check()}")

    def employ_all(self) -> None:
        """Each worker takes a new job, so none is stuck while the others do its share."""
        self.wait_until(lambda: not any(worker.expected_exits for worker in self.workers),
                        "the stopped workers to exit")
        before = {worker: len(worker.lines()) for worker in self.workers}

        def have_worked() -> bool:
            self.publish(["slow"] * 10)
            self.drain()
            return all(len(worker.lines()) > count and self.has_worked(worker)
                       for worker, count in before.items())
        self.wait_until(have_worked, "every worker to take a job")

    def run(self, episodes: int) -> None:
        self.employ_all()
        self.check()
        for episode in range(episodes + 1):
            step(f"EPISODE {episode}")
            self.rng = random.Random(f"{self.seed}/{episode}")
            if "*" in self.topic:
                self.topics.append(f"jobs.{episode + 1}")
            self.publish(self.rng.choices(HANGING_PLANS, k=self.rng.randint(1, 3)))
            self.publish_for(0.5)
            if episode > 0 and not is_faultless(self.seed):
                self.cause_faults()
            self.employ_all()
            self.check()
        for worker in self.workers:
            worker.expected_exits = (0,)
            worker.process.stop(signal.SIGTERM)
            worker.has_died()
        self.auditor.process.stop(signal.SIGTERM)
        for server in self.region.hubs + self.region.bookies:
            server.stop(signal.SIGTERM)


if __name__ == "__main__":
    sys.exit(run_seed(lambda seed, episodes: Scenario(seed).run(episodes),
                      "t/random/queues/run --workers"))
