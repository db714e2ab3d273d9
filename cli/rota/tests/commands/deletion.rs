//! Resources are stopped in their configured order before deletion.

use rota_cib::xml;
use rota_edit::{Outcome, preliminary_stop};

use super::resource_scope::{run_ok, sample_cib};

/// The stop phase's configuration as XML, in a cluster that does not retain the ordering of deleted resources.
fn stop_phase_xml(outcome: &Outcome) -> String {
    let stop = preliminary_stop(&sample_cib().config, outcome, false);
    stop.map(|it| xml::write_config(&it.config)).unwrap_or_default()
}

#[test]
fn resources_stop_in_order_before_deletion() {
    let outcome = run_ok("resource delete g");
    let stopping = stop_phase_xml(&outcome);
    assert!(stopping.contains("name=\"target-role\" value=\"Stopped\""), "{stopping}");
    assert!(stopping.contains("<group id=\"g\">"), "{stopping}");
    // Remaining resources must not stop with them.
    let both = stop_phase_xml(&run_ok("resource delete db g"));
    assert!(!both.contains("together"), "{both}");
    assert!(stop_phase_xml(&run_ok("resource delete db web")).contains("together"), "both go");
}

#[test]
fn stop_phase_keeps_own_options_and_stops_no_other_resource() {
    let alone = stop_phase_xml(&run_ok("resource delete db"));
    assert!(
        alone.contains("db-meta_attributes-target-role") && !alone.contains("together"),
        "{alone}"
    );
    let member = stop_phase_xml(&run_ok("resource delete ip"));
    assert_eq!(member.matches("Stopped").count(), 1, "{member}");
    assert!(member.find("id=\"www\"") < member.find("id=\"ip-meta_attributes\""), "{member}");
}

#[test]
fn forced_deletion_skips_the_stop_phase() {
    assert_eq!(stop_phase_xml(&run_ok("resource delete g --force")), "");
}
