"""The connection to a cluster, on which all other handles are opened."""

import os
from collections.abc import Callable
from ctypes import byref, c_int64, c_uint64
from datetime import datetime
from operator import index

from . import _exit, _services
from ._appender import Appender, LedgerAppender
from ._calls import Interrupter, this_thread
from ._diagnostics import forwarder
from ._errors import InvalidError
from ._handle import Handle, halt_if_terminating
from ._items import Position
from ._library import (
    FENCE,
    FOLLOW,
    FROM_END,
    PATTERN,
    RECOVER,
    encode,
    encode_number,
    encode_position,
    encode_unique,
    libbk,
)
from ._messages import Headers, encode_message
from ._reader import PatternSubscription, Stream, Subscription
from ._records import exclude_calling_handler, report
from ._settings import Duration, Setting, encode_settings
from ._terminate import terminator
from ._worker import Worker


def pattern_flag(pattern: bool) -> int:
    if pattern not in (False, True):
        raise TypeError("pass the pattern in place of the topic, and add pattern=True")
    return pattern * PATTERN


def open_handle[H: Handle](handle: H, call: Callable[[], None]) -> H:
    """Start what an open handle needs, and make the call that opens it."""
    _exit.register()
    exclude_calling_handler()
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

    def _report_abandoned(self) -> bool:
        count, self._unconfirmed = self._unconfirmed, 0
        if count > 0:
            report(f"abandoned {count} {'message' if count == 1 else 'messages'} "
                   "that may not be stored: publish() was cancelled")
        return count > 0

    def _call(self, name: str, *arguments: object) -> None:
        function: Callable[..., int] = getattr(libbk, name)
        self._block(lambda: function(self._pointer, *arguments))

    def _open[H: Handle](self, handle: H, name: str, *arguments: object) -> H:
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
        """Read a log from `start` or its oldest entry. `follow` waits at the end.

        The setting `since` omits the entries before a time, and `last` selects that many
        of the newest entries.
        """
        return self._open(Stream(), "bk_read_log", encode(name),
                          None if start is None else encode_position(start),
                          follow * FOLLOW | from_end * FROM_END,
                          encode_settings(settings))

    def list_logs(self, pattern: str | None = None) -> list[str]:
        """Return the sorted names of all logs, or of those that match a shell pattern."""
        with self._open(Stream(), "bk_list_logs",
                        None if pattern is None else encode(pattern)) as names:
            return [os.fsdecode(name.data) for name in names]

    def truncate_log(self, name: str, before: Position) -> None:
        """Delete the ledgers of a log that precede the ledger of `before`."""
        self._call("bk_truncate_log", encode(name), encode_position(before))

    def delete_log(self, name: str) -> None:
        self._call("bk_delete_log", encode(name))

    def publish(self, topic: str, data: bytes | bytearray | memoryview, *,
                headers: Headers | None = None, delay: Duration | None = None,
                at: datetime | None = None, unique: str | None = None) -> int:
        """Publish a message, wait until it is durable, and return its id.

        `headers` is a mapping, or pairs of a name and a value. With `delay` or `at`, the
        message joins the topic later, and the id is the one for "hub-pub --cancel".
        For ten minutes, a repeat of the id `unique` only returns the first message's id.
        """
        message, message_id = encode_message(data, headers, delay, at), c_uint64()
        if unique is None:
            self._call("bk_publish_message", encode(topic), message, byref(message_id))
        else:
            self._call("bk_publish_unique", encode(topic), encode_unique(unique), message,
                       byref(message_id))
        return message_id.value

    def write_topic(self, topic: str, **settings: Setting) -> Appender:
        """Open an appender that publishes to a topic, and reports no positions."""
        return self._open(Appender(topic), "bk_write_topic", encode(topic),
                          encode_settings(settings))

    def subscribe(self, topic: str, subscriber: str, *, fence: bool = False,
                  pattern: bool = False, **settings: Setting) -> Subscription:
        """Attach to a durable subscription. With `pattern`, the topic is a shell pattern.

        A new subscription begins at the topic's end, unless seek="start" or `since` is
        given. An existing one always resumes after its last acknowledged message.
        """
        return self._open(PatternSubscription() if pattern else Subscription(),
                          "bk_subscribe", encode(topic), encode(subscriber),
                          fence * FENCE | pattern_flag(pattern),
                          encode_settings(settings))

    def work(self, topic: str, subscriber: str, *, concurrency: int = 1,
             window: int | None = None, fence: bool = False, pattern: bool = False,
             **settings: Setting) -> Worker:
        """Join the workers that divide the messages of a subscription among themselves.

        Worker.run() runs up to `concurrency` handlers at once. The worker holds up to
        `window` jobs, by default as many. Besides those of subscribe(), the settings
        are retry_for, max_tries, dead_letter, no_keep_dead, retry_delay, time_limit,
        per_topic and priority. The last is a list of topics, the most urgent first, which
        precede `topic` unless they include it.
        """
        window = concurrency if window is None else window
        if not 1 <= index(concurrency) <= index(window):
            raise InvalidError("the arguments must satisfy window >= concurrency >= 1")
        has_limit = "time_limit" in settings or "time-limit" in settings
        return self._open(Worker(topic, concurrency, has_limit), "bk_work", encode(topic),
                          encode(subscriber), fence * FENCE | pattern_flag(pattern),
                          encode_settings({**settings, "window": window}))

    def lag(self, topic: str, subscriber: str, *, pattern: bool = False) -> int:
        """Count the unacknowledged messages of a subscription, without disturbing it."""
        count = c_uint64()
        self._call("bk_lag", encode(topic), encode(subscriber), pattern_flag(pattern),
                   byref(count))
        return count.value

    def unsubscribe(self, topic: str, subscriber: str, *, pattern: bool = False) -> None:
        """Delete a subscription, or a pattern and the subscriptions to its topics."""
        name = "bk_unsubscribe_pattern" if pattern_flag(pattern) else "bk_unsubscribe"
        self._call(name, encode(topic), encode(subscriber))


def connect(**settings: Setting) -> Connection:
    """Connect to the cluster that the tools would use, or that `settings` name."""
    connection, text = Connection(), encode_settings(settings)
    interrupter = this_thread.interrupter or Interrupter()
    return open_handle(connection, lambda: interrupter.run_aside(
        lambda: libbk.bk_connect(text, byref(connection._pointer))))
