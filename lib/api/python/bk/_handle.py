"""Makes libbk's calls interruptible, and closes its handles safely.

Python runs signal handlers only between calls into C, and only on the main thread.
A function that has a timeout is therefore called in short slices. Any other blocking
function runs on a helper thread, which the main thread interrupts after Ctrl-C.
"""

import atexit
import contextlib
import os
import threading
import time
import weakref
from collections.abc import Callable
from ctypes import byref, c_void_p
from functools import partial
from typing import TypeVar

from ._errors import AgainError, Error, InvalidError
from ._library import check, libbk

SLICE = 0.1  # seconds
# How many seconds closing may take after Ctrl-C, in a finalizer or at exit.
HURRIED_CLOSE = 3.0

CLOSED = "the handle is closed"
INHERITED = "the handle was opened before a fork; connect again in the child"

H = TypeVar("H", bound="Handle")

open_handles: "weakref.WeakSet[Handle]" = weakref.WeakSet()
exiting = threading.Event()


def on_main_thread() -> bool:
    return threading.current_thread() is threading.main_thread()


def try_start(thread: threading.Thread) -> bool:
    """Start a thread if possible. Python 3.12.0 to 3.12.2 start none in atexit."""
    try:
        thread.start()
    except RuntimeError:
        return False
    return True


class Interrupter:
    def __init__(self) -> None:
        self.pointer = c_void_p()
        self.free = libbk.bk_interrupter_free  # The module may go first at exit.
        check(libbk.bk_interrupter_new(byref(self.pointer)))

    def __del__(self) -> None:
        self.free(self.pointer)

    def interrupt(self) -> None:
        libbk.bk_interrupt(self.pointer)

    def run(self, call: Callable[[], int | None]) -> None:
        """Make the call on this thread, and raise its error."""
        previous = None  # A finalizer can make its call in the middle of another one.
        try:
            previous = libbk.bk_interrupter_use(self.pointer)
            check(call())
        finally:
            libbk.bk_interrupter_use(previous)

    def run_aside(self, call: Callable[[], int | None]) -> None:
        """Like run(), but let the exception of a signal handler end the call."""
        if not on_main_thread() or exiting.is_set():
            return self.run(call)
        errors: list[BaseException] = []
        done = threading.Event()

        def work() -> None:
            try:
                self.run(call)
            except BaseException as error:
                errors.append(error)
            done.set()

        thread = threading.Thread(target=work, name="bk", daemon=True)
        try:
            if not try_start(thread):
                return self.run(call)
            while not done.wait(SLICE):
                continue
        except BaseException:
            self.interrupt()
            if thread.ident is not None:
                done.wait()
            raise
        if errors:
            raise errors.pop()


class Handle:
    """A handle of libbk. Any thread may close it, even while others use it."""

    _free: Callable[[c_void_p], int | None]

    def __init__(self) -> None:
        self._pointer = c_void_p()
        self._releasing = threading.RLock()
        self._closed = ""  # Once the handle is closed, this is the error message.
        # The threads that are inside the library, and what can interrupt them.
        self._users: dict[int, Interrupter | None] = {}
        open_handles.add(self)

    def _use(self, call: Callable[[], int | None],
             interrupter: Interrupter | None = None) -> int | None:
        """Make a call, and keep the handle from being freed meanwhile."""
        thread = threading.get_ident()
        nested = thread in self._users  # A signal handler has interrupted a call.
        try:
            self._users[thread] = interrupter
            result = None if self._closed else call()
        finally:
            if not nested:
                self._users.pop(thread, None)
        if self._closed and result != 0:
            if exiting.is_set() and not on_main_thread():
                raise SystemExit  # This ends a daemon thread silently.
            if result in (None, InvalidError.result):
                raise InvalidError(self._closed)
        return result

    def _block(self, call: Callable[[], int]) -> None:
        """Make a call that has no timeout parameter."""
        interrupter = Interrupter()
        interrupter.run_aside(lambda: self._use(call, interrupter))

    def _poll(self, call: Callable[[int], int], timeout: float | None) -> None:
        """Repeat call(timeout_ms) for up to `timeout` seconds while it times out."""
        left = float("inf") if timeout is None else timeout
        deadline = time.monotonic() + left
        while True:
            result = self._use(lambda: call(round(1000 * max(0, min(left, SLICE)))))
            if result != AgainError.result:
                return check(result)
            if (left := deadline - time.monotonic()) <= 0:
                return check(result)

    def _release(self, closer: int) -> int | None:
        """Free the handle when no thread but `closer` uses it.

        That thread may be in a signal handler. Its interrupted call is then outside
        the library, and later passes a null pointer, which the library rejects.
        """
        self._closed = CLOSED
        while others := [i for thread, i in self._users.copy().items()
                         if thread != closer]:
            for interrupter in filter(None, others):
                interrupter.interrupt()
            time.sleep(SLICE / 10)
        with self._releasing:
            pointer, self._pointer.value = c_void_p(self._pointer.value), None
        return self._free(pointer)

    def close(self) -> None:
        """Close the handle, even if this raises an error. Closing twice is harmless."""
        if self._pointer:
            Interrupter().run_aside(partial(self._release, threading.get_ident()))

    def _close_by(self, deadline: float) -> None:
        """Close the handle without waiting beyond the deadline, and ignore errors."""
        if not self._pointer:
            return
        interrupter = Interrupter()
        timer = threading.Timer(deadline - time.monotonic(), interrupter.interrupt)
        timer.daemon = True
        try_start(timer)
        with contextlib.suppress(Error):
            interrupter.run(partial(self._release, threading.get_ident()))
        timer.cancel()

    def __enter__(self: H) -> H:
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind is None:
            self.close()
        elif issubclass(kind, Exception):
            with contextlib.suppress(Error):  # The first error says more.
                self.close()
        else:
            self._close_by(time.monotonic() + HURRIED_CLOSE)

    def __del__(self) -> None:
        if self._pointer and not exiting.is_set():
            self._close_by(time.monotonic() + HURRIED_CLOSE)


@atexit.register
def close_all() -> None:
    exiting.set()
    deadline = time.monotonic() + HURRIED_CLOSE
    for handle in list(open_handles):
        handle._close_by(deadline)


def forget_all() -> None:
    """Drop the handles that a forked child has inherited from its parent."""
    for handle in open_handles:
        handle._closed, handle._pointer.value = INHERITED, None


os.register_at_fork(after_in_child=forget_all)
