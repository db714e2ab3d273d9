//! Stories recorded from Pacemaker 2.1.5.
//!
//! A story (`*.story`) names a CIB and lists commands with what they print; each story works on its own copy of the
//! CIB, so that later commands see what earlier ones changed. With `ROTA_RECORD=1` the stories are written anew by
//! running the real tools of this host, all but that of what is refused in words of our own.

use super::{run, stories, words};

/// Answers that are not those of the real tools, or in other words.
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
fn attributes_are_asked_and_set_as_agents_do() {
    story("attributes");
}

#[test]
fn times_are_written_as_people_know_them() {
    story("times");
}

#[test]
fn pieces_of_the_cib_are_asked_and_changed() {
    story("cibadmin");
}

#[test]
fn what_would_do_something_else_than_was_asked_for_is_refused() {
    story(OURS);
}

#[test]
fn differences_are_made_and_applied() {
    story("patch");
}

#[test]
fn rules_dates_and_shadow_copies_are_as_they_are_used_to() {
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
fn agents_are_asked_directly_and_constraints_end() {
    story("direct");
}

#[test]
fn remote_nodes_containers_and_leftovers_are_shown_and_parts_by_themselves() {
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
fn small_tools_answer() {
    story("small");
}
