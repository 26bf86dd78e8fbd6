"""Loads libbk, declares its functions and converts arguments and results."""

import ctypes
import os
from collections.abc import Callable
from ctypes import c_char_p, c_int, c_int64, c_size_t, c_uint, c_uint64, c_void_p
from typing import Any, Literal, Protocol, cast

from ._errors import BY_RESULT, Error, InvalidError

FENCE, RECOVER, FOLLOW, FROM_END, PATTERN = 1, 2, 4, 8, 16


class CPosition(ctypes.Structure):
    _fields_ = (("ledger", c_int64), ("entry", c_int64))


class CBatch(ctypes.Structure):
    _fields_ = (("items", ctypes.POINTER(ctypes.c_char)), ("count", c_size_t),
                ("data", ctypes.POINTER(ctypes.c_char)), ("size", c_size_t))


class Functions(Protocol):
    """Describes the library to type checkers."""

    def bk_error(self) -> bytes: ...

    def __getattr__(self, name: str) -> Callable[..., int]: ...


# The result type of each function, followed by the types of its parameters.
PROTOTYPES: dict[str, tuple[Any, ...]] = {
    "acknowledge": (c_int, c_void_p, c_uint64),
    "appender_close": (c_int, c_void_p),
    "appender_fd": (c_int, c_void_p, c_void_p),
    "batch_guard": (c_int, c_void_p, c_void_p),
    "batch_runs": (c_int, c_void_p, c_void_p, c_void_p, c_void_p),
    "batch_shorten": (c_int, c_void_p, c_size_t),
    "connect": (c_int, c_char_p, c_void_p),
    "create_ledger": (c_int, c_void_p, c_char_p, c_void_p, c_void_p),
    "deduct_wait": (None, c_int),
    "delete_ledger": (c_int, c_void_p, c_int64),
    "delete_log": (c_int, c_void_p, c_char_p),
    "disconnect": (None, c_void_p),
    "durable": (c_int, c_void_p, c_void_p),
    "error": (c_char_p,),
    "finish": (c_int, c_void_p, c_uint64),
    "hand_back": (c_int, c_void_p, c_uint64),
    "interrupt": (None, c_void_p),
    "interrupter_free": (None, c_void_p),
    "interrupter_new": (c_int, c_void_p),
    "interrupter_use": (c_void_p, c_void_p),
    "lag": (c_int, c_void_p, c_char_p, c_char_p, c_uint, c_void_p),
    "last_entry": (c_int, c_void_p, c_int64, c_uint, c_char_p, c_void_p),
    "list_logs": (c_int, c_void_p, c_char_p, c_void_p),
    "prepare_stop": (c_int, c_int, c_int, c_void_p),
    "publish_cancel": (None, c_void_p, c_uint64),
    "publish_fd": (c_int, c_void_p, c_void_p),
    "publish_message": (c_int, c_void_p, c_char_p, c_void_p, c_void_p),
    "publish_message_start": (c_int, c_void_p, c_char_p, c_void_p, c_void_p),
    "publish_outcome": (c_int, c_void_p, c_void_p, c_void_p),
    "publish_unique": (c_int, c_void_p, c_char_p, c_char_p, c_void_p, c_void_p),
    "publish_unique_start": (c_int, c_void_p, c_char_p, c_char_p, c_void_p, c_void_p),
    "read_ledger": (c_int, c_void_p, c_int64, c_int64, c_uint, c_char_p, c_void_p),
    "read_log": (c_int, c_void_p, c_char_p, c_void_p, c_uint, c_char_p, c_void_p),
    "read_many": (c_int, c_void_p, c_int, c_size_t, c_void_p),
    "receive_many": (c_int, c_void_p, c_int, c_size_t, c_void_p),
    "reject": (c_int, c_void_p, c_uint64, c_char_p),
    "retry": (c_int, c_void_p, c_uint64, c_int64, c_char_p),
    "set_log_socket": (None, c_int),
    "stream_close": (None, c_void_p),
    "stream_fd": (c_int, c_void_p, c_void_p),
    "submit_message": (c_int, c_void_p, c_void_p, c_int, c_void_p),
    "subscribe": (c_int, c_void_p, c_char_p, c_char_p, c_uint, c_char_p, c_void_p),
    "subscription_close": (c_int, c_void_p),
    "subscription_fd": (c_int, c_void_p, c_void_p),
    "take": (c_int, c_void_p, c_int, c_void_p),
    "tickets": (c_int, c_void_p, c_void_p, c_void_p),
    "truncate_log": (c_int, c_void_p, c_char_p, c_void_p),
    "unsubscribe": (c_int, c_void_p, c_char_p, c_char_p),
    "unsubscribe_pattern": (c_int, c_void_p, c_char_p, c_char_p),
    "wait": (c_int, c_void_p, c_uint64, c_int, c_void_p),
    "work": (c_int, c_void_p, c_char_p, c_char_p, c_uint, c_char_p, c_void_p),
    "worker_close": (c_int, c_void_p),
    "worker_fd": (c_int, c_void_p, c_void_p),
    "write_log": (c_int, c_void_p, c_char_p, c_uint, c_char_p, c_void_p),
    "write_topic": (c_int, c_void_p, c_char_p, c_char_p, c_void_p),
}
OLDEST_LIBBK = (0, 8)  # The major and minor number of the oldest usable release.


def load() -> Functions:
    library = ctypes.CDLL("libbk.so.1")
    library.bk_version.restype = c_char_p
    version = library.bk_version().decode()
    if tuple(map(int, version.split(".")[:2])) < OLDEST_LIBBK:
        raise OSError(f"it has the release {version}; upgrade it")
    return cast(Functions, library)


try:
    libbk = load()
    for name, types in PROTOTYPES.items():
        function = getattr(libbk, "bk_" + name)
        function.restype, function.argtypes = types[0], types[1:]
    # These never wait for a server, so they keep the GIL, and no other thread can free
    # the handle meanwhile. Declared parameter types would double the cost of a call.
    with_gil = ctypes.PyDLL("libbk.so.1")
    with_gil.bk_try_submit.restype = c_uint64
    quick_submit: Callable[[c_void_p | None, bytes, int], int] = with_gil.bk_try_submit
    quick_submit_message: Callable[[c_void_p | None, object, Literal[0], object], int]
    quick_submit_message = with_gil.bk_submit_message
    quick_acknowledge: Callable[[c_void_p | None, object], int] = with_gil.bk_acknowledge
    quick_take: Callable[[c_void_p | None, Literal[0], object], int] = with_gil.bk_take
    quick_finish: Callable[[c_void_p | None, c_uint64], int] = with_gil.bk_finish
except (OSError, AttributeError) as error:
    raise ImportError(f"the package bk needs a current libbk.so.1: {error}") from None


def error_of(result: int) -> Error:
    """Return the exception for a result that the calling thread has just received."""
    return BY_RESULT.get(result, Error)(libbk.bk_error().decode(errors="replace"))


def check(result: int | None) -> None:
    if result:
        raise error_of(result)


def encode(text: str) -> bytes:
    if "\0" in text:
        raise InvalidError(f"{text!r} contains a NUL character")
    return os.fsencode(text)


def encode_unique(unique: str) -> bytes:
    if not isinstance(unique, str):
        raise TypeError(f"a unique id must be a str, not {unique!r}")
    return encode(unique)


def encode_number(number: int) -> int:
    """Reject a number that ctypes would silently truncate."""
    if not -2**63 <= number < 2**63:
        raise InvalidError(f"{number} is out of range")
    return number


def encode_position(position: tuple[int, int]) -> object:
    return ctypes.byref(CPosition(*map(encode_number, position)))


def encode_data(data: bytes | bytearray | memoryview) -> bytes:
    return data if isinstance(data, bytes) else memoryview(data).tobytes()
