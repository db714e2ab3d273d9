"""A user of the cloud, over TLS on the public VIP."""

import json
import ssl
import threading
import time
import urllib.request
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from typing import Any

from site_files import PASSWORDS, PUBLIC


class Api:
    def __init__(self, certificate: Path) -> None:
        https = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=certificate))
        self._opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), https)
        #: The IDs of all volumes that this client has created.
        self.acknowledged: set[str] = set()
        self._token = ""
        self._token, self._project = self._authenticate()

    def _request(self, port: int, path: str, body: object = None) -> tuple[Any, bytes]:
        data = None if body is None else json.dumps(body).encode()
        headers = {"Content-Type": "application/json"}
        if not path.endswith("/auth/tokens"):
            headers["X-Auth-Token"] = self._token
        request = urllib.request.Request(f"https://{PUBLIC}:{port}{path}", data, headers)
        with self._opener.open(request, timeout=30) as response:
            return response.headers, response.read()

    def _json(self, port: int, path: str, body: object = None) -> Any:
        return json.loads(self._request(port, path, body)[1])

    def _authenticate(self) -> tuple[str, str]:
        admin = {"name": "admin", "domain": {"id": "default"}}
        identity = {"methods": ["password"], "password": {"user": admin | {"password": PASSWORDS["ADMIN_PASSWORD"]}}}
        request = {"auth": {"identity": identity, "scope": {"project": admin}}}
        headers, body = self._request(5000, "/v3/auth/tokens", request)
        return headers["X-Subject-Token"], json.loads(body)["token"]["project"]["id"]

    def issue_token(self) -> str:
        return self._authenticate()[0]

    def create_project(self) -> str:
        return str(self._json(5000, "/v3/projects", {"project": {"name": uuid.uuid4().hex}})["project"]["id"])

    def projects(self) -> set[str]:
        return {project["id"] for project in self._json(5000, "/v3/projects")["projects"]}

    def create_volume(self, name: str) -> str:
        request = {"volume": {"size": 1, "name": name}}
        volume = str(self._json(8776, f"/v3/{self._project}/volumes", request)["volume"]["id"])
        self.acknowledged.add(volume)
        return volume

    def volumes(self, name: str | None = None) -> dict[str, str]:
        """The status of each volume, by its ID. Listing those of one name is much cheaper than listing all."""
        query = f"?name={name}" if name else ""
        volumes = self._json(8776, f"/v3/{self._project}/volumes/detail{query}")["volumes"]
        return {volume["id"]: volume["status"] for volume in volumes}

    def download_image(self) -> bytes:
        image = self._json(9292, "/v2/images")["images"][0]
        return self._request(9292, image["file"])[1]

    def identity_url(self) -> str:
        """The URL that Keystone advertises, which depends on X-Forwarded-Proto."""
        return str(self._json(5000, "/v3")["version"]["links"][0]["href"])


@dataclass
class Result:
    begun: float
    finished: float
    #: The token or volume ID; None if the request failed.
    value: str | None
    error: str = ""


class Load:
    """Sends a request at a fixed rate. Each has its own thread, so one that hangs does not lengthen the gap."""

    def __init__(self, request: Callable[[], str], interval: float) -> None:
        self.results: list[Result] = []
        self._request, self._interval = request, interval
        self._begun, self._stopped = time.monotonic(), threading.Event()
        self._threads: list[threading.Thread] = []
        self._sender = threading.Thread(target=self._send_all, daemon=True)
        self._sender.start()

    def _send_all(self) -> None:
        while not self._stopped.is_set():
            self._threads.append(threading.Thread(target=self._send, daemon=True))
            self._threads[-1].start()
            self._stopped.wait(self._interval)

    def _send(self) -> None:
        begun = time.monotonic()
        try:
            value = self._request()
        except Exception as error:
            self.results.append(Result(begun, time.monotonic(), None, str(error) or repr(error)))
        else:
            self.results.append(Result(begun, time.monotonic(), value))

    def has_succeeded_since(self, moment: float) -> bool:
        return any(result.value and result.finished > moment for result in self.results)

    def stop_sending(self) -> None:
        self._stopped.set()

    def stop(self) -> None:
        self.stop_sending()
        self._sender.join()
        for thread in self._threads:
            thread.join()

    def values(self) -> list[str]:
        return [result.value for result in self.results if result.value]

    def errors(self) -> list[str]:
        return [result.error for result in self.results if not result.value]

    def longest_gap(self) -> float:
        moments = [self._begun, *sorted(result.finished for result in self.results if result.value)]
        return max((later - earlier for earlier, later in pairwise(moments)), default=float("inf"))
