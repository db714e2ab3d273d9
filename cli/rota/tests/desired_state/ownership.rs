//! A file changes and prunes only what it owns.

use std::process::Command;

use super::{EMPTY_CIB, ROTA, SHOP, Site};

/// Declares that nothing is held back.
const RUNNING: &str = "rota property set maintenance-mode=false
rota node attribute n2 standby=off
rota resource meta web target-role=Started is-managed=true maintenance=false
";

const INTERVENTIONS: [&str; 9] = [
    "property set maintenance-mode=true",
    "property set stop-all-resources=true",
    "node standby n2",
    "node maintenance n1",
    "resource disable web",
    "resource unmanage web --monitor",
    "resource meta web maintenance=true",
    "resource ban web n1",
    "resource move-with-constraint web n2",
];

impl Site {
    /// Makes the CIB that of a cluster to which no file was applied yet.
    fn forget_owners(&self) {
        let cib = rota_cib::Cib {
            config: self.config(),
            ..rota_cib::xml::read(self.cib().as_bytes()).unwrap()
        };
        self.write("cib.xml", &rota_cib::xml::write(&cib));
    }

    /// Asserts that the file leaves even the record of owners as it is.
    #[track_caller]
    fn assert_untouched(&self, file: &str) {
        let before = self.cib();
        self.assert_no_change(file, "--prune", 0, "No change");
        assert_eq!(self.cib(), before);
    }

    fn write_as_agent(&self, args: &str) {
        let mut command = Command::new(ROTA);
        command.args(["compat", "crm_attribute"]).args(args.split(' ')).current_dir(&self.0);
        command.env("CIB_file", "cib.xml").env("OCF_RESOURCE_INSTANCE", "db");
        assert!(command.status().unwrap().success());
    }
}

#[test]
fn an_unchanged_file_ends_no_intervention() {
    for file in [SHOP.to_owned(), format!("{SHOP}{RUNNING}")] {
        for intervention in INTERVENTIONS {
            let site = Site::new(EMPTY_CIB);
            site.converge(&file, "");
            let xml = site.cib();
            site.run(intervention, 0);
            site.assert_untouched(&file);
            site.assert_no_change(&xml, "--prune", 0, "No change");
        }
    }
}

#[test]
fn the_first_apply_ends_no_intervention_and_the_export_has_none() {
    for intervention in INTERVENTIONS {
        let template = Site::shop();
        let clean = template.export();
        template.run(intervention, 0);
        assert_eq!(template.export(), clean, "{intervention}");

        let site = Site::new(EMPTY_CIB);
        let file = format!("{SHOP}{RUNNING}");
        site.converge(&file, "");
        site.forget_owners();
        site.run(intervention, 0);
        site.assert_no_change(&file, "--prune", 0, "No change");
        site.assert_untouched(&file);
    }
}

#[test]
fn an_unchanged_file_does_not_repeat_what_an_operator_has_ended() {
    let site = Site::shop();
    let held = format!("{SHOP}rota resource disable web; rota node standby n2");
    site.converge(&held, "");
    assert!(site.export().contains("target-role=Stopped"));
    site.run("resource enable web", 0);
    site.run("node unstandby n2", 0);
    site.assert_untouched(&held);

    // A changed declaration takes effect, and ends the file's own intervention.
    site.assert_no_change(SHOP, "", 0, "No change");
    site.converge(&held, "");
    assert!(site.cib().contains("Stopped"));
    site.converge(&format!("{SHOP}{RUNNING}"), "");
    assert!(!site.cib().contains("Stopped") && site.export().contains("standby=off"));
}

#[test]
fn what_was_added_by_hand_is_not_pruned() {
    for edit in [
        "node utilization n2 cpu=1",
        "resource update disk url=x",
        "resource utilization db cpu=2",
        "resource op add web start timeout=5s",
        "resource create extra ocf:test:x --group shop",
        "resource clone shop",
        "constraint location db avoids n2",
        "property set migration-limit=2",
        "tag create all web shop",
    ] {
        let site = Site::shop();
        site.run(edit, 0);
        site.assert_untouched(SHOP);
        site.assert_no_change(SHOP, "", 0, "kept for an operator or agent");
    }
}

#[test]
fn a_pruned_resource_takes_its_bans_along_but_no_foreign_member() {
    let site = Site::shop();
    site.run("resource create extra ocf:test:x --group shop", 0);
    site.run("resource ban web n2", 0);
    site.converge("rota resource create new ocf:test:x", "--prune --force");
    let cib = site.cib();
    assert!(
        cib.contains("\"extra\"") && !cib.contains("\"disk\"") && !cib.contains("cli-ban"),
        "{cib}"
    );
}

#[test]
fn a_rename_ends_no_intervention() {
    for (intervention, old, new) in [
        ("resource disable web", " web ", " site "),
        ("resource ban web n1", " web ", " site "),
        ("constraint order shop then web", " web ", " site "),
        ("resource disable shop", "group shop", "group store"),
    ] {
        let site = Site::shop();
        site.run(intervention, 0);
        let file = SHOP.replace(old, new);
        site.assert_no_change(&file, "--prune", 1, "seems to rename");
        assert!(!site.converge(&file, "--prune --force").contains("and kept"));
    }
    let site = Site::shop();
    site.run("resource ban web n1", 0);
    let (without_web, _) = SHOP.split_once("rota resource create web").unwrap();
    assert!(!site.converge(without_web, "--prune").contains("and kept"));
}

#[test]
fn an_element_of_two_files_is_pruned_by_the_last_that_drops_it() {
    let site = Site::shop();
    site.assert_no_change(SHOP, "--owner renamed", 0, "No change");
    let (without_web, _) = SHOP.split_once("rota resource create web").unwrap();
    site.assert_no_change(without_web, "--owner renamed --prune", 0, "left to 'want': web");
    site.converge(without_web, "--prune");
    assert!(!site.cib().contains("\"web\""));
}

#[test]
fn what_agents_write_is_neither_exported_nor_restored_nor_pruned() {
    let site = Site::shop();
    let write = |value: &str| {
        site.write_as_agent(&format!("--node n1 --name site_state --update {value}"));
        site.write_as_agent(&format!("--node n2 --name cpu --utilization --update {value}"));
        site.write_as_agent(&format!("--set-name replication --name source --update {value}"));
    };
    let clean = site.export();
    write("1");
    assert_eq!(site.export(), clean);
    let xml = site.cib();
    write("2");
    site.assert_untouched(SHOP);
    site.assert_no_change(&xml, "--prune", 0, "No change");
    site.run("node attribute n1 row=3", 0);
    assert!(site.export().contains("row=3"));
}

#[test]
fn older_elements_are_pruned_unless_an_agent_may_have_made_them() {
    for is_adopted_first in [false, true] {
        let site = Site::shop();
        site.forget_owners();
        site.run("resource create old ocf:test:x", 0);
        site.run("node attribute n2 unknown_agents_state=1", 0);
        if is_adopted_first {
            site.assert_no_change(SHOP, "", 0, "kept without --prune: old");
        }
        site.converge(SHOP, "--prune");
        assert!(!site.cib().contains("\"old\"") && site.cib().contains("unknown_agents_state"));
    }
}

#[test]
fn a_file_leaves_the_elements_of_another_alone() {
    let site = Site::shop();
    let mail = "rota property set batch-limit=5\nrota resource create mail ocf:test:x\n";
    site.converge(mail, "--owner mail --prune");
    site.assert_untouched(SHOP);
    // Both files declare the property.
    site.assert_no_change(
        &mail.replace("=5", "=6"),
        "--owner mail",
        1,
        "belongs to the file 'want'",
    );
    site.assert_no_change(
        &SHOP.replace("rota property set batch-limit=5", ""),
        "--prune",
        0,
        "No change",
    );

    let successor = SHOP.replace("size=1", "size=2");
    site.assert_no_change(&successor, "--owner next", 1, "--owner want");
    site.converge(&successor, "--owner next --force");
    site.converge(&successor.replace("size=2", "size=3"), "--owner next");
    assert!(!site.run("config", 0).contains("rota-"));
}

#[test]
fn the_hold_of_a_manual_agent_run_is_neither_exported_nor_pruned_nor_restored() {
    let hold = r#"<meta_attributes id="cli-debug-web" score="INFINITY"><rule id="cli-debug-web-rule" score="INFINITY">
        <date_expression id="cli-debug-web-end" operation="lt" end="2999-01-01"/></rule>
        <nvpair id="cli-debug-web-is-managed" name="is-managed" value="false"/></meta_attributes><operations"#;
    let site = Site::shop();
    site.forget_owners();
    let (clean, free) = (site.export(), site.cib());
    let (before, web) = free.split_at(free.find("id=\"web\"").unwrap());
    site.write("cib.xml", &format!("{before}{}", web.replacen("<operations", hold, 1)));
    assert_eq!(site.export(), clean);
    let held = site.cib();
    for file in [&free, SHOP] {
        site.assert_no_change(file, "--prune", 0, "No change");
    }
    assert!(site.cib().contains("cli-debug-web"));
    site.write("cib.xml", &free);
    site.assert_no_change(&held, "--prune", 0, "No change");
}
