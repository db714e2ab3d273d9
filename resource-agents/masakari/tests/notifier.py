"""Tests the notifier against a stub API on the loopback interface."""

import http.server
import json
import ssl
import subprocess
import tempfile
import threading
import types
import unittest
from importlib.machinery import SourceFileLoader
from pathlib import Path
from unittest import mock

notifier = types.ModuleType("notifier")
SourceFileLoader("notifier", str(Path(__file__).parents[1] / "rota-masakari-notifier")).exec_module(notifier)
STORED = b'{"notification": {"notification_uuid": "1"}}'


class Api(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.do_GET()

    def do_GET(self) -> None:
        status, body = self.server.answer
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Notifier(unittest.TestCase):
    def setUp(self) -> None:
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cert, self.key, self.config = (directory / name for name in ("cert", "key", "config"))
        request = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=api -addext subjectAltName=IP:127.0.0.1"
        subprocess.run([*request.split(), "-keyout", self.key, "-out", self.cert], check=True, capture_output=True)
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(self.cert, self.key)
        self.server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Api))
        self.server.socket = self.tls.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever).start()
        self.addCleanup(self.server.shutdown)
        self.enterContext(mock.patch.dict("os.environ", clear=True))
        self.enterContext(mock.patch.object(notifier, "unreported", return_value={"r1": "a.1"}))
        self.trusted = f"cafile = {self.cert}\n"
        self.retry_at = {}

    def is_recorded(self, options: str, status: int = 202, body: bytes = STORED) -> bool:
        """Whether one attempt is recorded as delivered. Otherwise a retry must be due."""
        self.server.answer = status, body
        endpoint = f"https://127.0.0.1:{self.server.server_port}/v1"
        self.config.write_text(f"[api]\nauth_type = none\nendpoint = {endpoint}\n{options}")
        with mock.patch.object(notifier, "rota") as rota:
            delay = notifier.deliver(notifier.connect(self.config), self.retry_at)
        assert rota.called == (delay == 0)
        return rota.called

    def test_only_a_stored_or_declined_notification_is_recorded(self) -> None:
        for answer in [(300, b"{}"), (200, STORED), (202, b""), (202, b"[]"), (202, b"{}"), (503, b"")]:
            assert not self.is_recorded(self.trusted, *answer), answer
        assert self.is_recorded(self.trusted)
        assert self.is_recorded(self.trusted, 409, b"{}")

    def test_a_rejected_notification_is_retried_after_a_delay(self) -> None:
        assert not self.is_recorded(self.trusted, 400, b"{}")
        assert not self.is_recorded(self.trusted)
        self.retry_at["r1", "a.1"] -= notifier.REJECTED_RETRY_SECONDS
        assert self.is_recorded(self.trusted)

    def test_only_insecure_disables_verification(self) -> None:
        for options in ["", "cafile =", 'cafile = ""', "insecure =", "insecure = false"]:
            assert not self.is_recorded(options), options
        assert self.is_recorded("insecure = true")

    def test_the_client_certificate_is_presented(self) -> None:
        self.tls.verify_mode = ssl.CERT_REQUIRED
        self.tls.load_verify_locations(self.cert)
        assert not self.is_recorded(self.trusted)
        assert self.is_recorded(f"{self.trusted}certfile = {self.cert}\nkeyfile = {self.key}")

    def test_the_access_check_publishes_its_result(self) -> None:
        url = f"https://127.0.0.1:{self.server.server_port}"
        direct = f"auth_type = none\nendpoint = {url}/v1"
        login = f"auth_type = v3password\nauth_url = {url}/v3\nuser_id = u\npassword = wrong"
        cases = [(direct, 200, "--delete"), (direct, 403, "HTTP 403"), (login, 401, "Unauthorized")]
        for options, status, published in cases:
            self.server.answer = status, b"{}"
            self.config.write_text(f"[api]\n{self.trusted}{options}")
            with mock.patch.object(notifier, "rota") as rota:
                notifier.check_access(notifier.connect(self.config))
            assert rota.call_args.args[-1] == published


class Selection(unittest.TestCase):
    def test_an_earlier_fencing_is_not_reported_while_the_host_is_down_and_unfenced(self) -> None:
        states = ["online", "unclean", "offline", "standby"]
        remotes = [{"name": state, "state": state, "kind": "remote"} for state in states]
        status = {"quorum": True, "remotes": remotes, "unreported_fencings": dict.fromkeys(states, "a.1")}
        with mock.patch.object(notifier, "rota", side_effect=[json.dumps(status), ""]):
            assert notifier.unreported() == {"online": "a.1"}


if __name__ == "__main__":
    unittest.main(buffer=True)
