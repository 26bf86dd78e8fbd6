"""Lets two requests of the README's web.py find the same failed appender.

The late request continues only after the early one has replaced that appender.
python-hosts.bats runs this.
"""

import asyncio
import importlib
from types import SimpleNamespace

import bk

web = importlib.import_module("web")


class FailedAppender:
    def __init__(self) -> None:
        self.is_replaced = asyncio.Event()

    async def submit(self, path: bytes) -> None:
        if path == b"/late":
            await self.is_replaced.wait()
        raise bk.NotStoredError("the outage was too long")

    async def close(self) -> None:
        pass


async def visit(path: str) -> None:
    await web.visit(SimpleNamespace(app=web.app, url=SimpleNamespace(path=path)))


async def main() -> None:
    state = web.app.state
    async with web.lifespan(web.app):
        state.visits = failed = FailedAppender()
        late = asyncio.create_task(visit("/late"))
        await visit("/early")
        replacement = state.visits
        assert replacement is not failed
        failed.is_replaced.set()
        await late
        assert state.visits is replacement


asyncio.run(main())
