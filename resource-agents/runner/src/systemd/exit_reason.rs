//! Builds the exit reason for a systemd unit that is not running.

use super::state::{failed_result, property_value};

/// The failure that systemd recorded for a unit, if any.
pub(super) fn recorded_failure(unit: &str, properties: &str) -> Option<String> {
    let result = failed_result(properties, "Result")?;
    // The exit code or the signal; 0 where it was not the main process that failed.
    let has_number = matches!(result, "exit-code" | "signal" | "core-dump");
    let number =
        property_value(properties, "ExecMainStatus").filter(|number| has_number && *number != "0");
    let number = number.map(|number| format!(" {number}")).unwrap_or_default();
    Some(format!("{unit} has failed: {result}{number}"))
}

/// The last line of `systemctl`'s error output, skipping the "See ..." hint.
pub(super) fn last_error_line(stderr: &str) -> String {
    let is_meaningful = |line: &&str| !line.trim().is_empty() && !line.starts_with("See ");
    stderr.lines().rfind(is_meaningful).unwrap_or_default().to_owned()
}
