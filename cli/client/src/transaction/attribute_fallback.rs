//! A fallback for node attribute commands that keep failing because of concurrent configuration changes.
//!
//! A command normally replaces a node's whole entry, and is refused as stale whenever an agent writes a permanent
//! attribute first; this can starve `node standby`. Individual attribute changes need no version check, but are only a
//! fallback because several of them are not atomic.

use rota_cib::change::{self, AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_cib::nvset::NvSet;
use rota_cib::{Cib, Config, Text};
use rota_types::WallTime;

/// The node attribute changes that turn `cib` into `new_config`; `None` if anything else differs.
pub fn to_attribute_changes(cib: &Cib, new_config: &Config) -> Option<Vec<Change>> {
    let mut changes = Vec::new();
    for (old, new) in cib.config.nodes.iter().zip(&new_config.nodes) {
        for (kind, before, after) in [
            (AttributeKind::Plain, &old.attributes, &new.attributes),
            (AttributeKind::Utilization, &old.utilization, &new.utilization),
        ] {
            changes.extend(attribute_differences(before, after).into_iter().map(
                |(set, name, value)| {
                    let (node, lifetime) = (old.id.clone(), Lifetime::Forever);
                    Change::SetAttribute(AttributeChange { node, name, value, lifetime, kind, set })
                },
            ));
        }
    }
    let mut trial = cib.clone();
    for one in &changes {
        change::apply(&mut trial, one, WallTime::default()).ok()?;
    }
    (!changes.is_empty() && normalize(trial.config) == normalize(new_config.clone()))
        .then_some(changes)
}

/// The set id, name and new value of each attribute that differs between `before` and `after`.
fn attribute_differences(before: &[NvSet], after: &[NvSet]) -> Vec<(Option<Text>, Text, NewValue)> {
    let value = |sets: &[NvSet], id: &Option<Text>, name: &str| {
        sets.iter().find(|set| set.id == *id).and_then(|set| set.get(name)).cloned()
    };
    let mut found = Vec::new();
    for set in before.iter().chain(after) {
        for name in set.pairs.iter().filter_map(|pair| pair.name.as_ref()) {
            let new = value(after, &set.id, name);
            let differs = new != value(before, &set.id, name);
            let one = (set.id.clone(), name.clone(), new.map_or(NewValue::Unset, NewValue::Set));
            if differs && !found.contains(&one) {
                found.push(one);
            }
        }
    }
    found
}

/// Removes nvpair ids and empty sets, which may differ between a whole-node edit and individual attribute changes.
fn normalize(mut config: Config) -> Config {
    for node in &mut config.nodes {
        for sets in [&mut node.attributes, &mut node.utilization] {
            sets.retain(|set| !set.pairs.is_empty() || set.id_ref.is_some());
            sets.iter_mut().flat_map(|set| &mut set.pairs).for_each(|pair| pair.id = None);
        }
    }
    config
}

#[cfg(test)]
mod tests {
    use rota_cib::xml;

    use super::*;

    fn cib_with_nodes(n1: &str, more: &str) -> Cib {
        let text = format!(
            "<cib><configuration><nodes><node id='1' uname='n1'>{n1}</node>{more}</nodes></configuration></cib>"
        );
        xml::read(text.as_bytes()).unwrap()
    }

    #[test]
    fn fallback_applies_only_to_pure_attribute_changes() {
        let set = |tag: &str, more: &str, value: &str| {
            format!("<{tag} id='s' {more}><nvpair id='p' name='a' value='{value}'/></{tag}>")
        };
        let (one, two) = (set("instance_attributes", "", "1"), set("instance_attributes", "", "2"));
        let (scored, used) =
            (set("instance_attributes", "score='5'", "2"), set("utilization", "", "4"));
        for (before, after, more, count) in [
            ("", &*one, "", Some(1)),
            (&*one, &*two, "", Some(1)),
            (&*one, "", "", Some(1)),
            (&*one, &*used, "", Some(2)),
            (&*one, &*one, "", None),
            (&*one, &*scored, "", None),
            (&*one, &*two, "<node id='2' uname='n2'/>", None),
        ] {
            let found = to_attribute_changes(
                &cib_with_nodes(before, ""),
                &cib_with_nodes(after, more).config,
            );
            assert_eq!(found.map(|all| all.len()), count, "{before} to {after}{more}");
        }
    }
}
