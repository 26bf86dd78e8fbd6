"""queues.py SEED EPISODES: runs job queues in two regions through random faults.

Both regions publish jobs, and each receives all of them. In the region east, three
workers share the subscription "pool". In west, a worker with a standby runs the jobs of
"serial" in order. In each region, the subscriber "audit" prints every message. Two
more topics in east have no subscription and depend on their retention rules, and a
third gets repeated unique ids.

The test begins with the single faults of drills.py.
In each episode, several faults overlap while jobs are published. After some episodes
and at the end, the queues must drain, and outcomes.py judges the result. The seed
determines the settings, the jobs and the faults, but not the timing. The script "run"
provides the empty folder. A faultless seed has no drill, no fault and only good jobs.

The faults are kills, wrong clocks, slow links and periods in which every job fails.
Besides each job's outcome, the test checks the cost of an outage or a crash, and the
figures for backlogs and loss.
"""

import os
import random
import signal
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from pathlib import Path

import drills
from alarms import Stalls, check_no_alarm, is_faultless
from clients import Client, Publisher
from outcomes import History, Job, check_retained, check_run_order, describe
from process import Failure, Process, check_survivors, step, wait_until
from regions import Region, Server
from seeds import run_seed
from unique import UniquePublishers

DAY = 86400
TOPICS = ["jobs.a", "jobs.b", "jobs.c"]
GOOD_KINDS = {"good": 170, "slow": 6}
KINDS = {**GOOD_KINDS, "flaky": 12, "failing": 5, "rejected": 6, "crashing": 1}
# The retention rules of the topics without a subscription, and their message counts.
ARCHIVES = {"archive.day": ("1d", None), "archive.newest": ("10", 10)}
LINK_OPTIONS = ["-d 50", "-d 400", "-d 20 -s 10", "-r 20000", ""]

Fault = Callable[[], AbstractContextManager[None]]


class Scenario:
    def __init__(self, seed: int):
        self.seed = seed
        self.is_faultless = is_faultless(seed)
        self.kinds = GOOD_KINDS if self.is_faultless else KINDS
        rng = self.rng = random.Random(seed)
        self.history = History()
        self.regions = [Region(name, seed % 2 == 0) for name in ("east", "west")]
        self.east, self.west = self.regions
        self.shards = rng.choice([1, 4, 16])
        options = ["--shards", str(self.shards),
                   *rng.choice(["", "--ledger-size 16k", "--memory 1M"]).split()]
        self.max_tries = rng.choice([3, 5])
        self.selection = rng.choice([TOPICS, ["--match", "jobs.*"]])
        step(f"hubs: {' '.join(options)}; workers: --max-tries {self.max_tries} "
             f"{' '.join(self.selection)}")
        self.east.start_hubs(self.west, options)
        self.west.start_hubs(self.east, options)
        self.subscriptions = [(self.east, "pool"), (self.west, "serial"),
                              (self.east, "audit"), (self.west, "audit")]
        self.create_topics()
        self.publishers = [Publisher(region, self.history) for region in self.regions]
        self.unique = UniquePublishers(self.east, seed)
        self.auditors = [
            Client(f"{region.name}-audit", region, "hub-sub", "-s", "audit", "--wait",
                   "-o", "%t %i %s\\n", *self.selection) for region in self.regions]
        self.workers = [
            *(self.worker(self.east, "pool", n, "--shared", "-j", rng.choice("124"))
              for n in (1, 2, 3)),
            *(self.worker(self.west, "serial", n, "--in-order", "-j", rng.choice("13"))
              for n in (1, 2))]
        self.clients = [*self.publishers, *self.auditors, *self.workers]
        self.compactions: list[Process] = []

    def create_topics(self) -> None:
        for region, name in self.subscriptions:
            region.output_of("hub-sub", "-s", name, "-c", "0", *self.selection)
        # No rule may remove a message that a subscription or a region still needs.
        for region in self.regions:
            for topic in TOPICS:
                rule = self.rng.choice(["none", "1s", "3", "1k", "1d"])
                step(f"{region.name} keeps {rule} of {topic}")
                region.output_of("hub-pub", "-y", "--keep", rule, topic)
        for topic, (rule, _) in ARCHIVES.items():
            self.east.output_of("hub-pub", "-y", "--keep", rule, topic)

    def worker(self, region: Region, name: str, number: int, *options: str) -> Client:
        """A frozen worker of an exclusive subscription exits 77 after a takeover."""
        Path(f"{name}.runs").touch()
        return Client(
            f"{name}{number}", region, "hub-sub", "-s", name, "--wait", *options,
            "--max-tries", str(self.max_tries), "--retry-delay", "50ms,400ms",
            "--dead-letter", f"dead.{name}", *self.selection,
            "--", str(Path(__file__).with_name("job")), name,
            expected_exits=() if "--shared" in options else (os.EX_NOPERM,))

    def supervise(self) -> None:
        check_survivors()
        for client in self.clients:
            if client.supervise() and client in self.workers:
                self.history.disrupt(client.region)
        for process in self.compactions:
            if (process.child.poll() or 0) < 0:
                raise Failure(f"bk-ledger compact crashed:\n{process.log()}")

    def publish(self, seconds: float) -> None:
        """Publish a burst of jobs in each quarter of the period."""
        for _ in range(4):
            for _ in range(self.rng.choice([1, 5, 20])):
                kind = self.rng.choices(list(self.kinds), list(self.kinds.values()))[0]
                self.rng.choice(self.publishers).publish(
                    self.rng.choice(TOPICS), kind, self.rng.choice([0, 0, 100, 4000]))
            for topic in [*ARCHIVES] * 2:
                self.publishers[0].publish(topic, "good", self.rng.choice([0, 4000]))
            self.unique.publish()
            end = time.monotonic() + seconds / 4
            while time.monotonic() < end:
                self.supervise()
                time.sleep(0.05)

    def compact(self) -> None:
        """Make the hubs delete what they think is no longer needed. This may fail."""
        for region in self.regions:
            process = Process(f"{region.name}-compact",
                              *region.command("bk-ledger", "compact"))
            process.may_exit = True
            self.compactions.append(process)

    # Faults

    def choose_server(self) -> Server:
        region = self.rng.choice(self.regions)
        return self.rng.choice(region.hubs * 3 + region.bookies)

    @contextmanager
    def stop_server(self) -> Iterator[None]:
        server = self.choose_server()
        how = self.rng.choice([signal.SIGKILL, signal.SIGKILL, signal.SIGTERM])
        if server.process.may_exit:
            yield
            return
        self.history.disrupt(server.region)
        server.stop(how)
        yield
        server.start()

    @contextmanager
    def kill_client(self) -> Iterator[None]:
        client = self.rng.choice(self.clients + self.workers)
        step(f"kill {client.name}")
        client.process.stop(signal.SIGKILL)
        self.supervise()
        yield

    @contextmanager
    def freeze(self) -> Iterator[None]:
        victims: list[Server | Client] = [self.choose_server(),
                                          self.rng.choice(self.clients + self.workers)]
        victim = self.rng.choice(victims)
        process = victim.process
        step(f"freeze {process.name}")
        self.history.disrupt(victim.region)
        process.child.send_signal(signal.SIGSTOP)
        yield
        step(f"thaw {process.name}")
        process.child.send_signal(signal.SIGCONT)

    @contextmanager
    def fail_all_jobs(self) -> Iterator[None]:
        step("every job fails")
        Path("outage").touch()
        yield
        step("the jobs work again")
        Path("outage").unlink(missing_ok=True)

    @contextmanager
    def cut_link(self) -> Iterator[None]:
        links = [region.link for region in self.rng.sample(self.regions,
                                                           self.rng.randint(1, 2))]
        for link in links:
            step(f"cut {link.name}")
            link.process.child.send_signal(signal.SIGUSR1)
        yield
        for link in links:
            step(f"restore {link.name}")
            if self.rng.random() < 0.5:
                link.process.child.send_signal(signal.SIGHUP)
            link.process.child.send_signal(signal.SIGUSR2)

    @contextmanager
    def change_link(self) -> Iterator[None]:
        """The link keeps its new delay or speed in later episodes."""
        self.rng.choice(self.regions).link.restart(*self.rng.choice(LINK_OPTIONS).split())
        yield

    @contextmanager
    def set_clock(self) -> Iterator[None]:
        """The clock is either corrected at the end of the episode, or stays wrong."""
        clock = self.rng.choice(self.regions).choose_clock(self.rng)
        clock.set_offset(self.rng.choice([40 * DAY, 40 * DAY, -40 * DAY, 7200]))
        yield
        if self.rng.random() < 0.5:
            clock.set_offset(0)

    # The course of the test

    def wait_until(self, condition: Callable[[], object], what: str) -> None:
        def is_met() -> object:
            self.supervise()
            return condition()
        wait_until(is_met, what, 0.2)

    def acknowledged(self) -> list[Job]:
        return self.history.parse(line for publisher in self.publishers
                                  for line in publisher.lines())

    def await_replication(self) -> list[list[Job]]:
        """Return the jobs of each region, once both have all acknowledged ones."""
        acknowledged = {job for job in self.acknowledged() if job.topic in TOPICS}
        stored: list[list[Job]] = []
        missing: list[Job] = []

        def is_complete() -> bool:
            stored[:] = [self.history.stored(auditor.name, auditor.lines())
                         for auditor in self.auditors]
            missing[:] = [job for jobs in stored
                          for job in acknowledged.union(*stored).difference(jobs)]
            return not missing
        try:
            self.wait_until(is_complete, "both regions to deliver every job")
        except Failure as failure:
            raise Failure(f"{failure}; not delivered: {describe(missing)}") from None
        return stored

    def has_no_lag(self, region: Region, name: str) -> bool:
        lines = region.output_of("hub-sub", "-s", name, "--lag", *TOPICS).splitlines()
        return sorted(lines) == [f"{topic}\t0" for topic in TOPICS]

    def peek(self, region: Region, *operands: str) -> list[Job]:
        return self.history.parse(
            region.output_of("hub-sub", "--peek", *operands).splitlines())

    def check(self) -> None:
        self.wait_until(lambda: all(p.is_done() for p in self.publishers),
                        "the publishers' acknowledgements")
        self.wait_until(lambda: not self.unique.running(), "the publishers of unique ids")
        self.unique.check()
        stored = self.await_replication()
        for region, name in self.subscriptions:
            self.wait_until(lambda: self.has_no_lag(region, name),
                            f"{name} in {region.name} to have no lag")
        for (region, name), jobs in zip(self.subscriptions, stored):
            letters = self.peek(region, f"dead.{name}")
            runs = Path(f"{name}.runs").read_text().splitlines()
            self.supervise()
            self.history.check_outcomes(region.name, name, jobs, runs, letters,
                                        self.max_tries)
            self.history.check_repeats(region.name, name, jobs, runs, Stalls.count)
            if name == "serial":
                check_run_order(name, jobs, runs, letters)
            good = {job for job in letters if job.kind in ("good", "slow", "flaky")}
            step(f"CHECKED {name}: {len(jobs)} jobs, {len(set(letters))} dead letters, "
                 f"of which {len(good)} are good jobs")
        for region in self.regions:
            drills.check_settled(region, [name for where, name in self.subscriptions
                                          if where is region])
        for topic, (_, count) in ARCHIVES.items():
            check_retained(topic, self.peek(self.east, topic),
                           [job for job in self.acknowledged() if job.topic == topic],
                           count)

    def check_recovery(self) -> None:
        """After the faults, new jobs succeed."""
        earlier = len(self.history.jobs)
        for publisher in self.publishers:
            for topic in TOPICS:
                publisher.publish(topic, "good", 0)
        wanted = {f"{job.name} succeeded"
                  for job in list(self.history.jobs.values())[earlier:]}
        for name in "pool", "serial":
            self.wait_until(lambda: wanted.issubset(drills.lines_of(f"{name}.runs")),
                            f"{name} to run new jobs")

    def check_costs(self, region: Region) -> None:
        """A job has a record of its own, and one for each delivery and its outcome."""
        region.costs.sample(bookie.process for bookie in region.bookies)
        if not self.is_faultless:
            region.repair()
        faults = self.history.disruptions[region.name]
        records = 4 * len(self.history.jobs)
        size = sum(map(len, self.history.jobs))
        if region is self.east and not self.is_faultless:
            faults, records = faults + drills.FAULTS, records + drills.RECORDS
        region.costs.check(faults=faults, records=records, size=size,
                           ledgers=self.shards * (3 + faults) + size // 8192,
                           owners=len(region.hubs + region.bookies))

    def run_episode(self) -> None:
        # A frozen process may hold the embedded store's lock, which other faults need.
        # The freezes therefore begin last and end first.
        faults: list[Fault] = [
            self.change_link, self.cut_link, self.set_clock, self.fail_all_jobs,
            self.stop_server, self.stop_server, self.kill_client, self.kill_client,
            self.freeze, self.freeze]
        chosen = sorted(self.rng.sample(range(len(faults)), self.rng.randint(2, 5)))
        self.publish(0.3)
        with ExitStack() as stack:
            for index in [] if self.is_faultless else chosen:
                stack.enter_context(faults[index]())
            # A hub's session expires after 5 s, and a subscriber's after 20 s.
            seconds = self.rng.choices([0.5, 2, 7, 23], [5, 8, 5, 1])[0]
            step(f"publish for {seconds} s")
            self.publish(seconds / 2)
            if self.rng.random() < 0.5:
                step("compact")
                self.compact()
            self.publish(seconds / 2)

    def shut_down(self) -> None:
        for client in self.clients:
            client.process.stop(signal.SIGKILL)
            client.has_died()
        for region in self.regions:
            for server in region.hubs + region.bookies:
                server.stop(signal.SIGTERM)

    def run(self, episodes: int) -> None:
        if self.is_faultless:
            # These hubs were right to warn while the other region was yet to start.
            for region in self.regions:
                drills.await_link(region, lambda f: f["followed"] == self.shards,
                                  "all shards")
            for hub in self.east.hubs + self.west.hubs:
                hub.process.log_start += len(hub.process.log())
        else:
            drills.cut_off(self.east, self.west, self.rng)
            drills.crash(self.east, self.rng)
            drills.blocked_front(self.east)
            drills.outage(self.east, self.rng, 20 if episodes > 5 else 5)
        for episode in range(1, episodes + 1):
            step(f"EPISODE {episode}")
            self.rng = random.Random(f"{self.seed}/{episode}")
            for region in self.regions:
                region.costs.sample_bookies(bookie.process for bookie in region.bookies)
            self.run_episode()
            if self.rng.random() < 0.4 or episode == episodes:
                self.check()
        self.check_recovery()
        for region in self.regions:
            self.check_costs(region)
        if self.is_faultless:
            check_no_alarm()
        self.shut_down()


if __name__ == "__main__":
    sys.exit(run_seed(lambda seed, episodes: Scenario(seed).run(episodes),
                      "t/random/queues/run"))
