//! Schema rules that the CIB reader does not enforce, because it must accept whatever a cluster has stored.

use rota_cib::dom::Element;
use rota_cib::value::{parse_bool, parse_score};
use rota_cib::{Config, xml};

use crate::error::Error;

const ACTIONS: &str = "start stop promote demote";
const ROLES: &str = "Started Stopped Promoted Unpromoted Master Slave";

/// Attributes with a fixed set of values: element names, attribute names and allowed values, each space-separated.
const ALLOWED_VALUES: [(&str, &str, &str); 12] = [
    ("rsc_order resource_set", "first-action then-action action", ACTIONS),
    ("rsc_order resource_set", "kind", "Mandatory Optional Serialize"),
    ("resource_set", "ordering", "group listed"),
    ("rsc_location", "resource-discovery", "always never exclusive"),
    (
        "op rule resource_set rsc_location rsc_colocation rsc_ticket",
        "role rsc-role with-rsc-role",
        ROLES,
    ),
    ("rsc_ticket", "loss-policy", "stop demote fence freeze"),
    ("primitive template", "class", "ocf lsb heartbeat stonith upstart service systemd nagios"),
    ("node", "type", "normal member ping remote"),
    ("op", "on-fail", "ignore block demote stop restart standby fence restart-container"),
    ("date_expression", "operation", "gt lt in_range date_spec"),
    ("expression", "value-source", "literal param meta"),
    ("acl_permission", "kind", "read write deny"),
];

/// The allowed attributes of each element in which a misspelt attribute would silently change the meaning.
const ALLOWED_ATTRIBUTES: [(&str, &str); 6] = [
    (
        "rsc_order",
        "first then first-action then-action first-instance then-instance kind score \
 symmetrical require-all",
    ),
    (
        "rsc_colocation",
        "rsc with-rsc rsc-role with-rsc-role rsc-instance with-rsc-instance score \
 node-attribute influence",
    ),
    ("rsc_location", "rsc rsc-pattern role node score resource-discovery"),
    ("rsc_ticket", "rsc rsc-role ticket loss-policy"),
    ("resource_set", "id-ref sequential require-all ordering action role score kind"),
    ("rule", "id-ref score score-attribute role boolean-op"),
];

/// The violations in a document or a part of one.
pub fn violations(element: &Element) -> Vec<String> {
    let problems = element
        .attributes
        .iter()
        .filter_map(|(name, value)| attribute_violation(&element.name, name, value));
    let problems = problems.chain(missing_part(element).map(|part| format!("{part} is missing")));
    let id = || element.get("id").map(|id| format!(" '{id}'")).unwrap_or_default();
    let inner = element.children.iter().filter(|child| child.name != "status").flat_map(violations);
    problems.map(|problem| format!("{}{}: {problem}", element.name, id())).chain(inner).collect()
}

/// The violations that an edit adds.
pub fn new_violations(before: &Element, after: &Element) -> Vec<String> {
    let (known, mut found) = (violations(before), violations(after));
    found.retain(|violation| !known.contains(violation));
    found
}

/// Converts a configuration to an XML element tree.
pub fn config_to_element(config: &Config) -> Element {
    Element::from_xml(&xml::write_config(config)).unwrap_or_default()
}

/// Refuses a configuration that adds violations.
pub fn check_schema(before: &Config, after: &Config) -> Result<(), Error> {
    let found = new_violations(&config_to_element(before), &config_to_element(after));
    if found.is_empty() {
        return Ok(());
    }
    Err(Error::NeedsForce(format!(
        "the configuration violates the schema:\n  {}\nuse --force to apply it anyway",
        found.join("\n  ")
    )))
}

fn list_contains(list: &str, arg: &str) -> bool {
    list.split(' ').any(|known| known.eq_ignore_ascii_case(arg))
}

fn attribute_violation(element: &str, name: &str, value: &str) -> Option<String> {
    if name == "id" || element == "nvpair" {
        return None;
    }
    if ALLOWED_ATTRIBUTES
        .iter()
        .any(|(known, names)| *known == element && !list_contains(names, name))
    {
        return Some(format!("unknown attribute '{name}'"));
    }
    let (is_valid, expected) = match name {
        "validate-with" => (is_supported_schema(value), "a schema up to pacemaker-4.x".to_owned()),
        "score" => (parse_score(value).is_some(), "a score".to_owned()),
        "symmetrical" | "sequential" | "require-all" => {
            (parse_bool(value).is_some(), "true or false".to_owned())
        }
        _ => {
            let (.., values) = ALLOWED_VALUES.iter().find(|(elements, names, _)| {
                list_contains(elements, element) && list_contains(names, name)
            })?;
            (list_contains(values, value), format!("one of: {values}"))
        }
    };
    (!is_valid).then(|| format!("{name}=\"{value}\" must be {expected}"))
}

fn missing_part(element: &Element) -> Option<&'static str> {
    let lacks = |name: &str| element.children.iter().all(|child| child.name != name);
    match element.name.as_str() {
        "cib" if lacks("configuration") => Some("the configuration"),
        "group" if lacks("primitive") => Some("a member"),
        "rsc_location" if element.get("node").is_some() && element.get("score").is_none() => {
            Some("the score")
        }
        _ => None,
    }
}

/// Whether Rota reads documents of this schema.
pub fn is_supported_schema(name: &str) -> bool {
    let version = name.strip_prefix("pacemaker-").and_then(|version| version.split_once('.'));
    list_contains("none pacemaker-next transitional-0.6", name)
        || version.is_some_and(|(major, minor)| {
            list_contains("0 1 2 3 4", major) && minor.parse::<u8>().is_ok()
        })
}
