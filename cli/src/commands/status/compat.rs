//! Released functions that take a report without its conditions. New code must not use them.

use rota_status::trouble::Trouble;
use rota_status::{Conditions, StatusReport};

/// The cluster's name, quorum and DC.
pub fn headline(report: &StatusReport) -> String {
    super::render_headline(report, &Conditions::from_text(report))
}

/// The report as text.
pub fn text(report: &StatusReport) -> String {
    super::render_report(report, &Conditions::from_text(report))
}

/// All problems, with times in the local time zone.
pub fn troubles(report: &StatusReport) -> Vec<Trouble> {
    super::list_troubles(report, &Conditions::from_text(report))
}
