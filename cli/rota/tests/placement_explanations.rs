//! Answers to "why", as people see them: each `.why` file of `tests/corpus/why` holds commands
//! about the CIB beside it, and what they print. `ROTA_BLESS=1 cargo test` writes the files anew.

use std::path::{Path, PathBuf};
use std::process::Command;

fn case_files() -> Vec<PathBuf> {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/corpus/why");
    let mut cases: Vec<PathBuf> =
        std::fs::read_dir(dir).unwrap().flatten().map(|entry| entry.path()).collect();
    cases.retain(|path| path.extension().is_some_and(|e| e == "why"));
    cases.sort();
    cases
}

/// A small cluster with an address `vip`, about to restart.
fn changed_vip_cib() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/corpus/why/changed.xml")
}

/// Runs `rota WORDS` on a CIB; what it prints.
fn run_on_cib(command_line: &str, cib: &Path) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_rota"));
    command.args(command_line.split_whitespace().skip(1)).env_remove("CIB_file");
    let option = if command_line.starts_with("rota simulate") { "-x" } else { "-f" };
    let result = command.arg(option).arg(cib).output().unwrap();
    let text = [result.stdout, result.stderr].concat();
    String::from_utf8(text).unwrap()
}

/// The file with every answer as it is now.
fn replay_transcript(recorded: &str, cib: &Path) -> String {
    let questions = recorded.lines().filter_map(|line| line.strip_prefix("$ "));
    let one = |command_line: &str| format!("$ {command_line}\n{}\n", run_on_cib(command_line, cib));
    questions.map(one).collect()
}

#[test]
fn placement_explanations_match_their_recorded_output() {
    let bless = std::env::var_os("ROTA_BLESS").is_some();
    let cases = case_files();
    assert!(cases.len() >= 10, "{} cases", cases.len());
    for path in cases {
        let recorded = std::fs::read_to_string(&path).unwrap();
        let actual = replay_transcript(&recorded, &path.with_extension("xml"));
        if bless {
            std::fs::write(&path, &actual).unwrap();
        } else {
            assert_eq!(actual, recorded, "{}", path.display());
        }
    }
}

#[test]
fn query_does_not_modify_its_file() {
    let source = changed_vip_cib();
    let copy = std::env::temp_dir().join(format!("rota-why-{}.xml", std::process::id()));
    std::fs::copy(&source, &copy).unwrap();
    run_on_cib("rota resource why vip", &copy);
    let (before, after) = (std::fs::read(&source).unwrap(), std::fs::read(&copy).unwrap());
    std::fs::remove_file(&copy).unwrap();
    assert_eq!(before, after);
}

#[test]
fn mistyped_names_get_suggestions() {
    let cib = changed_vip_cib();
    let text = run_on_cib("rota resource why vipp", &cib);
    assert!(text.contains("'vipp' does not exist; did you mean 'vip'?"), "{text}");
    let text = run_on_cib("rota resource why vip n11", &cib);
    assert!(text.contains("node 'n11' does not exist; did you mean 'n1'?"), "{text}");
    let text = run_on_cib("rota resource why", &cib);
    assert!(text.contains("usage: rota resource why ID"), "{text}");
    let text = run_on_cib("rota resource why vip --output-format xml", &cib);
    assert!(text.contains("use text, json"), "{text}");
    let text = run_on_cib("rota simulate --output-format svg", &cib);
    assert!(text.contains("give text, json or dot"), "{text}");
}

#[test]
fn json_and_dot_output_are_complete() {
    let cib = changed_vip_cib();
    let why: serde_json::Value =
        serde_json::from_str(&run_on_cib("rota resource why vip --output-format json", &cib))
            .unwrap();
    let nodes = why["subjects"][0]["nodes"].as_array().unwrap();
    assert_eq!(nodes.len(), 3, "{why}");
    assert!(nodes[0]["verdict"].is_string() && nodes[0]["facts"].is_array(), "{why}");
    let plan: serde_json::Value =
        serde_json::from_str(&run_on_cib("rota simulate --output-format json", &cib)).unwrap();
    for part in ["summary", "placements", "scores", "actions", "stuck", "graph"] {
        assert!(!plan[part].is_null(), "{part} is missing");
    }
    assert!(plan["actions"][0]["cause"]["kind"].is_string(), "{plan}");
    assert!(run_on_cib("rota simulate --output-format dot", &cib).contains("digraph"));
}
