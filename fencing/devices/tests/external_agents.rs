//! Tests of the fence agent interface, with conforming and faulty scripts, and with real agents if installed.

use std::path::Path;
use std::time::Duration;

use rota_fencing_devices::metadata::{parse, render_xml, unfences};
use rota_fencing_devices::{
    Action, BuiltIn, ClusterToolPaths, DeviceCall, Error, ParameterType, Params, Registry, Reply,
};
use rota_test_programs::skip;

use crate::common::*;

/// Creates an agent that records its input, command line and environment, then runs `body`.
fn install_agent(directory: &Path, body: &str) -> Registry {
    let at = directory.display();
    let metadata = "<?xml version=\"1.0\"?><resource-agent name=\"fence_test\" shortdesc=\"t\">\
        <parameters><parameter name=\"ip\" required=\"1\"><content type=\"string\"/></parameter>\
        <parameter name=\"plug\" required=\"1\" obsoletes=\"port\"><content type=\"string\"/></parameter>\
        <parameter name=\"password\"><content type=\"string\"/></parameter>\
        <parameter name=\"tries\"><content type=\"integer\"/></parameter></parameters>\
        <actions><action name=\"on\" automatic=\"1\"/><action name=\"off\"/><action name=\"status\"/>\
        </actions></resource-agent>";
    let body = format!(
        "if [ \"$2\" = metadata ]; then echo '{metadata}'; exit 0; fi\n\
         cat > {at}/in; cat {at}/in >> {at}/all\n\
         tr '\\0' ' ' < /proc/$$/cmdline > {at}/seen; tr '\\0' ' ' < /proc/$$/environ >> {at}/seen\n\
         action=$(sed -n 's/^action=//p' {at}/in)\n{body}"
    );
    write_script(&directory.join("fence_test"), &body);
    registry_in(directory)
}

const CONFORMING_AGENT: &str = "case $action in off|on) exit 0;; status) exit 2;; esac; exit 1";

fn params() -> Params {
    Params::from([("ip", "10.0.0.1"), ("password", "s3cret-pass")])
}

async fn power_off(registry: &Registry) -> Reply {
    registry.run(&device_call("fence_test", params()), Action::Off, LONG_TIMEOUT).await
}

#[tokio::test]
async fn off_is_confirmed_by_a_status_query() {
    let directory = tempfile::tempdir().unwrap();
    let registry = install_agent(directory.path(), CONFORMING_AGENT);
    assert_eq!(
        expect_verified_off(&power_off(&registry).await),
        "fence_test: the power-off succeeded, and a status query confirmed it"
    );
    let all = std::fs::read_to_string(directory.path().join("all")).unwrap();
    let actions: Vec<&str> = all.lines().filter(|l| l.starts_with("action=")).collect();
    assert_eq!(actions, ["action=off", "action=status"]);
}

/// `fence_compute` calls `attrd_updater`, and Pacemaker's may still be installed.
#[tokio::test]
async fn an_agent_finds_the_cluster_tools_first() {
    let directory = tempfile::tempdir().unwrap();
    let tools = ClusterToolPaths { directory: "/rota/tools".into(), socket: "/run/x.sock".into() };
    power_off(&install_agent(directory.path(), CONFORMING_AGENT).with_tools(tools)).await;
    let seen = std::fs::read_to_string(directory.path().join("seen")).unwrap();
    assert!(
        seen.contains("PATH=/rota/tools:") && seen.contains("ROTA_SOCKET=/run/x.sock"),
        "{seen}"
    );
}

/// Regression: a suspended VM was reported as off and resumed after fencing, so its services ran alongside the
/// recovered ones.
#[tokio::test]
async fn possibly_suspended_vm_is_resumed_and_powered_off() {
    for (name, asked) in [
        ("fence_virsh", &["off", "on", "off", "status"][..]),
        // Other hosts keep no state without power.
        ("fence_test", &["off", "status"]),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let body = "case $action in off) [ -e {on} ] || echo 'Success: Already OFF'; rm -f {on};; \
                    on) touch {on};; status) [ -e {on} ] || exit 2;; esac; exit 0";
        let path = |name: &str| directory.path().join(name);
        let registry = install_agent(
            directory.path(),
            &body.replace("{on}", &path("on").display().to_string()),
        );
        std::fs::rename(path("fence_test"), path(name)).unwrap();
        expect_verified_off(
            &registry.run(&device_call(name, params()), Action::Off, LONG_TIMEOUT).await,
        );
        let all = std::fs::read_to_string(path("all")).unwrap();
        let actions: Vec<&str> = all.lines().filter_map(|l| l.strip_prefix("action=")).collect();
        assert_eq!(actions, asked, "{name}");
    }
}

#[tokio::test]
async fn successful_off_fails_if_status_reports_on() {
    let directory = tempfile::tempdir().unwrap();
    let registry = install_agent(directory.path(), "exit 0");
    assert!(
        expect_refused(&power_off(&registry).await)
            .contains("a status query reports that the power is on")
    );
}

/// Creates an agent without a "status" action, whose other actions succeed.
fn install_agent_without_status(directory: &Path, name: &str) -> Registry {
    let actions = ["on", "off", "monitor"].map(|action| format!("<action name=\"{action}\"/>"));
    let metadata = format!(
        "<resource-agent name=\"{name}\"><actions>{}</actions></resource-agent>",
        actions.concat()
    );
    let body = format!(
        "[ \"$2\" = metadata ] && echo '{metadata}' && exit 0\n\
         case \"$(cat)\" in *action=power*) exit 2;; esac; exit 0"
    );
    write_script(&directory.join(name), &body);
    registry_in(directory)
}

#[tokio::test]
async fn agent_without_status_cannot_confirm_off() {
    let directory = tempfile::tempdir().unwrap();
    let off = async |name: &str, params: Params| {
        let registry = install_agent_without_status(directory.path(), name);
        registry.run(&device_call(name, params), Action::Off, LONG_TIMEOUT).await
    };
    let unknown = off("fence_blind", Params::default()).await;
    assert!(expect_refused(&unknown).contains("no 'status' action"), "{unknown}");
    assert_eq!(off("fence_heuristics_ping", Params::default()).await, Reply::Works);
    expect_refused(&off("fence_compute", Params::default()).await);
    let fenced = Params::from([(rota_fencing::agents::FENCING_CONFIRMED, "true")]);
    assert_eq!(off("fence_compute", fenced).await, Reply::Works);
    // The crash kernel provides the confirmation.
    expect_verified_off(&off("fence_kdump", Params::default()).await);
    let named = Params::from([("pcmk_status_action", "power")]);
    expect_verified_off(&off("fence_blind", named.clone()).await);
    // The device test reports the problem too.
    let preflight = async |name: &str, params: Params| {
        let registry = install_agent_without_status(directory.path(), name);
        registry.preflight(&device_call(name, params), LONG_TIMEOUT).await.reply
    };
    expect_refused(&preflight("fence_blind", Params::default()).await);
    assert_eq!(preflight("fence_blind", named).await, Reply::Off);
    assert_eq!(preflight("fence_heuristics_ping", Params::default()).await, Reply::Works);
}

/// `fence_sbd`'s "status" only reads back the message that "off" wrote, regardless of the host's state.
#[tokio::test]
async fn agent_that_needs_sbd_cannot_confirm_off() {
    let directory = tempfile::tempdir().unwrap();
    let registry = install_agent(directory.path(), CONFORMING_AGENT);
    let path = |name: &str| directory.path().join(name);
    std::fs::rename(path("fence_test"), path("fence_sbd")).unwrap();
    let call = device_call("fence_sbd", params());
    let reply = registry.run(&call, Action::Off, LONG_TIMEOUT).await;
    assert!(expect_refused(&reply).contains("needs the sbd daemon"), "{reply}");
    // The device test reports the problem too.
    expect_refused(&registry.preflight(&call, LONG_TIMEOUT).await.reply);
}

#[tokio::test]
async fn failure_includes_the_last_error_line_with_the_password_redacted() {
    let directory = tempfile::tempdir().unwrap();
    let registry = install_agent(
        directory.path(),
        "echo one >&2; echo '2026-12-18 21:29:36,953 ERROR: login with s3cret-pass failed' >&2; \
         echo \"ERROR: Please use '-h' for usage\" >&2; exit 1",
    );
    assert_eq!(
        power_off(&registry).await.to_string(),
        "unreachable: off failed with code 1: login with ******** failed"
    );
}

#[tokio::test]
async fn secrets_are_passed_to_agents_only_on_standard_input() {
    let directory = tempfile::tempdir().unwrap();
    let registry = install_agent(directory.path(), CONFORMING_AGENT);
    power_off(&registry).await;
    let read = |name: &str| std::fs::read_to_string(directory.path().join(name)).unwrap();
    assert!(read("in").contains("password=s3cret-pass\n"));
    assert!(!read("seen").contains("s3cret-pass"), "{}", read("seen"));
    assert!(!format!("{:?}", device_call("fence_test", params())).contains("s3cret-pass"));
}

#[tokio::test]
async fn target_is_passed_in_the_agents_host_parameter() {
    let directory = tempfile::tempdir().unwrap();
    let registry = install_agent(directory.path(), CONFORMING_AGENT);
    for (extra, expected) in [
        (&[][..], "nodename=n3\nplug=3\n"),
        (&[("pcmk_host_argument", "outlet")], "nodename=n3\noutlet=3\n"),
        (&[("pcmk_host_argument", "none")], "nodename=n3\n"),
        (&[("plug", "7")], "plug=7\naction=status\nnodename=n3\n"),
    ] {
        let call = device_call("fence_test", with_params(params(), extra));
        expect_verified_off(&registry.run(&call, Action::Off, LONG_TIMEOUT).await);
        let input = std::fs::read_to_string(directory.path().join("in")).unwrap();
        assert!(input.ends_with(expected), "{extra:?}: {input}");
    }
}

/// Runs an agent that declares these parameters, and returns the values that it received and the socket path.
async fn received_params(
    directory: &Path,
    names: &[&str],
    configured: &[(&str, &str)],
) -> Vec<String> {
    let parameter =
        |name: &&str| format!("<parameter name=\"{name}\"><content type=\"string\"/></parameter>");
    let parameters: String = names.iter().map(parameter).collect();
    let metadata = format!(
        "<resource-agent name=\"fence_many\"><parameters>{parameters}</parameters><actions>\
         <action name=\"off\"/><action name=\"status\"/></actions></resource-agent>"
    );
    let body = format!(
        "[ \"$2\" = metadata ] && echo '{metadata}' && exit 0\n\
         (cat; echo \"socket=$ROTA_SOCKET\") > {}/in; exit 2",
        directory.display()
    );
    write_script(&directory.join("fence_many"), &body);
    let tools = ClusterToolPaths { directory: directory.into(), socket: "/run/x.sock".into() };
    let registry = registry_in(directory).with_tools(tools);
    registry
        .run(
            &device_call("fence_many", with_params(Params::default(), configured)),
            Action::Status,
            LONG_TIMEOUT,
        )
        .await;
    let input = std::fs::read_to_string(directory.join("in")).unwrap();
    let is_asked = |line: &&str| names.iter().any(|name| line.starts_with(&format!("{name}=")));
    let socket = |line: &&str| line.starts_with("socket=");
    input.lines().filter(|line| is_asked(line) || socket(line)).map(str::to_owned).collect()
}

/// Regression: `fence_scsi` derives a node's key with `corosync-cmapctl`. Without it unfencing failed, so no resource
/// started.
#[tokio::test]
async fn agent_receives_the_cmapctl_and_socket_paths() {
    let directory = tempfile::tempdir().unwrap();
    let path = "corosync_cmap_path";
    let found = received_params(directory.path(), &[path], &[]).await;
    assert_eq!(found, ["socket=/run/x.sock"], "there is no such tool");
    let tool = write_script(&directory.path().join("corosync-cmapctl"), "exit 0");
    let found = received_params(directory.path(), &[path], &[]).await;
    assert_eq!(found[0], format!("{path}={}", tool.display()));
    let found = received_params(directory.path(), &[path], &[(path, "/own")]).await;
    assert_eq!(found[0], format!("{path}=/own"));
    assert_eq!(received_params(directory.path(), &["ip"], &[]).await, ["socket=/run/x.sock"]);
}

#[tokio::test]
async fn agent_timeouts_follow_the_call_timeout() {
    let directory = tempfile::tempdir().unwrap();
    let names = ["power_timeout", "shell_timeout", "login_timeout"];
    let found = received_params(directory.path(), &names, &[("shell_timeout", "7")]).await;
    let (name, seconds) = found[1].split_once('=').unwrap();
    assert_eq!((found[0].as_str(), name), ("shell_timeout=7", "power_timeout"));
    let seconds: u64 = seconds.parse().unwrap();
    assert!((1..=LONG_TIMEOUT.as_secs()).contains(&seconds), "{seconds}");
    assert_eq!(found.len(), 3, "a dead device costs no more than before: {found:?}");
}

#[tokio::test]
async fn action_alias_is_used_and_action_parameter_is_ignored() {
    let directory = tempfile::tempdir().unwrap();
    let body = "case $action in poweroff) exit 0;; status) exit 2;; esac; exit 1";
    let registry = install_agent(directory.path(), body);
    let odd = [("pcmk_off_action", "poweroff"), ("action", "reboot")];
    let call = device_call("fence_test", with_params(params(), &odd));
    expect_verified_off(&registry.run(&call, Action::Off, LONG_TIMEOUT).await);
}

#[tokio::test]
async fn a_value_that_would_inject_a_parameter_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let registry = install_agent(directory.path(), CONFORMING_AGENT);
    for value in ["x\naction=on", "x ", "\"x\""] {
        let call = device_call("fence_test", with_params(params(), &[("password", value)]));
        expect_refused(&registry.run(&call, Action::Off, LONG_TIMEOUT).await);
    }
    assert!(!directory.path().join("in").exists(), "the agent never ran");
}

fn is_agent_alive(directory: &Path) -> bool {
    let pid = std::fs::read_to_string(directory.join("pid")).unwrap();
    let status = std::fs::read_to_string(format!("/proc/{}/status", pid.trim()));
    status.is_ok_and(|s| !s.contains("State:\tZ"))
}

#[tokio::test]
async fn an_agent_that_hangs_is_killed_with_its_children() {
    let directory = tempfile::tempdir().unwrap();
    let at = directory.path();
    let registry =
        install_agent(at, &format!("sleep 1000 & echo $! > {}/pid; sleep 1000", at.display()));
    let call = device_call("fence_test", params());
    let reply = registry.run(&call, Action::Off, Duration::from_secs(1)).await;
    assert!(matches!(reply, Reply::TimedOut { .. }), "{reply}");
    // SIGKILL was sent; the kernel needs a moment to carry it out.
    for _ in 0..200 {
        if !is_agent_alive(at) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    panic!("the grandchild lives");
}

#[tokio::test]
async fn a_call_that_is_dropped_kills_its_agent() {
    let directory = tempfile::tempdir().unwrap();
    let at = directory.path().to_owned();
    let registry = install_agent(&at, &format!("echo $$ > {}/pid; sleep 1000", at.display()));
    let running = tokio::spawn(async move {
        registry.run(&device_call("fence_test", params()), Action::Off, LONG_TIMEOUT).await
    });
    while !at.join("pid").exists() {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    running.abort();
    let _ = running.await;
    for _ in 0..200 {
        if !is_agent_alive(&at) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    panic!("the agent lives");
}

#[tokio::test]
async fn background_child_does_not_delay_the_result() {
    let directory = tempfile::tempdir().unwrap();
    let at = directory.path();
    // The child keeps the output pipes open for longer than the deadline.
    let body = format!(
        "sleep 30 & echo $! > {}/pid; [ $action = status ] && exit 2; exit 0",
        at.display()
    );
    let registry = install_agent(at, &body);
    expect_verified_off(&power_off(&registry).await);
    let pid: i32 = std::fs::read_to_string(at.join("pid")).unwrap().trim().parse().unwrap();
    nix::sys::signal::kill(nix::unistd::Pid::from_raw(pid), nix::sys::signal::Signal::SIGKILL)
        .unwrap();
}

#[tokio::test]
async fn large_output_neither_blocks_nor_fills_memory() {
    let directory = tempfile::tempdir().unwrap();
    let body = format!("head -c 5000000 /dev/zero | tr '\\0' x; {CONFORMING_AGENT}");
    let registry = install_agent(directory.path(), &body);
    expect_verified_off(&power_off(&registry).await);
}

#[tokio::test]
async fn list_output_is_parsed_into_hosts_and_plugs() {
    let directory = tempfile::tempdir().unwrap();
    // The last line has the table format of `fence_xvm`.
    let body = "[ $action = list ] && printf '1,n1\n2,\n\n3,n3\nn4    6b0e-11  on\n'";
    let registry = install_agent(directory.path(), body);
    let mut call = device_call("fence_test", params());
    call.target = None;
    let listed = registry.list_targets(&call, LONG_TIMEOUT).await.unwrap();
    let listed: Vec<String> =
        listed.hosts.iter().map(|(node, plug)| format!("{node}:{plug}")).collect();
    assert_eq!(listed, ["2:2", "n1:1", "n3:3", "n4:n4"]);
    let input = std::fs::read_to_string(directory.path().join("in")).unwrap();
    assert!(!input.contains("nodename"), "{input}");
}

#[tokio::test]
async fn host_check_status_fences_only_known_hosts() {
    let asked = with_params(params(), &[("pcmk_host_check", "status")]);
    let of =
        |plug: &str| DeviceCall { plug: plug.into(), ..device_call("fence_test", asked.clone()) };
    let directory = tempfile::tempdir().unwrap();
    let knows_3 = "grep -q '^plug=3$' {in} || exit 1\n[ $action = status ] && exit 2; exit 0";
    let registry = install_agent(
        directory.path(),
        &knows_3.replace("{in}", &format!("{}/in", directory.path().display())),
    );
    expect_verified_off(&registry.run(&of("3"), Action::Off, LONG_TIMEOUT).await);
    let reply = registry.run(&of("4"), Action::Off, LONG_TIMEOUT).await;
    let expected = "unreachable: the device reports no status for 4: ";
    assert!(reply.to_string().starts_with(expected), "{reply}");
    // A device that reports a status for any name would power off its own host for every target.
    let directory = tempfile::tempdir().unwrap();
    let registry = install_agent(directory.path(), CONFORMING_AGENT);
    for action in [Action::Monitor, Action::Off] {
        let reply = registry.run(&of("3"), action, LONG_TIMEOUT).await;
        assert!(expect_refused(&reply).contains("even for a host that does not exist"), "{reply}");
    }
    let all = std::fs::read_to_string(directory.path().join("all")).unwrap();
    assert!(!all.contains("action=off"), "{all}");
}

#[tokio::test]
async fn agent_names_cannot_escape_the_agent_directory() {
    let directory = tempfile::tempdir().unwrap();
    let registry = install_agent(directory.path(), CONFORMING_AGENT);
    write_script(&directory.path().join("other"), "exit 0");
    let all = ["fence_rota_ipmi", "fence_rota_redfish", "fence_test"];
    assert_eq!(registry.list_agents(), all);
    for name in ["../fence_test", "fence_../x", "other", "fence_", "fence_missing", "/bin/true"] {
        let known = registry.agent_metadata(name).await;
        assert!(matches!(known, Err(Error::NoAgent(_))), "{name}: {known:?}");
    }
}

#[tokio::test]
async fn parameters_are_validated_against_metadata() {
    let directory = tempfile::tempdir().unwrap();
    let registry = install_agent(directory.path(), CONFORMING_AGENT);
    let odd = Params::from([
        ("pasword", "x"),
        ("tries", "many"),
        ("colour", "red"),
        ("action", "off"),
        ("port", "3"),
        ("pcmk_host_list", "n3"),
    ]);
    let findings = registry.validate("fence_test", &odd).await.unwrap();
    let lines: Vec<String> =
        findings.iter().map(|f| format!("{} {} {}", f.fatal, f.parameter, f.problem)).collect();
    assert_eq!(
        lines,
        [
            "true pasword is unknown to the agent; did you mean password?",
            "true tries is not a whole number",
            "true colour is unknown to the agent",
            "false action is set by the cluster, not by the configuration",
            "false port is now called plug",
            "true ip is required",
        ]
    );
    assert!(unfences(&registry.agent_metadata("fence_test").await.unwrap()));
    assert_eq!(registry.validate("fence_test", &params()).await.unwrap(), []);
    let built_in = Params::from([("ip", "h"), ("password", "x"), ("cipher", "0")]);
    let findings = registry.validate("fence_rota_ipmi", &built_in).await.unwrap();
    assert_eq!(findings.len(), 1, "{findings:?}");
}

#[tokio::test]
async fn built_in_metadata_round_trips() {
    for device in BuiltIn::ALL {
        let ours = device.agent_metadata();
        let mut parsed = parse(&render_xml(&ours)).unwrap();
        // The parser fills in the default version of the standard.
        parsed.standard.clone_from(&ours.standard);
        assert_eq!(parsed, ours);
    }
}

/// Pacemaker requests metadata only on standard input, so custom agents may support nothing else. Without an action
/// they reboot.
#[tokio::test]
async fn metadata_is_requested_on_standard_input() {
    let directory = tempfile::tempdir().unwrap();
    let body = "case \"$(cat)\" in *action=metadata*) echo '<resource-agent name=\"fence_own\"/>';; \
                *) exit 1;; esac";
    write_script(&directory.path().join("fence_own"), body);
    let metadata = registry_in(directory.path()).agent_metadata("fence_own").await.unwrap();
    assert_eq!(metadata.name, "fence_own");
}

#[tokio::test]
async fn invalid_metadata_is_an_error() {
    for xml in [
        "",
        "<resource-agent",
        "<a></b>",
        "no agent",
        "<resource-agent name='x'><parameter name=\"&bad;\">",
    ] {
        assert!(parse(xml).is_err(), "{xml}");
    }
}

#[tokio::test]
async fn the_real_fence_ipmilan_describes_itself_and_fences() {
    if !Path::new("/usr/sbin/fence_ipmilan").is_file() || !Path::new("/usr/bin/ipmitool").is_file()
    {
        skip::missing("fence_ipmilan or ipmitool is not installed");
        return;
    }
    let registry = Registry::default();
    let metadata = registry.agent_metadata("fence_ipmilan").await.unwrap();
    assert_eq!(metadata.name, "fence_ipmilan");
    let login_timeout = metadata.parameter("login_timeout").unwrap();
    assert_eq!(ParameterType::from_parameter(login_timeout), ParameterType::Second);
    let (_bmc, address) = spawn_bmc(Default::default()).await;
    let params = with_params(
        login_params(address),
        &[("lanplus", "1"), ("cipher", "17"), ("privlvl", "operator")],
    );
    assert_eq!(registry.validate("fence_ipmilan", &params).await.unwrap(), []);
    let call = device_call("fence_ipmilan", params);
    let minute = Duration::from_secs(60);
    assert_eq!(registry.run(&call, Action::Status, minute).await, Reply::On);
    assert_eq!(registry.run(&call, Action::Monitor, minute).await, Reply::Works);
    expect_verified_off(&registry.run(&call, Action::Off, minute).await);
    assert_eq!(registry.run(&call, Action::On, minute).await, Reply::On);
}

/// Runs the built-in client as an external agent.
#[tokio::test]
async fn fence_rota_ipmi_works_as_a_standard_fence_agent() {
    let directory = tempfile::tempdir().unwrap();
    let built = env!("CARGO_BIN_EXE_fence_rota_ipmi");
    std::os::unix::fs::symlink(built, directory.path().join("fence_other")).unwrap();
    let registry = registry_in(directory.path());
    let (_bmc, address) = spawn_bmc(Default::default()).await;
    let call = device_call("fence_other", login_params(address));
    assert_eq!(registry.run(&call, Action::Status, LONG_TIMEOUT).await, Reply::On);
    assert_eq!(registry.run(&call, Action::Monitor, LONG_TIMEOUT).await, Reply::Works);
    expect_verified_off(&registry.run(&call, Action::Off, LONG_TIMEOUT).await);
    assert_eq!(registry.run(&call, Action::On, LONG_TIMEOUT).await, Reply::On);
    // A password in the argument list is refused.
    let output =
        std::process::Command::new(built).args(["-o", "off", "--password=x"]).output().unwrap();
    assert_eq!(output.status.code(), Some(1));
}

/// Runs a built-in device as a program, as other cluster managers do. Returns its exit code and output.
async fn run_standalone(path: &'static str, params: Params, action: &str) -> (Option<i32>, String) {
    use std::io::Write;
    let mut input = "# a comment\nnodename=n3\nport=n3\n".to_owned();
    for (name, value) in with_params(params, &[("action", action)]).iter() {
        input.push_str(&format!("{name}={value}\n"));
    }
    let output = tokio::task::spawn_blocking(move || {
        let piped = std::process::Stdio::piped;
        let mut child = std::process::Command::new(path)
            .stdin(piped())
            .stdout(piped())
            .stderr(piped())
            .spawn()
            .unwrap();
        child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
        child.wait_with_output().unwrap()
    });
    let output = output.await.unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[tokio::test]
async fn fence_rota_ipmi_reboots_for_other_managers() {
    let (bmc, address) = spawn_bmc(Default::default()).await;
    let output =
        run_standalone(env!("CARGO_BIN_EXE_fence_rota_ipmi"), login_params(address), "reboot")
            .await;
    assert_eq!(output.0, Some(0), "{}", output.1);
    assert_eq!(bmc.log().controls, [0, 1]);
}

#[tokio::test]
async fn fence_rota_redfish_does_every_action_for_other_managers() {
    let idrac = redfish::serve(Default::default()).await;
    let run = |action| {
        run_standalone(env!("CARGO_BIN_EXE_fence_rota_redfish"), idrac.params.clone(), action)
    };
    for (action, code, expected) in [
        ("status", 0, "Success: on"),
        ("off", 0, "Success: power-off verified: "),
        ("status", 2, "Status: OFF"),
        ("monitor", 0, "Success: works"),
        ("on", 0, "Success: on"),
        ("reboot", 0, "Success: power-off verified: "),
        ("list", 0, "N/A"),
        ("validate-all", 0, ""),
        ("metadata", 0, "<?xml"),
        ("dance", 1, "fence_rota_redfish: the fence agent has no action dance"),
    ] {
        let output = run(action).await;
        assert_eq!(output.0, Some(code), "{action}: {}", output.1);
        assert!(output.1.starts_with(expected), "{action}: {}", output.1);
    }
    assert_eq!(idrac.bmc.log().resets, ["ForceOff", "On", "ForceOff", "On"]);
}
