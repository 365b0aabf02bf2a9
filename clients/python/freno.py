"""Has a job ask freno before it writes. Copy this file: it needs Python 3.9 or later, and nothing else.

    permission = Permission("archiver", "main1")
    for chunk in chunks:
        with permission.turn():  # with asyncio: async with
            delete(chunk)

FRENO_URL says where freno answers, http://localhost:9777 without it; commas divide the nodes of a group.
With FRENO_URL=off, as in tests, the job writes without asking. FRENO_TOKEN is for nodes that want a login.
"""

from __future__ import annotations

import asyncio
import atexit
import base64
import functools
import http.client
import inspect
import json
import logging
import math
import os
import signal
import socket
import threading
import time
import traceback
from collections import defaultdict
from collections.abc import Callable, Iterable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from contextvars import ContextVar
from typing import Any, NamedTuple, TypeVar, cast
from urllib.parse import SplitResult, quote, unquote, urlsplit
from weakref import WeakKeyDictionary, WeakValueDictionary

__version__ = "2.0.0"

_LOG = logging.getLogger("freno")
_AGENT = f"freno-client/{__version__} Python"
_SECONDS_TO_ANSWER = 2
_SECONDS_PER_QUESTION = 3
_SECONDS_TO_END_TURN = 0.5
_SECONDS_BETWEEN_TURN_REQUESTS = 0.05  # prevents a busy loop if a node answers NO_TURN without waiting
_SECONDS_BETWEEN_ROWS = 0.005  # blocks that follow each other this closely are a loop over rows
# In a loop, the next request ends a turn, but the process may exit first. If one pass of the loop takes
# this long, an extra request costs little, so the client ends an expired turn at once.
_SECONDS_OF_LONG_BLOCK = 0.2
# A throttle with a ratio refuses every few seconds. The same rule is reported again only if it holds for this long.
_SECONDS_TO_REPEAT_RULE = 30
_SECONDS_TO_REPORT_NO_TURN = 30
_SECONDS_FRESH = 0.1  # if another store delays a worker for longer, a plain check must confirm the worker's turn
_MOST_WAITING_TASKS = 32  # each needs a thread and a socket; further asyncio tasks queue in the process
_MOST_SHORT_REQUESTS = 8
_MOST_BYTES = 1 << 20
_WRONG_REQUEST = (400, 401, 403)
_PROCESS_TOKEN = os.urandom(8).hex()  # process ids repeat across hosts and containers

# Idle connections, by process: after a fork, a child must not use those of its parent.
_IDLE: dict[tuple[int, SplitResult], list[http.client.HTTPConnection]] = defaultdict(list)
_OPEN_BLOCKS: ContextVar[tuple[_Block, ...]] = ContextVar("freno_blocks", default=())
_PROCESSES: dict[int, _Process] = {}
_WARNINGS: dict[str, object] = {}
_Function = TypeVar("_Function", bound=Callable[..., Any])


class NotPermitted(Exception):
    """The app must not write, and waiting does not help, or has taken long enough."""


class Held(NotPermitted):
    """The app has been refused for longest_hold seconds. A worker of a queue should put its task back."""


class _Answer(NamedTuple):
    status: int
    retry_after: str
    body: dict[str, Any]
    seconds_valid: float


class Permission:
    """Asks whether an app may write to a store, such as main1, or with its type, mysql/main1 or postgresql/orders.

    With a list of stores, all of them must allow each write.
    Threads and asyncio tasks can share a Permission. Each of them is a worker that takes its own turns.
    """

    def __init__(
        self,
        app: str,
        store: str | Iterable[str],
        longest_wait: float = math.inf,
        *,
        longest_hold: float = math.inf,
        low_priority: bool = False,
    ) -> None:
        """After longest_wait, in seconds, a wait raises NotPermitted. With low_priority, other apps go first.

        After longest_hold seconds of refusals, a wait raises Held. Waiting for a turn does not count as a refusal.
        """
        names = [store] if isinstance(store, str) else list(store)
        self._stores = [_Store(app, name, low_priority) for name in names or [""]]
        self._sorted_stores = sorted(self._stores, key=lambda store: store.key)
        self._longest_wait, self._longest_hold = longest_wait, longest_hold

    def turn(self) -> _Block:
        """Use it in "with" or "async with": waits for a turn, and ends the turn after the block.

        Enter the block outside of transactions: they would keep their locks during the wait.
        """
        return _Block(self)

    def wait(self) -> None:
        """Ends this thread's previous turn, and returns when the thread may write its next chunk."""
        wait = _Wait(self, task=None)
        wait.take_turns()
        _end_turns(wait.borrowed_turns)

    def end_turn(self) -> None:
        """Ends this thread's turn, if it holds one, so that other workers need not wait for it. Never fails."""
        for store in self._stores:
            turn = _process().find_turns(None)[store.key]
            if turn.is_from(store):
                turn.end()

    def retry_after(self) -> int | None:
        """Neither waits nor takes a turn. None if the app may write now, else the seconds after which to ask again."""
        for store in self._stores:
            refusal = store.check_plainly()
            store.report(refusal)
            if refusal:
                return int(refusal.retry_after if refusal.retry_after.isdigit() else 0) or _SECONDS_PER_QUESTION
        return None


class _Block:
    """Holds a worker's turns from the beginning of a with statement to its end."""

    wait: _Wait

    def __init__(self, permission: Permission) -> None:
        self._permission = permission
        self.is_open = False

    def __enter__(self) -> None:
        self.wait = _Wait(self._permission, task=None)
        self.wait.take_turns()
        self._open()

    def __exit__(self, error_type: object, error: object, trace: object) -> None:
        if ending := self._close(has_failed=error is not None):
            _end_turns(ending)
            self._record_end()

    async def __aenter__(self) -> None:
        self.wait = _Wait(self._permission, asyncio.current_task())
        await self.wait.take_turns_async()
        self._open()

    async def __aexit__(self, error_type: object, error: object, trace: object) -> None:
        if ending := self._close(has_failed=error is not None):
            await _end_turns_async(ending)
            self._record_end()

    def __call__(self, function: _Function) -> _Function:
        """As a decorator, runs each call of the function in a block."""

        def call(*arguments: Any, **keywords: Any) -> Any:
            with self._permission.turn():
                return function(*arguments, **keywords)

        async def call_async(*arguments: Any, **keywords: Any) -> Any:
            async with self._permission.turn():
                return await function(*arguments, **keywords)

        return cast(_Function, functools.wraps(function)(call_async if inspect.iscoroutinefunction(function) else call))

    def _open(self) -> None:
        self.is_open = True
        _OPEN_BLOCKS.set((*_find_open_blocks(), self))

    def _close(self, has_failed: bool) -> list[_Turn]:
        """Returns the turns to end now. A tight loop of short blocks keeps its turn until its next request."""
        self.is_open = False
        _OPEN_BLOCKS.set(_find_open_blocks())
        ending = []
        for turn in self.wait.own_turns + self.wait.borrowed_turns:
            is_loop = self.wait.began - turn.block_ended < _SECONDS_BETWEEN_ROWS
            turn.block_ended = time.monotonic()
            is_short = turn.block_ended < max(turn.reusable_until, self.wait.began + _SECONDS_OF_LONG_BLOCK)
            if has_failed or not (is_loop and is_short and turn.store and _process().park_turn(turn)):
                ending.append(turn)
        return ending

    def _record_end(self) -> None:
        """The request that ends a turn does not count as a gap between two blocks."""
        for turn in self.wait.own_turns + self.wait.borrowed_turns:
            turn.block_ended = time.monotonic()


class _Wait:
    """One worker's wait for the stores of a Permission, and for the stores of the enclosing blocks.

    All workers take their turns in the order of the stores' names, so that two workers cannot block each other.
    """

    def __init__(self, permission: Permission, task: object) -> None:
        self.began = time.monotonic()
        self._end, self._longest_hold = self.began + permission._longest_wait, permission._longest_hold
        self._hold = _Hold()
        self._is_cancelled = False
        self._worker_turns = turns = _process().find_turns(task)
        self.stores: dict[_Turn, _Store] = {turns[store.key]: store for store in permission._sorted_stores}
        self.own_turns: list[_Turn] = list(self.stores)
        self.borrowed_turns: list[_Turn] = []
        self._parent_turns: list[_Turn] = []
        if _OPEN_BLOCKS.get():
            self._add_enclosing_stores()
        for turn in self.stores:
            turn.is_parked = False

    def _add_enclosing_stores(self) -> None:
        enclosing = {turn: store for block in _find_open_blocks() for turn, store in block.wait.stores.items()}
        stores_by_key = {store.key: store for store in [*enclosing.values(), *self.stores.values()]}
        self.stores = {self._worker_turns[key]: stores_by_key[key] for key in sorted(stores_by_key)}
        # A task that was started inside a block replaces its parent's turns, because the parent may be awaiting it.
        self._parent_turns = [turn for turn in enclosing if turn not in self.stores]
        self.borrowed_turns = [turn for turn in self.stores if turn not in enclosing and turn not in self.own_turns]

    def take_turns(self) -> None:
        if self._needs_no_request():
            return
        with suppress(RuntimeError):  # no event loop runs in this thread
            asyncio.get_running_loop()
            _warn_once("this call blocks the event loop, whose tasks share one turn: use async with permission.turn()")
        try:
            _end_turns(self._parent_turns)
            while not self._try_all_stores():
                _end_turns(self.stores)
        except BaseException:
            _end_turns(self.stores)
            raise

    async def take_turns_async(self) -> None:
        """Runs take_turns() in a daemon thread, which does not keep the process alive after Ctrl-C."""
        if self._needs_no_request():
            return
        queue = _process().find_task_queue(self.stores.values())
        self._hold = queue.hold
        if await self._acquire_slot(queue):
            taken = queue.run_in_slot(self.take_turns)
        else:
            self._end = -math.inf  # only plain checks remain
            taken = _process().send_short_requests(self.take_turns)
        try:
            await asyncio.wrap_future(taken)
        except asyncio.CancelledError:
            # The request in flight may still get a turn. The task continues under new worker ids meanwhile.
            self._is_cancelled = True
            self._worker_turns.clear()
            taken.add_done_callback(lambda _: _process().send_short_requests(lambda: _end_turns(self.stores)))
            raise

    async def _acquire_slot(self, queue: _TaskQueue) -> bool:
        """Returns False if the longest wait ends first. The answers to the tasks ahead show whether the app is held."""
        if queue.slots.locked():  # the tasks ahead may be waiting for these turns
            await _end_turns_async([*self.stores, *self._parent_turns])
        while queue.slots.locked():
            seconds = min(self._end - time.monotonic(), max(self._longest_hold, _SECONDS_PER_QUESTION))
            if seconds <= 0:
                if self._hold.reason:
                    raise NotPermitted(self._hold.reason)
                return False
            with suppress(asyncio.TimeoutError):
                return await asyncio.wait_for(queue.slots.acquire(), seconds if seconds < math.inf else None)
            self._raise_if_held()
        return await queue.slots.acquire()

    def _needs_no_request(self) -> bool:
        return all(map(_Store.allows_without_request, self.stores.values(), self.stores))

    def _try_all_stores(self) -> bool:
        """Returns False if a store has refused writes while the worker had a turn on another store."""
        turns = list(self.stores)
        for index, turn in enumerate(turns, start=1):
            if turn in self.own_turns or turn.permitted_at is None:
                _end_turns(turns[index:])
                self._take_turn(turn, self.stores[turn])
                turn.permitted_at = time.monotonic()
        return len(turns) == 1 or all(store.confirm_turn(turn) for turn, store in self.stores.items())

    def _take_turn(self, turn: _Turn, store: _Store) -> None:
        is_first = True
        while (asked := time.monotonic()) < self._end:
            if self._is_cancelled:
                raise asyncio.CancelledError
            wait = min(_SECONDS_PER_QUESTION, self._end - asked)
            refusal = store.ask_for_turn(turn, wait)
            if refusal is None:
                self._hold.end()
                if not is_first or self._longest_hold < math.inf:  # an earlier call may have ended with Held
                    store.report(None)
                return
            if refusal.body.get("Reason") == "NO_TURN":
                self._hold.end()
            else:
                self._hold.reason = store.describe(refusal)
                _end_turns(self.stores)  # a refusal can last for hours
            if not is_first or time.monotonic() - asked >= wait:  # else retry at once, perhaps on the next node
                store.pause_after(refusal, asked, self._end)
            is_first = False
            self._raise_if_held()
        refusal = store.check_plainly()  # the lack of a turn alone must not fail the job
        if refusal:
            raise NotPermitted(store.describe(refusal))
        store.report(None)

    def _raise_if_held(self) -> None:
        reason = self._hold.reason
        if reason and time.monotonic() - max(self.began, self._hold.last_ended) >= self._longest_hold:
            raise Held(reason)


class _Hold:
    """The current series of refusals. The reason is empty while the stores allow writes."""

    reason = ""
    last_ended = -math.inf

    def end(self) -> None:
        self.reason, self.last_ended = "", time.monotonic()


class _TaskQueue:
    """Limits how many asyncio tasks ask for the same stores at once."""

    def __init__(self) -> None:
        self.slots = asyncio.Semaphore(_MOST_WAITING_TASKS)
        self.hold = _Hold()

    def run_in_slot(self, function: Callable[[], None]) -> Future[None]:
        """Runs the function in a new thread, and then releases the slot that the caller has acquired."""
        loop = asyncio.get_running_loop()
        result: Future[None] = Future()
        result.set_running_or_notify_cancel()

        def run() -> None:
            try:
                result.set_result(function())
            except BaseException as error:
                result.set_exception(error)
            with suppress(RuntimeError):  # the loop is closed
                loop.call_soon_threadsafe(self.slots.release)

        threading.Thread(target=run, name="freno-wait", daemon=True).start()
        return result


class _Turn:
    """A worker's latest turn on one store."""

    def __init__(self, worker: str) -> None:
        self._pid = os.getpid()
        self.worker = f"{_PROCESS_TOKEN}-{self._pid}-{worker}"
        self.lock = threading.RLock()  # keeps the end of a turn from overtaking the request for the next turn
        self.store: _Store | None = None  # None unless the node may count this turn as running
        self.permitted_at: float | None = None  # is also set by a permission that is no turn
        self.reusable_until = -math.inf
        self.block_ended = -math.inf
        self.is_parked = False  # true while the turn is kept for the next block of a tight loop

    def is_from(self, store: _Store) -> bool:
        source = self.store
        return source is not None and source.app == store.app

    def is_reusable(self) -> bool:
        return self.store is not None and time.monotonic() < self.reusable_until

    def end(self) -> None:
        if self._pid != os.getpid():  # a child that was forked inside a block
            return
        with self.lock:
            store, self.store, self.permitted_at, self.is_parked = self.store, None, None, False
            if store:
                store.send_done(self.worker)

    def end_if_parked(self) -> None:
        with self.lock:
            if self.is_parked:
                self.end()


class _Process:
    """The workers and helper threads of one process. A forked child inherits none of them."""

    def __init__(self) -> None:
        # gevent may replace threading.local after this module's import, so do not subclass or create it at import.
        self._thread = threading.local()
        self._tasks: WeakKeyDictionary[object, dict[str, _Turn]] = WeakKeyDictionary()
        self._task_queues: WeakValueDictionary[object, _TaskQueue] = WeakValueDictionary()
        self._short_requests = ThreadPoolExecutor(_MOST_SHORT_REQUESTS, "freno-request")
        self._lock = threading.Lock()
        self._parked_turns: set[_Turn] = set()
        self._ending_turns: set[_Turn] = set()
        atexit.register(lambda: _end_turns(self._parked_turns | self._ending_turns))

    def find_turns(self, task: object) -> dict[str, _Turn]:
        """Returns the turns of an asyncio task, or with None, of the current thread, by store."""
        if task:
            return self._tasks.setdefault(task, defaultdict(lambda: _Turn(os.urandom(8).hex())))
        turns: dict[str, _Turn] | None = getattr(self._thread, "turns", None)
        if turns is None:
            # A thread that reuses the identifier of a finished thread ends that thread's turn.
            turns = self._thread.turns = defaultdict(lambda: _Turn(f"{threading.get_ident():x}"))
        return turns

    def find_task_queue(self, stores: Iterable[_Store]) -> _TaskQueue:
        key = (asyncio.get_running_loop(), *((store.app, store.key, *store.priority) for store in stores))
        return self._task_queues.setdefault(key, _TaskQueue())

    def send_short_requests(self, function: Callable[[], None]) -> Future[None]:
        """Runs the function in a thread that Python awaits at its exit."""
        try:
            return self._short_requests.submit(function)
        except RuntimeError:  # the main thread has ended
            result: Future[None] = Future()
            result.set_result(function())
            return result

    def park_turn(self, turn: _Turn) -> bool:
        """Ends the turn soon, unless its worker waits again. Returns False if no thread can be started for that."""
        with self._lock:
            if not self._parked_turns:
                try:
                    threading.Thread(target=self._end_idle_turns, name="freno-idle", daemon=True).start()
                except RuntimeError:
                    return False
            turn.is_parked = True
            self._parked_turns.add(turn)
            return True

    def _end_idle_turns(self) -> None:
        has_turns = True
        while has_turns:
            time.sleep(2 * _SECONDS_BETWEEN_ROWS)
            with self._lock:
                idle_since = time.monotonic() - _SECONDS_BETWEEN_ROWS
                idle = {turn for turn in self._parked_turns if turn.block_ended < idle_since}
                self._ending_turns |= idle
                self._parked_turns -= idle
                has_turns = bool(self._parked_turns)
            for turn in idle:
                turn.end_if_parked()
                self._ending_turns.discard(turn)


class _Store:
    """Sends the checks of one app for one store, and logs why the app waits."""

    def __init__(self, app: str, store: str, low_priority: bool) -> None:
        names = store.split("/") if "/" in store else ["mysql", store]
        if not app or not store:
            raise ValueError("freno: an app and a store need a name")
        if "/" in app:
            raise ValueError(f"freno: an app's name has no slash: '{app}'")
        if len(names) != 2 or not all(names):
            raise ValueError(f"freno: a store has a name such as main1 or postgresql/orders: '{store}'")
        self.app, self._store, self.key = app, store, "/".join(names)
        self._check = _check_path(app, *names)
        urls = [url for url in os.environ.get("FRENO_URL", "").split(",") if url.strip()]
        self._is_off = os.environ.get("FRENO_URL", "").strip() == "off"
        self._nodes = [] if self._is_off else [_node(url) for url in urls or ["http://localhost:9777"]]
        self._valid_until = -math.inf
        self.priority = ["p=low"] if low_priority else []
        self._no_turn_since: float | None = None  # infinite once the lack of turns has been logged
        self._gets_turns = True  # false while freno answers a request for a turn with a plain permission
        self._understood = False
        self._told = ""
        self._told_rule = ""
        self._last_allowed = -math.inf

    def allows_without_request(self, turn: _Turn) -> bool:
        if self._is_off or not self._gets_turns:
            return self._has_plain_permission()
        return turn.is_from(self) and turn.is_reusable()

    def confirm_turn(self, turn: _Turn) -> bool:
        """Returns whether the worker may still write, after it has waited for another store."""
        permitted_at = turn.permitted_at
        if permitted_at is None:
            return False
        return time.monotonic() - permitted_at < _SECONDS_FRESH or self.check_plainly() is None

    def send_done(self, worker: str) -> None:
        _get(self._nodes[0], f"{self._check}?worker={worker}&done", _SECONDS_TO_END_TURN)

    def pause_after(self, refusal: _Answer, asked: float, end: float) -> None:
        """Reports a refusal, and limits the rate of requests where freno answers at once."""
        lacks_turn = refusal.body.get("Reason") == "NO_TURN"
        if not lacks_turn:
            self.report(refusal)
        interval = _SECONDS_BETWEEN_TURN_REQUESTS if lacks_turn else 1
        time.sleep(max(0, min(asked + interval, end) - time.monotonic()))

    def ask_for_turn(self, turn: _Turn, wait: float) -> _Answer | None:
        """None if the worker may write, else the refusal."""
        if (self._is_off or not self._gets_turns) and self._has_plain_permission():
            return None
        asked = time.monotonic()
        with turn.lock:  # if the request is interrupted, the node may have granted the turn
            turn.store, turn.reusable_until, turn.is_parked = self, -math.inf, False
        try:
            answer = self._ask([f"worker={turn.worker}", f"wait={math.ceil(wait * 1000)}ms"], wait)
        except NotPermitted:
            turn.store = None
            raise
        reuse_millis = answer.body.get("TurnReuseMillis")
        if answer.status == 200 and isinstance(reuse_millis, int):
            turn.store, turn.reusable_until = self, time.monotonic() + reuse_millis / 1000
        else:
            turn.store = None
        self._report_lack_of_turns(answer, asked)
        if answer.status != 200:
            return answer
        self._gets_turns = isinstance(reuse_millis, int)
        return None

    def _report_lack_of_turns(self, answer: _Answer, asked: float) -> None:
        now, since = time.monotonic(), self._no_turn_since
        if answer.body.get("Reason") != "NO_TURN":
            self._no_turn_since = None
        elif since is None:
            self._no_turn_since = asked
        elif now - since >= _SECONDS_TO_REPORT_NO_TURN:
            self._no_turn_since = math.inf
            _LOG.warning("freno: %s has had no turn on %s for 30 seconds", self.app, self._store)

    def _has_plain_permission(self) -> bool:
        if self._is_off:
            _warn_once(f"FRENO_URL is off, so {self.app} writes to {self._store} without asking")
        return self._is_off or time.monotonic() < self._valid_until

    def check_plainly(self) -> _Answer | None:
        """None if the app may write, else the refusal."""
        if self._has_plain_permission():
            return None
        answer = self._ask([], 0)
        return None if answer.status == 200 else answer

    def _ask(self, parameters: list[str], wait: float) -> _Answer:
        """Sends one check. A question that is wrong from the start is an error; later on it can be mended."""
        asked = time.monotonic()
        query = "&".join(parameters + self.priority)
        nodes, check = self._nodes, self._check
        answer = _get(nodes[0], check + (query and f"?{query}"), _SECONDS_TO_ANSWER + wait)
        if not self._understood and answer.body.get("SuggestedStore") == f"postgresql/{self._store}":
            self._check = _check_path(self.app, "postgresql", self._store)
            if self._check != check:
                return self._ask(parameters, wait)
        if answer.status == 200:
            self._last_allowed = asked
            if "TurnReuseMillis" not in answer.body:
                self._valid_until = asked + answer.seconds_valid
            self._understood = True
        elif answer.status in _WRONG_REQUEST or answer.body.get("Reason") in ("NO_SUCH_STORE", "NO_APP"):
            if not self._understood:
                raise NotPermitted(self.describe(answer))
        elif answer.status in (0, 404):
            if self._nodes is nodes:  # else another thread has done it
                self._nodes = nodes[1:] + nodes[:1]  # another node may know
        elif "Reason" in answer.body:  # without one, it may not have looked at the login
            self._understood = True
        return answer

    def report(self, refusal: _Answer | None) -> None:
        """Says why the app waits, once for each reason, and that it goes on."""
        if refusal and refusal.status == 417:
            if _why(refusal) == self._told_rule and time.monotonic() < self._last_allowed + _SECONDS_TO_REPEAT_RULE:
                return
            self._told_rule = _why(refusal)
        reason = str(refusal.body.get("Reason", refusal.status)) if refusal else ""
        if reason != self._told:
            self._told = reason
            _LOG.warning("freno: %s", self.describe(refusal) if refusal else f"{self.app} resumes on {self._store}")

    def describe(self, refusal: _Answer) -> str:
        return f"{self.app} must wait on {self._store}: {_why(refusal)}"


def _check_path(*names: str) -> str:
    return "/".join(["/check", *(quote(name, safe="") for name in names)])


def _process() -> _Process:
    pid = os.getpid()
    return _PROCESSES.get(pid) or _PROCESSES.setdefault(pid, _Process())


def _find_open_blocks() -> tuple[_Block, ...]:
    """A task can outlive the block that has started it."""
    blocks = _OPEN_BLOCKS.get()
    return blocks and tuple([block for block in blocks if block.is_open])


def _end_turns(turns: Iterable[_Turn]) -> None:
    for turn in turns:
        turn.end()


async def _end_turns_async(turns: list[_Turn]) -> None:
    """Ends the turns even if the task is cancelled meanwhile, unless the task has asked for new turns by then."""
    held = [turn for turn in turns if turn.store]
    for turn in held:
        turn.reusable_until, turn.permitted_at, turn.is_parked = -math.inf, None, True
    for ended in [_process().send_short_requests(turn.end_if_parked) for turn in held]:
        await asyncio.shield(asyncio.wrap_future(ended))


def _warn_once(message: str) -> None:
    caller = object()
    if _WARNINGS.setdefault(message, caller) is caller:  # atomic, unlike a test followed by an insertion
        _LOG.warning("freno: %s", message)


def _node(url: str) -> SplitResult:
    node = urlsplit(url.strip())
    if node.scheme not in ("http", "https") or not node.hostname:
        shown = url.rpartition("@")[2]
        raise ValueError(f"freno: FRENO_URL has no address such as http://freno.example.com:9777: '{shown}'")
    return node


def _get(node: SplitResult, target: str, timeout: float) -> _Answer:
    """What freno says; a status of 0 if it says nothing. Follows no redirects, and believes no other server."""
    idle = _IDLE[os.getpid(), node]
    try:
        connection = idle.pop()
    except IndexError:
        connect = http.client.HTTPSConnection if node.scheme == "https" else http.client.HTTPConnection
        # Without a port, it would take the end of an IPv6 address for one.
        connection = connect(node.hostname or "", node.port or (443 if node.scheme == "https" else 80))
    connection.timeout = timeout
    if connection.sock:
        connection.sock.settimeout(timeout)
    try:
        answer = _exchange(connection, node, target, timeout)
    except BaseException:
        connection.close()  # so that the node grants no turn to the interrupted request
        raise
    if answer.status != 200 and answer.body.get("Reason") != "NO_TURN":
        connection.close()  # another node behind the same address may know
    idle.append(connection)
    return answer


def _exchange(connection: http.client.HTTPConnection, node: SplitResult, target: str, timeout: float) -> _Answer:
    """Opens the connection if it is not open."""
    address = f"{node.scheme}://{node.netloc.rpartition('@')[2]}"
    is_kept = connection.sock is not None
    try:
        if not is_kept:
            connection.connect()
        sent = time.time()  # unlike time.monotonic(), it goes on while the machine sleeps
        connection.request("GET", node.path.rstrip("/") + target, headers={"User-Agent": _AGENT, **_login(node)})
        response = connection.getresponse()
        status, text = response.status, response.read(_MOST_BYTES)
        if time.time() - sent > timeout:
            raise socket.timeout("the answer came too late")
    except (OSError, http.client.HTTPException) as error:
        connection.close()
        if _is_of_the_job(error):
            raise
        if is_kept and not isinstance(error, socket.timeout):
            return _exchange(connection, node, target, timeout)  # the server had closed it: ask once more, on a new one
        return _no_answer(f"no freno node answers at {address} ({getattr(error, 'strerror', None) or repr(error)})")
    try:
        body = json.loads(text)
        if body["StatusCode"] == status:
            return _Answer(status, response.getheader("Retry-After", ""), body, _seconds_valid(body))
    except Exception:  # another server's text can be anything
        pass
    message = f"{address} answers {status}, but not with a valid freno response"
    return _no_answer(message, status if status in _WRONG_REQUEST else 0)


def _is_of_the_job(error: Exception) -> bool:
    """Whether a signal handler of the job has raised it, such as one that limits the time of the whole job."""
    handlers = [getattr(signal.getsignal(number), "__code__", None) for number in signal.valid_signals()]
    return any(frame.f_code in handlers for frame, _ in traceback.walk_tb(error.__traceback__))


def _login(node: SplitResult) -> dict[str, str]:
    token = "".join(os.environ.get("FRENO_TOKEN", "").split())  # an error about a line end would show it
    if token:
        return {"Authorization": f"Bearer {token}"}
    login = f"{unquote(node.username or '')}:{unquote(node.password or '')}"
    return {"Authorization": f"Basic {base64.b64encode(login.encode()).decode()}"} if node.username else {}


def _seconds_valid(check: dict[str, Any]) -> float:
    """For how long a permission also serves later calls. A lag grows no faster than the clock."""
    proven: float = check.get("Threshold", math.inf) - check.get("Value", 0) - check.get("AgeMillis", 0) / 1000
    at_most = 0.05 if check.get("Load", 0) > 0.05 else 0.25
    return min(proven, at_most, *map(_seconds_valid, check.get("Dependencies", [])))


def _no_answer(why: str, status: int = 0) -> _Answer:
    return _Answer(status, "", {"Reason": "NO_ANSWER", "Message": why}, 0)


def _why(refusal: _Answer) -> str:
    body = refusal.body
    if body.get("Reason") == "NO_SUCH_STORE":
        return "there is no such store" + (f"; write {body['SuggestedStore']}" if "SuggestedStore" in body else "")
    if "Rule" in body:
        message = str(body.get("Message")) if body.get("Paused") else f"held by the rule for {body['Rule']}"
        return message + (f" ({body['RuleReason']})" if "RuleReason" in body else "")
    hint = "FRENO_TOKEN" if refusal.status == 401 else body.get("Host")
    return f"{body.get('Message')}" + (f" ({hint})" if hint else "")
