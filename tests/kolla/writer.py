"""writer.py PASSWORD STOP_FILE ADDRESS...: inserts ten rows a second into lab.writes until the file exists.

It changes to the next server after an error, and prints the ID of each row whose commit was acknowledged.
"""

import itertools
import sys
import time
from pathlib import Path

import pymysql


def write_until_error(address: str, password: str, stop_file: Path) -> None:
    with pymysql.connect(
        host=address, user="root", password=password, autocommit=True, connect_timeout=2, read_timeout=10
    ) as connection:
        while not stop_file.exists():
            # An ID is never used again, so that a later write cannot hide a lost one.
            row = time.time_ns()
            connection.cursor().execute("INSERT INTO lab.writes VALUES (%s)", (row,))
            print(row, flush=True)
            time.sleep(0.1)


def main() -> None:
    password, stop_file, addresses = sys.argv[1], Path(sys.argv[2]), itertools.cycle(sys.argv[3:])
    while not stop_file.exists():
        try:
            write_until_error(next(addresses), password, stop_file)
        except (pymysql.Error, OSError):
            time.sleep(0.2)


main()
