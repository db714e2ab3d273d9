"""The audit trail, past availability and the text of incidents, on a sandbox."""

import json
import os
import pwd
import re
import socket
import time
import unittest
from unittest import mock

from cluster import AGENT, ClusterTest

USER = pwd.getpwuid(os.getuid()).pw_name
STOP_FAILS = """#!/bin/sh
[ "$1" = stop ] && rm "$ROTA_SANDBOX_HOST/fail-stop" && exit 1
exec "${0%/*}/web" "$@"
"""


class Records(ClusterTest):
    def setUp(self):
        self.start()

    def history(self, *words):
        return self.wait_for(lambda: self.rota("history", *words))

    def test_actions_are_found_by_user_and_object_on_another_node(self):
        for command, words in [
            (f"resource create logship {AGENT} port=8091 --group front", "member logship added"),
            ("constraint location add pin logship n3 5", "pin logship n3"),
            ("constraint delete pin", "removed logship n3"),
            ("resource refresh cache", "refreshed cache"),
            ("cluster token", "join token"),
            ("cluster keys rotate", "keys"),
            ("cluster timing 6s", "timing"),
            ("compat crm_attribute --node n3 --name rack --update 7", "n3 rack"),
            ("compat crm_standby --node n3 --lifetime reboot -v off", "n3 standby"),
            ("compat crm_ticket --ticket east --grant --force", "granted east"),
            ("stonith fence n3", "requested fencing n3"),
            ("cluster stop --force", "shutdown n2"),
        ]:
            with self.subTest(command):
                self.rota(*command.split(), node="n2")
                self.assertIn(USER, self.history(USER, *words.split(), "--changes"))
                self.wait_for(lambda: "n3               online" in self.rota("status"))
        password = (self.directory / "bmc-accounts").read_text().split(":")[1]
        self.assertEqual(self.rota("history", password), "")

    def test_a_command_precedes_its_effects_and_has_its_sender_and_result(self):
        def commands(*words):
            lines = self.rota("history", *words, "--output-format=json", node="n3").splitlines()
            return [it["command"] for it in map(json.loads, lines) if "command" in it]

        def result(*words):
            return self.wait_for(lambda: commands(*words), lambda found: found and found[-1]["result"])[-1]

        self.rota("resource", "move", "front", node="n2")
        self.assertEqual(result("move")["result"]["exit_code"], 0)
        lines = self.rota("history", "--limit=1000", node="n3").splitlines()
        order = [f"{USER} (on n2) ran 'rota resource move front': succeeded", "temporarily", "stop of web"]
        positions = [max(at for at, line in enumerate(lines) if text in line) for text in order]
        self.assertEqual(positions, sorted(positions), lines)

        self.assertNotEqual(self.attempt("exec", "n1", "api", "token", "revoke", "nothing").returncode, 0)
        self.assertIn("nothing", result("revoke")["result"]["error"])

        token = re.search(r"rota_api_\S+", self.rota("api", "token", "create", "pipeline"))[0]
        change = {"operation": "resource meta", "names": ["web"], "values": {"priority": "7"}}
        self.assertEqual(self.http("/api/v1/changes", token=token, body=json.dumps(change))[0], 200)
        sent = result("priority=7")
        self.assertRegex(self.rota("history", "--changes", node="n3"), "API token pipeline.*\n.*priority=7\n$")
        self.assertEqual((sent["user"], sent["token"], sent["client"]), (USER, "pipeline", self.client_address()))

        with mock.patch.dict(os.environ, ROTA_API_TOKEN_NAME="pipeline"):
            self.rota("resource", "meta", "web", "priority=8")
        self.assertIsNone(result("priority=8")["token"])

        self.rota("cluster", "cib", str(self.directory / "cib.xml"))
        self.rota("cluster", "cib-push", str(self.directory / "cib.xml"), "--dry-run")
        self.rota("resource", "disable", "web", "--dry-run")
        self.rota("compat", "attrd_updater", "-n", "load", "-U", "1")
        self.rota("compat", "crm_resource", "-r", "web", "--refresh")
        result("crm_resource")
        latest = [it["line"] for it in commands()][-2:]
        self.assertEqual(latest, ["rota resource meta web priority=8", "crm_resource -r web --refresh"])

    def client_address(self):
        host, port = self.address().rsplit(":", 1)
        with socket.create_connection((host, int(port))) as connection:
            return connection.getsockname()[0]

    def test_past_availability_does_not_depend_on_the_current_members(self):
        def reports():
            self.rota("wait", "120")
            time.sleep(1)  # A report ends at the last full second.
            return map(json.loads, self.rota("availability", "front", "shop", "--output-format=json").splitlines())

        self.rota("tag", "create", "shop", "front")
        self.sandbox("fail", "web")
        self.history("web", "unavailable")
        before = list(reports())
        self.assertTrue(all(it["down_ms"] > 0 for it in before), before)
        for command in [
            f"resource create logship {AGENT} port=8091 --group front",
            "resource delete web",
            "tag update shop add cache-clone remove front",
        ]:
            self.rota(*command.split())
            for old, new in zip(before, reports(), strict=True):
                past = [it for it in new["outages"] if it["from_ms"] < old["until_ms"]]
                self.assertEqual((new["since_ms"], past), (old["since_ms"], old["outages"]), command)
                self.assertGreaterEqual(new["availability"], old["availability"])

    def test_incidents_name_their_cause(self):
        preview = self.rota("node", "standby", "n2", "--dry-run")
        self.assertIn("n2 is in standby", preview)
        self.assertNotIn("node availability", preview)

        agent = next(self.directory.glob("*/resource.d/rota-sandbox")) / "stubborn"
        agent.write_text(STOP_FAILS)
        agent.chmod(0o755)
        self.rota("resource", "create", "app", "ocf:rota-sandbox:stubborn", "port=8091")
        self.rota("constraint", "location", "app", "prefers", "n3=100")
        self.rota("constraint", "location", "front", "prefers", "n1=100")
        self.rota("wait", "120")
        (self.directory / "n3/fail-stop").touch()
        self.rota("resource", "ban", "app", "n3")
        self.history("fencing", "n3", "fenced")
        for summary in self.history("transition", "fence").splitlines():
            self.assertIn(": fence n3", summary)
        self.wait_for(lambda: "n3               online" in self.rota("status"))
        self.rota("wait", "120")
        self.assertRegex(self.history("app", "available"), r"app is available: start of app on n\d succeeded\n$")

        for node in ["n2", "n3"]:
            self.sandbox("power", node, "off")
        self.wait_for(lambda: not self.rota("status", "query", "resource", "web", "get-nodes"))
        self.sandbox("power", "n2", "on")
        self.wait_for(lambda: self.rota("availability", "front"), lambda text: "n1 lost quorum" in text)


if __name__ == "__main__":
    unittest.main()
