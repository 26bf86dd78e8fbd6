"""Decides whether an exception is the failure of a job, or a request to stop."""

import builtins
import inspect
from itertools import pairwise
from traceback import walk_tb
from types import FrameType

from ._native import signals

# These are named, because importing their modules would be slow or could fail.
GREENLET_EXIT = ("greenlet", "GreenletExit")
CANCELLATIONS = (("asyncio.exceptions", "CancelledError"), ("trio", "Cancelled"))


def is_instance(error: BaseException, *kinds: tuple[str, str]) -> bool:
    return any((kind.__module__, kind.__name__) in kinds for kind in type(error).__mro__)


def is_green_timeout(error: BaseException) -> bool:
    """Recognize the Timeout of gevent or eventlet."""
    return any(kind.__module__ in ("gevent.timeout", "eventlet.timeout")
               for kind in type(error).__mro__)


def is_signal_handler(frame: FrameType) -> bool:
    """Recognize the call by its arguments, because a handler may uninstall itself."""
    names, rest, _, variables = inspect.getargvalues(frame)
    if set(variables) >= {*names, rest} - {None}:
        others = variables.get(rest or "")
        arguments = *map(variables.get, names), *(others if type(others) is tuple else ())
        return (int, FrameType) in pairwise(map(type, arguments))
    # The function has deleted an argument.
    return any(getattr(target, "__code__", None) is frame.f_code
               for handler in map(signals.getsignal, signals.valid_signals())
               for target in (getattr(handler, "func", handler), type(handler).__call__))


def is_green_switch(frame: FrameType) -> bool:
    """Recognize the place where a greenlet receives the exit of another greenlet."""
    return frame.f_code.co_name.endswith("switch") and str(
        frame.f_globals.get("__name__")).startswith(("gevent.", "eventlet."))


def is_failed_exit(error: BaseException | None) -> bool:
    """Recognize sys.exit() with a failure status, unless a signal has caused it."""
    if not isinstance(error, SystemExit) or error.code in (None, 0):
        return False
    while error is not None:
        if isinstance(error, KeyboardInterrupt) or (
                isinstance(error, SystemExit) and any(
                    is_signal_handler(frame) or is_green_switch(frame)
                    for frame, _ in walk_tb(error.__traceback__))):
            return False
        error = error.__context__
    return True


def is_failure(error: BaseException, stops_at_cancellation: bool = False) -> bool:
    """Return True unless the exception, or each member of a group, requests a stop."""
    if isinstance(error, Exception):
        return True
    if isinstance(error, getattr(builtins, "BaseExceptionGroup", ())):
        return any(is_failure(member, stops_at_cancellation)
                   for member in getattr(error, "exceptions", ()))
    if isinstance(error, SystemExit):
        return is_failed_exit(error)
    return not (isinstance(error, KeyboardInterrupt | GeneratorExit)
                or is_instance(error, GREENLET_EXIT)
                or (stops_at_cancellation and is_instance(error, *CANCELLATIONS)))
