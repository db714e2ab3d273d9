//! Runs resource agents and fence device monitors for the node, and reports their results as events.

use anyhow::Result;
use rota_engine::{Input, RunId};
use rota_execution::transition::ResourceOp;
use rota_fencing_devices::Registry;
use rota_host::agents::AgentOptions;
use rota_settings::Settings;
use rota_types::NodeName;

use crate::fencing::monitor;
use crate::inputs::{InputSender, LoopInput};

/// The agents that run on this node.
pub struct Agents {
    /// Runs all resource agents except those of fence devices.
    pub resource_agents: rota_host::agents::Agents,
    fence_agents: Registry,
    inputs: InputSender,
}

impl Agents {
    /// Opens this boot's operation journal.
    pub fn open(settings: &Settings, inputs: InputSender, fence_agents: Registry) -> Result<Self> {
        let options = AgentOptions {
            name: NodeName::from(settings.node.as_str()),
            uuid: settings.node_id.to_string().into(),
            run_dir: settings.run_dir.clone(),
            ocf_root: settings.ocf_root.clone(),
            tools_dir: settings.tools_dir.clone(),
            agent_env: settings.agent_env.clone(),
        };
        let results = inputs.clone();
        let deliver =
            move |run, outcome| results.send(LoopInput::Node(Input::AgentEnded { run, outcome }));
        Ok(Self {
            resource_agents: rota_host::agents::Agents::open(options, deliver)?,
            fence_agents,
            inputs,
        })
    }

    /// Starts guarding systemd units, and reporting those that exit.
    pub fn watch_units(&self) {
        let inputs = self.inputs.clone();
        self.resource_agents.watch_units(move |resource| {
            inputs.send(LoopInput::Node(Input::MayHaveExited(resource)))
        });
        let inputs = self.inputs.clone();
        self.resource_agents
            .keep_guards(move |units| inputs.send(LoopInput::Node(Input::UnmaskedUnits(units))));
    }

    /// Runs an agent. The result arrives as an event.
    pub fn run(&self, run: RunId, op: ResourceOp) {
        if op.class != "stonith" {
            return self.resource_agents.run(run, op);
        }
        let (registry, inputs) = (self.fence_agents.clone(), self.inputs.clone());
        tokio::spawn(async move {
            let names = inputs.query(|node| {
                node.state().fenceable_hosts().map(|host| host.name.clone()).collect::<Vec<_>>()
            });
            let Some(names) = names.await else { return };
            let (outcome, reply) = monitor::run(&registry, &op, &names).await;
            inputs.send(LoopInput::Node(Input::AgentEnded { run, outcome }));
            let power = monitor::read_power(&registry, &op, &names, reply).await;
            inputs.send(LoopInput::Node(Input::DeviceMonitored(power)));
        });
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use rota_execution::transition::Task;
    use rota_host::agents::runner_request;
    use rota_runner::Config;
    use rota_types::{Text, WallTime};

    use super::*;

    const MIGRATION_CIB: &str = "
        <cib validate-with='pacemaker-3.9' have-quorum='true'><configuration>
          <crm_config><cluster_property_set id='p'>
            <nvpair id='p1' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>
          <nodes><node id='1' uname='n1'><instance_attributes id='s'>
            <nvpair id='s1' name='standby' value='on'/></instance_attributes></node>
            <node id='2' uname='n2'/></nodes>
          <resources><primitive id='vm' class='ocf' provider='t' type='D'><meta_attributes id='m'>
            <nvpair id='m1' name='allow-migrate' value='true'/></meta_attributes></primitive></resources>
          <constraints/></configuration><status>STATES</status></cib>";

    #[test]
    fn both_migration_actions_get_source_and_target() {
        let state = |id: u32, rc: i32| {
            format!(
                "<node_state id='{id}' uname='n{id}' in_ccm='true' crmd='online' join='member' \
                 expected='member'><lrm id='{id}'><lrm_resources><lrm_resource id='vm' class='ocf' \
                 provider='t' type='D'><lrm_rsc_op id='vm_last_0' operation_key='vm_monitor_0' \
                 operation='monitor' call-id='1' rc-code='{rc}' op-status='0' interval='0' \
                 op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8' \
                 transition-magic='0:{rc};1:1:7:x'/></lrm_resource></lrm_resources></lrm></node_state>"
            )
        };
        let cib = MIGRATION_CIB.replace("STATES", &(state(1, 0) + &state(2, 7)));
        let cib = rota_cib::xml::read(cib.as_bytes()).expect("a good document");
        let plan = rota_scheduler::plan(&cib, WallTime(1_700_000_000), &Default::default());
        let mut found = BTreeMap::new();
        for action in plan.graph.actions {
            let Task::Resource(op) = action.task else { continue };
            let host = (&action.node.expect("it has a node"), &Text::from("1"));
            let request = runner_request(host, RunId(1), &op).expect("a good order");
            let env = rota_runner::environment(&Config::default(), &request);
            let end = |name: &str| env.get(&format!("OCF_RESKEY_CRM_meta_migrate_{name}")).cloned();
            found.insert(op.operation.to_string(), (end("source"), end("target")));
        }
        let both = (Some("n1".to_owned()), Some("n2".to_owned()));
        let wanted = [("migrate_to", both.clone()), ("migrate_from", both), ("stop", (None, None))];
        assert_eq!(found, wanted.map(|(name, endpoints)| (name.to_owned(), endpoints)).into());
    }
}
