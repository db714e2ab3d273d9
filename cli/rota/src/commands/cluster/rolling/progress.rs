//! The progress of a rolling maintenance. It is stored in node attributes, so that any node can resume it.
//!
//! The command to run is not stored: a user who can write node attributes could otherwise run commands as root.

use std::collections::BTreeMap;

use rota_cib::Cib;
use rota_cib::change::{Change, Configure, diff};
use rota_cib::constraint::Role;
use rota_client::agents::HostAgents;
use rota_client::client::{Client, OpHistory};
use rota_client::host::clock::{now, zone};
use rota_client::transaction::MAX_ATTEMPTS;
use rota_edit::error::Error;
use rota_edit::{Context, EditRequest};
use rota_protocol::rolling::{ROLLING_ATTRIBUTE, RollingConflict};
use rota_status::Status;

/// The phase of each node that is not finished.
pub(super) type Progress = BTreeMap<String, Phase>;

/// How far one node has come. The counts are those from before it was drained.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Queued,
    /// The node is in standby, and its command has not succeeded yet.
    Draining(InstanceCounts),
    /// The node must return with another boot id than this one.
    Rebooting(InstanceCounts, String),
    /// The node has left standby, and its resources must start.
    Recovering(InstanceCounts),
}

/// The working resource instances of the whole cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct InstanceCounts {
    pub active: usize,
    pub promoted: usize,
}

impl InstanceCounts {
    pub fn of(status: &Status) -> Self {
        let absent = status.absent_nodes();
        let working = || status.resources.iter().filter(|it| it.is_active(&absent) && !it.failed);
        Self {
            active: working().count(),
            promoted: working().filter(|it| Role::parse(&it.role) == Some(Role::Promoted)).count(),
        }
    }
}

impl Phase {
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Queued => "queued",
            Self::Draining(_) => "draining",
            Self::Rebooting(..) => "rebooting",
            Self::Recovering(_) => "recovering",
        }
    }

    fn encode(&self) -> String {
        let name = self.name();
        match self {
            Self::Queued => name.to_owned(),
            Self::Draining(counts) | Self::Recovering(counts) => {
                format!("{name}:{}:{}", counts.active, counts.promoted)
            }
            Self::Rebooting(counts, boot) => {
                format!("{name}:{}:{}:{boot}", counts.active, counts.promoted)
            }
        }
    }

    fn decode(text: &str) -> Option<Self> {
        let counts = |active: &str, promoted: &str| {
            Some(InstanceCounts { active: active.parse().ok()?, promoted: promoted.parse().ok()? })
        };
        Some(match text.split(':').collect::<Vec<_>>()[..] {
            ["queued"] => Self::Queued,
            ["draining", active, promoted] => Self::Draining(counts(active, promoted)?),
            ["rebooting", active, promoted, boot] => {
                Self::Rebooting(counts(active, promoted)?, boot.to_owned())
            }
            ["recovering", active, promoted] => Self::Recovering(counts(active, promoted)?),
            _ => return None,
        })
    }
}

/// The stored progress.
pub(super) fn read() -> Result<Progress, Error> {
    from_cib(&Client::connect()?.cib_and_local_node(OpHistory::Omit)?.0)
}

fn from_cib(cib: &Cib) -> Result<Progress, Error> {
    let phases = cib.config.nodes.iter().filter_map(|node| {
        let value = node.attributes.iter().find_map(|set| set.get(ROLLING_ATTRIBUTE))?;
        let invalid = || Error::Refused(format!("the attribute {ROLLING_ATTRIBUTE} of {0} is invalid; remove it: rota node attribute {0} {ROLLING_ATTRIBUTE}=", node.uname));
        Some(Phase::decode(value).map(|phase| (node.uname.to_string(), phase)).ok_or_else(invalid))
    });
    phases.collect()
}

/// Replaces the progress, and sets standby to match, in one commit. It fails unless the stored progress is `old`, so
/// two commands never drain different nodes.
pub(super) fn replace(old: &Progress, new: &Progress) -> Result<(), Error> {
    let mut client = Client::connect()?;
    client.catch_up()?;
    for _ in 0..MAX_ATTEMPTS {
        let (cib, _) = client.cib_and_local_node(OpHistory::Omit)?;
        if from_cib(&cib)? != *old {
            return Err(Error::Stale(RollingConflict::Superseded.to_string()));
        }
        let mut edited = cib.clone();
        for node in cib
            .config
            .nodes
            .iter()
            .filter(|node| old.get(node.uname.as_str()) != new.get(node.uname.as_str()))
        {
            let phase = new.get(node.uname.as_str());
            let value =
                format!("{ROLLING_ATTRIBUTE}={}", phase.map(Phase::encode).unwrap_or_default());
            let standby = match phase.filter(|_| !node.is_witness()) {
                Some(Phase::Draining(_)) => Some("standby=on"),
                Some(Phase::Recovering(_)) => Some("standby="),
                // The drain is undone.
                Some(Phase::Queued) if old.contains_key(node.uname.as_str()) => Some("standby="),
                Some(Phase::Queued | Phase::Rebooting(..)) | None => None,
            };
            let words = ["node", "attribute", &node.uname, &value]
                .into_iter()
                .chain(standby)
                .map(str::to_owned);
            let agents = HostAgents::default();
            let context = Context {
                cib: &edited,
                agents: &agents,
                local_node: None,
                now: now(),
                scheduler_context: None,
                zone: zone(),
                softdog_device: rota_client::host::watchdogs::selected_softdog,
            };
            if let Some(config) = EditRequest::parse(&Vec::from_iter(words))?.run(&context)?.config
            {
                edited.config = config;
            }
        }
        let (base, edits) = (Some(cib.header.version), diff(&cib.config, &edited.config));
        match client.commit_step(Change::Configure(Configure {
            base,
            edits,
            ..Configure::default()
        })) {
            Err(Error::Stale(_)) => {}
            result => return result,
        }
    }
    Err(Error::Stale(
        "could not record the progress, because other clients keep changing the configuration"
            .to_owned(),
    ))
}
