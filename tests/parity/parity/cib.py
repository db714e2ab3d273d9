"""Renders a Configure step as CIB XML."""

from xml.etree.ElementTree import Element, SubElement, fromstring, tostring

from .scenario import GATEWAY, HOME, NODES, Clone, Configure, Group, Primitive, Resource


def render(baseline: str, step: Configure) -> str:
    """Adds the step to a cluster's baseline configuration."""
    root = fromstring(baseline)
    section(root, "resources").extend([resource_element(resource) for resource in step.resources])
    for number, constraint in enumerate(step.constraints):
        tag, _, words = constraint.partition(" ")
        SubElement(section(root, "constraints"), tag, parse_pairs(words), id=f"constraint-{number}")
    add_pairs(section(section(root, "crm_config"), "cluster_property_set"), step.properties)
    add_pairs(section(section(root, "op_defaults"), "meta_attributes"), step.op_defaults)
    return tostring(root, "unicode")


def make_baseline(
    initial: str, devices: list[Primitive], carrier: Primitive | None, properties: str, ranks_nodes: bool
) -> str:
    """Adds fencing to a new cluster's configuration, and scores that leave no placement to a tie-break.

    `carrier` is the resource that makes HOME a remote or guest node. Without `ranks_nodes`, all scores are equal.
    """
    root = fromstring(initial)
    root[:] = [child for child in root if not child.tag.endswith("_defaults")]
    add_set(section(root, "op_defaults"), "meta_attributes", "timeout=60s")
    if root.find("crm_config/cluster_property_set") is None:
        SubElement(section(root, "crm_config"), "cluster_property_set", id="cib-bootstrap-options")
    locations = []
    services = f"!^(fence-|{HOME}$|{carrier.id}$)" if carrier else "!^fence-"
    if carrier:
        SubElement(section(root, "nodes"), "node", id=HOME, uname=HOME, type="remote")
    if carrier and root.find(f"nodes/node[@uname='{GATEWAY}']") is not None:
        locations.append(f"id=carrier node={GATEWAY} rsc={carrier.id} score=100")
        locations.append(f"id=reserved node={GATEWAY} rsc-pattern={services} score=-INFINITY resource-discovery=never")
    for node in section(root, "nodes"):
        if (name := node.attrib["uname"]) in NODES:
            score = 100 * (1 + NODES.index(name) * ranks_nodes)
            add_set(node, "instance_attributes", f"master-app={score} master-renamed={score}")
            locations.append(f"id=service-{name} node={name} rsc-pattern={services} score={score}")
            locations.append(f"id=device-{name} node={name} rsc-pattern=^fence- score={1000 - score}")
    section(root, "constraints").extend([Element("rsc_location", parse_pairs(words)) for words in locations])
    resources = (*devices, carrier) if carrier else tuple(devices)
    return render(tostring(root, "unicode"), Configure(resources, properties=properties))


def resource_element(resource: Resource) -> Element:
    match resource:
        case Primitive():
            standard, *provider, kind = resource.agent.split(":")
            element = Element("primitive", {"id": resource.id, "class": standard, "type": kind})
            if provider:
                element.set("provider", provider[0])
            add_set(element, "instance_attributes", resource.params)
            for number, operation in enumerate(resource.operations):
                words = f"id={resource.id}-op-{number} interval=0s name={operation}"
                SubElement(section(element, "operations"), "op", parse_pairs(words))
        case Group():
            element = Element("group", id=resource.id)
            element.extend([resource_element(member) for member in resource.members])
        case Clone():
            element = Element("clone", id=f"{resource.child.id}-clone")
            element.append(resource_element(resource.child))
    add_set(element, "meta_attributes", resource.meta)
    return element


def parse_pairs(words: str) -> dict[str, str]:
    return dict(word.split("=", 1) for word in words.split())


def section(parent: Element, tag: str) -> Element:
    found = parent.find(tag)
    return SubElement(parent, tag) if found is None else found


def add_set(parent: Element, tag: str, words: str) -> None:
    # A remote node has the same ID as its connection resource.
    owner = parent.get("id", parent.tag) + "-node" * (parent.tag == "node")
    if words.strip():
        add_pairs(SubElement(parent, tag, id=f"{tag}-{owner}"), words)


def add_pairs(parent: Element, words: str) -> None:
    for name, value in parse_pairs(words).items():
        SubElement(parent, "nvpair", id=f"{parent.attrib['id']}-{name}", name=name, value=value)
