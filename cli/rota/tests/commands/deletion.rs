//! A resource that defines a node is stopped before its deletion; the cluster stops the others afterwards.

use rota_cib::{Cib, xml};
use rota_edit::preliminary_stop;

use super::edit_equivalence::execute;

fn cib() -> Cib {
    let document = "<cib><configuration><nodes><node id='1' uname='n1'/></nodes><resources>
        <primitive id='web' class='ocf' provider='heartbeat' type='Dummy'/>
        <primitive id='vm' class='ocf' provider='heartbeat' type='Dummy'><meta_attributes id='vm-meta'>
        <nvpair id='vm-guest' name='remote-node' value='guest'/></meta_attributes></primitive></resources>
        <constraints><rsc_colocation id='together' rsc='web' with-rsc='vm' score='INFINITY'/></constraints>
        </configuration></cib>";
    xml::read(document.as_bytes()).unwrap()
}

/// The configuration that is committed before the deletion.
fn stop_phase_xml(line: &str) -> String {
    let stop = preliminary_stop(&cib().config, &execute(&cib(), line).unwrap().1);
    stop.map(|it| xml::write_config(&it.config)).unwrap_or_default()
}

#[test]
fn a_guest_stops_before_its_deletion_and_stops_no_other_resource() {
    let stopping = stop_phase_xml("resource delete vm");
    assert_eq!(stopping.matches("name=\"target-role\" value=\"Stopped\"").count(), 1, "{stopping}");
    assert!(stopping.contains("vm-guest") && !stopping.contains("together"), "{stopping}");
}

#[test]
fn ordinary_and_forced_deletions_have_no_stop_phase() {
    assert_eq!(stop_phase_xml("resource delete web"), "");
    assert_eq!(stop_phase_xml("resource delete vm --force"), "");
}
