//! Parameters that the cluster supplies to an agent in place of the agent's defaults.

use std::time::Duration;

use rota_system::process::metadata::Metadata;

use crate::device::Params;
use crate::registry::ClusterToolPaths;

/// An agent's `shell_timeout` is the remaining time divided by this number.
const SHELL_TIMEOUT_DIVISOR: u32 = 4;

/// Values for parameters that the agent supports and that are not configured.
///
/// The login timeout is left alone, so that a dead device fails within seconds.
pub(crate) fn implied_values(
    params: &Params,
    metadata: &Metadata,
    tools: Option<&ClusterToolPaths>,
    remaining: Duration,
) -> Vec<(&'static str, String)> {
    let cmap = tools.map(|tools| tools.directory.join("corosync-cmapctl"));
    // Enforce a minimum, or the agent would give up too early.
    let seconds = |time: Duration, least: u64| Some(time.as_secs().max(least).to_string());
    let known = [
        ("power_timeout", seconds(remaining, 1)),
        ("shell_timeout", seconds(remaining / SHELL_TIMEOUT_DIVISOR, 3)),
        // The agent derives its disk reservation key with this tool; use Rota's instead of Corosync's.
        (
            "corosync_cmap_path",
            cmap.filter(|path| path.exists()).map(|path| path.display().to_string()),
        ),
    ];
    let is_missing = |name: &str| metadata.parameter(name).is_some() && params.get(name).is_none();
    let known = known.into_iter().filter(|(name, _)| is_missing(name));
    known.filter_map(|(name, value)| Some((name, value?))).collect()
}
