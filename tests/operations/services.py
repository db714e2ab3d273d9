"""The status, health, metrics, web UI, API and availability agree on whether a service is down, on a sandbox."""

import json
import re
import time
import unittest

from cluster import ClusterTest

AGENT_SCRIPT = """#!/bin/sh
state=$ROTA_SANDBOX_HOST/state-$OCF_RESOURCE_INSTANCE
case $1 in
meta-data) echo '<resource-agent name="plain"><version>1.0</version><parameters/><actions>'
    echo '<action name="promote" timeout="20s"/><action name="demote" timeout="20s"/></actions></resource-agent>' ;;
start | demote) echo 0 >"$state" ;;
promote) echo 8 >"$state" ;;
stop) [ ! -e "$ROTA_SANDBOX_HOST/../stuck-$OCF_RESOURCE_INSTANCE" ] && rm -f "$state" ;;
monitor) exit "$(cat "$state" || echo 7)" ;;
esac
"""
AGENT = "ocf:rota-sandbox:plain"


class Services(ClusterTest):
    def setUp(self):
        self.start()
        agent = next(self.directory.glob("*/resource.d/rota-sandbox")) / "plain"
        agent.write_text(AGENT_SCRIPT)
        agent.chmod(0o755)
        self.token = re.search(r"rota_api_\S+", self.rota("api", "token", "create", "monitor", "--read-only"))[0]

    def run_all(self, *commands):
        for command in commands:
            self.rota(*command.split())
        self.rota("wait", "120")

    def in_outage(self, resources):
        lines = self.rota("availability", *resources, "--output-format=json").splitlines()
        ongoing = {"to_ms": None, "wanted": False}.items()
        return {it["resource"] for it in map(json.loads, lines) if any(ongoing <= one.items() for one in it["outages"])}

    def assert_down(self, *expected):
        """Checks every view, and returns the status's problems."""
        status = json.loads(self.http("/status.json")[1])
        code, health = self.http("/health")
        api = json.loads(self.http("/api/v1/status", token=self.token)[1])
        metrics = self.http("/metrics")[1]
        wanted, serving = (
            set(re.findall(rf'^rota_service_{name}{{.*resource="([^"]+)".*}} 1$', metrics, re.MULTILINE))
            for name in ["wanted", "serving"]
        )
        views = {
            "status": {name for name, it in status["services"].items() if it["wanted"] and not it["serving"]},
            "health": {it["resource"] for it in json.loads(health)["unavailable"]},
            "web UI": {it["id"] for it in (status["impact"] or {"services": []})["services"]},
            "API": {it["id"] for it in api["services"] if it["wanted"] and not it["serving"]},
            "metrics": wanted - serving,
        }
        self.assertEqual(views, dict.fromkeys(views, set(expected)))
        self.assertEqual(code, 503 if expected else 200)
        self.wait_for(lambda: self.in_outage(status["services"]), lambda found: found == set(expected))
        return [it["what"] for it in status["troubles"]]

    def test_a_standby_site_is_healthy_while_another_holds_the_ticket(self):
        ticket = "compat crm_ticket --ticket T --force"
        self.run_all(
            f"{ticket} --set-attr owner --attr-value 1390153127",
            f"{ticket} --set-attr expires --attr-value {int(time.time()) + 3600}",
            *(f"node attribute {node} master-disk=5" for node in ["n1", "n2", "n3"]),
            f"resource create disk {AGENT} promotable --disabled",
            f"resource create db {AGENT} --disabled",
            f"resource create app {AGENT} --disabled",
            "constraint ticket add T Promoted disk-clone loss-policy=demote",
            "constraint order promote disk-clone then start db",
            "constraint colocation add app with db",
            "resource enable disk-clone db app",
        )
        self.assertEqual(self.assert_down(), [])
        self.rota("health")
        self.assertNotIn('"critical"', self.http("/status.json")[1])

        self.run_all(f"{ticket} --set-attr expires --attr-value {int(time.time()) + 3}")
        self.wait_for(lambda: self.http("/health")[0] == 503)
        self.rota("wait", "120")
        self.assertIn("disk has no promoted instance", self.assert_down("disk", "db", "app"))

        self.run_all(f"{ticket} --set-attr expires --attr-value {int(time.time()) + 3600}", f"{ticket} --grant")
        self.assertEqual(self.assert_down(), [])

    def test_an_enabled_service_is_down_whoever_stopped_it(self):
        self.run_all(
            f"resource create data {AGENT} op stop timeout=20s on-fail=block --group shop",
            f"resource create app {AGENT} --group shop",
            f"resource create proxy {AGENT} --group shop",
        )
        self.run_all("resource disable shop")
        self.assertEqual(self.assert_down(), [])
        self.run_all("resource enable shop")
        self.run_all("property set stop-all-resources=true")
        self.assertRegex(" ".join(self.assert_down()), "^all resources are kept stopped")
        self.run_all("property unset stop-all-resources")
        self.assertEqual(self.assert_down(), [])
        self.rota("availability", "shop", "--target", "100")

        self.run_all("resource disable data")
        problems = self.assert_down("app", "proxy")
        self.assertEqual(problems, ["app, proxy are not running: they depend on data, which is disabled"])
        self.assertEqual(self.rota("resource", "why", "proxy").count("it is disabled"), 1)
        self.run_all("resource enable data")

        (self.directory / "stuck-data").touch()
        self.attempt("exec", "n1", "resource", "move", "shop")
        self.rota("wait", "120")
        self.assert_down("data", "app", "proxy")
        self.assertRegex(json.loads(self.http("/health")[1])["summary"], "^data is unavailable")
        (self.directory / "stuck-data").unlink()


if __name__ == "__main__":
    unittest.main()
