"""Receives libbk's warnings, and logs them.

The warnings arrive through a socket. A connection's thread therefore never waits for
the GIL or for a logging handler, and a handler may itself use the package.
"""

import logging
import threading
import time
from collections import deque

from . import _greenlets, _native
from ._library import libbk
from ._records import RecordSource
from ._services import Service

BACKLOG_MAX = 1000
TICK = 0.25  # After monkey patching, a greenlet looks for warnings at this interval.
# The exit waits this long for the program's logging handlers, and for standard error.
HANDLER_TIME, STDERR_TIME = 1.0, 10.0


class Forwarder(Service):
    def __init__(self) -> None:
        super().__init__()
        self.lines: deque[str] = deque(maxlen=BACKLOG_MAX)
        self.forwarding = _native.Lock()
        self.records = RecordSource()
        self.ticking: _greenlets.Scheduler | None = None

    def redirect(self, descriptor: int) -> None:
        libbk.bk_set_log_socket(descriptor)

    def start(self) -> None:
        super().start()
        self.start_ticking()

    def receive(self, packet: bytes) -> None:
        self.lines.append(packet.decode(errors="backslashreplace"))
        if not (self.forwarding.locked() or _greenlets.patcher()):
            # On a thread that the module threading does not know, logging would register
            # a permanent dummy, which breaks programs that join all threads.
            _native.start_without_signals(
                threading.Thread(target=self.forward, name="bk", daemon=True).start)

    def start_ticking(self) -> None:
        """Log on a greenlet, because patched locks and sockets belong to one thread."""
        if (not self.ticking and (get_hub := _greenlets.patcher())
                and _native.on_main_thread()):
            hub = get_hub()
            self.ticking = next(s for s in _greenlets.schedulers() if s.hub is hub)
            self.tick_later(self.ticking)

    def tick_later(self, scheduler: _greenlets.Scheduler) -> None:
        def tick() -> None:
            if self.ticking is not scheduler:  # The process has forked.
                return
            if self.channel or self.lines:
                self.tick_later(scheduler)
                self.forward()
            else:
                self.ticking = None

        scheduler.spawn_later(TICK, tick)

    def forward(self) -> None:
        """Log the warnings that have arrived, unless another thread is doing that."""
        while self.lines and (lock := self.forwarding).acquire(blocking=False):
            try:
                if self.lines:
                    self.records.log(self.lines.popleft())
            finally:
                lock.release()

    def flush(self) -> None:
        """Log the remaining warnings at exit."""
        has_handlers = logging.getLogger("bk").hasHandlers()
        deadline = time.monotonic() + (HANDLER_TIME if has_handlers else STDERR_TIME)
        if self.lines and (scheduler := _greenlets.current_scheduler()):
            scheduler.spawn_later(0, self.forward)
        elif not has_handlers or _greenlets.patcher():
            self.forward()
        while (self.lines or self.forwarding.locked()) and time.monotonic() < deadline:
            _greenlets.sleep(0.005)

    def forget(self) -> None:
        super().forget()
        self.lines.clear()
        self.forwarding, self.ticking = _native.Lock(), None


forwarder = Forwarder()
