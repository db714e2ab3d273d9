"""Many remote nodes, as rota-remoted processes on the spare host. Each runs one instance of a clone."""

from harness.addresses import address
from harness.polling import wait_until

from .clusters import SPARE, TIMEOUT_S
from .rota import Rota

FIRST_PORT = 20000
#: Nodes are added in batches, so that no join token expires before it is used.
BATCH = 50
STEADY_SAMPLES = 4


def add(cluster: Rota, count: int) -> None:
    """The name of each node begins with that of its preferred gateway."""
    members = cluster.member_hosts
    cluster.command("rota constraint location vip rule resource-discovery=never score=-INFINITY '#kind' ne cluster")
    # These come first, so that each node has to change its gateway at most once.
    for member in members:
        cluster.command(f"rota constraint location 'regexp%^{member}-remote' prefers {member}")
    names = [f"{members[number % len(members)]}-remote{number}" for number in range(count)]
    for first in range(0, count, BATCH):
        numbers = range(first, min(first + BATCH, count))
        script = "".join(_join_script(cluster, names[number], FIRST_PORT + number) for number in numbers)
        cluster.lab.run(SPARE, "sh -e", script.encode())
    cluster.command("rota resource create compute ocf:bench:minimal op monitor interval=24h clone --disabled")
    cluster.command(
        "rota constraint location compute-clone rule resource-discovery=never score=-INFINITY '#kind' ne remote"
    )
    cluster.command("rota resource enable compute-clone")
    wait_balanced(cluster, count)
    if (running := len(start_times(cluster))) != count:
        raise RuntimeError(f"the clone runs on {running} of {count} remote nodes")


def _join_script(cluster: Rota, name: str, port: int) -> str:
    join = cluster.command(f"rota cluster node add-remote {name} {address(SPARE)} port={port}").split()[-1]
    daemon = cluster.words(f"rota-remoted --config /var/lib/{name}")
    settings = f"state_dir = '/var/lib/{name}'\nrun_dir = '/run/{name}'\nagent_env.HA_RSCTMP = '/run/{name}'"
    # Real remote nodes have processors of their own, so these must yield to the members.
    return f"""
        mkdir /var/lib/{name} /run/{name}
        echo "{settings}" >/var/lib/{name}/rota-remoted.toml
        {daemon} join {join} </dev/null
        nice -n 19 {daemon} </dev/null >/var/log/{name}.log 2>&1 &
    """


def wait_balanced(cluster: Rota, count: int) -> int:
    """Waits until all remote nodes are online and keep their gateways. Returns how many use their preferred one.

    In release 0.2.0 that is not all, because a node tries a busy gateway only once."""
    samples: list[dict[str, str]] = []

    def is_steady() -> bool:
        remotes = cluster.status(cluster.member_hosts[0])["remotes"]
        samples.append({node["name"]: node["gateway"] for node in remotes if node["state"] == "online"})
        return len(samples[-1]) == count and samples[-STEADY_SAMPLES:] == [samples[-1]] * STEADY_SAMPLES

    wait_until(f"{count} remote nodes are online and keep their gateways", TIMEOUT_S, is_steady, 1)
    cluster.settle(TIMEOUT_S)
    return sum(name.startswith(f"{gateway}-") for name, gateway in samples[-1].items())


def start_times(cluster: Rota) -> list[bytes]:
    """A line for each running instance of the clone, which changes if the instance restarts."""
    return sorted(cluster.lab.run(SPARE, "find /run -name 'minimal-compute*' -size +0 -printf '%p %T@\n'").splitlines())
