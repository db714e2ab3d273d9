"""Signing in with a token, restarting one clone instance, and an incident's timeline, at 1280 and 400 px.

Usage: incident.py ROTA [DIRECTORY for screenshots]
"""

import os
import re
import shutil
import tempfile
from pathlib import Path

from page import PATIENCE_MS, agree, picture, sandbox
from playwright.sync_api import expect, sync_playwright


def rota(*arguments):
    return sandbox("exec", "n1", *arguments)


def cache_processes():
    hosts = Path(os.environ["ROTA_SANDBOX"])
    return {node: (hosts / node / "run/services/cache.pid").read_text() for node in ["n1", "n2", "n3"]}


def restart_one_instance(page, node, width):
    page.set_viewport_size({"width": width, "height": 800})
    before = cache_processes()
    row = page.locator("#services tr").filter(has=page.locator("td:nth-child(3)", has_text=node))
    row.get_by_role("button", name=re.compile(r"^cache:\d")).click()
    page.get_by_role("button", name=f"Restart on {node}").click()
    preview = page.get_by_role("dialog").locator("pre")
    expect(preview).to_contain_text("Stop")
    assert re.findall(r"Stop +cache:\d +\( +(\w+)", preview.inner_text()) == [node], preview.inner_text()
    picture(page, "restart")
    page.set_viewport_size({"width": width, "height": 800})
    agree(page, f"rota resource restart cache {node}", "Stop")
    rota("wait", "120")
    assert [name for name, pid in cache_processes().items() if pid != before[name]] == [node]


def follow_an_incident(page):
    sandbox("kill", "n2")
    page.get_by_role("link", name="Timeline").click()
    incident = page.locator(".incident")
    expect(incident.locator("dt")).to_have_text(["Cause", "Fencing", "Recovery", "Outage"])
    expected = ["n2 was lost", "fencing of n2", "start of web on", "web was unavailable for"]
    expect(incident.locator("dd")).to_contain_text(expected)
    expect(incident.locator("dd").nth(2)).to_contain_text("n2 joined")
    page.get_by_label("Kind of events").select_option("incidents")
    expect(page.locator("#episodes article")).to_have_count(1)
    picture(page, "incident")
    page.get_by_label("Filter events").fill("absent")
    expect(page.locator("#episodes")).to_have_text("No recent event matches.")
    page.get_by_label("Kind of events").select_option("changes")
    page.get_by_label("Filter events").fill("api token")
    expect(page.locator("#episodes li")).to_have_text([re.compile("created the API token browser")])


def token_outlives_the_daemon_until_it_is_revoked(page):
    sandbox("crash", "n1")
    page.get_by_role("link", name="Changes").click()
    sandbox("exec", "n3", "property", "set", "batch-limit=7")
    expect(page.locator("#changes")).to_contain_text("batch-limit=7")
    sandbox("exec", "n3", "api", "token", "revoke", "browser")
    expect(page.locator("#me")).to_contain_text("Read-only")


def main():
    address = re.search(r"In a browser: (\S+)", sandbox("up")).group(1)
    rota("cluster", "timing", "5s")
    rota("resource", "defaults", "update", "resource-stickiness=1000")
    if rota("status", "query", "resource", "web", "get-nodes").strip() != "n2":
        rota("resource", "move", "front", "n2")
    program = os.environ.get("ROTA_CHROMIUM") or shutil.which("chromium")
    quiet = ["--disable-gpu", "--disable-background-networking", "--disable-component-update"]
    with sync_playwright() as playwright:
        page = playwright.chromium.launch(executable_path=program, args=quiet).new_page()
        page.set_default_timeout(PATIENCE_MS)
        expect.set_options(timeout=PATIENCE_MS)
        errors = []
        page.on("pageerror", lambda error: errors.append(str(error)))
        page.goto(address)
        page.get_by_role("button", name="Use a token").click()
        page.get_by_label("Token", exact=True).fill(rota("api", "token", "create", "browser").strip())
        page.get_by_role("button", name="Sign in").click()
        expect(page.locator("#me")).to_contain_text("Sign out")
        restart_one_instance(page, "n2", 1280)
        restart_one_instance(page, "n3", 400)
        follow_an_incident(page)
        token_outlives_the_daemon_until_it_is_revoked(page)
        assert not errors, errors


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="rota", dir="/tmp") as parent:
        os.environ["ROTA_SANDBOX"] = f"{parent}/sandbox"
        try:
            main()
        finally:
            sandbox("down")
