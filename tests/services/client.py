"""What stands outside: a client that writes all the time, and somebody who looks for two holders."""

import itertools
import threading
import time

from harness.lab import ADDRESSES


class Writer(threading.Thread):
    """Writes number after number and knows which of them were answered, and when."""

    def __init__(self, service):
        super().__init__(daemon=True)
        self.service, self.answered, self.failed, self.why = service, [], [], ""
        self._ended = threading.Event()

    def run(self):
        numbers, addresses = itertools.count(1), itertools.cycle(self.service.addresses)
        link = None
        while not self._ended.is_set():
            try:
                link = link or self.service.client(next(addresses))
                number = next(numbers)
                link.write(number)
                self.answered.append((time.monotonic(), number))
                self.why = "its last write was answered, and no attempt has ended since"
                time.sleep(0.02)
            except Exception as error:
                # Whatever it was: a client connects again and goes on.
                self.failed.append(time.monotonic())
                self.why = f"{type(error).__name__}: {error}"
                link = None
                time.sleep(0.05)

    def end(self):
        self._ended.set()
        self.join(30)

    def answers_since(self, moment):
        return any(at > moment for at, _ in self.answered[-1:])

    def failed_since(self, moment):
        """How many attempts to connect or to write have failed."""
        return sum(at > moment for at in self.failed)

    def outage(self, since):
        """The longest time between two answered writes, the later of them after `since`; seconds."""
        times = [at for at, _ in self.answered]
        return max((b - a for a, b in itertools.pairwise(times) if b > since), default=None)


class Watch(threading.Thread):
    """Asks every host whether it holds the service, and notes when two say so at the same time."""

    def __init__(self, service):
        super().__init__(daemon=True)
        self.service, self.two = service, []
        self._ended = threading.Event()

    def _holder(self, node):
        try:
            return self.service.holder(ADDRESSES[node])
        except Exception:
            # Who does not answer holds nothing that a client could use.
            return None

    def run(self):
        while not self._ended.wait(0.3):
            first = [self._holder(node) for node in ADDRESSES]
            if not strangers(first):
                continue
            # They were asked one after the other: who says it again held it all the while.
            again = [self._holder(node) for node in ADDRESSES]
            if strangers([held for held, now in zip(first, again) if held == now]):
                self.two.append((time.monotonic(), first))

    def end(self):
        self._ended.set()
        self.join(30)


def strangers(held):
    """Whether two of these sets, as far as there are any, have nothing in common."""
    return any(one.isdisjoint(other) for one, other in itertools.combinations(filter(None, held), 2))
