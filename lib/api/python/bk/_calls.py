"""Makes libbk's calls interruptible.

Python runs signal handlers only between calls into C, and only on the main thread.
A function that has a timeout is therefore called in short slices. Any other blocking
function runs on a helper thread, which the main thread interrupts after Ctrl-C. A
greenlet uses a helper thread too, so that the others can run.
"""

import contextlib
import math
import posix
import sys
import time
from collections.abc import Callable
from ctypes import byref, c_void_p

from . import _greenlets, _native
from ._errors import InvalidError
from ._grace import is_cancellation
from ._library import check, libbk

SLICE = 0.1  # seconds
FOREVER = math.inf
WAITED_MAX = 2e6  # The milliseconds of this many seconds still fit into a C int.


def deadline_after(timeout: float | None) -> float:
    if timeout is None:
        return FOREVER
    if math.isnan(timeout):
        raise InvalidError("the timeout is not a number")
    return time.monotonic() + timeout


def next_slice(deadline: float, length: float = SLICE) -> float:
    return max(0, min(deadline - time.monotonic(), length))


class Task:
    """Runs a function on a new thread, which blocks all signals and delays no exit."""

    def __init__(self, work: Callable[[], object]) -> None:
        self.pid = posix.getpid()
        self.work = [work]  # The thread takes it, and drops it before it is done.
        self.errors: list[BaseException] = []
        self.is_done = False
        self.running = _native.Lock()
        self.running.acquire()
        self.channels: list[_native.Channel] = []  # They wake the waiting greenlets.

    def start(self) -> bool:
        return _native.start_thread(self.run)

    def run(self) -> None:
        try:
            self.work.pop()()
        except BaseException as error:
            self.errors.append(error)
        self.is_done = True
        while self.channels:
            self.channels.pop().notify()
        self.running.release()

    def is_over(self) -> bool:
        return self.is_done or self.pid != posix.getpid() or sys.is_finalizing()

    def block(self, deadline: float = FOREVER) -> bool:
        """Wait without switching greenlets. Return whether the function has ended."""
        while not self.is_over() and time.monotonic() < deadline:
            if self.running.acquire(timeout=next_slice(deadline)):
                self.running.release()
        return self.is_done

    def wait(self, deadline: float = FOREVER) -> bool:
        """Like block(), but let other greenlets run."""
        mailbox = None
        if scheduler := _greenlets.current_scheduler():
            with contextlib.suppress(OSError):  # No descriptor is free.
                mailbox = _greenlets.mailbox_of(scheduler)
        if not mailbox:
            return self.block(deadline)
        self.channels.append(mailbox.channel)
        while not self.is_over() and time.monotonic() < deadline:
            mailbox.wait(deadline, mailbox.channel.discard_packets, lambda: self.is_done)
        return self.is_done


class Interrupter:
    """Makes a blocking call. The setting `timeout` counts from the time `began`."""

    def __init__(self, began: float | None = None) -> None:
        self.began = time.monotonic() if began is None else began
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
        waited = min(time.monotonic() - self.began, WAITED_MAX)
        try:
            previous = libbk.bk_interrupter_use(self.pointer)
            libbk.bk_deduct_wait(int(1000 * waited))
            check(call())
        finally:
            libbk.bk_interrupter_use(previous)

    def run_aside(self, call: Callable[[], int | None], deadline: float = FOREVER,
                  outlives_greenlet: bool = False) -> None:
        """Like run(), but let an exception in the caller or a deadline end the call."""
        if deadline == FOREVER and not (_native.on_main_thread()
                                        or _greenlets.current_scheduler()):
            return self.run(call)
        task = Task(lambda: self.run(call))
        try:
            if not task.start():
                if deadline != FOREVER:
                    self.began = -FOREVER  # Only the timeout can end the call.
                return self.run(call)
            if not task.wait(deadline):
                self.interrupt()
                if not task.wait():
                    raise InvalidError("the process has forked or ended during the call")
        except BaseException as error:
            if not (outlives_greenlet and is_cancellation(error)):
                self.interrupt()
                if not task.work:
                    task.wait()
            raise
        if task.errors:
            raise task.errors.pop()


class ThreadState(_native.local):
    # bk.aio sets this on its helper threads, so that it can cancel their calls.
    interrupter: Interrupter | None = None


this_thread = ThreadState()
