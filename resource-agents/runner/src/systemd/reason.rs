//! Why a unit does not run.

use super::state::value;

/// The failure that systemd recorded for a unit, if any.
pub(super) fn noted(unit: &str, properties: &str) -> Option<String> {
    let result = value(properties, "Result").filter(|result| !matches!(*result, "" | "success"))?;
    // The exit code or the signal; 0 where it was not the main process that failed.
    let has_number = matches!(result, "exit-code" | "signal" | "core-dump");
    let number = value(properties, "ExecMainStatus").filter(|number| has_number && *number != "0");
    let number = number.map(|number| format!(" {number}")).unwrap_or_default();
    Some(format!("{unit} has failed: {result}{number}"))
}

/// The last line of `systemctl`'s error output, skipping the "See ..." hint.
pub(super) fn last_words(stderr: &str) -> String {
    let says_something = |line: &&str| !line.trim().is_empty() && !line.starts_with("See ");
    stderr.lines().rfind(says_something).unwrap_or_default().to_owned()
}
