//! Agent metadata and manual agent runs.

use std::process::{Command, Stdio};

use rota_test_programs::skip;

use super::{ROTA, run_tool, split_args};

/// `pcs` asks for it before it makes a resource of a unit or an init script.
#[test]
fn systemd_units_get_generated_metadata() {
    let directory = tempfile::tempdir().unwrap();
    let tool = |line: &str| run_tool(&split_args(line), &[], &directory.path().join("none"), false);
    let units = tool("crm_resource --list-agents systemd");
    let Some(unit) = units.lines().find_map(|line| line.strip_prefix("  out: ")) else {
        skip::missing("this host has no units");
        return;
    };
    let output = tool(&format!("crm_resource --show-metadata systemd:{unit}"));
    assert!(output.contains("<action name=\"monitor\"") && output.ends_with("rc=0\n"), "{output}");
}

/// A host with one agent of its own, `ocf:test:own`, and settings of a daemon.
fn host_with_agent(script: &str) -> (tempfile::TempDir, Vec<(&'static str, String)>) {
    let host = tempfile::tempdir().unwrap();
    let at = |name: &str| host.path().join(name);
    for directory in ["ocf/resource.d/test", "tools"] {
        std::fs::create_dir_all(at(directory)).unwrap();
    }
    let script = format!("#!/bin/sh\ncd {}\n{script}\n", host.path().display());
    rota_test_programs::write_program(&at("ocf/resource.d/test/own"), &script);
    let place = host.path().display().to_string();
    let settings = format!(
        "cluster = \"c\"\nnode = \"n1\"\nnode_id = 1\nlinks = [\"127.0.0.1:5405\"]\n\
         state_dir = \"{place}\"\nrun_dir = \"{place}\"\nocf_root = \"{place}/ocf\"\n\
         [agent_env]\nOURS = \"yes\"\n"
    );
    std::fs::write(at("rotad.toml"), settings).unwrap();
    (host, vec![("ROTA_CONFIG", place)])
}

/// Otherwise a manual run could fail differently from the daemon's.
#[test]
fn manual_run_uses_the_tools_and_environment_of_the_daemon() {
    let (host, environment) = host_with_agent("echo $HA_SBIN_DIR $OURS");
    let environment: Vec<_> = environment.iter().map(|(n, v)| (*n, v.as_str())).collect();
    let line = split_args("crm_resource --force-check --class ocf --provider test --agent own");
    let output = run_tool(&line, &environment, &host.path().join("none"), false);
    let tools = format!("  out: {}/tools yes\n", host.path().display());
    assert!(output.starts_with(&tools) && output.ends_with("rc=0\n"), "{output}");
}

/// Parameters also come from the template, the group, the clone and node rules.
#[test]
fn manual_run_gets_the_resolved_parameters_for_this_node() {
    let says =
        "echo $OCF_RESKEY_a $OCF_RESKEY_b $OCF_RESKEY_c $OCF_RESKEY_d $OCF_RESKEY_CRM_meta_on_node";
    let (host, mut environment) = host_with_agent(says);
    environment.push(("OCF_RESKEY_CRM_meta_on_node", "beta".to_owned()));
    let environment: Vec<_> = environment.iter().map(|(n, v)| (*n, v.as_str())).collect();
    let set = |id: &str, rule: &str, pairs: &[(&str, &str)]| {
        let pairs = pairs.iter().map(|(name, value)| {
            format!("<nvpair id=\"{id}-{name}\" name=\"{name}\" value=\"{value}\"/>")
        });
        let pairs: String = pairs.collect();
        format!("<instance_attributes id=\"{id}\">{rule}{pairs}</instance_attributes>")
    };
    let here = "<rule id=\"r\" score=\"INFINITY\"><expression id=\"e\" attribute=\"rack\" \
                operation=\"eq\" value=\"r2\"/></rule>";
    let text = format!(
        "<cib validate-with=\"pacemaker-3.9\" epoch=\"1\" num_updates=\"0\" admin_epoch=\"0\">\
         <configuration><crm_config/><nodes><node id=\"1\" uname=\"alpha\"/>\
         <node id=\"2\" uname=\"beta\">{}</node></nodes><resources>\
         <template id=\"t\" class=\"ocf\" provider=\"test\" type=\"own\">{}</template>\
         <clone id=\"all\">{}<group id=\"some\">{}<primitive id=\"one\" template=\"t\">{}</primitive>\
         </group></clone></resources><constraints/></configuration><status/></cib>",
        set("nodes-2", "", &[("rack", "r2")]),
        set("ti", "", &[("a", "template"), ("b", "template")]),
        set("ci", "", &[("c", "clone"), ("d", "clone")]),
        set("gi", "", &[("c", "group")]),
        set("pi", here, &[("b", "here")]),
    );
    let cib = host.path().join("cib.xml");
    std::fs::write(&cib, text).unwrap();
    let output =
        run_tool(&split_args("crm_resource --force-check -r one"), &environment, &cib, false);
    assert!(output.starts_with("  out: template here group clone beta\n"), "{output}");
    assert!(output.contains("force-check for one (ocf:test:own) returned 0"), "{output}");
}

#[test]
fn verbose_manual_run_enables_agent_tracing() {
    let (host, environment) = host_with_agent("echo $HA_debug$OCF_TRACE_RA");
    let environment: Vec<_> = environment.iter().map(|(n, v)| (*n, v.as_str())).collect();
    for (more, says) in [("", "  out: 0\n"), (" -V", "  out: 11\n")] {
        let line =
            format!("crm_resource --force-check --class ocf --provider test --agent own{more}");
        let output = run_tool(&split_args(&line), &environment, &host.path().join("none"), false);
        assert!(output.starts_with(says), "{line}: {output}");
    }
}

#[test]
fn manual_run_streams_output_and_times_out() {
    use std::io::BufRead as _;
    let script = "case $1 in monitor) echo waiting
        for i in $(seq 100); do [ -e heard ] && exit 0; sleep 0.1; done; exit 1;; esac
        echo begun; sleep 300";
    let (host, environment) = host_with_agent(script);
    let tool = |line: &str| {
        let mut command = Command::new(ROTA);
        let agent = split_args("--class ocf --provider test --agent own");
        command.arg("compat").args(split_args(line)).args(agent).envs(environment.clone());
        command.env("ROTA_SOCKET", host.path().join("none")).stdout(Stdio::piped());
        command
    };
    let mut check = tool("crm_resource --force-check").spawn().unwrap();
    let mut first_line = String::new();
    std::io::BufReader::new(check.stdout.as_mut().unwrap()).read_line(&mut first_line).unwrap();
    std::fs::write(host.path().join("heard"), "").unwrap();
    assert_eq!(first_line, "waiting\n");
    assert!(check.wait().unwrap().success());
    let hanging = tool("crm_resource --force-stop --timeout=1s").output().unwrap();
    assert_eq!(hanging.status.code(), Some(124));
    assert_eq!(String::from_utf8_lossy(&hanging.stdout), "begun\n");
}
