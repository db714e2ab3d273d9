//! Builds status reports outside the event loop.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, OnceLock, PoisonError, Weak};

use rota_cib::Version;
use rota_cib::zone::Zone;
use rota_engine::SchedulerJob;
use rota_engine::planner::SchedulerRunId;
use rota_engine::report::{StatusBuilder, membership_status};
use rota_engine::state::ClusterState;
use rota_engine::status_snapshot::StatusSnapshot;
use rota_membership_net::Handle;
use rota_monitoring::HistoryStore;
use rota_rpc::admin::StatusReply;
use rota_settings::{ConfigDir, Settings};
use rota_status::{DetectionTimeSource, ResourceReport, SchedulerContext, Status as ClusterStatus};
use rota_types::{NodeId, Term, Text, WallTime};
use tonic::metadata::MetadataValue;
use tonic::{Response, Status};

use crate::access::UserAccess;
use crate::config;
use crate::fencing::reachability::{self, DeviceChecker};
use crate::fencing::watchdog_timeout::WatchdogTimeout;
use crate::inputs::InputSender;
use crate::peer::connections::PeerConnections;
use crate::peer::exclusion::ExclusionTracker;
use crate::peer::server::PeerListener;
use crate::peer::{heartbeat, link_status, links};
use crate::rpc::{Detail, run_blocking, shutting_down_error};
use crate::storage::disk_space::DiskSpace;
use crate::warning::HostWarning;
use rota_host::clock::now;

/// Why resources are stopped or unmanaged, by id.
type StopReasons = BTreeMap<Text, Text>;

/// Caches the stop reasons per CIB version, because every open web UI and monitor requests a report each second.
pub type ReasonCache = Mutex<Option<(Version, StopReasons)>>;

/// Builds status reports from the node's state and from the daemon's other components.
pub struct StatusReporter {
    /// The settings that the daemon started with.
    pub settings: Settings,
    /// The configuration directory, used to validate the current `rotad.toml`.
    pub directory: ConfigDir,
    /// The event loop's input queue, used to query the node's state.
    pub inputs: InputSender,
    /// The heartbeat thread, which reports the state of this node's links.
    pub heartbeat: Weak<Handle>,
    /// The peer connections, used to query the state of the other nodes' links.
    pub peers: Arc<PeerConnections>,
    /// The peer listener, which reports link addresses that cannot be used.
    pub listener: PeerListener,
    /// The source of warnings about removed nodes and TLS problems.
    pub exclusion: ExclusionTracker,
    /// The fence device checker, whose results show which nodes cannot be fenced.
    pub checker: DeviceChecker,
    /// The disk space monitor, used for low-space warnings.
    pub disk: DiskSpace,
    /// The watchdog device's timeout, used to warn if it is too short.
    pub watchdog_timeout: WatchdogTimeout,
    /// The cached reasons why resources are stopped; initially empty.
    pub reasons: ReasonCache,
    /// The cached simulations of health checks; initially empty.
    pub simulations: Arc<tokio::sync::Mutex<rota_status::evaluation::SimulationCache>>,
    /// The event history, used to warn if it cannot be read or written.
    pub history: Arc<OnceLock<HistoryStore>>,
}

impl StatusReporter {
    /// Encodes the report that a user may see. With `all_links` it includes the links of the other members.
    pub async fn render<T: Send + 'static>(
        self: &Arc<Self>,
        access: UserAccess,
        all_links: bool,
        detail: Detail,
        encode: fn(&ClusterStatus) -> serde_json::Result<T>,
    ) -> Result<T, Status> {
        let snapshot =
            self.inputs.query(StatusSnapshot::capture).await.ok_or_else(shutting_down_error)?;
        let members = snapshot.state.view.members.keys().copied();
        let others: Vec<_> =
            members.filter(|node| all_links && *node != self.settings.node_id).collect();
        let links = link_status::query_peer_links(&self.peers, others.into_iter()).await;
        let reporter = Arc::clone(self);
        run_blocking(move || {
            let mut report = reporter.filtered_report(snapshot, &access, detail)?;
            report.links.extend(links);
            encode(&report).map_err(|error| Status::internal(error.to_string()))
        })
        .await
    }

    pub(super) fn filtered_report(
        &self,
        mut snapshot: StatusSnapshot,
        access: &UserAccess,
        detail: Detail,
    ) -> Result<ClusterStatus, Status> {
        let full_cib = Arc::clone(&snapshot.state.cib);
        snapshot.state.cib = access.readable_cib(Arc::clone(&full_cib))?;
        if detail == Detail::Brief {
            return Ok(membership_status(
                &snapshot,
                &self.settings.node.as_str().into(),
                now().wall,
            ));
        }
        let mut report = self.build_report(&snapshot);
        if lacks_stop_reasons(&report) {
            // Compute the stop reasons from the unfiltered CIB, as the DC does.
            snapshot.state.cib = full_cib;
            let StatusSnapshot { state, leader, zone, .. } = &snapshot;
            let context = report.scheduler_context.clone();
            add_stop_reasons(&self.reasons, &mut report, zone, state.cib.header.version, || {
                compute_stop_reasons(state, context, *leader, zone)
            });
        }
        Ok(report)
    }

    /// Builds a report without applying ACLs. Blocks.
    pub fn build_report(&self, snapshot: &StatusSnapshot) -> ClusterStatus {
        let now = now().wall;
        let mut draft = StatusBuilder::new(snapshot, &self.settings.node.as_str().into(), now);
        let mut warnings = self.inspect_host(&mut draft.status, snapshot, now);
        if warnings.iter().any(HostWarning::makes_recovery_unsafe) {
            draft.withdraw_recovery_advice();
        }
        if warnings.iter().any(HostWarning::lacks_all_addresses) {
            warnings.retain(|warning| !matches!(warning, HostWarning::TooFewLogs { .. }));
        }
        let mut report = draft.finish();
        report.warnings.extend(warnings.iter().map(|warning| warning.to_string().into()));
        report.warned_nodes.extend(warnings.iter().filter_map(HostWarning::subject).cloned());
        let phases = report.fencing_now.iter_mut().map(|now| &mut now.phase);
        let outcomes = report.fencing_history.iter_mut().map(|past| &mut past.outcome);
        for text in phases.chain(outcomes).chain(&mut report.warnings) {
            *text = rota_events::with_node_names(text, &snapshot.state);
        }
        report.problems = report.problems(&snapshot.zone);
        report
    }

    /// Adds this host's links and timing to the report, and returns the warnings that are not in the cluster state.
    fn inspect_host(
        &self,
        report: &mut ClusterStatus,
        snapshot: &StatusSnapshot,
        now: WallTime,
    ) -> Vec<HostWarning> {
        let mut warnings = Vec::new();
        if let Some(net) = heartbeat::status(&self.heartbeat) {
            warnings = link_status::add_link_status(report, &snapshot.state, &net);
        }
        if let Some(detection) = &mut report.failure_detection
            && detection.source == DetectionTimeSource::Default
            && self.settings.timing.detection_time().is_some()
        {
            detection.source = DetectionTimeSource::Host;
        }
        warnings.extend(self.watchdog_timeout.warning(report));
        let via = &report.via;
        self.exclusion.findings().add_warnings(&mut warnings, report, &snapshot.state);
        self.disk.warn_if_low(&mut warnings, via);
        config::warn_if_invalid(&mut warnings, via, &self.directory);
        // Skip the check if `bind` is set, because the link addresses are then not local to this host.
        if self.settings.bind.is_empty() {
            links::warn_of_missing(&mut warnings, via, &self.listener.addresses());
        }
        if let Some(heartbeat) = self.heartbeat.upgrade() {
            links::warn_of_unbound(&mut warnings, via, &heartbeat);
            let failures = heartbeat.send_failures().unwrap_or_default();
            warnings.extend(link_status::send_failure_warnings(via, &snapshot.state, &failures));
        }
        links::warn_of_ports_in_use(&mut warnings, via, &self.listener.addresses_in_use());
        if let Some(cause) = self.history.get().and_then(HistoryStore::failure) {
            let path = self.settings.state_dir.join("history");
            warnings.push(HostWarning::HistoryUnavailable { node: via.clone(), cause, path });
        }
        let exposed = rota_cib::access::redaction::exposed_secrets(&snapshot.state.cib.config);
        warnings.extend(exposed.into_iter().map(HostWarning::ExposedPassword));
        if report.fencing {
            warnings.extend(reachability::coverage_warnings(snapshot, self.checker.results(), now));
        }
        warnings
    }
}

/// The gRPC reply: the status as JSON.
pub fn encode_reply(status: &ClusterStatus) -> serde_json::Result<Response<StatusReply>> {
    let mut reply = Response::new(StatusReply { json: serde_json::to_string(status)? });
    // Without this key, the programs of release 0.4.0 discard some of the fields.
    reply.metadata_mut().insert(ClusterStatus::COMPLETE_KEY, MetadataValue::from_static("1"));
    Ok(reply)
}

/// Whether stop reasons must be computed locally. The DC already has them, and lost quorum needs no other reason.
fn lacks_stop_reasons(report: &ClusterStatus) -> bool {
    let needs_reason =
        |item: &ResourceReport| item.role == "Stopped" || !item.managed || item.blocked;
    let is_dc = report.dc.as_ref() == Some(&report.via);
    report.quorum && !is_dc && report.resources.iter().any(needs_reason)
}

/// Adds to the report why each resource is stopped, using the cache if it matches the CIB version.
fn add_stop_reasons(
    cache: &ReasonCache,
    report: &mut ClusterStatus,
    zone: &Zone,
    version: Version,
    compute: impl FnOnce() -> StopReasons,
) {
    // Hold the lock while computing, so that concurrent requests share one scheduler run.
    let mut latest = cache.lock().unwrap_or_else(PoisonError::into_inner);
    let reasons = match latest.take() {
        Some((cached_version, reasons)) if cached_version == version => reasons,
        _ => compute(),
    };
    for resource in &mut report.resources {
        resource.why = resource.why.take().or_else(|| reasons.get(&resource.id).cloned());
    }
    *latest = Some((version, reasons));
    report.explain_services();
    report.problems = report.problems(zone);
}

/// Runs the scheduler as the DC would with no action in flight.
fn compute_stop_reasons(
    state: &ClusterState,
    context: SchedulerContext,
    dc: Option<NodeId>,
    zone: &Zone,
) -> StopReasons {
    let members = state.lost_nodes().filter_map(|(node, _)| state.name_of(node));
    let given_up = state.lost_remotes().filter(|(remote, _)| remote.is_being_recovered());
    let lost = members.chain(given_up.map(|(remote, _)| &remote.node.name));
    let run = SchedulerRunId { term: Term(0), number: 0 };
    let job = SchedulerJob {
        lost: lost.cloned().collect(),
        fencing_exemptions: context.fencing_exemptions,
        needed: context.needed,
        ..SchedulerJob::new(run, state, dc.unwrap_or(NodeId(0)), now().wall, zone.clone())
    };
    // A scheduler panic must not fail the report.
    catch_unwind(AssertUnwindSafe(|| job.run().reasons.blocked_resources().clone()))
        .unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::status_report;

    const CIB: &str = "
        <cib validate-with='pacemaker-3.9' have-quorum='true'><configuration>
          <crm_config><cluster_property_set id='p'>
            <nvpair id='p1' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>
          <nodes><node id='1' uname='n1'/></nodes>
          <resources><primitive id='vip' class='ocf' provider='t' type='D'/></resources>
          <constraints><rsc_location id='l' rsc='vip' node='n1' score='-INFINITY'/></constraints>
        </configuration><status><node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member'
          expected='member'><lrm id='1'><lrm_resources><lrm_resource id='vip' class='ocf' provider='t'
          type='D'><lrm_rsc_op id='vip_last_0' operation_key='vip_monitor_0' operation='monitor'
          call-id='1' rc-code='7' op-status='0' interval='0' transition-magic='0:7;1:1:7:x'/>
          </lrm_resource></lrm_resources></lrm></node_state></status></cib>";

    #[test]
    fn the_reply_is_the_whole_status() {
        let mut status = status_report("n1", "Started");
        status.unknown_resources.insert("vip".into());
        status.tie_breaker = Some(Default::default());
        status.maintenance_mode = true;
        status.warned_nodes = ["n1".into(), "remote1".into()].into();
        let reply = encode_reply(&status).unwrap();
        assert!(reply.metadata().contains_key("rota-complete-status"));
        assert_eq!(serde_json::from_str::<ClusterStatus>(&reply.get_ref().json).unwrap(), status);
    }

    #[test]
    fn every_node_explains_a_stopped_resource() {
        assert!(lacks_stop_reasons(&status_report("n2", "Stopped")));
        assert!(!lacks_stop_reasons(&status_report("n2", "Started")), "a plan for nothing");
        assert!(!lacks_stop_reasons(&status_report("n1", "Stopped")), "the DC knows its own plan");

        let cib = rota_cib::xml::read(CIB.as_bytes()).expect("a good document");
        let mut state = ClusterState::default();
        state.cib = Arc::new(cib);
        let (zone, version) = (Zone::default(), Version { epoch: 7, ..Version::default() });
        let (mut first, mut second) =
            (status_report("n2", "Stopped"), status_report("n2", "Stopped"));
        let cache = ReasonCache::default();
        add_stop_reasons(&cache, &mut first, &zone, version, || {
            compute_stop_reasons(&state, SchedulerContext::default(), Some(NodeId(1)), &zone)
        });
        assert!(first.problems[0].what.starts_with("vip is not running: "), "{:?}", first.problems);
        add_stop_reasons(&cache, &mut second, &zone, version, || {
            panic!("it was worked out already")
        });
        assert_eq!(first.problems, second.problems);
    }
}
