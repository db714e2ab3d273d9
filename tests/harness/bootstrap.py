"""The commands that make lab hosts members of a Rota cluster."""

from .addresses import address


def link_options(host: str, count: int = 2) -> str:
    return " ".join(f"--link {address(host, link)}" for link in range(count))


def member_command(host: str, token_output: str | None, links: int = 2) -> str:
    """Creates the cluster, or joins it with the output of 'rota cluster token'. The caller starts the daemon."""
    action = "init lab" if token_output is None else f"join {token_output.split()[-1]}"
    return f"rota cluster {action} --no-start --node {host} {link_options(host, links)}"
