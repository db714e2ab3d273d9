//! Handles a transition that fails the safety check, by blocking only the affected resources.
//!
//! The transition checker shares no code with the scheduler. Where they disagree, doing nothing is safer than risking
//! two primaries, but one resource must not block fencing or the recovery of all others.

use std::collections::BTreeSet;

use rota_cib::resource::Resource;
use rota_cib::{Cib, Text};
use rota_execution::transition::{Graph, Task};
use rota_scheduler::Plan;
use rota_verifier::{Finding, check};

use crate::cib;

/// How many scheduler reruns unmanage only the affected resources, before a last one unmanages all resources.
const MAX_RESCHEDULE_ROUNDS: usize = 3;

/// Describes a transition that failed the safety check.
#[derive(Clone, Debug, PartialEq)]
pub struct TransitionRejection {
    /// The first violation that the safety check found.
    pub why: Text,
    /// The primitives that the replacement transition leaves unmanaged; empty if there is no replacement.
    pub left_alone: BTreeSet<Text>,
}

impl TransitionRejection {
    /// The warning for operators, with the remedy.
    pub fn warning(&self) -> Text {
        const MAX_LISTED_NAMES: usize = 5;
        let names: Vec<&str> =
            self.left_alone.iter().take(MAX_LISTED_NAMES).map(Text::as_str).collect();
        let consequence = match self.left_alone.len() {
            0 => "no actions are executed, and no node is fenced".to_owned(),
            1..=MAX_LISTED_NAMES => format!("no actions are executed for {}", names.join(", ")),
            all => {
                format!(
                    "no actions are executed for {} and {} more",
                    names.join(", "),
                    all - MAX_LISTED_NAMES
                )
            }
        };
        format!(
            "{consequence}: a transition failed its safety check ({}). This is a bug in Rota: save a report with 'rota \
             cluster report', then probe again with 'rota resource refresh'",
            self.why
        )
        .into()
    }
}

/// Returns `first` if it passes the safety check. Otherwise tries to compute a transition with the affected resources
/// unmanaged, and also returns the rejection.
pub(super) fn verify_or_reschedule(
    first: Plan,
    cib: &mut Cib,
    is_fencing_enabled: bool,
    plan: impl Fn(&Cib) -> Plan,
) -> (Plan, Option<TransitionRejection>) {
    // A violated ordering or placement preference does not justify blocking.
    let safety_findings = |cib: &Cib, plan: &Plan| -> Vec<Finding> {
        check(cib, &plan.graph, is_fencing_enabled).into_iter().filter(Finding::is_fatal).collect()
    };
    let (mut findings, mut latest) = (safety_findings(cib, &first), first);
    let Some(reason) = findings.first().map(|one| Text::from(one.to_string())) else {
        return (latest, None);
    };
    let mut unmanaged = BTreeSet::new();
    for round in 0..=MAX_RESCHEDULE_ROUNDS {
        let mut affected: BTreeSet<Text> =
            findings.iter().filter_map(|one| resource_of(one, &latest.graph)).collect();
        if round == MAX_RESCHEDULE_ROUNDS || affected.is_subset(&unmanaged) {
            let all = cib.config.resources.iter_mut().flat_map(Resource::primitives_mut);
            affected = all.map(|one| one.id.clone()).collect();
        }
        cib::unmanage(cib, |id| affected.contains(id) && !unmanaged.contains(id));
        unmanaged.extend(affected);
        latest = plan(cib);
        findings = safety_findings(cib, &latest);
        if findings.is_empty() {
            return (latest, Some(TransitionRejection { why: reason, left_alone: unmanaged }));
        }
    }
    (latest, Some(TransitionRejection { why: reason, left_alone: BTreeSet::new() }))
}

/// The primitive that a finding is about.
fn resource_of(finding: &Finding, graph: &Graph) -> Option<Text> {
    match &graph.action(finding.action()?)?.task {
        Task::Resource(op) => Some(op.primitive_id().into()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use rota_scheduler::Options;
    use rota_types::WallTime;

    use super::*;

    /// The demotion of `db` has failed on n1, which is to be ignored; n3 is lost, and `web` is to start.
    fn cib() -> Cib {
        let member = |id: u32, operation: &str, rc: i32, score: i32| {
            format!(
                "<node_state id='{id}' uname='n{id}' in_ccm='true' crmd='online' join='member' expected='member'>
                <transient_attributes id='{id}'><instance_attributes id='s{id}'>
                <nvpair id='m{id}' name='master-db' value='{score}'/></instance_attributes></transient_attributes>
                <lrm id='{id}'><lrm_resources><lrm_resource id='db' class='ocf' provider='t' type='D'>
                <lrm_rsc_op id='db_last_0' operation_key='db_{operation}_0' operation='{operation}' call-id='5'
                rc-code='{rc}' op-status='0' interval='0' transition-key='1:1:0:x' transition-magic='0:{rc};1:1:0:x'
                op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'/></lrm_resource></lrm_resources></lrm></node_state>"
            )
        };
        let xml = format!(
            "<cib validate-with='pacemaker-3.9' have-quorum='true' dc-uuid='1'><configuration><crm_config/>
            <nodes><node id='1' uname='n1'/><node id='2' uname='n2'/><node id='3' uname='n3'/></nodes><resources>
            <primitive id='bmc' class='stonith' type='fence_x'/>
            <primitive id='web' class='ocf' provider='t' type='D'/>
            <clone id='dbs'><meta_attributes id='c'><nvpair id='c1' name='promotable' value='true'/>
            <nvpair id='c2' name='clone-max' value='2'/></meta_attributes>
            <primitive id='db' class='ocf' provider='t' type='D'><operations>
            <op id='o' name='demote' interval='0' on-fail='ignore'/></operations></primitive></clone>
            </resources><constraints/></configuration><status>{}{}
            <node_state id='3' uname='n3' in_ccm='false' crmd='offline' join='down' expected='member'/>
            </status></cib>",
            member(1, "demote", 1, 1),
            member(2, "start", 0, 9)
        );
        rota_cib::xml::read(xml.as_bytes()).expect("a readable document")
    }

    /// The scheduler with Pacemaker's semantics, which promote a second instance here.
    fn plan(cib: &Cib) -> Plan {
        rota_scheduler::plan(cib, WallTime(1_700_000_000), &Options::default())
    }

    #[test]
    fn a_rejected_resource_is_unmanaged_and_the_others_proceed() {
        let mut cib = cib();
        let (plan, refusal) = verify_or_reschedule(plan(&cib), &mut cib, true, plan);
        let keys: Vec<Text> = plan.graph.actions.iter().filter_map(cib::action_key).collect();
        let has = |word: &str| keys.iter().any(|key| key.contains(word));
        assert!(has("web_start") && !has("promote_0"), "{keys:?}");
        assert!(plan.graph.actions.iter().any(|one| matches!(one.task, Task::Fence { .. })));
        let warning = refusal.expect("it was refused").warning();
        assert!(
            warning.starts_with("no actions are executed for db: a transition failed"),
            "{warning}"
        );
    }

    #[test]
    fn a_transition_that_is_rejected_in_every_round_is_not_executed() {
        let (mut cib, wrong) = (cib(), |_: &Cib| plan(&cib()));
        let (_, refusal) = verify_or_reschedule(wrong(&cib), &mut cib, true, wrong);
        assert!(refusal.expect("it was refused").left_alone.is_empty());
    }
}
