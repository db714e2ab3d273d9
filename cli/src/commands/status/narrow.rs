//! `rota status NODE | RESOURCE | failures`: filters the report.

use rota_cib::near::nearest;
use rota_ids::leaf;
use rota_status::{ResourceReport, StatusReport};

use crate::commands::stonith::node_named;
use crate::error::Error;

/// The argument that selects only problems.
const FAILURES: &str = "failures";

/// Restricts the report to one node or resource.
///
/// # Errors
/// When there is neither of that name.
pub fn narrow(report: &mut StatusReport, what: &str) -> Result<(), Error> {
    // A resource id, which must match exactly, takes precedence over a node in another case.
    let is_resource = |one: &ResourceReport| {
        leaf(&one.id) == what || one.parents.iter().any(|parent| parent == what)
    };
    let is_exact = what == FAILURES || report.resources.iter().any(is_resource);
    let node = node_named(report, what).filter(|_| !is_exact).map(str::to_owned);
    let what = node.as_deref().unwrap_or(what);
    let is_meant = |one: &ResourceReport| {
        one.id == what
            || one.id.split(':').next() == Some(what)
            || one.parents.iter().any(|parent| parent == what)
    };
    if what == FAILURES {
        report.resources.retain(|one| one.failed || one.blocked || one.nodes.is_empty());
    } else if report.each_node().any(|node| node.name.as_str() == what) {
        report.nodes.retain(|node| node.name.as_str() == what);
        report.remotes.retain(|remote| remote.node.name.as_str() == what);
        report.resources.retain(|one| one.nodes.iter().any(|node| node.as_str() == what));
        report.failures.retain(|failure| failure.node.as_str() == what);
        report.fencing_history.retain(|past| past.target.as_str() == what);
        report.fencing_now.retain(|now| now.target.as_str() == what);
    } else if report.resources.iter().any(is_meant) {
        let ids: Vec<_> = report.resources.iter().filter(|one| is_meant(one)).cloned().collect();
        // A failure may be recorded without an instance number, or with an earlier one.
        let is_one = |id: &str| ids.iter().any(|one| leaf(&one.id) == leaf(id));
        report.failures.retain(|failure| is_one(&failure.resource));
        report.resources = ids;
        report.fencing_history.clear();
    } else {
        return Err(unknown(report, what));
    }
    report.pending.retain(|going| what == FAILURES || going.contains(what));
    Ok(())
}

fn unknown(report: &StatusReport, what: &str) -> Error {
    if what.starts_with('-') {
        return Error::Usage(format!(
            "'{what}' is not a valid option here; 'rota status' prints the status once. For crm_mon's options, use: rota compat crm_mon {what}"
        ));
    }
    let parts = ["resources", "nodes", "cluster", "quorum", "xml", "wait", "query", FAILURES];
    let nodes = report.each_node().map(|node| node.name.as_str());
    let resources = report.resources.iter().flat_map(|one| {
        one.parents.iter().chain([&one.id]).map(|id| id.split(':').next().unwrap_or_default())
    });
    let near = nearest(what, nodes.chain(resources).chain(parts));
    let near = near.map_or_else(
        || "'rota status' lists all nodes and resources".to_owned(),
        |near| format!("did you mean 'rota status {near}'?"),
    );
    Error::Refused(format!("there is no node and no resource '{what}'; {near}"))
}
