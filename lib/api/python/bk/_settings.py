"""Converts keyword arguments to libbk's settings, and Python's times to milliseconds."""

import math
import os
from datetime import datetime, timedelta

from ._errors import InvalidError
from ._library import encode

Duration = float | timedelta  # A number means seconds.
Setting = (str | int | Duration | datetime | os.PathLike[str]
           | tuple[Duration, Duration] | list[str] | tuple[str, ...] | None)

SECONDS_MAX = 1e15
# None omits these settings. It must not omit "seal", for example, without an error.
OPTIONAL = {"dead-letter", "last", "max-tries", "per-topic", "priority", "retry-delay",
            "retry-for", "seek", "since", "window"}
TOPICS = {"dead-letter", "priority"}
DURATIONS = {"retry-delay", "retry-for", "time-limit"}
# The characters that end a value in double quotes, and in single quotes.
QUOTES = ('"\u201c\u201d\u201e', "'\u2018\u2019\u201a")


def duration_ms(name: str, duration: Duration, *, allows_past: bool = False) -> int:
    """Convert a duration, and round it up. With allows_past, a negative one gives 0."""
    seconds = duration.total_seconds() if isinstance(duration, timedelta) else duration
    if not hasattr(seconds, "__float__"):
        raise TypeError(f"{name} must be seconds or a timedelta, not {duration!r}")
    if allows_past and seconds < 0:
        return 0
    if not 0 <= seconds < SECONDS_MAX:
        raise InvalidError(f"{name}: {seconds} seconds is negative or out of range")
    return math.ceil(round(1000 * seconds, 6))


def unix_us(name: str, when: datetime) -> int:
    """Convert a time to microseconds. Any time before 1970 gives 0."""
    if not isinstance(when, datetime):
        raise TypeError(f"{name} must be a datetime, not {when!r}")
    return 0 if when.year < 1969 else max(0, round(1e6 * when.timestamp()))


def quote(name: str, text: str) -> str:
    """Keep blanks, quotes and comment characters from being interpreted."""
    for quotes in QUOTES:
        if set(text).isdisjoint(quotes + "\r"):
            return quotes[0] + text + quotes[0]
    raise InvalidError(f"{name}: {text!r} contains a line break or both kinds of quotes")


def format_value(name: str, value: Setting) -> str:
    if isinstance(value, tuple):
        return ",".join(format_value(name, part) for part in value)
    if isinstance(value, datetime):
        return "@{}.{:03}".format(*divmod(unix_us(name, value) // 1000, 1000))
    if isinstance(value, timedelta) or (
            isinstance(value, int | float) and name in DURATIONS):
        return f"{duration_ms(name, value)}ms"
    if name in TOPICS:
        if not isinstance(value, str):
            raise TypeError(f"{name} must be the name of a topic, not {value!r}")
        return quote(name, value)
    return f"{value}"


def values_of(name: str, value: Setting) -> list[Setting]:
    """Return the values of a setting, each of which needs its own line."""
    if value is None and name in OPTIONAL:
        return []
    if name != "priority":
        return [value]
    if not isinstance(value, list | tuple):
        raise TypeError(f"{name} must be a list of topics, not {value!r}")
    return list(value)


def encode_settings(settings: dict[str, Setting]) -> bytes:
    """Convert keyword arguments, such as ack_quorum=2, to lines of settings."""
    pairs = ((name.replace("_", "-"), value) for name, value in settings.items())
    lines = [f"{name} {format_value(name, item)}" for name, value in pairs
             for item in values_of(name, value)]
    if any("\n" in line for line in lines):
        raise InvalidError("a setting contains a line break")
    return encode("\n".join(lines))
