//! No operation of a recorded or generated case is refused by the admission check.

use std::path::Path;

use rota_policy_fuzz::admission::check_admission;
use rota_policy_fuzz::generate::random_cib;
use rota_test_programs::skip;

fn assert_admitted(cases: impl Iterator<Item = (String, String)>) {
    let (mut operations, mut refused) = (0, Vec::new());
    for (name, document) in cases {
        let report = check_admission(&document).unwrap();
        operations += report.operations;
        refused.extend(report.refusal.map(|reason| format!("{name}: {reason}")));
    }
    assert!(operations > 0 && refused.is_empty(), "{refused:#?}");
}

#[test]
fn corpus_transitions_are_admitted() {
    let own = Path::new(env!("CARGO_MANIFEST_DIR")).join("../corpus/policy");
    let recorded = ["sched-suite", "sched-fuzz"].into_iter().filter_map(skip::reference_data);
    let dirs = recorded.map(|it| it.join("xml")).chain([own]);
    let paths = dirs.flat_map(|dir| std::fs::read_dir(dir).unwrap()).map(|it| it.unwrap().path());
    let paths = paths.filter(|it| it.extension().is_some_and(|it| it == "xml"));
    assert_admitted(
        paths.map(|it| (it.display().to_string(), std::fs::read_to_string(it).unwrap())),
    );
}

#[test]
fn generated_transitions_are_admitted() {
    // An unprobed node, a blocked promoted instance, a surplus cloned group, and two ordering cycles.
    let seeds = (1..=500).chain([100_593, 301_038, 302_271, 302_679, 302_884]);
    assert_admitted(seeds.map(|seed| (seed.to_string(), random_cib(seed).to_xml())));
}
