//! Probes after a change of the definition.

use rota_instance::Instance;
use rota_instance::OcfCode::{self, Error, NotInstalled, NotRunning, Success};
use rota_instance::ProbeCause::{Refresh, Unknown};
use rota_instance::probe::{Probe, ProbeStep};

#[test]
fn probe_combines_agent_results_into_one_outcome() {
    // Cause, seen running, results under the old and new definition, outcome, retained afterwards.
    let cases = [
        (Refresh, true, Error, Success, Success, "new"),
        (Refresh, true, Success, Success, Success, "new"),
        (Refresh, true, Success, NotRunning, Success, "old"),
        (Refresh, true, Success, Error, Success, "old"),
        (Refresh, true, NotRunning, NotRunning, NotRunning, ""),
        (Refresh, true, Error, NotRunning, Error, "old"),
        (Refresh, false, Error, NotRunning, NotRunning, ""),
        (Refresh, true, NotInstalled, NotRunning, NotRunning, ""),
        (Refresh, true, NotInstalled, NotInstalled, NotInstalled, "old new"),
        (Refresh, true, Error, Error, Error, "old new"),
        (Unknown, true, Success, Success, Success, "old"),
        (Unknown, true, NotRunning, Success, Success, "new"),
        (Unknown, false, Error, NotRunning, Error, "old"),
        (Unknown, true, NotInstalled, NotRunning, NotInstalled, "old"),
        (Unknown, false, NotInstalled, NotRunning, NotRunning, ""),
    ];
    for case @ (cause, was_running, old, new, code, retained) in cases {
        let (definitions, probe_due) = (vec!["old"], Some(cause));
        let instance =
            Instance::<_, ()> { definitions, probe_due, was_running, ..Instance::default() };
        let mut probe = Probe::new(&instance, Some("new"));
        let outcome = loop {
            match probe.next() {
                ProbeStep::Call(definition) => {
                    probe.record(if definition == "old" { old } else { new })
                }
                ProbeStep::Report { outcome, .. } => break outcome,
            }
        };
        assert_eq!((outcome.code, &*outcome.definitions.join(" ")), (code, retained), "{case:?}");
    }
}

#[test]
fn exit_codes_keep_their_numbers() {
    for number in (0..=9).chain([190, 191]) {
        assert_eq!(OcfCode::parse(number).number(), number);
    }
    assert_eq!(OcfCode::parse(124), Error);
}
