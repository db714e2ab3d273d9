"""Renders rustdoc's types and generics as Rust source."""

from collections.abc import Iterable
from dataclasses import dataclass, replace

from index import Index, Json


def tagged(value: Json) -> tuple[str, Json]:
    """The variant name and content of a serialized enum."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


def angled(parts: Iterable[str]) -> str:
    text = ", ".join(parts)
    return f"<{text}>" if text else ""


def binder(value: Json) -> str:
    lifetimes = angled(param["name"] for param in value["generic_params"])
    return lifetimes and f"for{lifetimes} "


def declared(*generics: Json) -> list[Json]:
    """The generic parameters, lifetimes first, without those that stand for `impl Trait`."""
    params = [param for each in generics for param in each["params"] if not param["name"].startswith("impl ")]
    return sorted(params, key=lambda param: "lifetime" not in param["kind"])


@dataclass(frozen=True)
class Syntax:
    """A renderer for one crate's IDs, with replacements for `Self` and for elided lifetimes."""

    index: Index
    crate: str
    self_type: str = "Self"
    elided: str = "'_"

    def lifetime(self, name: str | None) -> str:
        return name if name and name != "'_" else self.elided

    def type(self, value: Json) -> str:
        match tagged(value):
            case "resolved_path", path:
                return self.path(path)
            case "generic" | "primitive", name:
                return {"Self": self.self_type, "never": "!"}.get(name, name)
            case "tuple", types:
                return f"({self.types(types)}{',' * (len(types) == 1)})"
            case "slice", element:
                return f"[{self.type(element)}]"
            case "array", array:
                return f"[{self.type(array['type'])}; {array['len']}]"
            case "borrowed_ref", ref:
                lifetime = f"{self.lifetime(ref['lifetime'])} ".removeprefix("'_ ")
                return f"&{lifetime}{'mut ' * ref['is_mutable']}{self.type(ref['type'])}"
            case "impl_trait", bounds:
                return f"(impl {self.bounds(bounds)})"
            case "dyn_trait", dyn:
                lifetime = f" + {self.lifetime(dyn['lifetime'])}" if dyn["lifetime"] else ""
                return f"(dyn {' + '.join(map(self.trait, dyn['traits']))}{lifetime})"
            case "function_pointer", {"sig": sig} as pointer:
                return f"{binder(pointer)}fn" + self.callable([type for _, type in sig["inputs"]], sig["output"])
            case "qualified_path", path:
                owner = self.type(path["self_type"])
                if path["trait"] and path["trait"]["path"]:
                    owner = f"<{owner} as {self.path(path['trait'])}>"
                return f"{owner}::{path['name']}"
        raise SystemExit(f"unsupported type: {value}")

    def types(self, values: Json) -> str:
        return ", ".join(map(self.type, values))

    def output(self, value: Json) -> str:
        return f" -> {self.type(value)}" if value else ""

    def callable(self, inputs: Json, output: Json) -> str:
        inner = replace(self, elided="'_")
        return f"({inner.types(inputs)}){inner.output(output)}"

    def path(self, path: Json, bindings: Iterable[str] = ()) -> str:
        name = self.index.public_path(self.crate, path)
        match path["args"]:
            case {"parenthesized": args}:
                return name + self.callable(args["inputs"], args["output"])
            case {"angle_bracketed": args}:
                bindings = [*map(self.argument, args["args"]), *map(self.constraint, args["constraints"]), *bindings]
        return name + angled(bindings)

    def argument(self, argument: Json) -> str:
        kind, value = tagged(argument)
        if kind == "const":
            return str(value["expr"])
        return self.lifetime(value) if kind == "lifetime" else self.type(value)

    def constraint(self, constraint: Json) -> str:
        kind, value = tagged(constraint["binding"])
        rest = f" = {self.type(value['type'])}" if kind == "equality" else f": {self.bounds(value)}"
        return f"{constraint['name']}{rest}"

    def trait(self, bound: Json) -> str:
        return binder(bound) + "?" * (bound.get("modifier") == "maybe") + self.path(bound["trait"])

    def bounds(self, bounds: Json) -> str:
        parts = []
        for kind, value in map(tagged, bounds):
            if kind == "use":
                parts.append(f"use<{', '.join(self.lifetime(tagged(it)[1]) for it in value)}>")
            else:
                parts.append(self.lifetime(value) if kind == "outlives" else self.trait(value))
        return " + ".join(parts)

    def parameters(self, *generics: Json) -> list[str]:
        parts = []
        for param in declared(*generics):
            kind, value = tagged(param["kind"])
            if kind == "const":
                parts.append(f"const {param['name']}: {self.type(value['type'])}")
            else:
                bounds = self.bounds(value["bounds"]) if kind == "type" else " + ".join(value["outlives"])
                parts.append(param["name"] + (bounds and f": {bounds}"))
        return parts

    def where(self, *generics: Json) -> str:
        parts = []
        for kind, value in (tagged(it) for each in generics for it in each["where_predicates"]):
            if kind == "bound_predicate":
                parts.append(f"{self.type(value['type'])}: {self.bounds(value['bounds'])}")
            else:
                parts.append(f"{value['lifetime']}: {' + '.join(value['outlives'])}")
        return f" where {', '.join(parts)}" if parts else ""
