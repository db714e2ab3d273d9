//! The status document of the web UI.

use rota_status::impact::FailureImpact;
use rota_status::{Health, Severity, Status};
use rota_types::NodeName;
use serde::Serialize;

#[derive(Serialize)]
struct StatusDocument<'a> {
    #[serde(flatten)]
    report: &'a Status,
    /// One element for each of the report's resources, in the same order.
    resource_health: Vec<ResourceHealth<'a>>,
    /// The impact of the current failure; `None` if there is no failure.
    impact: Option<FailureImpact>,
}

#[derive(Serialize)]
struct ResourceHealth<'a> {
    health: Health,
    severity: Severity,
    active_nodes: Vec<&'a NodeName>,
}

/// The report as JSON, with the health of each resource, so that the browser need not derive it.
///
/// # Errors
/// If serialization fails.
pub fn status_document(report: &Status) -> serde_json::Result<String> {
    let absent = report.absent_nodes();
    let resources = report.resources.iter().map(|resource| {
        let health = report.health_of(resource, &absent);
        let active_nodes = resource.active_nodes(&absent).collect();
        ResourceHealth { health, severity: health.severity(), active_nodes }
    });
    serde_json::to_string(&StatusDocument {
        report,
        resource_health: resources.collect(),
        impact: report.impact(),
    })
}
