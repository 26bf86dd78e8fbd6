"""Bounds what a run costs a cluster.

With F faults and data of the size D, which includes 100 bytes per record, a run may:

- send (6 + F) D bytes to the bookies;
- replace 2 F bookies in each ledger;
- leave F orphans, and the ledgers that F and rollover explain;
- leave 40 other nodes, and 6 for each server or log.

process.py also limits each wait for progress to 180 s.

Bookies lose their counters and ledgers are deleted, so a test takes a sample between
its episodes.

A shell test runs "costs.py CLUSTER BYTES_SENT NAME=NUMBER...", with the arguments of
Costs.check().
"""

import json
import re
import signal
import sys
from collections import Counter
from collections.abc import Iterable
from typing import Any

from alarms import Stalls
from process import Failure, Process, attempt, output_of, step, wait_until

HEADERS = 100  # the bytes that are added to a record
FIXED_BYTES = 256 * 1024  # for the records with which hubs open their shards
FIXED_NODES = 40
LEDGER_NODE = re.compile(r"/L\d+$")
SHARD_NODE = re.compile(r"/shards/\d+$")  # Their number is a setting.


def check_cost(what: str, cost: int, limit: int) -> None:
    step(f"COST {what}: {cost} of {limit}")
    if cost > limit:
        raise Failure(f"{what}: {cost}, expected at most {limit}")


def metrics_of(daemon: Process) -> dict[str, Any]:
    def reports() -> list[str]:
        return [line for line in daemon.log().split("\n")[:-1] if line[:1] == "{"]
    before = len(reports())
    daemon.child.send_signal(signal.SIGUSR1)
    wait_until(lambda: len(reports()) > before, f"the metrics of {daemon.name}", 0.005)
    metrics: dict[str, Any] = json.loads(reports()[-1])
    return metrics


def count_changes(ensembles: list[list[str]]) -> int:
    return sum(len(set(new) - set(old)) for old, new in zip(ensembles, ensembles[1:]))


class Costs:
    def __init__(self, cluster: str):
        self.cluster = cluster
        self.tool = ("env", f"BK_CLUSTER={cluster}", "bk-ledger")
        self.added: dict[object, int] = {}  # the bytes that each bookie has received
        # These three are indexed by ledger id.
        self.first_ensembles: dict[int, list[str]] = {}
        self.by_repair: Counter[int] = Counter()
        self.by_writer: Counter[int] = Counter()

    def list_ids(self, *options: str) -> list[str]:
        return output_of(*self.tool, "list", *options, "-o", r"%l\n").split()

    def sample_bookies(self, bookies: Iterable[Process | None]) -> None:
        for bookie in bookies:
            if bookie is not None and not bookie.may_exit:
                self.added[bookie] = metrics_of(bookie)["add_bytes"]

    def sample(self, bookies: Iterable[Process | None]) -> None:
        self.sample_bookies(bookies)
        # The command also fails if one of the ledgers has just been deleted.
        shown = attempt(*self.tool, "show", "-J", *self.list_ids())
        if not shown.stdout:
            raise Failure(f"bk-ledger show exited {shown.returncode}: {shown.stderr}")
        for item in map(json.loads, shown.stdout.splitlines()):
            id, ensembles = item["ledger"], [s["bookies"] for s in item["segments"]]
            self.by_writer[id] = count_changes(ensembles)
            self.by_repair[id] += count_changes(
                [self.first_ensembles.get(id, ensembles[0]), ensembles[0]])
            self.first_ensembles[id] = ensembles[0]

    def check(self, *, faults: int, records: int, size: int, ledgers: int,
              owners: int) -> None:
        """Judge a run that has stored `records` records with a total of `size` bytes.

        `owners` counts the servers and logs, each of which has a few nodes.
        """
        faults += Stalls.count
        check_cost("bytes sent", sum(self.added.values()),
                   (2 * 3 + faults) * (size + records * HEADERS) + FIXED_BYTES)
        check_cost("bookies replaced in one ledger",
                   max((self.by_writer + self.by_repair).values(), default=0), 2 * faults)
        nodes = output_of("tree-check", self.cluster, "nodes").splitlines()
        others = [node for node in nodes if not LEDGER_NODE.search(node)]
        check_cost("ledgers left", len(nodes) - len(others),
                   ledgers + owners * Stalls.count)
        check_cost("nodes left", sum(not SHARD_NODE.search(node) for node in others),
                   FIXED_NODES + 6 * owners)
        # A ledger that is being created or deleted is an orphan for a moment.
        wait_until(lambda: len(self.list_ids("--orphans")) <= faults,
                   f"all but {faults} orphans to be deleted", 0.5)


def main(cluster: str, added: str, *pairs: str) -> None:
    costs = Costs(cluster)
    costs.added[cluster] = int(added)
    try:
        costs.sample([])
        costs.check(**{name: int(n) for name, n in (pair.split("=") for pair in pairs)})
    except Failure as failure:
        sys.exit(str(failure))


if __name__ == "__main__":
    main(*sys.argv[1:])
