"""The random tests that "make explore" runs, and their command lines."""

from collections.abc import Callable
from dataclasses import dataclass


@dataclass(frozen=True)
class Test:
    # A name has the form FAMILY or FAMILY/VARIANT. Each family gets equal time.
    name: str
    command: Callable[[int], list[str]]
    # The test contains the product's code, so it cannot test other programs.
    is_linked: bool = False
    # The test builds thousands of disk images, so its folder is in /dev/shm.
    is_in_memory: bool = False

    @property
    def family(self) -> str:
        return self.name.partition("/")[0]


def seed_after(*words: str) -> Callable[[int], list[str]]:
    return lambda seed: [*words, str(seed)]


def all_tests(build: str) -> list[Test]:
    """Return the tests, the shortest first, so that a brief search reaches them all."""
    return [
        *(Test(f"hub/{name}", seed_after(f"{build}/t/hub_{name}"), is_linked=True)
          for name in ("jobs", "mixed", "promise", "regions", "requests", "steering")),
        Test("clock", seed_after(f"{build}/t/clock_random"), is_linked=True),
        Test("reader", seed_after(f"{build}/t/read_ahead"), is_linked=True),
        Test("simulator", lambda seed: [f"{build}/t/cluster", str(seed), str(seed + 49)],
             is_linked=True),
        Test("partitions",
             lambda seed: [f"{build}/t/cluster", "hubs", str(seed), str(seed + 49)],
             is_linked=True),
        Test("stalls",
             lambda seed: [f"{build}/t/cluster", "queues", str(seed), str(seed + 49)],
             is_linked=True),
        Test("unique",
             lambda seed: [f"{build}/t/cluster", "unique", str(seed), str(seed + 49)],
             is_linked=True),
        Test("order",
             lambda seed: [f"{build}/t/cluster", "order", str(seed), str(seed + 49)],
             is_linked=True),
        Test("mixed",
             lambda seed: [f"{build}/t/cluster", "mixed", str(seed), str(seed + 49)],
             is_linked=True),
        Test("disks",
             lambda seed: [f"{build}/t/cluster", "disks", str(seed), str(seed + 49)],
             is_linked=True),
        Test("growth",
             lambda seed: [f"{build}/t/cluster", "growth", str(seed), str(seed + 49)],
             is_linked=True),
        Test("parking",
             lambda seed: [f"{build}/t/cluster", "parking", str(seed), str(seed + 49)],
             is_linked=True),
        Test("powerloss/meta", seed_after(f"{build}/t/powerloss", "meta", "200"),
             is_linked=True, is_in_memory=True),
        Test("powerloss/bookie", seed_after(f"{build}/t/powerloss", "bookie", "200"),
             is_in_memory=True),
        Test("shipping/races",
             lambda seed: [f"{build}/t/histories", "races", str(seed), "200"],
             is_linked=True),
        *(Test(f"shipping/{name}", seed_after("t/random/shipping/run", name))
          for name in ("logrotate", "svlogd", "rotatelogs", "log4j", "counter")),
        Test("plain", seed_after("t/random/shipping/run", "--plain", "logrotate")),
        Test("records", seed_after("t/random/shipping/run", "--records", "logrotate")),
        Test("omit/own", seed_after("t/random/shipping/run", "--rules", "logrotate")),
        Test("omit/admitted", seed_after("env", "BK_TEST_ADMITTED=1",
                                         "t/random/shipping/run", "--rules",
                                         "logrotate")),
        Test("readme", seed_after("t/random/shipping/run", "readme")),
        *(Test(f"rules/{name}", seed_after("t/random/rules/run", name))
          for name in ("journal", "listen")),
        Test("periods", seed_after("t/random/periods/run"), is_linked=True),
        Test("tally", seed_after("t/random/tally/run"), is_linked=True),
        Test("fields", seed_after("t/random/fields/run"), is_linked=True),
        Test("intruder", seed_after("t/random/intruder/run"), is_linked=True),
        Test("admitted", seed_after("env", "BK_TEST_ADMITTED=1", "t/random/shipping/run",
                                    "logrotate")),
        Test("failover", seed_after("t/random/failover/run")),
        Test("backup", seed_after("t/random/backup/run")),
        Test("queues", seed_after("t/random/queues/run")),
        Test("ordered", seed_after("t/random/queues/run", "--order")),
        Test("priorities", seed_after("t/random/queues/run", "--priority")),
        Test("workers", seed_after("t/random/queues/run", "--workers"), is_linked=True),
        Test("gates", lambda seed: ["t/random/operator/run", "--gates", str(seed), "5"],
             is_linked=True),
        Test("operator", seed_after("t/random/operator/run")),
        Test("machines", seed_after("t/random/operator/run", "--machines")),
    ]
