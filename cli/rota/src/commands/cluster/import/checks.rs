//! Decides whether a running Pacemaker cluster can be taken over without disturbing a service.

use std::collections::BTreeSet;

use rota_cib::{Cib, Config};
use rota_client::host::clock::now;
use rota_scheduler::InstanceStatus;
use rota_status::SchedulerContext;
use rota_status::evaluation::Evaluator;
use rota_types::strip_instance_suffix;

use super::hosts::{Fact, Survey};
use super::{is_in_maintenance, pacemaker};

/// The tasks that interrupt or move a service.
const DISTURBING_TASKS: [&str; 6] = ["start", "stop", "promote", "demote", "migrate_to", "reload"];

/// How a host takes part in the cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum HostRole {
    Member,
    Remote,
}

/// Why a host cannot be taken over. `version` is that of the local `rota`.
pub(super) fn host_problems(survey: &Survey, role: HostRole, version: &str) -> Vec<String> {
    let (unit, active, package) = match role {
        HostRole::Member => (Fact::MemberUnit, Fact::PacemakerActive, "rota"),
        HostRole::Remote => (Fact::RemoteUnit, Fact::PacemakerRemoteActive, "rota-remote"),
    };
    let checks = [
        (!survey.has(Fact::Root), "the migration must run as root".to_owned()),
        (
            survey.version != version,
            format!("it has {}, but this host has {version}", survey.version),
        ),
        (!survey.has(unit), format!("systemd lacks Rota's unit; install the package {package}")),
        (!survey.has(active), "Pacemaker does not run under systemd".to_owned()),
        (
            survey.has(Fact::InRotaCluster),
            "it has the files of a Rota cluster. After an interrupted import, run 'rota cluster \
             import --abort'; otherwise run 'rota cluster destroy' there"
                .to_owned(),
        ),
        (
            survey.has(Fact::SbdActive),
            "sbd is active, and may reset the host when Pacemaker stops. Disable sbd.service, and \
             restart Corosync and Pacemaker in maintenance mode"
                .to_owned(),
        ),
        (
            survey.has(Fact::DlmActive),
            "dlm_controld is running, so GFS2 and shared LVM would freeze when Corosync stops. \
             Stop them and the DLM first"
                .to_owned(),
        ),
    ];
    checks.into_iter().filter_map(|(applies, problem)| applies.then_some(problem)).collect()
}

/// Why Pacemaker's present state is no safe starting point.
pub(super) fn cluster_problems(source: &Cib) -> Vec<String> {
    let absent = super::hosts::member_names(&source.config)
        .filter(|name| !pacemaker::has_joined(source, name))
        .map(|name| format!("node {name} is not online; start it, or remove it from the cluster"));
    let maintenance = is_in_maintenance(&source.config).then(|| {
        "Pacemaker is in maintenance mode, which the import would end; end it yourself first"
            .to_owned()
    });
    absent.chain(maintenance).collect()
}

/// What Rota would do to the services of Pacemaker's cluster, given `config` and no fail counts.
pub(super) fn predicted_disturbances(source: &Cib, config: &Config) -> Vec<String> {
    let mut cib = Cib { config: config.clone(), ..source.clone() };
    for set in cib.status.nodes.iter_mut().flat_map(|node| &mut node.attributes) {
        set.pairs
            .retain(|pair| !pair.name.as_ref().is_some_and(|it| it.starts_with("fail-count-")));
    }
    disturbances(cib, None)
}

/// What the scheduler would do to services and nodes outside maintenance mode.
pub(super) fn disturbances(mut cib: Cib, context: Option<&SchedulerContext>) -> Vec<String> {
    for set in &mut cib.config.properties {
        set.pairs.retain(|pair| pair.name.as_deref() != Some("maintenance-mode"));
    }
    let services = services(&cib);
    let ids = BTreeSet::from_iter(services.iter().map(|it| strip_instance_suffix(&it.id)));
    let plan = Evaluator::new(context, now(), rota_settings::system_zone()).transition(&cib);
    let actions = plan.explained.iter().filter(|action| match &action.resource {
        Some(id) => {
            ids.contains(strip_instance_suffix(id))
                && DISTURBING_TASKS.contains(&action.task.as_str())
        }
        None => matches!(action.task.as_str(), "reboot" | "off" | "poweroff"),
    });
    // The stop and the start of a move share one explanation.
    let texts =
        actions.map(|action| rota_cib::access::display::redact_message(&action.text).to_string());
    BTreeSet::from_iter(texts).into_iter().collect()
}

/// All instances except fence devices and remote connections, which the manager itself runs.
pub(super) fn services(cib: &Cib) -> Vec<InstanceStatus> {
    let mut all = rota_scheduler::instance_statuses(cib, now(), &rota_settings::system_zone());
    all.retain(|it| !it.agent.starts_with("stonith:") && it.agent != "ocf:pacemaker:remote");
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `app` runs on n1, and prefers `preferred`. A fence device is stopped.
    fn cluster(preferred: &str, attributes: &str) -> Cib {
        let state = |id: u8, rest: &str| {
            format!(
                "<node_state id='{id}' uname='n{id}' in_ccm='true' crmd='online' join='member' \
                 expected='member'>{rest}</node_state>"
            )
        };
        let running = "<lrm id='1'><lrm_resources>
            <lrm_resource id='app' class='ocf' provider='heartbeat' type='Dummy'>
            <lrm_rsc_op id='app_last_0' operation='start' call-id='2' rc-code='0' op-status='0' interval='0'
              transition-key='1:1:0:x' transition-magic='0:0;1:1:0:x'
              op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'/></lrm_resource></lrm_resources></lrm>";
        let attributes = format!(
            "<transient_attributes id='2'><instance_attributes id='s2'>{attributes}</instance_attributes>\
             </transient_attributes>"
        );
        let text = format!(
            "<cib have-quorum='1' dc-uuid='1'><configuration><crm_config/>
             <nodes><node id='1' uname='n1'/><node id='2' uname='n2'/></nodes><resources>
             <primitive id='bmc' class='stonith' type='fence_ipmilan'/>
             <primitive id='app' class='ocf' provider='heartbeat' type='Dummy'><meta_attributes id='m'>
               <nvpair id='t' name='migration-threshold' value='1'/></meta_attributes></primitive></resources>
             <constraints><rsc_location id='l' rsc='app' node='{preferred}' score='100'/></constraints>
             </configuration><status>{}{}</status></cib>",
            state(1, running),
            state(2, &attributes)
        );
        rota_cib::xml::read(text.as_bytes()).unwrap()
    }

    #[test]
    fn starting_a_fence_device_disturbs_nothing() {
        let source = cluster("n1", "");
        assert_eq!(predicted_disturbances(&source, &source.config), [""; 0]);
    }

    #[test]
    fn a_move_that_only_a_fail_count_prevents_is_predicted() {
        let count = "<nvpair id='f' name='fail-count-app#start_0' value='INFINITY'/>\
                     <nvpair id='g' name='last-failure-app#start_0' value='1'/>";
        let source = cluster("n2", count);
        assert_eq!(disturbances(source.clone(), None), [""; 0]);
        assert!(predicted_disturbances(&source, &source.config).concat().contains("n2"));
    }

    #[test]
    fn a_host_needs_the_unit_and_the_daemon_of_its_role() {
        let facts = vec![Fact::Root, Fact::RemoteUnit, Fact::PacemakerRemoteActive];
        let survey = Survey { version: "rota 1".to_owned(), facts };
        assert_eq!(host_problems(&survey, HostRole::Remote, "rota 1"), [""; 0]);
        assert_eq!(host_problems(&survey, HostRole::Remote, "rota 2").len(), 1);
        assert_eq!(host_problems(&survey, HostRole::Member, "rota 1").len(), 2);
    }
}
