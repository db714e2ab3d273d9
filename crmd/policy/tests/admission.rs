//! Replays the starts and promotions of every corpus transition through the admission check.
//!
//! The instance table is built from the recorded state, and only members of the cluster count.

use std::collections::BTreeMap;
use std::path::Path;

use rota_cib::{Cib, Text, constraint};
use rota_ids::{NodeId, OpKind, WallTime, strip_instance_suffix};
use rota_instance::{ActiveLimit, Instance, Instances, Key, Limits, Op, Refusal, Role, RoleSet};
use rota_policy::{ConfiguredLimits, Options, Plan, Semantics, plan_with_limits};
use rota_test_programs::skip;
use rota_transition::{Action, FenceAction, Task};

struct Replay {
    limits: ConfiguredLimits,
    /// The members that are not fenced yet, and whether each is online.
    members: BTreeMap<Text, (NodeId, bool)>,
    table: BTreeMap<Text, Instances<(), ()>>,
}

impl Replay {
    fn new(cib: &Cib, plan: &Plan, limits: ConfiguredLimits) -> Self {
        let mut replay = Self { limits, members: BTreeMap::new(), table: BTreeMap::new() };
        for (id, node) in (1..).zip(&cib.status.nodes).filter(|(_, it)| it.crmd.is_some()) {
            let is_online = !matches!(node.crmd.as_deref(), Some("offline" | "0"))
                && !matches!(node.in_ccm.as_deref(), Some("false" | "0"))
                && node.join.as_deref() == Some("member");
            replay.members.insert(node.uname.clone(), (NodeId(id), is_online));
            node.history.iter().for_each(|it| replay.set_role(&it.id, &node.uname, Role::Stopped));
        }
        for instance in &plan.placements {
            let role = match instance.role {
                constraint::Role::Promoted => Role::Promoted,
                constraint::Role::Stopped => Role::Stopped,
                _ => Role::Started,
            };
            instance
                .from
                .iter()
                .for_each(|node| replay.set_role(&instance.resource, &node.0, role));
        }
        // A graph repeats the starts that are in flight. A live cluster assumes their success instead.
        for node in &cib.status.nodes {
            for history in &node.history {
                if history
                    .operations
                    .iter()
                    .any(|it| it.kind() == OpKind::Start && it.op_status == -1)
                {
                    replay.set_role(&history.id, &node.uname, Role::Stopped);
                }
            }
        }
        replay
    }

    fn key(&self, name: &str, node: &str) -> Option<Key> {
        let name =
            if self.limits.get(name)?.is_unique { name } else { strip_instance_suffix(name) };
        Some(Key { node: self.members.get(node)?.0, name: name.into() })
    }

    fn set_role(&mut self, name: &str, node: &str, role: Role) {
        let Some(key) = self.key(name, node) else { return };
        let row = Instance {
            settled: RoleSet::only(role),
            presumed: role,
            probe_due: None,
            ..Instance::default()
        };
        self.table.entry(strip_instance_suffix(name).into()).or_default().rows.insert(key, row);
    }

    fn admit(&mut self, name: &str, node: &str, op: Op) -> Result<(), Refusal> {
        let configured = self.limits.get(name).ok_or(Refusal::NotConfigured(Role::Started))?;
        let Some(key) = self.key(name, node) else { return Ok(()) };
        let active = match configured.active_max {
            None => ActiveLimit::OnePerNode,
            Some(_) if configured.is_unique => ActiveLimit::OnePerName,
            Some(max) => ActiveLimit::Total(max),
        };
        let mut limits = Limits { active, promoted: configured.promoted_max, ..Limits::default() };
        for (member, &(id, is_online)) in &self.members {
            limits.probed_on.extend(
                (is_online && self.limits.requires_probe(configured, member)).then_some(id),
            );
            limits.disregarded.extend((!is_online && !configured.requires_fencing).then_some(id));
        }
        self.table.entry(strip_instance_suffix(name).into()).or_default().admit(&key, op, &limits)
    }

    fn execute(&mut self, action: &Action) -> Result<(), String> {
        if let Task::Fence { target, action, .. } = &action.task
            && *action != FenceAction::On
            && let Some((id, _)) = self.members.remove(&target.0)
        {
            self.table.values_mut().for_each(|it| it.rows.retain(|key, _| key.node != id));
        }
        let (Task::Resource(op), Some(node)) = (&action.task, &action.node) else { return Ok(()) };
        let (activation, role) = match op.kind() {
            OpKind::Start => (Some(Op::Start), Role::Started),
            OpKind::Promote => (Some(Op::Promote), Role::Promoted),
            OpKind::Demote | OpKind::MigrateFrom => (None, Role::Started),
            OpKind::Stop => (None, Role::Stopped),
            OpKind::Monitor if op.is_probe && op.expected_rc == 7 => (None, Role::Stopped),
            _ => return Ok(()),
        };
        let verdict = activation.map_or(Ok(()), |it| self.admit(&op.resource, &node.0, it));
        self.set_role(&op.resource, &node.0, role);
        verdict.map_err(|refusal| format!("{} on {node}: {refusal:?}", op.key))
    }
}

fn replay_case(path: &Path) -> Result<(), String> {
    let cib = rota_cib::xml::read(&std::fs::read(path).unwrap()).unwrap();
    let now = WallTime(cib.header.execution_date.unwrap_or(1_700_000_000));
    let options = Options { semantics: Semantics::Live, ..Options::default() };
    let (plan, limits) = plan_with_limits(None, &cib, now, &options);
    let (mut replay, actions) = (Replay::new(&cib, &plan, limits), &plan.graph.actions);
    let mut is_done = vec![false; actions.len()];
    // Probes and fencing come as late as the graph allows, which exposes missing orderings.
    let delay = |action: &&Action| match &action.task {
        Task::Resource(op) => u8::from(op.is_probe),
        Task::Fence { .. } => 2,
        _ => 0,
    };
    loop {
        let is_ready = |it: &&Action| {
            !is_done[it.id.index()] && it.inputs.iter().all(|input| is_done[input.index()])
        };
        let Some(next) = actions.iter().filter(is_ready).min_by_key(delay) else { return Ok(()) };
        replay.execute(next)?;
        is_done[next.id.index()] = true;
    }
}

#[test]
fn corpus_transitions_pass_the_admission_check() {
    let own = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/corpus/policy");
    let dirs =
        skip::reference_data("sched-suite").map(|it| it.join("xml")).into_iter().chain([own]);
    let paths = dirs.flat_map(|dir| std::fs::read_dir(dir).unwrap()).map(|it| it.unwrap().path());
    let mut refused = Vec::new();
    for path in paths.filter(|it| it.extension().is_some_and(|it| it == "xml")) {
        let name = path.file_stem().unwrap().to_str().unwrap();
        refused.extend(replay_case(&path).err().map(|why| format!("{name}: {why}")));
    }
    assert!(refused.is_empty(), "{refused:#?}");
}
