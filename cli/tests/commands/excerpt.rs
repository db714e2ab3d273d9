//! A command has the same effect on an excerpt as on the whole CIB.

use rota_cib::change::{Author, Change};
use rota_cib::{Cib, Text, xml};

use super::counting::shop;
use super::on_file;
use super::stories::words;
use super::{about, run};

/// The default id for the meta attributes of `db` is already in use.
const NAMESAKES: &str = r#"<cib validate-with="pacemaker-3.9" epoch="5" num_updates="0" admin_epoch="0"><configuration>
<crm_config/><nodes/><resources>
<primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
<primitive id="db-meta_attributes" class="ocf" provider="heartbeat" type="Dummy"/>
<clone id="both"><group id="pair"><primitive id="one" class="ocf" provider="heartbeat" type="Dummy"/>
<primitive id="two" class="ocf" provider="heartbeat" type="Dummy"/></group></clone>
</resources><constraints><rsc_order id="o" first="db" then="both"/></constraints></configuration><status/></cib>"#;

fn done(line: &[String], cib: &Cib) -> (Vec<Change>, Vec<String>) {
    let outcome = run(line, &on_file(cib)).unwrap_or_else(|error| panic!("{line:?}: {error}"));
    (outcome.changes_for(cib, Author::default()), outcome.messages)
}

fn excerpt(line: &[String], cib: &Cib) -> Option<Cib> {
    let ids: Vec<Text> = about(line)?.iter().map(Text::from).collect();
    Some(Cib { config: cib.config.excerpt(&ids)?, ..cib.clone() })
}

#[test]
fn edits_on_an_excerpt_equal_those_on_the_whole_cib() {
    let stopped = r#"<nvpair id="d-r" name="target-role" value="Stopped"/>"#;
    let referring = r#"<nvpair id-ref="member-r"/>"#;
    let namesakes = xml::read(NAMESAKES.as_bytes()).expect("a readable Cib");
    let mut compared = 0;
    for cib in [shop(""), shop(stopped), shop(referring), namesakes] {
        for id in cib.config.resources.iter().flat_map(|resource| resource.ids()) {
            for form in ["enable %", "disable % %", "manage %", "unmanage %", "meta % priority=3"] {
                let line = words(&format!("resource {}", form.replace('%', id)));
                let Some(excerpt) = excerpt(&line, &cib) else { continue };
                assert_eq!(excerpt.config.resources.len(), 1, "{line:?}");
                assert_eq!(done(&line, &excerpt), done(&line, &cib), "{line:?}");
                compared += 1;
            }
        }
    }
    assert!(compared >= 60, "only {compared} commands got an excerpt");
}

#[test]
fn options_tags_and_other_verbs_need_the_whole() {
    for line in ["disable plain --safe", "disable plain --force", "disable a-tag", "delete plain"] {
        assert_eq!(excerpt(&words(&format!("resource {line}")), &shop("")), None, "{line}");
    }
}
