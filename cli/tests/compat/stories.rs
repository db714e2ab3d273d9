//! Stories recorded from Pacemaker 2.1.5.
//!
//! A story (`*.story`) names a CIB and lists commands with their output. Each story has its own copy of the CIB, so
//! later commands see earlier changes. `ROTA_RECORD=1` records the stories again with this host's Pacemaker tools,
//! except for the story of Rota's own refusals.

use super::{run, stories, words};

/// The story whose output deliberately differs from Pacemaker's.
const OURS: &str = "refused";

fn story(name: &str) {
    let record = std::env::var_os("ROTA_RECORD").is_some() && name != OURS;
    let path = stories().join(name).with_extension("story");
    let text = std::fs::read_to_string(&path).unwrap();
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    let mut now = String::new();
    for line in text.lines() {
        if let Some(from) = line.strip_prefix("cib: ") {
            std::fs::copy(stories().join(from), &cib).unwrap();
        }
        if line.starts_with("cib: ") || line.starts_with('#') {
            now.push_str(&format!("{line}\n"));
        }
        let Some(shown) = line.strip_prefix("$ ") else { continue };
        let mut words = words(shown);
        let mut environment = Vec::new();
        while let Some((name, value)) = words[0].clone().split_once('=') {
            environment.push((name.to_owned(), value.to_owned()));
            words.remove(0);
        }
        let environment: Vec<(&str, &str)> =
            environment.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        now.push_str(&format!("{line}\n{}", run(&words, &environment, &cib, record)));
    }
    if record {
        std::fs::write(&path, now).unwrap();
        return;
    }
    if now != text {
        let mut shown = String::new();
        let mut command = "";
        let (mut old, mut new) = (text.lines(), now.lines());
        loop {
            match (old.next(), new.next()) {
                (None, None) => break,
                (a, b) if a == b => command = a.filter(|a| a.starts_with("$ ")).unwrap_or(command),
                (a, b) => {
                    let (a, b) = (a.unwrap_or("(nothing)"), b.unwrap_or("(nothing)"));
                    shown = format!("after: {command}\n  real: {a}\n  ours: {b}");
                    break;
                }
            }
        }
        panic!("{name} differs\n{shown}\n\nours in full:\n{now}");
    }
}

#[test]
fn attribute_tools_match_pacemaker() {
    story("attributes");
}

#[test]
fn time_formats_match_pacemaker() {
    story("times");
}

#[test]
fn cibadmin_matches_pacemaker() {
    story("cibadmin");
}

#[test]
fn misleading_requests_are_refused() {
    story(OURS);
}

#[test]
fn patches_match_pacemaker() {
    story("patch");
}

#[test]
fn rules_dates_and_shadow_copies_match_pacemaker() {
    story("rules");
}

#[test]
fn the_cluster_is_shown_as_text_and_xml() {
    story("crm_mon");
}

#[test]
fn resources_are_found_changed_and_moved() {
    story("crm_resource");
}

#[test]
fn direct_agent_calls_and_lifetimes_match_pacemaker() {
    story("direct");
}

#[test]
fn remote_nodes_containers_orphans_and_sections_match_pacemaker() {
    story("parts");
}

#[test]
fn lost_nodes_stuck_resources_and_cloned_groups_are_shown() {
    story("odd");
}

#[test]
fn a_stop_that_only_blocks_makes_no_node_unclean() {
    story("blocked");
}

#[test]
fn small_tools_match_pacemaker() {
    story("small");
}
