"""The packages of each OpenStack release, and the options and programs that they define. No package's code is run."""

import configparser
import fnmatch
import io
import os
import re
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

CACHE = Path(os.environ.get("ROTA_RELEASE_CACHE", Path(__file__).resolve().parents[2] / "target/openstack-releases"))

#: Each project's major version in Zed. It grows by one with each release.
PROJECTS = {
    "cinder": 21,
    "glance": 25,
    "keystone": 22,
    "manila": 15,
    "masakari": 14,
    "masakari-monitors": 14,
    "neutron": 21,
    "nova": 26,
    "openstack-heat": 19,
    "openstack-placement": 8,
}
LIBRARIES = "keystonemiddleware", "oslo.cache", "oslo.concurrency", "oslo.db", "oslo.messaging", "oslo.middleware"
#: The versions of LIBRARIES in each release's upper-constraints.txt, oldest release first.
RELEASES = {
    "2022.2": "10.1.1 3.2.0 5.0.1 12.1.2 14.0.3 5.0.0",
    "2023.1": "10.2.0 3.3.1 5.1.1 12.3.3 14.2.5 5.1.1",
    "2023.2": "10.4.1 3.5.0 5.2.0 14.1.1 14.4.2 5.2.0",
    "2024.1": "10.6.0 3.7.0 6.0.0 15.0.0 14.7.2 6.1.0",
    "2024.2": "10.7.2 3.8.0 6.1.0 16.0.0 14.9.3 6.2.0",
    "2025.1": "10.9.1 3.10.2 7.1.0 17.2.1 16.1.2 6.3.1",
    "2025.2": "10.12.1 3.12.0 7.2.0 17.4.0 17.1.0 6.6.0",
    "2026.1": "12.0.0 4.1.1 7.4.1 18.0.0 17.3.0 8.0.0",
    "2026.2": "13.0.0 4.3.0 7.6.1 18.1.0 18.2.0 8.2.0",
}
DEBIAN_SUITES = {"2022.2": "bookworm", "2025.1": "trixie"}
#: The Debian packages of the units that have no package of their own name.
UNIT_PACKAGES = {"nova-api-metadata": "nova-api", "nova-novncproxy": "nova-consoleproxy"}
#: The beginning of an option's definition, such as cfg.StrOpt('host'.
DEFINITION = re.compile(r"""\.(?!Deprecated)(\w*Opt)\(\s*(?:name=)?["']([\w-]+)["']""")


class Packages:
    """The options and programs of one release."""

    def __init__(self) -> None:
        #: The class of each option, by its module and name.
        self.options: dict[str, dict[str, str]] = {}
        self.programs: set[str] = set()

    def add_file(self, path: str, content: bytes) -> None:
        if path.endswith(".py") and "/tests/" not in path and b"Opt(" in content:
            found = DEFINITION.findall(content.decode())
            self.options[path] = {name.replace("-", "_"): kind for kind, name in found}
        elif path.endswith("-info/entry_points.txt"):
            entry_points = configparser.ConfigParser(delimiters="=", strict=False, interpolation=None)
            entry_points.read_string(content.decode())
            self.programs.update(entry_points["console_scripts"] if "console_scripts" in entry_points else ())

    def option(self, modules: str, name: str) -> str | None:
        """The class, such as BoolOpt, of an option in the modules that match a pattern. Former names do not count."""
        kinds = (self.options[path].get(name) for path in fnmatch.filter(self.options, modules))
        return next(filter(None, kinds), None)


def from_pypi(release: str) -> Packages:
    """The first version of each project in the release."""
    age = list(RELEASES).index(release)
    versions = {name: f"{major + age}.0.0" for name, major in PROJECTS.items()}
    versions |= zip(LIBRARIES, RELEASES[release].split(), strict=True)
    directory, packages = CACHE / release, Packages()
    wanted = [f"{name}=={version}" for name, version in versions.items()]
    done = directory / "downloaded"
    if not done.exists() or done.read_text().split() != wanted:
        for old in directory.glob("*.whl"):
            old.unlink()
        options = "--quiet --disable-pip-version-check --no-deps --only-binary=:all: --ignore-requires-python".split()
        subprocess.run([sys.executable, "-m", "pip", "download", *options, "--dest", directory, *wanted], check=True)
        done.write_text("\n".join(wanted))
    for path in directory.glob("*.whl"):
        with zipfile.ZipFile(path) as wheel:
            for name in wheel.namelist():
                if name.endswith((".py", ".txt")) and "/tests/" not in name:
                    packages.add_file(name, wheel.read(name))
    return packages


class Debian:
    """A suite on this machine's Debian mirror."""

    def __init__(self, suite: str) -> None:
        self.suite, self.directory = suite, CACHE.absolute() / suite
        self._is_updated = False

    def apt_get(self, *arguments: str) -> None:
        options = {
            "Dir::Etc::sourcelist": self.directory / "sources.list",
            "Dir::Etc::sourceparts": "/dev/null",
            "Dir::State::lists": self.directory / "lists",
            "Dir::State::status": "/dev/null",
            "Dir::Cache": self.directory,
            "Acquire::Languages": "none",
            "APT::Sandbox::User": "root",
        }
        settings = [f"-o{name}={value}" for name, value in options.items()]
        subprocess.run(["apt-get", "-qq", *settings, *arguments], cwd=self.directory, check=True)

    def update(self) -> None:
        query = ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian", "Label: Debian"]
        mirror = subprocess.check_output(query, text=True).split()[0]
        (self.directory / "lists/partial").mkdir(parents=True, exist_ok=True)
        keys = "/usr/share/keyrings/debian-archive-keyring.gpg"
        (self.directory / "sources.list").write_text(f"deb [signed-by={keys}] {mirror} {self.suite} main\n")
        self.apt_get("update")
        self._is_updated = True

    def open(self, package: str) -> tarfile.TarFile:
        if not any(self.directory.glob(f"{package}_*.deb")):
            if not self._is_updated:
                self.update()
            self.apt_get("download", package)
        archive = subprocess.check_output(["dpkg-deb", "--fsys-tarfile", max(self.directory.glob(f"{package}_*.deb"))])
        return tarfile.open(fileobj=io.BytesIO(archive))

    def packages(self) -> Packages:
        packages = Packages()
        for name in *PROJECTS, *LIBRARIES:
            with self.open(f"python3-{name.removeprefix('openstack-')}") as archive:
                for member in archive:
                    if member.isfile() and (file := archive.extractfile(member)):
                        packages.add_file(member.name.removeprefix("./usr/lib/python3/dist-packages/"), file.read())
        return packages

    def is_supervised(self, unit: str, has_pid_file: bool) -> bool:
        """Whether systemd notices a crash of the service. With only an init script, it has to be told the PID file."""
        with self.open(UNIT_PACKAGES.get(unit, unit)) as archive:
            names = archive.getnames()
        has_unit = any(name.endswith(f"/systemd/system/{unit}.service") for name in names)
        return has_unit or (has_pid_file and f"./etc/init.d/{unit}" in names)
