"""Closes the open handles at exit, after the application has finished with them."""

import atexit
import contextlib
import os
import sys
import threading
import time
import traceback
from typing import Any

from . import _greenlets, _handle, _native, _services
from ._calls import FOREVER, Task
from ._diagnostics import forwarder
from ._grace import ctrl_c_ends_program, grace, is_ctrl_c
from ._status import fail_exit
from ._terminate import is_daemonic


class Exit:
    """The exit of one process."""

    def __init__(self) -> None:
        self.pid = os.getpid()
        self.deadline = FOREVER
        self.main_thread: threading.Thread | None = None
        self.closer: threading.Thread | None = None

    def begin(self) -> None:
        """After Ctrl-C, limit all remaining waits, including those of exit hooks."""
        if self.deadline == FOREVER and ctrl_c_ends_program():
            self.deadline = grace.deadline()
            Task(self.close_at_deadline).start()
        forwarder.flush()

    def close_at_deadline(self) -> None:
        _native.sleep(self.deadline - time.monotonic())
        _handle.close_all(self.deadline)

    def drain_all(self) -> None:
        for handle in _handle.open_handles():
            handle._drain(self.deadline)
            handle._abandon_entries(is_silent=True)

    def close_all(self) -> None:
        # A daemonic child often gets SIGTERM while it exits. If the child's own handler
        # then raises an exception, that must not interrupt the closing.
        task = Task(lambda: _handle.close_all(self.deadline))
        try:
            if not is_daemonic():
                _handle.close_all(self.deadline)
            elif task.start():
                task.block()
            else:
                self.drain_all()
                _handle.close_all(self.deadline)
        except BaseException as error:
            is_routine = is_daemonic() and not is_ctrl_c(error)
            _handle.close_all(grace.deadline() if is_routine else 0)
        forwarder.flush()
        if _handle.open_handles():  # A logging handler has opened them.
            _handle.close_all(grace.deadline())
        if _native.process.has_abandoned:
            fail_exit()

    def end_child(self, is_late: bool = False) -> None:
        """End a child of multiprocessing, which calls os._exit() after its threads."""
        multiprocessing: Any = sys.modules["multiprocessing"]
        if self.closer or multiprocessing.parent_process() is None or was_spawned():
            return  # A thread or the hook of atexit closes the handles.
        self.begin()
        if not is_late:  # After a fork under eventlet, main_thread() is wrong.
            self.main_thread = threading.current_thread()
        if not self.other_threads():
            return self.close_all()
        if _greenlets.patcher():  # The exit does not always wait for patched threads.
            self.drain_all()
        self.closer = threading.Thread(target=self.close_after_threads, name="bk",
                                       daemon=False)
        if type(threading.Lock()).__module__ != "_thread":  # The thread is a greenlet.
            self.closer.start()
        elif not _native.start_without_signals(self.closer.start):
            self.close_all()

    def other_threads(self) -> list[threading.Thread]:
        """Return the application's threads for which the main thread waits at exit."""
        return [thread for thread in threading.enumerate() if not thread.daemon
                and thread not in (threading.main_thread(), self.main_thread, self.closer)
                and thread.is_alive()]

    def close_after_threads(self) -> None:
        if not _greenlets.patcher():
            threading.main_thread().join()
        while threads := self.other_threads():
            threads[0].join()
        self.close_all()

    def end_child_if_skipped(self) -> None:
        """Replace the finalizer, if it came too late or an exception has skipped it."""
        util: Any = sys.modules["multiprocessing.util"]
        if self.pid == os.getpid() and util.is_exiting():
            self.end_child()

    def watch_child(self) -> None:
        util: Any = sys.modules["multiprocessing.util"]
        if self.pid == os.getpid():
            util.Finalize(None, self.end_child, exitpriority=-sys.maxsize)


def was_spawned() -> bool:
    """Find how this child began. The program may have changed get_start_method()."""
    for innermost in sys._current_frames().values():
        for frame, _ in traceback.walk_stack(innermost):
            module = frame.f_globals.get("__name__")
            if module == "multiprocessing.popen_fork":
                return False
            if (module, frame.f_code.co_name) == ("multiprocessing.spawn", "spawn_main"):
                return True
    return False


class LastHook:
    """Closes the handles after all hooks of atexit, whenever they were registered.

    atexit first calls all hooks, and then drops its references to them. It also drops
    a hook that was registered too late to be called.
    """

    def __init__(self, process: Exit) -> None:
        self.process, self.was_called = process, False

    def __call__(self) -> None:
        self.was_called = True
        if self.process.pid == os.getpid():
            self.process.begin()

    def __del__(self) -> None:
        if self.process.pid == os.getpid() and (
                self.was_called or getattr(threading, "_SHUTTING_DOWN", False)
                or not threading.main_thread().is_alive()):
            try:
                self.process.begin()
            finally:
                self.process.close_all()


current: dict[int, Exit] = {}


def forget_parent() -> None:
    """Drop what a forked child has inherited.

    The program's own hook may have run first, and opened handles for the child.
    """
    if not current or os.getpid() in current:
        return
    current.clear()
    _native.process.is_exiting = _native.process.is_terminating = False
    _native.process.has_abandoned = False
    _handle.forget_all()
    _services.forget_all()


def register() -> None:
    """Prepare the exit and the forks of this process, once."""
    forget_parent()
    process = Exit()
    if current.setdefault(process.pid, process) is not process:
        return
    os.register_at_fork(after_in_child=forget_parent)
    atexit.register(LastHook(process))
    if is_daemonic():  # An exception from its handler for SIGTERM can cut one hook short.
        atexit.register(LastHook(process))
    util: Any = sys.modules.get("multiprocessing.util")
    if util is None:
        return
    process.watch_child()
    # A child of the fork server drops its finalizers after importing the main module.
    util.register_after_fork(process, Exit.watch_child)
    with contextlib.suppress(KeyError, RuntimeError):
        vars(threading)["_register_atexit"](process.end_child_if_skipped)
        return
    if util.is_exiting() and process.other_threads():  # The main thread awaits them.
        process.end_child(is_late=True)
