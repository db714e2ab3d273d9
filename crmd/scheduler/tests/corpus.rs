//! Runs the cases in `tests/corpus/policy` and, if available, the suite of recorded Pacemaker results, whose pass
//! counts must not fall.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use rota_cib::zone::Zone;
use rota_scheduler::{Cancellation, Cancelled, Options, Semantics, plan, simulate};
use rota_test_programs::skip;
use rota_types::WallTime;

fn repository_root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// Plans and executes a case; returns summary, actions and revised status.
fn run_case(path: &Path, semantics: Semantics) -> (Vec<String>, Vec<String>, String) {
    let bytes = std::fs::read(path).unwrap();
    let mut cib = rota_cib::xml::read(&bytes).unwrap_or_else(|e| panic!("{}: {e}", path.display()));
    let now = WallTime(cib.header.execution_date.unwrap_or(1_700_000_000));
    let options = Options { semantics, ..Options::default() };
    let planned = plan(&cib, now, &options);
    let again = plan(&cib, now, &options);
    assert_eq!(planned.graph, again.graph, "{}: not deterministic", path.display());
    let lines = simulate::execute(&mut cib, &planned.graph, &Vec::new(), now);
    let status = simulate::status_after(&cib, now, &options);
    (planned.summary, lines, status)
}

#[test]
fn corpus_cases_match_expected_output() {
    let dir = repository_root().join("tests/corpus/policy");
    let mut count = 0;
    let mut entries: Vec<_> =
        std::fs::read_dir(&dir).unwrap().flatten().map(|e| e.path()).collect();
    entries.sort();
    for path in entries.iter().filter(|p| p.extension().is_some_and(|e| e == "xml")) {
        let (summary, lines, status) = run_case(path, Semantics::Pacemaker);
        let mut text = String::from("Summary\n");
        for line in summary {
            text.push_str(&format!("  {line}\n"));
        }
        text.push_str("Actions\n");
        for line in lines {
            text.push_str(&format!("  {line}\n"));
        }
        text.push_str(&status);
        let expected = path.with_extension("expected");
        if std::env::var_os("ROTA_BLESS").is_some() {
            std::fs::write(&expected, &text).unwrap();
        }
        let wanted = std::fs::read_to_string(&expected).unwrap();
        assert_eq!(text, wanted, "{}", path.display());
        count += 1;
    }
    assert!(count > 0, "no cases in {}", dir.display());
}

fn recorded_suite_dir() -> Option<PathBuf> {
    skip::reference_data("sched-suite")
}

/// The items of a section, white space collapsed.
fn section_items(report: &str, title: &str) -> Vec<String> {
    report
        .lines()
        .skip_while(|l| *l != title)
        .skip(1)
        .take_while(|l| l.starts_with(' '))
        .filter(|l| l.starts_with("  * "))
        .map(|l| collapse_whitespace(&l[4..]))
        .collect()
}

fn collapse_whitespace(line: &str) -> String {
    line.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn sorted(mut lines: Vec<String>) -> Vec<String> {
    lines.sort();
    lines
}

fn without_pseudo_actions(lines: &[String]) -> Vec<String> {
    let mut kept: Vec<String> = lines
        .iter()
        .filter(|l| !l.starts_with("Pseudo action:"))
        .map(|l| collapse_whitespace(l))
        .collect();
    kept.sort();
    kept
}

#[test]
fn pacemaker_parity_does_not_regress() {
    assert_parity(Semantics::Pacemaker, [("summary", 626), ("real", 634), ("sequence", 570)]);
}

#[test]
fn pacemaker_parity_under_live_semantics_does_not_regress() {
    assert_parity(Semantics::Live, [("summary", 623), ("real", 631), ("sequence", 568)]);
}

#[test]
fn a_cancelled_scheduler_run_produces_no_transition() {
    let xml = "<cib><configuration><crm_config/><nodes><node id='1' uname='n1'/></nodes><resources>\
        <primitive id='r' class='lsb' type='r'/></resources><constraints/></configuration><status/></cib>";
    let cib = rota_cib::xml::read(xml.as_bytes()).unwrap();
    let cancellation = Cancellation::default();
    let options = Options { cancellation: cancellation.clone(), ..Options::default() };
    cancellation.cancel();
    let run = std::panic::AssertUnwindSafe(|| plan(&cib, WallTime(0), &options).summary);
    assert!(std::panic::catch_unwind(run).unwrap_err().is::<Cancelled>());
}

/// Raise the floors when more cases pass; they never fall.
fn assert_parity(semantics: Semantics, floors: [(&str, usize); 3]) {
    let Some(dir) = recorded_suite_dir() else { return };
    let mut passes: BTreeMap<&str, usize> = BTreeMap::new();
    let mut names: Vec<_> =
        std::fs::read_dir(dir.join("xml")).unwrap().flatten().map(|e| e.path()).collect();
    names.sort();
    for path in names {
        let name = path.file_stem().unwrap().to_string_lossy().into_owned();
        let wanted =
            std::fs::read_to_string(dir.join("summary").join(format!("{name}.summary"))).unwrap();
        let (summary, lines, _status) = run_case(&path, semantics);
        let summary = sorted(summary.iter().map(|l| collapse_whitespace(l)).collect());
        let executed = section_items(&wanted, "Executing Cluster Transition:");
        let in_order: Vec<String> = lines.iter().map(|l| collapse_whitespace(l)).collect();
        for (level, same) in [
            ("summary", sorted(section_items(&wanted, "Transition Summary:")) == summary),
            ("real", without_pseudo_actions(&executed) == without_pseudo_actions(&lines)),
            ("sequence", executed == in_order),
        ] {
            *passes.entry(level).or_default() += usize::from(same);
        }
    }
    for (level, floor) in floors {
        let got = passes.get(level).copied().unwrap_or(0);
        assert!(got >= floor, "{level}: {floor} cases passed before, now {passes:?}");
    }
}

#[test]
fn every_corpus_transition_passes_the_safety_check() {
    let Some(dir) = recorded_suite_dir() else { return };
    let mut refused = Vec::new();
    let random = dir.with_file_name("sched-fuzz");
    let dirs = [dir, random].map(|d| d.join("xml"));
    for entry in dirs.iter().filter_map(|d| std::fs::read_dir(d).ok()).flatten().flatten() {
        let bytes = std::fs::read(entry.path()).unwrap();
        let cib = rota_cib::xml::read(&bytes).unwrap();
        let now = WallTime(cib.header.execution_date.unwrap_or(1_700_000_000));
        let fences = rota_scheduler::is_fencing_enabled(&cib, now, &Zone::default());
        let graph = plan(&cib, now, &Options::default()).graph;
        let findings = rota_verifier::check(&cib, &graph, fences);
        if !findings.is_empty() {
            refused.push((entry.file_name(), findings));
        }
    }
    for (name, findings) in &refused {
        for finding in findings {
            eprintln!("{}: {finding}", name.to_string_lossy());
        }
    }
    assert!(refused.is_empty(), "{} plans refused", refused.len());
}
