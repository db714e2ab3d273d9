//! Rejected results, unanswered requests, outdated transitions and client limits.

use rota_cib::change::{Change, Configure, Edit, InsertPosition, Item};
use rota_cib::status::OperationRecord;
use rota_engine::action_request::{ActionRequest, ActionRequestId, FencingToken, RequestedAction};
use rota_engine::entry::{Entry, OperationResult, Proposal, ProposalId};
use rota_engine::limits::CLIENTS_MAX;
use rota_engine::links::LinkChangeRequest;
use rota_engine::message::Message;
use rota_engine::planner::SchedulerRunId;
use rota_engine::{
    ClientRequest, Input, LogEvent, Now, Output, RequestId, SchedulerJob, SchedulerResult,
};
use rota_execution::transition::{OpKey, ResourceOp};
use rota_fencing::{AttemptId, FenceGoal, Reply};
use rota_membership::{JoinKind, Report, View};
use rota_types::{BootId, Incarnation, MachineDigest, Moment, NodeId, StartId, ViewId};

use crate::single_node::{NOW, SingleNodeCluster, incarnation};

impl SingleNodeCluster {
    fn propose(&mut self, number: u64, entry: Entry) {
        let id = ProposalId { node: NodeId(2), incarnation: incarnation(2), number };
        let proposal = Proposal { settled_below: number, ..Proposal::new(id, NOW, entry) };
        let (bytes, before) = (proposal.encode().expect("it has bytes"), self.last_log_index());
        self.step(Input::Peer { from: NodeId(2), message: Message::Propose(bytes) });
        self.step(Input::Tick);
        assert!(self.last_log_index() > before, "it comes into the log, whatever that makes of it");
    }

    fn has_pending_operation(&self, operation: &str) -> bool {
        self.node.pending_action_lines().iter().any(|what| what.contains(operation))
    }

    /// A node reports this request as in flight.
    fn report_in_flight(&mut self, from: NodeId, id: ActionRequestId, task: RequestedAction) {
        let in_flight = vec![ActionRequest {
            id,
            token: FencingToken::default(),
            task,
            post_notifications: None,
        }];
        let message = Message::Synced { term: self.node.replica().term(), in_flight };
        self.step(Input::Peer { from, message });
    }

    /// Sets a cluster property. Returns the scheduler job that follows, if any.
    fn set_property(&mut self, name: &str, value: &str) -> Option<SchedulerJob> {
        let values = vec![(name.into(), value.into())];
        let edits = vec![Edit::SetProperties { set: "p".into(), values }];
        let change = Change::Configure(Configure { edits, ..Configure::default() });
        let request = RequestId(self.now_ms);
        let mut outputs = self
            .step(Input::Request { id: request, request: ClientRequest::Change(change).into() });
        outputs.extend(self.step(Input::Tick));
        find_scheduler_job(outputs)
    }

    /// Delivers a scheduler result. Returns whether it is executed, and the next job.
    fn deliver_scheduler_result(
        &mut self,
        scheduler_result: SchedulerResult,
    ) -> (bool, Option<SchedulerJob>) {
        let mut outputs = self.step(Input::Scheduled(Box::new(scheduler_result)));
        outputs.extend(self.step(Input::Tick));
        let begins = |output: &Output| matches!(output, Output::Log(LogEvent::Planned { .. }));
        (outputs.iter().any(begins), find_scheduler_job(outputs))
    }

    /// Installs a membership that node 2 belongs to, or has left cleanly.
    fn install_membership(&mut self, number: u64, includes_second_node: bool) {
        let members = [(NodeId(1), incarnation(1)), (NodeId(2), incarnation(2))];
        let (members, left) =
            members.into_iter().partition(|(n, _)| includes_second_node || n.0 == 1);
        let id = ViewId(self.node.state().view.id.0 + 1);
        self.propose(number, Entry::View(View { id, members, left }));
        let is_member = self.node.state().view.members.contains_key(&NodeId(2));
        assert_eq!(is_member, includes_second_node, "the view is installed");
    }
}

fn find_scheduler_job(outputs: Vec<Output>) -> Option<SchedulerJob> {
    outputs.into_iter().find_map(|output| match output {
        Output::Schedule(job) => Some(*job),
        _ => None,
    })
}

/// It could never reconnect if the addresses changed on all its links.
#[test]
fn link_addresses_cannot_change_while_a_node_is_offline() {
    let mut cluster = SingleNodeCluster::new();
    cluster.add_second_node();
    let mut refused = || {
        let addresses = [("n1".into(), ([10, 9, 0, 1], 7610).into())].into();
        let client_request = ClientRequest::Links(LinkChangeRequest::Update(0, addresses));
        let mut outputs =
            cluster.step(Input::Request { id: RequestId(9), request: client_request.into() });
        outputs.extend(cluster.step(Input::Tick));
        outputs.into_iter().find_map(|output| match output {
            Output::Reply { reply: Err(refusal), .. } => Some(refusal.message),
            _ => None,
        })
    };
    let reason = refused().expect("it is refused");
    assert!(reason.contains("n2 is offline, and would use the old address of n1"), "{reason}");
}

/// A host leaves with a hung agent and returns in the same boot. The result arrives before the host is a member again,
/// and is rejected.
#[test]
fn a_request_whose_result_is_rejected_is_no_longer_awaited() {
    let mut cluster = SingleNodeCluster::new();
    cluster.add_second_node();
    cluster.install_membership(1, true);
    cluster.install_membership(2, false);

    let term = cluster.node.replica().term();
    let id = ActionRequestId { term, number: 7 };
    let key = OpKey { resource: "vip".into(), operation: "monitor".into(), interval: 0 };
    let op = ResourceOp { resource: "vip".into(), key, is_probe: true, ..ResourceOp::default() };
    let task = RequestedAction::Run(Box::new(op));
    cluster.report_in_flight(NodeId(2), id, task);
    assert!(cluster.has_pending_operation("vip_monitor_0"));

    let result = OperationResult {
        node: "n2".into(),
        incarnation: Incarnation { start: StartId(2), ..incarnation(2) },
        order: Some(id),
        resource: "vip".into(),
        class: "ocf".into(),
        provider: None,
        agent: "Dummy".into(),
        expected_rc: 7,
        is_probe: true,
        recorded: true,
        record: OperationRecord::default(),
        listed: None,
        post_notifications: None,
    };
    cluster.propose(3, Entry::Result(Box::new(result)));
    assert!(
        !cluster.has_pending_operation("vip_monitor_0"),
        "{:?}",
        cluster.node.pending_action_lines()
    );
}

/// The resource would otherwise be blocked until the next DC.
#[test]
fn an_unanswered_request_is_abandoned() {
    let mut cluster = SingleNodeCluster::new();
    let id = ActionRequestId::for_local_action(
        cluster.node.replica().term(),
        incarnation(1).boot,
        rota_engine::RunId(7),
    );
    let key = OpKey { resource: "vip".into(), operation: "stop".into(), interval: 0 };
    let operation = "stop".into();
    let op = ResourceOp {
        resource: "vip".into(),
        operation,
        key,
        timeout_ms: 20_000,
        ..Default::default()
    };
    cluster.report_in_flight(NodeId(1), id, RequestedAction::Run(Box::new(op)));
    cluster.step(Input::Tick);
    cluster.now_ms += 75_000;
    cluster.step(Input::Tick);
    assert!(cluster.has_pending_operation("vip_stop_0"), "it may hang as long as that");
    cluster.now_ms += 10_000;
    cluster.step(Input::Tick);
    cluster.step(Input::Tick);
    assert!(
        !cluster.has_pending_operation("vip_stop_0"),
        "{:?}",
        cluster.node.pending_action_lines()
    );
}

/// Whether the second outdated transition in a row is executed after this change.
fn executes_outdated_transition_after(name: &str, value: &str) -> bool {
    let mut cluster = SingleNodeCluster::new();
    let run_id = SchedulerRunId { term: cluster.node.replica().term(), number: 1 };
    cluster.deliver_scheduler_result(SchedulerJob::failed_result(run_id, "the first one".into()));
    let first = cluster.set_property("batch-limit", "5").expect("a plan for the change");
    assert!(cluster.set_property("batch-limit", "6").is_none(), "one after the other");
    let (begins, second) = cluster.deliver_scheduler_result(first.run());
    assert!(!begins, "it was overtaken");
    let second = second.expect("a plan for both changes");
    assert!(cluster.set_property(name, value).is_none());
    let (begins, third) = cluster.deliver_scheduler_result(second.run());
    assert!(third.is_some(), "there is another one in any case");
    begins
}

#[test]
fn an_outdated_transition_is_discarded_when_maintenance_begins() {
    assert!(
        executes_outdated_transition_after("batch-limit", "7"),
        "who keeps changing his mind stops nobody"
    );
    assert!(!executes_outdated_transition_after("maintenance-mode", "true"));
}

impl SingleNodeCluster {
    /// A fence device for node 2.
    fn add_fence_device(&mut self) {
        let device = "<cib><configuration><resources><primitive id='bmc' class='stonith' type='fence_test'>\
             <instance_attributes id='i'><nvpair id='h' name='pcmk_host_list' value='n2'/>\
             </instance_attributes></primitive></resources></configuration><status/></cib>";
        let cib = rota_cib::xml::read(device.as_bytes()).expect("a good document");
        let put =
            |one| Edit::Put { item: Box::new(Item::Resource(one)), place: InsertPosition::Same };
        let edits = cib.config.resources.iter().cloned().map(put).collect();
        let change = Change::Configure(Configure { edits, ..Configure::default() });
        let request = RequestId(self.now_ms);
        self.step(Input::Request { id: request, request: ClientRequest::Change(change).into() });
        self.step(Input::Tick);
    }

    /// Requests the power-off of node 2. Returns the device attempt, if any.
    fn request_fencing(&mut self) -> Option<AttemptId> {
        let request = RequestId(self.now_ms);
        let client_request =
            ClientRequest::Fence { target: "n2".into(), goal: FenceGoal::Off, by: "root".into() };
        self.fence_attempt_after(Input::Request { id: request, request: client_request.into() })
    }

    /// The device attempt that follows this event, if any.
    fn fence_attempt_after(&mut self, input: Input) -> Option<AttemptId> {
        let mut outputs = self.step(input);
        outputs.extend(self.step(Input::Tick));
        outputs.into_iter().find_map(|output| match output {
            Output::RunDevice(order) => Some(order.attempt),
            _ => None,
        })
    }
}

/// The disk was moved to another machine, and the device now points at that machine's BMC. Its power-off proves nothing
/// about the old machine.
#[test]
fn a_copy_on_another_machine_is_not_fenced_in_place_of_the_lost_host() {
    let on = |machine, boot| {
        let boot = BootId::new(MachineDigest(machine), boot);
        (NodeId(2), Incarnation { boot, start: StartId(1) })
    };
    let mut cluster = SingleNodeCluster::new();
    cluster.add_second_node();
    for (number, second) in [(1, Some(on(7, 2))), (2, None)] {
        let members = [(NodeId(1), incarnation(1))].into_iter().chain(second).collect();
        let id = ViewId(cluster.node.state().view.id.0 + 1);
        cluster.propose(number, Entry::View(View { id, members, left: Default::default() }));
    }
    assert!(cluster.node.state().is_lost(NodeId(2)), "it is lost");
    let (peer, incarnation) = on(8, 3);
    let birth = JoinKind::HostRestarted;
    cluster.step(Input::Membership(Report::PeerHeard { peer, incarnation, birth }));
    cluster.add_fence_device();
    assert_eq!(cluster.request_fencing(), None);
    let gone = Input::Membership(Report::PeerAbsent { peer });
    assert!(
        cluster.fence_attempt_after(gone).is_some(),
        "whoever is switched off now is the old one"
    );
}

/// The earlier fencing may have hit the wrong plug.
#[test]
fn a_manual_request_runs_the_device_again_despite_an_earlier_confirmation() {
    let mut cluster = SingleNodeCluster::new();
    cluster.add_second_node();
    cluster.install_membership(1, true);
    cluster.add_fence_device();

    let attempt = cluster.request_fencing().expect("the device is asked");
    let reply = Reply::ProvenOff { how: "off twice".into() };
    cluster.step(Input::DeviceEnded { attempt, reply });
    cluster.step(Input::Tick);
    let again = cluster.request_fencing();
    assert!(again.is_some_and(|next| next != attempt), "answered with the old proof");
}

fn refused_requests(outputs: Vec<Output>) -> Vec<RequestId> {
    let of = |output| match output {
        Output::Reply { request, reply: Err(_) } => Some(request),
        _ => None,
    };
    outputs.into_iter().filter_map(of).collect()
}

/// Disconnected clients go unnoticed.
#[test]
fn the_oldest_idle_query_is_refused_when_too_many_wait() {
    let mut cluster = SingleNodeCluster::new();
    let id = ActionRequestId { term: cluster.node.replica().term(), number: 7 };
    let key = OpKey { resource: "vip".into(), operation: "start".into(), interval: 0 };
    let (operation, resource) = ("start".into(), "vip".into());
    let op = ResourceOp { resource, operation, key, timeout_ms: 20_000, ..Default::default() };
    // Keeps the cluster from being idle.
    cluster.report_in_flight(NodeId(1), id, RequestedAction::Run(Box::new(op)));
    let last = u64::try_from(CLIENTS_MAX).expect("a small number");
    let mut rejected = Vec::new();
    for number in 0..=last {
        let input =
            Input::Request { id: RequestId(number), request: ClientRequest::WaitIdle.into() };
        rejected.extend(refused_requests(cluster.step(input)));
    }
    assert_eq!(rejected, [RequestId(0)]);
}

/// Without quorum, every change stays pending.
#[test]
fn the_number_of_pending_changes_is_limited() {
    let mut cluster = SingleNodeCluster::new();
    let now = Now { moment: Moment::from_millis(cluster.now_ms), wall: NOW };
    let last = u64::try_from(CLIENTS_MAX).expect("a small number");
    for number in 0..=last {
        let values = vec![("batch-limit".into(), number.to_string().into())];
        let edits = vec![Edit::SetProperties { set: "p".into(), values }];
        let change = Change::Configure(Configure { edits, ..Configure::default() });
        let input =
            Input::Request { id: RequestId(number), request: ClientRequest::Change(change).into() };
        // None is sent before the next flush.
        cluster.node.handle(now, input).expect("it goes on");
    }
    assert_eq!(refused_requests(cluster.step(Input::Tick)), [RequestId(last)]);
}
