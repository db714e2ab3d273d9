//! Shell completion.

use rota_cib::xml;
use rota_cli::app::completion::candidates;

use super::agents::MockAgents;

const CIB: &str = r#"<cib validate-with="pacemaker-3.9"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/>
<group id="front"><primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></group>
<primitive id="bmc" class="stonith" type="fence_ipmilan"/></resources><constraints/></configuration></cib>"#;

fn completions(line: &str) -> Vec<String> {
    let cib = xml::read(CIB.as_bytes()).expect("a readable Cib");
    candidates(&line.split(' ').collect::<Vec<_>>(), &cib, &MockAgents)
}

#[test]
fn commands_names_and_options_are_completed() {
    assert_eq!(completions("reso"), ["resource"]);
    assert_eq!(completions("resource di"), ["disable"]);
    assert_eq!(completions("resource disable "), ["front", "vip", "web"]);
    assert_eq!(completions("resource disable web --si"), ["--simulate"]);
    assert_eq!(completions("resource move vip "), ["n1", "n2"]);
    assert_eq!(completions("resource ban vip n1 li"), ["lifetime="]);
    assert_eq!(completions("resource cleanup vip node="), ["node=n1", "node=n2"]);
    assert_eq!(completions("resource update vip cidr"), ["cidr_netmask="]);
    assert_eq!(completions("resource meta vip is-m"), ["is-managed="]);
    assert_eq!(completions("stonith delete "), ["bmc"]);
    assert_eq!(completions("node standby n"), ["n1", "n2"]);
    assert_eq!(completions("constraint location vip pre"), ["prefers"]);
    assert_eq!(completions("constraint order vip th"), ["then"]);
    assert_eq!(completions("property set stonith-en"), ["stonith-enabled="]);
    assert_eq!(completions("help resource"), ["resource"]);
    assert!(completions("qdevice ").is_empty(), "what is elsewhere is not offered");
}

#[test]
fn the_manual_has_every_command() {
    let page = rota_edit::args::render_man_page(rota_cli::app::help::command_tree())
        .unwrap()
        .replace("\\-", "-");
    for syntax in rota_cli::app::help::visible_commands() {
        for form in syntax.usage_lines().replace('…', "...").lines() {
            assert!(page.contains(form), "{form}");
        }
    }
    assert!(page.contains(".SH PROPERTY") && page.contains("Override the safety checks"));
}
