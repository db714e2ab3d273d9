//! Runs `stories/*.txt`: commands, `----`, what the nodes then report.
//!
//! `ROTA_UPDATE=1 cargo test -p rota-membership stories::` rewrites the outputs; review
//! them as a diff. The commands are those of [`crate::simulation::Simulation::command`].

use std::path::Path;

use crate::simulation::Simulation;

#[test]
fn scenario_files_produce_their_recorded_reports() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stories");
    let update = std::env::var_os("ROTA_UPDATE").is_some();
    let mut files: Vec<_> =
        std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.sort();
    assert!(files.len() > 10, "stories are missing");
    for file in files {
        let recorded = std::fs::read_to_string(&file).unwrap();
        let actual = run_scenario(&recorded);
        if update {
            std::fs::write(&file, actual).unwrap();
        } else {
            assert_eq!(actual, recorded, "{}", file.display());
        }
    }
}

/// Runs a scenario and returns it with the actual outputs.
fn run_scenario(scenario: &str) -> String {
    let mut world = Simulation::default();
    let mut actual = String::new();
    for block in scenario.trim_end().split("\n\n") {
        let commands = block.split("----").next().unwrap_or_default();
        if !actual.is_empty() {
            actual.push('\n');
        }
        actual.push_str(commands);
        let mut output = String::new();
        for line in commands.lines().filter(|line| !line.starts_with('#')) {
            output += &world.command(line);
        }
        if commands.lines().any(|line| !line.starts_with('#')) {
            actual += "----\n";
            actual += &output;
        } else if !actual.ends_with('\n') {
            actual.push('\n');
        }
    }
    actual
}
