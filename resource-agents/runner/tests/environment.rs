//! What agents find in their environment.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_runner::{Action, Config, Request, environment};
use rota_test_programs::skip;

use crate::common::{RunnerFixture, request};

fn parse_env(output: &str) -> BTreeMap<String, String> {
    output
        .lines()
        .filter_map(|line| line.split_once('='))
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .collect()
}

#[tokio::test]
async fn agent_gets_its_request_and_inherits_no_variables() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("env", "env");
    let config = Config { tools: Some("/opt/rota/compat".into()), ..fixture.config() };
    let (runner, _) = rota_runner::Runner::open(config).unwrap();
    let mut req = request("ocf:test:env", "web:0", Action::Monitor);
    req.params.insert("ip".into(), "10.0.0.1 and more".into());
    req.params.insert("OCF_CHECK_LEVEL".into(), "10".into());
    req.params.insert("a-b".into(), "dash".into());
    req.meta.insert("clone-max".into(), "2".into());
    req.meta.insert("notify_start_uname".into(), " ".into());
    let probe = parse_env(&runner.run(req.clone()).await.stdout);
    for (name, value) in [
        ("OCF_RESOURCE_INSTANCE", "web"),
        ("OCF_RESOURCE_TYPE", "env"),
        ("OCF_RESOURCE_PROVIDER", "test"),
        ("OCF_RA_VERSION_MAJOR", "1"),
        ("OCF_RA_VERSION_MINOR", "1"),
        ("OCF_RESKEY_ip", "10.0.0.1 and more"),
        ("OCF_RESKEY_OCF_CHECK_LEVEL", "10"),
        ("OCF_CHECK_LEVEL", "10"),
        ("OCF_RESKEY_CRM_meta_clone_max", "2"),
        ("OCF_RESKEY_CRM_meta_notify_start_uname", " "),
        ("OCF_RESKEY_CRM_meta_timeout", "20000"),
        ("OCF_RESKEY_CRM_meta_on_node", "node1"),
        ("OCF_RESKEY_CRM_meta_on_node_uuid", "1"),
        ("PCMK_service", "pacemaker-execd"),
        ("LC_ALL", "C"),
    ] {
        assert_eq!(probe.get(name).map(String::as_str), Some(value), "{name}");
    }
    assert_eq!(probe["HA_SBIN_DIR"], "/opt/rota/compat");
    assert!(probe["PATH"].starts_with("/opt/rota/compat:"));
    for absent in
        ["SHELL", "HOME", "CARGO", "OCF_RESKEY_CRM_meta_interval", "OCF_RESKEY_CRM_meta_name"]
    {
        assert_eq!(probe.get(absent), None, "{absent}");
    }
    req.interval = Some(Duration::from_secs(10));
    let recurring = parse_env(&runner.run(req).await.stdout);
    assert_eq!(recurring["OCF_RESKEY_CRM_meta_interval"], "10000");
    assert_eq!(recurring["OCF_RESKEY_CRM_meta_name"], "monitor");
}

/// Variables that only describe Pacemaker's own processes.
fn is_pacemaker_internal(name: &str) -> bool {
    (name.starts_with("PCMK_") && name != "PCMK_service")
        || ["INVOCATION_ID", "JOURNAL_STREAM", "PWD", "SYSTEMD_EXEC_PID", "VALGRIND_OPTS", "PATH"]
            .contains(&name)
}

#[test]
fn environment_matches_pacemaker_for_every_action() {
    let Some(golden) = skip::reference_data("reference/services/golden-env.txt") else { return };
    let golden = std::fs::read_to_string(golden).unwrap();
    let config = Config {
        agents_log_facility: Some("daemon".into()),
        agents_log_file: Some("/var/log/pacemaker/pacemaker.log".into()),
        ..Config::default()
    };
    let mut checked = 0;
    for section in golden.split("### ").filter(|section| section.contains("OCF_ROOT")) {
        let action: Action = section.split(' ').next().unwrap().parse().unwrap();
        let mut wanted = parse_env(section);
        wanted.retain(|name, _| !is_pacemaker_internal(name));
        let mut ours = environment(&config, &request_from_env(action, &wanted));
        ours.remove("PATH");
        assert_eq!(ours, wanted, "{action}");
        checked += 1;
    }
    assert!(checked >= 15, "only {checked} sections found");
}

/// Reconstructs the request from the recorded environment.
fn request_from_env(action: Action, env: &BTreeMap<String, String>) -> Request {
    let mut req = request("ocf:pacemaker:Stateful", "st:0", action);
    req.node_name = env["OCF_RESKEY_CRM_meta_on_node"].as_str().into();
    req.timeout =
        Duration::from_millis(env["OCF_RESKEY_CRM_meta_timeout"].parse().expect("test set-up"));
    for (name, value) in env {
        let Some(name) = name.strip_prefix("OCF_RESKEY_") else { continue };
        match name.strip_prefix("CRM_meta_") {
            Some("timeout" | "name" | "on_node" | "on_node_uuid") => {}
            Some("interval") => {
                req.interval = Some(Duration::from_millis(value.parse().expect("test set-up")));
            }
            Some(meta) => {
                req.meta.insert(meta.into(), value.into());
            }
            None if name == "crm_feature_set" => {}
            None => {
                req.params.insert(name.into(), value.into());
            }
        }
    }
    req
}

#[tokio::test]
async fn agent_has_pacemakers_umask() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("umask", "umask");
    let result = fixture.runner().run(request("ocf:test:umask", "r", Action::Start)).await;
    assert_eq!(result.stdout.trim(), "0026");
}

#[test]
fn agent_inherits_neither_a_real_time_policy_nor_a_negative_nice_value() {
    let fixture = RunnerFixture::new();
    // The nice value, real-time priority and policy; see proc_pid_stat(5).
    fixture.install_agent("priority", "cut -d ' ' -f 19,40,41 /proc/$$/stat");
    // The runtime's threads inherit this thread's priority.
    let thread = nix::unistd::gettid();
    let raise = format!("renice -n -15 -p {thread} && chrt --rr -p 20 {thread}");
    if !std::process::Command::new("sh").args(["-c", &raise]).output().unwrap().status.success() {
        return skip::unsupported("this process may not use a real-time policy");
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let start = request("ocf:test:priority", "r", Action::Start);
    let result = runtime.block_on(async { fixture.runner().run(start).await });
    assert_eq!(result.stdout.trim(), "0 0 0");
}
