"""A job of a shared subscription, for asyncio."""

from collections.abc import Awaitable

from .._job import BaseJob
from ._handles import FINISHED


class Job(BaseJob[Awaitable[None]]):
    """Like bk.Job. Answers take effect at once, so `await` and `async` are optional."""

    _result = FINISHED

    async def __aenter__(self) -> Job:
        return self

    async def __aexit__(self, kind: type[BaseException] | None,
                        error: BaseException | None = None, *_: object) -> bool:
        return self.__exit__(kind, error)
