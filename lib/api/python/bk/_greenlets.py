"""Lets other greenlets run while a call waits under gevent or eventlet.

Both have one scheduler for each thread, which they call a hub. A thread without one has
no other greenlets, so it simply blocks. The package imports neither library.
"""

import abc
import posix
import sys
import time
import weakref
from collections.abc import Callable
from functools import partial
from typing import Any

from . import _native

# A waiting greenlet looks this often for changes that other threads have made. If
# many greenlets wait, the interval grows up to tenfold.
RECHECK = 1.0  # seconds

Callback = Callable[[], object]

modules: dict[str, Any] = sys.modules
waiting: set[Callback] = set()  # One function for each greenlet that waits.


class Scheduler(abc.ABC):
    def __init__(self, library: Any, hub: Any, greenlet: Any) -> None:
        self.library, self.hub, self.greenlet = library, hub, greenlet

    @abc.abstractmethod
    def watch(self, descriptor: int, callback: Callback) -> Callback:
        """Call back while the descriptor is readable. The result stops that."""

    @abc.abstractmethod
    def new_event(self) -> tuple[Callable[[float], object], Callback]:
        """Return a function that waits with a timeout, and one that ends the wait."""

    @abc.abstractmethod
    def spawn_later(self, seconds: float, work: Callback) -> None:
        """Start a greenlet later, without keeping the scheduler alive until then."""


class Gevent(Scheduler):
    def watch(self, descriptor: int, callback: Callback) -> Callback:
        watcher = self.hub.loop.io(descriptor, 1)
        watcher.start(callback)
        return lambda: (watcher.stop(), watcher.close())

    def new_event(self) -> tuple[Callable[[float], object], Callback]:
        event = __import__("gevent.event").event.Event()
        return event.wait, event.set

    def spawn_later(self, seconds: float, work: Callback) -> None:
        timer = self.hub.loop.timer(seconds, ref=False)
        timer.start(lambda: (timer.close(), self.library.spawn_raw(work)))


class Eventlet(Scheduler):
    def watch(self, descriptor: int, callback: Callback) -> Callback:
        self.hub.mark_as_reopened(descriptor)
        return partial(self.hub.remove, self.hub.add(
            self.hub.READ, descriptor, lambda _: callback(), lambda _: None, None))

    def new_event(self) -> tuple[Callable[[float], object], Callback]:
        event = self.library.event.Event()
        return event.wait, event.send

    def spawn_later(self, seconds: float, work: Callback) -> None:
        self.hub.schedule_call_global(seconds, self.library.spawn_n, work)


def schedulers() -> list[Scheduler]:
    """Return the schedulers that the calling thread has."""
    found: list[Scheduler] = []
    get_hub = getattr(modules.get("gevent._hub_local"), "get_hub_if_exists", None)
    if get_hub and (hub := get_hub()) is not None:
        found.append(Gevent(modules["gevent"], hub, hub))
    state = getattr(modules.get("eventlet.hubs"), "_threadlocal", None)
    if hub := getattr(state, "hub", None):
        found.append(Eventlet(modules["eventlet"], hub, hub.greenlet))
    return found


def current_scheduler() -> Scheduler | None:
    """Return the scheduler to which the caller can switch, if there is one."""
    if "greenlet" not in modules or _native.process.is_exiting:
        return None
    usable = [scheduler for scheduler in schedulers() if not scheduler.greenlet.dead]
    for scheduler in usable:
        caller = modules["greenlet"].getcurrent()
        if scheduler.greenlet is caller:  # The caller is a callback or a signal handler.
            return None
        if scheduler.greenlet is caller.parent:
            return scheduler
    return usable[0] if usable else None


def patcher() -> Callback | None:
    """If threads or sockets are patched, return the function that creates a scheduler."""
    for module, test, hubs, parts in (
            ("gevent.monkey", "is_module_patched", "gevent", ("threading", "socket")),
            ("eventlet.patcher", "is_monkey_patched", "eventlet.hubs",
             ("thread", "socket"))):
        if (is_patched := getattr(modules.get(module), test, None)) and any(
                map(is_patched, parts)):
            return partial(modules[hubs].get_hub)
    return None


def sleep(seconds: float) -> None:
    scheduler = current_scheduler()
    (scheduler.library if scheduler else _native).sleep(seconds)


class Watcher:
    """Watches a descriptor for the greenlets of one thread, but only while they wait."""

    def __init__(self, scheduler: Scheduler, descriptor: _native.Descriptor) -> None:
        self.scheduler, self.descriptor = scheduler, descriptor
        self.thread = _native.get_ident()
        self.waiters: dict[Callback, Callable[[], bool]] = {}
        self.stop: Callback | None = None

    def wait(self, deadline: float, rearm: Callback,
             is_due: Callable[[], bool] = lambda: True) -> None:
        """Wait until the descriptor is readable and is_due(), but perhaps return early.

        rearm() makes the descriptor unreadable, unless the woken greenlets do that.
        """
        wait, wake = self.scheduler.new_event()
        try:
            self.waiters[wake] = is_due
            waiting.add(wake)
            if not self.stop:
                self.stop = self.scheduler.watch(self.descriptor.number,
                                                 partial(self.ready, rearm))
            interval = RECHECK * min(1 + len(waiting) // 10, 10)
            wait(max(0, min(deadline - time.monotonic(), interval)))
        finally:
            waiting.discard(wake)
            self.waiters.pop(wake, None)
            self.stop_if_idle()

    def ready(self, rearm: Callback) -> None:
        if self.descriptor.pid == posix.getpid():
            rearm()
        self.wake()

    def wake(self) -> None:
        if self.thread != _native.get_ident():
            return
        for wake, is_due in list(self.waiters.items()):
            if is_due() and self.waiters.pop(wake, None) is not None:
                wake()
        self.stop_if_idle()

    def stop_if_idle(self) -> None:
        if self.stop and not self.waiters:
            stop, self.stop = self.stop, None
            stop()


class Mailbox(Watcher):
    """Lets any thread wake the greenlets of one scheduler."""

    def __init__(self, scheduler: Scheduler) -> None:
        self.channel = _native.Channel()
        super().__init__(scheduler, self.channel.reader)


mailboxes: weakref.WeakValueDictionary[object, Mailbox] = weakref.WeakValueDictionary()


def mailbox_of(scheduler: Scheduler) -> Mailbox:
    key = scheduler.hub, posix.getpid()
    return mailboxes.get(key) or mailboxes.setdefault(key, Mailbox(scheduler))
