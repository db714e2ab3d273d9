//! `--simple-status`: one line and an exit code, as Nagios wants them.

use rota_client::status_view::StatusView;

const EXIT_WARNING: u8 = 1;
/// The exit code when the cluster is unreachable.
pub const EXIT_CRITICAL: u8 = 2;

/// Returns the one-line Nagios status and its exit code.
pub fn render_simple_status(view: &StatusView) -> (String, u8) {
    let mut problems = Vec::new();
    if view.dc.is_none() {
        problems.push("No DC".to_owned());
    }
    for node in &view.snapshot.nodes {
        let state = match node {
            node if node.unclean => "unclean",
            node if node.pending => "pending",
            node if node.standby && node.online => "standby",
            node if node.maintenance && node.online => "maintenance",
            node if !node.online => "offline",
            _ => continue,
        };
        // Standby and maintenance are deliberate, so they are not reported as problems.
        if !matches!(state, "standby" | "maintenance") {
            problems.push(format!("{state} node: {}", node.name));
        }
    }
    if problems.is_empty() {
        let plural = |count: usize| if count == 1 { "" } else { "s" };
        let online = view.snapshot.nodes.iter().filter(|node| node.online).count();
        let count = view.snapshot.count;
        let line = format!(
            "CLUSTER OK: {online} node{} online, {count} resource instance{} configured",
            plural(online),
            plural(count)
        );
        return (line, 0);
    }
    (format!("CLUSTER WARN: {}", problems.join(", ")), EXIT_WARNING)
}
