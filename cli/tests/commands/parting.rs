//! What is deleted stops first, in an order that only the configuration knows.

use rota_cib::xml;
use rota_cli::edit::Outcome;

use super::meant::done;

/// What stands in the configuration while it stops, as XML.
fn meanwhile(outcome: &Outcome) -> String {
    outcome.stopped_first.as_ref().map(xml::write_config).unwrap_or_default()
}

#[test]
fn several_services_stop_in_their_order_before_they_go() {
    let outcome = done("resource delete g");
    let stopping = meanwhile(&outcome);
    assert!(stopping.contains("name=\"target-role\" value=\"Stopped\""), "{stopping}");
    assert!(stopping.contains("<group id=\"g\">"), "{stopping}");
    // Who stays does not follow them.
    let both = meanwhile(&done("resource delete db g"));
    assert!(!both.contains("together"), "{both}");
    assert!(meanwhile(&done("resource delete db web")).contains("together"), "both go");
}

#[test]
fn one_service_stops_with_its_own_options_too_and_takes_nobody_along() {
    let alone = meanwhile(&done("resource delete db"));
    assert!(
        alone.contains("db-meta_attributes-target-role") && !alone.contains("together"),
        "{alone}"
    );
    let member = meanwhile(&done("resource delete ip"));
    assert_eq!(member.matches("Stopped").count(), 1, "{member}");
    assert!(member.find("id=\"www\"") < member.find("id=\"ip-meta_attributes\""), "{member}");
}

#[test]
fn who_insists_does_not_wait() {
    assert_eq!(meanwhile(&done("resource delete g --force")), "");
}
