"""One exception class for each result of libbk."""


class Error(Exception):
    """The base class. `result` is the value of the constant in bk.h."""
    result = -1


class AgainError(Error, TimeoutError):
    """The timeout of the call has expired; the call may be repeated."""
    result = 1


class EndError(Error):
    """There are no more entries, or the worker is stopped."""
    result = 2


class UnconfirmedError(Error):
    """There are no more confirmed entries, but a recovery may find further ones."""
    result = 3


class NotStoredError(Error):
    """The entry is not stored, and never will be."""
    result = 4


class UnknownOutcomeError(Error):
    """The entry may or may not be stored."""
    result = 5


class FencedError(Error):
    """Another client has taken over. It may have kept the entries in flight."""
    result = 6


class NotFoundError(Error):
    """The ledger, log or subscription does not exist."""
    result = 7


class TruncatedError(Error):
    """The entries to be read have been deleted."""
    result = 8


class BusyError(Error):
    """Another client uses the log or subscription."""
    result = 9


class DeniedError(Error):
    """A right, password or key is missing or wrong."""
    result = 10


class UnavailableError(Error):
    """The cluster cannot serve the request now."""
    result = 11


class DamagedError(Error):
    """Stored data cannot be read."""
    result = 12


class InvalidError(Error, ValueError):
    """An argument or a setting is invalid, or the handle is closed."""
    result = 13


class ResourceError(Error):
    """The process lacks memory or another resource."""
    result = 14


class LostError(Error):
    """The cluster has lost entries or messages here. Reading may continue."""
    result = 15


class CallInterruptedError(Error):
    """The handle was closed during the call, or closing was cut short."""
    result = 16


class StaleError(Error):
    """The job was answered before, has exceeded its time limit, or was reassigned."""
    result = 17


BY_RESULT = {error.result: error for error in Error.__subclasses__()}
