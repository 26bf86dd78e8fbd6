"""Converts messages and their details to and from libbk's structs.

A signal handler can close a handle between any two calls, which frees its messages.
Each line that reads libbk's memory therefore first checks the handle's pointer.
"""

import io
from collections.abc import Iterable, Mapping
from ctypes import (
    POINTER,
    Structure,
    addressof,
    byref,
    c_char,
    c_char_p,
    c_int64,
    c_size_t,
    c_uint64,
    c_void_p,
    sizeof,
)
from datetime import datetime
from itertools import chain, repeat, starmap
from operator import attrgetter
from typing import Any

from ._errors import InvalidError
from ._items import NO_DETAILS, Details, MessagePosition, new_tuple
from ._library import check, encode_data, libbk
from ._settings import Duration, duration_ms, unix_us

Text = str | bytes
Headers = Mapping[str, Text] | Iterable[tuple[Text, Text]]
Pairs = tuple[tuple[Text, Text], ...]
UNSET = object()


class COutgoingHeader(Structure):
    _fields_ = (("name", c_char_p), ("value", c_char_p), ("size", c_size_t))


class CHeader(Structure):
    _fields_ = (("name", c_char_p), ("value", POINTER(c_char)), ("size", c_size_t))


class CMessage(Structure):
    _fields_ = (("data", c_char_p), ("size", c_size_t),
                ("headers", POINTER(COutgoingHeader)), ("header_count", c_size_t),
                ("delay_ms", c_int64), ("at_ms", c_int64))


class CDetails(Structure):
    _fields_ = (("topic", c_char_p), ("region", c_char_p), ("headers", POINTER(CHeader)),
                ("header_count", c_size_t), ("tries", c_uint64), ("first_id", c_uint64),
                ("job_key", c_char_p))


# A struct bk_item_run has a count, a pointer, a receipt offset and a packed size.
RUN_SIZE = sizeof(c_size_t) + sizeof(c_void_p) + 2 * sizeof(c_uint64)
Bytes = POINTER(c_char)

read_details = attrgetter("topic", "region", "tries", "header_count", "first_id")


def encode_text(text: Text) -> bytes:
    if isinstance(text, str):
        return text.encode("utf-8", "surrogateescape")
    if not isinstance(text, (bytes, bytearray, memoryview)):
        raise TypeError(f"a header's name and value must be str or bytes, not {text!r}")
    return bytes(text)


def encode_name(name: Text) -> bytes:
    encoded = encode_text(name)
    if 0 in encoded:
        raise InvalidError(f"the header name {name!r} contains a NUL character")
    return encoded


def list_headers(headers: Headers | None) -> Pairs:
    if not headers:
        return ()
    return tuple(headers.items() if hasattr(headers, "items") else headers)


class Draft:
    """A struct bk_message with a fixed number of headers, which can be filled repeatedly.

    Creating its ctypes objects costs several times as much as filling them.
    """

    def __init__(self, header_count: int) -> None:
        array = (COutgoingHeader * header_count)()
        self.headers = list(array)
        # Messages usually repeat their names, so an immutable one is encoded once.
        self.names: list[object] = [UNSET] * header_count
        self.message = CMessage(None, 0, array, header_count)
        self.pointer = byref(self.message)  # It keeps all parts alive.
        self.ticket = c_uint64()
        self.ticket_pointer = byref(self.ticket)

    def fill(self, body: bytes, pairs: Pairs) -> None:
        self.message.data = body
        self.message.size = len(body)
        for i, pair in enumerate(pairs):
            if not isinstance(pair, (tuple, list)) or len(pair) != 2:
                raise TypeError(
                    "headers must be a mapping, or pairs of a name and a value")
            name, value = pair
            header = self.headers[i]
            if name is not self.names[i]:
                header.name = encode_name(name)
                self.names[i] = name if isinstance(name, (str, bytes)) else UNSET
            header.value = value = value if type(value) is bytes else encode_text(value)
            header.size = len(value)


def encode_message(data: bytes | bytearray | memoryview, headers: Headers | None,
                   delay: Duration | None, at: datetime | None) -> object:
    """Return a pointer to a struct bk_message, which keeps all its parts alive."""
    body, pairs = encode_data(data), list_headers(headers)
    draft = Draft(len(pairs))
    draft.fill(body, pairs)
    message = draft.message
    if delay is not None and at is not None:
        raise InvalidError("delay and at cannot be combined")
    if delay is not None:
        message.delay_ms = duration_ms("delay", delay, allows_past=True)
    if at is not None:
        message.at_ms = max(1, (unix_us("at", at) + 999) // 1000)
    return draft.pointer


def copy_details(handle: c_void_p, address: int) -> tuple[Details, int]:
    """Copy a struct bk_details and its first id. After a close, both are meaningless."""
    source = CDetails.from_address(address)
    if not (fields := read_details(source) if handle else None):
        return NO_DETAILS, 0
    topic, region, tries, count, first_id = fields
    if not count:
        return (topic, region, tries, ()), first_id
    headers = source.headers[:count] if handle else ()
    pairs = [(h.name, h.value[:h.size]) for h in headers if handle]
    return (topic, region, tries, tuple(pairs)), first_id


def copy_job_key(handle: c_void_p, address: int) -> bytes:
    """Copy the key from the details of a job. After a close, it is empty."""
    source = CDetails.from_address(address)
    key: bytes = source.job_key if handle else b""
    return key


def batch_positions(subscription: c_void_p) -> Iterable[MessagePosition]:
    """Return a position for each message of the current batch, or none after a close."""
    runs, run_count, packed = Bytes(), c_size_t(), Bytes()
    result = libbk.bk_batch_runs(subscription, byref(runs), byref(run_count),
                                 byref(packed))
    table: Any = runs[:run_count.value * RUN_SIZE] if subscription else b""
    if not table:
        return ()
    check(result)
    counts = memoryview(table).cast("L")[::RUN_SIZE // sizeof(c_size_t)]  # A size_t.
    numbers, step = memoryview(table).cast("Q"), RUN_SIZE // 8
    offsets, sizes = numbers[step - 2::step], numbers[step - 1::step].tolist()
    total = sum(sizes)
    block: Any = packed[:total] if subscription else b""
    if not block:
        return ()
    positions = list(starmap(new_tuple, repeat((MessagePosition, (-1, -1)), len(sizes))))
    # Each run gets its own bytes, so that keeping a message does not keep its batch.
    parts = map(io.BytesIO(block).read, sizes)
    addresses = memoryview(table).cast("P")[1::RUN_SIZE // sizeof(c_void_p)]
    sources = map(CDetails.from_address, addresses)
    for position, details, source in zip(positions, parts, sources, strict=True):
        position.details = details
        if subscription and source.first_id:  # The packed details lack it.
            position.first_id = copy_details(subscription, addressof(source))[1]
    if not subscription:
        return ()
    if any(offsets):
        for position, offset in zip(positions, offsets, strict=True):
            position.receipt_offset = offset
    if len(positions) == 1:
        return repeat(positions[0])
    if sum(counts) == len(positions):
        return positions
    return chain.from_iterable(map(repeat, positions, counts, strict=False))
