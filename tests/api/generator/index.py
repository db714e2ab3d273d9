"""Finds the public paths of a workspace in rustdoc's JSON output."""

import json
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Json = Any
FORMAT_VERSION = 57

# rustdoc reports where a foreign item is defined, which may be a private module. These prefixes map to the
# module that exports it. Other items are exported by their crate's root, or by a top-level module of std.
FOREIGN_MODULES = {
    "core::sync::atomic": "std::sync::atomic",
    "std::sync::mpsc": "std::sync::mpsc",
    "std::os::fd": "std::os::fd",
    "std::os::unix::net": "std::os::unix::net",
    "bytes": "prost::bytes",
    "clap_builder": "clap",
    "futures_core": "tonic::codegen::tokio_stream",
    "http": "tonic::codegen::http",
    "http_body": "tonic::codegen",
    "nix::sys::signal": "nix::sys::signal",
    "nix::sys::socket": "nix::sys::socket",
    "nix::unistd": "nix::unistd",
    "prost::encoding": "prost::encoding",
    "rmp_serde::decode": "rmp_serde::decode",
    "rmp_serde::encode": "rmp_serde::encode",
    "serde_core": "serde",
    "serde_spanned": "toml",
    "tokio::net": "tokio::net",
    "tokio::net::unix::pipe": "tokio::net::unix::pipe",
    "tokio::runtime": "tokio::runtime",
    "tokio::sync": "tokio::sync",
    "tokio::sync::broadcast": "tokio::sync::broadcast",
    "tokio::sync::mpsc": "tokio::sync::mpsc",
    "tokio::sync::oneshot": "tokio::sync::oneshot",
    "tokio::sync::watch": "tokio::sync::watch",
    "tokio::time": "tokio::time",
    "tonic::body": "tonic::body",
    "tonic::client": "tonic::client",
    "tonic::codec": "tonic::codec",
    "tonic::codegen": "tonic::codegen",
    "tonic::server": "tonic::server",
    "tonic::service::interceptor": "tonic::service::interceptor",
    "tonic::transport": "tonic::transport",
    "tower_service": "tonic::codegen",
}


class Unnameable(Exception):
    """A type has no public path."""


@dataclass(frozen=True)
class Item:
    """An item, and the crate in which its IDs are valid."""

    crate: str
    id: int


class Index:
    """All crates of one release."""

    def __init__(self, directory: Path) -> None:
        self.crates = {file.stem: json.loads(file.read_text()) for file in sorted(directory.glob("rota*.json"))}
        if {crate["format_version"] for crate in self.crates.values()} != {FORMAT_VERSION}:
            raise SystemExit(f"{directory} must contain rustdoc JSON of format {FORMAT_VERSION} (Rust 1.95)")
        self.definitions = {
            (summary["kind"], *summary["path"]): Item(name, int(id))
            for name, crate in self.crates.items()
            for id, summary in crate["paths"].items()
            if summary["crate_id"] == 0 and id in crate["index"]
        }
        self.exports = {name: list(self.walk(name, Item(name, crate["root"]))) for name, crate in self.crates.items()}
        # Each item's shortest path, preferably in its own crate.
        self.paths: dict[Item, str] = {}
        named = [(path, item) for exports in self.exports.values() for path, item in exports if item]
        for path, item in sorted(named, key=lambda it: (not it[0].startswith(it[1].crate + "::"), len(it[0]), it[0])):
            self.paths.setdefault(item, path)

    def get(self, item: Item) -> Json:
        return self.crates[item.crate]["index"][str(item.id)]

    def resolve(self, crate: str, id: int) -> Item | None:
        """The definition that an ID refers to, if the workspace has it."""
        summary = self.crates[crate]["paths"].get(str(id))
        if summary and summary["crate_id"] != 0:
            return self.definitions.get((summary["kind"], *summary["path"]))
        return Item(crate, id) if str(id) in self.crates[crate]["index"] else None

    def walk(self, prefix: str, module: Item) -> Iterator[tuple[str, Item | None]]:
        for id in self.get(module)["inner"]["module"]["items"]:
            child = self.get(Item(module.crate, id))
            use = child["inner"].get("use")
            item = self.resolve(module.crate, (use or child)["id"])
            if use and use["is_glob"]:
                if not item:
                    raise SystemExit(f"could not resolve {use['source']}::* in {prefix}")
                yield from self.walk(prefix, item)
                continue
            path = f"{prefix}::{(use or child)['name']}"
            yield path, item
            if item and "module" in self.get(item)["inner"]:
                yield from self.walk(path, item)

    def public_path(self, crate: str, reference: Json) -> str:
        item = self.resolve(crate, reference["id"])
        if item and item in self.paths:
            return self.paths[item]
        summary = self.crates[crate]["paths"].get(str(reference["id"]))
        if not summary or summary["path"][0] in self.crates:
            raise Unnameable(reference["path"])
        *modules, name = summary["path"]
        for length in range(len(modules), 0, -1):
            if module := FOREIGN_MODULES.get("::".join(modules[:length])):
                return f"{module}::{name}"
        if modules[0] not in ("core", "alloc", "std"):
            return f"{modules[0]}::{name}"
        in_prelude = "Box Clone Copy Default Eq From Into Iterator Option Ord PartialEq PartialOrd Send String Sync Vec"
        return name if name in in_prelude.split() or modules[1] == "result" else f"std::{modules[1]}::{name}"
