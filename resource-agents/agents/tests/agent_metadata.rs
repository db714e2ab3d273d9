//! Validates the agents' metadata as `ocf-tester` does.

use std::process::{Command, Stdio};

use rota_test_programs::skip;

#[test]
fn metadata_is_valid_against_its_dtd() {
    if Command::new("xmllint").arg("--version").output().is_err() {
        skip::missing("xmllint is not installed");
        return;
    }
    let agent = env!("CARGO_BIN_EXE_rota-agent");
    let names = Command::new(agent).arg("list").output().unwrap().stdout;
    let names = String::from_utf8(names).unwrap();
    assert!(names.lines().count() > 3, "{names}");
    for name in names.lines() {
        let mut describes =
            Command::new(agent).args([name, "meta-data"]).stdout(Stdio::piped()).spawn().unwrap();
        let mut lint = Command::new("xmllint");
        lint.args(["--noout", "--valid", "-"]).stdin(describes.stdout.take().unwrap());
        let checked = lint.output().unwrap();
        describes.wait().unwrap();
        let errors = String::from_utf8_lossy(&checked.stderr);
        assert!(checked.status.success(), "{name}: {errors}");
    }
}

#[test]
fn member_lists_are_reloadable() {
    for (agent, parameter) in [
        ("galera", "wsrep_cluster_address"),
        ("galera", "cluster_host_map"),
        ("galera-health", "address_map"),
        ("galera-recovery", "nodes"),
        ("rabbitmq", "nodes"),
    ] {
        let mut describe = Command::new(env!("CARGO_BIN_EXE_rota-agent"));
        let xml = describe.args([agent, "meta-data"]).output().unwrap().stdout;
        let xml = String::from_utf8(xml).unwrap();
        let start = format!("<parameter name=\"{parameter}\"");
        let line = xml.lines().find(|line| line.starts_with(&start)).unwrap();
        assert!(line.contains("reloadable=\"1\""), "{agent}: {line}");
        assert!(xml.contains("<action name=\"reload-agent\""), "{agent}");
    }
}

#[test]
fn check_level_0_does_not_inspect_the_host() {
    for (agent, name, value, code) in [
        ("haproxy", "OCF_RESKEY_binary", "/nonexistent", 5),
        ("cinder-volume", "OCF_RESKEY_binary", "/nonexistent", 5),
        ("rabbitmq", "OCF_RESKEY_CRM_meta_on_node", "another-host", 2),
    ] {
        let codes = ["0", "10", ""].map(|level| {
            let mut validate = Command::new(env!("CARGO_BIN_EXE_rota-agent"));
            validate.args([agent, "validate-all"]).env(name, value).env("OCF_CHECK_LEVEL", level);
            validate.output().unwrap().status.code().unwrap()
        });
        assert_eq!(codes, [0, code, code], "{agent}");
    }
}
