"""The machine web sends random raw operations, between the runs of honest writers.

Some operations form bursts, whose calls are in flight together.
The checker knows nothing of the rules. It reads every log as the server, in full and for
random periods. The logs of db must be as their writers left them. Each log of web must
begin with whatever any earlier reading has shown, and no response may reveal data of db.
Finally, aftermath.py checks that backups and repairs still work for db.
"""

import os
import random
import re
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable

from aftermath import check_aftermath
from process import Failure, attempt, output_of, step
from seeds import run_seed

OWN = ("app.web", "parked.web", "unsorted.web")
FOREIGN = ("app.db", "parked.db")
OPTIONS: dict[str, list[str]] = {
    "app": [], "parked": ["--reuse-ledger"], "unsorted": ["--line-time"]}
KEYS = ("bk.times", "bk.parked", "bk.earlier", "bk.outliers", "bk.closed.at", "bk.copied",
        "bk.lost", "bk.lag", "bk.line-times", "bk.run", "bk.name", "bk.chain", "bk.claim")
PIPELINED = ("get", "list", "create", "set", "delete", "commit")
DAY_MS = 86_400_000

Entry = tuple[str, int]  # The text, and its time in Unix seconds.
Accepts = Callable[[str, str], bool]  # Judges the status and the data of a response.
Call = tuple[tuple[str, ...], Accepts | None]


class RawClient:
    """A connection of t/lib/helper/raw-client.c."""

    def __init__(self, machine: str):
        self.child = subprocess.Popen(
            ["raw-client", os.environ["GATE"], f"{machine}.key", "client.peers"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
            text=True)

    def send(self, *commands: str) -> tuple[str, str]:
        """Only the last command may have a response. Return its status and data."""
        self.post(*commands)
        return self.receive(commands)

    def post(self, *commands: str) -> None:
        assert self.child.stdin is not None
        print(*commands, sep="\n", file=self.child.stdin, flush=True)

    def receive(self, commands: tuple[str, ...]) -> tuple[str, str]:
        assert self.child.stdout is not None
        status, _, data = self.child.stdout.readline().rstrip("\n").partition(" ")
        if not status:
            raise Failure(f"the raw client exited at {commands}")
        return status, data


class Checker:
    def __init__(self, rng: random.Random):
        self.rng = rng
        self.seen: dict[str, list[Entry]] = {log: [] for log in OWN + FOREIGN}

    def read(self, log: str, *options: str) -> list[Entry]:
        """Like a writer that was killed, the intruder may leave unconfirmed entries."""
        result = attempt("bk-read", "-o", "%s %T\\n", *options, log)
        if result.returncode != 0 and (
                log in FOREIGN or "is unconfirmed" not in result.stderr):
            raise Failure(f"bk-read {options} {log} failed: {result.stderr}")
        fields = (line.rpartition(" ") for line in result.stdout.splitlines())
        return [(text, int(ms) // 1000) for text, _, ms in fields]

    def check(self, log: str, added: list[str]) -> None:
        before, now = self.seen[log], self.read(log)
        if now[:len(before)] != before:
            raise Failure(f"{log} has lost or changed entries: {before} became {now}")
        new = [text for text, _ in now[len(before):]]
        if new[len(new) - len(added):] != added or (log in FOREIGN and new != added):
            raise Failure(f"{log} gained {new} instead of {added}")
        self.seen[log] = now
        for _, since in self.rng.sample(now, min(2, len(now))):
            wanted = Counter(e for e in now if e[1] == since)
            found = self.read(log, f"--since=@{since}", f"--until=@{since + 1}")
            if wanted - Counter(found):
                raise Failure(f"{log}: @{since} lacks {wanted - Counter(found)}")


class Intruder:
    def __init__(self, rng: random.Random):
        self.rng = rng
        self.client, self.server = RawClient("web"), RawClient("server")
        self.allowed = 0
        # During a burst, the calls whose responses are outstanding.
        self.held: list[Call] | None = None

    def send(self, *commands: str, accepts: Accepts | None = None) -> tuple[str, str]:
        self.client.post(*commands)
        if self.held is None or commands[-1].split()[0] not in PIPELINED:
            return self.receive(commands, accepts)
        self.held.append((commands, accepts))
        return "HELD", ""

    def receive(self, commands: tuple[str, ...],
                accepts: Accepts | None) -> tuple[str, str]:
        status, data = self.client.receive(commands)
        step(f"{'; '.join(commands)}: {status}")
        # A cookie names the random directory of the test.
        revealed = data.replace(os.getcwd(), "")
        if ".db" in revealed or "secret" in revealed:
            raise Failure(f"a response reveals {data}")
        if accepts is not None and not accepts(status, data):
            raise Failure(f"{commands} got {status} {data}")
        self.allowed += status == "OK"
        return status, data

    def survey(self) -> None:
        """The intruder is given all ids, which it could guess."""
        self.log = self.rng.choice(OWN * 3 + FOREIGN)
        self.chain = self.server.send(f"get -bk/names/{self.log}")[1]
        self.ledgers = output_of("bk-ledger", "list", "-o", "%l\\n", self.log).split()
        self.template = output_of("bk-ledger", "list", "-o", "%l\\n", OWN[0]).split()[0]
        self.client.post(f"load {self.template}")

    def ledger(self) -> str:
        return self.rng.choice(self.ledgers + self.ledgers[-1:] * len(self.ledgers) * 2)

    def time(self) -> int:
        now = int(time.time() * 1000)
        return self.rng.choice([1000, now - DAY_MS, now - 3000, now, now, now])

    def numbers(self, key: str) -> str:
        low, high = sorted([self.time(), self.time()])
        entries, count = self.rng.randrange(8), self.rng.choice([0, 1, 99])
        lag = [self.rng.choice([0, 1])] * self.log.startswith("unsorted")
        values: dict[str, list[object]]
        values = {"bk.times": [low, high, count, *lag],
                  "bk.parked": [1, entries, 9, low, high, count, high, *lag],
                  "bk.outliers": [entries, low, high, 0],
                  "bk.earlier": [1, len(self.ledgers), self.ledgers[-1], 0, 0, 1,
                                 len(self.ledgers), 9, 9, 1, 0, low, 0, low, high]}
        return "\\s".join(map(str, values.get(key, [self.rng.choice([1, low])])))

    def edits(self) -> list[str]:
        keys = self.rng.sample(KEYS[:4] * 4 + KEYS[4:], self.rng.randrange(3))
        edits = [f"key {key} {self.numbers(key)}" for key in keys]
        rare = [f"field ctime {self.time()}", "field digest 4", "field state 2",
                f"key {self.rng.choice(KEYS)}", "key bk.parked",
                f"fragment {self.rng.randrange(2)} {self.rng.randrange(4)} "
                + os.environ["BOOKIE"]]
        return edits + [edit for edit in rare if self.rng.random() < 0.1]

    def change_ledger(self) -> None:
        ledger = self.ledger()
        self.send(f"load {ledger}", *self.edits(), f"set {ledger} .")

    def close_ledger(self) -> None:
        ledger, edits = self.ledger(), self.edits()
        for last in range(-1, self.rng.randrange(12)):
            if self.send(f"load {ledger}", *edits, "field state 3", f"field last {last}",
                         f"set {ledger} .")[0] == "OK":
                break

    def append_ledger(self) -> None:
        new = self.send("id")[1]
        self.send(f"load {self.ledgers[-1]}", "field last -1", "field length 0",
                  f"field state {self.rng.choice([1, 1, 3])}", "key bk.stop",
                  *self.edits(), f"create {new} .")
        listed = self.rng.choice([new, new, new, self.template, self.ledger()])
        if self.held is not None:
            self.hold_append(listed)
        elif self.send(f"append {self.chain} {listed}")[0] == "OK":
            self.ledgers.append(listed)

    def hold_append(self, ledger: str) -> None:
        """The command "append" would wait for its reads and its write."""
        chain = f"-bk/chains/{self.chain}"
        page = f"{chain}/p0000000000"
        record = re.sub(r"(?<=\\ncount\\s)\d+", lambda count: str(int(count[0]) + 1),
                        self.server.send(f"get {chain}")[1])
        listing = self.server.send(f"get {page}")[1]
        self.send("begin", f"set {chain} {record}", f"set {page} {listing}{ledger}\\n",
                  "commit")

    def add_entries(self) -> None:
        ledger = self.ledger()
        to = f"{os.environ['BOOKIE']} {ledger}"
        for entry in range(self.rng.randrange(12)):
            flags = self.rng.choice(["-", "-", "b", "r", "rb", "c", "k"])
            lac = self.rng.choice([entry - 1, entry - 1, -1, entry + 5])
            length = self.rng.choice([0] * 9 + [-7])
            self.send(f"load {ledger}",
                      f"add {to} {flags} {lac} {entry} {self.time()} x {length}")
        self.send(f"lac {to} {self.rng.choice('--c')} {self.rng.randrange(-1, 12)}")

    def edit_chain(self) -> None:
        path = f"-bk/chains/{self.chain}"
        record = self.server.send(f"get {path}")[1]
        old, new = self.rng.choice([
            (r"count", r"first\\s1\\ncount"), (r"count\\s\d+", r"count\\s1"),
            (r"$", r"keep-age-ms\\s1\\n"), (r"$", r"keep-count\\s1\\n"),
            (r"ended|writing", "deleted"), (r"ended", "writing")])
        more: list[str]
        more = self.rng.choice([[], [f"delete -bk/names/{self.log}"],
                                [f"set {path}/p0000000000 bkpage\\s1\\n-\\n"]])
        self.send("begin", f"set {path} {re.sub(old, new, record, count=1)}", *more,
                  "commit")

    def touch_node(self) -> None:
        chain = f"-bk/chains/{self.chain}"
        path = self.rng.choice([
            self.ledger(), chain, f"{chain}/p0000000000", f"-bk/names/{self.log}",
            "-bk/names", "-bk/chains", "/00/0000", f"/cookies/{os.environ['BOOKIE']}"])
        verb = self.rng.choice(["get", "list", "delete", "set", "create"])
        is_foreign = self.log in FOREIGN and path.startswith(chain)
        self.send(f"{verb} {path} 1",
                  accepts=lambda status, _: status != "OK" or not is_foreign)

    def read_name(self) -> None:
        """The response shows whether the replies keep their order."""
        wanted = ("OK", self.chain) if self.log in OWN else ("EACCESS", "")
        self.send(f"get -bk/names/{self.log}", accepts=lambda *got: got == wanted)

    def act(self) -> None:
        self.rng.choice([self.change_ledger, self.close_ledger, self.append_ledger,
                         self.add_entries, self.edit_chain, self.touch_node])()

    def burst(self) -> set[str]:
        """Send the calls for several logs at once, and return those logs."""
        logs = set()
        self.held = []
        self.client.post("hold")
        for _ in range(4):
            self.survey()
            logs.add(self.log)
            for _ in range(self.rng.randrange(1, 4)):
                self.act()
            self.read_name()
        held, self.held = self.held, None
        self.client.post("release")
        for commands, accepts in held:
            self.receive(commands, accepts)
        return logs


def write(log: str, rng: random.Random, episode: int) -> list[str]:
    """Return the lines that an honest writer has stored."""
    kind, machine = log.split(".")
    word = "secret" if machine == "db" else "line"
    lines = [time.strftime("%FT%TZ", time.gmtime(time.time() - rng.randrange(9)))
             + f" {word} {episode}.{i}" for i in range(rng.randrange(1, 5))]
    with open("input", "w") as file:
        print(*lines, sep="\n", file=file)
    result = attempt("env", "-u", "BK_CLUSTER", f"BK_CONFIG={machine}.conf", "bk-add",
                     "--keep-time", "1h", *OPTIONS[kind], log, "input")
    step(f"bk-add {log} exited {result.returncode} {result.stderr}")
    # An intruder may stop the writers of its machine.
    if result.returncode != 0 and (machine == "db" or episode == 0):
        raise Failure(f"bk-add {log} failed")
    return lines if result.returncode == 0 else []


def limits(server: RawClient) -> dict[str, list[str]]:
    chains = {log: server.send(f"get -bk/names/{log}")[1] for log in OWN + FOREIGN}
    return {log: re.findall(r"keep-[a-z-]+..\d+", server.send(f"get -bk/chains/{id}")[1])
            for log, id in chains.items()}


def scenario(seed: int, episodes: int) -> None:
    rng = random.Random(seed)
    checker, intruder = Checker(rng), Intruder(rng)
    for log in OWN + FOREIGN:
        checker.check(log, write(log, rng, 0))
    first_limits = limits(intruder.server)
    for episode in range(1, episodes + 1):
        for log in sorted(intruder.burst()):
            checker.check(log, [])
        intruder.survey()
        for _ in range(4):
            for _ in range(3):
                intruder.act()
            checker.check(intruder.log, [])
        checker.check(intruder.log, write(intruder.log, rng, episode))
    for log in OWN + FOREIGN:
        checker.check(log, [])
    last_limits = limits(intruder.server)
    if last_limits != first_limits or not all(first_limits.values()):
        raise Failure(f"the limits {first_limits} became {last_limits}")
    check_aftermath(rng, intruder.send, FOREIGN)
    step(f"{intruder.allowed} operations were allowed")


if __name__ == "__main__":
    sys.exit(run_seed(scenario, "t/random/intruder/run"))
