"""openstack_stub.py PASSWORD POWER_FILE: Keystone and Masakari. Prints each notification and the power state."""

import json
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

ADDRESS = "10.10.0.200"
KEYSTONE_PORT, MASAKARI_PORT = 5000, 15868
ENDPOINT = {"interface": "internal", "region_id": "RegionOne", "url": f"http://{ADDRESS}:{MASAKARI_PORT}"}
TOKEN = {
    "expires_at": "2099-01-01T00:00:00Z",
    "methods": ["password"],
    "user": {"id": "user"},
    "project": {"id": "project"},
    "catalog": [{"type": "instance-ha", "endpoints": [ENDPOINT]}],
}


class Handler(BaseHTTPRequestHandler):
    def answer(self, status, body):
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("X-Subject-Token", "token")
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def do_GET(self):
        port = self.server.server_port
        name = "v3" if port == KEYSTONE_PORT else "v1"
        link = {"rel": "self", "href": f"http://{ADDRESS}:{port}/{name}/"}
        version = {"id": f"{name}.0", "status": "CURRENT", "links": [link]}
        self.answer(200, {"notifications": []} if "notifications" in self.path else {"versions": [version]})

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if "auth" in body:
            is_valid = body["auth"]["identity"]["password"]["user"]["password"] == sys.argv[1]
            self.answer(201 if is_valid else 401, {"token": TOKEN} if is_valid else {})
            return
        notification, power = body["notification"], Path(sys.argv[2]).read_text().strip()
        print(notification["hostname"], notification["payload"]["event"], f"power={power}", flush=True)
        self.answer(202, {"notification": {"notification_uuid": "1"}})

    def log_message(self, *_):
        pass


threading.Thread(target=ThreadingHTTPServer((ADDRESS, KEYSTONE_PORT), Handler).serve_forever, daemon=True).start()
ThreadingHTTPServer((ADDRESS, MASAKARI_PORT), Handler).serve_forever()
