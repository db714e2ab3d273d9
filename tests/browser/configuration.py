"""The web UI's forms under ACLs, a power cut with a dead BMC, and 1,000 nodes, in Chromium at 1280 and 400 px.

Usage: configuration.py ROTA [DIRECTORY for screenshots]

Needs root and what page.py needs. Its users exist only in a private mount namespace.
"""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from playwright.sync_api import expect, sync_playwright

PATIENCE_MS = 60_000
WIDE, NARROW = {"width": 1280, "height": 900}, {"width": 400, "height": 800}
USERS = {"operator1": 64_901, "viewer1": 64_902}
GROUP = 64_900
MARKUP = '<img src=x onerror="throw 1"> $(id) --force'

screenshots = Path(sys.argv[2]) if len(sys.argv) > 2 else None


def sandbox(*words):
    done = subprocess.run([work / "bin/rota", "sandbox", *words], capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"sandbox {words}: {done.stdout}{done.stderr}"
    return done.stdout


def rota(*words):
    return sandbox("exec", "n1", *words)


def parameters(resource):
    [primitive] = json.loads(rota("resource", "config", resource, "--output-format=json"))["primitives"]
    return {pair["name"]: pair["value"] for pairs in primitive["instance_attributes"] for pair in pairs["nvpairs"]}


def prepare_host():
    """Adds the users, and copies the programs to where they can run them."""
    work.chmod(0o755)
    (work / "bin").mkdir()
    for name in ["rota", "rotad", "rota-keeper", "rota-bmc"]:
        shutil.copy(Path(sys.argv[1]).with_name(name), work / "bin")
    groups = [line for line in Path("/etc/group").read_text().splitlines() if not line.startswith("haclient:")]
    (work / "group").write_text("\n".join([*groups, f"haclient:x:{GROUP}:", ""]))
    accounts = "".join(f"{name}:x:{uid}:{GROUP}::/:/bin/false\n" for name, uid in USERS.items())
    (work / "passwd").write_text(Path("/etc/passwd").read_text() + accounts)
    for name in ["group", "passwd"]:
        subprocess.run(["mount", "--bind", work / name, f"/etc/{name}"], check=True)


def start_cluster():
    """Returns the address of the sandbox's service."""
    address = re.search(r"curl http://([\d.]+)", sandbox("up")).group(1)
    for directory in ["sandbox", "sandbox/n1"]:
        (work / directory).chmod(0o755)
    sections = ["//resources", "//constraints", "//nodes", "//fencing-topology"]
    writable = [word for path in sections for word in ["write", "xpath", path]]
    rota("acl", "role", "create", "reader", "read", "xpath", "/cib")
    rota("acl", "role", "create", "editor", *writable)
    rota("acl", "user", "create", "operator1", "reader", "editor")
    rota("acl", "user", "create", "viewer1", "reader")
    rota("acl", "enable")
    return address


def sign_in(page, user):
    environment = {"ROTA_SOCKET": str(work / "sandbox/n1/run/rota.sock")}
    ids = {"user": USERS[user], "group": GROUP, "extra_groups": []} if user in USERS else {}
    link = subprocess.run([work / "bin/rota", "web"], env=environment, stdout=subprocess.PIPE, check=True, **ids)
    page.goto("about:blank")
    page.goto(link.stdout.decode().strip())
    expect(page.locator("#me")).to_contain_text(user)


def inspect(page, name):
    """Checks that neither the page nor the dialog scrolls sideways, at both widths."""
    before = page.viewport_size
    for size in [WIDE, NARROW]:
        page.set_viewport_size(size)
        excess = page.evaluate("""Math.max(document.documentElement.scrollWidth - innerWidth,
            dialog.scrollWidth - dialog.clientWidth)""")
        assert excess <= 0, f"{name} is {excess} px too wide at {size}"
        if screenshots:
            is_modal = page.get_by_role("dialog").is_visible()
            page.screenshot(path=screenshots / f"{name}-{size['width']}.png", full_page=not is_modal)
    page.set_viewport_size(before)


def click(scope, name):
    scope.get_by_role("button", name=name, exact=True).click()


def view(page, name):
    page.get_by_role("link", name=name).click()


def fill(page, values, submit="Preview"):
    dialog = page.get_by_role("dialog")
    for label, value in values.items():
        dialog.get_by_label(label, exact=True).fill(value)
    click(dialog, submit)
    return dialog


def apply(page, preview, result=None):
    """Confirms a preview. With `result`, the change must fail with that text."""
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text(preview)
    click(dialog, "Apply")
    expect(dialog.get_by_role("button", name="Apply")).to_have_count(0)
    if result:
        expect(dialog.locator("pre.bad")).to_contain_text(result)
    else:
        expect(dialog.locator("pre")).to_have_class("")
    click(dialog, "Close")


def create_edit_and_undo(page, name, ip):
    view(page, "Configuration")
    click(page, "Add resource")
    fill(page, {"Name": name, "Agent": "ocf:rota-sandbox:address"}, "Next")
    dialog = fill(page, {"ip": ip})
    expect(dialog.locator("pre.bad")).to_contain_text("needs the option 'port'")
    click(dialog, "Back")
    expect(dialog.get_by_label("ip", exact=True)).to_have_value(ip)
    inspect(page, "form")
    fill(page, {"port": "8081"})
    expect(dialog).to_contain_text(f"rota resource create {name} ocf:rota-sandbox:address ip={ip} port=8081")
    assert name not in rota("resource", "config"), "a preview changes nothing"
    expect(dialog).not_to_contain_text("bmc-")
    inspect(page, "preview")
    apply(page, re.compile(rf"Start\s+{name}"))

    click(page, "Add colocation")
    fill(page, {"Resource": name, "Runs with": "front"})
    apply(page, f"colocation add {name} with front score=INFINITY")
    expect(page.locator("#config")).to_contain_text(f"{name} with front, score INFINITY")

    click(page, f"Edit {name}")
    fill(page, {"port": "8082"})
    apply(page, f"rota resource update {name} port=8082")
    assert parameters(name) == {"ip": ip, "port": "8082"}

    view(page, "Changes")
    row = page.locator("#changes tr", has_text=re.compile(f"{name}.*port=8082")).first
    expect(row).to_contain_text("operator1")
    click(row, "Undo …")
    apply(page, "8081")
    assert parameters(name) == {"ip": ip, "port": "8081"}


def other_forms(page):
    view(page, "Configuration")
    click(page, "Add order")
    fill(page, {"First resource": "cache-clone", "Then resource": "front"})
    apply(page, "order add start cache-clone then start front")
    click(page, "Add location")
    fill(page, {"Resource": "front", "Node": "n1", "Score": "-INFINITY"})
    apply(page, "prefers n1=-INFINITY")

    click(page, "Add rule")
    fill(page, {"Resource": "front", "Node attribute": "rack", "Value": "a b", "Score": "5"})
    apply(page, "rule score=5 rack eq 'a b'")
    click(page, "Add level")
    fill(page, {"Node": "n1", "Devices": "bmc-n1"})
    apply(page, "stonith level add 1 n1 bmc-n1")
    click(page, "Delete level 1 of n1")
    apply(page, "stonith level delete 1 target n1")

    click(page, "Attributes of n2")
    fill(page, {"New name": "note", "New value": MARKUP})
    apply(page, MARKUP)
    expect(page.locator("#config")).to_contain_text(f"note={MARKUP}")
    expect(page.locator("img")).to_have_count(0)
    inspect(page, "configuration")

    password = parameters("bmc-n1")["password"]
    rota("stonith", "disable", "bmc-n1")
    click(page, "Edit bmc-n1")
    expect(page.get_by_label("password", exact=True)).to_have_value("")
    assert password not in page.content()
    inspect(page, "fence-device")
    fill(page, {"password": "new secret"})
    apply(page, "rota stonith update bmc-n1 password=-")
    assert parameters("bmc-n1")["password"] == "new secret"
    rota("stonith", "update", "bmc-n1", f"password={password}", "meta", "target-role=")

    click(page.locator("#config"), "address")
    picture = page.get_by_role("dialog").get_by_role("img", name=re.compile("web: group member address"))
    expect(picture).to_have_accessible_name(re.compile("address: ordered after cache.*vip1: runs with web"))
    inspect(page, "dependencies")
    page.get_by_role("dialog").get_by_role("button", name="Edit address-monitor").click()
    fill(page, {"timeout": "25s"})
    apply(page, "rota resource update address op monitor id=address-monitor timeout=25s")
    assert "timeout=25s" in rota("resource", "config", "address")


def acls_are_enforced(page):
    before = rota("config")
    click(page, "Edit cluster properties")
    page.get_by_text("More options").click()
    fill(page, {"batch-limit": "7"})
    apply(page, "rota property set batch-limit=7", "ACL")
    sign_in(page, "viewer1")
    view(page, "Configuration")
    click(page, "Edit vip1")
    fill(page, {"port": "9"})
    apply(page, "port=9", "ACL")
    assert rota("config") == before


def kill_bmc(node):
    for process in Path("/proc").glob("[0-9]*"):
        try:
            words = (process / "cmdline").read_text().split("\0")
        except OSError:
            continue
        if words[0] == str(work / "bin/rota-bmc") and node in words:
            return os.kill(int(process.name), signal.SIGKILL)
    raise AssertionError(f"{node} has no BMC")


def power_cut_with_a_dead_bmc(page):
    rota("wait")
    lost = rota("status", "query", "resource", "vip1", "get-nodes").strip()
    sign_in(page, "root")
    expect(page.locator("#impact")).to_be_hidden()
    click(page.locator("#services"), "web")
    expect(page.locator(".box.good")).to_have_count(5)
    kill_bmc(lost)
    sandbox("power", lost, "off")
    expect(page.locator(".box.bad")).to_have_count(5)
    inspect(page, "unclean-dependencies")
    page.keyboard.press("Escape")

    impact = page.locator("#impact")
    expect(page.locator("#nodes")).to_contain_text("Fencing has failed")
    expect(impact.get_by_role("heading")).to_have_text("Affected: address, web, vip1, vip2, cache (1 of 3 instances)")
    expect(impact).to_contain_text(f"rota stonith confirm {lost}")
    expect(page.locator("#nodes li").first).to_contain_text(f"{lost}unclean")
    rows = page.locator("#services tr").filter(has=page.locator("td:nth-child(3)", has_text=lost))
    assert rows.count() >= 5
    expect(rows.locator("span.bad", has_text="UNCLEAN")).to_have_count(rows.count())
    expect(rows.locator(".good")).to_have_count(0)
    expect(page.locator("#services tr", has_text="front")).to_contain_text("0 of 2 active")
    inspect(page, "unclean")

    view(page, "Grid")
    column = page.locator("#grid-table tr > :nth-child(2)")
    expect(column.first).to_contain_text(lost)
    expect(column.get_by_text("UNCLEAN", exact=True)).to_have_count(rows.count())
    expect(column.locator(".good")).to_have_count(0)
    inspect(page, "unclean-grid")

    click(impact, "Confirm fencing …")
    apply(page, "can corrupt data")
    expect(impact).to_be_hidden()
    expect(page.locator("#grid-table tr", has_text="vip1").locator(".good")).to_have_text("Started")


def a_thousand_nodes(page):
    """The daemon's status is extended with remote nodes, of which two have failed."""

    def extend(route):
        status = route.fetch().json()
        for number in range(1_000):
            name, state = f"compute{number}", {700: "unclean", 900: "offline"}.get(number, "online")
            status.setdefault("remotes", []).append({"name": name, "state": state, "votes": False})
            connection = {"id": name, "agent": "ocf:pacemaker:remote", "parents": [], "role": "Started"}
            status["resources"].append(connection | {"nodes": ["n1"], "managed": True})
            status["resource_health"].append({"health": "active", "severity": "ok", "active_nodes": ["n1"]})
        route.fulfill(json=status)

    page.route("**/status.json", extend)
    columns = page.locator("#grid-table thead button")
    expect(columns).to_have_count(8)
    expect(columns.first).to_have_text("compute700")
    click(page.locator("#grid-columns"), "Next nodes")
    expect(page.locator("#grid-columns")).to_contain_text("16 of 1003 nodes")
    click(page.locator("#grid-columns"), "Previous nodes")
    inspect(page, "thousand-grid")
    view(page, "Overview")
    cards = page.locator("#nodes li")
    expect(cards).to_have_count(5)
    expect(cards.first).to_contain_text("compute700")
    inspect(page, "thousand")
    page.get_by_label("Show 998 healthy remote nodes").check()
    expect(cards).to_have_count(12)
    page.get_by_label("Filter nodes").fill("compute123")
    expect(cards).to_have_text([re.compile("compute123")])
    page.unroute_all(behavior="ignoreErrors")


def main():
    prepare_host()
    network = start_cluster().rpartition(".")[0]
    program = os.environ.get("ROTA_CHROMIUM") or shutil.which("chromium")
    quiet = ["--disable-gpu", "--disable-background-networking", "--disable-component-update"]
    with sync_playwright() as playwright:
        page = playwright.chromium.launch(executable_path=program, args=quiet).new_page(viewport=WIDE)
        page.set_default_timeout(PATIENCE_MS)
        expect.set_options(timeout=PATIENCE_MS)
        errors = []
        page.on("pageerror", lambda error: errors.append(str(error)))
        page.on("console", lambda line: errors.append(line.text) if "Security Policy" in line.text else None)
        sign_in(page, "operator1")
        create_edit_and_undo(page, "vip1", f"{network}.201")
        page.set_viewport_size(NARROW)
        create_edit_and_undo(page, "vip2", f"{network}.202")
        page.set_viewport_size(WIDE)
        other_forms(page)
        acls_are_enforced(page)
        power_cut_with_a_dead_bmc(page)
        a_thousand_nodes(page)
        assert not errors, errors


if __name__ == "__main__":
    if not os.environ.get("ROTA_TEST_UNSHARED"):
        os.environ["ROTA_TEST_UNSHARED"] = "1"
        os.execvp("unshare", ["unshare", "--mount", sys.executable, *sys.argv])
    with tempfile.TemporaryDirectory(prefix="rota", dir="/tmp") as parent:
        work = Path(parent)
        os.environ["ROTA_SANDBOX"] = str(work / "sandbox")
        try:
            main()
        finally:
            sandbox("down")
    print("The configuration can be edited in the browser.")
