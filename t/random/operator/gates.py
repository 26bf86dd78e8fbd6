"""Tests that a failed gate weakens no guarantee, on the three machines of machines.py.

Each seed starts its own clients, most of which use the same gate, and lets that gate fail
once or twice. All clients have default timeouts, and must go on during the fault:

- No log or topic loses a line, and no log or follower of a log repeats one.
- A writer keeps its lock, so that a rival is always refused.
- A worker runs every job.
- No client of the metadata reads older data than it has seen, and a write that seemed
  to have failed never takes effect later.

Several seeds share the machines, because those take long to start.
"""

import os
import random
import signal
import subprocess
import threading
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from alarms import raise_alarm
from conditions import Conditions
from machines import Machine, Site
from process import (Failure, Process, attempt, check_survivors, let_pass, output_of,
                     run_as_step, step, wait_until)
from writers import Follower, LogWriter, Publisher, Writer


@dataclass(frozen=True)
class Fault:
    begin: Callable[[Machine], None]
    end: Callable[[Machine], None]
    # What "bk-ledger status" must blame, with the gate's name in place of the braces.
    problem: str = "gate {} is down"


FAULTS = [
    Fault(lambda m: m.gate.stop(signal.SIGKILL), lambda m: m.gate.start()),
    Fault(lambda m: m.gate.stop(signal.SIGTERM), lambda m: m.gate.start()),
    Fault(lambda m: m.signal_gate(signal.SIGSTOP),
          lambda m: m.signal_gate(signal.SIGCONT)),
    Fault(lambda m: m.block_ports("3180"), Machine.unblock_ports),
    Fault(lambda m: m.block_ports("2181"), Machine.unblock_ports,
          "ZooKeeper server behind gate {}"),
]


class Loop:
    """Repeats turn() in a thread, and keeps its first failure."""

    def __init__(self, name: str, pause: float):
        self.name = name
        self.turns = 0
        self.failure: Exception | None = None
        self.enough = threading.Event()
        self.thread = threading.Thread(target=self.repeat, args=(pause,), daemon=True)
        self.thread.start()

    def turn(self) -> None:
        raise NotImplementedError

    def repeat(self, pause: float) -> None:
        try:
            while not self.enough.wait(pause):
                self.turn()
                self.turns += 1
        except Exception as failure:
            self.failure = failure

    def await_turn(self) -> None:
        """Wait for the end of a turn that has not begun yet."""
        before = self.turns
        wait_until(lambda: self.turns > before + 1 or self.failure, self.name)
        if self.failure:
            raise self.failure

    def finish(self) -> None:
        self.enough.set()
        wait_until(lambda: not self.thread.is_alive(), self.name)
        if self.failure:
            raise self.failure


class Rival(Loop):
    """Tries to write to a log that has a writer."""

    def __init__(self, log: str, cluster: str):
        self.command = ("bk-add", "--cluster", cluster, "-m", "rival", log)
        super().__init__(f"the rival of {log}", 0.1)

    def turn(self) -> None:
        result = attempt(*self.command)
        if result.returncode == os.EX_UNAVAILABLE:
            raise_alarm(f"{self.name} found no working gate: {result.stderr}")
        elif result.returncode != os.EX_TEMPFAIL:
            raise Failure(f"{self.name} exited {result.returncode} instead of being "
                          f"refused: {result.stderr}")


class Witness(Loop):
    """Lists the children of a node, which are never deleted, through raw-client.c.

    The one witness that also creates them knows from its next listing whether a write
    has taken effect. All its later listings must agree with that.
    """

    def __init__(self, name: str, node: str, cluster: str, writes: bool):
        self.node, self.writes = node, writes
        self.seen: set[str] = set()
        self.undecided: set[str] = set()
        with open(f"{name}.log", "wb") as log:
            self.child = subprocess.Popen(
                ["raw-client", cluster, "client/key", "peers"], stdin=subprocess.PIPE,
                stdout=subprocess.PIPE, stderr=log, text=True)
        if writes and (status := self.send(f"create {node} x")[0]) != "OK":
            raise Failure(f"{name} cannot create {node}: {status}")
        super().__init__(name, 0.1)

    def send(self, command: str) -> tuple[str, str]:
        assert self.child.stdin is not None and self.child.stdout is not None
        print(command, file=self.child.stdin, flush=True)
        status, _, data = self.child.stdout.readline().rstrip("\n").partition(" ")
        if not status:
            raise Failure(f"raw-client has exited at: {command}")
        return status, data

    def turn(self) -> None:
        if self.writes:
            status, _ = self.send(f"create {self.node}/{self.turns} x")
            (self.seen if status == "OK" else self.undecided).add(str(self.turns))
        status, data = self.send(f"list {self.node}")
        if status != "OK":
            raise Failure(f"{self.name} cannot list {self.node}: {status}")
        found = set(data.split(",")[:-1])
        if self.seen - found:
            raise Failure(f"{self.name} read stale data, without {self.seen - found}")
        if self.writes and (late := found - self.seen - self.undecided):
            raise Failure(f"the writes {late} of {self.name} took effect after a read")
        if self.undecided:
            step(f"{self.name} lost the reply to the write {self.undecided}, which "
                 + ("took effect" if self.undecided & found else "had no effect"))
        self.seen, self.undecided = found, set()

    def finish(self) -> None:
        super().finish()
        self.child.communicate()


class Clients:
    def __init__(self, rng: random.Random, site: Site, victim: Machine, seed: int):
        def cluster() -> str:
            gates = rng.sample(site.machines, len(site.machines))
            if rng.random() < 0.8:
                gates.sort(key=lambda machine: machine is not victim)
            return "bk://" + ",".join(machine.name for machine in gates)

        logs = [LogWriter(f"{name}{seed}", "-C", str(key.config), "--cluster", cluster(),
                          "--roll-time", rng.choice(["1s", "1s", "1h"]))
                for name, key in [("log", site.identities[-1]), ("own", site.limited)]]
        topic = Publisher(f"jobs{seed}", "--cluster", cluster())
        for subscriber in ["live"], ["work", "--shared"]:
            output_of("hub-sub", "-s", *subscriber, "-c", "0", topic.name)
        self.writers: list[Writer] = [*logs, topic]
        for writer in self.writers:
            writer.store(1)
        # Each job starts a process, so the topic gets messages only around each fault.
        for log in logs:
            log.keep_busy(pause=0.25)
        self.log_followers = [Follower(log, "bk-read", "--cluster", cluster(), "-F")
                              for log in logs]
        self.followers = [
            *self.log_followers,
            Follower(topic, "hub-sub", "--cluster", cluster(), "-s", "live")]
        self.topic = topic
        self.workers = [
            Process(f"{topic.name}-worker{i}", "hub-sub", "--cluster", cluster(), "-s",
                    "work", "--shared", topic.name, "--", "cat") for i in (1, 2)]
        node = f"-bk/witnessed{seed}"
        self.witnesses = [Witness(f"{role}-witness{seed}", node, cluster(), writes)
                          for role, writes in [("writing", True), ("reading", False)]]
        self.rivals = [Rival(log.name, cluster()) for log in logs]

    def await_jobs(self) -> None:
        jobs = self.topic.acknowledged()

        def are_done() -> bool:
            check_survivors()
            done = "".join(Path(f"{w.name}.out").read_text() for w in self.workers)
            return all(job in done for job in jobs)

        wait_until(are_done, "the jobs")

    def await_progress(self) -> None:
        """Wait until every client except the slow rivals has done something new."""
        self.topic.send(3)
        for witness in self.witnesses:
            witness.await_turn()
        for writer in self.writers:
            writer.await_acknowledgements()
        for follower in self.followers:
            follower.catch_up()
        self.await_jobs()

    def finish(self) -> None:
        for rival in self.rivals:
            rival.enough.set()
        for rival in self.rivals:
            rival.finish()
        for witness in self.witnesses:
            witness.await_turn()
            witness.finish()
        for writer in self.writers:
            writer.finish()
            writer.verify()
        for follower in self.followers:
            follower.catch_up()
        self.await_jobs()
        for process in [*self.workers, *(f.process for f in self.followers)]:
            process.stop(signal.SIGTERM)
        for follower in self.log_followers:
            printed = Path(f"{follower.process.name}.out").read_text().split()
            if printed != follower.writer.acknowledged():
                raise Failure(f"{follower.process.name} has repeated lines")


def check_status(fault: Fault, machine: Machine) -> None:
    """Status must blame the part that has failed, and no other gate or ZooKeeper."""
    lines = run_as_step("bk-ledger", "status", "--all").stdout.splitlines()
    blamed = [line for line in lines
              if line.startswith(("problem\tgate ", "problem\tZooKeeper "))]
    if len(blamed) != 1 or not blamed[0].startswith(
            "problem\t" + fault.problem.format(f"{machine.name}:3180")):
        raise Failure(f"status has misreported the fault of {machine.gate.name}")


def await_gates() -> None:
    def do_all_serve() -> bool:
        roles = output_of("bk-ledger", "cluster", "servers").split()[1::2]
        return sorted(roles) == ["follower", "follower", "leader"]

    wait_until(do_all_serve, "the gates", pause=0.3)


def run_seed(site: Site, seed: int) -> None:
    step(f"GATES, with seed {seed}")
    rng = random.Random(f"{seed}/gates")
    machine = rng.choice(site.machines)
    clients = Clients(rng, site, machine, seed)
    for _ in range(rng.choice([1, 1, 2])):
        fault = rng.choice(FAULTS)
        let_pass(rng.random())
        clients.topic.send(5)
        fault.begin(machine)
        # Some faults end before the clients move, and some just while they do.
        if rng.random() < 0.3:
            let_pass(rng.uniform(0, 8))
        else:
            if rng.random() < 0.3:
                check_status(fault, machine)
            clients.await_progress()
        fault.end(machine)
        await_gates()
        clients.await_progress()
        machine = rng.choice(site.machines)
    clients.finish()
    check_survivors()
    Process.all[:] = [process for process in Process.all if process.is_running()]
    step(f"the gates have passed seed {seed}")


def run_test(first_seed: int, count: int) -> None:
    conditions = Conditions(first_seed, has_network=False)
    site = Site(conditions, has_gates=True)
    for seed in range(first_seed, first_seed + count):
        try:
            run_seed(site, seed)
        except Failure as failure:
            raise Failure(f"seed {seed}: {failure}") from None
