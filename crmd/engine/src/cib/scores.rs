//! Permanent promotion scores.

use rota_cib::Cib;
use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_types::{NodeId, Text};

/// Deletes the permanent promotion scores of offline nodes after a promotion, because their data is now outdated.
///
/// The PostgreSQL agent updates only the scores of online nodes. A former primary could otherwise return with the best
/// score and be promoted with old data.
pub fn clear_offline_scores(
    cib: &Cib,
    resource: &str,
    is_online: impl Fn(NodeId) -> bool,
) -> Vec<Change> {
    let name = Text::from(format!("master-{resource}"));
    let is_offline = |id: &Text| id.parse().is_ok_and(|id| !is_online(NodeId(id)));
    let absent = cib.config.nodes.iter().filter(|node| is_offline(&node.id));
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
