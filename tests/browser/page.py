"""The page in a real browser, on a sandbox of real daemons: sign in, read, change with a plan, take it back,
watch a power-cut. At 1280 and at 400 pixels, light and dark.

Usage: page.py ROTA [DIRECTORY for screenshots]

Wants `playwright` (PyPI) and a Chromium: ROTA_CHROMIUM, or the one on PATH.
"""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from typing import Any

from playwright.sync_api import Page, Route, expect, sync_playwright

# For what a busy machine may need a while to do.
PATIENCE_MS = 60_000

rota = sys.argv[1]
pictures = pathlib.Path(sys.argv[2]) if len(sys.argv) > 2 else None


def sandbox(*words: str) -> str:
    """Runs `rota sandbox`, and gives back what it printed; it must succeed."""
    done = subprocess.run([rota, "sandbox", *words], capture_output=True, text=True)
    assert done.returncode == 0, f"sandbox {words}: {done.stdout}{done.stderr}"
    return done.stdout


def link(host: str) -> str:
    """A link that signs in on a host."""
    return sandbox("exec", host, "web").strip()


def picture(page: Page, name: str) -> None:
    """Keeps what the page looks like, wide and narrow, light and dark."""
    for width, height in [(1280, 900), (400, 800)]:
        page.set_viewport_size({"width": width, "height": height})
        too_wide = page.evaluate("document.documentElement.scrollWidth - innerWidth")
        assert too_wide <= 0, f"{name} is {too_wide} pixels wider than {width}"
        for scheme in ["light", "dark"]:
            page.emulate_media(color_scheme=scheme)
            if pictures:
                page.screenshot(path=pictures / f"{name}-{width}-{scheme}.png", full_page=True)
    page.set_viewport_size({"width": 1280, "height": 900})
    page.emulate_media(color_scheme="light")


def agree(page: Page, command: str, follows: str) -> None:
    """In the dialog: the command with its plan, then it is done."""
    dialog = page.get_by_role("dialog")
    expect(dialog.get_by_role("heading")).to_have_text(command)
    expect(dialog).to_contain_text(follows)
    dialog.get_by_role("button", name="Apply").click()
    expect(dialog.get_by_role("button", name="Apply")).to_have_count(0)
    expect(dialog.locator("pre")).to_be_visible()
    expect(dialog.locator(".bad")).to_have_count(0)
    dialog.get_by_role("button", name="Close").click()


@contextlib.contextmanager
def as_if(page: Page, document: str, change: Callable[[Any], Any]) -> Iterator[None]:
    """For a while the page reads a document in which something is otherwise."""

    def answer(route: Route) -> None:
        response = route.fetch()
        route.fulfill(response=response, json=change(response.json()))

    page.route(f"**/{document}", answer)
    yield
    page.unroute(f"**/{document}")


def strangers_only_read(page: Page, address: str) -> None:
    """Without a link there is the cluster, and nothing that changes it."""
    page.goto(address)
    expect(page.locator("#nodes li")).to_have_count(3)
    page.get_by_role("button", name="n1", exact=True).click()
    expect(page.get_by_role("dialog").get_by_role("button")).to_have_text(["Close"])
    page.keyboard.press("Escape")
    page.keyboard.press("4")
    expect(page.locator("#changes")).to_contain_text("rota web")


def a_node_is_emptied_and_used_again(page: Page) -> None:
    """Standby and back, each with its plan."""
    page.keyboard.press("1")
    page.get_by_role("button", name="n3", exact=True).click()
    page.get_by_role("dialog").get_by_role("button", name="Standby").click()
    agree(page, "rota node standby n3", "hange")
    card = page.locator("#nodes li", has_text="n3")
    expect(card).to_contain_text("standby")
    page.get_by_role("button", name="n3", exact=True).click()
    page.get_by_role("dialog").get_by_role("button", name="Unstandby").click()
    agree(page, "rota node unstandby n3", "hange")
    expect(card).to_contain_text("online")


def the_forecast_names_a_single_point_of_failure(page: Page) -> None:
    """Bans that leave one node are no problem yet, but all is not well."""
    page.keyboard.press("1")
    expect(page.locator("#forecast")).to_have_text("The cluster would recover from the loss of any one node.")
    host = sandbox("exec", "n1", "status", "query", "resource", "web", "get-nodes").strip()
    for other in {"n1", "n2", "n3"} - {host}:
        sandbox("exec", "n1", "resource", "ban", "front", other)
    expect(page.locator("#forecast")).to_contain_text(f"if {host} fails, web stays down")
    expect(page.locator("#verdict")).to_contain_text(f"No problems now, but if {host} fails")
    picture(page, "forecast")
    sandbox("exec", "n1", "resource", "clear", "front")
    expect(page.locator("#verdict")).to_have_text("All is well.")


def a_change_is_taken_back(page: Page) -> None:
    """What somebody does on the command line stands there, and goes by a click."""
    sandbox("exec", "n2", "property", "set", "batch-limit=7")
    page.keyboard.press("4")
    row = page.locator("#changes tr", has_text="batch-limit=7").first
    expect(row).to_be_visible()
    picture(page, "changes")
    row.get_by_role("button", name="Undo").click()
    agree(page, re.compile("rota history undo"), "batch-limit")
    shown = sandbox("exec", "n2", "property", "config", "--output-format", "text")
    assert "batch-limit=7" not in shown, shown


def refusals_say_why(page: Page) -> None:
    """What cannot be planned is not offered."""
    page.keyboard.press("1")
    page.get_by_role("button", name="web", exact=True).click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_text("Why it is placed this way").click()
    expect(dialog.locator("pre")).to_contain_text("web")
    picture(page, "service")
    dialog.get_by_role("button", name="Close").click()


def without_a_quorum_it_says_what_the_daemon_says(page: Page) -> None:
    """Whether services were stopped is for no-quorum-policy, and the page must not claim it."""
    warning = "this node has no quorum: it starts nothing, and stops what no-quorum-policy says"
    without = {"quorum": False, "troubles": [{"what": warning}]}
    page.keyboard.press("1")
    with as_if(page, "status.json", lambda report: report | without):
        expect(page.locator("#verdict p")).to_have_text([warning])


def a_service_that_came_back_late_did_come_back(page: Page) -> None:
    """What happens long after the failure stands in a story of its own."""

    def turn(at_s: int, resource: str, *, up: bool) -> dict[str, object]:
        kind = {"is": "service", "resource": resource, "up": up, "wanted": False}
        return {"number": f"{at_s}", "at_ms": at_s * 1_000, "text": f"{resource}: {up}", "kind": kind}

    late = [turn(0, "db", up=False), turn(1, "web", up=False), turn(60, "db", up=True)]
    page.keyboard.press("2")
    with as_if(page, "events.json", lambda _: late):
        told = page.locator("#episodes .bad")
        expect(told).to_have_text(["db was unavailable for 1 min 0 s; web has not recovered"])


def a_failure_has_one_time(page: Page) -> None:
    """It stood there twice: by the clock of the host, and by that of the browser."""
    failure = {"resource": "web", "key": "web_start_0", "node": "n1", "rc": 1, "reason": "a port", "at": 1_000_000_000}
    what = "web_start_0 on n1 failed, Sun Sep  9 13:46:40 2001: exit code 1, a port"
    failed = {"failures": [failure], "troubles": [{"what": what, "command": "rota resource cleanup web"}]}
    page.keyboard.press("1")
    with as_if(page, "status.json", lambda report: report | failed):
        at = page.locator("#failures time")
        expect(at).to_be_visible()
        expect(page.locator("#verdict time")).to_have_text(at.inner_text())
        expect(page.locator("#verdict")).not_to_contain_text("13:46:40 2001")


def what_is_old_is_said_to_be_old(page: Page) -> None:
    """A daemon that is gone says nothing of what is wrong, and its page stayed green."""
    page.keyboard.press("1")
    verdict = page.locator("#verdict")
    page.route("**/status.json", lambda route: route.abort())
    expect(verdict).to_have_text(re.compile(r"^This status is \d+ s old: the daemon does not answer"))
    expect(verdict).to_have_class("bad")
    page.unroute("**/status.json")
    expect(verdict).not_to_contain_text("This status is")


def a_power_cut_is_seen(page: Page, host: str) -> None:
    """The others go on, and the page says what happened."""
    sandbox("kill", host)
    page.keyboard.press("2")
    expect(page.locator("#episodes")).to_contain_text(f"fencing of {host}")
    expect(page.locator("#episodes")).to_contain_text("was unavailable for")
    picture(page, "timeline")
    page.keyboard.press("3")
    expect(page.locator("#fenced")).to_contain_text(host)
    page.get_by_role("button", name="Check all devices").click()
    expect(page.locator("#reach table")).to_be_visible()
    picture(page, "fencing")
    page.keyboard.press("5")
    expect(page.locator("#availability table")).to_be_visible()
    picture(page, "availability")


def main() -> None:
    """All of it, in one browser."""
    address = re.search(r"In a browser: (\S+)", sandbox("up")).group(1)
    program = os.environ.get("ROTA_CHROMIUM") or shutil.which("chromium")
    quiet = ["--disable-gpu", "--disable-background-networking", "--disable-component-update"]
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=program, args=quiet)
        page = browser.new_page()
        page.set_default_timeout(PATIENCE_MS)
        expect.set_options(timeout=PATIENCE_MS)
        wrong: list[str] = []
        page.on("pageerror", lambda error: wrong.append(str(error)))
        page.on("console", lambda said: wrong.append(said.text) if "Security Policy" in said.text else None)
        strangers_only_read(page, address)
        page.goto("about:blank")
        page.goto(link("n1"))
        expect(page.locator("#me")).to_contain_text("Sign out")
        assert "#now" in page.url, f"the ticket stays in the address: {page.url}"
        picture(page, "now")
        a_node_is_emptied_and_used_again(page)
        the_forecast_names_a_single_point_of_failure(page)
        a_change_is_taken_back(page)
        refusals_say_why(page)
        without_a_quorum_it_says_what_the_daemon_says(page)
        a_service_that_came_back_late_did_come_back(page)
        a_failure_has_one_time(page)
        what_is_old_is_said_to_be_old(page)
        a_power_cut_is_seen(page, "n2")
        page.get_by_role("button", name="Sign out").click()
        expect(page.locator("#me")).to_contain_text("Read-only")
        browser.close()
        assert not wrong, wrong


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="rota", dir="/tmp") as parent:
        os.environ["ROTA_SANDBOX"] = f"{parent}/sandbox"
        try:
            main()
        finally:
            subprocess.run([rota, "sandbox", "down"], capture_output=True)
    print("The page does what it should.")
