//! Seeded token fuzzing of the XPath, rule and corosync.conf parsers. `ROTA_FUZZ_CASES` sets the number of cases.

use rota_cib::constraint::Constraint;
use rota_cib::dom::{Element, XPath};
use rota_cib::xml;
use rota_test_programs::random::{Random, count_from_env};

use crate::commands::{file_context, run};

const CIB: &str = "<cib><configuration><resources><primitive id='a' class='lsb' type='b'/>\
    <primitive id='b' class='lsb' type='1'/></resources></configuration></cib>";

#[test]
fn xpath_never_panics_and_selects_only_elements_in_order() {
    let samples = [
        "// primitive [ @ id = 'a' or not( @ type ) ] / .. | / cib / * [ last() ]",
        "( // * ) [ count( following:: * ) > - 1.5 div 0 ] / ancestor-or-self:: node()",
        "// @ * [ substring( translate( . , 'ä' , '' ) , 2 , 9 ) != concat( // @ id , name() ) ]",
    ];
    let (root, mut accepted) = (Element::from_xml(CIB).unwrap(), 0);
    for seed in 0..count_from_env("ROTA_FUZZ_CASES", 2_000) {
        let text = Random::new(seed).mutation(&samples, " ");
        let Ok(paths) = XPath::try_parse(&text).and_then(|xpath| xpath.try_select(&root)) else {
            continue;
        };
        assert!(paths.iter().all(|path| root.at(path).is_some()) && paths.is_sorted(), "{text}");
        accepted += 1;
    }
    assert!(accepted > 50, "{accepted}");
}

#[test]
fn every_accepted_rule_can_be_stored_and_read_back() {
    let samples = [
        "defined a and ( #uname eq string n1 or b gt version 1.2 ) or not_defined c",
        "date gt 2030-01-01 and date in_range 2030-W05-3 to duration months=1 or date-spec hours=9-16",
    ];
    let (cib, mut accepted) = (xml::read(CIB.as_bytes()).unwrap(), 0);
    for seed in 0..count_from_env("ROTA_FUZZ_CASES", 2_000) {
        let text = Random::new(seed).mutation(&samples, " ");
        let line = ["constraint", "location", "a", "rule", "--", &text].map(str::to_owned);
        let Ok(outcome) = run(&line, &file_context(&cib)) else { continue };
        let after = rota_cib::Cib { config: outcome.config.unwrap(), ..cib.clone() };
        assert!(matches!(&after.config.constraints[..], [Constraint::Location(_)]), "{text}");
        assert_eq!(
            xml::read(xml::write(&after).as_bytes()).expect(&text).config,
            after.config,
            "{text}"
        );
        accepted += 1;
    }
    assert!(accepted > 50, "{accepted}");
}

#[test]
fn corosync_conf_never_panics() {
    let sample = "totem {\ncluster_name: shop\ninterface {\nbindnetaddr: 10.0.0.0\n}\n}\n# note\nnodelist {\n\
        node {\nring0_addr: 10.0.0.1\nnodeid: 1\n}\nnode {\nname: b\nring1_addr: fd00::1\n}\n}";
    let mut accepted = 0;
    for seed in 0..count_from_env("ROTA_FUZZ_CASES", 2_000) {
        let text = Random::new(seed).mutation(&[sample], "\n");
        let Ok(conf) = rota_cli::commands::cluster::import::corosync::CorosyncConf::parse(&text)
        else {
            continue;
        };
        assert!(
            conf.setup_commands().iter().all(|line| line.contains("# rota cluster ")),
            "{text}"
        );
        accepted += 1;
    }
    assert!(accepted > 50, "{accepted}");
}
