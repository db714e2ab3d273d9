//! A plan that its checker refuses stops what it is wrong about, and nothing else.
//!
//! The checker shares no code with the planner. Where they disagree, doing nothing is better than two masters;
//! but one such service once kept all others from being recovered, and a lost host from being fenced.

use std::collections::BTreeSet;

use rota_check::{Finding, check};
use rota_cib::resource::Resource;
use rota_cib::{Cib, Text};
use rota_policy::Plan;
use rota_transition::{Graph, Task};

use crate::cib;

/// How often more resources are left alone before all are. Each time costs a plan.
const ROUNDS: usize = 3;

/// What the checker held against a plan.
#[derive(Clone, Debug, PartialEq)]
pub struct Refusal {
    /// The first of it, in words.
    pub why: Text,
    /// The primitives that the plan in its place leaves alone; none if there is no such plan.
    pub left_alone: BTreeSet<Text>,
}

impl Refusal {
    /// For people, with what to do.
    pub fn warning(&self) -> Text {
        const NAMED: usize = 5;
        let names: Vec<&str> = self.left_alone.iter().take(NAMED).map(Text::as_str).collect();
        let what = match self.left_alone.len() {
            0 => "no actions are executed, and no node is fenced".to_owned(),
            1..=NAMED => format!("no actions are executed for {}", names.join(", ")),
            all => {
                format!("no actions are executed for {} and {} more", names.join(", "), all - NAMED)
            }
        };
        format!(
            "{what}: a transition failed its safety check ({}). This is a bug in Rota: save a report with 'rota \
             cluster report', then probe again with 'rota resource refresh'",
            self.why
        )
        .into()
    }
}

/// The first plan if the checker accepts it; else one that leaves alone what that was wrong about, if there is any.
/// `fences` says whether nodes are fenced at all.
pub(super) fn accepted(
    first: Plan,
    cib: &mut Cib,
    fences: bool,
    plan: impl Fn(&Cib) -> Plan,
) -> (Plan, Option<Refusal>) {
    // An order or a place that is not as wished is not worth a standstill.
    let grave = |cib: &Cib, plan: &Plan| -> Vec<Finding> {
        check(cib, &plan.graph, fences).into_iter().filter(Finding::is_grave).collect()
    };
    let (mut findings, mut latest) = (grave(cib, &first), first);
    let Some(why) = findings.first().map(|one| Text::from(one.to_string())) else {
        return (latest, None);
    };
    let mut left_alone = BTreeSet::new();
    for round in 0..=ROUNDS {
        let mut more: BTreeSet<Text> =
            findings.iter().filter_map(|one| resource_of(one, &latest.graph)).collect();
        if round == ROUNDS || more.is_subset(&left_alone) {
            let all = cib.config.resources.iter_mut().flat_map(Resource::primitives_mut);
            more = all.map(|one| one.id.clone()).collect();
        }
        cib::unmanage(cib, |id| more.contains(id) && !left_alone.contains(id));
        left_alone.extend(more);
        latest = plan(cib);
        findings = grave(cib, &latest);
        if findings.is_empty() {
            return (latest, Some(Refusal { why, left_alone }));
        }
    }
    (latest, Some(Refusal { why, left_alone: BTreeSet::new() }))
}

/// The primitive that a finding is about.
fn resource_of(finding: &Finding, graph: &Graph) -> Option<Text> {
    match &graph.action(finding.action()?)?.task {
        Task::Resource(op) => Some(op.leaf().into()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use rota_ids::WallTime;
    use rota_policy::Options;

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

    /// The planner as it answers for Pacemaker, which promotes another one here.
    fn plan(cib: &Cib) -> Plan {
        rota_policy::plan(cib, WallTime(1_700_000_000), &Options::default())
    }

    #[test]
    fn what_a_plan_is_wrong_about_is_left_alone_and_all_else_goes_on() {
        let mut cib = cib();
        let (plan, refusal) = accepted(plan(&cib), &mut cib, true, plan);
        let keys: Vec<Text> = plan.graph.actions.iter().filter_map(cib::action_key).collect();
        let has = |word: &str| keys.iter().any(|key| key.contains(word));
        assert!(has("web_start") && !has("promote_0"), "{keys:?}");
        assert!(plan.graph.actions.iter().any(|one| matches!(one.task, Task::Fence { .. })));
        let warning = refusal.expect("it was refused").warning();
        assert!(
            warning.starts_with("no actions are executed for db: a plan was refused"),
            "{warning}"
        );
    }

    #[test]
    fn a_planner_that_is_wrong_whatever_is_left_alone_is_not_obeyed() {
        let (mut cib, wrong) = (cib(), |_: &Cib| plan(&cib()));
        let (_, refusal) = accepted(wrong(&cib), &mut cib, true, wrong);
        assert!(refusal.expect("it was refused").left_alone.is_empty());
    }
}
