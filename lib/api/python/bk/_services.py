"""Runs the package's background threads for as long as any handle is open."""

import abc
import contextlib
import posix
import time

from ._calls import Task
from ._native import Channel, RLock, process

PACKET_MAX = 4096
STOP_TIME = 10.0  # A finalizer on a service's own thread would otherwise wait for ever.


class Service(abc.ABC):
    """A thread that receives packets from libbk."""

    def __init__(self) -> None:
        self.lock = RLock()
        self.channel: Channel | None = None
        self.task: Task | None = None
        services.append(self)

    @abc.abstractmethod
    def redirect(self, descriptor: int) -> None:
        """Tell libbk where to send the packets. With -1, it sends none."""

    @abc.abstractmethod
    def receive(self, packet: bytes) -> None:
        """Handle a packet, on the service's thread."""

    def start(self) -> None:
        with self.lock:
            if self.channel:
                return
            channel = Channel()
            self.channel, self.task = channel, Task(lambda: self.listen(channel))
            if self.task.start():
                self.redirect(channel.writer.number)
            else:
                self.channel = self.task = None

    def listen(self, channel: Channel) -> None:
        with contextlib.suppress(OSError):
            while packet := posix.read(channel.reader.number, PACKET_MAX):
                self.receive(packet)

    def stop(self) -> None:
        with self.lock:
            channel, task, self.channel, self.task = self.channel, self.task, None, None
            if channel and task:
                self.redirect(-1)
                channel.shut_down()
                task.block(time.monotonic() + STOP_TIME)

    def stop_if_unused(self) -> None:
        # The lock's owner may be waiting for this thread, in a signal handler. It either
        # has a handle, or checks again.
        while self.channel and not users and self.lock.acquire(blocking=False):
            try:
                if not users:
                    self.stop()
            finally:
                self.lock.release()

    def forget(self) -> None:
        """Drop what a forked child has inherited."""
        if self.channel:
            self.redirect(-1)
            with contextlib.suppress(OSError):
                posix.close(self.channel.reader.number)
                posix.close(self.channel.writer.number)
        self.lock, self.channel, self.task = RLock(), None, None


services: list[Service] = []
users: set[int] = set()  # The ids of the handles that are open, or being opened.


def release(user: int) -> None:
    users.discard(user)
    if not process.is_terminating:
        for service in services:
            service.stop_if_unused()


def forget_all() -> None:
    users.clear()
    for service in services:
        service.forget()
