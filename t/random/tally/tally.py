"""tally.py SEED: checks random counts of bk-read --tally, and summaries of --stats.

The expected rows come from the records that the lines were made of. The intervals come
from watching a zone's clock tick, with Python's own reader of the time zone database.
"""

import json
import math
import operator
import os
import random
import re
import subprocess
import sys
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from itertools import groupby
from pathlib import Path
from zoneinfo import ZoneInfo

import figures

HOUR, DAY, WEEK = 3600, 86400, 7 * 86400
# Each zone changes its offset at that time, except for the last two.
CHANGES = [
    ("Europe/Berlin", "2025-03-30T01:00"),
    ("Europe/Berlin", "2025-10-26T01:00"),
    ("America/St_Johns", "2024-11-03T04:30"),  # The offset is -03:30.
    ("Pacific/Chatham", "2024-09-28T14:00"),  # The offset is +13:45.
    ("Australia/Lord_Howe", "2024-04-06T15:00"),  # Half an hour is repeated.
    ("Australia/Lord_Howe", "2024-10-05T15:30"),
    ("America/Havana", "2024-11-03T05:00"),  # Midnight occurs twice.
    ("America/Santiago", "2024-09-08T04:00"),  # Midnight is skipped.
    ("America/Santiago", "2024-04-07T03:00"),  # The hour before midnight is repeated.
    ("Antarctica/Troll", "2024-10-27T01:00"),  # Two hours are repeated.
    ("Pacific/Apia", "2011-12-30T10:00"),  # A whole day is skipped.
    ("Asia/Kathmandu", "2024-12-31T18:15"),
    ("UTC", "2024-02-29T00:00"),
]
LENGTHS = [10, 60, 420, 900, 1800, HOUR, 2 * HOUR, 5 * HOUR, DAY, 2 * DAY, WEEK]
PATHS = ["/", "/a", "/a/b", "/A", "/pay", "/é"]
NOTES = ["", "two words", "tab\there", "line\nbreak", "end\n", "back\\slash", '"quoted"']
OPERATORS: dict[str, Callable[[int, int], bool]] = {
    "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge,
    "=": operator.eq, "!=": operator.ne}
QUERIES = 20
# These logs are large enough for the search threads.
LARGE_ENTRIES, LARGE_QUERIES = 8000, 30

# The start of an interval, a count, the output of -o, and the figures of --stats by name.
Row = tuple[int | None, int, str | None, dict[str, Decimal | None]]
rng = random.Random(sys.argv[1])


@dataclass
class Record:
    log: str
    ms: int
    fields: dict[str, str]
    took: figures.Value


def to_line(r: Record) -> str:
    time = datetime.fromtimestamp(r.ms // 1000, timezone.utc)
    if r.log.endswith("access"):
        return (f'::1 - - [{time:%d/%b/%Y:%H:%M:%S %z}] "GET {r.fields["path"]}?q=1 '
                f'HTTP/1.1" {r.fields["status"]} 502 "-" "curl"'
                + (f' took={r.took.text}\n' if "took" in r.fields else "\n"))
    fields = {"time": f"{time:%FT%T}.{r.ms % 1000:03}Z", **r.fields}
    if r.log.endswith("json"):
        line = json.dumps(fields, ensure_ascii=rng.random() < 0.5) + "\n"
        return re.sub(f'(?<="took": )"({figures.JSON_LITERAL})"', r"\1", line)
    return " ".join(f"{key}={json.dumps(value, ensure_ascii=False)}"
                    for key, value in fields.items()) + "\n"


def store(name: str, change: int, is_large: bool) -> list[Record]:
    """Stores three logs, whose times cluster around the change and on round minutes."""
    records = []
    draw = figures.source(rng)
    for log in f"{name}.access", f"{name}.json", f"{name}.logfmt":
        own = []
        for _ in range(LARGE_ENTRIES if is_large else 300):
            reach = rng.choice([600, 3 * HOUR, 3 * DAY])
            ms = (change + rng.randint(-reach, reach)) * 1000 + rng.randrange(1000)
            if rng.random() < 0.3:
                ms -= ms % 900_000 + rng.randrange(2)
            fields = {"status": rng.choice(["200", "404", "500", "502"]),
                      "path": rng.choice(PATHS)}
            if log.endswith("access"):
                ms -= ms % 1000
            elif rng.random() < 0.8:
                fields["note"] = rng.choice(NOTES)
            took = draw()
            if took.text is not None:
                fields["took"] = took.text
            own.append(Record(log, ms, fields, took))
        own.sort(key=lambda r: r.ms + rng.randrange(60_000))
        layout = ["--roll-size", "10k"]
        if is_large:
            layout = ["--roll-size", rng.choice(["300k", "9M"]),
                      "-W2", f"-E{rng.randint(2, 3)}"]
        subprocess.run(["bk-add", "-q", "--line-time", *layout, log],
                       input="".join(map(to_line, own)).encode(), check=True)
        if rng.random() < 0.5:
            subprocess.run(["bk-ledger", "index", "-q", log], check=True)
        records += own
    return records


def boundaries(zone: ZoneInfo, length: int, first: int, last: int) -> list[int]:
    """Returns the seconds at which intervals begin, from before `first` to `last`."""
    origin = datetime(1970, 1, 5 if length == WEEK else 1)
    tick = math.gcd(length, 900)
    starts: list[int] = []
    previous = None
    for second in range((first - 2 * length - 3 * HOUR) // tick * tick, last + 1, tick):
        clock = datetime.fromtimestamp(second, zone).replace(tzinfo=None)
        number, rest = divmod(clock - origin, timedelta(seconds=length))
        is_round = not rest and length < DAY
        if previous is not None and (number != previous or is_round):
            starts.append(second)
        previous = number
    return starts


def expect(records: list[Record], value: Callable[[Record], str] | None, zone: ZoneInfo,
           length: int | None, period: tuple[int, int] | None,
           kind: str | None) -> list[Row]:
    """Returns the rows of --stats for values of this kind, or else those of --tally."""
    starts: list[int | None] = [None] * len(records)
    intervals: list[int] = []
    if length and (period or records):
        times = [r.ms // 1000 for r in records]
        first, last = (period[0], period[1] - 1) if period else (min(times), max(times))
        found = boundaries(zone, length, first, last)
        starts = [found[bisect_right(found, time) - 1] for time in times]
        intervals = found[bisect_right(found, first) - 1:]
    groups: dict[tuple[int | None, str | None], list[Decimal]] = defaultdict(list)
    for start, r in zip(starts, records):
        if kind in (None, r.took.kind):
            text = value(r).removesuffix("\n") if value else None
            groups[start, text].append(r.took.amount)
    for start in set(intervals) - {start for start, _ in groups}:
        groups[start, None] = []
    if not groups and not length and not value:
        groups[None, None] = []
    rows = [(start, len(amounts), text, figures.summarize(amounts) if kind else {})
            for (start, text), amounts in groups.items()]
    return sorted(rows, key=lambda row: (row[0], -row[1], (row[2] or "").encode()))


def to_object(row: Row, zone: ZoneInfo) -> dict[str, object]:
    start, count, value, summary = row
    members: dict[str, object] = {"count": count, **summary}
    if start is not None:
        members.update(ts=start * 1000,
                       time=datetime.fromtimestamp(start, zone).isoformat())
    return members if value is None else {**members, "value": value}


def escape(value: str | None) -> str:
    escapes = str.maketrans({"\\": r"\\", "\t": r"\t", "\n": r"\n"})
    return (value or "").translate(escapes)


def to_text(row: Row, zone: ZoneInfo, has_values: bool) -> str:
    members = to_object(row, zone)
    cells = [members["time"]] if "time" in members else []
    cells += [row[1], *map(figures.to_text, row[3].values())]
    cells += [escape(row[2])] * has_values
    return "\t".join(map(str, cells))


def limit_number(args: list[str], records: list[Record]) -> list[Record]:
    """May add -n and -c to the arguments, and returns the records that remain."""
    if rng.random() < 0.3:
        n, skips = rng.randint(1, len(records) // 3 + 1), rng.random() < 0.5
        args += ["-n", f"+{n}" if skips else str(n)]
        logs = [list(own) for _, own in groupby(records, lambda r: r.log)]
        records = [r for own in logs for r in (own[n:] if skips else own[-n:])]
    if "--merge" not in args and rng.random() < 0.3:
        n = rng.randint(1, len(records) + 1)
        args += ["-c", str(n)]
        records = records[:n]
    return records


def check(name: str, zone: ZoneInfo, change: int, records: list[Record]) -> bool:
    """Checks one random query, and returns whether it has selected an entry."""
    mode = rng.choice(["--tally", "--stats=took"])
    args = ["bk-read", mode, "--match", f"{name}.*"] + ["--merge"] * (rng.random() < 0.25)
    if rng.random() < 0.6:
        sign, limit = rng.choice(list(OPERATORS)), rng.choice([404, 500, 502])
        args += ["--where", f"status{sign}{limit}"]
        records = [r for r in records if OPERATORS[sign](int(r.fields["status"]), limit)]
    if rng.random() < 0.3:
        key, text = rng.choice([("path", rng.choice(PATHS)), ("note", "two words")])
        args += ["--where", f'{key}="{text}"']
        records = [r for r in records if r.fields.get(key) == text]
    if rng.random() < 0.2:
        text = rng.choice(PATHS)
        args += ["--unless", f"path={text}"]
        records = [r for r in records if r.fields["path"] != text]
    length = rng.choice([None, None, HOUR, DAY, *LENGTHS])
    period = None
    if length:
        args += ["--every", f"{length}s"]
    if rng.random() < 0.5 or (length and length < 900):
        reach = min(100 * (length or HOUR), 5 * DAY)
        since, until = change - rng.randint(0, reach), change + rng.randint(1, reach)
        if rng.random() < 0.3:
            since, until = since - since % 900, until + -until % 900
        period = since, until
        args += ["--since", f"@{since}"]
        args += rng.choice([["--until", f"@{until}"], ["--for", f"{until - since}s"]])
        records = [r for r in records if since <= r.ms // 1000 < until]
    # With a cursor, an earlier run counts this many entries.
    counted = 0
    if period is None and "--merge" not in args and rng.random() < 0.3:
        counted = rng.randint(1, len(records) + 1)
        args += ["--cursor", "cursor"]
        records = records[counted:]
    else:
        records = limit_number(args, records)
    formats: dict[str, Callable[[Record], str]] = {
        "%n %{path}": lambda r: f"{r.log} {r.fields['path']}",
        r"%{status}\n": lambda r: r.fields["status"] + "\n",
        "%{note}": lambda r: r.fields.get("note", "")}
    form = rng.choice(["", "", *formats])
    kind, skipped = None, 0
    if mode != "--tally":
        kind, skipped = figures.choose_kind([r.took for r in records])
    rows = expect(records, formats.get(form), zone, length, period, kind)
    args += ["-o", form] if form else []

    def run(*more: str) -> list[str]:
        if counted:
            Path("cursor").unlink(missing_ok=True)
            subprocess.run([*args, "-c", str(counted)], capture_output=True, check=True)
        done = subprocess.run([*args, *more], env={**os.environ, "TZ": zone.key},
                              encoding="utf-8", capture_output=True)
        warned = re.findall(r"skipped (\d+) \w+ whose value is not a (\w+)", done.stderr)
        if done.returncode != 0 or warned != [(str(skipped), kind)] * (skipped > 0):
            sys.exit(f"FAILED: {args}: {skipped} values are not a {kind}: {done.stderr}")
        read_rest = ["bk-read", "--match", f"{name}.*", "--cursor", "cursor"]
        if counted and subprocess.check_output(read_rest):
            sys.exit(f"FAILED: {args}: the cursor is not at the end")
        return done.stdout.splitlines()

    as_printed = sorted(rows, key=lambda row: (row[0], -row[1], escape(row[2]).encode()))
    got, want = run(), [to_text(row, zone, bool(form)) for row in as_printed]
    if got != want:
        sys.exit(f"FAILED: TZ={zone.key} {args}: {sorted(set(got) ^ set(want))[:9]}")
    objects = [json.loads(line, parse_float=Decimal) for line in run("-J")]
    if objects != [to_object(row, zone) for row in rows]:
        sys.exit(f"FAILED: TZ={zone.key} {args}: -J differs")
    return bool(records)


def main() -> None:
    selected, large = 0, rng.randrange(len(CHANGES))
    for number, (key, time) in enumerate(CHANGES):
        change = int(datetime.fromisoformat(f"{time}+00:00").timestamp())
        zone, name = ZoneInfo(key), f"zone{number}"
        before, after = (datetime.fromtimestamp(change - i, zone) for i in (1, 0))
        assert before.utcoffset() != after.utcoffset() or number >= len(CHANGES) - 2, key
        records = store(name, change, number == large)
        queries = LARGE_QUERIES if number == large else QUERIES
        selected += sum(check(name, zone, change, records) for _ in range(queries))
    assert selected > len(CHANGES) * QUERIES / 2


if __name__ == "__main__":
    main()
