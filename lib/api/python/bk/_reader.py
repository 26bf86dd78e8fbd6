"""The handles that read entries and messages.

An interrupted read must consume nothing. Python runs signal handlers and switches
threads only at calls and at jumps, so an item moves from libbk's batch to an iterator,
and from there to the caller, in statements that have neither.
"""

import io
import time
import weakref
from collections.abc import Callable, Iterable, Iterator
from ctypes import byref, c_int, c_uint64, c_void_p, sizeof
from itertools import chain, compress, cycle, repeat, takewhile
from operator import length_hint, methodcaller
from typing import Any, NoReturn, Self, cast

from ._calls import FOREVER, deadline_after
from ._errors import AgainError, EndError, Error, InvalidError, LostError
from ._handle import CLOSED, Handle
from ._items import Item, Position, new_tuple
from ._library import CBatch, check, libbk, quick_acknowledge
from ._messages import batch_positions
from ._native import RLock
from ._records import report

# A larger batch would trigger the garbage collector.
BATCH_MAX = 256
FIELDS, INFO_SIZE = 5, 40  # The numbers and the bytes in a struct bk_item_info.
# ctypes passes a number as a C int, which a 64-bit system extends to a whole register.
SMALL_ID_LIMIT = 2**30 - 1 if sizeof(c_void_p) == 8 else 0

NO_ITEMS: Iterator[Item] = iter(())


def column(numbers: memoryview) -> Iterable[int]:
    """Convert numbers, and share one object if they are all equal."""
    if numbers[0] == numbers[-1] and numbers[1:] == numbers[:-1]:
        return repeat(numbers[0])
    return numbers.tolist()


def decode(infos: bytes, data: bytes, positions: Iterable[Any] | None) -> list[Item]:
    """Convert a batch, without running any Python code for a single item."""
    numbers = memoryview(infos).cast("q")
    sizes, times, ledgers, entries, ids = (numbers[i::FIELDS] for i in range(FIELDS))
    if positions is None:
        positions = map(new_tuple, repeat(Position),
                        zip(column(ledgers), entries.tolist(), strict=False))
    return list(map(new_tuple, repeat(Item), zip(
        map(io.BytesIO(data).read, sizes.tolist()), column(times), positions, column(ids),
        strict=False)))


class Reader(Handle, chain[Item]):
    """An iterator over items. It can continue after LostError."""

    # In a subclass of chain, other attributes are slow to access.
    __slots__ = ("_decoded", "_items", "_quick_pointer", "_supply")
    _take: Callable[..., int]

    def __new__(cls) -> Self:
        # A method __next__() would be slower than chain, which alternates between the
        # items of a batch and an empty iterator that fetches the next batch.
        owner: list[Self] = []
        parts = map(getattr, cycle(owner), cycle(("_supply", "_refiller")))
        self = cast(Self, cls.from_iterable(takewhile(bool, parts)))
        owner.append(weakref.proxy(self))
        return self

    def __init__(self) -> None:
        # This reference stays, because chain holds none for a thread that is waiting.
        self._refills = map(methodcaller("_refill"), repeat(weakref.proxy(self)))
        self._refiller: Iterator[Item] | None = self._refills  # None after the end.
        self._batch = CBatch()  # It is not empty until its items are in the iterator.
        self._items = NO_ITEMS
        self._supply = NO_ITEMS  # It takes from _items, unless a pause has begun.
        self._decoded: list[Item] = []  # The list behind that iterator.
        self._gap: LostError | None = None
        self._filling = RLock()
        self._is_filling = False
        self._idle_cause = b"nothing has arrived"
        super().__init__()

    def read(self, timeout: float | None = None) -> Item:
        """Return the next item. Raise AgainError after `timeout` seconds."""
        for item in self._supply:
            return item
        deadline = deadline_after(timeout)
        while True:
            self._fill(deadline)
            for item in self._supply:
                return item

    def _refill(self) -> NoReturn:
        try:
            self._fill(FOREVER)
        except EndError:
            self._refiller = None
        raise StopIteration

    def _fill(self, deadline: float) -> None:
        """Wait for more items, which other threads may take first."""
        try:
            # A thread that waits for its turn must not hold the handle, because a signal
            # handler may close it during the turn of the main thread.
            check(self._repeat(lambda call: call(), self._fill_in_turn, deadline))
        except AgainError:
            raise AgainError(self._idle_cause.decode(errors="replace")) from None
        if self._closed:
            self._refuse_calls(self._closed)
        elif self._watchers:  # The descriptor no longer shows the rest of the batch.
            self._wake_greenlets()
        gap, self._gap = self._gap, None
        if gap:
            raise gap

    def _fill_in_turn(self, ms: int) -> int | None:
        began = time.monotonic()
        try:
            if not self._filling.acquire(timeout=ms / 1000):
                return self._use(lambda: AgainError.result)
            if self._is_filling:
                raise InvalidError("a signal handler cannot read during another read")
            try:
                self._is_filling = True
                left = max(0, ms - int(1000 * (time.monotonic() - began)))
                return self._use(lambda: self._fetch(left))
            finally:
                self._is_filling = False
        finally:
            # After an interruption, only the lock knows whether it was acquired.
            try:
                self._filling.release()
            except RuntimeError:
                pass

    def _fetch(self, ms: int) -> int:
        batch = self._batch
        if self._gap or length_hint(self._items):
            return 0
        if not (batch.count or batch.size):
            result = self._take(self._pointer, ms, BATCH_MAX, byref(batch))
            if result == AgainError.result:
                self._idle_cause = libbk.bk_error()
            if result not in (0, LostError.result):
                return result
        infos, data = batch.items[:batch.count * INFO_SIZE], batch.data[:batch.size]
        if infos:
            self._decoded = decode(infos, data, self._positions())
            items = iter(self._decoded)
            supply = self._guard(items)
            self._items, self._supply, batch.count, batch.size = items, supply, 0, 0
        elif data:
            self._gap, batch.size = LostError(data.decode(errors="replace")), 0
        return 0

    def _guard(self, items: Iterator[Item]) -> Iterator[Item]:
        """Return the iterator through which the caller gets the items of a batch."""
        return items

    def _positions(self) -> Iterable[Position] | None:
        """Return the positions of the batch's items, unless the batch contains them."""
        return None

    def _refuse_calls(self, reason: str = CLOSED) -> None:
        super()._refuse_calls(reason)
        list(self._items)  # This also drops the items for chain.

    def _forget_memory(self) -> None:
        self._batch.count = self._batch.size = 0


class Stream(Reader):
    """Reads a ledger or a named log in order."""

    _free = libbk.bk_stream_close
    _get_descriptor = libbk.bk_stream_fd
    _take = libbk.bk_read_many


class Subscription(Reader):
    """Receives the messages of a topic. close() stores the acknowledgements."""

    __slots__ = ("_acknowledged",)
    _free = libbk.bk_subscription_close
    _get_descriptor = libbk.bk_subscription_fd
    _closes_last = True
    _take = libbk.bk_receive_many

    def __init__(self) -> None:
        self._acknowledged = 0
        self._is_current: c_int | None = None  # The flag of bk_batch_guard().
        self._checks: Iterator[c_int] = iter(())  # It has that flag once for each item.
        self._unwanted: list[Item] = []  # The end of the batch, until libbk has it back.
        super().__init__()

    def acknowledge(self, message: Item) -> None:
        """Acknowledge this message and all earlier ones, without waiting."""
        number, decoded = message.id, self._decoded
        items: Any = self._items  # Its method is faster than length_hint().
        # libbk regards the whole batch as received.
        if (unread := items.__length_hint__()) and number >= decoded[-unread].id:
            raise InvalidError(f"message {number} has not been received")
        self._acknowledged = number
        argument = number if number < SMALL_ID_LIMIT else c_uint64(number)
        if quick_acknowledge(self._quick_pointer, argument):
            self._acknowledge_slowly(number)

    def _fetch(self, ms: int) -> int:
        if self._is_current is not None and not self._is_current:
            list(self._checks)
            self._unwanted += self._items
        if self._unwanted:
            kept = len(self._decoded) - len(self._unwanted)
            if result := libbk.bk_batch_shorten(self._pointer, kept):
                return result
            self._unwanted = []
        return super()._fetch(ms)

    def _guard(self, items: Iterator[Item]) -> Iterator[Item]:
        if self._is_current is None:
            address = c_void_p()
            if libbk.bk_batch_guard(self._pointer, byref(address)) or not address.value:
                return items  # A signal handler has closed the handle.
            self._is_current = c_int.from_address(address.value)
        self._checks = repeat(self._is_current, len(self._decoded))
        # compress() tests the flag in libbk's memory without running Python code.
        return map(next, compress(repeat(items), self._checks))

    def _forget_memory(self) -> None:
        super()._forget_memory()
        self._is_current = None
        list(self._checks)

    def _positions(self) -> Iterable[Position]:
        return batch_positions(self._pointer)

    def _acknowledge_slowly(self, message_id: int) -> None:
        check(self._use(lambda: libbk.bk_acknowledge(self._pointer, message_id)))

    def _report_failed_close(self, error: Error) -> None:
        if self._acknowledged:
            report(f"the acknowledgements up to message {self._acknowledged} "
                   f"may not be stored: {error}")


def receipt_of(message: Item) -> int:
    return (message.id + getattr(message.position, "receipt_offset", 0)) % 2**64


class PatternSubscription(Subscription):
    """Receives the messages of several topics, whose ids can be equal."""

    def acknowledge(self, message: Item) -> None:
        """Acknowledge this message and all earlier ones of any topic, without waiting."""
        receipt, decoded, items = receipt_of(message), self._decoded, self._items
        if (unread := length_hint(items)) and receipt >= receipt_of(decoded[-unread]):
            raise InvalidError(f"message {message.id} has not been received")
        self._acknowledged = message.id
        if quick_acknowledge(self._quick_pointer, c_uint64(receipt)):
            self._acknowledge_slowly(receipt)

    def _report_failed_close(self, error: Error) -> None:
        if self._acknowledged:
            report(f"the last acknowledgements may not be stored: {error}")
