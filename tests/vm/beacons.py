"""The starts of ocf:test:Beacon, dated on the same clock as the guests' resets."""

import socket
import threading
import time

from checks import until


class Beacons:
    """Receives a datagram 'RESOURCE NODE' for each start."""

    def __init__(self) -> None:
        self._starts: list[tuple[str, float]] = []
        self._socket = socket.socket(type=socket.SOCK_DGRAM)
        self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self._socket.bind(("10.10.2.1", 7001))
        threading.Thread(target=self._record, daemon=True).start()

    def clear(self) -> None:
        """Forgets the starts so far."""
        self._starts.clear()

    def close(self) -> None:
        """Releases the port."""
        self._socket.close()

    def first(self, start: str) -> float | None:
        """The time of the first such start."""
        return next((at for text, at in self._starts if text == start), None)

    def wait_for(self, start: str) -> float:
        """Waits for a start, and returns its time."""
        until(f"the start of '{start}'", lambda: self.first(start))
        return self.first(start) or 0

    def _record(self) -> None:
        while True:
            start = self._socket.recv(100).decode().strip()
            self._starts.append((start, time.monotonic()))
