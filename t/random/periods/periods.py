"""periods.py SEED store|restored: checks that a period selects exactly its lines.

Each log has several kinds of disorder, and a file with the same name and lines. The
expected output comes from parsing that file. "store" writes and queries the logs, and
"restored" only queries them.
"""

import random
import subprocess
import sys
import time
from collections.abc import Callable
from datetime import datetime, timedelta, timezone
from functools import cache
from itertools import accumulate
from pathlib import Path

EPOCH = datetime.fromtimestamp(0, timezone.utc)
MS = timedelta(milliseconds=1)
START = 1600000000_000
MINUTE = 60_000
FORMATS = ["%Y-%m-%dT%H:%M:%S.%f%z", "::1 - - [%d/%b/%Y:%H:%M:%S %z]"]
LOGS = ["closed", "rolled", "open", "parked", "crashed", "encrypted"]
KEY = ["--seal", "key"]
PERIODS = 4

rng = random.Random(" ".join(sys.argv[1:]))


def slow_requests(times: list[int]) -> list[int]:
    longest = rng.choice([500, 30_000, 5 * MINUTE])
    return [ms - rng.randrange(longest) * (rng.random() < 0.02) for ms in times]


def buffering_workers(times: list[int]) -> list[int]:
    buffers: list[list[int]] = [[], [], [], []]
    written = []
    for ms in times:
        buffer, = rng.choices(buffers, [8, 4, 2, 1])
        buffer.append(ms)
        if len(buffer) == 30:
            written += buffer
            buffer.clear()
    return sum(buffers, written)


def replay(times: list[int]) -> list[int]:
    """One of two senders is cut off, and then catches up while the other goes on."""
    first, end = sorted(rng.sample(range(len(times)), 2))
    late = {i: end + (i - first) / 20 for i in range(first, end, 2)}
    return [times[i] for i in sorted(range(len(times)), key=lambda i: late.get(i, i))]


def wrong_clock(times: list[int]) -> list[int]:
    error = rng.choice([-480, -7, 3, 60]) * MINUTE
    return [ms + error * (rng.random() < 0.2) for ms in times]


def wild_date(times: list[int]) -> list[int]:
    times[rng.randrange(len(times))] += rng.choice([-7000, -30, 900]) * 1440 * MINUTE
    return times


DISORDERS = [slow_requests, buffering_workers, replay, wrong_clock, wild_date]


def make_lines(log: str) -> list[str]:
    form, zone = rng.choice(FORMATS), timezone(timedelta(hours=rng.randint(-11, 12)))
    clock, times = START, []
    for disorder in rng.sample(DISORDERS, len(DISORDERS)):
        steps = rng.choices([0, 1, 300, 9000], k=rng.choice([50, 600, 3000]))
        times += disorder(list(accumulate(steps, initial=clock)))
        clock += sum(steps)
    return [f"{(EPOCH + ms * MS).astimezone(zone):{form}} | "
            f"{log} line{i} user{rng.randrange(40)}\n"
            for i, ms in enumerate(times)]


@cache
def parse(log: str) -> list[tuple[int, str]]:
    lines = Path(log).read_text().splitlines()
    form = FORMATS[lines[0].startswith("::1")]
    return [((datetime.strptime(line.partition(" | ")[0], form) - EPOCH) // MS, line)
            for line in lines]


def iso(ms: int) -> str:
    return (EPOCH + ms * MS).isoformat(timespec="milliseconds")


def run(*command: str) -> list[str]:
    done = subprocess.run(command, capture_output=True, text=True, timeout=300)
    if done.returncode != 0 or (command[0] == "bk-add" and "moved" in done.stderr):
        sys.exit(f"FAILED: {command} exited {done.returncode}: {done.stderr}")
    return done.stdout.splitlines()


def expect(want: list[str], *command: str,
           view: Callable[[list[str]], list[str]] = list) -> None:
    if view(got := run(*command)) != view(want):
        sys.exit(f"FAILED: {command} printed {len(got)} lines instead of {len(want)}: "
                 f"{sorted(set(got) ^ set(want))[:3]}")


def choose_period(log: str) -> tuple[int, int]:
    entries = parse(log)
    anchor, _ = rng.choice([min(entries), max(entries), *rng.sample(entries, 8)])
    length = rng.choice([1, 1000, MINUTE, 10 * MINUTE, 100 * MINUTE])
    since = anchor + rng.randint(-1, 1) - rng.choice([0, length])
    return since, since + length


def check_period(log: str) -> None:
    since, until = choose_period(log)
    is_encrypted = log == "encrypted"
    read = ["bk-read", *KEY * is_encrypted, log, "--since", iso(since)]
    period = [*read, "--until", iso(until)]
    newer = [line for ms, line in parse(log) if ms >= since]
    want = [line for ms, line in parse(log) if since <= ms < until]
    n, word = rng.choice([1, 7, 200, 5000]), f"user{rng.randrange(40)}"
    matches = [line for line in want if word in line.split()]

    expect(want, *period)
    expect(want, *period, "-f", "-n", "+0")
    expect(want[-n:], *period, "-n", str(n))
    expect(want[n:], *period, "-n", f"+{n}")
    expect(matches, *period, "--find", word)
    expect(matches[-3:], *period, "--find", word, "-n", "3")
    if not is_encrypted:
        other = rng.choice([name for name in LOGS if name not in (log, "encrypted")])
        expect(want + [line for ms, line in parse(other) if since <= ms < until],
               *period, "--merge", other, view=sorted)
    settings = f"since {iso(since)}\n" + "seal key\n" * is_encrypted
    expect(newer, "libbk_select", "read", log, settings)
    expect(newer[-n:], "libbk_select", "read", log, f"{settings}last {n}")
    expect(newer, *read, "--cursor", "cursor")
    expect([], *read, "--cursor", "cursor")
    Path("cursor").unlink()


def check_cursor(log: str) -> None:
    """Successive runs print each line once, and never one that is too new."""
    search = rng.choice(["", "--find user7"]).split()
    read = ["bk-read", *KEY * (log == "encrypted"), log, "--cursor", "cursor", *search]
    left = [entry for entry in parse(log) if not search or entry[1].endswith(" user7")]
    for until in sorted(choose_period(log)[1] for _ in range(3)):
        got = run(*read, "--until", iso(until))
        if got != [line for ms, line in left[:len(got)] if ms < until]:
            sys.exit(f"FAILED: {read} printed wrong lines until {iso(until)}")
        del left[:len(got)]
        if left and not search and left[0][0] < until:
            sys.exit(f"FAILED: {read} stopped before {iso(until)}")
    expect([line for _, line in left], *read)
    Path("cursor").unlink()


def check(log: str) -> None:
    expect([f"{ms} {line}" for ms, line in parse(log)],
           "bk-read", *KEY * (log == "encrypted"), "-o", "%T %s\n", log)
    for _ in range(PERIODS):
        check_period(log)
    check_cursor(log)


def ship(log: str, runs: int, *options: str) -> None:
    lines = make_lines(log)
    ends = [*sorted(rng.sample(range(1, len(lines)), runs - 1)), len(lines)]
    for first, end in zip([0, *ends], ends):
        with open(log, "a") as file:
            file.writelines(lines[first:end])
        run("bk-ship", "--plain", "--line-time", *options, log, log)


def follow(log: str, writers: list[subprocess.Popen[bytes]]) -> None:
    Path(log).write_text("".join(make_lines(log)))
    writers.append(subprocess.Popen(
        ["bk-ship", "-qF", "--plain", "--line-time", log, log]))
    deadline = time.monotonic() + 180
    while subprocess.getoutput(f"bk-read -n 1 {log}") != parse(log)[-1][1]:
        if time.monotonic() > deadline:
            sys.exit(f"FAILED: the log {log} stays incomplete")
        time.sleep(0.1)


def store(writers: list[subprocess.Popen[bytes]]) -> None:
    ship("closed", 1)
    run("bk-ledger", "close", "closed")
    ship("rolled", 3, "--roll-size", rng.choice(["10k", "80k"]))
    ship("parked", 8)
    ship("encrypted", 3, *KEY)
    follow("open", writers)
    follow("crashed", writers)
    writers[-1].kill()
    writers[-1].wait()
    run("bk-ledger", "index", "-q", "closed", "rolled")


def main() -> None:
    writers: list[subprocess.Popen[bytes]] = []
    try:
        if sys.argv[2] == "store":
            store(writers)
        for log in LOGS:
            check(log)
        if writers:
            for log in "crashed", "parked":
                run("bk-ledger", "close", log)
                check(log)
    finally:
        for writer in writers:
            writer.kill()
            writer.wait()


if __name__ == "__main__":
    main()
