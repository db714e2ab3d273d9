//! The hosts of a Pacemaker cluster, and the scripts that a migration runs on them.

use std::net::IpAddr;

use rota_cib::node::NodeKind;
use rota_cib::{Cib, Config, remote};
use rota_edit::error::Error;

use crate::commands::cluster::ssh::{self, SshHost};

/// Prints `rota`'s version, and then one word for each fact that holds.
const SURVEY: &str = r#"
rota --version || exit
fact() { name=$1; shift; if "$@" >/dev/null 2>&1; then echo "$name"; fi; }
is_pacemakers() { [ -x "$1" ] && [ "$(basename "$(readlink -f "$1")")" != rota ]; }
has_fence_handler() { drbdadm dump all | grep fence-peer | grep -v /rota/tools; }
fact root [ "$(id -u)" = 0 ]
fact member-unit systemctl cat rotad.service
fact remote-unit systemctl cat rota-remoted.service
fact in-rota [ -e /etc/rota/rotad.toml -o -e /etc/rota/remote-identity -o -e /var/lib/rota/log ]
fact pacemaker-installed is_pacemakers /usr/sbin/pacemakerd
fact pacemaker-remote-installed is_pacemakers /usr/sbin/pacemaker-remoted
fact pacemaker systemctl is-active pacemaker.service
fact pacemaker-remote systemctl is-active pacemaker_remote.service
fact sbd systemctl is-active sbd.service
fact dlm grep -qsx dlm_controld /proc/[0-9]*/comm
fact drbd-handler has_fence_handler
"#;

/// What the survey of a host can find.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fact {
    Root,
    MemberUnit,
    RemoteUnit,
    InRotaCluster,
    PacemakerInstalled,
    PacemakerRemoteInstalled,
    PacemakerActive,
    PacemakerRemoteActive,
    SbdActive,
    DlmActive,
    /// A DRBD fence handler that finds Pacemaker's tools before Rota's.
    DrbdHandler,
}

const FACTS: [(&str, Fact); 11] = [
    ("root", Fact::Root),
    ("member-unit", Fact::MemberUnit),
    ("remote-unit", Fact::RemoteUnit),
    ("in-rota", Fact::InRotaCluster),
    ("pacemaker-installed", Fact::PacemakerInstalled),
    ("pacemaker-remote-installed", Fact::PacemakerRemoteInstalled),
    ("pacemaker", Fact::PacemakerActive),
    ("pacemaker-remote", Fact::PacemakerRemoteActive),
    ("sbd", Fact::SbdActive),
    ("dlm", Fact::DlmActive),
    ("drbd-handler", Fact::DrbdHandler),
];

/// The state of one host.
#[derive(Debug)]
pub(super) struct Survey {
    pub version: String,
    pub facts: Vec<Fact>,
}

impl Survey {
    pub fn has(&self, fact: Fact) -> bool {
        self.facts.contains(&fact)
    }
}

/// A member, remote node or guest.
#[derive(Clone, Debug)]
pub(super) struct Host {
    pub name: String,
    /// A member's address on each link. The first also serves ssh if the name does not resolve.
    pub addresses: Vec<IpAddr>,
    pub is_local: bool,
}

impl Host {
    /// The host on which this command runs, before its node name is known.
    pub fn local() -> Self {
        Self { name: "this host".to_owned(), addresses: Vec::new(), is_local: true }
    }

    /// Runs a shell script, and returns its output. `purpose` completes the phrase "could not".
    pub fn run(&self, purpose: &str, script: &str) -> Result<String, Error> {
        self.run_with_input(purpose, script, "")
    }

    /// Like [`Self::run`]. Secrets belong in `input`, because any user can read a command line.
    pub fn run_with_input(
        &self,
        purpose: &str,
        script: &str,
        input: &str,
    ) -> Result<String, Error> {
        let destination = SshHost { name: &self.name, address: self.addresses.first().copied() };
        let script = format!("PATH=/usr/sbin:/sbin:$PATH\n{script}");
        ssh::run_script((!self.is_local).then_some(&destination), &script, input).map_err(
            |reason| Error::Refused(format!("could not {purpose} on {}: {reason}", self.name)),
        )
    }

    pub fn survey(&self) -> Result<Survey, Error> {
        let output = self.run("run 'rota'", SURVEY)?;
        let found = FACTS.iter().filter(|(word, _)| output.lines().any(|line| line == *word));
        Ok(Survey {
            version: output.lines().next().unwrap_or_default().to_owned(),
            facts: found.map(|(_, fact)| *fact).collect(),
        })
    }
}

/// Runs `task` for all hosts at once, and returns the results in their order.
pub(super) fn in_parallel<T: Send>(hosts: &[Host], task: impl Fn(&Host) -> T + Sync) -> Vec<T> {
    std::thread::scope(|scope| {
        let threads = Vec::from_iter(hosts.iter().map(|host| scope.spawn(|| task(host))));
        let results = threads.into_iter().map(std::thread::ScopedJoinHandle::join);
        results.map(|it| it.unwrap_or_else(|panic| std::panic::resume_unwind(panic))).collect()
    })
}

/// Runs a script on all hosts at once. It fails only after every host has finished.
pub(super) fn run_on_all(hosts: &[Host], purpose: &str, script: &str) -> Result<(), Error> {
    in_parallel(hosts, |host| host.run(purpose, script)).into_iter().try_for_each(|it| it.map(drop))
}

/// The names of the members in a configuration.
pub(super) fn member_names(config: &Config) -> impl Iterator<Item = &str> {
    let members = config.nodes.iter().filter(|node| node.kind != Some(NodeKind::Remote));
    members.map(|node| node.uname.as_str())
}

/// The remote nodes and guests of `config` that were in use when `source` was exported.
pub(super) fn remote_hosts(source: &Cib, config: &Config) -> Vec<Host> {
    let mut defined =
        remote::definitions(config, rota_client::host::clock::now(), &rota_settings::system_zone());
    defined.retain(|it| !matches!(it.kind, remote::Kind::Replica(_)));
    let in_use = super::nodes_in_use(source, defined.iter().map(|it| it.name.0.clone()).collect());
    let hosts = defined.iter().filter(|it| in_use.contains(&it.name.0)).map(|it| Host {
        name: it.name.to_string(),
        addresses: Vec::from_iter(it.address),
        is_local: false,
    });
    hosts.collect()
}
