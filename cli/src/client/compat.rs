//! Reads what released programs and the daemon's log file state only as text.

/// Whether this is the error of an older `rota cluster destroy` on a host without a cluster.
pub fn is_already_destroyed(error: &str) -> bool {
    error.contains("holds no cluster")
}

/// Whether a log message confirms the fencing of a node.
pub fn logs_fencing_of(text: &str, node: &str) -> bool {
    text.starts_with(&format!("{node} is off"))
}

/// Whether a log message is about a single link, action request or monitor.
pub fn is_log_detail(text: &str) -> bool {
    let details = ["link ", " is reachable", "requesting ", "_monitor_", "was not scheduled"];
    details.iter().any(|part| text.contains(part))
}

/// Whether a line from `rota cluster join`, of any release, is its advice on the number of votes.
pub(crate) fn is_vote_hint(line: &str) -> bool {
    line.contains("--witness")
}

/// Whether the release that printed this help for `rota cluster join` can rejoin under a new name.
pub(crate) fn supports_rejoin(help: &str) -> bool {
    help.contains("--anew")
}
