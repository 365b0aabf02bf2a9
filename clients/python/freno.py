"""Has a job ask freno before it writes. Copy this file: it needs Python 3.9 or later, and nothing else.

    permission = Permission("archiver", "main1")
    for chunk in chunks:
        permission.wait()
        delete(chunk)

FRENO_URL says where freno answers, http://localhost:9777 without it; commas divide the nodes of a group.
FRENO_TOKEN is for nodes that want a login.
"""

from __future__ import annotations

import base64
import http.client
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
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, NamedTuple
from urllib.parse import SplitResult, quote, unquote, urlsplit

__version__ = "1.6.0"

_LOG = logging.getLogger("freno")
_AGENT = f"freno-client/{__version__} Python"
_SECONDS_TO_ANSWER = 2
_SECONDS_PER_QUESTION = 3
_SECONDS_TO_END_TURN = 0.5
_SECONDS_BETWEEN_TURN_REQUESTS = 0.05  # prevents a busy loop if a node answers NO_TURN without waiting
_SECONDS_BETWEEN_ROWS = 0.005  # blocks that follow each other this closely are a loop over rows
# A throttle with a ratio refuses every few seconds. The same rule is reported again only if it holds for this long.
_SECONDS_TO_REPEAT_RULE = 30
_MOST_BYTES = 1 << 20
_WRONG_REQUEST = (400, 401, 403)
_PROCESS_TOKEN = os.urandom(8).hex()  # process ids repeat across hosts and containers

# Idle connections, by process: after a fork, a child must not use those of its parent.
_IDLE: dict[tuple[int, SplitResult], list[http.client.HTTPConnection]] = defaultdict(list)


class NotPermitted(Exception):
    """The app must not write, and waiting does not help, or has taken long enough."""


class Held(NotPermitted):
    """The app has been refused for longest_hold seconds. A worker of a queue should put its task back."""


class _Answer(NamedTuple):
    status: int
    retry_after: str
    body: dict[str, Any]
    seconds_valid: float


class _Turn(threading.local):
    """The latest turn of the current thread."""

    holder = ""  # the worker's id until the turn ends; a forked child has another id, and so inherits no turn
    reusable_until = -math.inf
    block_ended = -math.inf

    def __reduce__(self) -> tuple[type[_Turn], tuple[()]]:
        """Lets multiprocessing pickle a Permission. The copy holds no turn."""
        return _Turn, ()

    def is_reusable(self) -> bool:
        return time.monotonic() < self.reusable_until and self.holder == _worker_id()


class Permission:
    """Asks whether an app may write to a store, such as main1, or with its type, mysql/main1 or postgresql/orders.

    Threads can share it. Each thread is a worker that takes its own turns.
    """

    def __init__(
        self,
        app: str,
        store: str,
        longest_wait: float = math.inf,
        *,
        longest_hold: float = math.inf,
        low_priority: bool = False,
    ) -> None:
        """After longest_wait, in seconds, wait() raises NotPermitted. With low_priority, other apps go first.

        After longest_hold seconds of refusals, wait() raises Held. Waiting for a turn does not count as a refusal.
        """
        names = store.split("/") if "/" in store else ["mysql", store]
        if not app or not store:
            raise ValueError("freno: an app and a store need a name")
        if "/" in app:
            raise ValueError(f"freno: an app's name has no slash: '{app}'")
        if len(names) != 2 or not all(names):
            raise ValueError(f"freno: a store has a name such as main1 or postgresql/orders: '{store}'")
        self._app, self._store, self._longest_wait, self._longest_hold = app, store, longest_wait, longest_hold
        self._check = _check_path(app, *names)
        urls = [url for url in os.environ.get("FRENO_URL", "").split(",") if url.strip()]
        self._nodes = [_node(url) for url in urls or ["http://localhost:9777"]]
        self._valid_until = -math.inf
        self._priority = ["p=low"] if low_priority else []
        self._turn = _Turn()
        self._gets_turns = True  # false while freno answers a request for a turn with a plain permission
        self._understood = False
        self._told = ""
        self._told_rule = ""
        self._last_allowed = -math.inf

    def wait(self) -> None:
        """Ends this thread's previous turn, and returns when the thread may write its next chunk.

        Call it outside of transactions: they would keep their locks meanwhile.
        """
        if self._turn.is_reusable():
            return
        end = time.monotonic() + self._longest_wait
        held_since = time.monotonic()
        is_first = True
        while (asked := time.monotonic()) < end:
            wait = min(_SECONDS_PER_QUESTION, end - asked)
            refusal = self._ask_for_turn(wait)
            if refusal is None:
                if not is_first or self._longest_hold < math.inf:  # an earlier call may have ended with Held
                    self._tell(None)
                return
            if not is_first or time.monotonic() - asked >= wait:  # else retry at once, perhaps on the next node
                self._pause_after(refusal, asked, end)
            is_first = False
            if refusal.body.get("Reason") == "NO_TURN":
                held_since = time.monotonic()
            elif time.monotonic() - held_since >= self._longest_hold:
                raise Held(self._sentence(refusal))
        refusal = self._check_plainly()  # the lack of a turn alone must not fail the job
        if refusal:
            raise NotPermitted(self._sentence(refusal))
        self._tell(None)

    @contextmanager
    def turn(self) -> Iterator[None]:
        """Waits like wait(), and ends the turn after the with block. A tight loop of short blocks shares one turn."""
        is_loop = time.monotonic() - self._turn.block_ended < _SECONDS_BETWEEN_ROWS
        self.wait()
        try:
            yield
        finally:
            if not (is_loop and self._turn.is_reusable()):
                self.end_turn()
            self._turn.block_ended = time.monotonic()

    def end_turn(self) -> None:
        """Ends this thread's turn, if it holds one, so that other workers need not wait for it. Never fails."""
        holder, self._turn.holder = self._turn.holder, ""
        if holder == _worker_id():
            _get(self._nodes[0], f"{self._check}?worker={holder}&done", _SECONDS_TO_END_TURN)

    def retry_after(self) -> int | None:
        """Neither waits nor takes a turn. None if the app may write now, else the seconds after which to ask again."""
        refusal = self._check_plainly()
        self._tell(refusal)
        if refusal is None:
            return None
        return int(refusal.retry_after if refusal.retry_after.isdigit() else 0) or _SECONDS_PER_QUESTION

    def _pause_after(self, refusal: _Answer, asked: float, end: float) -> None:
        """Reports a refusal, and limits the rate of requests where freno answers at once."""
        lacks_turn = refusal.body.get("Reason") == "NO_TURN"
        if not lacks_turn:
            self._tell(refusal)
        interval = _SECONDS_BETWEEN_TURN_REQUESTS if lacks_turn else 1
        time.sleep(max(0, min(asked + interval, end) - time.monotonic()))

    def _ask_for_turn(self, wait: float) -> _Answer | None:
        """None if this thread may write, else the refusal."""
        if not self._gets_turns and time.monotonic() < self._valid_until:
            return None
        worker = _worker_id()
        self._turn.holder = ""
        answer = self._ask([f"worker={worker}", f"wait={math.ceil(wait * 1000)}ms"], wait)
        if answer.status != 200:
            return answer
        reuse_millis = answer.body.get("TurnReuseMillis")
        self._gets_turns = isinstance(reuse_millis, int)
        if isinstance(reuse_millis, int):
            self._turn.holder, self._turn.reusable_until = worker, time.monotonic() + reuse_millis / 1000
        return None

    def _check_plainly(self) -> _Answer | None:
        """None if the app may write, else the refusal."""
        if time.monotonic() < self._valid_until:
            return None
        answer = self._ask([], 0)
        return None if answer.status == 200 else answer

    def _ask(self, parameters: list[str], wait: float) -> _Answer:
        """Sends one check. A question that is wrong from the start is an error; later on it can be mended."""
        asked = time.monotonic()
        query = "&".join(parameters + self._priority)
        nodes, check = self._nodes, self._check
        answer = _get(nodes[0], check + (query and f"?{query}"), _SECONDS_TO_ANSWER + wait)
        if not self._understood and answer.body.get("SuggestedStore") == f"postgresql/{self._store}":
            self._check = _check_path(self._app, "postgresql", self._store)
            if self._check != check:
                return self._ask(parameters, wait)
        if answer.status == 200:
            self._last_allowed = asked
            if "TurnReuseMillis" not in answer.body:
                self._valid_until = asked + answer.seconds_valid
            self._understood = True
        elif answer.status in _WRONG_REQUEST or answer.body.get("Reason") in ("NO_SUCH_STORE", "NO_APP"):
            if not self._understood:
                raise NotPermitted(self._sentence(answer))
        elif answer.status in (0, 404):
            if self._nodes is nodes:  # else another thread has done it
                self._nodes = nodes[1:] + nodes[:1]  # another node may know
        elif "Reason" in answer.body:  # without one, it may not have looked at the login
            self._understood = True
        return answer

    def _tell(self, refusal: _Answer | None) -> None:
        """Says why the app waits, once for each reason, and that it goes on."""
        if refusal and refusal.status == 417:
            if _why(refusal) == self._told_rule and time.monotonic() < self._last_allowed + _SECONDS_TO_REPEAT_RULE:
                return
            self._told_rule = _why(refusal)
        reason = str(refusal.body.get("Reason", refusal.status)) if refusal else ""
        if reason != self._told:
            self._told = reason
            _LOG.warning("freno: %s", self._sentence(refusal) if refusal else f"{self._app} resumes on {self._store}")

    def _sentence(self, refusal: _Answer) -> str:
        return f"{self._app} must wait on {self._store}: {_why(refusal)}"


def _check_path(*names: str) -> str:
    return "/".join(["/check", *(quote(name, safe="") for name in names)])


def _worker_id() -> str:
    """Names the current thread. A thread that reuses the identifier of a finished thread ends that thread's turn."""
    return f"{_PROCESS_TOKEN}-{os.getpid()}-{threading.get_ident():x}"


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
    answer = _exchange(connection, node, target, timeout)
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
