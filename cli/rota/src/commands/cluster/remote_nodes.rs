//! Remote and guest nodes in cluster-wide commands.

use rota_cib::change::{Change, NodeUpdate};
use rota_cib::{Cib, Config, Text, remote};
use rota_client::client::Client;
use rota_client::out;
use rota_edit::error::Error;
use rota_status::{NodeCondition, RemoteKind, RemoteReport, Status};

/// The remote and guest nodes that `config` defines and the cluster has not enrolled.
pub(crate) fn unenrolled(config: &Config, current: &Cib) -> Vec<Text> {
    let defined =
        remote::definitions(config, rota_client::host::clock::now(), &rota_settings::system_zone());
    let mut names: Vec<Text> = defined.into_iter().map(|it| it.name.0).collect();
    names.retain(|name| {
        !current.status.nodes.iter().any(|it| it.uname == *name && it.is_enrolled_remote())
    });
    names
}

/// Runs `configure`, which defines `nodes`. They were in use before, so they are enrolled in an unknown state, and
/// block the resources that they may be running.
pub(crate) fn enroll_as_unknown(
    client: &mut Client,
    nodes: &[Text],
    configure: impl FnOnce(&mut Client) -> Result<(), Error>,
) -> Result<(), Error> {
    if nodes.is_empty() {
        return configure(client);
    }
    let names = nodes.join(", ");

    let announced = nodes.iter().try_for_each(|name| {
        let other = vec![("remote_node".into(), Some("true".into()))];
        let (uname, expected) = (Some(name.clone()), Some("member".into()));
        client
            .commit_change(&Change::NodeState(NodeUpdate {
                id: name.clone(),
                uname,
                expected,
                other,
                ..NodeUpdate::default()
            }))
            .map(drop)
    });
    let result = announced.and_then(|()| configure(client));
    match &result {
        Ok(()) => out!(
            "These nodes block the resources that they may be running, until they have joined or are fenced: {names}"
        ),
        // The configuration may still commit.
        Err(Error::NoDaemon(_) | Error::TimedOut(_)) => {}
        Err(_) => {
            for node in nodes {
                client.commit_change(&Change::NodeGone { node: node.clone() })?;
            }
        }
    }
    result
}

/// Warns about the remote hosts whose resources a stop of all members cannot stop.
pub(super) fn warn_about_unreachable(report: &Status, can_commit: bool) {
    for node in report.remotes.iter().filter(|it| it.kind == RemoteKind::Remote).map(|it| &it.node)
    {
        if node.state == NodeCondition::Unclean || !can_commit && node.state.is_member() {
            out!(
                "The cluster cannot reach the remote node {}, so its resources may keep running. To stop them, run \
                 'systemctl stop rota-remoted' there.",
                node.name
            );
        }
    }
}

/// Fails if `name` is a remote or guest node, for a command that acts on the daemons of members. Without a local daemon
/// those nodes are not known.
pub(super) fn refuse_remote_node(name: &str) -> Result<(), Error> {
    let remotes = Client::connect().and_then(|mut client| client.status()).map(|it| it.remotes);
    let is_named = |it: &&RemoteReport| it.node.name.as_str().eq_ignore_ascii_case(name);
    let Some(remote) = remotes.iter().flatten().find(is_named) else { return Ok(()) };
    let (kind, remedy) = match &remote.parent {
        None => (
            "remote",
            "Run 'systemctl start rota-remoted' or 'systemctl stop rota-remoted' there".to_owned(),
        ),
        Some(parent) => ("guest", format!("It starts and stops with the resource {parent}")),
    };
    let name = &remote.node.name;
    Err(Error::Refused(format!(
        "{name} is a {kind} node, and this command applies only to members. {remedy}; to move its resources away, run \
         'rota node standby {name}'"
    )))
}
