//! The status report: looked at in the loop, made outside of it.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, PoisonError};

use rota_cib::Version;
use rota_cib::zone::Zone;
use rota_fencing::reach::Look;
use rota_ids::{NodeId, NodeName, Term, Text};
use rota_membership_net::NetStatus;
use rota_node::PlanJob;
use rota_node::planner::{Lately, Ticket};
use rota_node::report::{self, LinkReport, ResourceReport, Restraint, StatusReport, trouble};
use rota_node::sight::Sight;
use rota_node::state::ClusterState;
use rota_settings::Directory;
use tonic::Status;

use crate::access::Access;
use crate::gone_on::Told;
use crate::node_loop::{Inputs, now};
use crate::room::Room;
use crate::{links, reach, relink, settings};

/// Why resources do not run or are left alone, by their ids.
type Reasons = BTreeMap<Text, Text>;

/// What was worked out last, and of which version of the Cib: every page and every monitor that looks at this
/// host asks each second.
static LATEST: Mutex<Option<(Version, Reasons)>> = Mutex::new(None);

/// What a report is made of.
pub struct Seen {
    /// What the node knows.
    pub sight: Sight,
    net: Option<NetStatus>,
    looks: Vec<Look>,
    told: Told,
    room: Room,
    directory: Directory,
    addresses: Vec<SocketAddr>,
    taken: Vec<SocketAddr>,
}

/// Looks; none when the daemon ends.
pub async fn look(inputs: &Inputs) -> Option<Seen> {
    let seen = inputs.look(|node, effects| Seen {
        sight: Sight::of(node),
        net: effects.heart.status().ok(),
        looks: effects.reach.looks(),
        told: effects.gone_on.told(),
        room: effects.room.clone(),
        directory: effects.directory.clone(),
        addresses: effects.own_addresses(),
        taken: effects.ears.taken(),
    });
    seen.await
}

/// The report of the node of this name as JSON, with what somebody may see; `others` is what other nodes say
/// of their links. It may take as long as a plan: call it where nobody waits for anything else.
///
/// # Errors
/// When they may see nothing.
pub fn visible(
    mut seen: Seen,
    name: &NodeName,
    access: &Access,
    others: Vec<LinkReport>,
) -> Result<String, Status> {
    let whole = Arc::clone(&seen.sight.state.cib);
    seen.sight.state.cib = access.visible(Arc::clone(&whole))?;
    let mut report = make(&seen, name);
    report.links.extend(others);
    if lacks_reasons(&report) {
        // The reasons are those of the DC, which plans with all there is.
        seen.sight.state.cib = whole;
        let Sight { state, leader, zone, .. } = &seen.sight;
        let restraint = report.restraint.clone();
        explain(&mut report, zone, state.cib.header.version, || {
            reasons(state, restraint, *leader, zone)
        });
    }
    serde_json::to_string(&report).map_err(|error| Status::internal(error.to_string()))
}

/// Makes the report of the node of this name.
pub fn make(seen: &Seen, name: &NodeName) -> StatusReport {
    let Seen { sight, net, looks, told, room, directory, addresses, taken } = seen;
    let now = now().wall;
    let mut report = report::status(sight, name, now);
    if let Some(net) = net {
        links::add(&mut report, &sight.state, net);
    }
    told.add_to(&mut report, &sight.state);
    room.add_to(&mut report);
    settings::add_to(&mut report, directory);
    relink::add_to(&mut report, addresses);
    relink::add_taken_to(&mut report, taken);
    let exposed = rota_access::veil::exposed(&sight.state.cib.config);
    report.warnings.extend(exposed.iter().map(|one| one.to_string().into()));
    if report.fencing {
        report.warnings.extend(reach::warnings(sight, looks.clone(), now));
    }
    report.troubles = trouble::of(&report, &sight.zone);
    report
}

/// Whether the DC knows more of it than this node. Without a quorum nothing is begun anywhere, which is said
/// by itself.
fn lacks_reasons(report: &StatusReport) -> bool {
    let has_one = |one: &ResourceReport| one.role == "Stopped" || !one.managed || one.blocked;
    let is_dc = report.dc.as_ref() == Some(&report.via);
    report.quorum && !is_dc && report.resources.iter().any(has_one)
}

/// Gives resources the reasons that hold for a version of the Cib, and says what is wrong by them.
fn explain(
    report: &mut StatusReport,
    zone: &Zone,
    version: Version,
    work_out: impl FnOnce() -> Reasons,
) {
    // Held meanwhile: the others want the same.
    let mut latest = LATEST.lock().unwrap_or_else(PoisonError::into_inner);
    let reasons = match latest.take() {
        Some((of, reasons)) if of == version => reasons,
        _ => work_out(),
    };
    for resource in &mut report.resources {
        resource.why = resource.why.take().or_else(|| reasons.get(&resource.id).cloned());
    }
    *latest = Some((version, reasons));
    report.troubles = trouble::of(report, zone);
}

/// What the DC would say of this state, were nothing under way.
fn reasons(state: &ClusterState, restraint: Restraint, dc: Option<NodeId>, zone: &Zone) -> Reasons {
    let lost = state.unclean.keys().filter_map(|node| state.name_of(*node));
    let job = PlanJob {
        ticket: Ticket { term: Term(0), number: 0 },
        cib: Arc::clone(&state.cib),
        dc: dc.unwrap_or(NodeId(0)),
        expected: Vec::new(),
        lost: lost.cloned().collect(),
        left_behind: state.left_behind.clone(),
        doubted: restraint.doubted,
        spared: restraint.spared,
        needed: restraint.needed,
        now: now().wall,
        zone: zone.clone(),
        lately: Lately::default(),
    };
    // As with the DC's planner: one that panics costs the reasons, and not the report.
    catch_unwind(AssertUnwindSafe(|| job.run().reasons.stuck().clone())).unwrap_or_default()
}

#[cfg(test)]
pub mod tests {
    use super::*;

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

    /// What a node reports of a cluster with one service.
    pub fn report(via: &str, role: &str) -> StatusReport {
        serde_json::from_value(serde_json::json!({
            "cluster": "shop", "via": via, "dc": "n1", "quorum": true, "fencing": false, "term": 1, "view": 1,
            "nodes": [{"id": 1, "name": "n1", "state": "online", "votes": true, "life": null}],
            "resources": [{"id": "vip", "agent": "ocf:t:D", "parents": [], "role": role, "nodes": [],
                "failed": false, "managed": true, "blocked": false}],
            "failures": [], "fencing_history": [], "fencing_now": [], "pending": [], "warnings": []
        }))
        .expect("a report")
    }

    /// The page said "All is well." on every node but the DC while a service was down.
    #[test]
    fn what_does_not_run_is_trouble_on_every_node() {
        assert!(lacks_reasons(&report("n2", "Stopped")));
        assert!(!lacks_reasons(&report("n2", "Started")), "a plan for nothing");
        assert!(!lacks_reasons(&report("n1", "Stopped")), "the DC knows its own plan");

        let cib = rota_cib::xml::read(CIB.as_bytes()).expect("a good document");
        let mut state = ClusterState::default();
        state.cib = Arc::new(cib);
        let (zone, version) = (Zone::default(), Version { epoch: 7, ..Version::default() });
        let (mut first, mut second) = (report("n2", "Stopped"), report("n2", "Stopped"));
        explain(&mut first, &zone, version, || {
            reasons(&state, Restraint::default(), Some(NodeId(1)), &zone)
        });
        assert!(first.troubles[0].what.starts_with("vip does not run: "), "{:?}", first.troubles);
        explain(&mut second, &zone, version, || panic!("it was worked out already"));
        assert_eq!(first.troubles, second.troubles);
    }
}
