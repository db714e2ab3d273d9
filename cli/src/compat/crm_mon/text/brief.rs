//! `crm_mon --brief`: resource counts per agent and node.

use std::collections::BTreeMap;

use rota_policy::picture::Shown;
use rota_policy::picture::text::{Show, line, resource};

use crate::view::Instance;

/// The instance counts of one agent.
#[derive(Default)]
struct Count<'v> {
    all: usize,
    /// Active instances per node.
    active: BTreeMap<&'v str, usize>,
}

/// The resource list: counts of top-level primitives first, then collective resources.
pub fn list<'v>(shown: impl Iterator<Item = &'v Shown>, show: Show) -> String {
    let (alone, together): (Vec<&Shown>, Vec<&Shown>) =
        shown.partition(|shown| matches!(shown, Shown::Primitive(_)));
    let alone = counted(alone.iter().flat_map(|shown| shown.instances()), 1, show.inactive);
    let together = together.into_iter().map(|shown| {
        let text = resource(shown, 1, show);
        match (shown, text.split_once('\n')) {
            (Shown::Group(_), Some((heading, _))) => {
                format!("{heading}\n{}", counted(shown.instances().into_iter(), 2, true))
            }
            _ => text,
        }
    });
    alone + &together.collect::<String>()
}

/// One line per agent and node. `with_all` adds totals, and agents without active instances.
fn counted<'v>(
    instances: impl Iterator<Item = &'v Instance>,
    depth: usize,
    with_all: bool,
) -> String {
    let mut agents: BTreeMap<&str, Count<'_>> = BTreeMap::new();
    for one in instances {
        let count = agents.entry(one.agent.as_str()).or_default();
        count.all += 1;
        for node in &one.nodes {
            *count.active.entry(node.as_str()).or_default() += 1;
        }
    }
    let mut out = String::new();
    for (agent, count) in agents {
        let of = if with_all { format!("/{}", count.all) } else { String::new() };
        if count.active.is_empty() && with_all {
            out.push_str(&line(depth, &format!("0{of}\t({agent}):\tActive")));
        }
        for (node, number) in count.active {
            out.push_str(&line(depth, &format!("{number}{of}\t({agent}):\tActive {node}")));
        }
    }
    out
}

/// The counts of one node's active resources.
pub fn on_node(active: &[&Instance], depth: usize) -> String {
    let mut agents: BTreeMap<&str, usize> = BTreeMap::new();
    active.iter().for_each(|one| *agents.entry(one.agent.as_str()).or_default() += 1);
    let lines = agents.into_iter();
    lines.map(|(agent, count)| line(depth, &format!("{count}\t({agent}):\tActive "))).collect()
}
