//! Explanations are complete and match the scores, on the corpus and on the recorded cases if available.

use std::path::{Path, PathBuf};

use rota_cib::Cib;
use rota_execution::transition::Task;
use rota_scheduler::explain::{
    ActionExplanation, NodeExplanation, PlacementFactor, PlacementVerdict, ResourceExplanation,
    explain_all,
};
use rota_scheduler::{Options, plan, plan_since};
use rota_test_programs::skip;
use rota_types::WallTime;

const INF: i32 = 1_000_000;

fn cases() -> Vec<(String, Cib, WallTime)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let own = [root.join("tests/corpus/policy"), root.join("tests/corpus/why")];
    let recorded =
        ["sched-suite/xml", "sched-fuzz/xml"].into_iter().filter_map(skip::reference_data);
    let mut paths = Vec::new();
    for dir in own.into_iter().chain(recorded) {
        let entries = std::fs::read_dir(dir).unwrap();
        paths.extend(entries.flatten().map(|entry| entry.path()));
    }
    paths.retain(|path| path.extension().is_some_and(|e| e == "xml"));
    paths.sort();
    let read = |path: &PathBuf| {
        let cib = rota_cib::xml::read(&std::fs::read(path).unwrap()).unwrap();
        let now = WallTime(cib.header.execution_date.unwrap_or(1_700_000_000));
        (path.file_stem().unwrap().to_string_lossy().into_owned(), cib, now)
    };
    paths.iter().map(read).collect()
}

/// The explanations of all resources.
fn explanations(cib: &Cib, now: WallTime) -> Vec<ResourceExplanation> {
    explain_all(cib, now).into_iter().flat_map(|why| why.subjects).collect()
}

#[test]
fn every_action_has_a_cause_and_explaining_changes_no_plan() {
    for (name, cib, now) in cases() {
        let plain = plan(&cib, now, &Options::default());
        let with_explanations = plan(&cib, now, &Options { explain: true, ..Options::default() });
        let mut graph = with_explanations.graph.clone();
        for action in &mut graph.actions {
            let pseudo = matches!(action.task, Task::Pseudo { .. });
            assert_eq!(action.note.is_none(), pseudo, "{name}: {action:?}");
            action.note = None;
        }
        assert_eq!(graph, plain.graph, "{name}: explaining changed the plan");
        for explained in &with_explanations.explained {
            assert!(!explained.text.is_empty(), "{name}: {explained:?}");
        }
    }
}

fn scores(facts: &[PlacementFactor]) -> impl Iterator<Item = i32> {
    facts.iter().filter_map(|fact| fact.score)
}

/// Describes how a node's explanation contradicts its score, if it does.
fn score_mismatch(subject: &ResourceExplanation, node: &NodeExplanation) -> Option<String> {
    let sum: i64 = scores(&node.facts).map(i64::from).sum();
    let barred = scores(&node.facts).any(|s| s <= -INF);
    let decided = node.facts.iter().any(|fact| fact.decisive);
    match node.score {
        Some(score) if score.abs() < INF && !barred && sum != i64::from(score) => {
            Some(format!("facts add up to {sum}, the score is {score}"))
        }
        Some(score) if score <= -INF && !decided && subject.facts.is_empty() => {
            Some("minus infinity without a reason".to_owned())
        }
        _ if node.verdict == PlacementVerdict::Barred && subject.facts.is_empty() && !decided => {
            Some("barred, and nothing is decisive".to_owned())
        }
        _ => None,
    }
}

#[test]
fn explained_contributions_add_up_to_the_node_score() {
    /// The tolerated mismatches per thousand, caused by reverted trial assignments.
    const MISMATCHES_PER_MILLE_MAX: usize = 1;
    let (mut count, mut faults) = (0, Vec::new());
    for (name, cib, now) in cases() {
        for subject in explanations(&cib, now) {
            for node in &subject.nodes {
                count += 1;
                if let Some(fault) = score_mismatch(&subject, node) {
                    faults.push(format!("{name}: {} on {}: {fault}", subject.resource, node.node));
                }
            }
        }
    }
    println!("{count} accounts, {} faults", faults.len());
    for fault in &faults {
        println!("  {fault}");
    }
    assert!(
        faults.len() * 1000 <= count * MISMATCHES_PER_MILLE_MAX,
        "{} of {count} accounts do not add up",
        faults.len()
    );
}

/// A running virtual IP with a changed address, and the previous configuration.
fn cib_with_changed_ip(old_ip: &str) -> (Cib, rota_cib::Config) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let text = std::fs::read_to_string(root.join("tests/corpus/why/changed.xml")).unwrap();
    // The digest of ip=10.0.0.1.
    let text = text.replacen(EMPTY_DIGEST, "DIGEST", 1);
    let cib = |ip: &str| {
        let text = text.replace("DIGEST", OLD_DIGEST).replace("10.0.0.2", ip);
        rota_cib::xml::read(text.as_bytes()).unwrap()
    };
    (cib("10.0.0.2"), cib(old_ip).config)
}

const EMPTY_DIGEST: &str = "f2317cad3d54cec5d7d7aa7d0bf35cf8";
const OLD_DIGEST: &str = "ba6a72f3ccfb84f58fad1ff6a1d34598";

fn cause_of_restart(before: &rota_cib::Config, cib: &Cib) -> String {
    let options = Options { explain: true, ..Options::default() };
    let now = WallTime(cib.header.execution_date.unwrap());
    let plan = plan_since(Some(before), cib, now, &options);
    let stop = plan.explained.iter().find(|e| e.task == "stop").unwrap();
    stop.text.clone()
}

#[test]
fn changed_parameter_is_explained_with_old_and_new_value() {
    let (cib, before) = cib_with_changed_ip("10.0.0.1");
    let text = cause_of_restart(&before, &cib);
    assert!(
        text.ends_with("definition change of vip: parameter ip, 10.0.0.1 -> 10.0.0.2"),
        "{text}"
    );
}

#[test]
fn old_value_is_omitted_if_it_does_not_match_the_recorded_digest() {
    let (cib, before) = cib_with_changed_ip("10.9.9.9");
    let text = cause_of_restart(&before, &cib);
    assert!(text.ends_with("definition change of vip"), "{text}");
}

#[test]
fn added_secret_is_explained_without_its_value() {
    let (cib, _) = cib_with_changed_ip("10.0.0.1");
    let with = |ip: &str, more: &str| {
        let text = rota_cib::xml::write(&cib);
        let (start, rest) = text.split_once("value=\"10.0.0.2\"/>").unwrap();
        let text = format!("{start}value=\"{ip}\"/>{more}{rest}");
        rota_cib::xml::read(text.as_bytes()).unwrap()
    };
    for name in ["passwd", "community"] {
        let more = format!(r#"<nvpair id="s" name="{name}" value="geheim"/>"#);
        // The previous configuration does not match, so only the digest identifies the change.
        let text = cause_of_restart(&with("10.9.9.9", "").config, &with("10.0.0.1", &more));
        assert!(text.ends_with(&format!("parameter {name} added (a secret)")), "{text}");
    }
}

/// Why a resource stops, on a CIB of `tests/corpus/why`.
fn cause_of_stop(case: &str, resource: &str) -> String {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let path = root.join("tests/corpus/why").join(case).with_extension("xml");
    let cib = rota_cib::xml::read(&std::fs::read(path).unwrap()).unwrap();
    let options = Options { explain: true, ..Options::default() };
    let plan = plan(&cib, WallTime(1_700_000_000), &options);
    let is_stop =
        |e: &&ActionExplanation| e.task == "stop" && e.resource.as_deref() == Some(resource);
    plan.explained.iter().find(is_stop).unwrap().text.clone()
}

#[test]
fn stop_without_quorum_is_attributed_to_quorum_loss() {
    assert_eq!(
        cause_of_stop("quorum-lost", "a"),
        "a stops on n1: there is no quorum (no-quorum-policy=stop)"
    );
}

#[test]
fn move_of_first_group_member_is_attributed_to_failure_of_the_last() {
    let text = cause_of_stop("last-of-a-group", "a");
    assert!(text.contains("d, which is colocated with it, cannot run there"), "{text}");
    assert!(text.contains("it failed once"), "{text}");
}
