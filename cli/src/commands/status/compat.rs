//! Released functions that work on plain text, or on a report without its conditions. New code must not use them.

use rota_status::problems::StatusProblem;
use rota_status::{Conditions, StatusReport};

use crate::args::CommandArgs;
use crate::error::Error;
use crate::output::Colour;

/// The cluster's name, quorum and DC.
pub fn headline(report: &StatusReport) -> String {
    super::render_headline(report, &Conditions::from_text(report))
}

/// The report as text.
pub fn text(report: &StatusReport) -> String {
    super::render_report(report, &Conditions::from_text(report))
}

/// All problems, with times in the local time zone.
pub fn troubles(report: &StatusReport) -> Vec<StatusProblem> {
    super::list_troubles(report, &Conditions::from_text(report))
}

/// The colour of a status line, chosen by its keywords.
pub fn colour(line: &str) -> Option<Colour> {
    let has = |words: &[&str]| words.iter().any(|word| line.contains(word));
    if line.starts_with("  ! ") || has(&["UNCLEAN", "(FAILED)", "(blocked)", "WITHOUT quorum"]) {
        Some(Colour::Red)
    } else if line.trim_start().starts_with("-> ") {
        Some(Colour::Cyan)
    } else if has(&[" standby", " maintenance", " offline", " Stopped", "(unmanaged)"]) {
        Some(Colour::Yellow)
    } else {
        None
    }
}

/// What `rota status` prints.
///
/// # Errors
/// When the daemon cannot answer, or the name is unknown.
pub fn page(args: &CommandArgs<'_>) -> Result<String, Error> {
    Ok(super::render_styled_page(args)?.into_plain())
}
