//! A cluster that has gone on without some of its hosts ('rota cluster recover', 'rota cluster node
//! remove'), and they come back.
//!
//! They have the cluster's keys and a log in which they are a majority: on their own they would found the old
//! cluster again, fence the present one, and run its services a second time. So whoever is told by a node
//! that it is none any more does not ask to lead until it has been taken into a view. A cluster that lives
//! takes its hosts in again whatever one member says; only hosts that have all come back from outside stay
//! there. That is kept on disk, since who said it may be off at their next start.

use std::collections::BTreeMap;
use std::error::Error;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use rota_ids::{NodeId, NodeName, Text};
use rota_node::Event;
use rota_node::report::StatusReport;
use rota_node::state::ClusterState;
use rota_settings::Directory;
use tokio_rustls::rustls::{AlertDescription, Error as TlsError};
use tonic::metadata::MetadataMap;
use tonic::{Code, Status};

use crate::clock::WrongClock;
use crate::life;
use crate::node_loop::{Input, Inputs};

/// What a host that is no node any more hears.
const NO_NODE: &str = "you are no node of this cluster any more";

/// Where a caller says its name: who refuses it has forgotten that.
const NAME: &str = "rota-node";

/// How long a node counts as without a log: it says so all the time. (Who had just joined, and was lost, was said to
/// have lost it.)
const ASKS_AGAIN: Duration = rota_node::limits::RESEND_SEAT.saturating_mul(5);

/// How long a caller that was refused is spoken of: it tries again all the time.
const CALLS_AGAIN: Duration = Duration::from_secs(10);

/// How often a host that stays out is kept from leading; each time holds for longer.
const AGAIN_AFTER: Duration = Duration::from_millis(500);

/// What is known here of hosts that the cluster has gone on without. Clones are the same.
#[derive(Clone)]
pub struct GoneOn(Arc<Known>);

struct Known {
    mark: PathBuf,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    /// This life has been in a view: the cluster that it knows lives.
    is_in: bool,
    /// Who says that this host is no node any more, by name.
    without_us: Option<String>,
    /// The mark says so, too.
    is_marked: bool,
    /// A host that runs and has other keys.
    other_keys: Option<(NodeId, Instant)>,
    /// A host that runs and with which nobody can talk because of a clock.
    wrong_clock: Option<(NodeId, WrongClock, Instant)>,
    /// Hosts that have called and are no nodes any more.
    callers: BTreeMap<NodeId, (String, Instant)>,
    /// Nodes that have no log and ask to be let learn.
    without_log: BTreeMap<NodeId, Instant>,
}

/// What people are to know of it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Told {
    /// Who says that this host is no node any more.
    pub without_us: Option<String>,
    /// A host that answers, and neither side knows the other's keys.
    pub other_keys: Option<NodeId>,
    /// A host that answers, and whose clock keeps the two from talking.
    pub wrong_clock: Option<(NodeId, WrongClock)>,
    /// Hosts that run and are no nodes any more.
    pub outside: Vec<String>,
    /// Nodes that have no log.
    pub without_log: Vec<NodeId>,
}

/// The refusal of a host that is no node any more.
pub fn refusal() -> Status {
    Status::permission_denied(NO_NODE)
}

/// Whether a peer has refused us for that.
pub fn is_refusal(status: &Status) -> bool {
    status.code() == Code::PermissionDenied && status.message() == NO_NODE
}

/// Says who calls.
pub fn sign(metadata: &mut MetadataMap, me: &str) {
    if let Ok(name) = me.parse() {
        metadata.insert(NAME, name);
    }
}

/// Forgets that others have gone on: this host begins a cluster anew.
///
/// # Errors
/// When the disk refuses.
pub fn forget(state_dir: &Path) -> std::io::Result<()> {
    remove(&mark(state_dir))
}

fn remove(mark: &Path) -> std::io::Result<()> {
    match std::fs::remove_file(mark) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

fn mark(state_dir: &Path) -> PathBuf {
    state_dir.join("gone-on-without-us")
}

impl GoneOn {
    /// What an earlier life was told still holds.
    pub fn open(state_dir: &Path) -> Self {
        let mark = mark(state_dir);
        let without_us = std::fs::read_to_string(&mark).ok().map(|name| name.trim().to_owned());
        let is_marked = without_us.is_some();
        let seen = Mutex::new(Seen { without_us, is_marked, ..Seen::default() });
        Self(Arc::new(Known { mark, seen }))
    }

    fn change<T>(&self, change: impl FnOnce(&mut Seen) -> T) -> T {
        change(&mut self.0.seen.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// A node has refused this host.
    pub fn without_us(&self, by: NodeId, directory: &Directory, inputs: &Inputs) {
        if self.change(|seen| seen.is_in) {
            return;
        }
        // At once: a moment later this host might lead others that have come back.
        inputs.send(Input::Event(Event::StandBack));
        if self.change(|seen| seen.without_us.is_some()) {
            return;
        }
        let members = directory.roster().unwrap_or_default().members;
        let name = members.into_iter().find(|member| member.node_id == by);
        let name = name.map_or_else(|| format!("node {by}"), |member| member.name);
        tracing::warn!("{name} says that this host is no node of the cluster any more");
        let marked = life::replace(&self.0.mark, name.as_bytes());
        if let Err(error) = &marked {
            tracing::error!("that is not known at the next start: {error:#}");
        }
        self.change(|seen| (seen.without_us, seen.is_marked) = (Some(name), marked.is_ok()));
    }

    /// A host answers, and one side does not know the other's keys.
    pub fn other_keys(&self, peer: NodeId) {
        self.change(|seen| seen.other_keys = Some((peer, Instant::now())));
    }

    /// A host answers, and one side's clock is wrong.
    pub fn wrong_clock(&self, peer: NodeId, clock: WrongClock) {
        self.change(|seen| seen.wrong_clock = Some((peer, clock, Instant::now())));
    }

    /// A host has called that is no node any more.
    pub fn refused(&self, caller: NodeId, metadata: &MetadataMap) {
        let name = metadata.get(NAME).and_then(|name| name.to_str().ok()).map(NodeName::from);
        let name = name.filter(|name| name.check().is_ok());
        let name = name.map_or_else(|| format!("node {caller}"), |name| name.to_string());
        self.change(|seen| seen.callers.insert(caller, (name, Instant::now())));
    }

    /// A node has no log, and asks who leads to let it learn.
    pub fn has_no_log(&self, node: NodeId) {
        self.change(|seen| seen.without_log.insert(node, Instant::now()));
    }

    /// What people are to know.
    pub fn told(&self) -> Told {
        self.change(|seen| {
            seen.other_keys.take_if(|(_, met)| met.elapsed() >= CALLS_AGAIN);
            seen.wrong_clock.take_if(|(_, _, met)| met.elapsed() >= CALLS_AGAIN);
            seen.callers.retain(|_, (_, called)| called.elapsed() < CALLS_AGAIN);
            seen.without_log.retain(|_, asked| asked.elapsed() < ASKS_AGAIN);
            Told {
                without_us: seen.without_us.clone(),
                other_keys: seen.other_keys.map(|(peer, _)| peer),
                wrong_clock: seen.wrong_clock.map(|(peer, clock, _)| (peer, clock)),
                outside: seen.callers.values().map(|(name, _)| name.clone()).collect(),
                without_log: seen.without_log.keys().copied().collect(),
            }
        })
    }

    /// Keeps this host from leading while it is outside; over when it has been taken into a view.
    pub async fn stay_out(self, inputs: Inputs) {
        // Nobody has been asked yet, and whoever leads others that come back at this moment could not be
        // told in time.
        inputs.send(Input::Event(Event::StandBack));
        loop {
            tokio::time::sleep(AGAIN_AFTER).await;
            match inputs.look(|node, _| node.is_quorate()).await {
                None => return,
                Some(true) => return self.taken_in(),
                Some(false) if self.is_outside().await => {
                    inputs.send(Input::Event(Event::StandBack));
                }
                Some(false) => {}
            }
        }
    }

    /// Whether others have gone on without this host. People who know better remove the mark.
    async fn is_outside(&self) -> bool {
        if self.change(|seen| seen.is_marked)
            && matches!(tokio::fs::try_exists(&self.0.mark).await, Ok(false))
        {
            tracing::info!("{} was removed: this host may lead again", self.0.mark.display());
            self.change(|seen| (seen.without_us, seen.is_marked) = (None, false));
        }
        self.change(|seen| seen.without_us.is_some())
    }

    /// The cluster that this host belongs to lives: whoever refused it belongs to another one.
    fn taken_in(&self) {
        let was_outside = self.change(|seen| {
            (seen.is_in, seen.is_marked) = (true, false);
            seen.without_us.take().is_some()
        });
        if was_outside && let Err(error) = remove(&self.0.mark) {
            tracing::error!(%error, "removing {}", self.0.mark.display());
        }
    }
}

impl Told {
    /// Puts into a report what people are to know. Whoever recovered a cluster from a host that others live
    /// without would found a second one: that advice goes.
    pub fn add_to(&self, report: &mut StatusReport, state: &ClusterState) {
        // A member that is heard may know newer keys for a moment.
        let other_keys = self.other_keys.filter(|_| !report.quorum);
        if self.without_us.is_some() || other_keys.is_some() || self.wrong_clock.is_some() {
            report.warnings.retain(|warning| !warning.contains("rota cluster recover"));
        }
        let name = |node: NodeId| {
            state.name_of(node).map_or_else(|| format!("node {node}"), ToString::to_string)
        };
        if let Some((peer, clock)) = self.wrong_clock {
            report.warnings.push(clock.warning(&name(peer)));
        }
        if let Some(by) = &self.without_us {
            report.warnings.push(
                format!(
                    "{by} says that this host is no node of the cluster any more: it has gone on without \
                     it. This host starts nothing. 'rota cluster destroy' here, 'rota cluster token' on \
                     {by}, then join with that line"
                )
                .into(),
            );
        } else if let Some(by) = other_keys {
            let by = name(by);
            report.warnings.push(
                format!(
                    "{by} runs and has other keys than this host, as after 'rota cluster node remove'. Do \
                     not recover a cluster from this host. If {by} does not list it as a node: 'rota \
                     cluster destroy' here, 'rota cluster token' on {by}, then join with that line"
                )
                .into(),
            );
        }
        report.warnings.extend(self.too_few_logs(report));
        // People were told to destroy a host that had just joined anew.
        let told_apart = |name: &String| match state.node_named(&name.as_str().into()) {
            Some(_) => format!("an earlier {name} (not the present node of that name)"),
            None => name.clone(),
        };
        if !self.outside.is_empty() {
            report.warnings.push(
                format!(
                    "running, and no nodes of this cluster any more: {}. They hold an old state of it, \
                     from which they might start its services: 'rota cluster destroy' there, then join \
                     anew, or switch them off",
                    self.outside.iter().map(told_apart).collect::<Vec<_>>().join(", ")
                )
                .into(),
            );
        }
    }
}

impl Told {
    /// Who has no log has no vote. When too few are left, nobody will ever lead.
    fn too_few_logs(&self, report: &StatusReport) -> Option<Text> {
        let voters = report.nodes.iter().filter(|node| node.votes);
        let (lost, left): (Vec<_>, Vec<_>) =
            voters.partition(|node| self.without_log.contains(&NodeId(node.id)));
        (!report.quorum && !lost.is_empty() && left.len() <= lost.len()).then(|| {
            let names: Vec<&str> = lost.iter().map(|node| node.name.as_str()).collect();
            format!(
                "{} have lost their logs, and the others are no majority: nobody can lead any more. Is a disk \
                 missing there ('findmnt -T /var/lib/rota')? Then 'rota cluster stop', mount it, 'rota cluster \
                 start'. Only if the logs are gone for good: stop these hosts, go on from a log that is left \
                 ('rota cluster recover' here), then 'rota cluster destroy' and 'rota cluster join' there",
                names.join(" and ")
            )
            .into()
        })
    }
}

/// Whether somebody could not be talked to because one side does not believe the other's certificate.
pub fn is_about_keys(error: &(dyn Error + 'static)) -> bool {
    of_tls(error).is_some()
}

/// Whether a peer whose certificate we believe does not believe ours: its cluster has changed the keys since, and
/// waited for this host no more. (Who is a stranger is found out before it can answer.)
pub fn refuses_our_keys(ended: &(dyn Error + 'static)) -> bool {
    // All authorities of a cluster have one name: to a newer one ours look like its own, badly signed.
    const REFUSALS: [AlertDescription; 2] =
        [AlertDescription::UnknownCA, AlertDescription::DecryptError];
    matches!(of_tls(ended), Some(TlsError::AlertReceived(alert)) if REFUSALS.contains(alert))
}

/// What TLS says of it.
pub fn of_tls<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a TlsError> {
    let mut next = Some(error);
    while let Some(error) = next {
        // An error of TLS is wrapped in one of the system, which does not name it as its source.
        let wrapped = error.downcast_ref::<std::io::Error>().and_then(std::io::Error::get_ref);
        let tls = wrapped.and_then(|inner| inner.downcast_ref::<TlsError>());
        let tls = tls.or_else(|| error.downcast_ref());
        if let Some(TlsError::InvalidCertificate(_) | TlsError::AlertReceived(_)) = tls {
            return tls;
        }
        next = error.source();
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A disk was mounted late, and people gave up what was on it.
    #[test]
    fn whoever_has_lost_a_log_looks_for_its_disk_first() {
        let nodes = [1, 2, 3].map(|id: u32| {
            let name = format!("n{id}");
            serde_json::json!({"id": id, "name": name, "state": "online", "votes": true, "life": null})
        });
        let report: StatusReport = serde_json::from_value(serde_json::json!({
            "cluster": "shop", "via": "n3", "dc": null, "quorum": false, "fencing": true, "term": 1, "view": 1,
            "nodes": nodes, "resources": [], "failures": [], "fencing_history": [],
            "fencing_now": [], "pending": [], "warnings": []
        }))
        .unwrap();
        let told = Told { without_log: vec![NodeId(1), NodeId(2)], ..Told::default() };
        let said = told.too_few_logs(&report).unwrap();
        let (first, _) = said.split_once("rota cluster recover").unwrap();
        assert!(first.contains("findmnt"), "{said}");
    }

    /// The wrong host was recovered and is given up; those that were right run already.
    #[test]
    fn who_removes_the_mark_need_not_start_the_daemon_anew() {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let state = tempfile::tempdir().unwrap();
        std::fs::write(mark(state.path()), "n3").unwrap();
        let gone_on = GoneOn::open(state.path());
        assert!(runtime.block_on(gone_on.is_outside()));
        forget(state.path()).unwrap();
        assert!(!runtime.block_on(gone_on.is_outside()));
        assert_eq!(gone_on.told(), Told::default());
        // A full disk took no mark: that is no word of people.
        gone_on.change(|seen| seen.without_us = Some("n3".to_owned()));
        assert!(runtime.block_on(gone_on.is_outside()));
    }
}
