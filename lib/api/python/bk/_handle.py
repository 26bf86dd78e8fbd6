"""Shares libbk's handles between threads and signal handlers, and closes them safely."""

import contextlib
import math
import os
import sys
import time
import weakref
from collections.abc import Callable
from ctypes import byref, c_int, c_void_p
from functools import partial
from typing import Self

from . import _greenlets, _native, _services
from ._calls import FOREVER, SLICE, Interrupter, Task, next_slice, this_thread
from ._diagnostics import forwarder
from ._errors import AgainError, CallInterruptedError, Error, InvalidError
from ._grace import GRACE, grace, is_cancellation, is_ctrl_c
from ._library import check, libbk
from ._native import get_ident, process
from ._records import exclude_calling_handler, report

CLOSED = "the handle is closed"
INHERITED = "the handle was opened before a fork; connect again in the child"


handles: weakref.WeakValueDictionary[int, Handle] = weakref.WeakValueDictionary()
freeing: set[object] = set()  # One token for each handle that is being freed.
discarding: dict[Task, float] = {}  # The closes that finalizers began, with deadlines.
sleepers: dict[Interrupter, int] = {}  # The idle threads, with the ids of their handles.


def open_handles() -> list[Handle]:
    return [handle for reference in handles.valuerefs()
            if (handle := reference()) and handle._pointer]


def await_discards() -> None:
    """Wait in place of the finalizers, so that a dropped handle's log is free again."""
    for task, deadline in discarding.copy().items():
        task.wait(deadline)
        discarding.pop(task, None)


def halt_if_terminating() -> None:
    """Keep the application from seeing that SIGTERM has closed its handles."""
    while process.is_terminating:
        _native.sleep(GRACE)


def halt_in_handler() -> int:
    """Halt in the middle of any call, and let another thread free the call's handle."""
    process.is_terminating = True
    for reference in handles.valuerefs():
        if handle := reference():
            handle._users.pop(get_ident(), None)
            with contextlib.suppress(RuntimeError):  # This thread does not have the lock.
                handle._releasing.release()
    while True:
        with contextlib.suppress(BaseException):  # A signal handler has raised it.
            halt_if_terminating()


class Handle:
    """A handle of libbk. Any thread may close it, even while others use it."""

    _free: Callable[[c_void_p], int | None]
    _get_descriptor: Callable[..., int]
    _closes_last = False  # At exit, closing this handle may have to wait for a hub.
    _is_idle = False  # The latest wait has timed out.

    def __init__(self) -> None:
        self._pointer = c_void_p()
        # The pointer for calls that keep the GIL, and therefore need no _use().
        self._quick_pointer: c_void_p | None = self._pointer
        self._releasing = _native.RLock()
        self._closed = ""  # Once the handle is closed, this is the error message.
        # The threads that are inside the library, and what can interrupt them.
        self._users: dict[int, Interrupter | None] = {}
        self._watchers: dict[object, _greenlets.Watcher] = {}  # One for each scheduler.
        handles[id(self)] = self

    def _hold(self, call: Callable[[], int | None],
              interrupter: Interrupter | None = None) -> int | None:
        """Make a call, and keep the handle from being freed meanwhile."""
        thread = get_ident()
        nested = thread in self._users  # A signal handler has interrupted a call.
        try:
            self._users[thread] = interrupter
            return call()
        finally:
            if not nested:
                self._users.pop(thread, None)

    def _use(self, call: Callable[[], int | None],
             interrupter: Interrupter | None = None) -> int | None:
        """Like _hold(), but fail once closing has begun."""
        result = self._hold(lambda: None if self._closed else call(), interrupter)
        if self._closed and result != 0:
            halt_if_terminating()
            if process.is_exiting and not _native.on_main_thread():
                raise SystemExit  # This ends a daemon thread silently.
            if result in (None, InvalidError.result):
                raise InvalidError(self._closed)
        return result

    def _block(self, call: Callable[[], int]) -> None:
        """Make a call that has no timeout parameter."""
        interrupter = this_thread.interrupter or Interrupter()
        exclude_calling_handler()
        await_discards()
        forwarder.start_ticking()
        interrupter.run_aside(lambda: self._use(call, interrupter))

    def _poll(self, call: Callable[[int], int], deadline: float) -> None:
        """Repeat call(timeout_ms) until the deadline while it times out."""
        check(self._repeat(self._use, call, deadline))

    def _repeat(self, guard: Callable[[Callable[[], int | None]], int | None],
                call: Callable[[int], int | None], deadline: float) -> int | None:
        """Like _poll(), but return the result. `guard` is usually _use() or _hold()."""
        def wait(length: float) -> int | None:
            return guard(lambda: call(math.ceil(1000 * next_slice(deadline, length))))

        scheduler = _greenlets.current_scheduler()
        while True:
            if (not self._is_idle or scheduler or next_slice(deadline) < SLICE
                    or _native.on_main_thread()):
                result = wait(0 if scheduler else SLICE)
            elif (result := self._sleep(wait)) == CallInterruptedError.result:
                continue
            self._is_idle = result == AgainError.result
            if result != AgainError.result or time.monotonic() >= deadline:
                return result
            if scheduler:
                self._await_change(scheduler, deadline)

    def _sleep(self, wait: Callable[[float], int | None]) -> int | None:
        """Wait for so long that all idle threads together wake up once in a slice."""
        interrupter, previous = Interrupter(), None
        try:
            sleepers[interrupter] = id(self)
            previous = libbk.bk_interrupter_use(interrupter.pointer)
            return wait(SLICE * len(sleepers))
        finally:
            libbk.bk_interrupter_use(previous)
            sleepers.pop(interrupter, None)

    def _wake_threads(self) -> None:
        for interrupter, handle in sleepers.copy().items():
            if handle == id(self):
                interrupter.interrupt()

    def _await_change(self, scheduler: _greenlets.Scheduler, deadline: float) -> None:
        """Let other greenlets run until the handle's descriptor is readable."""
        def add_watcher() -> None:
            fd = c_int()
            with contextlib.suppress(OSError):
                if self._get_descriptor(self._pointer, byref(fd)) == 0:
                    self._watchers[scheduler.hub] = _greenlets.Watcher(
                        scheduler, _native.Descriptor(fd.value))

        if scheduler.hub not in self._watchers:
            self._hold(add_watcher)
            forwarder.start_ticking()
        if watcher := self._watchers.get(scheduler.hub):
            watcher.wait(deadline, self._rearm)
        else:  # No descriptor is free.
            _greenlets.sleep(next_slice(deadline))

    def _rearm(self) -> None:
        """Make the descriptor unreadable, unless the calls that it wakes do that."""

    def _wake_greenlets(self) -> None:
        for watcher in list(self._watchers.values()):
            watcher.wake()

    def _refuse_calls(self, reason: str = CLOSED) -> None:
        self._closed, self._quick_pointer = reason, None
        self._wake_threads()
        if not process.is_exiting:
            self._wake_greenlets()

    def _drain(self, deadline: float) -> bool:
        """Wait until all submitted entries have an outcome. Return whether they do."""
        return True

    def _report_abandoned(self) -> bool:
        """Report the entries that are not durable. Return whether no error has."""
        return False

    def _report_failed_close(self, error: Error) -> None:
        """Tell the user what an error that is not raised means for the data."""

    def _release(self, closer: int) -> int | None:
        token = object()
        try:
            freeing.add(token)
            return self._free_when_unused(closer)
        finally:
            freeing.discard(token)

    def _free_when_unused(self, closer: int) -> int | None:
        """Free the handle when no thread but `closer` uses it.

        That thread may be in a signal handler. Its interrupted call is then outside
        the library, and later passes a null pointer, which the library rejects.
        """
        with self._releasing:
            pointer, self._pointer.value = c_void_p(self._pointer.value), None
        if not pointer:
            return None
        while others := [i for thread, i in self._users.copy().items()
                         if thread != closer]:
            for interrupter in filter(None, others):
                interrupter.interrupt()
            self._wake_threads()
            _native.sleep(SLICE / 10)
        self._forget_memory()
        self._watchers.clear()
        try:
            return self._free(pointer)
        finally:
            _services.release(id(self))

    def _forget_memory(self) -> None:
        """Drop all pointers to memory that is freed together with the handle."""

    def _close(self, deadline: float = FOREVER, began: float | None = None,
               is_silent: bool = False) -> None:
        """Close the handle by the deadline. The setting `timeout` counts from `began`.

        If `is_silent`, no exception will tell the program about abandoned entries.
        """
        if not self._pointer:
            return
        interrupter = Interrupter(began)
        release = partial(self._release, get_ident())
        self._refuse_calls()
        try:
            if not self._drain(deadline):
                interrupter.interrupt()
        except BaseException as error:
            if is_cancellation(error) and Task(self._close_quietly).start():
                raise
            self._abandon_entries(is_silent)
            interrupter.interrupt()
            with contextlib.suppress(Error):
                interrupter.run(release)
            raise
        self._abandon_entries(is_silent)
        interrupter.run_aside(release, deadline, outlives_greenlet=True)

    def _abandon_entries(self, is_silent: bool) -> None:
        if self._report_abandoned() and is_silent:
            process.has_abandoned = True

    def _close_quietly(self, deadline: float = FOREVER, began: float | None = None,
                       is_silent: bool = True) -> None:
        try:
            self._close(deadline, began, is_silent)
        except Error as error:
            self._report_failed_close(error)
        grace.finish(deadline)

    def _discard(self) -> None:
        """Close the handle, but leave a long wait for its entries to another thread."""
        if not self._pointer:
            return
        self._refuse_calls()
        deadline, is_drained = grace.deadline(), False
        try:
            is_drained = self._drain(deadline)
        finally:
            if is_drained:
                self._close_quietly(deadline)
            elif Task(self._close_quietly).start():
                grace.finish(deadline)
            else:
                self._close_quietly()

    def close(self) -> None:
        """Close the handle, even if this raises an error. Closing twice is harmless."""
        self._close_after(sys.exc_info()[1])

    def _close_after(self, error: BaseException | None) -> None:
        deadline = grace.deadline() if is_ctrl_c(error) else FOREVER
        try:
            self._close(deadline)
        finally:
            grace.finish(deadline)
            halt_if_terminating()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None,
                 error: BaseException | None = None, *_: object) -> None:
        if kind is None:
            self.close()
        elif is_ctrl_c(error):
            self._close_quietly(grace.deadline())
        elif issubclass(kind, Exception | SystemExit):
            # The first error says more.
            self._close_quietly(is_silent=not issubclass(kind, Error))
        else:  # A task, a greenlet or a generator was cancelled.
            self._discard()

    def __del__(self) -> None:
        if not self._pointer or process.is_exiting:
            return
        handles[id(self)] = self  # The garbage collector may have removed the entry.
        # A finalizer can run anywhere, so it must neither switch nor block greenlets.
        if _greenlets.schedulers() and (task := Task(self._close_quietly)).start():
            discarding[task] = grace.deadline()
        else:
            self._discard()


def close_all(deadline: float) -> None:
    """Close all handles, and wait for those that other threads are closing."""
    remaining, began = open_handles(), time.monotonic()
    process.is_exiting = True
    for handle in remaining:
        handle._refuse_calls()
    # A handle that may have to wait must not use up the others' time.
    for handle in sorted(remaining, key=lambda h: (not h._drain(0), h._closes_last)):
        if (deadline == FOREVER and os.isatty(2)
                and not handle._drain(time.monotonic() + GRACE)):
            report("waiting for submitted entries; Ctrl-C abandons them")
        handle._close_quietly(deadline, began)
    while freeing and time.monotonic() < deadline:
        _native.sleep(SLICE / 10)


def forget_all() -> None:
    """Drop the handles that a forked child has inherited from its parent."""
    freeing.clear()
    sleepers.clear()
    for handle in open_handles():
        handle._watchers.clear()
        handle._refuse_calls(INHERITED)
        handle._pointer.value = None
