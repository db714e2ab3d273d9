"""What every service must be able to tell."""

from harness.lab import ADDRESSES, NODES


class Service:
    """One service of `docs/services`, with a client's eyes."""

    #: As on the command line.
    name = None
    #: The page of `docs/services` with the commands.
    page = None
    #: Which of its blocks of commands.
    block = 0
    #: What happens to it, in this order.
    steps = ["kill -9", "power-cut", "isolated", "all cut"]
    #: The directory with its data, where one host can lose it without harm.
    data = None
    #: Where a client connects, one after the other.
    addresses = []
    #: Prints the process that a crash would end, inside its host.
    process = None
    #: Whether `holder` can tell who takes writes.
    has_holder = True
    #: How long it may take to be whole again, in seconds.
    patience_s = 120
    #: How long to wait before it is asked again whether it is whole, in seconds.
    look_s = 0.2
    #: How long it is left alone before each fault, in seconds.
    pause_s = 3

    def __init__(self, lab, stack):
        self.lab, self.stack = lab, stack

    def prepare(self):
        """Configuration and first data on the hosts' disks, as its page says."""

    def blocks(self):
        """Blocks of commands that set it up: pages, and which block of each."""
        return [(self.page, self.block)]

    def own_agent(self, name):
        """Puts one of our own agents where both managers look; the hosts share /usr."""
        directory = "/usr/lib/ocf/resource.d/rota"
        self.lab.run(NODES[0], f"mkdir -p {directory}; ln -sfn {self.stack.programs}/rota-agent {directory}/{name}")

    def begin(self):
        """What can be done only when it runs: users, tables."""

    def connect(self, address):
        """A connection with `write(number)`, which returns when that is answered."""
        raise NotImplementedError

    def client(self, address):
        """The same for the client that writes all the time."""
        return self.connect(address)

    def there(self):
        """All numbers that a client finds."""
        raise NotImplementedError

    def missing(self, answered):
        """Those of the answered numbers that are not there any more."""
        return answered - self.there()

    def holder(self, address):
        """The members of what takes writes at this address, a set; None when nothing does.

        Two sets with nothing in common are two holders."""
        raise NotImplementedError

    def is_whole(self):
        """Whether every instance does its part."""
        raise NotImplementedError

    def before(self, step):
        """What is arranged before a step, by its name."""

    def crash(self, host):
        """Ends the service on a host without a word."""
        self.lab.run(host, f"kill -9 $({self.process})")

    def hang(self, host):
        """It stands still: it is there and does not answer."""
        self.lab.run(host, f"kill -STOP $({self.process})")

    def lose_data(self, host):
        """It ends without a word, and its disk is empty."""
        self.lab.run(host, f"kill -9 $({self.process}); find {self.data} -mindepth 1 -delete")

    def move(self, host):
        """Somebody has it moved away from a host."""
        raise NotImplementedError

    def reload(self, host):
        """Somebody has its configuration read again."""
        raise NotImplementedError

    def come_back(self, host):
        """What the administrator has to do after a failure on the primary's host; whether it was anything."""
        return False

    def founders(self):
        """How often it was founded anew since this was last asked; None where that means nothing."""
        return None

    def victim(self):
        """The host that will be hit: the primary's."""
        holders = [node for node in NODES if self.holder(ADDRESSES[node])]
        return holders[0]
