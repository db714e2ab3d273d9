//! Unmodified upstream agents.

use std::path::Path;
use std::time::Duration;

use rota_runner::metadata::{MetadataError, ParameterFault};
use rota_runner::{Action, OcfCode, Request, Runner, Status};
use rota_test_programs::skip;

use crate::common::{RunnerFixture, request, system_agents_runner};

fn skip_if_missing(agent: &str) -> bool {
    let missing = !Path::new("/usr/lib/ocf/resource.d").join(agent).exists();
    if missing {
        skip::missing(&format!("{agent} is not installed"));
    }
    missing
}

/// Runs the actions in order and checks each exit code.
async fn assert_steps(runner: &Runner, base: &Request, steps: &[(Action, OcfCode)]) {
    for (number, (action, code)) in (1..).zip(steps) {
        let req = Request {
            op: rota_runner::OpId(base.op.0 * 1000 + number),
            action: *action,
            ..base.clone()
        };
        let outcome = runner.run(req).await;
        assert_eq!(outcome.status, Status::Done, "step {number}, {action}: {outcome:?}");
        assert_eq!(outcome.code, *code, "step {number}, {action}: {outcome:?}");
    }
}

const LIFECYCLE: [(Action, OcfCode); 6] = [
    (Action::Monitor, OcfCode::NotRunning),
    (Action::Start, OcfCode::Ok),
    (Action::Monitor, OcfCode::Ok),
    (Action::Stop, OcfCode::Ok),
    (Action::Stop, OcfCode::Ok),
    (Action::Monitor, OcfCode::NotRunning),
];

#[tokio::test]
async fn dummy_agents_start_and_stop() {
    for agent in ["pacemaker/Dummy", "heartbeat/Dummy"] {
        if skip_if_missing(agent) {
            continue;
        }
        let fixture = RunnerFixture::new();
        let name = format!("ocf:{}", agent.replace('/', ":"));
        let mut base = request(&name, "rota-test-dummy", Action::Monitor);
        base.params.insert("state".into(), fixture.path("state").to_str().unwrap().into());
        assert_steps(&system_agents_runner(&fixture), &base, &LIFECYCLE).await;
    }
}

#[tokio::test]
async fn anything_agent_leaves_its_daemon_running() {
    if skip_if_missing("heartbeat/anything") {
        return;
    }
    let fixture = RunnerFixture::new();
    let mut base = request("ocf:heartbeat:anything", "rota-test-any", Action::Monitor);
    for (name, value) in [
        ("binfile", "/bin/sleep".to_owned()),
        ("cmdline_options", "300".to_owned()),
        ("pidfile", fixture.path("pid").to_str().unwrap().to_owned()),
    ] {
        base.params.insert(name.into(), value.into());
    }
    assert_steps(&system_agents_runner(&fixture), &base, &LIFECYCLE).await;
}

/// Stateful sets its promotion score with crm_attribute, which is mocked here.
#[tokio::test]
async fn stateful_is_promoted_with_our_tools_first_in_its_path() {
    if skip_if_missing("pacemaker/Stateful") {
        return;
    }
    let fixture = RunnerFixture::new();
    std::fs::create_dir(fixture.path("tools")).unwrap();
    fixture.write_script(&fixture.path("tools/crm_attribute"), "echo \"$*\" >> calls");
    let config = rota_runner::Config {
        ocf_root: "/usr/lib/ocf".into(),
        tools: Some(fixture.path("tools")),
        ..fixture.config()
    };
    let (runner, _) = Runner::open(config).unwrap();
    let mut base = request("ocf:pacemaker:Stateful", "rota-test-st:0", Action::Monitor);
    base.params.insert("state".into(), fixture.path("state").to_str().unwrap().into());
    let steps = [
        (Action::Monitor, OcfCode::NotRunning),
        (Action::Start, OcfCode::Ok),
        (Action::Monitor, OcfCode::Ok),
        (Action::Promote, OcfCode::Ok),
        (Action::Monitor, OcfCode::RunningPromoted),
        (Action::Demote, OcfCode::Ok),
        (Action::Monitor, OcfCode::Ok),
        (Action::Stop, OcfCode::Ok),
        (Action::Monitor, OcfCode::NotRunning),
    ];
    assert_steps(&runner, &base, &steps).await;
    assert!(fixture.read("calls").contains("--promotion"), "{}", fixture.read("calls"));
}

/// Re-executes itself under `unshare` to get its own network namespace.
#[test]
fn ipaddr2_works_in_a_separate_network_namespace() {
    const INSIDE: &str = "ROTA_TEST_INSIDE";
    if std::env::var_os(INSIDE).is_some() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        return runtime.block_on(check_ipaddr2());
    }
    if skip_if_missing("heartbeat/IPaddr2") || !nix::unistd::geteuid().is_root() {
        skip::missing("needs root and ocf:heartbeat:IPaddr2");
        return;
    }
    let inside = std::process::Command::new("unshare")
        .args(["--net", "--"])
        .arg(std::env::current_exe().unwrap())
        .args([
            "--exact",
            "real_agents::ipaddr2_works_in_a_separate_network_namespace",
            "--nocapture",
        ])
        .env(INSIDE, "1")
        .output()
        .unwrap();
    assert!(inside.status.success(), "{inside:?}");
    // A filter that matches no test succeeds as well.
    assert!(String::from_utf8_lossy(&inside.stdout).contains(" 1 passed"), "{inside:?}");
}

async fn check_ipaddr2() {
    let ip = |args: &[&str]| {
        assert!(
            std::process::Command::new("ip").args(args).status().expect("test set-up").success()
        );
    };
    ip(&["link", "add", "ring0", "type", "veth", "peer", "name", "far"]);
    ip(&["addr", "add", "10.10.0.11/24", "dev", "ring0"]);
    for link in ["lo", "ring0", "far"] {
        ip(&["link", "set", link, "up"]);
    }
    let fixture = RunnerFixture::new();
    let mut base = request("ocf:heartbeat:IPaddr2", "vip", Action::Monitor);
    for (name, value) in [("ip", "10.10.0.100"), ("cidr_netmask", "24"), ("nic", "ring0")] {
        base.params.insert(name.into(), value.into());
    }
    assert_steps(&system_agents_runner(&fixture), &base, &LIFECYCLE).await;
    base.params.insert("ip".into(), "not-an-address".into());
    let outcome =
        system_agents_runner(&fixture).run(Request { action: Action::Start, ..base }).await;
    assert_eq!(outcome.status, Status::Done);
    assert_ne!(outcome.code, OcfCode::Ok);
    assert!(!outcome.exit_reason.is_empty(), "{outcome:?}");
}

#[tokio::test]
async fn no_installed_agent_returns_invalid_metadata() {
    let fixture = RunnerFixture::new();
    let runner = system_agents_runner(&fixture);
    let mut read = 0;
    for provider in ["heartbeat", "pacemaker"] {
        let dir = Path::new("/usr/lib/ocf/resource.d").join(provider);
        let Ok(entries) = std::fs::read_dir(dir) else { continue };
        for entry in entries.flatten() {
            let name = entry.file_name().into_string().unwrap();
            let Ok(agent) = format!("ocf:{provider}:{name}").parse() else { continue };
            match runner.metadata(&agent).await {
                Ok(metadata) => {
                    read += 1;
                    assert!(
                        metadata.supports_action(Action::Start)
                            && metadata.supports_action(Action::Stop),
                        "{agent}"
                    );
                }
                // Some agents need a missing program, but none may print unparsable metadata.
                Err(MetadataError::NoAnswer { .. } | MetadataError::NotInstalled { .. }) => {}
                Err(error) => panic!("{agent}: {error}"),
            }
        }
    }
    println!("{read} descriptions read");
    assert!(read > 50 || skip_if_missing("heartbeat/IPaddr2"), "only {read}");
}

#[tokio::test]
async fn metadata_is_cached_until_the_agent_changes() {
    let fixture = RunnerFixture::new();
    let xml = "echo called >> calls; echo '<resource-agent name=\"a\"/>'";
    fixture.install_agent("a", xml);
    let runner = fixture.runner();
    let agent = "ocf:test:a".parse().unwrap();
    for _ in 0..3 {
        assert_eq!(runner.metadata(&agent).await.unwrap().name, "a");
    }
    assert_eq!(fixture.read("calls"), "called\n");
    fixture.install_agent("a", &format!("{xml} # and more"));
    runner.metadata(&agent).await.unwrap();
    assert_eq!(fixture.read("calls"), "called\ncalled\n");
}

#[tokio::test]
async fn a_mistyped_parameter_of_a_real_agent_is_found() {
    if skip_if_missing("heartbeat/IPaddr2") {
        return;
    }
    let fixture = RunnerFixture::new();
    let metadata = system_agents_runner(&fixture)
        .metadata(&"ocf:heartbeat:IPaddr2".parse().unwrap())
        .await
        .unwrap();
    assert_eq!(
        metadata.validate_params([("cidr_netmaks", "24")]),
        [
            ParameterFault::Unknown {
                name: "cidr_netmaks".into(),
                meant: Some("cidr_netmask".into())
            },
            ParameterFault::Missing("ip".into()),
        ]
    );
    assert_eq!(
        metadata.actions.iter().find(|a| a.name == "start").unwrap().timeout,
        Some(Duration::from_secs(20))
    );
}
