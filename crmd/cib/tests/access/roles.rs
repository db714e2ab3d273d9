//! The roles of "Pacemaker Explained", and what each lets people see and do.

use rota_cib::access::Rights;
use rota_cib::dom::Element;
use rota_cib::{Config, xml};

const ACLS: &str = r#"<acls>
  <acl_role id="read_all"><acl_permission id="p1" kind="read" xpath="/cib"/></acl_role>
  <acl_role id="operator">
    <acl_permission id="p2" kind="write" xpath="//crm_config//nvpair[@name='maintenance-mode']"/>
    <acl_permission id="p3" kind="write" xpath="//resources//meta_attributes/nvpair[@name='target-role']"/>
    <acl_permission id="p4" kind="write" object-type="rsc_location"/>
  </acl_role>
  <acl_role id="administrator"><acl_permission id="p5" kind="write" xpath="/cib"/></acl_role>
  <acl_role id="no_secrets"><acl_permission id="p6" kind="deny" object-type="nvpair" attribute="secret"/>
    <acl_permission id="p7" kind="deny" xpath="//nvpair[@name='password']"/></acl_role>
  <acl_role id="web_only"><acl_permission id="p8" kind="write" reference="web"/></acl_role>
  <acl_role id="typo"><acl_permission id="p9" kind="deny" xpath="//nvpair["/></acl_role>
  <acl_target id="bob"><role id="read_all"/></acl_target>
  <acl_target id="carol"><role id="read_all"/><role id="operator"/><role id="no_secrets"/></acl_target>
  <acl_target id="dave"><role id="administrator"/></acl_target>
  <acl_target id="erin"><role id="administrator"/><role id="no_secrets"/></acl_target>
  <acl_target id="u1" name="frank"><role id="read_all"/><role id="typo"/></acl_target>
  <acl_group id="webbers"><role id="web_only"/></acl_group>
</acls>"#;

const BASE_CIB: &str = r#"<cib epoch="1"><configuration><crm_config>
  <cluster_property_set id="o"><nvpair id="o-a" name="enable-acl" value="true"/></cluster_property_set></crm_config>
  <nodes/><resources>
  <primitive id="web" class="ocf" provider="heartbeat" type="Dummy">
    <meta_attributes id="web-m"><nvpair id="web-m-t" name="target-role" value="Started"/></meta_attributes>
    <instance_attributes id="web-i"><nvpair id="web-i-p" name="password" value="geheim"/></instance_attributes></primitive>
  <primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/></resources><constraints/></configuration><status/></cib>"#;

fn config() -> Config {
    let document = BASE_CIB.replace("</configuration>", &format!("{ACLS}</configuration>"));
    xml::read(document.as_bytes()).unwrap().config
}

fn rights(user: &str) -> Rights {
    let groups = if user == "wilma" { vec!["webbers".to_owned()] } else { Vec::new() };
    Rights::for_user(&config(), user, &groups).unwrap()
}

fn parse_element(text: &str) -> Element {
    Element::from_xml(text).unwrap()
}

const USERS: [&str; 7] = ["bob", "carol", "dave", "erin", "frank", "wilma", "nobody"];

/// Each case is a text replacement in the document, with the users who may make it.
#[test]
fn each_role_permits_exactly_its_changes() {
    let location =
        r#"<constraints><rsc_location id="l" rsc="db" node="n1" score="5"/></constraints>"#;
    let order = r#"<constraints><rsc_order id="l" first="db" then="web"/></constraints>"#;
    let maintenance = r#"value="true"/><nvpair id="o-m" name="maintenance-mode" value="true"/>"#;
    let table: [(&str, &str, &str, &[&str]); 9] = [
        (
            "stop web",
            r#"value="Started""#,
            r#"value="Stopped""#,
            &["carol", "dave", "erin", "wilma"],
        ),
        ("maintenance", r#"value="true"/>"#, maintenance, &["carol", "dave", "erin"]),
        ("no more rules", r#"value="true"/>"#, r#"value="false"/>"#, &["dave", "erin"]),
        ("a location", "<constraints/>", location, &["carol", "dave", "erin"]),
        ("an order", "<constraints/>", order, &["dave", "erin"]),
        ("a password", "geheim", "anders", &["dave", "wilma"]),
        ("another agent", r#"id="db" class="ocf""#, r#"id="db" class="lsb""#, &["dave", "erin"]),
        (
            "another option under a known id",
            r#"name="target-role""#,
            r#"name="is-managed""#,
            &["dave", "erin", "wilma"],
        ),
        ("nothing", r#"epoch="1""#, r#"epoch="2""#, &USERS),
    ];
    let before = parse_element(BASE_CIB);
    for (case, old, new, expected) in table {
        assert!(BASE_CIB.contains(old), "{case}");
        let after = parse_element(&BASE_CIB.replacen(old, new, 1));
        let permitted: Vec<&str> =
            USERS.into_iter().filter(|user| rights(user).check(&before, &after).is_ok()).collect();
        assert_eq!(permitted, expected, "{case}");
    }
}

#[test]
fn denied_elements_are_hidden() {
    let sees =
        |user: &str| rights(user).filter_readable(&parse_element(BASE_CIB)).map(|seen| seen.text());
    assert_eq!(sees("bob").unwrap(), parse_element(BASE_CIB).text());
    let carol = sees("carol").unwrap();
    assert!(carol.contains("Started") && !carol.contains("geheim"), "{carol}");
    let wilma = sees("wilma").unwrap();
    assert!(
        wilma.contains("geheim") && !wilma.contains("db") && !wilma.contains("epoch"),
        "{wilma}"
    );
    assert_eq!(sees("nobody"), None);
    // An invalid deny rule hides everything.
    assert_eq!(sees("frank"), None);
    let document = parse_element(BASE_CIB);
    let all = |test: &dyn Fn(&Rights) -> bool| -> Vec<&str> {
        USERS.into_iter().filter(|user| test(&rights(user))).collect()
    };
    assert_eq!(all(&|rights| rights.can_read_all(&document)), ["bob", "dave"]);
    assert_eq!(all(&|rights| rights.can_write_all(&document)), ["dave"]);
}

#[test]
fn root_hacluster_and_disabled_acls_are_unrestricted() {
    assert_eq!(Rights::for_user(&config(), "root", &[]), None);
    assert_eq!(Rights::for_user(&config(), "hacluster", &[]), None);
    let mut off = config();
    off.properties.clear();
    assert_eq!(Rights::for_user(&off, "nobody", &[]), None);
}
