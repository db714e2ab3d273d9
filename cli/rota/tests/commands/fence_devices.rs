//! Validation of fence devices. A BMC powers off its own host, whatever the target.

use rota_cib::{Cib, xml};

use super::run;

/// A cluster of n1, n2 and n3, with a BMC for n1.
fn cib() -> Cib {
    let text = r#"<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0">
        <configuration><crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/>
        <node id="3" uname="n3"/></nodes><resources>
        <primitive id="f1" class="stonith" type="fence_rota_ipmi"><instance_attributes id="i">
          <nvpair id="i-ip" name="ip" value="10.0.0.1"/>
          <nvpair id="i-h" name="pcmk_host_list" value="n1"/></instance_attributes></primitive>
        </resources><constraints/></configuration><status/></cib>"#;
    xml::read(text.as_bytes()).expect("a readable Cib")
}

/// The remarks on a command, or the refusal.
fn command_messages(args: &str) -> Result<String, String> {
    let cib = cib();
    let context = super::file_context(&cib);
    let args: Vec<String> = args.split(' ').map(str::to_owned).collect();
    let outcome = run(&args, &context).map_err(|error| error.to_string())?;
    Ok(outcome.messages.join("\n"))
}

#[test]
fn bmc_accepts_only_one_target() {
    let create = "stonith create f2 fence_rota_ipmi ip=10.0.0.2";
    for (command, hosts) in [
        (format!("{create} pcmk_host_list=n2,n3"), "n2, n3"),
        (format!("{create} pcmk_host_map=n2:a;n3:b"), "n2, n3"),
        (format!("{create} pcmk_host_check=none"), "n1, n2, n3"),
        ("stonith update f1 pcmk_host_list=n1,n2".to_owned(), "n1, n2"),
        ("resource update f1 pcmk_host_list=n1,n2".to_owned(), "n1, n2"),
    ] {
        let refused = command_messages(&command).expect_err(&command);
        assert!(refused.contains(&format!("cannot fence {hosts}")), "{command}: {refused}");
        assert!(command_messages(&format!("{command} --force")).is_ok(), "{command}");
    }
    let one = command_messages(&format!("{create} pcmk_host_list=n2"));
    assert_eq!(one.as_deref(), Ok("'f2' can fence n2\nno fence device is configured for n3 yet"));
    // A PDU can have several targets, and several outlets per node.
    let pdu = "stonith create pdu fence_apc ip=10.0.0.9 pcmk_host_map=n1:1;n2:2,4;n3:3";
    assert_eq!(command_messages(pdu).as_deref(), Ok("'pdu' can fence n1, n2, n3"));
}

#[test]
fn two_bmcs_at_one_address_are_refused() {
    let create = "stonith create f2 fence_rota_ipmi ip=10.0.0.1 pcmk_host_list";
    let refusal = command_messages(&format!("{create}=n2")).unwrap_err();
    assert!(refusal.contains("the same address (10.0.0.1) as 'f1'"), "{refusal}");
    assert!(command_messages(&format!("{create}=n2 --force")).is_ok());
    for harmless in ["=n1", "=n2 ipport=6230"] {
        let warning = command_messages(&format!("{create}{harmless}"))
            .expect("a second way to the same host");
        assert!(!warning.contains("same address"), "{harmless}: {warning}");
    }
}

#[test]
fn invalid_fencer_parameters_are_refused() {
    let create = "stonith create f2 fence_apc ip=10.0.0.2 pcmk_host_list=n2";
    for (parameter, problem) in [
        ("pcmk_off_timeout=soon", "not a time"),
        ("pcmk_off_retries=often", "not a number"),
        ("pcmk_host_check=sometimes", "is not a valid value"),
        ("pcmk_reboot_action=cycle", "or 'off' (the node stays off)"),
        ("pcmk_host_map=n2", "not of the form"),
    ] {
        let refused = command_messages(&format!("{create} {parameter}")).expect_err(parameter);
        assert!(refused.contains(problem), "{parameter}: {refused}");
    }
    assert!(
        command_messages(&format!("{create} pcmk_reboot_timeout=90 pcmk_monitor_retries=3"))
            .is_ok()
    );
}

#[test]
fn the_nodes_in_a_delay_map_are_checked() {
    let delay = |map: &str| command_messages(&format!("stonith update f1 pcmk_delay_base={map}"));
    assert_eq!(delay("n1:5s;n2:0s").as_deref(), Ok(""));
    assert_eq!(delay("5s").as_deref(), Ok(""));
    assert!(delay("n1:5s;n22:1s").unwrap_err().contains("did you mean 'n2'"));
    assert!(delay("elsewhere:5s").unwrap().contains("'elsewhere' is not a node"));
    assert!(delay("n1:5s;N1:1s").unwrap_err().contains("'n1' has more than one delay"));
}

#[test]
fn disabling_a_fence_device_of_two_nodes_warns_that_the_survivor_recovers_nothing() {
    assert_eq!(command_messages("stonith disable f1").as_deref(), Ok(""));
    let mut pair = cib();
    pair.config.nodes.pop();
    for command in ["disable", "delete"] {
        let args = ["stonith", command, "f1"].map(str::to_owned);
        let messages = run(&args, &super::file_context(&pair)).unwrap().messages.join("\n");
        let warning = "n1 has no enabled fence device. If it fails, n2 recovers no resources";
        assert!(messages.contains(warning), "{messages}");
    }
}
