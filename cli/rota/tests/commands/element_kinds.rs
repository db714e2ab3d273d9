//! Edits reach bundles, sets and guests. `tests/clients/verbs` compares all combinations with pcs.

use rota_cib::xml;
use rota_edit::args::Arguments;
use rota_edit::error::UserError;
use rota_edit::{EditRequest, Outcome, cib_commands};

fn run(line: &str) -> Result<Outcome, UserError> {
    let cib = xml::read(include_bytes!("../../../../tests/clients/verbs.xml")).unwrap();
    super::resource_scope::try_command(&cib, line)
}

#[test]
fn the_comparison_with_pcs_has_every_editing_verb() {
    let templates = include_str!("../../../../tests/clients/verbs.txt");
    let needs_cluster = ["cleanup", "refresh", "restart", "move", "safe-disable"];
    for verb in cib_commands() {
        let path = Vec::from_iter(verb.syntax.path());
        let is_edit = EditRequest { verb, arguments: Arguments::default() }.is_change();
        // pcs keeps the quorum options outside the CIB.
        if is_edit && path[0] != "quorum" && !needs_cluster.contains(&path[1]) {
            assert!(templates.contains(&format!("\n{}", path.join(" "))), "{path:?}");
        }
    }
}

#[test]
fn edits_reach_every_kind_of_element() {
    for (line, text, count) in [
        ("resource unmanage empty-box --monitor", "name=\"is-managed\"", 1),
        ("resource unmanage box", "name=\"is-managed\"", 2),
        ("constraint ticket delete east plain", "<resource_ref id=\"plain\"", 0),
        ("node standby guest", "type=\"remote\"", 3),
        ("resource delete vm", "on-guest", 0),
        ("resource update plain op monitor interval=2min", "<op ", 2),
        (
            "resource update plain op monitor interval=2min id=deep",
            "interval=\"2min\" timeout=\"90s\"",
            1,
        ),
        ("constraint location unit rule DEFINED rack AND Date eq x", "attribute=\"Date\"", 1),
    ] {
        let config = xml::write_config(&run(line).unwrap().config.unwrap());
        assert_eq!(config.matches(text).count(), count, "{line}: {config}");
    }
}

#[test]
fn impossible_and_contradictory_edits_are_refused() {
    for (line, message) in [
        ("constraint location delete ord", "not a location constraint"),
        ("stonith create new fence_dummy pcmk_host_list=", "names no node"),
        ("resource promotable unit", "no OCF agent"),
        ("resource promotable plain promotable=no", "contradicts"),
        ("resource op add plain start id=quick", "in use"),
        ("resource meta vm remote-node=renamed", "removes the guest node"),
        ("cluster node add-guest new other remote-addr=127.0.0.8", "same address"),
        ("constraint location unit rule cores gt number many", "type number"),
    ] {
        assert!(run(line).unwrap_err().to_string().contains(message), "{line}");
    }
}
