"""The connection to a cluster, on which all other handles are opened."""

from collections.abc import Callable
from ctypes import byref, c_int64, c_uint64

from . import _exit, _services
from ._appender import Appender, LedgerAppender
from ._calls import Interrupter, this_thread
from ._diagnostics import forwarder, report
from ._handle import H, Handle, halt_if_terminating
from ._items import Position
from ._library import (
    FENCE,
    FOLLOW,
    FROM_END,
    RECOVER,
    Setting,
    encode,
    encode_data,
    encode_number,
    encode_position,
    encode_settings,
    libbk,
)
from ._reader import Stream, Subscription
from ._terminate import terminator


def open_handle(handle: H, call: Callable[[], None]) -> H:
    """Start what an open handle needs, and make the call that opens it."""
    _exit.register()
    try:
        _services.users.add(id(handle))
        forwarder.start()
        terminator.start_if_daemonic()
        call()
    except BaseException as error:
        if not handle._pointer:
            _services.release(id(handle))
        handle.__exit__(type(error), error)  # Ctrl-C may have followed a success.
        raise
    halt_if_terminating()
    return handle


class Connection(Handle):
    """A connection to a cluster. Its handles stay usable after it is closed.

    The keyword arguments `settings` are those of libbk(3), with underscores for hyphens.
    """

    _free = libbk.bk_disconnect
    _get_descriptor = libbk.bk_publish_fd
    _unconfirmed = 0  # The messages of bk.aio whose outcome no caller has received.

    def _report_abandoned(self) -> None:
        count, self._unconfirmed = self._unconfirmed, 0
        if count > 0:
            report(f"abandoned {count} {'message' if count == 1 else 'messages'} "
                   "that may not be stored: publish() was cancelled")

    def _call(self, name: str, *arguments: object) -> None:
        function: Callable[..., int] = getattr(libbk, name)
        self._block(lambda: function(self._pointer, *arguments))

    def _open(self, handle: H, name: str, *arguments: object) -> H:
        return open_handle(
            handle, lambda: self._call(name, *arguments, byref(handle._pointer)))

    def create_ledger(self, **settings: Setting) -> LedgerAppender:
        """Create a ledger, and become its only writer."""
        ledger = c_int64()
        appender = self._open(LedgerAppender(), "bk_create_ledger",
                              encode_settings(settings), byref(ledger))
        appender.ledger, appender._destination = ledger.value, f"ledger {ledger.value}"
        return appender

    def read_ledger(self, ledger: int, first: int = 0, *, recover: bool = False,
                    follow: bool = False, from_end: bool = False,
                    **settings: Setting) -> Stream:
        """Read a ledger from the entry `first`. `recover` fences and closes it first."""
        flags = recover * RECOVER | follow * FOLLOW | from_end * FROM_END
        return self._open(Stream(), "bk_read_ledger", encode_number(ledger),
                          encode_number(first), flags, encode_settings(settings))

    def recover_ledger(self, ledger: int, **settings: Setting) -> int:
        """Fence and close a ledger. Return its last entry, or -1 if it is empty."""
        entry = c_int64()
        self._call("bk_last_entry", encode_number(ledger), RECOVER,
                   encode_settings(settings), byref(entry))
        return entry.value

    def delete_ledger(self, ledger: int) -> None:
        self._call("bk_delete_ledger", encode_number(ledger))

    def write_log(self, name: str, *, fence: bool = False,
                  **settings: Setting) -> Appender:
        """Become the only writer of a log. `fence` takes over from a running writer."""
        return self._open(Appender(name), "bk_write_log", encode(name), fence * FENCE,
                          encode_settings(settings))

    def read_log(self, name: str, start: Position | None = None, *, follow: bool = False,
                 from_end: bool = False, **settings: Setting) -> Stream:
        """Read a log from `start` or its oldest entry. `follow` waits at the end."""
        return self._open(Stream(), "bk_read_log", encode(name),
                          None if start is None else encode_position(start),
                          follow * FOLLOW | from_end * FROM_END,
                          encode_settings(settings))

    def truncate_log(self, name: str, before: Position) -> None:
        """Delete the ledgers of a log that precede the ledger of `before`."""
        self._call("bk_truncate_log", encode(name), encode_position(before))

    def delete_log(self, name: str) -> None:
        self._call("bk_delete_log", encode(name))

    def publish(self, topic: str, data: bytes | bytearray | memoryview) -> int:
        """Publish a message, wait until it is durable, and return its id."""
        body, message_id = encode_data(data), c_uint64()
        self._call("bk_publish", encode(topic), body, len(body), byref(message_id))
        return message_id.value

    def write_topic(self, topic: str, **settings: Setting) -> Appender:
        """Open an appender that publishes to a topic, and reports no positions."""
        return self._open(Appender(topic), "bk_write_topic", encode(topic),
                          encode_settings(settings))

    def subscribe(self, topic: str, subscriber: str, *, fence: bool = False,
                  **settings: Setting) -> Subscription:
        """Attach to a durable subscription. A new one begins at the topic's end."""
        return self._open(Subscription(), "bk_subscribe", encode(topic),
                          encode(subscriber), fence * FENCE, encode_settings(settings))

    def unsubscribe(self, topic: str, subscriber: str) -> None:
        self._call("bk_unsubscribe", encode(topic), encode(subscriber))


def connect(**settings: Setting) -> Connection:
    """Connect to the cluster that the tools would use, or that `settings` name."""
    connection, text = Connection(), encode_settings(settings)
    interrupter = this_thread.interrupter or Interrupter()
    return open_handle(connection, lambda: interrupter.run_aside(
        lambda: libbk.bk_connect(text, byref(connection._pointer))))
