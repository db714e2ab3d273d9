"""The HTTP API on a sandbox. Needs root: its users and addresses exist only in private namespaces."""

import http.client
import json
import os
import shutil
import ssl
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster import AGENT, NODES, ClusterTest

GROUP = 64_900
USERS = {"editor": 64_901, "viewer": 64_902, "roleless": 64_903}
READS = ["status", "health", "events", "configuration"]
DISABLE = {"operation": "resource disable", "names": ["web"]}


class Api(ClusterTest):
    @classmethod
    def setUpClass(cls):
        """Adds the users, and copies the programs to where they can run them."""
        work = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="rota", dir="/tmp")))
        work.chmod(0o755)
        for name in ["rota", "rotad", "rota-keeper", "rota-bmc"]:
            shutil.copy(cls.programs / name, work)
        cls.programs = work
        accounts = "".join(f"{name}:x:{uid}:{GROUP}::/:/bin/false\n" for name, uid in USERS.items())
        (work / "passwd").write_text(f"root:x:0:0::/:/bin/sh\noutsider:x:64999:64999::/:/bin/false\n{accounts}")
        (work / "group").write_text(f"root:x:0:\nhaclient:x:{GROUP}:\n")
        for name in ["group", "passwd"]:
            subprocess.run(["mount", "--bind", work / name, f"/etc/{name}"], check=True)
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)

    def setUp(self):
        self.start()
        for directory in [self.directory.parent, self.directory, *(self.directory / node for node in NODES)]:
            directory.chmod(0o755)
        self.rota("acl", "role", "create", "reader", "read", "xpath", "/cib")
        self.rota("acl", "role", "create", "writer", "write", "xpath", "//resources")
        self.rota("acl", "user", "create", "editor", "reader", "writer")
        self.rota("acl", "user", "create", "viewer", "reader")
        self.rota("acl", "enable")

    def token(self, name, *options):
        return self.rota("api", "token", "create", name, *options).strip()

    def call(self, token, path, body=None, node="n1", expect=200):
        status, text = self.http(f"/api/v1/{path}", node, token, body and json.dumps(body))
        self.assertEqual(status, expect, f"{path} on {node}: {text}")
        return json.loads(text)

    def assert_unauthorized(self, token):
        for node in NODES:
            self.wait_for(lambda node=node: self.http("/api/v1/status", node, token)[0] == 401)
            for path, body in [*((it, None) for it in READS), ("previews", DISABLE), ("changes", DISABLE)]:
                self.call(token, path, body, node, 401)

    def test_tokens_and_permissions(self):
        before = self.rota("config")
        for token in [None, "rota_api_" + "A" * 43, self.token("brief", "--valid", "2s")]:
            self.assert_unauthorized(token)

        read_only, viewer = self.token("ro", "--read-only"), self.token("view", "--user", "viewer", "--valid", "90d")
        roleless = self.token("none", "--user", "roleless")
        password = (self.directory / "bmc-accounts").read_text().split(":")[1]
        for path in READS:
            self.assertNotIn(password, str([self.call(read_only, path), self.call(viewer, path)]))
            self.call(roleless, path, expect=403)
        for token in [read_only, viewer]:
            for change in [DISABLE, {"operation": "stonith fence", "names": ["n2"]}]:
                self.assertEqual(self.call(token, "changes", change, expect=403)["code"], "forbidden")
        form = {"edit": "property set", "values": [["batch-limit", "7"]]}
        for path, body in [("/command", {"command": "node standby", "names": ["n1"]}), ("/edit", form)]:
            self.assertEqual(self.http(path, token=read_only, body=json.dumps(body))[0], 403)
        self.assertIn("it is disabled", self.call(viewer, "previews", DISABLE)["output"])
        self.assertEqual(self.rota("config"), before)

        for arguments in [["ro"], ["a b"], ["x", "--user=outsider"], ["x", "--user="], ["x", "--valid=400d"]]:
            self.assertNotEqual(self.attempt("exec", "n1", "api", "token", "create", *arguments).returncode, 0)
        self.rota("acl", "disable")
        escalation = subprocess.run(
            [self.programs / "rota", "api", "token", "create", "x", "--user=root"],
            env={"ROTA_SOCKET": str(self.directory / "n1/run/rota.sock"), "CIB_user": "editor"},
            capture_output=True,
        )
        self.assertIn(b"only root", escalation.stderr)
        self.rota("acl", "enable")
        listed = json.loads(self.rota("api", "token", "list", "--output-format=json"))
        self.assertEqual([it["name"] for it in listed], ["none", "ro", "view"])
        self.check_changes_and_revocation()
        self.check_limits(read_only, viewer)

    def check_changes_and_revocation(self):
        token = self.token("deploy", "--user", "editor")
        passphrase, backup = self.directory / "passphrase", self.directory / "backup"
        passphrase.write_text("a long enough passphrase\n")
        self.rota("config", "backup", str(backup), "--passphrase-file", str(passphrase))
        [last] = self.call(token, "events?limit=1")["events"]
        create = {"operation": "resource create", "names": ["extra", AGENT], "values": {"port": "8091"}}
        self.call(token, "changes", create, "n2")
        self.call(token, "changes", create, "n2", 409)
        self.call(token, "changes", DISABLE | {"names": ["absent"]}, expect=404)
        self.call(token, "changes", {"operation": "node standby", "names": ["n1"]}, expect=403)
        self.rota("wait", "120")
        events = self.call(token, f"events?after={last['number']}")["events"]
        self.assertNotIn(last, events)
        [change] = [it for it in events if it["kind"] == "configuration"]
        self.assertRegex(change["message"], "^editor .* extra added")
        self.assertIn(("extra", "active"), [(it["id"], it["health"]) for it in self.call(token, "status")["resources"]])

        self.rota("api", "token", "revoke", "deploy")
        self.rota("history", "undo", change["number"], "--yes")
        self.rota("config", "restore", str(backup), "--passphrase-file", str(passphrase))
        self.assert_unauthorized(token)
        uses = "API token deploy.* create extra .*: succeeded\n.*API token deploy.* standby n1': failed.*"
        trail = f"root created .* editor.*\n.*{uses}\n.*root revoked"
        self.assertRegex(self.rota("history", "deploy", "--changes"), trail)
        self.assertNotIn(token, self.rota("history") + self.rota("cluster", "cib") + self.sandbox("log"))

    def check_limits(self, token, other):
        self.assertEqual(self.http("/api/v1/changes", token=token, body=" " * 33_000)[0], 413)
        with ThreadPoolExecutor(16) as pool:
            paths = ["/api/v1/events?limit=1"] * 300
            self.wait_for(lambda: 429 in list(pool.map(lambda it: self.http(it, token=token)[0], paths)))
        self.call(other, "status")

    def test_tls_failover_and_quorum_loss(self):
        token = self.token("admin")
        self.configure_host("n3", 'metrics = "0.0.0.0:9700"\nweb = "127.0.0.1:9701"\n')
        trust = ssl.create_default_context(cafile=self.directory / "n3/web.pem")
        plain = http.client.HTTPConnection("127.0.0.1", 9700)
        for connection, status in [(plain, 403), (http.client.HTTPSConnection("127.0.0.1", 9701, context=trust), 200)]:
            self.addCleanup(connection.close)
            connection.request("GET", "/api/v1/status", headers={"Authorization": f"Bearer {token}"})
            self.assertEqual(connection.getresponse().status, status)

        self.rota("property", "set", "stonith-action=off")
        self.sandbox("power", "n1", "off")
        self.wait_for(lambda: self.call(token, "status", node="n2")["nodes"][0]["state"] == "offline")
        self.call(token, "changes", DISABLE, "n2")
        self.sandbox("power", "n3", "off")
        self.wait_for(lambda: not self.call(token, "status", node="n2")["quorum"])
        self.assertEqual(self.call(token, "changes", DISABLE, "n2", 503)["code"], "no-quorum")

        self.sandbox("power", "n2", "off")
        recover = [self.programs / "rotad", "recover", "--config", self.directory / "n2", "--force"]
        subprocess.run([*recover, "--yes"], check=True, stdout=subprocess.DEVNULL)
        self.sandbox("power", "n2", "on")
        self.wait_for(lambda: self.attempt("exec", "n2", "wait", "60").returncode == 0)
        self.call(token, "status", node="n2", expect=401)

    def test_schemathesis(self):
        token = self.token("fuzz", "--user", "editor")
        command = [Path(sys.executable).with_name("schemathesis"), "run"]
        command += [f"http://{self.address()}/api/v1/openapi.json", "--header", f"Authorization: Bearer {token}"]
        # The schema cannot say which names exist, so a well-formed request may be refused.
        command += ["--checks=all", "--exclude-checks=positive_data_acceptance", "--max-examples=100"]
        command += ["--seed=1", "--rate-limit=15/s", "--request-timeout=120", "--suppress-health-check=too_slow"]
        subprocess.run(command, check=True, cwd=self.directory.parent)


if __name__ == "__main__":
    if not os.environ.get("ROTA_TEST_UNSHARED"):
        os.environ["ROTA_TEST_UNSHARED"] = "1"
        os.execvp("unshare", ["unshare", "--mount", "--net", sys.executable, "-B", *sys.argv])
    unittest.main()
