"""Tests that three machines with default settings need no operator.

Each episode takes one machine away or fills its disk, and renews one key before,
during or after that fault. No client waits longer than its default timeout, and yet
all running and new clients must succeed. When the fault is over, "bk-ledger status"
must return to 0 without any command, and each bookie must then have every
acknowledged entry. At the end, every line is read back unless retention was allowed
to delete it. In some episodes a writer on the machine dies, and its log is used during
the fault. No program may ever crash. With a faultless seed, the episodes only use
the clients, and there must be no alarm.

With an odd seed, the cluster has gates. The test then ends with gates.py.
"""

import random
import time
from collections.abc import Callable

import dead_writers
import gates
from alarms import check_no_alarm, raise_alarm
from cluster import zookeeper_mode
from conditions import RETENTION_INTERVAL, Conditions
from copies import acknowledged_lines, list_ledgers, verify_copies
from costs import Costs
from machines import CLUSTER, Machine, Site
from process import (Failure, attempt, check_survivors, let_pass, output_of, run_as_step,
                     step, wait_until)
from retention import DAY, Limits
from writers import (Follower, LogWriter, Publisher, Shipper, Writer, check_costs,
                     verify_finished, verify_retention)

ROLL_SECONDS = 5


class Clients:
    def __init__(self, conditions: Conditions):
        limits = self.choose_limits = conditions.choose_limits
        # The follower and the log of visits need every line.
        month = Limits(30 * DAY if conditions.has_retention else 0)
        output_of("bk-ledger", "create", *month.options(), "visits")
        log = LogWriter("rolling0", "--roll-time", f"{ROLL_SECONDS}s", limits=month)
        topic = Publisher("lively0")
        self.busy = [log, topic, LogWriter("busy0", limits=limits()),
                     Shipper("shipped0", limits())]
        self.idle = [LogWriter("idle0", limits=limits()), Publisher("quiet0")]
        self.visits: list[str] = []
        self.finished: list[Writer] = []
        output_of("hub-sub", "-s", "live", "-c", "0", topic.name)
        for writer in self.busy + self.idle:
            writer.store(3)
        for writer in self.busy:
            writer.keep_busy(pause=0.2)
        self.followers = [Follower(log, "bk-read", "-F"),
                          Follower(topic, "hub-sub", "-s", "live")]

    def writers(self) -> list[Writer]:
        return self.busy + self.idle + self.finished

    def use_new(self) -> None:
        """Write and read a new log and a new topic, and continue an earlier log."""
        number = len(self.finished)
        for writer in (LogWriter(f"new{number}", limits=self.choose_limits()),
                       Publisher(f"news{number}")):
            writer.finish()
            writer.verify()
            self.finished.append(writer)
        output_of("bk-add", "-m", str(number), "visits")
        self.visits.append(str(number))
        if (found := output_of("bk-read", "visits").split()) != self.visits:
            raise Failure(f"the log of visits has {found} instead of {self.visits}")

    def start_victim(self, rng: random.Random, machine: Machine) -> LogWriter:
        """Start a writer that is to die with its machine."""
        victim = LogWriter(f"victim{len(self.finished)}", host=machine,
                           limits=self.choose_limits())
        self.finished.append(victim)
        victim.store(rng.choice([1, 30, 400]))
        return victim

    def use_all(self, rng: random.Random) -> None:
        self.use_new()
        step("check the running clients")
        for writer in self.idle:
            if rng.random() < 0.4:
                writer.store(1)
        for writer in self.busy:
            writer.await_acknowledgements()
        for follower in self.followers:
            follower.catch_up()

    def finish(self) -> None:
        for writer in self.busy + self.idle:
            writer.finish()
        for follower in self.followers:
            follower.catch_up()


def reboot(machine: Machine) -> None:
    machine.power_on()
    machine.start_services()


# Each fault, with the action that ends it.
FAULTS: list[tuple[Callable[[Machine], None], Callable[[Machine], None]]] = [
    (Machine.power_off, reboot),
    (Machine.shut_down, reboot),
    (lambda m: m.set_plugged(False), lambda m: m.set_plugged(True)),
    (Machine.fill_disk, Machine.free_disk),
]


def await_exclusion(machine: Machine) -> None:
    """Wait until the machine's bookie is no longer registered as writable."""
    def is_excluded() -> bool:
        check_survivors()
        return f"{machine.bookie_id} up writable" not in output_of(
            "bk-ledger", "bookies", "-o", r"%i %s %m\n").replace("silent", "up")

    wait_until(is_excluded, f"the cluster to exclude {machine.name}", pause=0.5)
    result = run_as_step("bk-ledger", "status")
    if result.returncode != 1 or machine.bookie_id not in result.stdout:
        raise Failure(f"status does not report the fault of {machine.name}")


def await_health(site: Site, clients: Clients) -> None:
    """Wait for status to exit 0, and check that it is right."""
    def is_healthy() -> bool:
        check_survivors()
        acknowledged = acknowledged_lines(clients.writers())
        ledgers = list_ledgers()
        if attempt("bk-ledger", "status").returncode != 0:
            return False
        step("status is 0")
        with site.conditions.full_speed():
            count = verify_copies(clients.writers(), acknowledged, ledgers)
        step(f"verified {count} copies")
        return True

    site.await_zookeeper()
    try:
        wait_until(is_healthy, "status to return to 0", pause=1)
    except Failure:
        run_as_step("bk-ledger", "status")
        raise


def run_episode(rng: random.Random, site: Site, clients: Clients, fault: int) -> None:
    begin, end = FAULTS[fault]
    machine = rng.choice(site.machines)
    key = rng.choice([*site.identities, site.identities[-1]])
    step(f"ZooKeeper on {machine.name} is a {zookeeper_mode(machine)}")
    site.change_conditions()
    if rng.random() < 0.5:  # Otherwise the fault coincides with the change.
        site.conditions.await_effect()
        verify_retention(clients.writers())
    steps: list[Callable[[], None]] = [lambda: begin(machine)]
    if rng.random() < 0.6:
        victim = clients.start_victim(rng, machine)
        steps = [lambda: victim.send(rng.choice([0, 500])), lambda: victim.kill(), *steps,
                 lambda: clients.use_all(rng),
                 lambda: dead_writers.use_log(rng, victim, usable_bookies=2)]
    else:
        steps += [lambda: clients.use_all(rng)]
    # Some faults end before the cluster has noticed them.
    if rng.random() < 0.75:
        steps += [lambda: await_exclusion(machine), lambda: clients.use_all(rng)]
    steps += [lambda: end(machine)]
    steps.insert(rng.randint(0, len(steps)), lambda: site.renew_key(key))
    steps.insert(rng.randint(0, len(steps)), site.change_conditions)
    for action in steps:
        action()
    clients.use_all(rng)
    verify_retention(clients.writers())
    await_health(site, clients)


def run_faultless_episode(rng: random.Random, site: Site, clients: Clients) -> None:
    site.change_conditions()
    let_pass(RETENTION_INTERVAL)
    clients.use_all(rng)
    verify_retention(clients.writers())
    if (result := run_as_step("bk-ledger", "status")).returncode != 0:
        raise_alarm(result.stdout)


def run_test(seed: int, episodes: int) -> None:
    conditions = Conditions(seed, has_network=True)
    site = Site(conditions, has_gates=seed % 2 == 1)
    costs, began = Costs(CLUSTER), time.monotonic()
    clients = Clients(conditions)
    faults = random.Random(seed).sample(range(len(FAULTS)), len(FAULTS))
    for episode in range(episodes):
        step(f"EPISODE {episode + 1}")
        rng = random.Random(f"{seed}/{episode}")
        if conditions.is_faultless:
            run_faultless_episode(rng, site, clients)
        else:
            run_episode(rng, site, clients, faults[episode % len(faults)])
        costs.sample(machine.bookie.process for machine in site.machines)
    step("END: finish the running clients, and read everything back")
    conditions.correct_clock()
    clients.finish()
    verify_finished(clients.writers(), damaged_logs={})
    await_health(site, clients)
    # A new key breaks connections, so it counts as the second fault of its episode.
    check_costs(costs, clients.writers(),
                faults=0 if conditions.is_faultless else 2 * episodes,
                servers=sum(len(machine.services) for machine in site.machines),
                other_ledgers=len(clients.visits)
                + int(time.monotonic() - began) // ROLL_SECONDS)
    if conditions.is_faultless:
        check_no_alarm()
    elif site.has_gates:
        gates.run_seed(site, seed)
