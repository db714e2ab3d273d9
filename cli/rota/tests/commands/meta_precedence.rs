//! Commands take effect despite rules, references, templates, defaults and transient attributes.

use rota_cib::change::{Author, apply};
use rota_cib::node::Node;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::value::parse_bool;
use rota_cib::{Cib, xml};
use rota_edit::Context;
use rota_types::WallTime;

use super::agents::MockAgents;
use super::run;
use super::stories::split_args;

/// Resources whose meta attributes would each override a value written to their first set.
const SAMPLE_CIB: &str = r#"<cib validate-with="pacemaker-3.9" epoch="5" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration>
<crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>
<template id="still" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="still-m">
<nvpair id="still-r" name="target-role" value="Stopped"/><nvpair id="still-n" name="is-managed" value="false"/></meta_attributes></template>
<primitive id="templated" template="still"/>
<primitive id="later" class="ocf" provider="heartbeat" type="Dummy">
<meta_attributes id="later-a"><nvpair id="later-p" name="priority" value="1"/></meta_attributes>
<meta_attributes id="later-b"><nvpair id="later-r" name="target-role" value="Started"/></meta_attributes></primitive>
<primitive id="referring" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id-ref="later-b"/></primitive>
<primitive id="ruled" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="ruled-m" score="10">
<rule id="ruled-r" score="0"><date_expression id="ruled-e" operation="gt" start="2001-01-01"/></rule>
<nvpair id="ruled-n" name="target-role" value="Started"/></meta_attributes></primitive>
<group id="g"><primitive id="member" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="member-m">
<nvpair id="member-r" name="target-role" value="Started"/></meta_attributes></primitive></group>
<primitive id="plain" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="plain-m">
<nvpair id="plain-x" name="maintenance" value="true"/></meta_attributes></primitive>
</resources><constraints/><rsc_defaults>DEFAULTS</rsc_defaults></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="status-1"><nvpair id="status-1-standby" name="standby" value="on"/>
</instance_attributes></transient_attributes></node_state></status></cib>"#;

const NOW: WallTime = WallTime(1_714_564_800);

pub fn sample_cib(defaults: &str) -> Cib {
    let defaults = match defaults {
        "" => String::new(),
        pairs => format!("<meta_attributes id=\"d\">{pairs}</meta_attributes>"),
    };
    xml::read(SAMPLE_CIB.replace("DEFAULTS", &defaults).as_bytes()).expect("a readable Cib")
}

#[track_caller]
fn apply_command(cib: &mut Cib, line: &str) {
    let context = Context {
        cib,
        agents: &MockAgents,
        local_node: Some("n1"),
        now: NOW,
        scheduler_context: None,
        zone: &rota_cib::zone::UTC,
        softdog_device: || None,
    };
    let outcome =
        run(&split_args(line), &context).unwrap_or_else(|error| panic!("{line}: {error}"));
    for change in outcome.changes_to_commit(&cib.clone(), Author::default()) {
        apply(cib, &change, NOW).unwrap_or_else(|error| panic!("{line}: {error}"));
    }
    let again = xml::read(xml::write(cib).as_bytes()).expect("a readable result");
    assert_eq!(again.config, cib.config, "{line}");
}

/// Whether the scheduler would start the resource, and whether it is managed.
fn started_and_managed(cib: &Cib, id: &str) -> (bool, bool) {
    let mut cib = cib.clone();
    apply_command(&mut cib, "property set stonith-enabled=false --force");
    let zone = rota_settings::system_zone();
    let plan = rota_scheduler::plan(
        &cib,
        NOW,
        &rota_scheduler::Options { zone: zone.clone(), ..Default::default() },
    );
    let placed = plan.placements.iter().find(|one| one.resource == id);
    let is_started = placed.is_some_and(|one| one.next_role != rota_cib::constraint::Role::Stopped);
    let running = rota_scheduler::instance_statuses(&cib, NOW, &zone);
    (is_started, running.iter().any(|one| one.id == id && one.managed))
}

const RESOURCE_IDS: [&str; 6] = ["templated", "later", "referring", "ruled", "member", "plain"];

#[test]
fn enable_and_disable_override_other_settings() {
    let stopped = "<nvpair id=\"d-r\" name=\"target-role\" value=\"Stopped\"/>";
    for defaults in ["", stopped] {
        let mut cib = sample_cib(defaults);
        apply_command(&mut cib, "node unstandby n1");
        apply_command(&mut cib, "resource manage templated later referring ruled g plain");
        for id in RESOURCE_IDS {
            let named = if id == "member" { "g" } else { id };
            apply_command(&mut cib, &format!("resource enable {named}"));
            assert!(
                started_and_managed(&cib, id).0,
                "{id} is enabled: {}",
                xml::write_config(&cib.config)
            );
            apply_command(&mut cib, &format!("resource disable {named}"));
            assert!(
                !started_and_managed(&cib, id).0,
                "{id} is disabled: {}",
                xml::write_config(&cib.config)
            );
            apply_command(&mut cib, &format!("resource enable {named}"));
            assert!(
                started_and_managed(&cib, id).0,
                "{id} is enabled again: {}",
                xml::write_config(&cib.config)
            );
        }
    }
}

#[test]
fn manage_and_unmanage_override_other_settings() {
    let unmanaged = "<nvpair id=\"d-m\" name=\"is-managed\" value=\"false\"/>\
                     <nvpair id=\"d-x\" name=\"maintenance\" value=\"true\"/>";
    for defaults in ["", unmanaged] {
        let mut cib = sample_cib(defaults);
        for id in RESOURCE_IDS {
            apply_command(&mut cib, &format!("resource manage {id}"));
            assert!(
                started_and_managed(&cib, id).1,
                "{id} is managed: {}",
                xml::write_config(&cib.config)
            );
            apply_command(&mut cib, &format!("resource unmanage {id}"));
            assert!(
                !started_and_managed(&cib, id).1,
                "{id} is unmanaged: {}",
                xml::write_config(&cib.config)
            );
        }
    }
}

#[test]
fn value_is_written_to_the_effective_set_and_rules_are_kept() {
    let mut cib = sample_cib("");
    apply_command(&mut cib, "resource meta later target-role=Stopped priority=7");
    let later = cib.config.resources.iter().find(|one| one.id() == "later").expect("it is there");
    assert_eq!(later.meta()[1].get("target-role").map(|role| role.as_str()), Some("Stopped"));
    assert_eq!(later.meta()[0].get("priority").map(|value| value.as_str()), Some("7"));
    apply_command(&mut cib, "resource meta ruled priority=7");
    let ruled = cib.config.resources.iter().find(|one| one.id() == "ruled").expect("it is there");
    assert_eq!(ruled.meta()[0].get("priority"), None, "it would count under the rule only");
    assert!(ruled.meta()[1].rule.is_none() && ruled.meta()[1].get("priority").is_some());
}

#[test]
fn a_standby_until_the_next_reboot_ends_with_unstandby() {
    let mut cib = sample_cib("");
    apply_command(&mut cib, "node unstandby n1");
    let sets = &cib.status.nodes[0].attributes;
    let standby = sets.iter().find_map(|set| set.get("standby"));
    assert!(standby.is_none_or(|value| parse_bool(value) != Some(true)), "{sets:?}");
}

/// Scripts repeat the command, so it must succeed when only the witness is in standby.
#[test]
fn unstandby_all_skips_witnesses() {
    let mut cib = sample_cib("");
    let id = |name: &str| Some(format!("witness-2{name}").into());
    let (name, value) = (Some("standby".into()), Some("on".into()));
    let pairs = vec![NvPair { id: id("-standby"), name, value, ..NvPair::default() }];
    let witness = NvSet { id: id(""), pairs, ..NvSet::default() };
    let node = Node { id: "2".into(), uname: "n2".into(), ..Node::default() };
    cib.config.nodes.push(Node { attributes: vec![witness.clone()], ..node });
    apply_command(&mut cib, "node unstandby --all");
    assert_eq!(cib.config.nodes[1].attributes, [witness]);
}
