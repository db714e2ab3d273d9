//! `rota resource status` and `rota stonith status`: what runs where, and why not.

use std::collections::BTreeSet;

use rota_cib::constraint::Role;
use rota_cib::{Config, Text};
use rota_ids::{NodeName, WallTime};
use rota_policy::Running;

use super::node::check_node;
use super::work::Work;
use super::{find, words};
use crate::error::UserError;

/// Which resources are meant.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Services,
    Devices,
}

/// `rota resource status [ID | TAG] [node=NODE] [--hide-inactive]`
pub(super) fn services(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    status(work, given, Kind::Services)
}

/// `rota stonith status [ID | TAG] [node=NODE] [--hide-inactive]`
pub(super) fn devices(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    status(work, given, Kind::Devices)?;
    if !work.config.fencing_topology.is_empty() {
        work.line("\nFencing Levels:");
        super::stonith::levels(work, "  ");
    }
    Ok(())
}

fn status(work: &mut Work<'_>, given: &[&str], kind: Kind) -> Result<(), UserError> {
    let names = usize::from(given.first().is_some_and(|word| !word.contains('=')));
    let (names, options) = given.split_at(names);
    let mut options = words::pairs(options)?;
    let node = words::take(&mut options, "node");
    words::nothing_left(&options, &["node"])?;
    if let Some(node) = node {
        check_node(work, node)?;
    }
    let meant = find::expand_tags(&work.config, names)?;
    let (cib, hides) = (work.context.cib, work.has("--hide-inactive"));
    // A saved CIB is evaluated at its execution date.
    let now = cib.header.execution_date.map_or(work.context.now, WallTime);
    let zone = rota_settings::system_zone();
    let is_wanted = |one: &Running| {
        let is_device = one.agent.starts_with("stonith:");
        let is_meant =
            |id: &Text| id == plain(&one.id) || *id == one.id || one.parents.contains(id);
        (kind == Kind::Devices) == is_device
            && (meant.is_empty() || meant.iter().any(is_meant))
            && node.is_none_or(|node| one.nodes.iter().any(|on| on.as_str() == node))
            && !(hides && one.nodes.is_empty())
    };
    let mut wanted = rota_policy::running(cib, now, &zone);
    wanted.retain(is_wanted);
    if wanted.is_empty() {
        work.line(match kind {
            Kind::Services if given.is_empty() && !hides => "No resources",
            Kind::Devices if given.is_empty() && !hides => "No fence devices",
            _ => "No such resources are active",
        });
        return Ok(());
    }
    let unclean = rota_policy::unclean(cib, now, &zone);
    let options = rota_policy::Options { explain: true, zone, ..rota_policy::Options::default() };
    // Without a status there are no reasons to compute.
    let is_well = wanted.iter().all(|one| one.role != Role::Stopped && one.managed);
    let stuck = match is_well || cib.status.nodes.is_empty() {
        true => Vec::new(),
        false => rota_policy::plan(cib, now, &options).stuck,
    };
    let mut around: &[Text] = &[];
    for one in &wanted {
        for (depth, parent) in one.parents.iter().enumerate() {
            if around.get(depth) != Some(parent) {
                work.line(format!("{:indent$}{parent}:", "", indent = depth * 2));
            }
        }
        around = &one.parents;
        work.line(line(one, &work.config, &unclean));
        if let Some(stuck) = stuck.iter().find(|stuck| stuck.resource == one.id) {
            work.line(format!(
                "{:indent$}{}",
                "",
                stuck.line(),
                indent = one.parents.len() * 2 + 2
            ));
        }
    }
    Ok(())
}

/// An id without the number of an instance.
fn plain(id: &str) -> &str {
    id.split(':').next().unwrap_or_default()
}

fn line(one: &Running, config: &Config, unclean: &BTreeSet<NodeName>) -> String {
    let is_surplus = one.orphan && find::exists(config, plain(&one.id));
    let indent = one.parents.len() * 2;
    let mark = |node| if unclean.contains(node) { " (UNCLEAN)" } else { "" };
    let nodes: String = one.nodes.iter().map(|node| format!(" {node}{}", mark(node))).collect();
    let marks: String = [
        (one.failed, " (FAILED)"),
        (one.blocked, " (blocked)"),
        (!one.managed, " (unmanaged)"),
        (is_surplus, " (more than clone-max allows)"),
        (one.orphan && !is_surplus, " (no longer configured)"),
    ]
    .into_iter()
    .filter_map(|(is_so, mark)| is_so.then_some(mark))
    .collect();
    let width = 24usize.saturating_sub(indent);
    let role = one.doing.as_deref().unwrap_or(one.role.as_str());
    format!("{:indent$}{:<width$} {:<28} {role}{nodes}{marks}", "", one.id, one.agent)
}
