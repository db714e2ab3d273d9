//! The generated fence devices and levels.

use rota_topology::{Topology, example, generate, warnings};

use crate::settings::commands;

fn with_second_outlets(outlets: &str) -> String {
    let both = format!("outlets = \"[4-5]\", second-outlets = \"{outlets}\"");
    example(Topology::Mixed).replace("outlets = \"[4-5]\"", &both)
}

#[test]
fn one_pdu_switches_both_outlets_of_a_host() {
    let commands = commands(&generate(Topology::Mixed, &with_second_outlets("[14-15]")).unwrap());
    assert!(commands.contains("ctl3:3;lb1:4,14;lb2:5,15;net1:6;"), "{commands}");
    assert!(commands.contains("level add 2 lb1 pdu\n") && !commands.contains("pdu-2"));
}

#[test]
fn two_pdus_share_the_level_of_a_host_that_has_an_outlet_on_each() {
    let spec = with_second_outlets("[4-5]")
        .replace("options =", "second-address = \"10.0.1.251\"\noptions =");
    for (fencing, id) in [("", "pdu"), ("[fencing]\nbalancer = 'off'", "pdu-off")] {
        let commands = commands(&generate(Topology::Mixed, &(spec.clone() + fencing)).unwrap());
        let second = commands.lines().find(|line| line.contains("ip=10.0.1.251")).unwrap();
        assert!(second.contains(&format!("create {id}-2 ")) && second.contains("=lb1:4;lb2:5'"));
        assert_eq!(second.contains("pcmk_reboot_action=off"), id == "pdu-off");
        assert!(commands.contains(&format!("level add 2 lb1 {id},{id}-2\n")), "{commands}");
        assert!(commands.contains("level add 2 ctl1 pdu\n"), "{commands}");
    }
}

#[test]
fn only_an_agent_that_the_spec_names_can_expose_its_password() {
    let spec = example(Topology::Mixed);
    let commands = commands(&generate(Topology::Mixed, spec).unwrap());
    assert!(commands.contains("create bmc-ctl1 fence_rota_ipmi "), "{commands}");
    let exposing =
        spec.replace("fence_apc", "fence_apc_snmp").replace("# iDRACs", "\nagent = 'fence_idrac'");
    let count =
        |spec| warnings(Topology::Mixed, spec).unwrap().concat().matches("process list").count();
    assert_eq!([count(spec), count(&exposing)], [0, 2]);
}
