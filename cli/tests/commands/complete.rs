//! Shell completion.

use rota_cib::xml;
use rota_cli::app::completion::candidates;

use super::agents::ByHeart;

const CIB: &str = r#"<cib validate-with="pacemaker-3.9"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/>
<group id="front"><primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></group>
<primitive id="bmc" class="stonith" type="fence_ipmilan"/></resources><constraints/></configuration></cib>"#;

fn offered(line: &str) -> Vec<String> {
    let cib = xml::read(CIB.as_bytes()).expect("a readable Cib");
    candidates(&line.split(' ').collect::<Vec<_>>(), &cib, &ByHeart)
}

#[test]
fn commands_names_and_options_are_completed() {
    assert_eq!(offered("reso"), ["resource"]);
    assert_eq!(offered("resource di"), ["disable"]);
    assert_eq!(offered("resource disable "), ["front", "vip", "web"]);
    assert_eq!(offered("resource disable web --si"), ["--simulate"]);
    assert_eq!(offered("resource move vip "), ["n1", "n2"]);
    assert_eq!(offered("resource ban vip n1 li"), ["lifetime="]);
    assert_eq!(offered("resource cleanup vip node="), ["node=n1", "node=n2"]);
    assert_eq!(offered("resource update vip cidr"), ["cidr_netmask="]);
    assert_eq!(offered("resource meta vip is-m"), ["is-managed="]);
    assert_eq!(offered("stonith delete "), ["bmc"]);
    assert_eq!(offered("node standby n"), ["n1", "n2"]);
    assert_eq!(offered("constraint location vip pre"), ["prefers"]);
    assert_eq!(offered("constraint order vip th"), ["then"]);
    assert_eq!(offered("property set stonith-en"), ["stonith-enabled="]);
    assert_eq!(offered("help resource"), ["resource"]);
    assert!(offered("qdevice ").is_empty(), "what is elsewhere is not offered");
}

#[test]
fn the_manual_has_every_command() {
    let page = rota_cli::args::manual(rota_cli::app::help::tree()).unwrap().replace("\\-", "-");
    for syntax in rota_cli::app::help::visible() {
        for form in syntax.forms().replace('…', "...").lines() {
            assert!(page.contains(form), "{form}");
        }
    }
    assert!(page.contains(".SH PROPERTY") && page.contains("Override the safety checks"));
}
