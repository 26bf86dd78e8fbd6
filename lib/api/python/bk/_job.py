"""A job of a shared subscription, and the rules for answering it."""

import contextlib
import os
from collections.abc import Callable
from ctypes import POINTER, Structure, c_char, c_int64, c_size_t, c_uint64, c_void_p
from datetime import datetime
from operator import attrgetter
from typing import Self, cast

from ._errors import Error, InvalidError, StaleError
from ._failures import is_failure, is_unrequested_exit
from ._handle import CLOSED, Handle
from ._items import RawHeaders, decode_headers, decode_time
from ._library import check, libbk, quick_finish
from ._messages import copy_details, copy_job_key
from ._records import RecordSource, describe
from ._settings import Duration, duration_ms

IS_FINISHED = "another try has finished"  # This is part of an error text of libbk.


class CJob(Structure):
    _fields_ = (("receipt", c_uint64), ("id", c_uint64), ("time_ms", c_int64),
                ("time_limit_ms", c_int64), ("data", POINTER(c_char)), ("size", c_size_t),
                ("details", c_void_p))


read_job = attrgetter("receipt", "id", "time_ms", "time_limit_ms", "details")


def encode_reason(reason: object) -> bytes | None:
    text = "" if reason is None else str(reason)
    return text.replace("\0", "\\0").encode(errors="backslashreplace") or None


class JobSource(Handle):
    """The part of a worker that its jobs use."""

    def __init__(self) -> None:
        super().__init__()
        self._failures = RecordSource()


class BaseJob[A]:
    """What the jobs of bk and bk.aio have in common. An answer returns an A."""

    data: bytes
    id: int  # The id of the message within its topic.
    time_ms: int  # The Unix time of publication, or 0 if it is unknown.
    _result: A
    _is_cancelled = False  # If so, only an explicit finish() shows that it is done.

    def __init__(self, worker: JobSource, source: CJob) -> None:
        self._worker, self._source, self._is_answered = worker, source, False
        worker._hold(self._copy)

    def _copy(self) -> None:
        """Copy the job out of libbk's memory, with the precautions of _messages.py."""
        handle, source = self._worker._pointer, self._source
        self.data = source.data[:source.size] if handle else b""
        fields = read_job(source) if handle else (0, 0, 0, 0, 0)
        self._receipt, self.id, self.time_ms, self._time_limit_ms, details = fields
        self._details, self._first_id = copy_details(handle, details)
        self._key = copy_job_key(handle, details)
        del self._source

    @property
    def key(self) -> str:
        """Identifies the job, even after it is requeued or has become a dead letter."""
        if "key" in self.__dict__:
            return cast(str, self.__dict__["key"])
        return self._key.decode()

    @key.setter
    def key(self, value: str) -> None:
        """A program may keep their own value under its name."""
        self.__dict__["key"] = value

    @property
    def first_id(self) -> int:
        """The same as id, except that a requeued job keeps its first value."""
        return self._first_id or self.id

    @property
    def topic(self) -> str:
        return os.fsdecode(self._details[0])

    @property
    def region(self) -> str:
        """The region of publication, or "" if it is unknown."""
        return os.fsdecode(self._details[1])

    @property
    def tries(self) -> int:
        """The number of this try, from 1."""
        return self._details[2]

    @property
    def raw_headers(self) -> RawHeaders:
        """All names and values as bytes, in order."""
        return self._details[3]

    @property
    def headers(self) -> dict[str, str]:
        """A new dict with the first value of each header."""
        return decode_headers(self.raw_headers)

    @property
    def time(self) -> datetime | None:
        """The time of publication in UTC, if it is known."""
        return decode_time(self.time_ms)

    def __repr__(self) -> str:
        return f"<Job {self.id} of {self.topic!r}, try {self.tries}>"

    def finish(self) -> A:
        """Acknowledge this job, and no other."""
        if result := quick_finish(self._worker._quick_pointer, c_uint64(self._receipt)):
            if result == StaleError.result:  # Only the first answer learns the cause.
                self._is_answered = True
                check(result)
            return self._answer(libbk.bk_finish)
        self._is_answered = True
        return self._result

    def retry(self, delay: Duration | None = None, reason: object = None) -> A:
        """Count this try, and run the job again after `delay` or else `retry_delay`."""
        ms = -1 if delay is None else duration_ms("delay", delay, allows_past=True)
        return self._answer(libbk.bk_retry, ms, encode_reason(reason))

    def reject(self, reason: object = None) -> A:
        """Move the job to the dead-letter topic. If the worker has none, retry it."""
        return self._answer(libbk.bk_reject, encode_reason(reason))

    def hand_back(self) -> A:
        """Give the job to the next free worker, without counting this try."""
        return self._answer(libbk.bk_hand_back)

    def _answer(self, function: Callable[..., int], *arguments: object) -> A:
        worker = self._worker
        try:
            result = worker._use(
                lambda: function(worker._pointer, self._receipt, *arguments))
        except InvalidError:
            if worker._closed != CLOSED:
                raise
            raise StaleError("the job's worker is closed") from None
        self._is_answered |= result in (0, StaleError.result)
        check(result)
        return self._result

    def _abandon(self) -> None:
        """Hand the job back, unless it is answered or no longer belongs to the worker."""
        with contextlib.suppress(Error):
            self.hand_back()

    def _fail(self, error: BaseException) -> None:
        with contextlib.suppress(Error):
            self.retry(reason=describe(error))
        self._worker._failures.log(
            f"job {self.id} of {self.topic!r} failed in try {self.tries}", error)

    def _warn_of_exit(self, error: BaseException) -> None:
        """Warn of a sys.exit(0), because its job would end each later worker too."""
        if not self._is_answered and is_unrequested_exit(error):
            self._worker._failures.log(
                f"job {self.id} of {self.topic!r} called sys.exit(0), so it is handed "
                "back unfinished and may block the queue; catch SystemExit in the "
                "handler, or call click's commands with standalone_mode=False")

    def _succeed(self) -> None:
        try:
            if not (self._is_answered or self._is_cancelled):
                self.finish()
        except Error as error:
            if IS_FINISHED not in str(error):
                self._worker._failures.log(f"job {self.id} of {self.topic!r} was not "
                                           f"acknowledged, and may run again: {error}")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None,
                 error: BaseException | None = None, *_: object) -> bool:
        if kind is None:
            self._succeed()
        elif isinstance(error, Exception):
            self._fail(error)
            return True
        elif error is not None and is_failure(error, stops_at_cancellation=True):
            self._fail(error)
        elif not self._is_cancelled:  # Otherwise the worker counts the expired try.
            if error is not None:
                self._warn_of_exit(error)
            self._abandon()
        return False


class Job(BaseJob[None]):
    """One try of a message. Any thread may answer it, and no answer waits.

    `with job:` finishes the job, unless the block has answered it. After an Exception,
    it retries the job, and logs and suppresses the exception. Other exceptions
    propagate, and retry the job too, except for the requests to stop. These hand it back:
    KeyboardInterrupt, GeneratorExit, GreenletExit, cancellations, a sys.exit() that has
    status 0 or comes from a signal handler, and anything but an Exception that a
    handler of SIGTERM, SIGINT, SIGHUP or SIGQUIT raises.

    A second answer raises StaleError, as does one after a close. After the time limit,
    only finish() can still succeed.
    """

    _result = None
