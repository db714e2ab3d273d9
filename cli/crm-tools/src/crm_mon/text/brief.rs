//! `crm_mon --brief`: resource counts per agent and node.

use std::collections::BTreeMap;

use rota_client::status_view::Instance;
use rota_scheduler::status_tree::ResourceStatus;
use rota_scheduler::status_tree::text::{DisplayOptions, bullet_line, render_resource};

/// The instance counts of one agent.
#[derive(Default)]
struct InstanceCounts<'v> {
    total: usize,
    /// Active instances per node.
    active_by_node: BTreeMap<&'v str, usize>,
}

/// The resource list: counts of top-level primitives first, then collective resources.
pub fn render_resources<'v>(
    resources: impl Iterator<Item = &'v ResourceStatus>,
    options: DisplayOptions,
) -> String {
    let (primitives, collectives): (Vec<&ResourceStatus>, Vec<&ResourceStatus>) =
        resources.partition(|resources| matches!(resources, ResourceStatus::Primitive(_)));
    let primitives = render_agent_counts(
        primitives.iter().flat_map(|resources| resources.instances()),
        1,
        options.inactive,
    );
    let collectives = collectives.into_iter().map(|resources| {
        let text = render_resource(resources, 1, options);
        match (resources, text.split_once('\n')) {
            (ResourceStatus::Group(_), Some((heading, _))) => {
                format!(
                    "{heading}\n{}",
                    render_agent_counts(resources.instances().into_iter(), 2, true)
                )
            }
            _ => text,
        }
    });
    primitives + &collectives.collect::<String>()
}

/// One line per agent and node. `with_totals` adds totals, and agents without active instances.
fn render_agent_counts<'v>(
    instances: impl Iterator<Item = &'v Instance>,
    depth: usize,
    with_totals: bool,
) -> String {
    let mut agents: BTreeMap<&str, InstanceCounts<'_>> = BTreeMap::new();
    for instance in instances {
        let count = agents.entry(instance.agent.as_str()).or_default();
        count.total += 1;
        for node in &instance.nodes {
            *count.active_by_node.entry(node.as_str()).or_default() += 1;
        }
    }
    let mut out = String::new();
    for (agent, count) in agents {
        let total = if with_totals { format!("/{}", count.total) } else { String::new() };
        if count.active_by_node.is_empty() && with_totals {
            out.push_str(&bullet_line(depth, &format!("0{total}\t({agent}):\tActive")));
        }
        for (node, number) in count.active_by_node {
            out.push_str(&bullet_line(
                depth,
                &format!("{number}{total}\t({agent}):\tActive {node}"),
            ));
        }
    }
    out
}

/// The counts of one node's active resources.
pub fn render_node_counts(active: &[&Instance], depth: usize) -> String {
    let mut agents: BTreeMap<&str, usize> = BTreeMap::new();
    active.iter().for_each(|instance| *agents.entry(instance.agent.as_str()).or_default() += 1);
    let lines = agents.into_iter();
    lines
        .map(|(agent, count)| bullet_line(depth, &format!("{count}\t({agent}):\tActive ")))
        .collect()
}
