"""Closes the handles of a daemonic child of multiprocessing when it gets SIGTERM.

That signal is the ordinary end of such a child: the parent sends it at its own exit, and
when it leaves the `with` block of a Pool. The handler is a function of libbk, because
Python installs and runs its own only on the main thread, which may be in a long call.
"""

import contextlib
import ctypes
import sys
import time
import weakref
from typing import Any

from ._grace import GRACE
from ._handle import close_all, halt_in_handler
from ._library import libbk
from ._native import libc, on_main_thread, process, signals
from ._services import Service

# A long call can keep the GIL from the package. The process is therefore killed if
# closing has not begun, or has not ended, after these times.
BEGIN_MS, END_MS = 5000, 15000


def installed_handler() -> int | None:
    """Return the address of the handler of SIGTERM, or None for the default action."""
    prototype = ctypes.PYFUNCTYPE(ctypes.c_void_p, ctypes.c_int)
    address: int | None = prototype(("PyOS_getsig", ctypes.pythonapi))(signals.SIGTERM)
    return address


def is_installed() -> bool:
    handler: Any = libbk.bk_request_stop
    return installed_handler() == ctypes.cast(handler, ctypes.c_void_p).value


def terminate() -> None:
    libc.signal(signals.SIGTERM, None)
    signals.pthread_sigmask(signals.SIG_UNBLOCK, [signals.SIGTERM])
    signals.raise_signal(signals.SIGTERM)


def current_process() -> Any:
    module = sys.modules.get("multiprocessing.process")
    return getattr(module, "current_process", lambda: None)()


def is_daemonic() -> bool:
    return bool(getattr(current_process(), "daemon", False))


class Terminator(Service):
    def start_if_daemonic(self) -> None:
        if is_daemonic():
            self.start()
        elif getattr(current_process(), "_inheriting", False):
            # A spawned child imports the main module before it knows whether it is
            # daemonic. It then drops its provisional Process object.
            self.start()
            self.provisional = weakref.ref(current_process(), self.stop_unless_daemonic)
        self.announce()

    def announce(self) -> None:
        """Let libbk's handler also run on_signal(). Only the main thread can do this."""
        if not (self.channel and on_main_thread()):
            return
        with self.lock:
            if not (self.channel and is_installed()):
                return
            self.tell_python(self.on_signal)
            # This function interrupts some long calls, such as a regular expression. It
            # crashes the interpreter unless the signal has a handler in Python.
            if signals.getsignal(signals.SIGTERM) == self.on_signal:
                libbk.bk_prepare_stop(self.channel.writer.number, BEGIN_MS,
                                      ctypes.pythonapi.PyErr_SetInterruptEx)
            libc.signal(signals.SIGTERM, libbk.bk_request_stop)

    def stop_unless_daemonic(self, _: object) -> None:
        if not is_daemonic():
            self.stop()

    def redirect(self, descriptor: int) -> None:
        if descriptor == -1:
            if signals.getsignal(signals.SIGTERM) == self.on_signal:
                self.tell_python(signals.SIG_DFL)
            if is_installed():
                libc.signal(signals.SIGTERM, None)
            if libbk.bk_prepare_stop(-1, 0, None):  # The signal has just arrived.
                terminate()
        elif not (libbk.bk_prepare_stop(descriptor, BEGIN_MS, None)
                  or installed_handler()):
            libc.signal(signals.SIGTERM, libbk.bk_request_stop)

    def tell_python(self, handler: Any) -> None:
        with contextlib.suppress(ValueError):  # This is not the main thread.
            signals.signal(signals.SIGTERM, handler)

    def on_signal(self, *_: object) -> None:
        """Never return, even if the program's own handler has called this one."""
        if not (channel := self.channel):
            return terminate()
        libbk.bk_prepare_stop(channel.writer.number, END_MS, None)
        libbk.bk_request_stop(signals.SIGTERM)
        halt_in_handler()

    def receive(self, packet: bytes) -> None:
        process.is_terminating = True
        try:
            if channel := self.channel:
                libbk.bk_prepare_stop(channel.writer.number, END_MS, None)
            # This halts the main thread even if Python does not know on_signal().
            prototype = ctypes.PYFUNCTYPE(ctypes.c_int, ctypes.c_void_p)
            halt = prototype(lambda _: halt_in_handler())
            ctypes.pythonapi["Py_AddPendingCall"](halt, None)
            close_all(time.monotonic() + GRACE)
        finally:
            terminate()


terminator = Terminator()
