//! Items that only earlier releases used. New code must not use them.

/// [`crate::web::render_status`] for a report without its conditions.
///
/// # Errors
/// If serialization fails.
pub fn status_json(report: &rota_status::StatusReport) -> serde_json::Result<String> {
    crate::web::render_status(report, &rota_status::Conditions::from_text(report))
}
