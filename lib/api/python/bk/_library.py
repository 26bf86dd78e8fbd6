"""Loads libbk, declares its functions and converts arguments and results."""

import ctypes
import os
from collections.abc import Callable
from ctypes import c_char_p, c_int, c_int64, c_size_t, c_uint, c_uint64, c_void_p
from typing import Any, Protocol, cast

from ._errors import BY_RESULT, Error, InvalidError

FENCE, RECOVER, FOLLOW, FROM_END = 1, 2, 4, 8

Setting = str | int | float | os.PathLike[str]


class CPosition(ctypes.Structure):
    _fields_ = (("ledger", c_int64), ("entry", c_int64))


class CItem(ctypes.Structure):
    _fields_ = (("data", c_void_p), ("size", c_size_t), ("time_ms", c_int64),
                ("position", CPosition), ("id", c_uint64))


class Functions(Protocol):
    """Describes the library to type checkers."""

    def bk_error(self) -> bytes: ...

    def __getattr__(self, name: str) -> Callable[..., int]: ...


# The result type of each function, followed by the types of its parameters.
PROTOTYPES: dict[str, tuple[Any, ...]] = {
    "acknowledge": (c_int, c_void_p, c_uint64),
    "appender_close": (c_int, c_void_p),
    "connect": (c_int, c_char_p, c_void_p),
    "create_ledger": (c_int, c_void_p, c_char_p, c_void_p, c_void_p),
    "delete_ledger": (c_int, c_void_p, c_int64),
    "delete_log": (c_int, c_void_p, c_char_p),
    "disconnect": (None, c_void_p),
    "error": (c_char_p,),
    "interrupt": (None, c_void_p),
    "interrupter_free": (None, c_void_p),
    "interrupter_new": (c_int, c_void_p),
    "interrupter_use": (c_void_p, c_void_p),
    "last_entry": (c_int, c_void_p, c_int64, c_uint, c_char_p, c_void_p),
    "publish": (c_int, c_void_p, c_char_p, c_char_p, c_size_t, c_void_p),
    "read": (c_int, c_void_p, c_int, c_void_p),
    "read_ledger": (c_int, c_void_p, c_int64, c_int64, c_uint, c_char_p, c_void_p),
    "read_log": (c_int, c_void_p, c_char_p, c_void_p, c_uint, c_char_p, c_void_p),
    "receive": (c_int, c_void_p, c_int, c_void_p),
    "stream_close": (None, c_void_p),
    "submit": (c_int, c_void_p, c_char_p, c_size_t, c_int, c_void_p),
    "subscribe": (c_int, c_void_p, c_char_p, c_char_p, c_uint, c_char_p, c_void_p),
    "subscription_close": (c_int, c_void_p),
    "truncate_log": (c_int, c_void_p, c_char_p, c_void_p),
    "unsubscribe": (c_int, c_void_p, c_char_p, c_char_p),
    "wait": (c_int, c_void_p, c_uint64, c_int, c_void_p),
    "write_log": (c_int, c_void_p, c_char_p, c_uint, c_char_p, c_void_p),
    "write_topic": (c_int, c_void_p, c_char_p, c_char_p, c_void_p),
}

try:
    libbk = cast(Functions, ctypes.CDLL("libbk.so.1"))
    for name, types in PROTOTYPES.items():
        function = getattr(libbk, "bk_" + name)
        function.restype, function.argtypes = types[0], types[1:]
except (OSError, AttributeError) as error:
    raise ImportError(f"the package bk needs a current libbk.so.1: {error}") from None


def check(result: int | None) -> None:
    """Raise the exception for a result that the calling thread has just received."""
    if result:
        raise BY_RESULT.get(result, Error)(libbk.bk_error().decode(errors="replace"))


def encode(text: str) -> bytes:
    if "\0" in text:
        raise InvalidError(f"{text!r} contains a NUL character")
    return os.fsencode(text)


def encode_number(number: int) -> int:
    """Reject a number that ctypes would silently truncate."""
    if not -2**63 <= number < 2**63:
        raise InvalidError(f"{number} is out of range")
    return number


def encode_position(position: tuple[int, int]) -> object:
    return ctypes.byref(CPosition(*map(encode_number, position)))


def encode_data(data: bytes | bytearray | memoryview) -> bytes:
    return data if isinstance(data, bytes) else memoryview(data).tobytes()


def encode_settings(settings: dict[str, Setting]) -> bytes:
    """Convert keyword arguments, such as ack_quorum=2, to lines of settings."""
    lines = [f"{name.replace('_', '-')} {value}" for name, value in settings.items()]
    if any("\n" in line for line in lines):
        raise InvalidError("a setting contains a line break")
    return encode("\n".join(lines))
