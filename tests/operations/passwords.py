"""Passwords in every place that takes one, and references to secrets, on a sandbox."""

import json
import os
import re
import tarfile
import unittest
from unittest import mock

from cluster import NODES, ClusterTest

MARK = "Marked"
# Quotes all its parameters whenever it fails, alone and within their values.
AGENT_SCRIPT = """#!/bin/sh
state=$ROTA_SANDBOX_HOST/state-$OCF_RESOURCE_INSTANCE
case $1 in
meta-data) echo '<resource-agent name="talker"><version>1.0</version><parameters>'
    printf '<parameter name="%s"><content type="string"/></parameter>' password url erlang_cookie options key
    echo '</parameters><actions><action name="monitor" interval="1s" timeout="20s"/></actions></resource-agent>' ;;
start) echo "$OCF_RESKEY_key" >"$state"
    [ -e "$ROTA_SANDBOX_HOST/../broken" ] || exit 0
    env | grep Marked | tee /dev/stderr
    echo "ocf-exit-reason:no login with" $(env | grep -o 'Marked[A-Za-z]*') "$OCF_RESKEY_url" >&2
    exit 1 ;;
validate-all) case $OCF_RESKEY_url$OCF_RESKEY_key in *typo* | *secret-file:*)
    echo "ocf-exit-reason:cannot use" $(env | grep -o 'Marked[A-Za-z]*') "$OCF_RESKEY_url" >&2
    exit 6 ;;
    esac ;;
stop) rm -f "$state" ;;
monitor) [ -e "$state" ] || exit 7 ;;
esac
"""
ALERT_SCRIPT = """#!/bin/sh
echo "could not notify $CRM_alert_recipient with $smtp_password and $key" >&2
exit 1
"""


class Passwords(ClusterTest):
    def setUp(self):
        self.start()
        self.write(next(self.directory.glob("*/resource.d/rota-sandbox")) / "talker", AGENT_SCRIPT, 0o755)

    def write(self, path, text, mode=0o600):
        path.write_text(text)
        path.chmod(mode)
        return path

    def as_user(self, user, *arguments):
        with mock.patch.dict(os.environ, CIB_user=user):
            return self.attempt("exec", "n1", *arguments)

    def configure_every_place(self):
        self.directory.parent.chmod(0o755)
        alert = self.write(self.directory.parent / "alert", ALERT_SCRIPT, 0o755)
        secret = self.write(self.directory.parent / "secret", "MarkedFile\n")
        for command in [
            "resource create db ocf:rota-sandbox:talker password=MarkedPlain url=mysql://app:MarkedUrl@db/app"
            f" erlang_cookie=MarkedCookie options=user=u,password=MarkedList key=secret-file:{secret} --disabled",
            "resource op add db start timeout=30s password=MarkedOperation --force",
            "resource meta db api_token=MarkedMeta --force",
            "resource defaults update admin_password=MarkedDefault --force",
            "property set site-password=MarkedProperty --force",
            "node attribute n1 bmc_password=MarkedNode",
            "compat attrd_updater -n replica_password -U MarkedTransient",
            "compat crm_resource -r db -p password -v MarkedTool",
            "stonith create spare fence_rota_ipmi ip=127.0.0.1 username=u password=MarkedFence pcmk_host_list=n1"
            " --disabled --force",
            f"alert create id=mail path={alert} options smtp_password=MarkedAlert key=secret-file:{secret}",
            "alert recipient add mail value=https://example.org/notify/MarkedPath",
            "alert recipient add mail value=https://hooks.example.org/MarkedHook",
            "resource enable db --wait",
            "resource update db url=mysql://app:MarkedNewUrl@db/app erlang_cookie=MarkedNewCookie --wait",
        ]:
            self.rota(*command.split())
        self.refusals = self.refuse_a_typo()
        (self.directory / "broken").touch()
        self.attempt("exec", "n1", "resource", "restart", "db")
        self.rota("wait", "120")
        self.wait_for(lambda: "could not notify https://example.org/" in self.sandbox("log") + self.logs())

    def fail_a_rolling_maintenance(self):
        command = "false --password=MarkedRolling"
        failed = self.attempt("exec", "n1", "cluster", "rolling", "start", "n2", "--force", "--command", command)
        self.assertIn("the command failed on n2", failed.stderr)
        self.rota("cluster", "rolling", "abort")
        self.rota("node", "unstandby", "n2")

    def refuse_a_typo(self):
        """The refusals by the agent on the resource's node, on the command's host and through the API."""
        url = "mysql://app:MarkedTypo@typo/app"
        update = ["exec", "n1", "resource", "update", "db", f"url={url}"]
        found = {"cluster": self.attempt(*update).stderr, "local": self.attempt(*update, "--agent-validation").stderr}
        token = re.search(r"rota_api_\S+", self.rota("api", "token", "create", "pipeline"))[0]
        change = {"operation": "resource update", "names": ["db"], "values": {"url": url}}
        found["API"] = self.http("/api/v1/changes", token=token, body=json.dumps(change))[1]
        for text in found.values():
            self.assertRegex(text, r"cannot use [* ]+mysql://app:\*+@typo")
        return found

    def logs(self):
        return "".join(path.read_text() for path in self.directory.rglob("*.log"))

    def test_no_password_is_in_a_log_report_reply_or_page(self):
        self.fail_a_rolling_maintenance()
        self.configure_every_place()
        self.assertIn("no login with ********", self.rota("status"))
        self.assertIn("MarkedTool", self.rota("cluster", "cib"))
        self.rota("acl", "role", "create", "reader", "read", "xpath", "/cib")
        self.rota("acl", "user", "create", "viewer", "reader")
        self.rota("acl", "enable")
        token = re.search(r"rota_api_\S+", self.rota("api", "token", "create", "monitor", "--read-only"))[0]

        found = {"logs": self.logs()} | self.refusals
        commands = ["status --full", "config", "config --output-format=json", "resource why db", "availability"]
        commands += ["history --limit=9999", "history --limit=9999 --output-format=json", "resource config db"]
        changes = self.rota("history", "--changes", "--limit=9999").splitlines()
        commands += [f"history show {line.split()[0]}" for line in changes]
        found |= {command: self.rota(*command.split()) for command in commands}
        for command in ["cluster cib", "config --show-secrets", "compat cibadmin -Q", "history --output-format=json"]:
            result = self.as_user("viewer", *command.split())
            self.assertIn("erlang_cookie", result.stdout, result.stderr)
            found[f"viewer: {command}"] = result.stdout
        found["viewer: crm_mon"] = self.as_user("viewer", "compat", "crm_mon", "-1", "-A").stdout
        as_viewer = self.as_user("viewer", "history", "--changes", "--limit=9999").stdout
        self.assertEqual(len(as_viewer.splitlines()), len(changes))
        for node in NODES:
            for path in ["/health", "/status.json", "/events.json", "/forecast.json", "/metrics"]:
                found[f"{node}{path}"] = self.http(path, node)[1]
            for path in ["status", "health", "configuration", "events?limit=1000"]:
                status, found[f"{node}/api/{path}"] = self.http(f"/api/v1/{path}", node, token)
                self.assertEqual(status, 200)
        self.rota("cluster", "report", str(self.directory.parent / "report"))
        with tarfile.open(self.directory.parent / "report.tar.gz") as report:
            files = {it.name: report.extractfile(it).read().decode() for it in report if it.isfile()}
        self.assertIn("no login with", json.loads(files["./status.json"])["failures"][0]["reason"])
        debug = self.attempt("exec", "n1", "resource", "debug-start", "db", "--force")
        found["debug-start"] = debug.stdout + debug.stderr
        self.assertIn("no login with ********", debug.stdout)

        leaks = {place: re.findall(f".{{0,40}}{MARK}\\w*", text)[:3] for place, text in (found | files).items()}
        self.assertEqual({place: it for place, it in leaks.items() if it}, {})

    def test_resources_and_fence_devices_read_their_secrets_from_files(self):
        secret = self.directory.parent / "secret"
        self.rota("resource", "create", "db", "ocf:rota-sandbox:talker", f"key=secret-file:{secret}", "--force")
        self.rota("wait", "120")
        self.assertIn(f"could not read the secret of key from {secret}", self.rota("status"))
        self.write(secret, "MarkedFile\n")
        self.rota("resource", "cleanup", "db")
        received = self.wait_for(lambda: [it.read_text() for it in self.directory.glob("*/state-db")])
        self.assertEqual(received, ["MarkedFile\n"])

        absent = self.attempt("exec", "n1", "resource", "update", "db", f"key=secret-file:{secret}.absent")
        self.assertIn(f"could not read the secret of key from {secret}.absent", absent.stderr)
        other = self.write(self.directory.parent / "other", "MarkedOther\n")
        self.rota("resource", "update", "db", f"key=secret-file:{other}", "--agent-validation", "--wait")
        self.assertEqual([it.read_text() for it in self.directory.glob("*/state-db")], ["MarkedOther\n"])

        account = (self.directory / "bmc-accounts").read_text()
        password = self.write(self.directory.parent / "bmc", account.split(":")[1])
        self.rota("stonith", "update", "bmc-n3", f"password=secret-file:{password}", "--wait")
        self.assertIn(f"secret-file:{password}", self.rota("stonith", "config"))
        password.chmod(0o644)
        self.assertIn("mode 0600", self.attempt("exec", "n1", "stonith", "check").stdout)
        password.chmod(0o600)
        self.rota("stonith", "fence", "n3")

        self.rota("acl", "role", "create", "owner", "read", "xpath", "/cib", "write", "id", "db")
        self.rota("acl", "user", "create", "carol", "owner")
        self.rota("acl", "enable")
        refused = self.as_user("carol", "resource", "update", "db", f"url=secret-file:{password}", "--force")
        self.assertIn("a new reference to a secret requires", refused.stderr)
        self.assertEqual(self.as_user("carol", "resource", "disable", "db").returncode, 0)


if __name__ == "__main__":
    unittest.main()
