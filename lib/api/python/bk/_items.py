"""Entries, messages and their positions."""

import os
from datetime import UTC, datetime, timedelta
from struct import Struct
from typing import Any, NamedTuple

RawHeaders = tuple[tuple[bytes, bytes], ...]
Details = tuple[bytes, bytes, int, RawHeaders]  # The topic, region, tries and headers.

NO_DETAILS: Details = b"", b"", 0, ()
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
NUMBER = Struct("<Q")

new_tuple: Any = tuple.__new__


def unpack_details(packed: bytes) -> Details:
    """Decode the details that bk_batch_runs() has packed."""
    topic, region, rest = packed[NUMBER.size:].split(b"\0", 2)
    headers, end = [], 0
    while (nul := rest.find(0, end)) != -1:
        name, start = rest[end:nul], nul + 1 + NUMBER.size
        end = start + NUMBER.unpack_from(rest, nul + 1)[0]
        headers.append((name, rest[start:end]))
    return topic, region, NUMBER.unpack_from(packed)[0], tuple(headers)


def decode_headers(raw: RawHeaders) -> dict[str, str]:
    headers: dict[str, str] = {}
    for name, value in raw:
        headers.setdefault(name.decode(errors="surrogateescape"),
                           value.decode(errors="surrogateescape"))
    return headers


def decode_time(time_ms: int) -> datetime | None:
    return EPOCH + timedelta(milliseconds=time_ms) if time_ms else None


class Position(NamedTuple):
    """The position of an entry. Ledger ids need not ascend within a log."""

    ledger: int
    entry: int

    def next(self) -> Position:
        """Return the position from which reading continues after this entry."""
        return Position(self.ledger, self.entry + 1)


class MessagePosition(Position):
    """Equals Position(-1, -1), and carries the details that consecutive messages share.

    An Item thus stays a tuple of four members, and its details cost nothing to attach.
    """

    details: Details | bytes = NO_DETAILS  # They stay packed until their first use.
    receipt_offset = 0
    first_id = 0

    def __repr__(self) -> str:
        return repr(Position(*self))


class Item(NamedTuple):
    """An entry or a message. Only the four members are unpacked and compared."""

    data: bytes
    time_ms: int  # The Unix time of writing, or 0 if it is unknown.
    position: Position  # For a message, both members are -1.
    id: int  # For an entry, it is 0.

    @property
    def _details(self) -> Details:
        if not isinstance(position := self.position, MessagePosition):
            return NO_DETAILS
        if isinstance(details := position.details, bytes):
            details = position.details = unpack_details(details)
        return details

    @property
    def first_id(self) -> int:
        """The same as id, except that a requeued job keeps its first value."""
        return getattr(self.position, "first_id", 0) or self.id

    @property
    def topic(self) -> str:
        """The topic of a message, or "" for an entry."""
        return os.fsdecode(self._details[0])

    @property
    def region(self) -> str:
        """The region in which a message was published, or "" if it is unknown."""
        return os.fsdecode(self._details[1])

    @property
    def tries(self) -> int:
        """The number of this delivery of a message, from 1, or 0 for an entry."""
        return self._details[2]

    @property
    def raw_headers(self) -> RawHeaders:
        """All names and values as bytes, in order."""
        return self._details[3]

    @property
    def headers(self) -> dict[str, str]:
        """A new dict with the first value of each header."""
        return decode_headers(self.raw_headers)

    @property
    def time(self) -> datetime | None:
        """The time of writing in UTC, if it is known."""
        return decode_time(self.time_ms)
