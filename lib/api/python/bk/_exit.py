"""Closes the open handles at exit, after the application has finished with them."""

import atexit
import os
import sys
import threading
import time

from . import _handle, _native, _services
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
        _native.process.has_exited = True
        if _native.process.has_abandoned:
            fail_exit()

    def add_hooks(self) -> None:
        if self.pid != os.getpid():
            return
        atexit.register(LastHook(self))
        # A daemonic child's handler for SIGTERM can interrupt one hook, so it gets two.
        if is_daemonic():
            atexit.register(LastHook(self))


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
        # The module threading misses the exit if an exit hook is the first to import it.
        is_dropped_by_interpreter = sys._getframe().f_back is None
        if self.process.pid == os.getpid() and (
                self.was_called or is_dropped_by_interpreter
                or getattr(threading, "_SHUTTING_DOWN", False)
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
    _native.process.has_abandoned = _native.process.has_exited = False
    _handle.forget_all()
    _services.forget_all()


def register() -> None:
    """Prepare the exit and the forks of this process, once."""
    forget_parent()
    process = Exit()
    if current.setdefault(process.pid, process) is not process:
        return
    os.register_at_fork(after_in_child=forget_parent)
    process.add_hooks()
    # A child of multiprocessing drops the hooks that were registered during its fork.
    if util := sys.modules.get("multiprocessing.util"):
        util.register_after_fork(process, Exit.add_hooks)
