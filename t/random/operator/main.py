"""main.py [--machines | --gates] SEED EPISODES: runs one seed of a random test.

With --machines, that is the test in unattended.py, and with --gates the one in gates.py.
The remaining test checks that "bk-ledger status" and its advice can be trusted.

Each episode adds a writer, causes one or two faults, and lets the operator follow the
printed advice until status exits 0. Status also runs directly after each fault.
Whenever it exits 0, each bookie must have every acknowledged entry that is assigned
to it. At the end, the live writers must still work, and every line is read back
unless retention was allowed to delete it. No program may ever crash. With a
faultless seed, the episodes only add writers, and there must be no alarm.

The seed determines the conditions, the writers and the faults, but not the timing or
the bookies that the product picks for a ledger. A failure may therefore take several
runs to repeat. The script "run" provides the empty folder and private namespaces.
"""

import os
import random
import shutil
import sys
import traceback
from pathlib import Path

import gates
import unattended
from advice import Operator
from alarms import Stalls, check_no_alarm, raise_alarm
from archive import fill_disks, verify_archive
from cluster import Cluster
from conditions import RETENTION_INTERVAL, Conditions
from costs import Costs
from disks import MIB
from faults import Faults
from process import (Failure, check_survivors, exit_on_signals, kill_all, let_pass,
                     output_of, postponed, step)
from writers import (LogWriter, Publisher, Writer, check_costs, verify_finished,
                     verify_retention)

KINDS = ["busy", "idle", "dead", "closed", "quiet", "lively"]


def start_log_writer(rng: random.Random, cluster: Cluster, name: str,
                     *options: str) -> LogWriter:
    widest = cluster.max_ensemble
    quorums = rng.choice(["", "-E3 -W3 -A2", "-E3 -W2 -A2",
                          f"-E{widest} -W{widest - 1} -A2"]).split()
    rollover = rng.choice(["", "--roll-size 4k"]).split()
    return LogWriter(name, *quorums, *rollover, *options, host=cluster.writer_host,
                     limits=cluster.conditions.choose_limits())


def store_first_lines(rng: random.Random, writer: Writer) -> None:
    for _ in range(rng.randint(1, 3)):
        writer.store(rng.choice([1, 2, 30, 400]))


def start_writer(rng: random.Random, cluster: Cluster, kind: str, name: str) -> Writer:
    """Start a writer. The kinds quiet and lively publish to a topic."""
    writer: Writer
    if kind in ("quiet", "lively"):
        writer = Publisher(name, "--wait")
    else:
        # A fault can leave too few bookies for a writer that does not wait.
        writer = start_log_writer(rng, cluster, name, *["--wait"] * (kind == "busy"))
    store_first_lines(rng, writer)
    if kind in ("busy", "lively"):
        writer.keep_busy()
    elif kind == "dead":
        writer.send(rng.choice([0, 500]))
        writer.kill()
    elif kind == "closed":
        writer.finish()
    return writer


def run_faultless_episode(rng: random.Random, cluster: Cluster,
                          operator: Operator) -> None:
    writers = operator.writers
    kind = rng.choice([kind for kind in KINDS if kind != "dead"])
    writers.append(start_writer(rng, cluster, kind, f"{kind}{len(writers)}"))
    cluster.change_conditions()
    let_pass(RETENTION_INTERVAL)
    for problem in operator.status():
        raise_alarm(problem.text)
    verify_retention(writers)


def run_episode(rng: random.Random, cluster: Cluster, operator: Operator) -> int:
    """Return the number of faults."""
    writers = operator.writers
    kind = rng.choice(KINDS)
    writers.append(start_writer(rng, cluster, kind, f"{kind}{len(writers)}"))
    cluster.change_conditions()
    if rng.random() < 0.5:  # Otherwise the fault coincides with the change.
        cluster.conditions.await_effect()
        verify_retention(writers)
    if rng.random() < 0.6:
        cluster.repair.stop()
    elif not cluster.repair.is_running():
        cluster.repair.start()
    faults = Faults(rng, cluster, writers)
    if rng.random() < 0.4:
        victim = start_log_writer(rng, cluster, f"victim{len(writers)}")
        writers.append(victim)
        store_first_lines(rng, victim)
        faults.cause_outage(victim)
    else:
        faults.cause_one()
    if rng.random() < 0.4:
        operator.status()
        faults.cause_one()
    cluster.change_conditions()
    operator.restore_health()
    cluster.replenish()
    cluster.await_registrations()
    verify_retention(writers)
    return faults.count


def run_test(seed: int, episodes: int) -> None:
    rng = random.Random(seed)
    has_zookeeper = seed % 2 == 0
    conditions = Conditions(seed, has_network=has_zookeeper)
    size = rng.randint(3, 5)
    cluster = Cluster(size, rng.randint(3, min(size, 4)), conditions, has_zookeeper)
    if has_zookeeper and rng.random() < 0.5:
        output_of("bk-ledger", "cluster", "set", "lost-delay=3s")
    costs = Costs(os.environ["BK_CLUSTER"])
    archived = fill_disks(cluster, seed) if conditions.has_full_disks else 0
    if conditions.is_faultless:
        cluster.repair.start()
    kinds = ["busy", "idle", "closed" if conditions.is_faultless else "dead", "quiet"]
    writers = [start_writer(rng, cluster, kind, f"{kind}{number}")
               for number, kind in enumerate(kinds)]
    operator = Operator(cluster, writers)
    faults = 0
    for episode in range(1, episodes + 1):
        step(f"EPISODE {episode}")
        # Choices that depend on timing must not affect the later episodes.
        rng = random.Random(f"{seed}/{episode}")
        if conditions.is_faultless:
            run_faultless_episode(rng, cluster, operator)
        else:
            faults += run_episode(rng, cluster, operator)
        costs.sample(bookie.process for bookie in cluster.bookies)

    step("END: finish the live writers, and read everything back")
    conditions.correct_clock()
    for writer in writers:
        if not writer.process.may_exit:
            writer.finish()
    verify_finished(writers, {b.id: len(b.damaged_logs) for b in cluster.bookies})
    if conditions.has_full_disks:
        verify_archive()
    operator.restore_health()
    check_costs(costs, writers, faults=faults, servers=len(cluster.servers()),
                other_bytes=archived, other_ledgers=archived // MIB)
    if conditions.is_faultless:
        check_no_alarm()


def main() -> int:
    seed, episodes = map(int, sys.argv[-2:])
    test = {"--machines": unattended.run_test,
            "--gates": gates.run_test}.get(sys.argv[1], run_test)
    exit_on_signals()
    Stalls.watch()
    step(f"seed {seed}, with the programs in {Path(shutil.which('bk-add') or '').parent}")
    try:
        test(seed, episodes)
        check_survivors()
    except Failure as failure:
        postponed.insert(0, failure)
    except Exception:
        postponed.insert(0, Failure(traceback.format_exc()))
    finally:
        kill_all()
    if not postponed:
        step(f"seed {seed} passed")
        return 0
    for text in dict.fromkeys(map(str, postponed)):
        print(f"FAILED: {text}")
    programs = os.environ.get("PROGRAMS_DIR")
    print(f"The logs of seed {seed} are in {os.getcwd()}.\n"
          f"Repeat it with: {f'PROGRAMS_DIR={programs} ' if programs else ''}"
          f"t/random/operator/run {' '.join(sys.argv[1:])}")
    return 1


if __name__ == "__main__":
    sys.exit(main())
