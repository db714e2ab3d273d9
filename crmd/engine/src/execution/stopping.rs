//! What a node without quorum has to stop.

use std::collections::BTreeSet;

use rota_cib::Cib;
use rota_cib::status::ResourceHistory;
use rota_cib::zone::Zone;
use rota_execution::executor::PersistentState;
use rota_execution::transition::Graph;
use rota_instance::{Role, RoleSet};
use rota_types::{Text, WallTime};

use crate::cib;
use crate::context::Context;
use crate::planner::unreachable;
use crate::table::Key;

/// The transition that `no-quorum-policy` calls for, with every instance on this node in its
/// highest possible role. A node that is `leaving` or fenced stops everything.
pub(super) fn plan_without_quorum(memory: &PersistentState, leaving: bool, cx: &Context) -> Graph {
    let mut cib = worst_case_cib(memory, cx);
    if leaving || cx.is_fenced() {
        cib::reset_no_quorum_policy(&mut cib);
    }
    cib::mark_other_nodes_down(&mut cib, &cx.config.name);
    schedule_alone(&mut cib, cx.now.wall, &cx.zone)
}

/// The transition that the loss of these tickets calls for. Other resources stay as they are, whatever
/// `no-quorum-policy` says: this node may be keeping them through a fence race or a disk stall.
pub(super) fn plan_ticket_loss(
    memory: &PersistentState,
    tickets: &BTreeSet<Text>,
    cx: &Context,
) -> Graph {
    let mut cib = worst_case_cib(memory, cx);
    cib::revoke_tickets(&mut cib, tickets);
    cib::freeze_without_quorum(&mut cib);
    cib::mark_offline_nodes_down(&mut cib, &cx.config.name);
    schedule_alone(&mut cib, cx.now.wall, &cx.zone)
}

/// The CIB without quorum, and with every instance on this node in its highest possible role.
fn worst_case_cib(memory: &PersistentState, cx: &Context) -> Cib {
    let state = &cx.state;
    let mut cib = Cib::clone(&state.cib);
    cib.header.have_quorum = Some(false);
    let own = state.node_named(&cx.config.name).map(|member| (state.instance_table(), member.id));
    if let Some((table, node)) = own {
        for (key, row) in table.services_on(node) {
            // The CIB has no history of a node that has left, although it may have left resources running.
            let is_shown = table.is_present(node)
                && row.probe_due.is_none()
                && row.possible_roles() == RoleSet::only(row.presumed);
            if !is_shown {
                cib::replace_history(&mut cib, &cx.config.name, table.worst_case_history(key, row));
            }
        }
    }
    // Add running instances that the instance table lacks, after a lost Raft log or a recorded fencing.
    for (name, definitions) in &memory.running {
        let row = own.and_then(|(table, node)| table.get(&Key { node, name: name.clone() }));
        if let Some(it) = definitions.first().filter(|_| row.is_none_or(|row| !row.may_be_active()))
        {
            let (class, provider, agent) =
                (Some(it.class.clone()), it.provider.clone(), Some(it.agent.clone()));
            let identity =
                ResourceHistory { id: name.clone(), class, provider, agent, ..Default::default() };
            let role = if memory.may_be_promoted(name) {
                Role::Promoted
            } else {
                cib::highest_role(&cib.config, name)
            };
            let history = cib::history_with_probe(role, identity);
            cib::replace_history(&mut cib, &cx.config.name, history);
        }
    }
    cib
}

/// Runs the scheduler for a node that cannot fence.
pub(crate) fn schedule_alone(cib: &mut Cib, now: WallTime, zone: &Zone) -> Graph {
    unreachable::remove_unenrolled_nodes(cib);
    // Ignore resources inside guests: only the DC can stop them, and stopping the parent ends them.
    let remotes = cib.status.nodes.iter_mut().filter(|state| state.is_enrolled_remote());
    remotes.for_each(|state| state.history = Default::default());
    let options = rota_scheduler::Options { alone: true, zone: zone.clone(), ..Default::default() };
    rota_scheduler::plan(cib, now, &options).graph
}

#[cfg(test)]
mod tests {
    use super::*;
    use rota_execution::transition::Task;

    const CIB: &str = "
        <cib validate-with='pacemaker-3.9' have-quorum='false'><configuration>
          <crm_config><cluster_property_set id='p'>
            <nvpair id='p1' name='no-quorum-policy' value='freeze'/></cluster_property_set></crm_config>
          <nodes><node id='1' uname='n1'/></nodes>
          <resources><primitive id='vip' class='ocf' provider='t' type='D'><meta_attributes id='m'>
            <rule id='r' score='INFINITY'><date_expression id='d' operation='date_spec'>
              <date_spec id='s' hours='22-23'/></date_expression></rule>
            <nvpair id='m1' name='target-role' value='Stopped'/></meta_attributes></primitive></resources>
          <constraints/></configuration>
        <status><node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member'
          expected='member'><lrm id='1'><lrm_resources><lrm_resource id='vip' class='ocf' provider='t'
          type='D'><lrm_rsc_op id='vip_last_0' operation_key='vip_monitor_0' operation='monitor'
          call-id='1' rc-code='0' op-status='0' interval='0' transition-magic='0:0;1:1:7:x'
          op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'/>
          </lrm_resource></lrm_resources></lrm></node_state></status></cib>";

    #[test]
    fn rules_use_the_local_time_zone() {
        let cib = rota_cib::xml::read(CIB.as_bytes()).expect("a good document");
        let stops = |zone: Zone| {
            let graph = schedule_alone(&mut cib.clone(), WallTime(21 * 3_600), &zone);
            let mut tasks = graph.actions.iter().map(|action| &action.task);
            tasks.any(|task| matches!(task, Task::Resource(op) if op.operation == "stop"))
        };
        assert!(!stops(Zone::default()));
        assert!(stops(Zone::fixed(3_600)));
    }
}
