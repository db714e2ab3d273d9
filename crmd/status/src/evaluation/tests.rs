//! Forecasts for clusters that the sandbox cannot form. `tests/operations/health.py` compares others with power cuts.

use crate::{SchedulerContext, Status};
use rota_cib::status::TicketState;
use rota_cib::zone::Zone;
use rota_cib::{Cib, xml};
use rota_scheduler::simulate;
use rota_types::WallTime;
use serde_json::json;

use crate::evaluation::evaluator::ONLINE;
use crate::evaluation::{Assessment, FencingAbility, HealthLevel, HealthReport, SimulationCache};

const NOW: WallTime = WallTime(1_000_000);
const DB: &str = "<primitive id='db' class='ocf' provider='t' type='D'/>";

/// A settled cluster in which `db` prefers n1, also for promotion.
fn cluster(size: u32, resources: &str, constraints: &str) -> (Status, Cib) {
    let node = |n| {
        format!(
            "<node id='{n}' uname='n{n}'><instance_attributes id='a{n}'>
             <nvpair id='s{n}' name='master-db' value='{}'/></instance_attributes></node>",
            10 - n
        )
    };
    let text = format!(
        "<cib validate-with='pacemaker-3.9' have-quorum='true'><configuration><crm_config/>
         <nodes>{}</nodes><resources>{resources}<primitive id='f' class='stonith' type='fence_x'/></resources>
         <constraints>{constraints}<rsc_location id='home' rsc-pattern='^db' node='n1' score='5'/></constraints>
         </configuration><status/></cib>",
        String::from_iter((1..=size).map(node))
    );
    let mut cib = xml::read(text.as_bytes()).unwrap();
    (1..=size).for_each(|n| simulate::set_node(&mut cib, &format!("n{n}"), ONLINE));
    settle(&mut cib);
    let node = |n| json!({"id": n, "name": format!("n{n}"), "state": "online", "votes": true});
    let status = json!({
        "cluster": "c", "via": "n1", "quorum": true, "fencing": true, "term": 1, "view": 1,
        "nodes": Vec::from_iter((1..=size).map(node)), "resources": [], "failures": [],
        "fencing_history": [], "fencing_now": [], "pending": [], "warnings": [],
    });
    (serde_json::from_value(status).unwrap(), cib)
}

fn settle(cib: &mut Cib) {
    let options = SchedulerContext::default().into_options(Zone::default());
    for _ in 0..4 {
        let plan = rota_scheduler::plan(cib, NOW, &options);
        simulate::execute(cib, &plan.graph, &Vec::new(), NOW);
    }
}

fn assessment<'a>((status, cib): &'a (Status, Cib), ability: &FencingAbility) -> Assessment<'a> {
    let mut check = Assessment::from_status(status, cib, NOW, &Zone::default());
    check.fencing = status.nodes.iter().map(|it| (it.name.clone(), ability.clone())).collect();
    check
}

fn forecast(check: &Assessment<'_>) -> HealthReport {
    check.with_forecast(&mut SimulationCache::default(), || true)
}

fn outage_counts(check: &Assessment<'_>) -> Vec<usize> {
    forecast(check).node_losses.iter().map(|loss| loss.stays_down.len()).collect()
}

#[test]
fn two_nodes_survive_only_with_power_fencing() {
    let pair = cluster(2, DB, "");
    assert_eq!(forecast(&assessment(&pair, &FencingAbility::Power)).status, HealthLevel::Ok);
    assert_eq!(outage_counts(&assessment(&pair, &FencingAbility::Fabric)), [1, 0]);
    assert_eq!(outage_counts(&assessment(&pair, &FencingAbility::Failing("x".into()))), [1, 0]);
}

#[test]
fn a_watchdog_replaces_a_device_and_a_witness_needs_none() {
    let mut three = cluster(3, DB, "");
    three.0.nodes[0].watchdog_s = Some(5);
    three.0.nodes[2].witness = true;
    let report = forecast(&assessment(&three, &FencingAbility::Failing("x".into())));
    assert!(report.node_losses.iter().map(|loss| loss.survivable).eq([true, false, true]));
}

#[test]
fn a_stalled_disk_uses_up_the_spare_vote() {
    let three = cluster(3, DB, "");
    let mut check = assessment(&three, &FencingAbility::Power);
    check.stalled_nodes.insert("n3".into());
    assert_eq!(outage_counts(&check), [1, 1, 0]);
}

#[test]
fn a_promotable_service_needs_a_promoted_instance() {
    let clone = format!(
        "<clone id='c'>{DB}<meta_attributes id='m'><nvpair id='p' name='promotable' value='true'/>
         </meta_attributes></clone>"
    );
    let check = |bans| forecast(&assessment(&cluster(2, &clone, bans), &FencingAbility::Power));
    let ban = |n| {
        format!("<rsc_location id='ban{n}' rsc='c' role='Promoted' node='n{n}' score='-INFINITY'/>")
    };
    assert_eq!(check("").status, HealthLevel::Ok);
    let (one, both) = (ban(2), ban(1) + &ban(2));
    let summary = check(&one).summary;
    assert!(
        summary.starts_with("if n1 fails, db stays down") && summary.contains("ban2"),
        "{summary}"
    );
    let mut unpromoted = cluster(2, &clone, &both);
    let db = json!({"id": "db:0", "agent": "", "parents": ["c"], "role": "Unpromoted", "nodes": ["n1"],
        "failed": false, "managed": true, "blocked": false});
    unpromoted.0.resources.push(serde_json::from_value(db).unwrap());
    let report = forecast(&assessment(&unpromoted, &FencingAbility::Power));
    assert_eq!(report.summary, "db is unavailable: no instance is promoted");
}

#[test]
fn software_that_a_probe_found_missing_does_not_start() {
    let mut pair = cluster(2, DB, "");
    let history = pair.1.status.nodes[1].history.iter_mut().find(|it| it.id == "db").unwrap();
    history.operations[0].rc = 5;
    let summary = forecast(&assessment(&pair, &FencingAbility::Power)).summary;
    assert!(summary.contains("db stays down") && summary.contains("not installed"), "{summary}");
}

#[test]
fn a_bundle_survives_with_fewer_replicas() {
    let bundle = "<bundle id='b'><podman image='i' replicas='3'/></bundle>";
    let report = forecast(&assessment(&cluster(3, bundle, ""), &FencingAbility::Power));
    assert_eq!((report.status, report.services), (HealthLevel::Ok, 1), "{report:?}");
}

#[test]
fn an_unfinished_forecast_is_unknown_and_results_last_for_one_cib_version() {
    let (mut three, mut cache) = (cluster(3, DB, ""), SimulationCache::default());
    let mut level = |cluster: &(Status, Cib), has_time: bool| {
        assessment(cluster, &FencingAbility::Power).with_forecast(&mut cache, || has_time).status
    };
    assert_eq!(level(&three, false), HealthLevel::Unknown);
    assert_eq!(level(&three, true), HealthLevel::Ok);
    assert_eq!(level(&three, false), HealthLevel::Ok);
    three.1.header.version.num_updates += 1;
    assert_eq!(level(&three, false), HealthLevel::Unknown);
}

#[test]
fn a_service_in_a_guest_survives_only_if_its_virtual_machine_does() {
    let resources = "<primitive id='db' class='ocf' provider='t' type='VM'><meta_attributes id='m'>
        <nvpair id='r' name='remote-node' value='guest'/></meta_attributes></primitive>
        <primitive id='app' class='ocf' provider='t' type='D'/>";
    let ban =
        |id, n| format!("<rsc_location id='{id}{n}' rsc='{id}' node='n{n}' score='-INFINITY'/>");
    for (vm_ban, expected) in [(String::new(), [0, 0]), (ban("db", 2), [2, 0])] {
        let (mut status, mut cib) =
            cluster(2, resources, &(ban("app", 1) + &ban("app", 2) + &vm_ban));
        // Rota's guests are enrolled, and have no connection resource.
        cib.status.nodes.iter_mut().for_each(|node| node.history.retain(|it| it.id != "guest"));
        simulate::set_node(&mut cib, "guest", ONLINE);
        let guest = cib.status.nodes.iter_mut().find(|it| it.uname == "guest").unwrap();
        guest.other =
            vec![("enrolled".into(), "true".into()), ("remote_node".into(), "true".into())];
        settle(&mut cib);
        let vm = json!({"id": "db", "agent": "", "parents": [], "role": "Started", "nodes": ["n1"],
            "failed": false, "managed": true, "blocked": false});
        let guest = json!({"id": 9, "name": "guest", "state": "online", "votes": false, "kind": "guest",
            "parent": "db", "joined": true, "version": "", "networks": {}});
        status.resources.push(serde_json::from_value(vm).unwrap());
        status.remotes.push(serde_json::from_value(guest).unwrap());
        assert_eq!(outage_counts(&assessment(&(status, cib), &FencingAbility::Power)), expected);
    }
}

#[test]
fn an_interruption_above_three_quarters_of_the_detection_time_is_a_warning() {
    let check = |duration_ms: u64, time_ms: u64| {
        let mut trio = cluster(3, DB, "");
        let n2 = json!({"count": 1, "longest_recent": {"duration_ms": duration_ms, "at": 0}});
        let detection = json!({"time_ms": time_ms, "source": "cluster", "suspects": [], "interruptions": {"n2": n2}});
        trio.0.failure_detection = Some(serde_json::from_value(detection).unwrap());
        assessment(&trio, &FencingAbility::Power).current()
    };
    assert_eq!(check(6_000, 8_000).status, HealthLevel::Ok);
    let near = check(6_020, 8_000);
    assert_eq!(near.status, HealthLevel::Warning);
    assert_eq!(
        near.summary,
        "n2 was recently silent for 6.02s, and counts as lost after 8s. Check its network and host, or run 'rota \
         cluster timing 12.1s'"
    );
    assert!(check(80_000, 100_000).summary.ends_with("timing 120s'"));
    assert!(check(100_000, 120_000).summary.ends_with("Check its network and host"));
}

#[test]
fn services_that_wait_for_another_sites_ticket_are_not_wanted() {
    let app = "<group id='g'><primitive id='fs' class='ocf' provider='t' type='D'/>
               <primitive id='app' class='ocf' provider='t' type='D'/></group>";
    let constraints =
        "<rsc_ticket id='t' ticket='T' rsc='db'/><rsc_order id='o' first='db' then='g'/>";
    let unavailable = |expires: i64| {
        let (status, mut cib) = cluster(3, &format!("{DB}{app}"), constraints);
        let other =
            vec![("owner".into(), "7".into()), ("expires".into(), expires.to_string().into())];
        cib.status.tickets = vec![TicketState { id: "T".into(), other, ..TicketState::default() }];
        let report = forecast(&assessment(&(status, cib), &FencingAbility::Power));
        Vec::from_iter(
            report.unavailable.into_iter().map(|it| format!("{}: {}", it.resource, it.reason)),
        )
    };
    assert_eq!(unavailable(NOW.0 + 1), [""; 0]);
    // Once the grant has expired, no site provides them.
    let waits = "it depends on db, which is unavailable";
    assert_eq!(
        unavailable(NOW.0),
        ["db: it is not running".to_owned(), format!("app: {waits}"), format!("fs: {waits}")]
    );
}
