//! Parses arbitrary bytes as a CIB, then schedules, checks and simulates two transitions.
//!
//! Nothing may panic, and the checker must find no grave fault in a transition for a consistent CIB.
#![no_main]

use std::collections::BTreeSet;

use libfuzzer_sys::fuzz_target;
use rota_cib::Cib;
use rota_types::WallTime;
use rota_scheduler::{Options, is_fencing_enabled, plan, simulate};

/// Whether the configuration is valid and the status lists each node, and each resource on it, once under one name.
fn is_consistent(cib: &Cib) -> bool {
    let nodes = &cib.config.nodes;
    let mut seen = BTreeSet::new();
    rota_cib::validate::errors(&cib.config).is_empty()
        && nodes
            .iter()
            .all(|node| seen.insert(("id", &node.id)) && seen.insert(("name", &node.uname)))
        && cib.status.nodes.iter().all(|state| {
            let mut known = BTreeSet::new();
            seen.insert(("state", &state.id))
                && seen.insert(("state name", &state.uname))
                && nodes.iter().all(|n| (n.id == state.id) == (n.uname == state.uname))
                && state.history.iter().all(|history| known.insert(&history.id))
        })
}

fuzz_target!(|bytes: &[u8]| {
    let Ok(mut cib) = rota_cib::xml::read(bytes) else { return };
    let now = WallTime(cib.header.execution_date.unwrap_or(1_700_000_000));
    let options = Options { scores: true, ..Options::default() };
    let possible = is_consistent(&cib);
    for _ in 0..2 {
        let made = plan(&cib, now, &options);
        let findings =
            rota_verifier::check(&cib, &made.graph, is_fencing_enabled(&cib, now, &options.zone));
        let grave = possible && findings.iter().any(rota_verifier::Finding::is_fatal);
        assert!(!grave, "{findings:?}");
        let _ = simulate::execute(&mut cib, &made.graph, &Vec::new(), now);
        let _ = simulate::status_after(&cib, now, &Options::default());
        // Like `crm_simulate`, the simulation keeps a pending start next to the stop that followed. A real node never
        // does.
        for history in cib.status.nodes.iter_mut().flat_map(|state| &mut state.history) {
            history.operations.retain(|op| op.op_status != -1);
        }
    }
});
