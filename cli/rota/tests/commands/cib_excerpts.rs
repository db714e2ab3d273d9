//! A command has the same effect on an excerpt as on the whole CIB.

use rota_cib::change::{Author, Change};
use rota_cib::{Cib, Text, xml};

use super::file_context;
use super::meta_precedence::sample_cib;
use super::stories::split_args;
use super::{affected_resources, run};

/// The default id for the meta attributes of `db` is already in use.
const ID_COLLISION_CIB: &str = r#"<cib validate-with="pacemaker-3.9" epoch="5" num_updates="0" admin_epoch="0"><configuration>
<crm_config/><nodes/><resources>
<primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
<primitive id="db-meta_attributes" class="ocf" provider="heartbeat" type="Dummy"/>
<clone id="both"><group id="pair"><primitive id="one" class="ocf" provider="heartbeat" type="Dummy"/>
<primitive id="two" class="ocf" provider="heartbeat" type="Dummy"/></group></clone>
</resources><constraints><rsc_order id="o" first="db" then="both"/></constraints></configuration><status/></cib>"#;

fn changes_and_messages(line: &[String], cib: &Cib) -> (Vec<Change>, Vec<String>) {
    let outcome = run(line, &file_context(cib)).unwrap_or_else(|error| panic!("{line:?}: {error}"));
    (outcome.changes_to_commit(cib, Author::default()), outcome.messages)
}

fn cib_excerpt(line: &[String], cib: &Cib) -> Option<Cib> {
    let ids: Vec<Text> = affected_resources(line)?.iter().map(Text::from).collect();
    Some(Cib { config: cib.config.excerpt(&ids)?, ..cib.clone() })
}

#[test]
fn edits_on_an_excerpt_equal_those_on_the_whole_cib() {
    let stopped = r#"<nvpair id="d-r" name="target-role" value="Stopped"/>"#;
    let referring = r#"<nvpair id-ref="member-r"/>"#;
    let namesakes = xml::read(ID_COLLISION_CIB.as_bytes()).expect("a readable Cib");
    let mut compared = 0;
    for cib in [sample_cib(""), sample_cib(stopped), sample_cib(referring), namesakes] {
        for id in cib.config.resources.iter().flat_map(|resource| resource.ids()) {
            for form in ["enable %", "disable % %", "manage %", "unmanage %", "meta % priority=3"] {
                let line = split_args(&format!("resource {}", form.replace('%', id)));
                let Some(excerpt) = cib_excerpt(&line, &cib) else { continue };
                assert_eq!(excerpt.config.resources.len(), 1, "{line:?}");
                assert_eq!(
                    changes_and_messages(&line, &excerpt),
                    changes_and_messages(&line, &cib),
                    "{line:?}"
                );
                compared += 1;
            }
        }
    }
    assert!(compared >= 60, "only {compared} commands got an excerpt");
}

#[test]
fn options_tags_and_other_commands_need_the_whole_cib() {
    for line in ["disable plain --safe", "disable plain --force", "disable a-tag", "delete plain"] {
        assert_eq!(
            cib_excerpt(&split_args(&format!("resource {line}")), &sample_cib("")),
            None,
            "{line}"
        );
    }
}
