"""probe.py ADDRESS PORT STOP_FILE: sends 50 HTTP requests a second until the file exists.

Prints each gap of over half a second between two answers, and on the last line the longest gap in seconds.
"""

import socket
import sys
import time
from pathlib import Path


def is_answered(address: str, port: int) -> bool:
    try:
        with socket.create_connection((address, port), 0.1) as server:
            server.settimeout(1)
            server.sendall(b"GET / HTTP/1.0\r\n\r\n")
            return b" 200 " in server.recv(64)
    except OSError:
        return False


def main() -> None:
    address, port, stop_file = sys.argv[1], int(sys.argv[2]), Path(sys.argv[3])
    last, longest = time.monotonic(), 0.0
    print(f"{time.strftime('%T')} started", flush=True)
    while not stop_file.exists():
        if is_answered(address, port):
            now = time.monotonic()
            if now - last > 0.5:
                print(f"{time.strftime('%T')} gap of {now - last:.2f} s", flush=True)
            longest, last = max(longest, now - last), now
        time.sleep(0.02)
    print(f"{max(longest, time.monotonic() - last):.2f}")


main()
