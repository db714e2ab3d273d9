"""A client that measures the outage of a virtual IP."""

import contextlib
import itertools
import select
import socket
import threading
import time

#: Every host of the lab answers a TCP connection to this port with its host name.
NAME_PORT = 7777
INTERVAL_S = 0.005
#: Shorter than TCP's first retransmission, so that a lost request stays lost.
REQUEST_TIMEOUT_S = 0.25


class Client:
    """Opens a connection every 5 ms, without waiting for the earlier ones. Runs for the duration of a `with` block."""

    def __init__(self, address):
        self._address = address
        #: The arrival time and the host name of each response.
        self._responses = []
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._stopping.set()
        self._thread.join()

    def steady_host(self):
        """The host that sent all of the last 200 responses, or None."""
        recent = [host for _, host in self._responses[-200:]]
        return recent[0] if len(recent) == 200 and len(set(recent)) == 1 else None

    def outage_since(self, start):
        """The longest time between two responses, in seconds."""
        times = [arrival for arrival, _ in self._responses]
        return max(after - before for before, after in itertools.pairwise(times) if after > start)

    def _run(self):
        deadlines, next_request = {}, time.monotonic()
        while not self._stopping.is_set():
            now = time.monotonic()
            if now >= next_request:
                request = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
                request.connect_ex((self._address, NAME_PORT))
                deadlines[request] = now + REQUEST_TIMEOUT_S
                next_request = max(next_request + INTERVAL_S, now)
            readable, _, _ = select.select(deadlines, [], [], max(0, next_request - time.monotonic()))
            for request in readable:
                # A failed request shows as a gap between the responses.
                with contextlib.suppress(OSError):
                    if host := request.recv(256).decode().strip():
                        self._responses.append((time.monotonic(), host))
            for request, deadline in list(deadlines.items()):
                if request in readable or deadline < now:
                    request.close()
                    del deadlines[request]
        for request in deadlines:
            request.close()
