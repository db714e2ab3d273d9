//! Manages the connections (streams) from remote nodes to this member, their gateway.
//!
//! A stream's session is committed to the Raft log before the remote node gets any instance table row. By then, this
//! member has applied everything that an earlier gateway can have sent to the node.

mod request_size;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use rota_cib::remote::{Kind, MANAGEMENT_NETWORK};
use rota_execution::executor::Report;
use rota_execution::executor::remote::{
    DownstreamMessage, GatewayDirectory, GatewayNotice, Hello, IDLE_TIMEOUT, TicketDeadline,
    UnmanagedResources, UpstreamMessage,
};
use rota_fencing::lifecycle::NodeState;
use rota_types::{Incarnation, Moment, NodeId, Term, Text, strip_instance_suffix};

use super::gateway_ranking::GatewayPreferences;
use super::network_checks::NetworkChecks;
use super::report_validation::{self, ReportValidity};
use super::settings::RemoteSettings;
use crate::cib;
use crate::event::{Now, Output};
use crate::log_event::LogEvent;
use crate::protocol::entry::Entry;
use crate::protocol::remote::RemoteEvent;
use crate::protocol::stream::{StreamEvent, StreamId};
use crate::state::{ClusterState, RemoteNode};
use crate::table::Key;
use crate::unit_guards::SentGuards;

/// The maximum number of uncommitted reports per session. A well-behaved executor has one per resource instance.
const REPORTS_MAX: usize = 4_096;

/// The maximum number of new remote sessions in one log entry.
const BATCH_MAX: usize = 256;

/// What the gateway reads, and where its output goes.
pub struct GatewayContext<'a> {
    pub me: NodeId,
    pub now: Now,
    pub state: &'a ClusterState,
    pub settings: &'a RemoteSettings,
    pub preferences: &'a GatewayPreferences,
    pub checks: &'a NetworkChecks,
    /// Whether fencing is enabled. Evaluated only when needed.
    pub is_fencing_enabled: &'a dyn Fn() -> bool,
    /// Whether the members are shutting down together. Evaluated only when needed.
    pub is_cluster_stopping: &'a dyn Fn() -> bool,
    pub outputs: &'a mut Vec<Output>,
    pub entries: &'a mut Vec<Entry>,
}

enum Stage {
    Greeting,
    /// The session request waits to be proposed with the next batch.
    Queued(Box<Hello>),
    /// The session, with the given daemon incarnation and epoch, is being committed.
    Proposed(Incarnation, u64),
    Attached(Box<Session>),
}

struct Session {
    daemon: Incarnation,
    epoch: u64,
    directory: GatewayDirectory,
    unmanaged: UnmanagedResources,
    /// None until the first notice, because the node keeps those of its previous session.
    ticket_deadlines: Option<Vec<TicketDeadline>>,
    stop_stages: BTreeMap<Text, u32>,
    /// The version of the configuration that `stop_stages` is from.
    stop_order_version: Option<(u64, u64)>,
    overdue_stops: BTreeSet<Text>,
    guards: SentGuards,
    uncommitted: usize,
    is_leaving: bool,
}

struct Stream {
    id: StreamId,
    address: Option<IpAddr>,
    last_received_at: Moment,
    stage: Stage,
}

/// The streams from remote nodes to this member, at most one per node.
#[derive(Default)]
pub struct Gateway {
    streams: BTreeMap<NodeId, Stream>,
    nodes: BTreeMap<StreamId, NodeId>,
    has_queued: bool,
}

impl Gateway {
    pub fn handle_event(
        &mut self,
        id: StreamId,
        event: StreamEvent,
        context: &mut GatewayContext<'_>,
    ) {
        let node = self.nodes.get(&id).copied();
        match (event, node) {
            (StreamEvent::Opened { node, address }, _) => {
                self.close(node, DownstreamMessage::Close, context);
                let (last_received_at, stage) = (context.now.moment, Stage::Greeting);
                self.streams.insert(node, Stream { id, address, last_received_at, stage });
                self.nodes.insert(id, node);
            }
            (StreamEvent::Received(message), Some(node)) => {
                self.handle_message(node, message, context)
            }
            (StreamEvent::Closed, Some(node)) => drop(self.remove(node)),
            (_, None) => {}
        }
    }

    /// Pings the connected remote nodes and disconnects the silent ones, or all of them if this member lacks quorum.
    pub fn ping_remote_nodes(
        &mut self,
        is_quorate: bool,
        is_reordered: bool,
        context: &mut GatewayContext<'_>,
    ) {
        let now = context.now.moment;
        let is_gone =
            |stream: &Stream| !is_quorate || now.since(stream.last_received_at) >= IDLE_TIMEOUT;
        let gone = self.streams.iter().filter(|(_, it)| is_gone(it)).map(|(node, _)| *node);
        for node in gone.collect::<Vec<_>>() {
            self.close(node, DownstreamMessage::Close, context);
        }
        for (node, stream) in &mut self.streams {
            send(stream.id, DownstreamMessage::Ping, context);
            let Stage::Attached(session) = &mut stream.stage else { continue };
            let Some(remote) = context.state.remote(*node) else { continue };
            if is_reordered {
                send_directory((stream.id, session), remote, context);
            }
            if session.is_leaving {
                request_shutdown(remote, (stream.id, session.daemon), context);
            }
        }
    }

    /// Tells the connected nodes of changes to what they must stop or keep if they lose the cluster.
    pub fn send_notices(
        &mut self,
        state: &ClusterState,
        settings: &RemoteSettings,
        outputs: &mut Vec<Output>,
    ) {
        if self.streams.is_empty() {
            return;
        }
        let mut by_node = settings.maintenance.unmanaged_by_node(state);
        let deadlines = settings.ticket_deadlines(state);
        for (node, stream) in &mut self.streams {
            let Stage::Attached(session) = &mut stream.stage else { continue };
            let unmanaged = by_node.remove(node).unwrap_or_default();
            if session.unmanaged != unmanaged {
                session.unmanaged = unmanaged.clone();
                outputs.push(Output::NotifyRemote(stream.id, GatewayNotice::Unmanaged(unmanaged)));
            }
            if session.stop_order_version != settings.version {
                send_stop_stages((stream.id, session), *node, (state, settings), outputs);
            }
            // A bundle replica has no systemd. A node that is being removed gets its units back.
            if let Some(remote) =
                state.remote(*node).filter(|it| !matches!(it.kind, Kind::Replica(_)))
            {
                let name = settings.definition_of(remote).map(|_| remote.node.name.as_str());
                let notice = session.guards.update(name, state).map(GatewayNotice::UnitGuards);
                outputs.extend(notice.map(|it| Output::NotifyRemote(stream.id, it)));
            }
            if session.ticket_deadlines != deadlines {
                session.ticket_deadlines.clone_from(&deadlines);
                outputs.extend(
                    deadlines.clone().map(|it| {
                        Output::NotifyRemote(stream.id, GatewayNotice::TicketDeadlines(it))
                    }),
                );
            }
        }
    }

    /// Tells the connected nodes which of their resources they must stop without the DC.
    pub fn send_overdue_stops(
        &mut self,
        overdue: &BTreeMap<NodeId, BTreeSet<Text>>,
        outputs: &mut Vec<Output>,
    ) {
        for (node, stream) in &mut self.streams {
            let Stage::Attached(session) = &mut stream.stage else { continue };
            let resources = overdue.get(node).cloned().unwrap_or_default();
            if session.overdue_stops != resources {
                session.overdue_stops.clone_from(&resources);
                outputs
                    .push(Output::NotifyRemote(stream.id, GatewayNotice::OverdueStops(resources)));
            }
        }
    }

    /// The remote nodes that the Raft log records as connected to this member, but that have no stream.
    pub fn disconnected(&self, me: NodeId, state: &ClusterState) -> Vec<NodeId> {
        let own = state.remotes().filter(|it| it.gateway == Some(me)).map(|it| it.node.id);
        own.filter(|node| !self.streams.contains_key(node) && state.is_online(*node)).collect()
    }

    /// The sessions to commit next. Call [`Self::batch_committed`] once they are in the log.
    pub fn take_batch(&mut self, me: NodeId) -> Vec<RemoteEvent> {
        let (mut events, mut bytes) = (Vec::new(), 0);
        let has_queued = std::mem::take(&mut self.has_queued);
        for (&node, stream) in self.streams.iter_mut().take_while(|_| has_queued) {
            let Stage::Queued(hello) = &stream.stage else { continue };
            if events.len() == BATCH_MAX || bytes > request_size::BATCH_BYTES {
                self.has_queued = true;
                break;
            }
            bytes += request_size::encoded_size(hello);
            let (address, hello) = (stream.address, hello.clone());
            stream.stage = Stage::Proposed(hello.incarnation, hello.epoch + 1);
            events.push(RemoteEvent::Connected { node, gateway: me, address, hello });
        }
        events
    }

    /// Answers the remote nodes whose session requests were in the batch that has just been committed.
    pub fn batch_committed(&mut self, term: Term, context: &mut GatewayContext<'_>) {
        let current = (term, context.state.view.id);
        for (node, stream) in &mut self.streams {
            let Stage::Proposed(daemon, epoch) = stream.stage else { continue };
            stream.stage = Stage::Greeting;
            let Some(remote) = context.state.remote(*node) else { continue };
            if !is_session_current(remote, (daemon, epoch), context) {
                send(stream.id, DownstreamMessage::Epoch(remote.epoch), context);
                continue;
            }
            let table = context.state.instance_table();
            let rows = table.rows_on(*node);
            let rows: Vec<_> = rows.map(|(key, row)| (key.name.clone(), row.clone())).collect();
            let sequence = |name: &Text| {
                table.records(&Key { node: *node, name: name.clone() }).last_report_number
            };
            let sequence = rows.iter().map(|(name, _)| sequence(name)).max().unwrap_or(0);
            send(
                stream.id,
                DownstreamMessage::Accepted { epoch, current, sequence, rows },
                context,
            );
            let directory = GatewayDirectory::default();
            let mut session = Session {
                daemon,
                epoch,
                directory,
                unmanaged: UnmanagedResources::None,
                ticket_deadlines: None,
                stop_stages: BTreeMap::new(),
                stop_order_version: None,
                overdue_stops: BTreeSet::new(),
                guards: SentGuards::default(),
                uncommitted: 0,
                is_leaving: false,
            };
            send_directory((stream.id, &mut session), remote, context);
            stream.stage = Stage::Attached(Box::new(session));
        }
        self.send_notices(context.state, context.settings, context.outputs);
    }

    /// Closes a node's stream if the log has ended its session.
    pub fn close_if_ended(&mut self, node: NodeId, context: &mut GatewayContext<'_>) {
        let Some(stream) = self.streams.get(&node) else { return };
        let final_message = match (context.state.remote(node), &stream.stage) {
            (None, _) => {
                DownstreamMessage::Refused("the node has been removed from the cluster".into())
            }
            (Some(remote), Stage::Attached(session)) => {
                let Session { daemon, epoch, .. } = &**session;
                match context.state.node_state(node) {
                    _ if is_session_current(remote, (*daemon, *epoch), context) => return,
                    NodeState::Left(_) => DownstreamMessage::Left,
                    _ if context.state.is_fenced(node, daemon.boot) => DownstreamMessage::Fenced,
                    _ => DownstreamMessage::Close,
                }
            }
            (Some(_), _) => return,
        };
        self.close(node, final_message, context);
    }

    /// Sends each remote node the instance table rows that a log entry changed, and acknowledges the entry's report.
    pub fn forward_rows(
        &mut self,
        changed: &[Key],
        report: Option<&Report>,
        context: &mut GatewayContext<'_>,
    ) {
        if self.streams.is_empty() {
            return;
        }
        let table = context.state.instance_table();
        let reporter =
            report.and_then(|it| Some((context.state.remote_named(&it.node)?.node.id, it)));
        let mut by_node: BTreeMap<NodeId, Vec<&Key>> = BTreeMap::new();
        changed.iter().for_each(|key| by_node.entry(key.node).or_default().push(key));
        if let Some((node, _)) = reporter {
            by_node.entry(node).or_default();
        }
        for (node, keys) in by_node {
            let Some(Stream { id, stage: Stage::Attached(session), .. }) =
                self.streams.get_mut(&node)
            else {
                continue;
            };
            let own =
                reporter.filter(|(from, it)| *from == node && it.incarnation == session.daemon);
            session.uncommitted = session.uncommitted.saturating_sub(own.iter().len());
            let committed = own.map(|(_, it)| (it.instance.clone(), it.sequence));
            let is_new = |key: &&Key| {
                context.settings.stop_order.covers(&key.name)
                    && !session.stop_stages.contains_key(strip_instance_suffix(&key.name))
            };
            if keys.iter().any(is_new) {
                let source = (context.state, context.settings);
                send_stop_stages((*id, session), node, source, context.outputs);
            }
            let rows = keys.into_iter().map(|key| (key.name.clone(), table.get(key).cloned()));
            send(*id, DownstreamMessage::Rows { rows: rows.collect(), committed }, context);
        }
    }

    pub fn close(
        &mut self,
        node: NodeId,
        final_message: DownstreamMessage,
        context: &mut GatewayContext<'_>,
    ) {
        if let Some(stream) = self.remove(node) {
            send(stream.id, final_message, context);
        }
    }

    /// Closes all streams. Call it when a snapshot has made this member skip log entries.
    pub fn close_all(&mut self, context: &mut GatewayContext<'_>) {
        while let Some(&node) = self.streams.keys().next() {
            self.close(node, DownstreamMessage::Close, context);
        }
    }

    fn remove(&mut self, node: NodeId) -> Option<Stream> {
        self.streams.remove(&node).inspect(|stream| _ = self.nodes.remove(&stream.id))
    }

    fn handle_message(
        &mut self,
        node: NodeId,
        message: UpstreamMessage,
        context: &mut GatewayContext<'_>,
    ) {
        let Some(remote) = context.state.remote(node) else {
            return self.close_if_ended(node, context);
        };
        let Some(stream) = self.streams.get_mut(&node) else { return };
        stream.last_received_at = context.now.moment;
        match (message, &mut stream.stage) {
            (UpstreamMessage::Hello(mut hello), Stage::Greeting) => {
                let too_large = request_size::reduce(&mut hello, node, context.state);
                match session_refusal(remote, &hello, context).or(too_large) {
                    Some(final_message) => self.close(node, final_message, context),
                    // Reject only a lower epoch. A higher one means that this member lags, so the Raft log decides.
                    None if hello.epoch < remote.epoch => {
                        send(stream.id, DownstreamMessage::Epoch(remote.epoch), context);
                    }
                    None => (stream.stage, self.has_queued) = (Stage::Queued(hello), true),
                }
            }
            (UpstreamMessage::Report(report), Stage::Attached(session)) => {
                match report_validation::validate_report(
                    report,
                    (remote, session.daemon),
                    context.state,
                ) {
                    ReportValidity::Valid(report) if session.uncommitted < REPORTS_MAX => {
                        session.uncommitted += 1;
                        context.entries.push(Entry::Report(report));
                    }
                    ReportValidity::Valid(_) => self.close_for_violation(
                        remote,
                        "the remote node sent too many reports",
                        context,
                    ),
                    ReportValidity::Obsolete(report) => {
                        let committed = Some((report.instance, report.sequence));
                        send(
                            stream.id,
                            DownstreamMessage::Rows { rows: Vec::new(), committed },
                            context,
                        );
                    }
                    ReportValidity::Forbidden(reason) => {
                        self.close_for_violation(remote, reason, context)
                    }
                }
            }
            (UpstreamMessage::Leave, Stage::Attached(session)) if !session.is_leaving => {
                session.is_leaving = true;
                request_shutdown(remote, (stream.id, session.daemon), context);
            }
            _ => {}
        }
    }

    fn close_for_violation(
        &mut self,
        remote: &RemoteNode,
        reason: &'static str,
        context: &mut GatewayContext<'_>,
    ) {
        let story = LogEvent::RemoteRefused { node: remote.node.name.clone(), why: reason.into() };
        context.outputs.push(Output::Log(story));
        self.close(remote.node.id, DownstreamMessage::Refused(reason.into()), context);
    }
}

fn send(stream: StreamId, message: DownstreamMessage, context: &mut GatewayContext<'_>) {
    context.outputs.push(Output::Remote { stream, message });
}

fn send_stop_stages(
    (id, session): (StreamId, &mut Session),
    node: NodeId,
    (state, settings): (&ClusterState, &RemoteSettings),
    outputs: &mut Vec<Output>,
) {
    let stages = settings.stop_order.stages_on(node, state);
    session.stop_order_version = settings.version;
    if session.stop_stages != stages {
        session.stop_stages.clone_from(&stages);
        outputs.push(Output::NotifyRemote(id, GatewayNotice::StopStages(stages)));
    }
}

fn send_directory(
    (id, session): (StreamId, &mut Session),
    remote: &RemoteNode,
    context: &mut GatewayContext<'_>,
) {
    // A bundle replica needs no gateway list: it can reach only the member that it runs on.
    if matches!(remote.kind, Kind::Replica(_)) {
        return;
    }
    let directory = context.preferences.directory(remote, context.settings, context.me);
    if directory != session.directory && !directory.gateways.is_empty() {
        session.directory = directory.clone();
        send(id, DownstreamMessage::Directory(directory), context);
    }
}

fn is_session_current(
    remote: &RemoteNode,
    (daemon, epoch): (Incarnation, u64),
    context: &GatewayContext<'_>,
) -> bool {
    (remote.epoch, remote.gateway) == (epoch, Some(context.me))
        && context.state.incarnation_of(remote.node.id) == Some(daemon)
}

/// Asks the DC to drain and shut down a remote node. An idle guest node is recorded as having left, because the DC
/// schedules no shutdown for guests.
fn request_shutdown(
    remote: &RemoteNode,
    (stream, incarnation): (StreamId, Incarnation),
    context: &mut GatewayContext<'_>,
) {
    let (node, state) = (remote.node.id, context.state);
    let (is_guest, is_idle) = (remote.kind != Kind::Host, state.services_on(node).is_empty());
    if (is_guest || !is_idle) && context.settings.maintenance.covers(remote, state) {
        // The node keeps its resources, and counts as unreachable until its daemon returns.
        send(stream, DownstreamMessage::Left, context);
    } else if is_guest && is_idle {
        context.entries.push(Entry::Remote(vec![RemoteEvent::Left { node, incarnation }]));
    } else if !cib::has_shutdown_request(&state.cib, node) {
        context.entries.push(Entry::Change(cib::request_shutdown(node, context.now.wall)));
    }
}

fn session_refusal(
    remote: &RemoteNode,
    hello: &Hello,
    context: &GatewayContext<'_>,
) -> Option<DownstreamMessage> {
    let (state, id, daemon) = (context.state, remote.node.id, hello.incarnation);
    if state.is_fenced(id, daemon.boot) {
        return Some(DownstreamMessage::Fenced);
    }
    let (before, definition) = (state.node_state(id), context.settings.definition_of(remote));
    let is_recovered = matches!(before, NodeState::Fenced(_))
        || remote.is_being_recovered() && !(context.is_fencing_enabled)();
    let is_too_early = definition
        .is_some_and(|it| remote.reconnect_delay_s(it.reconnect_interval, context.now.wall) > 0);
    let is_down =
        |name: &str| name != MANAGEMENT_NETWORK && remote.networks.get(name) == Some(&false);
    let is_unanswered =
        |name: &str| name != MANAGEMENT_NETWORK && context.checks.is_failing(id, name);
    let reason = match definition {
        _ if !report_validation::is_well_formed(hello) => "the request contains invalid names",
        // Refuse an unconfigured node only if it is down: one that runs resources must connect to stop them.
        None if before.live().is_none() => "the node is no longer configured",
        Some(it) if it.is_disabled && before.live().is_none() => {
            "the remote node's connection resource is disabled"
        }
        _ if before.live().is_none()
            && remote.kind == Kind::Host
            && (context.is_cluster_stopping)() =>
        {
            "the cluster is shutting down"
        }
        _ if is_recovered && is_too_early => "the remote node's reconnect_interval has not passed",
        Some(it)
            if before.lost().is_some_and(|old| old.boot == daemon.boot)
                && remote.is_being_recovered()
                && it.requires_fencing(is_down) =>
        {
            "the remote node is being fenced for a lost network"
        }
        // If accepted, the node would get resources and be fenced again after every reboot.
        Some(it) if is_recovered && it.requires_fencing(is_unanswered) => {
            "the remote node still does not answer on a network that fence_when_lost requires"
        }
        _ if remote.kind == Kind::Host
            && state.is_on_other_hardware(id, daemon)
            && (context.is_fencing_enabled)() =>
        {
            "the remote node runs on different hardware than the lost host, which is not fenced yet"
        }
        _ => {
            return Some(DownstreamMessage::Refused(
                state.session_refusal(remote, daemon)?.to_string().into(),
            ));
        }
    };
    Some(DownstreamMessage::Refused(reason.into()))
}
