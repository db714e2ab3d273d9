//! What of a type decides about its bytes.

use syn::spanned::Spanned;
use syn::{Attribute, Fields, Item};

/// Nothing, unless the item can be read from bytes.
pub fn describe_format(item: &Item) -> Vec<String> {
    let is_read = |all: &[Attribute]| attribute_text(all, "derive").contains("Deserialize");
    match item {
        Item::Struct(it) if is_read(&it.attrs) => {
            describe_fields(&it.ident.to_string(), &it.attrs, &it.fields)
        }
        Item::Enum(it) if is_read(&it.attrs) => {
            let mut all = describe_fields(&it.ident.to_string(), &it.attrs, &Fields::Unit);
            for one in &it.variants {
                let name = serialized_name(&one.attrs).unwrap_or_else(|| one.ident.to_string());
                all.extend(describe_fields(
                    &format!("{}::{name}", it.ident),
                    &one.attrs,
                    &one.fields,
                ));
            }
            all
        }
        _ => Vec::new(),
    }
}

fn describe_fields(name: &str, attributes: &[Attribute], fields: &Fields) -> Vec<String> {
    let mut lines = vec![format!("{name}{}", attribute_text(attributes, "serde"))];
    for (index, field) in fields.iter().enumerate() {
        let own = field.ident.as_ref().map_or(index.to_string(), ToString::to_string);
        let own = serialized_name(&field.attrs).unwrap_or(own);
        lines.push(format!(
            "{name}.{own}: {}{}",
            source_text(&field.ty),
            attribute_text(&field.attrs, "serde")
        ));
    }
    lines
}

/// The value of an attribute `#[serde(rename = "...")]`. It is listed in place of the Rust name.
fn serialized_name(attributes: &[Attribute]) -> Option<String> {
    attributes.iter().find_map(rename_value)
}

fn rename_value(attribute: &Attribute) -> Option<String> {
    let meta = attribute.path().is_ident("serde").then(|| source_text(&attribute.meta))?;
    let value = meta.strip_prefix("serde(rename = \"")?.strip_suffix("\")")?;
    (!value.contains('"')).then(|| value.to_owned())
}

fn attribute_text(attributes: &[Attribute], attribute_name: &str) -> String {
    let matching = attributes
        .iter()
        .filter(|one| one.path().is_ident(attribute_name) && rename_value(one).is_none());
    matching.map(|one| format!("  {}", source_text(&one.meta))).collect()
}

fn source_text(syntax: &impl Spanned) -> String {
    syntax.span().source_text().expect("its text").split_whitespace().collect::<Vec<_>>().join(" ")
}
