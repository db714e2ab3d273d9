//! Connects the containers of bundles to this member.
//!
//! The scheduler describes a container as Pacemaker does, with a shared key and a control port. This module replaces
//! those with this host's Rota programs and a socket that identifies the replica. The replacements are not part of the
//! recorded resource definition, so an upgrade restarts no container.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use anyhow::{Context, Result};
use rota_cib::remote::Kind;
use rota_cib::resource::{Bundle, Resource};
use rota_engine::state::ClusterState;
use rota_execution::transition::ResourceOp;
use rota_host::bundle_replica::{HOST_VARIABLE, NAME_VARIABLE, PROGRAMS_DIR, SOCKET, SOCKET_DIR};
use rota_settings::Settings;
use rota_types::{NodeId, NodeName};
use tokio_stream::wrappers::UnixListenerStream;

use super::bundle_programs::BundlePrograms;
use super::service::GatewayServices;

const PACEMAKER_COMMAND: &str = "/usr/sbin/pacemaker-remoted";
const PACEMAKER_KEY: &str = " -v /etc/pacemaker/authkey:/etc/pacemaker/authkey";

/// Serves the sockets of the bundle replicas that have run on this host since it booted.
pub struct BundleReplicas {
    local_node: (NodeId, String),
    /// The parent of the per-replica socket directories. Containers mount a directory, so its socket can be replaced.
    sockets_dir: PathBuf,
    programs: BundlePrograms,
    services: GatewayServices,
    served_replicas: Mutex<BTreeSet<NodeName>>,
}

impl BundleReplicas {
    /// Creates the component without opening any replica sockets yet.
    pub fn new(settings: &Settings, services: GatewayServices) -> Self {
        Self {
            local_node: (settings.node_id, settings.node.clone()),
            sockets_dir: settings.run_dir.join("replicas"),
            programs: BundlePrograms::prepare(&settings.state_dir),
            services,
            served_replicas: Mutex::default(),
        }
    }

    /// Listens for the containers that an earlier daemon started.
    pub fn resume_listeners(&self) {
        for entry in std::fs::read_dir(&self.sockets_dir).into_iter().flatten().flatten() {
            self.listen(&NodeName::from(&*entry.file_name().to_string_lossy()));
        }
    }

    /// Rewrites an operation on a bundle container to use Rota's programs and socket. Other operations are unchanged.
    pub fn adapt_container_op(&self, mut op: ResourceOp, state: &ClusterState) -> ResourceOp {
        let guest = state.guest_of_resource(&op.resource).and_then(|id| state.remote(id));
        let Some(replica) = guest.filter(|it| matches!(it.kind, Kind::Replica(_))) else {
            return op;
        };
        let name = &replica.node.name;
        if op.operation == "start" {
            self.listen(name);
        }
        for (parameter, value) in &mut op.params {
            match parameter.as_str() {
                "run_cmd" if value == PACEMAKER_COMMAND => {
                    *value = format!("{PROGRAMS_DIR}/rota-remoted").into()
                }
                "run_opts" => {
                    *value =
                        (self.container_options(name, state) + &without_control_port(value)).into()
                }
                _ => {}
            }
        }
        op
    }

    fn container_options(&self, name: &NodeName, state: &ClusterState) -> String {
        let (host, socket) = (&self.local_node.1, self.sockets_dir.join(name.as_str()));
        let own = format!(
            "-e {NAME_VARIABLE}={name} -e {HOST_VARIABLE}={host} -v {}:{SOCKET_DIR}",
            socket.display()
        );
        let aliases = bundle_of(name, state).map(program_aliases).unwrap_or_default();
        let aliases = aliases.into_iter().map(|(it, path)| (self.programs.entry_point(it), path));
        self.programs.mounts().into_iter().chain(aliases).fold(own, |options, (source, target)| {
            format!("{options} -v {}:{target}:ro", source.display())
        })
    }

    fn listen(&self, name: &NodeName) {
        let mut listening = self.served_replicas.lock().unwrap_or_else(PoisonError::into_inner);
        if listening.contains(name) {
            return;
        }
        match self.serve(name) {
            Ok(()) => drop(listening.insert(name.clone())),
            Err(error) => {
                tracing::error!(
                    "could not create the socket through which the bundle container {name} connects to the cluster: \
                 {error:#}"
                )
            }
        }
    }

    fn serve(&self, name: &NodeName) -> Result<()> {
        let dir = self.sockets_dir.join(name.as_str());
        rota_settings::permissions::prepare_state_dir(&dir)?;
        // Bind through /proc/self/fd, because a Unix socket's path is limited to 108 bytes.
        let opened = std::fs::File::open(&dir)
            .context("could not open the directory of the socket through which a bundle container connects to the cluster")?;
        let short = format!("/proc/self/fd/{}/{SOCKET}", std::os::fd::AsRawFd::as_raw_fd(&opened));
        let connections =
            UnixListenerStream::new(rota_host::socket::listen(Path::new(&short), None)?);
        tokio::spawn(
            self.services
                .replica_router(name.clone(), self.local_node.0)
                .serve_with_incoming(connections),
        );
        Ok(())
    }
}

fn bundle_of<'s>(replica: &NodeName, state: &'s ClusterState) -> Option<&'s Bundle> {
    let (bundle, _) = replica.as_str().rsplit_once('-')?;
    match state.cib.config.top_level_resource(bundle)? {
        Resource::Bundle(bundle) => Some(bundle),
        _ => None,
    }
}

/// Further paths under which a container calls one of Rota's programs.
fn program_aliases(bundle: &Bundle) -> Vec<(&'static str, String)> {
    let builtin = bundle.primitive.as_ref().filter(|it| it.provider.as_deref() == Some("rota"));
    let agent = builtin.and_then(|it| it.agent.as_deref());
    let mut aliases = Vec::from_iter(
        agent.map(|it| ("rota-agent", format!("/usr/lib/ocf/resource.d/rota/{it}"))),
    );
    // A start script such as TripleO's kolla_start ends by executing Pacemaker's daemon. A mount point cannot be
    // created in a directory that is itself mounted from the host.
    let has_script = bundle.container.iter().any(|(name, _)| name == "run-command");
    let mounts_sbin = bundle.storage.iter().flatten().any(|(name, value)| {
        name == "target-dir" && Path::new(PACEMAKER_COMMAND).starts_with(value.as_str())
    });
    if has_script && !mounts_sbin {
        let names = [PACEMAKER_COMMAND, "/usr/sbin/pacemaker_remoted"];
        aliases.extend(names.map(|path| ("rota-remoted", path.to_owned())));
    }
    aliases
}

fn without_control_port(options: &str) -> String {
    let port = options
        .split(' ')
        .find_map(|arg| arg.strip_prefix("PCMK_remote_port="))
        .unwrap_or_default();
    let mapping = format!("{port}:{port}");
    let is_control = |arg: &&str| *arg == mapping || arg.ends_with(&format!(":{mapping}"));
    let options = options.replacen(PACEMAKER_KEY, "", 1);
    match options.split(" -p ").skip(1).filter_map(|rest| rest.split(' ').next()).find(is_control) {
        Some(arg) => options.replacen(&format!(" -p {arg} "), " ", 1),
        None => options,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_authkey_and_control_port_are_removed_from_container_options() {
        let given = format!(
            " -e PCMK_remote_port=3121{PACEMAKER_KEY} -p 10.0.0.1:80:80 -p 10.0.0.1:3121:3121 --user=root "
        );
        assert_eq!(
            without_control_port(&given),
            " -e PCMK_remote_port=3121 -p 10.0.0.1:80:80 --user=root "
        );
    }
}
