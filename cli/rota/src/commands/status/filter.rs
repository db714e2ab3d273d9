//! `rota status NODE | RESOURCE | failures`: filters the report.

use rota_cib::suggest::closest_match;
use rota_edit::error::Error;
use rota_status::{ResourceReport, Status};
use rota_types::strip_instance_suffix;

use crate::commands::stonith::find_node_name;

/// The argument that selects only problems.
const FAILURES_KEYWORD: &str = "failures";

/// Restricts the report to one node or resource.
///
/// # Errors
/// When no node or resource has that name.
pub fn filter_report(report: &mut Status, name: &str) -> Result<(), Error> {
    // An exact resource id takes precedence over a case-insensitive match with a node name.
    let is_resource = |resource: &ResourceReport| {
        strip_instance_suffix(&resource.id) == name
            || resource.parents.iter().any(|parent| parent == name)
    };
    let is_exact = name == FAILURES_KEYWORD || report.resources.iter().any(is_resource);
    let node = find_node_name(report, name).filter(|_| !is_exact).map(str::to_owned);
    let name = node.as_deref().unwrap_or(name);
    let is_match = |resource: &ResourceReport| {
        resource.id == name
            || resource.id.split(':').next() == Some(name)
            || resource.parents.iter().any(|parent| parent == name)
    };
    if name == FAILURES_KEYWORD {
        report
            .resources
            .retain(|resource| resource.failed || resource.blocked || resource.nodes.is_empty());
    } else if report.all_nodes().any(|node| node.name.as_str() == name) {
        report.nodes.retain(|node| node.name.as_str() == name);
        report.remotes.retain(|remote| remote.node.name.as_str() == name);
        report.resources.retain(|resource| resource.nodes.iter().any(|node| node.as_str() == name));
        report.failures.retain(|failure| failure.node.as_str() == name);
        report.fencing_history.retain(|event| event.target.as_str() == name);
        report.fencing_now.retain(|pending| pending.target.as_str() == name);
    } else if report.resources.iter().any(is_match) {
        let ids: Vec<_> =
            report.resources.iter().filter(|resource| is_match(resource)).cloned().collect();
        // Ignore clone instance numbers: a failure may be recorded with none, or with an outdated one.
        let is_selected = |id: &str| {
            ids.iter()
                .any(|resource| strip_instance_suffix(&resource.id) == strip_instance_suffix(id))
        };
        report.failures.retain(|failure| is_selected(&failure.resource));
        report.resources = ids;
        report.fencing_history.clear();
    } else {
        return Err(unknown_name_error(report, name));
    }
    report.pending.retain(|action| name == FAILURES_KEYWORD || action.contains(name));
    Ok(())
}

fn unknown_name_error(report: &Status, name: &str) -> Error {
    if name.starts_with('-') {
        return Error::Usage(format!(
            "'{name}' is not a valid option here; 'rota status' prints the status once. For crm_mon's options, use: rota compat crm_mon {name}"
        ));
    }
    let parts =
        ["resources", "nodes", "cluster", "quorum", "xml", "wait", "query", FAILURES_KEYWORD];
    let nodes = report.all_nodes().map(|node| node.name.as_str());
    let resources = report.resources.iter().flat_map(|resource| {
        resource
            .parents
            .iter()
            .chain([&resource.id])
            .map(|id| id.split(':').next().unwrap_or_default())
    });
    let suggestion = closest_match(name, nodes.chain(resources).chain(parts));
    let suggestion = suggestion.map_or_else(
        || "'rota status' lists all nodes and resources".to_owned(),
        |suggestion| format!("did you mean 'rota status {suggestion}'?"),
    );
    Error::Refused(format!("there is no node and no resource '{name}'; {suggestion}"))
}
