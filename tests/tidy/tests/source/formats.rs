//! What of a type decides about its bytes.

use syn::spanned::Spanned;
use syn::{Attribute, Fields, Item};

/// Nothing, unless the item can be read from bytes.
pub fn of(item: &Item) -> Vec<String> {
    let is_read = |all: &[Attribute]| said(all, "derive").contains("Deserialize");
    match item {
        Item::Struct(it) if is_read(&it.attrs) => {
            lines(&it.ident.to_string(), &it.attrs, &it.fields)
        }
        Item::Enum(it) if is_read(&it.attrs) => {
            let mut all = lines(&it.ident.to_string(), &it.attrs, &Fields::Unit);
            for one in &it.variants {
                all.extend(lines(&format!("{}::{}", it.ident, one.ident), &one.attrs, &one.fields));
            }
            all
        }
        _ => Vec::new(),
    }
}

fn lines(name: &str, attributes: &[Attribute], fields: &Fields) -> Vec<String> {
    let mut lines = vec![format!("{name}{}", said(attributes, "serde"))];
    for (place, field) in fields.iter().enumerate() {
        let own = field.ident.as_ref().map_or(place.to_string(), ToString::to_string);
        lines.push(format!("{name}.{own}: {}{}", text(&field.ty), said(&field.attrs, "serde")));
    }
    lines
}

fn said(attributes: &[Attribute], to: &str) -> String {
    let meant = attributes.iter().filter(|one| one.path().is_ident(to));
    meant.map(|one| format!("  {}", text(&one.meta))).collect()
}

fn text(of: &impl Spanned) -> String {
    of.span().source_text().expect("its text").split_whitespace().collect::<Vec<_>>().join(" ")
}
