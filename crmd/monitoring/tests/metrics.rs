//! Metrics, and their use in the documented rules and dashboard.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use rota_cib::remote::Kind;
use rota_cib::zone::Zone;
use rota_engine::entry::{Entry, Member, Proposal, ProposalId};
use rota_engine::level::LATEST;
use rota_engine::remotes::RemoteEvent;
use rota_engine::state::{ClusterState, FIRST_REMOTE_ID};
use rota_engine::status_snapshot::StatusSnapshot;
use rota_engine::{Node, Now, ObserverEvent};
use rota_events::{AppliedEntry, ClusterEvent, LocalNode, Operation};
use rota_execution::executor::remote::Hello;
use rota_fencing::{Proof, Verdict};
use rota_monitoring::metrics::{Counters, metrics_document};
use rota_monitoring::{Config, LogObserver};
use rota_raft::{LogIndex, MemStore, Replica, StoreId};
use rota_status::Status;
use rota_types::{BootId, Incarnation, NodeId, StartId, WallTime};
use tokio::runtime::Runtime;

/// One node, one service that has failed, one link.
const REPORT: &str = r#"{
    "cluster": "shop", "via": "n1", "dc": "n1", "quorum": true, "fencing": true, "term": 1, "view": 1,
    "nodes": [{"id": 1, "name": "n1", "state": "online", "votes": true, "life": null}],
    "resources": [{"id": "vip", "agent": "a", "parents": [], "role": "Started", "nodes": ["n1"],
        "failed": true, "managed": true, "blocked": false}],
    "failures": [{"resource": "vip", "key": "vip_start_0", "node": "n1", "rc": 1, "reason": "", "at": 0}],
    "fencing_now": [{"target": "n2", "phase": "off", "stuck": true}],
    "fencing_history": [], "pending": [], "warnings": [],
    "links": [{"peer": "n2", "link": 0, "up": true, "state": "heard", "used": true, "round_trip_us": 200,
        "loss_here_permille": 0, "loss_there_permille": 0}]
}"#;

/// A step with a node loss, a fencing and an operation. Labelled counters appear only after an event.
fn entry_with_events() -> AppliedEntry {
    let incarnation = Incarnation { boot: BootId(1), start: StartId(1) };
    let entry = Entry::Released { name: "site".into() };
    let id = ProposalId { node: NodeId(1), incarnation, number: 1 };
    let operation = Operation {
        node: "n1".into(),
        instance: "vip".into(),
        task: "start".into(),
        interval_ms: 0,
        rc: 0,
        expected_rc: 0,
        status: 0,
        exec_ms: 20,
        reason: "".into(),
        is_probe: false,
    };
    AppliedEntry {
        at: LogIndex(1),
        proposal: Box::new(Proposal { settled_below: 0, ..Proposal::new(id, WallTime(0), entry) }),
        is_live: true,
        is_done: true,
        is_repeated: false,
        state_changes: Vec::new(),
        attributes: Vec::new(),
        happenings: vec![
            ClusterEvent::Node { node: "n2".into(), id: NodeId(2), is_member: false },
            ClusterEvent::Fencing {
                target: "n2".into(),
                action: "off",
                by: "n1".into(),
                asked_by: "".into(),
                failed: None,
            },
            ClusterEvent::Operation(Box::new(operation)),
        ],
        before: None,
    }
}

/// Words that begin with `rota_` and go on as names of metrics do.
fn metric_names(text: &str) -> BTreeSet<&str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    words.filter(|word| word.starts_with("rota_")).collect()
}

fn single_node_snapshot() -> StatusSnapshot {
    let (me, incarnation) = (NodeId(1), Incarnation { boot: BootId(1), start: StartId(1) });
    let replica = Replica::open(
        rota_raft::Config::new(me),
        Box::new(MemStore::new(StoreId(1))) as Box<dyn rota_raft::LogStore>,
    )
    .unwrap();
    let config = rota_engine::Config {
        me,
        name: "n1".into(),
        incarnation,
        memory: None,
        cluster: "shop".into(),
    };
    let mut snapshot = StatusSnapshot::capture(&Node::new(config, replica, Now::default()));
    let member = Member { id: me, name: "n1".into(), links: vec![([10, 0, 0, 1], 7610).into()] };
    snapshot.state =
        ClusterState::bootstrap("shop".into(), member, incarnation, WallTime(0), LATEST);
    add_unreported_fencing(&mut snapshot.state, incarnation);
    snapshot
}

fn add_unreported_fencing(state: &mut ClusterState, incarnation: Incarnation) {
    let (running, version) = Default::default();
    let hello = Box::new(Hello { incarnation, epoch: 0, reprobe: None, running, version });
    let proof = Proof::PoweredOff { devices: Vec::new() };
    let entries = [
        Entry::Remote(vec![RemoteEvent::Added(vec![("r1".into(), Kind::Host)])]),
        Entry::Remote(vec![RemoteEvent::Connected {
            node: FIRST_REMOTE_ID,
            gateway: NodeId(1),
            address: None,
            hello,
        }]),
        Entry::Verdict(Verdict::new("r1".into(), Some(incarnation), proof)),
    ];
    for (number, entry) in (100..).zip(entries) {
        let mut proposal = Proposal { entry, ..*entry_with_events().proposal };
        proposal.id.number += number;
        state.apply(&proposal);
    }
    let xml = "<cib><configuration><resources>\
         <primitive id='notifier' class='systemd' type='rota-masakari-notifier'/>\
         </resources></configuration><status/></cib>";
    state.cib = Arc::new(rota_cib::xml::read(xml.as_bytes()).unwrap());
}

#[test]
fn rules_and_dashboard_use_only_existing_metrics() {
    let mut status: Status = serde_json::from_str(REPORT).unwrap();
    status.services =
        serde_json::from_str(r#"{"vip": {"wanted": true, "serving": false}}"#).unwrap();
    let counters = Counters::default();
    counters.count_entry(&entry_with_events());
    counters.count_alert("mail", "ok");
    let health = serde_json::from_str(
        r#"{"status": "warning", "summary": "", "cluster": "shop", "reported_by": "n1", "serving": true,
            "settled": true, "maintenance_mode": false, "services": 1, "unavailable": [], "problems": [],
            "unchecked_nodes": [], "node_losses": [
                {"node": "n1", "survivable": false, "stays_down": [{"resource": "web", "reason": ""}]}]}"#,
    );
    let page =
        metrics_document(&status, Some(&single_node_snapshot()), Some(&health.unwrap()), &counters);
    let exported = metric_names(&page);
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs");
    for file in ["metrics-rules.yml", "metrics-dashboard.json"] {
        let text = std::fs::read_to_string(docs.join(file)).unwrap();
        let referenced = metric_names(&text);
        assert!(referenced.len() > 5, "{file}: {referenced:?}");
        for name in referenced {
            // Counters and histograms are described by their name without the ending.
            let stem = name.trim_end_matches("_total").trim_end_matches("_bucket");
            assert!(exported.contains(stem), "{file}: {name} is not on the page:\n{page}");
        }
    }
}

#[test]
fn nodes_lost_with_quorum_are_counted() {
    let incarnation = Incarnation { boot: BootId(1), start: StartId(1) };
    let mut state = ClusterState::default();
    for (id, name) in [(NodeId(1), "n1"), (NodeId(2), "n2")] {
        state.roster.insert(id, Member { id, name: name.into(), links: Vec::new() });
    }
    let members = [(NodeId(1), incarnation), (NodeId(2), incarnation)].into();
    state.view = state.view.next(members, &BTreeMap::new());

    let (runtime, dir) = (Runtime::new().unwrap(), tempfile::tempdir().unwrap());
    let counters = Arc::<Counters>::default();
    let config = Config {
        me: LocalNode { node: NodeId(1), incarnation },
        runtime: runtime.handle().clone(),
        environment: BTreeMap::new(),
        version: "2.1.5",
        zone: Zone::default(),
        state: Box::new(|| None),
        counters: Arc::clone(&counters),
        health: rota_monitoring::alert_health::AlertHealth::new(Box::new(|_, _| ())),
        history: dir.path().join("history"),
        key: None,
    };
    let observer = LogObserver::start(config).unwrap();
    observer.submit(ObserverEvent::Restored { at: LogIndex(1), state: Box::new(state) });
    observer.submit(ObserverEvent::Missing([NodeId(2)].into()));

    let report: Status = serde_json::from_str(REPORT).unwrap();
    let is_counted = || {
        let page = metrics_document(&report, None, None, &counters);
        page.contains("rota_nodes_gone_total{node=\"n2\"} 1\n")
    };
    let deadline = Instant::now() + Duration::from_secs(20);
    while !is_counted() && Instant::now() < deadline {
        std::thread::sleep(Duration::from_millis(20));
    }
    assert!(is_counted());
}

/// Otherwise a node that rejoins with running services would trigger alerts.
#[test]
fn probe_that_finds_a_running_service_is_not_counted_as_failed() {
    let report: Status = serde_json::from_str(REPORT).unwrap();
    let counters = Counters::default();
    let Some(ClusterEvent::Operation(start)) = entry_with_events().happenings.pop() else {
        panic!("no operation")
    };
    let probe = Operation {
        task: "monitor".into(),
        expected_rc: 7,
        is_probe: true,
        ..Operation::clone(&start)
    };
    counters
        .count_events(&[ClusterEvent::Operation(Box::new(probe)), ClusterEvent::Operation(start)]);
    let page = metrics_document(&report, None, None, &counters);
    let counted = page.lines().filter(|line| line.starts_with("rota_operations_total{"));
    assert_eq!(
        counted.collect::<Vec<_>>(),
        ["rota_operations_total{operation=\"start\",outcome=\"ok\"} 1"]
    );
}

#[test]
fn suspects_and_interruptions_are_exported() {
    let mut status: Status = serde_json::from_str(REPORT).unwrap();
    let detection = r#"{"time_ms": 8000, "source": "default", "suspects": ["n1"],
        "interruptions": {"n1": {"count": 3, "longest_recent": {"duration_ms": 6500, "at": 0}}}}"#;
    status.failure_detection = Some(serde_json::from_str(detection).unwrap());
    let page = metrics_document(&status, None, None, &Counters::default());
    for line in [
        r#"rota_failure_detection_seconds{cluster="shop"} 8.0"#,
        r#"rota_node_suspect{cluster="shop",node="n1"} 1"#,
        r#"rota_node_interruptions_total{cluster="shop",node="n1"} 3"#,
        r#"rota_node_longest_interruption_seconds{cluster="shop",node="n1"} 6.5"#,
    ] {
        assert!(page.lines().any(|it| it == line), "{line}:\n{page}");
    }
}

/// One job may scrape several clusters: the quorum of one would hide that another has none.
#[test]
fn gauges_have_a_cluster_label() {
    let report: Status = serde_json::from_str(REPORT).unwrap();
    let page = metrics_document(&report, None, None, &Counters::default());
    assert!(page.contains("rota_quorum{cluster=\"shop\"} 1\n"), "{page}");
    let mut active = page.lines().filter(|line| line.starts_with("rota_resource_active{"));
    assert!(active.any(|line| line.contains("cluster=\"shop\"")), "{page}");
}

/// Without a promoted instance all writes fail, although every instance runs.
#[test]
fn rules_use_the_exported_role_labels() {
    let rules = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/metrics-rules.yml");
    let rules = std::fs::read_to_string(rules).unwrap();
    let report: Status = serde_json::from_str(&REPORT.replace("Started", "Unpromoted")).unwrap();
    let label = r#"role="unpromoted""#;
    assert!(metrics_document(&report, None, None, &Counters::default()).contains(label));
    assert!(rules.contains(label));
}

/// A partitioned node reports all others as lost, and its own services as running.
#[test]
fn node_and_resource_rules_require_quorum() {
    let rules = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/metrics-rules.yml");
    let rules = std::fs::read_to_string(rules).unwrap();
    let selectors = rules.split("(rota_").filter(|text| {
        ["node_state{", "resource_", "service_"].iter().any(|it| text.starts_with(it))
    });
    let selectors: Vec<&str> = selectors.collect();
    assert!(selectors.len() > 5, "{selectors:?}");
    for text in selectors {
        let (_, after) = text.split_once('}').unwrap();
        let condition = r#" and on (instance) rota_quorum{job="rota"} == 1)"#;
        assert!(after.starts_with(condition), "rota_{text}");
    }
}

#[test]
fn metrics_and_web_ui_count_nothing_on_an_unclean_node_as_active() {
    let healthy = REPORT.replace(r#""failed": true"#, r#""failed": false"#);
    for (state, health) in [
        ("online", r#"{"health":"active","severity":"ok","active_nodes":["n1"]}"#),
        ("unclean", r#"{"health":"unclean","severity":"critical","active_nodes":[]}"#),
    ] {
        let report = serde_json::from_str(&healthy.replace("online", state)).unwrap();
        let metrics = metrics_document(&report, None, None, &Counters::default());
        assert_eq!(metrics.contains("rota_resource_active{"), state == "online", "{metrics}");
        let json = rota_monitoring::web::status_document(&report).unwrap();
        assert!(json.contains(health), "{json}");
        assert_eq!(serde_json::from_str::<Status>(&json).unwrap(), report);
    }
}
