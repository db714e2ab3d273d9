//! Third-party documents parse, and invalid ones are refused with a location and advice.

use rota_cib::xml::{self, Problem};

use crate::common;

#[test]
fn every_shared_cib_fixture_parses() {
    let mut failures = Vec::new();
    for path in common::external_documents() {
        let bytes = std::fs::read(&path).unwrap();
        if let Err(error) = xml::read(&bytes) {
            failures.push(format!("{}: {error}: {}", path.display(), error.problem));
        }
    }
    assert!(failures.is_empty(), "{} failures:\n{}", failures.len(), failures.join("\n"));
}

/// Reads a configuration part and gives line, path and message of the refusal.
fn parse_error(document: &str) -> (u32, String, Problem) {
    let error = xml::read(document.as_bytes()).expect_err(document);
    (error.line, error.path, error.problem)
}

fn with_resources(resources: &str) -> String {
    format!(
        "<cib validate-with=\"pacemaker-3.9\">\n<configuration>\n<resources>\n{resources}\n\
         </resources>\n</configuration>\n</cib>\n"
    )
}

#[test]
fn duplicate_id_is_refused_with_its_location() {
    let dummy = |id| format!("<primitive id=\"{id}\" class=\"ocf\" provider=\"p\" type=\"t\"/>");
    let document = with_resources(&[dummy("a"), dummy("b"), dummy("a")].join("\n"));
    let (line, path, problem) = parse_error(&document);
    assert_eq!(line, 6);
    assert_eq!(path, "cib/configuration/resources/primitive[a]");
    assert_eq!(problem, Problem::DuplicateId("a".into()));
}

#[test]
fn unknown_attribute_is_refused_with_its_location() {
    let document = with_resources("<group id=\"g\">\n<primitive id=\"p\" klass=\"ocf\"/></group>");
    let (line, path, problem) = parse_error(&document);
    assert_eq!((line, path.as_str()), (5, "cib/configuration/resources/group[g]/primitive[p]"));
    let (element, name) = ("primitive".into(), "klass".into());
    assert_eq!(problem, Problem::UnknownAttribute { element, name });
}

#[test]
fn custom_entities_are_refused() {
    let laughs =
        "<!DOCTYPE cib [<!ENTITY a \"ha\"><!ENTITY b \"&a;&a;\">]>\n<cib dc-uuid=\"&b;\"/>";
    assert_eq!(parse_error(laughs).2, Problem::Doctype);
    let (line, path, problem) = parse_error("<cib\n dc-uuid=\"&b;\"/>");
    assert_eq!((line, path.as_str()), (1, "cib"));
    assert_eq!(problem, Problem::Entity("b".into()));
}

#[test]
fn predefined_entities_and_whitespace_are_decoded() {
    let cib = xml::read(b"<cib dc-uuid=\"&lt;&#65;&amp;&quot;&#10;\n>\"/>").unwrap();
    assert_eq!(cib.header.dc_uuid.as_deref(), Some("<A&\"\n >"));
}

#[test]
fn deep_nesting_is_refused() {
    let inner = format!("{}{}", "<rule id=\"r\">".repeat(50_000), "</rule>".repeat(50_000));
    let document = format!(
        "<cib validate-with=\"none\"><configuration><crm_config><cluster_property_set id=\"s\">\
         {inner}</cluster_property_set></crm_config></configuration></cib>"
    );
    assert_eq!(parse_error(&document).2, Problem::TooDeep);
}

#[test]
fn invalid_utf8_is_refused_with_its_line() {
    let error = xml::read(b"<cib\n dc-uuid=\"\xff\"/>").expect_err("bad utf-8");
    assert_eq!((error.line, error.problem), (2, Problem::NotUtf8(15)));
}

#[test]
fn control_characters_are_refused_however_written() {
    assert_eq!(parse_error("<cib dc-uuid=\"\u{1}\"/>").2, Problem::Character(1));
    assert_eq!(parse_error("<cib dc-uuid=\"&#2;\"/>").2, Problem::Character(2));
    assert_eq!(parse_error("<cib dc-uuid=\"\u{ffff}\"/>").2, Problem::Character(0xffff));
}

#[test]
fn incomplete_or_malformed_documents_are_refused() {
    assert_eq!(parse_error("").2, Problem::Empty);
    assert_eq!(parse_error("<!-- nothing -->").2, Problem::Empty);
    assert_eq!(parse_error("<resources/>").2, Problem::NotACib("resources".into()));
    assert_eq!(parse_error("<cib/><cib/>").2, Problem::AfterTheEnd);
    assert_eq!(parse_error("<cib><configuration>").2, Problem::Truncated);
    assert_eq!(parse_error("<cib>text</cib>").2, Problem::StrayText("text".into()));
    assert!(matches!(parse_error("<cib").2, Problem::Malformed(_)));
    assert!(matches!(parse_error("<cib></bic>").2, Problem::Malformed(_)));
    assert_eq!(parse_error("<cib a='1' a='2'/>").2, Problem::Twice("a".into()));
    let latin = "<?xml version=\"1.0\" encoding=\"ISO-8859-1\"?><cib/>";
    assert_eq!(parse_error(latin).2, Problem::Encoding("ISO-8859-1".into()));
}

#[test]
fn validate_with_none_accepts_unknown_content() {
    let document = "<cib validate-with=\"none\"><configuration><strange><x/></strange><resources>\
                    <group id=\"g\" odd=\"1\"/><group id=\"g\"/></resources></configuration></cib>";
    let cib = xml::read(document.as_bytes()).unwrap();
    assert_eq!(cib.config.resources.len(), 2);
}

#[test]
fn old_role_names_in_constraints_read_back_as_written() {
    let xml = r#"<cib><configuration><constraints>
        <rsc_location id="l" rsc="a"><rule id="r" role="Master" score="-INFINITY"/></rsc_location>
        <rsc_colocation id="c" rsc="a" rsc-role="Slave" with-rsc="b" with-rsc-role="Promoted" score="1"/>
    </constraints></configuration></cib>"#;
    let cib = rota_cib::xml::read(xml.as_bytes()).unwrap();
    let written = rota_cib::xml::write(&cib);
    for attribute in [r#" role="Master""#, r#" rsc-role="Slave""#, r#" with-rsc-role="Promoted""#] {
        assert_eq!(written.matches(attribute).count(), 1, "{written}");
    }
    assert_eq!(rota_cib::xml::read(written.as_bytes()).unwrap().config, cib.config);
}
