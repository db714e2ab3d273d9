//! Asks the cluster whether it manages this instance.
//!
//! `CRM_meta_is_managed` would not do, because a recurring monitor keeps the environment that it was scheduled with.

use std::process::Command;
use std::time::Duration;

use crate::ocf::{AgentCall, Failure};
use crate::process::run_checked;

const STATUS_TIMEOUT: Duration = Duration::from_secs(20);

/// False if the resource is unmanaged, or if it, this node or the cluster is in maintenance.
pub(super) fn is_managed(call: &AgentCall) -> Result<bool, Failure> {
    let mut tool = Command::new("crm_mon");
    let status =
        run_checked(tool.args(["--output-as=xml", "--resource", call.resource()]), STATUS_TIMEOUT)?;
    let node = format!("<node name=\"{}\"", call.node());
    let mut instances =
        status.split("<resource ").skip(1).filter_map(|it| it.split_once("</resource>"));
    Ok(!instances.any(|(it, _)| it.contains(&node) && it.contains(" managed=\"false\"")))
}
