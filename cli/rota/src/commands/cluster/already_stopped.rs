//! Makes `rota cluster stop` idempotent on a stopped host.

use rota_client::client::socket_path;
use rota_client::host::config_directory;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_settings::{DaemonLiveness, markers};

use super::start_stop::{self, TargetHosts};
use super::{daemon, ssh};

/// Whether the daemon has exited and left no resources running. False after a crash.
pub(super) fn is_stopped_cleanly() -> bool {
    let socket = socket_path();
    // The socket is in the run directory.
    socket.parent().is_some_and(markers::is_host_idle) && !daemon::is_daemon_running(&socket)
}

/// Reports that this node is stopped, and checks other named hosts over ssh: a closed port does not prove a clean stop.
///
/// # Errors
/// When another named host is unreachable, or is still running: a stopped node cannot stop other nodes.
pub(super) fn report_already_stopped(args: &CommandArgs<'_>) -> Result<(), Error> {
    let config_dir = config_directory(None);
    let targets_other_hosts =
        !args.positionals().is_empty() || args.has_option("--all") && config_dir.is_provisioned();
    let others = if targets_other_hosts {
        let (local_node, known) = start_stop::local_and_member_names(&config_dir)?;
        TargetHosts::from_args(args, &local_node, &known)?.other_hosts
    } else {
        Vec::new()
    };
    let members = config_dir.roster()?.members;
    let mut others_known = members.iter().filter(|member| others.contains(&member.name));
    if let Some(up) = others_known.find(|member| member.probe_daemon() != DaemonLiveness::Ended) {
        return Err(Error::NoDaemon(format!(
            "cannot stop node {} from here, because the cluster has already been stopped on this host: run the \
             command on that node, or on another running node",
            up.name
        )));
    }
    out!("This node has already left the cluster.");
    let remote_args = ["cluster", "stop"];
    ssh::print_results(&ssh::run_on_nodes(&others, &remote_args), &remote_args)
}
