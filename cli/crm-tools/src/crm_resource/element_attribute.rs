//! `--element`: the attributes of a resource's own XML element, such as `description`.

use rota_cib::dom::Element;
use rota_cib::{Config, Text};
use rota_client::out;
use rota_edit::document::schema::config_to_element;

use super::super::args::Args;
use super::super::cib_source::CibSource;
use super::super::cibadmin;
use super::super::failure::ToolResult;
use super::invalid_config_failure;

fn resource_path(root: &Element, id: &str) -> Option<Vec<usize>> {
    root.find(&|element| {
        ["primitive", "group", "clone", "master", "bundle"].contains(&element.name.as_str())
            && element.get("id") == Some(id)
    })
}

pub(super) fn get(config: &Config, id: &str, name: &str) -> Option<Text> {
    let root = config_to_element(config);
    root.at(&resource_path(&root, id)?)?.get(name).map(Text::from)
}

/// Sets the attribute, or without a value deletes it.
pub(super) fn set(
    source: &mut CibSource,
    id: &str,
    name: &str,
    value: Option<&str>,
    args: &Args,
) -> ToolResult {
    let old = cibadmin::load_document(source)?;
    let mut new = old.clone();
    let resource = resource_path(&old, id).and_then(|path| new.at_mut(&path));
    let resource = resource.ok_or_else(invalid_config_failure)?;
    match value {
        Some(value) => resource.set(name, value),
        None => resource.attributes.retain(|(known, _)| known != name),
    }
    if new != old {
        cibadmin::commit(source, "modify", &old, new)?;
    }
    match value {
        _ if args.has("quiet") => {}
        Some(value) => out!("Set attribute: name={name} value={value}"),
        None => out!("Deleted attribute: {name}"),
    }
    Ok(())
}
