//! Renders configuration changes as line diffs, with passwords redacted.

use std::fmt::Write;

use rota_cib::change::{Edit, Item, diff};
use rota_cib::nvset::OWNERS_SET;
use rota_cib::{Config, xml};
use similar::{Algorithm, Change, ChangeTag, capture_diff_slices};

pub use rota_cib::access::redact_json as redact_secrets;
use rota_cib::secret::{REDACTED, is_sensitive, redact_recipient, redact_text};

/// How two configurations differ.
pub fn render_config_diff(a: &Config, b: &Config) -> String {
    render_edits(&diff(a, b), &diff(b, a))
}

/// Like [`render_config_diff`], with a heading for each top-level element.
pub(crate) fn render_by_item(a: &Config, b: &Config) -> String {
    let inverse = diff(b, a);
    let render = |edit: &Edit| {
        let heading = match edit {
            Edit::Put { item, .. } => {
                let (list, id) = item.key();
                let name =
                    if let Item::Node(node) = &**item { node.uname.clone() } else { id.clone() };
                let is_new = inverse.contains(&Edit::Remove { list, id });
                format!("{}: {name}\n", if is_new { "new" } else { "changed" })
            }
            Edit::Remove { id, .. } => format!("removed: {id}\n"),
            Edit::SetProperties { .. } | Edit::ReplaceAll(_) => String::new(),
        };
        heading + &render_edits(std::slice::from_ref(edit), &inverse)
    };
    diff(a, b).iter().map(render).collect()
}

/// Renders `edits` as a line diff. `inverse` holds the edits that undo them, which supply the old values.
pub fn render_edits(edits: &[Edit], inverse: &[Edit]) -> String {
    let mut text = String::new();
    for edit in edits {
        match edit {
            // The record consists of digests.
            Edit::Put { item, .. } if item.key().1 == OWNERS_SET => {
                text += "  the owners of elements changed\n";
            }
            Edit::Put { item, .. } => {
                let old = inverse.iter().filter_map(put_item).find(|old| old.key() == item.key());
                let changed =
                    diff_lines(&old.map_or_else(Vec::new, item_xml_lines), &item_xml_lines(item));
                if changed.is_empty() {
                    let is_same = old.is_some_and(|old| *old == **item);
                    let note = if is_same { "moved" } else { "has a changed password" };
                    let _ = writeln!(text, "  {} {note}", item.key().1);
                }
                text += &changed;
            }
            Edit::Remove { list, id } => {
                let old = inverse
                    .iter()
                    .filter_map(put_item)
                    .find(|old| old.key() == (*list, id.clone()));
                text += &diff_lines(&old.map_or_else(Vec::new, item_xml_lines), &[]);
            }
            Edit::SetProperties { values, .. } => {
                for (name, value) in values {
                    let value = if is_sensitive(name, value) { REDACTED } else { value.as_str() };
                    let _ = writeln!(text, "+ {name}={value}");
                }
            }
            Edit::ReplaceAll(_) => text += "  the whole configuration was replaced\n",
        }
    }
    text
}

fn put_item(edit: &Edit) -> Option<&Item> {
    match edit {
        Edit::Put { item, .. } => Some(item),
        Edit::Remove { .. } | Edit::SetProperties { .. } | Edit::ReplaceAll(_) => None,
    }
}

/// An item as lines of XML.
fn item_xml_lines(item: &Item) -> Vec<String> {
    let mut config = Config::default();
    let item = item.clone();
    match item {
        Item::Properties(item) => config.properties.push(item),
        Item::ResourceDefaults(item) => config.rsc_defaults.push(item),
        Item::OperationDefaults(item) => config.op_defaults.push(item),
        Item::Node(item) => config.nodes.push(item),
        Item::Resource(item) => config.resources.push(item),
        Item::Template(item) => config.templates.push(item),
        Item::Constraint(item) => config.constraints.push(item),
        Item::Level(item) => config.fencing_topology.push(item),
        Item::Tag(item) => config.tags.push(item),
        Item::AclRole(item) => config.acls.roles.push(item),
        Item::AclSubject(item) => config.acls.subjects.push(item),
        Item::Alert(item) => config.alerts.push(item),
    }
    let text = xml::write_config(&config);
    let is_section = |line: &str| SECTIONS.contains(&line.trim().trim_matches(['<', '/', '>']));
    text.lines().filter(|line| !is_section(line)).map(redact_line).collect()
}

/// The container elements that diffs omit.
const SECTIONS: [&str; 12] = [
    "configuration",
    "crm_config",
    "nodes",
    "resources",
    "constraints",
    "fencing-topology",
    "tags",
    "acls",
    "alerts",
    "rsc_defaults",
    "op_defaults",
    "cib",
];

/// Redacts the value in a line of XML if it is a password.
fn redact_line(line: &str) -> String {
    let part = |name: &str| -> Option<(usize, usize)> {
        let from = line.find(&format!(" {name}=\""))? + name.len() + 3;
        Some((from, from + line.get(from..)?.find('"')?))
    };
    match (part("name"), part("value")) {
        (Some((from, to)), Some(value))
            if is_sensitive(&line[from..to], &line[value.0..value.1]) =>
        {
            format!("{}{REDACTED}{}", &line[..value.0], &line[value.1..])
        }
        // Other attributes can assign a secret too, such as the container options of a bundle.
        _ => {
            let redact =
                |(at, part)| if at % 2 == 1 && is_sensitive("", part) { REDACTED } else { part };
            let line = line.split('"').enumerate().map(redact).collect::<Vec<_>>().join("\"");
            match line.trim_start().starts_with("<recipient ") {
                true => redact_recipient(&line),
                false => redact_text(&line),
            }
        }
    }
}

/// Renders the removed and added lines between `old` and `new`, without context lines.
fn diff_lines(old: &[String], new: &[String]) -> String {
    let operations = capture_diff_slices(Algorithm::Myers, old, new);
    let line =
        |change: Change<String>| format!("{} {}\n", change.tag(), change.value().trim_start());
    let changes = operations.iter().flat_map(|operation| operation.iter_changes(old, new));
    changes.filter(|change| change.tag() != ChangeTag::Equal).map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::{diff_lines, redact_line};

    #[test]
    fn diff_shows_changed_lines_and_redacts_passwords() {
        let lines = |text: &str| text.split(' ').map(str::to_owned).collect::<Vec<_>>();
        assert_eq!(diff_lines(&lines("a b c d"), &lines("a x c d e")), "- b\n+ x\n+ e\n");
        assert_eq!(diff_lines(&[], &lines("a")), "+ a\n");
        let line = r#"<nvpair id="i" name="password" value="abc"/>"#;
        assert_eq!(redact_line(line), r#"<nvpair id="i" name="password" value="********"/>"#);
        let line = r#"<nvpair id="i" name="ip" value="10.0.0.1"/>"#;
        assert_eq!(redact_line(line), line);
    }
}
