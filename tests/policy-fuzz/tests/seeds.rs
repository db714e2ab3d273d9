//! Runs the first seeds, checking the invariants and that only known differences from `crm_simulate` occur.

use rota_policy_fuzz::generate::random_cib;
use rota_policy_fuzz::invariants::{self, check_invariants};
use rota_policy_fuzz::known_differences::{KNOWN_DIFFERENCES, SEEDS};
use rota_policy_fuzz::xml::Element;
use rota_policy_fuzz::{compare, reduce};
use rota_test_programs::skip;

#[test]
fn transitions_are_valid_deterministic_and_converge() {
    let failed: Vec<String> = (1..=300)
        .filter_map(|seed| {
            let problem = check_invariants(&random_cib(seed).to_xml()).err()?;
            Some(format!("seed {seed}: {problem:?}"))
        })
        .collect();
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}

#[test]
fn documents_are_deterministic_and_round_trip() {
    for seed in 1..=20 {
        let text = random_cib(seed).to_xml();
        assert_eq!(text, random_cib(seed).to_xml(), "seed {seed}");
        let read = Element::parse(&text).unwrap_or_else(|e| panic!("seed {seed}: {e}"));
        assert_eq!(read.to_xml(), text, "seed {seed}");
    }
}

#[test]
fn differences_from_crm_simulate_are_the_known_ones() {
    const PROGRAM: &str = "crm_simulate";
    if !compare::is_installed(PROGRAM) {
        skip::missing(&format!("{PROGRAM} is not installed"));
        return;
    }
    let mut findings = Vec::new();
    for seed in 1..=SEEDS {
        let text = random_cib(seed).to_xml();
        let ours =
            check_invariants(&text).unwrap_or_else(|problem| panic!("seed {seed}: {problem:?}"));
        let kind = match compare::run_crm_simulate(PROGRAM, &text) {
            Ok(theirs) => compare::difference_kind(&ours, &theirs)
                .map(|kind| format!("{kind}\n{}", compare::side_by_side(&ours, &theirs))),
            Err(error) => Some(error.to_string()),
        };
        let known = KNOWN_DIFFERENCES.iter().find(|(known, _)| *known == seed);
        match (kind, known) {
            (None, None) | (Some(_), Some(_)) => {}
            (Some(kind), None) => findings.push(format!("seed {seed} differs: {kind}")),
            (None, Some((_, rule))) => {
                findings.push(format!("seed {seed} no longer differs; strike it off ({rule})"));
            }
        }
    }
    assert!(findings.is_empty(), "{}", findings.join("\n"));
}

#[test]
fn reduction_shrinks_a_document_and_keeps_the_property() {
    let document = (1..)
        .map(random_cib)
        .find(|document| document.to_xml().contains("<clone "))
        .unwrap_or_default();
    let small = reduce::reduce(&document, |candidate| candidate.to_xml().contains("<clone "));
    assert!(small.to_xml().contains("<clone "));
    assert!(small.count() < document.count() / 2, "{}", small.to_xml());
}

#[test]
fn malformed_xml_is_an_error_and_not_a_panic() {
    let problem = check_invariants("<cib><configuration>").err();
    assert!(matches!(problem, Some(invariants::InvariantViolation::Unread(_))), "{problem:?}");
}
