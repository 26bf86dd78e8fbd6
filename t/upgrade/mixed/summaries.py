"""Changes logs at random with the programs of two releases, and checks every answer.

Usage: summaries.py OLD_BIN SEED STEPS

The cluster needs two bookies. The expected answers are computed from a plain read of each
log and from the metadata of each ledger, neither of which uses a summary. The old
release must give the same answers, and it defines the order of a merge.
"""

import json
import random
import subprocess
import sys
import time
from pathlib import Path

DAY = 86400
START = 1700000000
WRONG_CLOCKS = (946684800, 90000)
LOGS = ("a", "b")
OLD = sys.argv[1] + "/"
NEW = ""
rng = random.Random(sys.argv[2])


def run(release: str, *command: str, text: str = "") -> str:
    """Returns the output."""
    done = subprocess.run([release + command[0], *command[1:]], input=text,
                          capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, (release, command, done.stderr)
    return done.stdout


def stamp(seconds: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def read_all(log: str) -> list[tuple[int, str]]:
    """Returns the time in milliseconds and the text of each entry."""
    rows = map(json.loads, run(OLD, "bk-read", "-J", log).splitlines())
    return [(row["ts"], row["payload"]) for row in rows]


def ledgers(log: str) -> list[str]:
    return run(OLD, "bk-ledger", "list", "-o", "%l\n", log).split()


class Writers:
    """Appends lines whose times mostly ascend."""

    def __init__(self) -> None:
        known = [ms // 1000 for log in LOGS for ms, _ in read_all(log)]
        self.now = max([START, *known])
        self.release = NEW

    def lines(self, count: int) -> str:
        text = ""
        for _ in range(count):
            self.now += rng.choices((1, 60, DAY // 4, 31 * DAY), (300, 300, 10, 1))[0]
            late = rng.choices((0, 2, 100, DAY), (80, 15, 4, 1))[0]
            seconds = self.now - late
            if rng.random() < 0.04:
                seconds = rng.choice(WRONG_CLOCKS) + rng.randrange(1000)
            text += f"{stamp(seconds)} id{rng.randrange(40)} line\n"
        return text

    def add(self, log: str) -> None:
        if rng.random() < 0.2:
            self.release = rng.choices((NEW, OLD), (3, 1))[0]
        size = rng.choice(("60B", "150B", "150B", "1M"))
        reuse = ["--reuse-ledger"] * (rng.random() < 0.7)
        run(self.release, "bk-add", "--line-time", "--roll-size", size, *reuse, log,
            text=self.lines(rng.randrange(1, 50)))

    def take_turns(self, log: str) -> None:
        """Lets both releases append to one parked ledger."""
        for _ in range(3):
            run(rng.choice((NEW, OLD)), "bk-add", "--line-time", "--roll-size", "1M",
                "--reuse-ledger", log, text=self.lines(rng.randrange(1, 30)))

    def kill(self, log: str) -> None:
        command = [self.release + "bk-add", "--line-time", "--reuse-ledger",
                   "-o", "%e\n", log]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, text=True) as writer:
            assert writer.stdin and writer.stdout
            writer.stdin.write(self.lines(5))
            writer.stdin.flush()
            assert writer.stdout.readline()
            writer.kill()
        run(self.release, "bk-ledger", "close", log)


def truncate(release: str, log: str) -> None:
    ids = ledgers(log)
    run(release, "bk-ledger", "truncate", "-qy", "--before",
        ids[rng.randrange(len(ids) // 3 + 1)], log)


def retain(release: str, log: str) -> None:
    """Applies a limit, and lifts it so that no ledger expires during a check."""
    run(release, "bk-ledger", "set", "-qy", "--keep-size", rng.choice(("4K", "8K")), log)
    run(release, "bk-ledger", "compact", "-q")
    run(release, "bk-ledger", "set", "-qy", "--keep-size", "0", log)


def index(release: str, log: str) -> None:
    run(release, "bk-ledger", "index", "-q", log)


def copy(release: str, log: str) -> None:
    with Path("export").open("wb") as out:
        subprocess.run([release + "bk-ledger", "export", log], stdout=out, check=True)
    run(release, "bk-ledger", "delete", "-y", log)
    with Path("export").open("rb") as source:
        subprocess.run([rng.choice((NEW, OLD)) + "bk-ledger", "import", log],
                       stdin=source, check=True)


def check_periods(log: str) -> None:
    entries = read_all(log)
    times = [ms // 1000 for ms, _ in entries] or [START]
    for _ in range(4):
        since = rng.choice(times) + rng.randrange(-2, 3)
        until = since + rng.choice((1, 200, 5000, 40 * DAY, 20000 * DAY))
        options = ["--since", f"@{since}", "--until", f"@{until}"]
        if rng.random() < 0.3:
            options, until = options[:2], 1 << 40
        elif rng.random() < 0.2:
            options, since = options[2:], 0
        expected = [text for ms, text in entries if since * 1000 <= ms < until * 1000]
        if rng.random() < 0.2:
            options, expected = [*options, "-n", "3"], expected[-3:]
        for release in (NEW, OLD):
            found = run(release, "bk-read", *options, log).splitlines()
            assert found == expected, (release, log, options, found, expected)


def check_figures(log: str) -> None:
    entries = read_all(log)
    row = json.loads(run(NEW, "bk-ledger", "logs", "-J", log))
    assert row["entries"] == len(entries), row
    assert row["size"] == sum(len(text) for _, text in entries), row
    assert json.loads(run(NEW, "bk-ledger", "du", "-J", log))["length"] == row["size"]


def check() -> None:
    since = ["--since", f"@{rng.choice(read_all('a'))[0] // 1000}"]
    for log in LOGS:
        check_periods(log)
        check_figures(log)
    for command in (["bk-ledger", "logs", "-J"], ["bk-ledger", "du", "-J"],
                    ["bk-read", "--merge", *LOGS], ["bk-read", "--merge", *since, *LOGS],
                    ["bk-read", "--merge", "--find", f"id{rng.randrange(40)}", *LOGS]):
        found, expected = run(NEW, *command), run(OLD, *command)
        assert found == expected, (command, found, expected)


def main() -> None:
    writers = Writers()
    for log in LOGS:
        writers.add(log)
    for step in range(int(sys.argv[3])):
        log = rng.choice(LOGS)
        changes = (writers.add, writers.take_turns, writers.kill)
        change = rng.choices(changes, (7, 2, 1))[0]
        change(log)
        upkeep = rng.choices((None, truncate, retain, index, copy), (12, 3, 2, 3, 1))[0]
        print(step, log, change.__name__, upkeep and upkeep.__name__, flush=True)
        if upkeep:
            upkeep(rng.choice((NEW, OLD)), log)
        if step % 2:
            check()
    check()


main()
