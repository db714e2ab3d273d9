"""A client that measures the outage of a virtual IP."""

import contextlib
import itertools
import select
import socket
import threading
import time
from typing import NamedTuple, Self

#: Every host of the lab answers a TCP connection to this port with its host name.
NAME_PORT = 7777
INTERVAL_S = 0.005
#: Shorter than TCP's first retransmission, so that a lost request stays lost.
REQUEST_TIMEOUT_S = 0.25
STEADY_RESPONSES = 200


class Outage(NamedTuple):
    """The gap between two responses, in Unix time so that it can be compared with the daemons' logs."""

    start: float
    end: float
    #: The host that sent the first response after the gap.
    next_host: str

    @property
    def seconds(self) -> float:
        return self.end - self.start


class Client:
    """Opens a connection every 5 ms, without waiting for the earlier ones. Runs for the duration of a `with` block."""

    def __init__(self, address: str, port: int = NAME_PORT) -> None:
        self._server = (address, port)
        #: The arrival time and the host name of each response.
        self._responses: list[tuple[float, str]] = []
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopping.set()
        self._thread.join()

    def steady_host(self, since: float = 0) -> str | None:
        """The host that sent all of the latest responses, or None. Responses before `since` do not count."""
        recent = [host for arrival, host in self._responses[-STEADY_RESPONSES:] if arrival > since]
        return recent[0] if len(recent) == STEADY_RESPONSES and len(set(recent)) == 1 else None

    def outage_since(self, since: float) -> Outage:
        """The longest gap between two responses."""
        gaps = (Outage(start, end, host) for (start, _), (end, host) in itertools.pairwise(self._responses))
        return max((gap for gap in gaps if gap.end > since), key=lambda gap: gap.seconds)

    def _run(self) -> None:
        deadlines: dict[socket.socket, float] = {}
        next_request = time.monotonic()
        while not self._stopping.is_set():
            now = time.monotonic()
            if now >= next_request:
                request = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
                request.connect_ex(self._server)
                deadlines[request] = now + REQUEST_TIMEOUT_S
                next_request = max(next_request + INTERVAL_S, now)
            readable, _, _ = select.select(deadlines, [], [], max(0, next_request - time.monotonic()))
            for request in readable:
                # A failed request shows as a gap between the responses.
                with contextlib.suppress(OSError):
                    if host := request.recv(256).decode().strip():
                        self._responses.append((time.time(), host))
            for request, deadline in list(deadlines.items()):
                if request in readable or deadline < now:
                    request.close()
                    del deadlines[request]
        for request in deadlines:
            request.close()
