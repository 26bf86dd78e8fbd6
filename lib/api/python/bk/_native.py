"""The system's threads, locks and sockets, even after monkey patching.

gevent and eventlet replace attributes of threading, _thread, time, os, select, signal
and socket, before or after the package is imported. They change neither the built-in
modules posix, _signal and _socket, nor a private instance of _thread.
"""

import _socket
import ctypes
import fcntl
import importlib.util
import posix
from collections.abc import Callable
from importlib.machinery import BuiltinImporter
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    import signal as signals
    from _thread import get_ident, get_native_id, start_new_thread
    from threading import Lock, RLock, local
else:
    import _signal as signals

    unpatched = importlib.util.module_from_spec(BuiltinImporter.find_spec("_thread"))
    BuiltinImporter.exec_module(unpatched)
    Lock, RLock, local = unpatched.allocate_lock, unpatched.RLock, unpatched._local
    get_ident, get_native_id = unpatched.get_ident, unpatched.get_native_id
    start_new_thread = unpatched.start_new_thread

__all__ = ["Lock", "RLock", "get_ident", "local", "signals"]

SignalSet = ctypes.c_uint64 * 16

libc: Any = ctypes.PyDLL(None)  # Only for functions that never wait.


class Process:
    is_exiting = False  # The package has begun to close all handles.
    has_exited = False  # It has closed them, and no exit hook will follow.
    is_terminating = False  # SIGTERM ends the process as soon as they are closed.
    has_abandoned = False  # Entries were abandoned, and no exception has said so.


process = Process()


def on_main_thread() -> bool:
    return get_native_id() == posix.getpid()


def sleep(seconds: float) -> None:
    lock = Lock()
    lock.acquire()
    lock.acquire(timeout=max(0, seconds))


def start_without_signals(start: Callable[[], object]) -> bool:
    """Call a function that starts a thread, so that this thread blocks all signals.

    Return whether it has started.
    """
    everything, before = SignalSet(), SignalSet()
    libc.sigfillset(everything)
    libc.pthread_sigmask(signals.SIG_BLOCK, None, before)
    try:
        libc.pthread_sigmask(signals.SIG_BLOCK, everything, None)
        start()
    except RuntimeError:
        return False
    finally:
        libc.pthread_sigmask(signals.SIG_SETMASK, before, None)
    return True


def start_thread(work: Callable[[], object]) -> bool:
    return start_without_signals(lambda: start_new_thread(work, ()))


class Descriptor:
    """A duplicate of a descriptor. It stays open for as long as anything refers to it."""

    number = -1

    def __init__(self, original: int) -> None:
        # The module may go first at exit.
        self.pid, self.getpid, self.close = posix.getpid(), posix.getpid, posix.close
        # The standard descriptors may be closed, and must not be taken.
        self.number = fcntl.fcntl(original, fcntl.F_DUPFD_CLOEXEC, 3)

    def __del__(self) -> None:
        # A forked child may have closed all descriptors, and reused their numbers.
        if self.number != -1 and self.pid == self.getpid():
            self.close(self.number)


class Channel:
    """A pair of connected sockets for packets."""

    def __init__(self) -> None:
        ends = _socket.socketpair(_socket.AF_UNIX, _socket.SOCK_SEQPACKET)
        try:
            ends[0].setblocking(True)  # The program may have set a default timeout.
            self.reader, self.writer = (Descriptor(end.fileno()) for end in ends)
        finally:
            for end in ends:
                end.close()

    def notify(self) -> None:
        libc.send(self.writer.number, b"!", ctypes.c_size_t(1), _socket.MSG_DONTWAIT)

    def discard_packets(self) -> None:
        while libc.recv(self.reader.number, None, ctypes.c_size_t(),
                        _socket.MSG_DONTWAIT) == 0:
            pass

    def shut_down(self) -> None:
        libc.shutdown(self.writer.number, _socket.SHUT_WR)
