//! After any sequence of events on a primary that keeps its role, the log refuses to promote a second instance.

use rota_cib::change::{Change, OperationFilter};
use rota_engine::entry::Entry;
use rota_types::NodeId;

use super::fixture::TestCluster;
use crate::operations::{accepts, dispatch, operation, report};

/// An event of the instance on n1.
#[derive(Clone, Copy, Debug)]
enum PrimaryEvent {
    /// An operation with this interval and expected exit code ends with that exit code.
    Result(&'static str, u32, i32, i32),
    MonitorCancelled,
    Refresh,
    Cleanup,
    Expiry,
}

const MONITOR_INTERVAL_MS: u32 = 1000;

const ALL_EVENTS: [PrimaryEvent; 12] = [
    PrimaryEvent::Result("reload-agent", 0, 0, 0),
    PrimaryEvent::Result("reload-agent", 0, 0, 1),
    PrimaryEvent::Result("demote", 0, 0, 1),
    PrimaryEvent::Result("stop", 0, 0, 1),
    PrimaryEvent::Result("monitor", 0, 7, 1),
    PrimaryEvent::Result("monitor", 0, 7, 8),
    PrimaryEvent::Result("monitor", MONITOR_INTERVAL_MS, 8, 1),
    PrimaryEvent::Result("monitor", MONITOR_INTERVAL_MS, 8, 8),
    PrimaryEvent::MonitorCancelled,
    PrimaryEvent::Refresh,
    PrimaryEvent::Cleanup,
    PrimaryEvent::Expiry,
];

fn apply_event(log: &mut TestCluster, event: PrimaryEvent) {
    let filter = match event {
        PrimaryEvent::Result(name, interval, expected, rc) => {
            // An operation that the table refuses has no result either.
            let (op, number) = (operation("db", name, interval, expected), log.next_request());
            log.propose(dispatch(&log.state, NodeId(1), &op, number, 1));
            log.propose(Entry::Report(Box::new(report(&log.state, NodeId(1), &op, number, rc))));
            return;
        }
        PrimaryEvent::MonitorCancelled => OperationFilter::Repeated {
            operation: "monitor".into(),
            interval_ms: MONITOR_INTERVAL_MS,
        },
        PrimaryEvent::Refresh => OperationFilter::All,
        PrimaryEvent::Cleanup => OperationFilter::Failed,
        PrimaryEvent::Expiry => OperationFilter::Failures,
    };
    let (resource, node) = ("db".into(), Some("1".into()));
    log.propose(Entry::Change(Change::ForgetOperations { resource, node, filter }));
}

fn may_promote_n2(log: &TestCluster) -> bool {
    accepts(
        &log.state,
        dispatch(&log.state, NodeId(2), &operation("db", "promote", 0, 0), u64::from(u32::MAX), 1),
    )
}

fn assert_one_primary(log: &TestCluster, prefix: &[PrimaryEvent], depth: usize) {
    assert!(!may_promote_n2(log), "{prefix:?}");
    for event in ALL_EVENTS.into_iter().filter(|_| depth > 0) {
        let mut next = log.clone();
        apply_event(&mut next, event);
        assert_one_primary(&next, &[prefix, &[event]].concat(), depth - 1);
    }
}

#[test]
fn no_event_sequence_leads_to_two_primaries() {
    let mut log = TestCluster::new();
    log.configure_resources(
        "<clone id='c'><meta_attributes id='m'><nvpair id='m1' name='promotable' value='true'/></meta_attributes>
         <primitive id='db' class='ocf' provider='heartbeat' type='Dummy'/></clone>",
    );
    for node in ["n1", "n2", "n3"] {
        log.run(node, "db", "start", 0);
    }
    assert!(may_promote_n2(&log));
    log.run("n1", "db", "promote", 0);
    assert_one_primary(&log, &[], 4);
    log.run("n1", "db", "demote", 0);
    assert!(may_promote_n2(&log));
}
