//! Stories recorded from Pacemaker 2.1.5.
//!
//! A story (`*.story`) names a CIB and lists commands with their output. Each story has its own copy of the CIB, so
//! later commands see earlier changes. `ROTA_RECORD=1` records the stories again with this host's Pacemaker tools,
//! except for the story of Rota's own refusals.

use super::{fixtures_dir, run_tool, split_args};

/// The story whose output deliberately differs from Pacemaker's.
const ROTA_ONLY_TRANSCRIPT: &str = "refused";

fn check_transcript(name: &str) {
    let record = std::env::var_os("ROTA_RECORD").is_some() && name != ROTA_ONLY_TRANSCRIPT;
    let path = fixtures_dir().join(name).with_extension("story");
    let text = std::fs::read_to_string(&path).unwrap();
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    let mut actual = String::new();
    for line in text.lines() {
        if let Some(from) = line.strip_prefix("cib: ") {
            std::fs::copy(fixtures_dir().join(from), &cib).unwrap();
        }
        if line.starts_with("cib: ") || line.starts_with('#') {
            actual.push_str(&format!("{line}\n"));
        }
        let Some(output) = line.strip_prefix("$ ") else { continue };
        let mut args = split_args(output);
        let mut environment = Vec::new();
        while let Some((name, value)) = args[0].clone().split_once('=') {
            environment.push((name.to_owned(), value.to_owned()));
            args.remove(0);
        }
        let environment: Vec<(&str, &str)> =
            environment.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        actual.push_str(&format!("{line}\n{}", run_tool(&args, &environment, &cib, record)));
    }
    if record {
        std::fs::write(&path, actual).unwrap();
        return;
    }
    if actual != text {
        let mut output = String::new();
        let mut command = "";
        let (mut old, mut new) = (text.lines(), actual.lines());
        loop {
            match (old.next(), new.next()) {
                (None, None) => break,
                (a, b) if a == b => command = a.filter(|a| a.starts_with("$ ")).unwrap_or(command),
                (a, b) => {
                    let (a, b) = (a.unwrap_or("(nothing)"), b.unwrap_or("(nothing)"));
                    output = format!("after: {command}\n  real: {a}\n  ours: {b}");
                    break;
                }
            }
        }
        panic!("{name} differs\n{output}\n\nours in full:\n{actual}");
    }
}

#[test]
fn attribute_tools_match_pacemaker() {
    check_transcript("attributes");
}

#[test]
fn time_formats_match_pacemaker() {
    check_transcript("times");
}

#[test]
fn cibadmin_matches_pacemaker() {
    check_transcript("cibadmin");
}

#[test]
fn misleading_requests_are_refused() {
    check_transcript(ROTA_ONLY_TRANSCRIPT);
}

#[test]
fn patches_match_pacemaker() {
    check_transcript("patch");
}

#[test]
fn rules_dates_and_shadow_copies_match_pacemaker() {
    check_transcript("rules");
}

#[test]
fn the_cluster_is_shown_as_text_and_xml() {
    check_transcript("crm_mon");
}

#[test]
fn resources_are_found_changed_and_moved() {
    check_transcript("crm_resource");
}

#[test]
fn direct_agent_calls_and_lifetimes_match_pacemaker() {
    check_transcript("direct");
}

#[test]
fn remote_nodes_containers_orphans_and_sections_match_pacemaker() {
    check_transcript("parts");
}

#[test]
fn lost_nodes_stuck_resources_and_cloned_groups_are_shown() {
    check_transcript("odd");
}

#[test]
fn failed_stop_that_blocks_a_resource_does_not_make_its_node_unclean() {
    check_transcript("blocked");
}

#[test]
fn small_tools_match_pacemaker() {
    check_transcript("small");
}
