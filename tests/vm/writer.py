"""A MariaDB client that remembers which of its writes were acknowledged."""

import itertools
import threading
import time

import pymysql
from checks import require, until

VIRTUAL_IP = "10.10.0.100"


def connect() -> "pymysql.Connection[pymysql.cursors.Cursor]":
    """Connects through the virtual IP."""
    return pymysql.connect(
        host=VIRTUAL_IP,
        user="writer",
        database="ledger",
        autocommit=True,
        connect_timeout=3,
        read_timeout=20,
        write_timeout=20,
    )


class Writer:
    """Inserts numbered rows until it is stopped, and reconnects after every error."""

    def __init__(self) -> None:
        self._acknowledged: list[tuple[int, float]] = []
        self._stopped = threading.Event()
        threading.Thread(target=self._write, daemon=True).start()

    def stop(self) -> None:
        """Ends the writes."""
        self._stopped.set()

    def wait_for_writes(self) -> None:
        """Waits for several more acknowledgements, so that one already in flight does not count as service."""
        wanted = len(self._acknowledged) + 5
        until("MariaDB acknowledges writes", lambda: len(self._acknowledged) >= wanted, interval=0.2)

    def verify(self, since: float) -> str:
        """Fails if an acknowledged row is missing. Returns a summary, with the longest outage since then."""
        acknowledged = list(self._acknowledged)
        with connect() as connection, connection.cursor() as cursor:
            cursor.execute("SELECT id FROM entries")
            stored = {row[0] for row in cursor.fetchall()}
        lost = [number for number, _ in acknowledged if number not in stored]
        require(not lost, f"acknowledged writes were lost: {lost}")
        times = [since, *(at for _, at in acknowledged if at > since)]
        outage = max(later - earlier for earlier, later in itertools.pairwise(times))
        return f"0 of {len(acknowledged)} acknowledged writes lost; longest outage {outage:.0f} s"

    def _write(self) -> None:
        numbers = itertools.count()
        while not self._stopped.wait(1):
            try:
                with connect() as connection, connection.cursor() as cursor:
                    while not self._stopped.wait(0.5):
                        number = next(numbers)
                        cursor.execute("INSERT INTO entries VALUES (%s)", (number,))
                        self._acknowledged.append((number, time.monotonic()))
            except (pymysql.MySQLError, OSError):
                continue
