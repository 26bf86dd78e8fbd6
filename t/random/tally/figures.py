"""Draws values for bk-read --stats, and computes their figures by sorting all of them.

Each value is made from its amount, so nothing here parses a number or a duration.
"""

import decimal
import math
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from decimal import Decimal
from fractions import Fraction
from random import Random

decimal.getcontext().prec = 5000
JSON_LITERAL = r"null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?"
UNITS = {"h": "3600", "m": "60", "s": "1", "ms": "1e-3", "us": "1e-6", "\u00b5s": "1e-6",
         "\u03bcs": "1e-6", "ns": "1e-9"}
TEXTS = ["slow", "1e", "0x10", "1m30", "5d", "1e3s", "1s-1s", "ms", "1S", "NaN", "1e1000",
         "1e-1002"]


@dataclass
class Value:
    text: str | None  # None stands for an entry without the key.
    kind: str
    amount: Decimal = Decimal(0)


def draw_number(rng: Random, style: int) -> Value:
    sign = rng.choice([1, -1])
    amount = [
        Decimal(rng.randrange(1200)),
        Decimal(int(rng.lognormvariate(5, 2))).scaleb(-3),
        Decimal(rng.randint(-3, 3)).scaleb(-rng.randrange(2)),
        Decimal(sign * (2 ** rng.choice([53, 63, 64, 128]) + rng.randrange(9))),
        Decimal(sign * rng.choice([9994, 9995, 1005, 1225])).scaleb(rng.randint(-9, 9)),
        Decimal(sign * rng.randrange(1, 10**17)).scaleb(rng.randint(-1001, 983)),
        Decimal(-1_000_001 - rng.randrange(99)),
    ][style]
    spellings = ["e", "E"] + ["f", "+f", "012f"] * 2 * (abs(amount.adjusted()) < 50)
    return Value(format(amount, rng.choice(spellings)), "number", amount)


def draw_duration(rng: Random) -> Value:
    terms = [(Decimal(rng.randrange(2000)).scaleb(-rng.choice([0, 0, 1, 9])), unit)
             for unit in rng.choices(list(UNITS), k=rng.choice([1, 1, 2, 3]))]
    sign = rng.choice(["", "", "", "+", "-"])
    amount = sum((n * Decimal(UNITS[unit]) for n, unit in terms), Decimal(0))
    return Value(sign + "".join(f"{n:f}{unit}" for n, unit in terms), "duration",
                 -amount if sign == "-" else amount)


def source(rng: Random) -> Callable[[], Value]:
    """Returns a function that draws the values of one random application."""
    styles = rng.sample(range(7), rng.choice([1, 1, 2, 7]))
    durations = rng.choice([0, 0, 0.1, 0.5, 0.9, 1])
    texts = rng.choice([0, 0.05])

    def draw() -> Value:
        if rng.random() < 0.1:
            return Value(rng.choice([None, "", "-", "null"]), "absent")
        if rng.random() < texts:
            return Value(rng.choice(TEXTS), "text")
        if rng.random() < durations:
            return draw_duration(rng)
        return draw_number(rng, rng.choice(styles))
    return draw


def choose_kind(values: list[Value]) -> tuple[str, int]:
    """Returns the kind that is summarized, and the number of values that are skipped."""
    counts = Counter(value.kind for value in values)
    kind = "duration" if counts["duration"] > counts["number"] else "number"
    return kind, len(values) - counts["absent"] - counts[kind]


def summarize(amounts: list[Decimal]) -> dict[str, Decimal | None]:
    amounts = sorted(amounts)
    total = sum(amounts, Decimal(0))
    if not amounts:
        return {"sum": total} | dict.fromkeys(["min", "mean", "p50", "p90", "p99", "max"])

    def rounded(amount: Decimal, digits: int) -> Decimal:
        amount = decimal.Context(digits, decimal.ROUND_HALF_UP).plus(amount)
        return min(max(amount, amounts[0]), amounts[-1])

    ranks = {f"p{p}": math.ceil(Fraction(p, 100) * len(amounts)) for p in (50, 90, 99)}
    return {"sum": total, "min": amounts[0], "mean": rounded(total / len(amounts), 15),
            **{name: rounded(amounts[rank - 1], 3) for name, rank in ranks.items()},
            "max": amounts[-1]}


def to_text(figure: Decimal | None) -> str:
    if not figure:
        return "-" if figure is None else "0"
    figure = figure.normalize()
    has_many_zeros = figure.adjusted() < -21 or figure % 10**21 == 0
    return format(figure, "e" if has_many_zeros else "f").replace("+", "")
