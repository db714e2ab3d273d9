"""The addresses of the lab's hosts."""

BMC_NETWORK = 9


def host_number(host: str) -> int:
    return int(host.removeprefix("node"))


def address(host: str, network: int = 0) -> str:
    """Networks 0 and 1 are the cluster's links."""
    return f"10.10.{network}.{10 + host_number(host)}"


def bmc_address(host: str) -> str:
    return address(host, BMC_NETWORK)
