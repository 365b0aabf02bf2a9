"""A user's job, which packaging/test-clients checks with mypy --strict against the installed client, and then runs."""

from __future__ import annotations

import asyncio

from freno import Held, NotPermitted, Permission

permission = Permission("archiver", ["main1", "archive"], longest_wait=600, longest_hold=30, low_priority=True)


@permission.turn()
def delete_chunk(first_id: int) -> int:
    return first_id + 500


async def delete_chunk_in_task() -> None:
    async with permission.turn():
        await asyncio.sleep(0)


def delete_chunks() -> int | None:
    try:
        with permission.turn():
            asyncio.run(delete_chunk_in_task())
        permission.wait()
        permission.end_turn()
        return delete_chunk(1)
    except (Held, NotPermitted):
        return permission.retry_after()


def make_mistakes() -> None:
    """mypy --strict fails if an ignored error does not occur, as it would if the client's types were Any."""
    Permission("archiver", "main1", longest_wait="10m")  # type: ignore[arg-type]
    delete_chunk("1")  # type: ignore[arg-type]
    permission.retry_after() + 1  # type: ignore[operator]


assert delete_chunks() == 501
