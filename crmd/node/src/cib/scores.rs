//! Promotion scores that outlast the life of a node.

use rota_cib::Cib;
use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_ids::{NodeId, Text};

/// A resource was promoted: what its agent thought of nodes that are not there is no longer so, since they do not
/// have what is written from now on.
///
/// PostgreSQL's agent gives such scores, and changes those of present nodes alone. (The first primary died, and then
/// the second. The first came back before the second, still with the best score, and was promoted with old data.)
pub fn forget_scores(cib: &Cib, resource: &str, is_here: impl Fn(NodeId) -> bool) -> Vec<Change> {
    let name = Text::from(format!("master-{resource}"));
    let is_away = |id: &Text| id.parse().is_ok_and(|id| !is_here(NodeId(id)));
    let absent = cib.config.nodes.iter().filter(|node| is_away(&node.id));
    let scored = absent.filter(|node| node.attributes.iter().any(|set| set.get(&name).is_some()));
    let forget = |node: &rota_cib::node::Node| {
        Change::SetAttribute(AttributeChange {
            node: node.id.clone(),
            name: name.clone(),
            value: NewValue::Unset,
            lifetime: Lifetime::Forever,
            kind: AttributeKind::Plain,
            set: None,
        })
    };
    scored.map(forget).collect()
}
