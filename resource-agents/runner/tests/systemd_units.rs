//! Tests systemd resources with a mock `systemctl`.

use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::time::Duration;

use rota_runner::{Action, Config, OcfCode, Request, Runner, Status};
use rota_test_programs::LogBuffer;

use crate::common::{RunnerFixture, request};

impl RunnerFixture {
    /// A runner whose mock `systemctl` has these shell `case` branches.
    fn mock_systemd_runner(&self, shell_cases: &str) -> Runner {
        let systemctl = self.path("systemctl");
        self.write_script(&systemctl, &format!("case \"$*\" in {shell_cases} esac"));
        let (cgroups, units) = (self.path("cgroups"), self.path("units"));
        Runner::open(Config { systemctl, cgroups, units, ..self.config() }).expect("runner").0
    }
}

/// The stop job can fail because the unit was purged or systemd was upgraded.
#[tokio::test]
async fn unit_state_decides_a_stop_whose_job_failed() {
    let fixture = RunnerFixture::new();
    for (state, code) in [
        ("LoadState=not-found; ActiveState=inactive", OcfCode::Ok),
        ("LoadState=loaded; ActiveState=inactive", OcfCode::Ok),
        ("LoadState=loaded; ActiveState=active", OcfCode::UnknownError),
    ] {
        let show = state.replace("; ", "\\n");
        let script = format!(
            "stop*) echo 'Warning: D-Bus connection terminated.' >&2; exit 5;; \
             show*) printf '{show}\\n';;"
        );
        let outcome = fixture
            .mock_systemd_runner(&script)
            .run(request("systemd:web", "w", Action::Stop))
            .await;
        assert_eq!(outcome.code, code, "{state}");
        if code != OcfCode::Ok {
            assert_eq!(outcome.exit_reason, "Warning: D-Bus connection terminated.");
        }
    }
}

const STOP_TIMED_OUT: &str = "
    *ControlGroup*) echo ControlGroup=/system.slice/web.service; echo KillMode=control-group;;
    show*) echo LoadState=loaded; echo ActiveState=failed; echo Result=timeout;;";

/// systemd has sent SIGKILL twice and marked the unit as failed. A process blocked on a dead disk would resume writing
/// after another node has taken over.
#[tokio::test]
async fn stop_fails_while_a_process_of_the_unit_survives() {
    let fixture = RunnerFixture::new();
    let group = fixture.path("cgroups/system.slice/web.service/worker");
    std::fs::create_dir_all(&group).unwrap();
    let mut hanging = Command::new("sleep").arg("300").process_group(0).spawn().unwrap();
    std::fs::write(group.join("cgroup.procs"), format!("{}\n", hanging.id())).unwrap();
    let runner = fixture.mock_systemd_runner(STOP_TIMED_OUT);
    let stopped = runner.run(request("systemd:web", "w", Action::Stop)).await;
    // A later probe must not report "not running" either.
    let probed = runner.run(request("systemd:web", "w", Action::Monitor)).await;
    hanging.kill().unwrap();
    hanging.wait().unwrap();
    assert_eq!(stopped.code, OcfCode::UnknownError);
    assert!(stopped.exit_reason.contains(&hanging.id().to_string()), "{}", stopped.exit_reason);
    assert_eq!(probed.code, OcfCode::UnknownError);
    std::fs::write(group.join("cgroup.procs"), "").unwrap();
    for (action, code) in [(Action::Stop, OcfCode::Ok), (Action::Monitor, OcfCode::NotRunning)] {
        assert_eq!(runner.run(request("systemd:web", "w", action)).await.code, code);
    }
}

/// Debian's `postgresql.service` is "active (exited)" whether its servers live or not.
#[tokio::test]
async fn wrapper_unit_fails_only_if_no_part_is_running() {
    let fixture = RunnerFixture::new();
    for (servers, code) in [
        (["failed", "inactive"], OcfCode::UnknownError),
        (["failed", "active"], OcfCode::Ok),
        (["inactive", "inactive"], OcfCode::Ok),
    ] {
        let [main, other] = servers.map(|state| format!("echo ActiveState={state}"));
        let shell_cases = format!(
            "*main.service*) echo Id=pg@main.service; {main}; echo; echo Id=pg@other.service; {other};;
             show*) echo LoadState=loaded; echo ActiveState=active; echo SubState=exited
                 echo ConsistsOf=pg@main.service pg@other.service;;"
        );
        let runner = fixture.mock_systemd_runner(&shell_cases);
        for action in [Action::Start, Action::Monitor] {
            let outcome = runner.run(request("systemd:pg", "db", action)).await;
            assert_eq!(outcome.code, code, "{servers:?}");
            let names = outcome.exit_reason.contains("pg@main.service has failed");
            assert_eq!(names, code != OcfCode::Ok, "{}", outcome.exit_reason);
        }
    }
}

/// Without the drop-in, systemd would restart the unit itself and stop it too early at shutdown.
#[tokio::test]
async fn recurring_monitor_installs_the_drop_in() {
    let fixture = RunnerFixture::new();
    let drop_in = fixture.path("units/web.service.d/zz-rota.conf");
    std::fs::create_dir_all(fixture.path("units")).unwrap();
    let runner =
        fixture.mock_systemd_runner("show*) echo LoadState=loaded; echo ActiveState=active;;");
    let probe = request("systemd:web", "w", Action::Monitor);
    let recurring_monitor = || Request {
        interval: Some(Duration::from_secs(10)),
        ..request("systemd:web", "w", Action::Monitor)
    };
    let mut unmanaged = recurring_monitor();
    unmanaged.meta.insert("is_managed".into(), "false".into());
    for (req, has_drop_in) in [(probe, false), (unmanaged, false), (recurring_monitor(), true)] {
        assert_eq!(runner.run(req).await.code, OcfCode::Ok);
        assert_eq!(drop_in.exists(), has_drop_in);
    }
}

/// A mock with the wrapper `pg.service` and one server, which takes three queries to stop.
const WRAPPER_UNIT: &str = r#"
    stop*) echo "$*" > asked;;
    show*) for unit in $*; do case $unit in
        pg.service)
            [ -e asked ] || [ -e umbrella-down ] && state=inactive || state=active
            echo LoadState=loaded; echo ActiveState=$state; echo RemainAfterExit=yes
            echo ConsistsOf=pg@main.service; echo;;
        pg@main.service)
            state=active
            [ -e asked ] && echo >> looks && state=deactivating
            [ -e looks ] && [ $(wc -l < looks) -gt 2 ] && state=inactive
            echo LoadState=loaded; echo ActiveState=$state; echo;;
        esac; done;;"#;

/// Debian's `postgresql.service` stops at once, while its servers are still writing their checkpoints. Another node
/// must not start the service before they finish.
#[tokio::test]
async fn wrapper_unit_stop_waits_for_its_parts() {
    let fixture = RunnerFixture::new();
    let runner = fixture.mock_systemd_runner(WRAPPER_UNIT);
    let stopped = runner.run(request("systemd:pg", "db", Action::Stop)).await;
    assert_eq!(stopped.code, OcfCode::Ok);
    assert_eq!(fixture.read("looks").lines().count(), 3, "it waited for the server");
    // The parts are named explicitly, because the job is not propagated during a host shutdown.
    assert_eq!(fixture.read("asked").trim(), "stop pg.service pg@main.service");
}

/// The server was started directly.
#[tokio::test]
async fn wrapper_unit_is_running_while_a_part_is() {
    let fixture = RunnerFixture::new();
    std::fs::write(fixture.path("umbrella-down"), "").unwrap();
    let runner = fixture.mock_systemd_runner(WRAPPER_UNIT);
    let probed = runner.run(request("systemd:pg", "db", Action::Monitor)).await;
    assert_eq!(probed.code, OcfCode::Ok);
}

/// A template has no state. A failed probe would lead to a failed stop and fencing.
#[tokio::test]
async fn a_template_without_an_instance_is_not_installed() {
    let fixture = RunnerFixture::new();
    std::fs::create_dir_all(fixture.path("units")).unwrap();
    let runner = fixture
        .mock_systemd_runner("*) echo 'neither a valid invocation ID nor unit name' >&2; exit 1;;");
    for (action, code) in [
        (Action::Monitor, OcfCode::NotInstalled),
        (Action::Start, OcfCode::NotInstalled),
        (Action::Stop, OcfCode::Ok),
    ] {
        let timeout = Duration::from_secs(1);
        let req = Request { timeout, ..request("systemd:db@", "db", action) };
        let outcome = runner.run(req).await;
        assert_eq!((outcome.code, outcome.status), (code, Status::Done), "{action}");
        assert!(outcome.exit_reason.contains("db@NAME"), "{}", outcome.exit_reason);
    }
}

const JOB_ERROR: &str = "Job for web.service failed because a timeout was exceeded.";

/// systemd would keep retrying after `RestartSec`, but another node may succeed.
#[tokio::test]
async fn a_start_has_failed_when_systemd_is_about_to_try_again() {
    let fixture = RunnerFixture::new();
    let shell_cases = |sub: &str| {
        format!(
            "start*) echo '{JOB_ERROR}' >&2; echo 'See \"systemctl status web.service\".' >&2; exit 1;;
             show*) echo LoadState=loaded; echo ActiveState=activating; echo SubState={sub};;"
        )
    };
    let timeout = Duration::from_secs(1);
    for (sub, status) in [("auto-restart", Status::Done), ("start", Status::TimedOut)] {
        let req = Request { timeout, ..request("systemd:web", "w", Action::Start) };
        let outcome = fixture.mock_systemd_runner(&shell_cases(sub)).run(req).await;
        assert_eq!((outcome.code, outcome.status), (OcfCode::UnknownError, status), "{sub}");
        assert!(outcome.exit_reason.contains(JOB_ERROR), "{}", outcome.exit_reason);
    }
}

#[tokio::test]
async fn exit_reason_comes_from_the_unit_result() {
    let fixture = RunnerFixture::new();
    let recurring = Some(Duration::from_secs(10));
    for (action, interval, result, reason) in [
        (Action::Monitor, recurring, "oom-kill", "web.service has failed: oom-kill"),
        (
            Action::Monitor,
            recurring,
            "signal; ExecMainStatus=11",
            "web.service has failed: signal 11",
        ),
        (
            Action::Monitor,
            recurring,
            "success",
            "web.service has exited or was stopped outside the cluster",
        ),
        (Action::Start, None, "exit-code; ExecMainStatus=3", "web.service has failed: exit-code 3"),
        // A probe does not expect the unit to be running.
        (Action::Monitor, None, "exit-code; ExecMainStatus=3", ""),
    ] {
        let result = result.replace("; ", "\\n");
        let shell_cases = format!(
            "start*) echo 'See the log' >&2; exit 1;;
             show*) printf 'LoadState=loaded\\nActiveState=failed\\nResult={result}\\n';;"
        );
        let req = Request { interval, ..request("systemd:web", "w", action) };
        let outcome = fixture.mock_systemd_runner(&shell_cases).run(req).await;
        assert_eq!(outcome.exit_reason, reason);
    }
}

/// Each boot would start a second instance in addition to the cluster's, unless the unit has a guard.
#[tokio::test]
async fn unit_enabled_at_boot_is_warned_about_once() {
    let log = LogBuffer::default();
    let writer = log.clone();
    let listener = tracing_subscriber::fmt().with_writer(move || writer.clone()).finish();
    let _listening = tracing::subscriber::set_default(listener);
    let fixture = RunnerFixture::new();
    let runner = fixture.mock_systemd_runner(
        "show*static*) echo UnitFileState=static;;
         show*) echo LoadState=loaded; echo ActiveState=inactive; echo UnitFileState=enabled;;",
    );
    let mut clone = request("service:everywhere", "e", Action::Monitor);
    clone.meta.insert("clone_max".into(), "3".into());
    for req in [
        clone,
        request("service:static", "s", Action::Monitor),
        request("systemd:guarded", "g", Action::Monitor),
        request("service:web", "w", Action::Monitor),
        request("service:web", "w", Action::Monitor),
    ] {
        assert_eq!(runner.run(req).await.code, OcfCode::NotRunning);
    }
    let logged = log.text();
    assert_eq!(logged.matches("systemctl disable web.service").count(), 1, "{logged}");
    assert_eq!(logged.matches("systemctl disable").count(), 1, "{logged}");
}

/// Each reload runs all generators while systemd should be starting services.
#[tokio::test]
async fn daemon_reloads_are_coalesced() {
    let fixture = RunnerFixture::new();
    std::fs::create_dir_all(fixture.path("units")).unwrap();
    let runner = fixture.mock_systemd_runner(
        "daemon-reload) echo >> reloads; sleep 1; echo >> done;;
         show*) echo LoadState=loaded; echo ActiveState=active;;",
    );
    let starts = (0..12).map(|n| {
        let (runner, unit) = (runner.clone(), format!("systemd:web{n}"));
        tokio::spawn(async move { runner.run(request(&unit, &unit, Action::Start)).await.code })
    });
    for start in starts.collect::<Vec<_>>() {
        assert_eq!(start.await.unwrap(), OcfCode::Ok);
    }
    let count = |name| fixture.read(name).lines().count();
    while count("done") == 0 || count("done") < count("reloads") {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    tokio::time::sleep(Duration::from_millis(500)).await;
    assert!((1..=3).contains(&count("reloads")), "{} for 12 units", count("reloads"));
}

/// Otherwise systemd would restart the unit outside the cluster's control, and Debian's scripts report success for a
/// masked unit.
#[tokio::test]
async fn unit_takes_precedence_over_the_init_script() {
    let fixture = RunnerFixture::new();
    for dir in ["units", "init.d"] {
        std::fs::create_dir_all(fixture.path(dir)).unwrap();
    }
    fixture.write_script(&fixture.path("init.d/web"), "echo script > asked");
    for (agent, state, expected) in [
        ("service:web", "LoadState=loaded", "unit"),
        ("service:web", "LoadState=masked", "unit"),
        ("lsb:web", "LoadState=masked", "unit"),
        ("lsb:web", "LoadState=loaded", "script"),
        ("service:web", "LoadState=not-found", "script"),
        // A generated unit does not track whether the service is running.
        ("service:web", "LoadState=loaded; echo SourcePath=$PWD/init.d/web", "script"),
    ] {
        let shell_cases =
            format!("start*) echo unit > asked;; show*) echo {state}; echo ActiveState=active;;");
        let outcome =
            fixture.mock_systemd_runner(&shell_cases).run(request(agent, "w", Action::Start)).await;
        assert_eq!(outcome.code, OcfCode::Ok, "{agent} {state}: {outcome:?}");
        assert_eq!(fixture.read("asked").trim(), expected, "{agent} {state}");
    }
}
