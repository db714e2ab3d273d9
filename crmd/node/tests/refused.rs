//! Rejected results, unanswered requests, outdated transitions and client limits.

use rota_cib::change::{Change, Configure, Edit, Item, Place};
use rota_cib::status::OperationRecord;
use rota_fencing::{AttemptId, Reply, Wish};
use rota_ids::{BootId, Incarnation, Machine, Moment, NodeId, StartId, ViewId};
use rota_membership::{Birth, Report, View};
use rota_node::entry::{Entry, OperationResult, Proposal, ProposalId};
use rota_node::limits::CLIENTS_MAX;
use rota_node::links::LinkWish;
use rota_node::message::Message;
use rota_node::order::{Order, OrderId, OrderTask, Token};
use rota_node::planner::Ticket;
use rota_node::{Ask, Effect, Event, Now, PlanJob, PlanMade, RequestId, Story, Told};
use rota_transition::{OpKey, ResourceOp};

use crate::alone::{Alone, NOW, life};

impl Alone {
    fn propose(&mut self, number: u64, entry: Entry) {
        let id = ProposalId { node: NodeId(2), life: life(2), number };
        let proposal = Proposal { id, settled_below: number, at: NOW, entry };
        let (bytes, before) = (proposal.encode().expect("it has bytes"), self.log());
        self.step(Event::Peer { from: NodeId(2), message: Message::Propose(bytes) });
        self.step(Event::Tick);
        assert!(self.log() > before, "it comes into the log, whatever that makes of it");
    }

    fn awaits(&self, operation: &str) -> bool {
        self.node.pending().iter().any(|what| what.contains(operation))
    }

    /// A node reports this request as in flight.
    fn has_in_flight(&mut self, from: NodeId, id: OrderId, task: OrderTask) {
        let in_flight = vec![Order { id, token: Token::default(), task, afterwards: None }];
        let message = Message::Synced { term: self.node.replica().term(), in_flight };
        self.step(Event::Peer { from, message });
    }

    /// Sets a cluster property. Returns the scheduler job that follows, if any.
    fn set(&mut self, name: &str, value: &str) -> Option<PlanJob> {
        let values = vec![(name.into(), value.into())];
        let edits = vec![Edit::SetProperties { set: "p".into(), values }];
        let change = Change::Configure(Configure { edits, ..Configure::default() });
        let request = RequestId(self.now);
        let mut effects = self.step(Event::Asked { request, ask: Ask::Change(change) });
        effects.extend(self.step(Event::Tick));
        job(effects)
    }

    /// Delivers a scheduler result. Returns whether it is executed, and the next job.
    fn planned(&mut self, made: PlanMade) -> (bool, Option<PlanJob>) {
        let mut effects = self.step(Event::Planned(Box::new(made)));
        effects.extend(self.step(Event::Tick));
        let begins = |effect: &Effect| matches!(effect, Effect::Tale(Story::Planned { .. }));
        (effects.iter().any(begins), job(effects))
    }

    /// Installs a membership that node 2 belongs to, or has left cleanly.
    fn next_view(&mut self, number: u64, with_second: bool) {
        let members = [(NodeId(1), life(1)), (NodeId(2), life(2))];
        let (members, left) = members.into_iter().partition(|(n, _)| with_second || n.0 == 1);
        let id = ViewId(self.node.state().view.id.0 + 1);
        self.propose(number, Entry::View(View { id, members, left }));
        let is_member = self.node.state().view.members.contains_key(&NodeId(2));
        assert_eq!(is_member, with_second, "the view is installed");
    }
}

fn job(effects: Vec<Effect>) -> Option<PlanJob> {
    effects.into_iter().find_map(|effect| match effect {
        Effect::Plan(job) => Some(*job),
        _ => None,
    })
}

/// It could never reconnect if the addresses changed on all its links.
#[test]
fn link_addresses_cannot_change_while_a_node_is_offline() {
    let mut alone = Alone::new();
    alone.admit_second();
    let mut refused = || {
        let addresses = [("n1".into(), ([10, 9, 0, 1], 7610).into())].into();
        let ask = Ask::Links(LinkWish::Update(0, addresses));
        let mut effects = alone.step(Event::Asked { request: RequestId(9), ask });
        effects.extend(alone.step(Event::Tick));
        effects.into_iter().find_map(|effect| match effect {
            Effect::Tell { told: Told::Refused(why), .. } => Some(why),
            _ => None,
        })
    };
    let why = refused().expect("it is refused");
    assert!(why.contains("n2 is offline, and would use the old address of n1"), "{why}");
}

/// A host leaves with a hung agent and returns in the same boot. The result arrives before the host is a member again,
/// and is rejected.
#[test]
fn a_request_whose_result_is_rejected_is_no_longer_awaited() {
    let mut alone = Alone::new();
    alone.admit_second();
    alone.next_view(1, true);
    alone.next_view(2, false);

    let term = alone.node.replica().term();
    let id = OrderId { term, number: 7 };
    let key = OpKey { resource: "vip".into(), operation: "monitor".into(), interval: 0 };
    let op = ResourceOp { resource: "vip".into(), key, is_probe: true, ..ResourceOp::default() };
    let task = OrderTask::Run(Box::new(op));
    alone.has_in_flight(NodeId(2), id, task);
    assert!(alone.awaits("vip_monitor_0"));

    let result = OperationResult {
        node: "n2".into(),
        life: Incarnation { start: StartId(2), ..life(2) },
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
        afterwards: None,
    };
    alone.propose(3, Entry::Result(Box::new(result)));
    assert!(!alone.awaits("vip_monitor_0"), "{:?}", alone.node.pending());
}

/// The resource would otherwise be blocked until the next DC.
#[test]
fn an_unanswered_request_is_abandoned() {
    let mut alone = Alone::new();
    let id = OrderId { term: alone.node.replica().term(), number: 7 };
    let key = OpKey { resource: "vip".into(), operation: "start".into(), interval: 0 };
    let operation = "start".into();
    let op = ResourceOp {
        resource: "vip".into(),
        operation,
        key,
        timeout_ms: 20_000,
        ..Default::default()
    };
    alone.has_in_flight(NodeId(1), id, OrderTask::Run(Box::new(op)));
    alone.step(Event::Tick);
    alone.now += 75_000;
    alone.step(Event::Tick);
    assert!(alone.awaits("vip_start_0"), "it may hang as long as that");
    let before = alone.log();
    alone.now += 10_000;
    alone.step(Event::Tick);
    alone.step(Event::Tick);
    assert!(!alone.awaits("vip_start_0"), "{:?}", alone.node.pending());
    assert!(alone.log() > before, "the log forgets what it knew of it, so that it is looked for");
}

/// Whether the second outdated transition in a row is executed after this change.
fn goes_on_after(name: &str, value: &str) -> bool {
    let mut alone = Alone::new();
    let ticket = Ticket { term: alone.node.replica().term(), number: 1 };
    alone.planned(PlanJob::failed(ticket, "the first one".into()));
    let first = alone.set("batch-limit", "5").expect("a plan for the change");
    assert!(alone.set("batch-limit", "6").is_none(), "one after the other");
    let (begins, second) = alone.planned(first.run());
    assert!(!begins, "it was overtaken");
    let second = second.expect("a plan for both changes");
    assert!(alone.set(name, value).is_none());
    let (begins, third) = alone.planned(second.run());
    assert!(third.is_some(), "there is another one in any case");
    begins
}

#[test]
fn an_outdated_transition_is_discarded_when_maintenance_begins() {
    assert!(goes_on_after("batch-limit", "7"), "who keeps changing his mind stops nobody");
    assert!(!goes_on_after("maintenance-mode", "true"));
}

impl Alone {
    /// A fence device for node 2.
    fn has_a_device(&mut self) {
        let device = "<cib><configuration><resources><primitive id='bmc' class='stonith' type='fence_test'>\
             <instance_attributes id='i'><nvpair id='h' name='pcmk_host_list' value='n2'/>\
             </instance_attributes></primitive></resources></configuration><status/></cib>";
        let cib = rota_cib::xml::read(device.as_bytes()).expect("a good document");
        let put = |one| Edit::Put { item: Box::new(Item::Resource(one)), place: Place::Same };
        let edits = cib.config.resources.iter().cloned().map(put).collect();
        let change = Change::Configure(Configure { edits, ..Configure::default() });
        let request = RequestId(self.now);
        self.step(Event::Asked { request, ask: Ask::Change(change) });
        self.step(Event::Tick);
    }

    /// Requests the power-off of node 2. Returns the device attempt, if any.
    fn shoot(&mut self) -> Option<AttemptId> {
        let request = RequestId(self.now);
        let ask = Ask::Fence { target: "n2".into(), wish: Wish::Off, by: "root".into() };
        self.device_after(Event::Asked { request, ask })
    }

    /// The device attempt that follows this event, if any.
    fn device_after(&mut self, event: Event) -> Option<AttemptId> {
        let mut effects = self.step(event);
        effects.extend(self.step(Event::Tick));
        effects.into_iter().find_map(|effect| match effect {
            Effect::RunDevice(order) => Some(order.attempt),
            _ => None,
        })
    }
}

/// The disk was moved to another machine, and the device now points at that machine's BMC. Its power-off proves nothing
/// about the old machine.
#[test]
fn a_copy_on_another_machine_is_not_fenced_in_place_of_the_lost_host() {
    let on = |machine, boot| {
        let boot = BootId::of(Machine(machine), boot);
        (NodeId(2), Incarnation { boot, start: StartId(1) })
    };
    let mut alone = Alone::new();
    alone.admit_second();
    for (number, second) in [(1, Some(on(7, 2))), (2, None)] {
        let members = [(NodeId(1), life(1))].into_iter().chain(second).collect();
        let id = ViewId(alone.node.state().view.id.0 + 1);
        alone.propose(number, Entry::View(View { id, members, left: Default::default() }));
    }
    assert!(alone.node.state().unclean.contains_key(&NodeId(2)), "it is lost");
    let (peer, incarnation) = on(8, 3);
    let birth = Birth::HostRestarted;
    alone.step(Event::Membership(Report::PeerHeard { peer, incarnation, birth }));
    alone.has_a_device();
    assert_eq!(alone.shoot(), None);
    let gone = Event::Membership(Report::PeerAbsent { peer });
    assert!(alone.device_after(gone).is_some(), "whoever is switched off now is the old one");
}

/// The earlier fencing may have hit the wrong plug.
#[test]
fn a_manual_request_runs_the_device_again_despite_an_earlier_confirmation() {
    let mut alone = Alone::new();
    alone.admit_second();
    alone.next_view(1, true);
    alone.has_a_device();

    let attempt = alone.shoot().expect("the device is asked");
    let reply = Reply::ProvenOff { how: "off twice".into() };
    alone.step(Event::DeviceEnded { attempt, reply });
    alone.step(Event::Tick);
    let again = alone.shoot();
    assert!(again.is_some_and(|next| next != attempt), "answered with the old proof");
}

fn refused(effects: Vec<Effect>) -> Vec<RequestId> {
    let of = |effect| match effect {
        Effect::Tell { request, told: Told::Refused(_) } => Some(request),
        _ => None,
    };
    effects.into_iter().filter_map(of).collect()
}

/// Disconnected clients go unnoticed.
#[test]
fn the_oldest_idle_query_is_refused_when_too_many_wait() {
    let mut alone = Alone::new();
    let id = OrderId { term: alone.node.replica().term(), number: 7 };
    let key = OpKey { resource: "vip".into(), operation: "start".into(), interval: 0 };
    let (operation, resource) = ("start".into(), "vip".into());
    let op = ResourceOp { resource, operation, key, timeout_ms: 20_000, ..Default::default() };
    // Keeps the cluster from being idle.
    alone.has_in_flight(NodeId(1), id, OrderTask::Run(Box::new(op)));
    let last = u64::try_from(CLIENTS_MAX).expect("a small number");
    let mut sent_away = Vec::new();
    for number in 0..=last {
        let event = Event::Asked { request: RequestId(number), ask: Ask::WaitIdle };
        sent_away.extend(refused(alone.step(event)));
    }
    assert_eq!(sent_away, [RequestId(0)]);
}

/// Without quorum, every change stays pending.
#[test]
fn the_number_of_pending_changes_is_limited() {
    let mut alone = Alone::new();
    let now = Now { moment: Moment::from_millis(alone.now), wall: NOW };
    let last = u64::try_from(CLIENTS_MAX).expect("a small number");
    for number in 0..=last {
        let values = vec![("batch-limit".into(), number.to_string().into())];
        let edits = vec![Edit::SetProperties { set: "p".into(), values }];
        let change = Change::Configure(Configure { edits, ..Configure::default() });
        let event = Event::Asked { request: RequestId(number), ask: Ask::Change(change) };
        // None is sent before the next flush.
        alone.node.step(now, event).expect("it goes on");
    }
    assert_eq!(refused(alone.step(Event::Tick)), [RequestId(last)]);
}
