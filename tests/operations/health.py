"""Compares each forecast of `rota health` with a real power cut."""

import json
import shutil
import unittest

from cluster import AGENT, NODES, ClusterTest


class Health(ClusterTest):
    def health(self, *options, node="n1"):
        result = self.attempt("exec", node, "health", "--output-format=json", *options)
        report = json.loads(result.stdout)
        self.assertEqual(report["status"], ["ok", "warning", "critical", "unknown"][result.returncode])
        return report

    def forecast(self, node):
        report = self.wait_for(self.health, lambda it: it.get("serving") and it["settled"])
        [loss] = [it for it in report["node_losses"] if it["node"] == node]
        if not loss["survivable"]:
            self.assertEqual(report["status"], "warning")
            print(self.attempt("exec", "n1", "health").stdout)
        status, metrics = self.http("/metrics")
        self.assertRegex(metrics, rf'rota_node_loss_survivable{{.*node="{node}".*}} {loss["survivable"]:d}\n')
        self.assertEqual((status, self.http("/health")[0]), (200, 200))
        return loss, {it["resource"]: it["reason"] for it in loss["stays_down"]}

    def cut_power(self, node, predicted, has_finished):
        self.sandbox("power", node, "off")
        self.wait_for(lambda: json.loads(self.rota("status", "--output-format=json")), has_finished)
        report = self.health()
        self.assertEqual({it["resource"] for it in report["unavailable"]}, set(predicted))
        self.assertEqual(report["status"], "critical" if predicted else "warning")
        self.assertEqual(self.http("/health")[0], 503 if predicted else 200)

    def cut_power_and_recover(self, node, predicted):
        def has_recovered(status):
            is_fenced = any(it["target"] == node and it["proven"] for it in status["fencing_history"])
            return is_fenced and self.attempt("exec", "n1", "wait", "60").returncode == 0

        self.rota("property", "set", "stonith-action=off")
        self.cut_power(node, predicted, has_recovered)

    def prefer(self, resource, node):
        self.rota("constraint", "location", resource, "prefers", f"{node}=100")
        self.rota("wait", "120")

    def test_sound_cluster_then_no_spare_vote(self):
        self.start()
        self.prefer("front", "n3")
        for node in NODES:
            self.assertRegex(self.rota("health", node=node), r"^ROTA OK - [^|\n]+ \| services=3 unavailable=0.*\n$")
        self.assertEqual(self.health("--check-devices")["status"], "ok")
        self.assertEqual(self.forecast("n3")[1], {})
        self.cut_power_and_recover("n3", [])
        self.assertEqual(self.health(node="n3")["status"], "unknown")

        loss, predicted = self.forecast("n2")
        self.assertIn("1 of 3 votes", loss["quorum_problem"])
        self.assertEqual(set(predicted), {"address", "web", "cache"})

        def has_stopped(status):
            services = [it for it in status["resources"] if it["agent"].startswith("ocf:")]
            return not status["quorum"] and not any("n1" in it["nodes"] for it in services)

        self.cut_power("n2", predicted, has_stopped)

    def test_dead_bmc(self):
        self.start()
        self.rota("stonith", "update", "bmc-n3", "op", "monitor", "interval=3s")
        self.prefer("front", "n3")
        self.kill_bmc("n3")
        self.wait_for(self.health, lambda it: "cannot be fenced" in it["summary"])
        loss, predicted = self.forecast("n3")
        self.assertIn("bmc-n3", loss["fencing_problem"])
        self.assertEqual(set(predicted), {"address", "web"})
        self.cut_power("n3", predicted, lambda status: any(it["stuck"] for it in status["fencing_now"]))
        for state in ["started", "active", "stopped"]:
            query = self.attempt("exec", "n1", "status", "query", "resource", "web", "is-state", state)
            self.assertEqual((query.returncode, query.stdout), (2, "False\n"), state)

    def test_forgotten_ban_too_little_capacity_and_missing_agent(self):
        self.start()
        shared = next(self.directory.glob("*/resource.d")).parent
        private = shutil.copytree(shared, self.directory / "ocf-n3", symlinks=True)
        shutil.copy(private / "resource.d/rota-sandbox/web", private / "resource.d/rota-sandbox/rare")
        self.configure_host("n3", f'ocf_root = "{private}"\n')
        self.rota("property", "set", "placement-strategy=utilization")
        for node, cpus in zip(NODES, [2, 2, 8], strict=True):
            self.rota("node", "utilization", node, f"cpu={cpus}")
        self.rota("resource", "create", "large", AGENT, "port=8091")
        self.rota("resource", "utilization", "large", "cpu=4")
        self.rota("resource", "create", "banned", AGENT, "port=8092")
        for node in ["n1", "n2"]:
            self.rota("resource", "ban", "banned", node)
        self.prefer("front", "n3")
        self.assertEqual(self.health("--no-forecast")["status"], "ok")
        self.rota("resource", "create", "rare", "ocf:rota-sandbox:rare", "port=8093", "--force")

        _, predicted = self.forecast("n3")
        self.assertEqual(set(predicted), {"banned", "large", "rare"})
        self.assertIn("cli-ban-banned-on-n1", predicted["banned"])
        self.assertIn("not enough capacity", predicted["large"])
        self.assertRegex(predicted["rare"], "(?i)not installed")
        self.assertTrue(self.forecast("n2")[0]["survivable"])
        self.cut_power_and_recover("n3", predicted)

    def test_witness_remote_node_and_maintenance_mode(self):
        self.start("--hosts", "2+1", "--remotes", "1")
        self.rota("resource", "create", "pinned", AGENT, "port=8091")
        self.prefer("front", "r1")
        self.assertEqual([it["survivable"] for it in self.health()["node_losses"]], [True] * 4)
        self.rota("property", "set", "maintenance-mode=true")
        self.assertIn("maintenance mode", self.forecast("r1")[0]["fencing_problem"])
        self.rota("property", "set", "maintenance-mode=false")
        self.rota("constraint", "location", "pinned", "avoids", "n1", "n2")
        self.rota("wait", "120")
        _, predicted = self.forecast("r1")
        self.assertEqual(set(predicted), {"pinned"})
        self.cut_power_and_recover("r1", predicted)


if __name__ == "__main__":
    unittest.main()
