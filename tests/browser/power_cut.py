"""The page and `rota monitor` (in tmux) side by side during a power-cut: how much later than the daemon they know
of it, and what they look like. By hand: it measures, and asserts no time.

Usage: power_cut.py ROTA DIRECTORY

Wants what page.py wants, and tmux.
"""

import os
import re
import shutil
import subprocess
import tempfile
import time

from page import link, picture, pictures, rota, sandbox
from playwright.sync_api import expect, sync_playwright

PATIENCE_S = 60


def main(parent: str) -> None:
    """Watches from a host that stays."""

    def tmux(*words: str) -> str:
        line = ["tmux", "-u", "-S", f"{parent}/tmux", *words]
        return subprocess.run(line, capture_output=True, text=True, check=True).stdout

    def keep(name: str) -> None:
        for session in ["wide", "narrow"]:
            (pictures / f"monitor-{name}-{session}.txt").write_text(tmux("capture-pane", "-p", "-t", session))
        picture(page, name)

    sandbox("up")
    lost = re.search(r"(n\d) answers", sandbox("status")).group(1)
    host = "n2" if lost == "n1" else "n1"
    for session, columns, rows in [("wide", "120", "36"), ("narrow", "60", "24")]:
        tmux("new-session", "-d", "-s", session, "-x", columns, "-y", rows, rota, "sandbox", "exec", host, "monitor")
    with sync_playwright() as playwright:
        program = os.environ.get("ROTA_CHROMIUM") or shutil.which("chromium")
        page = playwright.chromium.launch(executable_path=program, args=["--disable-gpu"]).new_page()
        page.goto(link(host))
        expect(page.locator("#verdict")).to_contain_text("All is well", timeout=1000 * PATIENCE_S)
        keep("before")
        views = {
            "rota status": lambda: sandbox("exec", host, "status"),
            "rota monitor": lambda: tmux("capture-pane", "-p", "-t", "wide"),
            "the page": lambda: page.locator("#nodes").inner_text(),
        }
        cut = subprocess.Popen([rota, "sandbox", "power", lost, "off"], stdout=subprocess.DEVNULL)
        begun, known = time.monotonic(), {}
        while len(known) < len(views):
            assert time.monotonic() - begun < PATIENCE_S, f"only these know of it: {known}"
            for name, view in views.items():
                if name not in known and re.search(rf"(?i){lost}\s+(unclean|offline)", view()):
                    known[name] = time.monotonic() - begun
        keep("cut")
        cut.wait()
        for name, after in known.items():
            print(f"{name}: {after:.2f} s after the cut, {after - known['rota status']:+.2f} s")
        sandbox("exec", host, "wait", str(PATIENCE_S))
        keep("after")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="rota", dir="/tmp") as directory:
        os.environ["ROTA_SANDBOX"] = f"{directory}/sandbox"
        try:
            main(directory)
        finally:
            subprocess.run(["tmux", "-S", f"{directory}/tmux", "kill-server"], capture_output=True)
            subprocess.run([rota, "sandbox", "down"], capture_output=True)
