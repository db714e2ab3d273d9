"""Runs the preparation blocks of the service guides. A `<!-- step: NAME -->` comment names each block."""

import re
import shlex
from pathlib import Path

GUIDES = Path(__file__).resolve().parents[3] / "docs/services"
# The guides' `$version`.
POSTGRESQL_VERSION = "15"

# The hosts have no systemd, so the packages' init scripts stand in for it. They start no service at boot, which
# leaves nothing to disable. A started server must not inherit the pipes that `Lab.run` waits for.
SYSTEMCTL = """systemctl() {
    case $1 in
    start | stop) "/etc/init.d/${2%@*}" "$1" </dev/null >>/var/log/init-scripts.log 2>&1 ;;
    disable | mask) test -f "/lib/systemd/system/${!#}.service" ;;
    daemon-reload) ;;
    *) echo "the lab does not emulate systemctl $1" >&2; return 1 ;;
    esac
}
"""


def read_guide(page):
    return (GUIDES / page).read_text().replace("$version", POSTGRESQL_VERSION)


def run_step(lab, host, page, step, **variables):
    """Runs a block on a host. `variables` replace the example values in its `name=value` lines."""
    blocks = dict(re.findall(r"<!-- step: (\S+) -->\n```bash\n(.*?)```", read_guide(page), re.DOTALL))
    script = blocks[step]
    for name, value in variables.items():
        script, count = re.subn(rf"^{name}=\S+", f"{name}={value}", script, flags=re.MULTILINE)
        if count != 1:
            raise ValueError(f"{page}: step {step} must assign {name} exactly once")
    lab.run(host, shlex.join(["bash", "-euo", "pipefail", "-c", SYSTEMCTL + script]))


def append(lab, host, path, text):
    """Adds the lab's own settings to a packaged file."""
    lab.run(host, f"cat >>{path}", text.encode())
