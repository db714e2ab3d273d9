//! Tests systemd resources against a real systemd. Each test boots its own, in namespaces.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use rota_runner::Action::{Monitor, Reload, Start, Stop};
use rota_runner::OcfCode::{NotRunning, Ok as Success, UnknownError as Failed};
use rota_runner::{Action, Config, OcfCode, Outcome, Request, Runner};
use rota_test_programs::skip;

use crate::common::{eventually, request};

const ONESHOT: &str = "Type=oneshot\nRemainAfterExit=yes";

/// A command that blocks until `/run/go` exists.
const WAIT_FOR_GO: &str = "sh -c 'until [ -e /run/go ]; do sleep 0.1; done'";

/// Re-executes the calling test under a new systemd, and runs `test` there.
fn with_systemd(test: impl Future<Output = ()>) {
    const INSIDE: &str = "ROTA_TEST_INSIDE_SYSTEMD";
    if std::env::var_os(INSIDE).is_some() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        return runtime.block_on(test);
    }
    if !nix::unistd::geteuid().is_root() || !Path::new("/lib/systemd/systemd").exists() {
        return skip::missing("needs root and systemd");
    }
    let name = std::thread::current().name().unwrap().to_owned();
    let output = Command::new("unshare")
        .args(["--mount", "--pid", "--cgroup", "--fork", "--kill-child", "--mount-proc"])
        .args(["bash", "-c", include_str!("with-systemd.sh"), "with-systemd"])
        .arg(std::env::current_exe().unwrap())
        .args(["--exact", &name])
        .env(INSIDE, "1")
        .env("GROUP", format!("rota-test-{}-{name}", std::process::id()))
        .output()
        .unwrap();
    let [stdout, stderr] =
        [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text));
    assert!(stdout.contains(" 1 passed"), "{stdout}{stderr}");
}

fn sh(command: &str) -> String {
    let output = Command::new("sh").args(["-c", command]).output().unwrap();
    assert!(output.status.success(), "{command}: {output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

fn install(name: &str, settings: &str) {
    let path = format!("/etc/systemd/system/{name}.service");
    std::fs::write(path, format!("[Service]\n{settings}\n")).unwrap();
    sh("systemctl daemon-reload");
}

/// Runs an action with a new runner, as after a daemon restart, and checks its result.
async fn expect(unit: &str, action: Action, code: OcfCode) -> Outcome {
    let timeout = Duration::from_secs(if (action, code) == (Stop, Failed) { 6 } else { 30 });
    let request = Request { timeout, ..request(&format!("systemd:{unit}"), unit, action) };
    let outcome = Runner::open(Config::default()).unwrap().0.run(request).await;
    assert_eq!(outcome.code, code, "{action} of {unit}: {outcome:?}");
    outcome
}

/// Runs `command` once `web` has a job, and unblocks [`WAIT_FOR_GO`] a second later.
async fn interrupt_job(command: &'static str) {
    let task = tokio::task::spawn_blocking(move || {
        eventually("a job", || !sh("systemctl show -P Job web").is_empty());
        sh(&format!("{command} && sleep 1 && touch /run/go"));
    });
    task.await.unwrap();
}

fn install_with_blocked_start() {
    install("dep", &format!("{ONESHOT}\nExecStart={WAIT_FOR_GO}"));
    install("web", "ExecStart=sleep 1d\n[Unit]\nWants=dep.service\nAfter=dep.service");
}

async fn start_with_blocked_stop() {
    install("web", &format!("{ONESHOT}\nExecStart=true"));
    let order = "[Unit]\nRequires=web.service\nAfter=web.service";
    install("client", &format!("{ONESHOT}\nExecStop={WAIT_FOR_GO}\n{order}"));
    expect("client", Start, Success).await;
}

#[test]
fn stop_fails_if_the_stop_command_of_a_wrapper_fails() {
    with_systemd(async {
        for (unit, stop) in [("fails", "false"), ("hangs", "-sleep 1d\nTimeoutStopSec=1")] {
            install(unit, &format!("{ONESHOT}\nExecStart=true\nExecStop={stop}"));
            expect(unit, Start, Success).await;
            for _ in 0..2 {
                let reason = expect(unit, Stop, Failed).await.exit_reason;
                assert!(reason.contains("ExecStop"), "{reason}");
                sh("systemctl daemon-reload");
            }
            // A cleanup by the operator clears the failure.
            expect(unit, Monitor, NotRunning).await;
            sh("systemctl reset-failed");
            expect(unit, Stop, Success).await;
        }
    });
}

#[test]
fn unit_is_not_stopped_while_its_main_process_survives() {
    with_systemd(async {
        for mode in ["process", "none"] {
            let start = "ExecStart=sh -c 'trap \"\" TERM; sleep 1d & exec sleep 1d'";
            install(mode, &format!("{start}\nKillMode={mode}\nSendSIGKILL=no\nTimeoutStopSec=1"));
            expect(mode, Start, Success).await;
            let pid = sh(&format!("sleep 0.3; systemctl show -P MainPID {mode}"));
            for action in [Stop, Monitor] {
                let reason = expect(mode, action, Failed).await.exit_reason;
                assert!(reason.contains(&format!("PID {pid}")), "{reason}");
                sh("systemctl daemon-reload");
            }
            // A stop waits for the main process, but not for the child that `KillMode` spares.
            sh(&format!("(sleep 1; kill -9 {pid}) >/dev/null 2>&1 &"));
            expect(mode, Stop, Success).await;
            expect(mode, Monitor, NotRunning).await;
        }
    });
}

/// systemd records only the first failure, so the result is `exit-code` and not `timeout`.
#[test]
fn stop_fails_if_a_worker_survives_a_failed_stop_command() {
    with_systemd(async {
        for (unit, kill) in [("worker", "SendSIGKILL=no"), ("script", "KillMode=process")] {
            let start =
                "Type=forking\nGuessMainPID=no\nExecStart=sh -c 'trap \"\" TERM; sleep 1d &'";
            install(unit, &format!("{start}\nExecStop=false\nTimeoutStopSec=500ms\n{kill}"));
            sh(&format!("systemctl start {unit}"));
            expect(unit, Stop, Failed).await;
        }
    });
}

#[test]
fn unclean_stop_succeeds_if_nothing_is_left_running() {
    with_systemd(async {
        let exits_3 = "ExecStart=sh -c 'trap \"exit 3\" TERM; sleep 1d & wait'";
        for (unit, settings) in [
            ("nonzero", exits_3),
            ("spared", &format!("{exits_3}\nKillMode=process\nExecStop=false")),
            ("remains", &format!("{exits_3}\nRemainAfterExit=yes\nExecStop=false")),
            ("killed", "ExecStart=sh -c 'trap \"\" TERM; exec sleep 1d'\nTimeoutStopSec=1"),
            ("command", "ExecStart=sleep 1d\nExecStop=false"),
            ("forked", &format!("{ONESHOT}\nExecStart=sh -c 'sleep 1d &'\nExecStop=false")),
            ("ignored", &format!("{ONESHOT}\nExecStart=true\nExecStop=-false")),
            ("post", &format!("{ONESHOT}\nExecStart=true\nExecStop=true\nExecStopPost=false")),
            ("unstarted", &format!("{ONESHOT}\nExecStartPre=false\nExecStop=false")),
        ] {
            install(unit, settings);
            sh(&format!("systemctl start {unit}; sleep 0.3"));
            for (action, code) in [(Stop, Success), (Stop, Success), (Monitor, NotRunning)] {
                expect(unit, action, code).await;
            }
        }
    });
}

#[test]
fn stop_waits_for_a_part_with_an_escaped_name() {
    with_systemd(async {
        let part_of = "[Unit]\nPartOf=web.service\nBefore=web.service";
        install("part@", &format!("ExecStart=sleep 1d\nExecStop=sleep 2\n{part_of}"));
        install("web", &format!("{ONESHOT}\nExecStart=true\n[Unit]\nWants=part@a\\x2db.service"));
        expect("web", Start, Success).await;
        expect("web", Stop, Success).await;
        assert_eq!(sh("systemctl show -P ActiveState 'part@a\\x2db'"), "inactive");
    });
}

#[test]
fn early_exit_is_a_failed_start() {
    with_systemd(async {
        let crash = "ExecStart=sh -c 'sleep 0.7; exit 1'";
        install("part", &format!("{crash}\n[Unit]\nPartOf=wrapper.service"));
        // Overrides Rota's drop-in, like a restart that precedes the reload.
        sh("cd /etc/systemd/system; mkdir restarts.service.d
            printf '[Service]\\nRestart=always' >restarts.service.d/zzz.conf");
        for (unit, settings) in [
            ("crashes", crash),
            ("exits", "ExecStart=sleep 0.7"),
            ("restarts", crash),
            ("remains", &format!("{crash}\nRemainAfterExit=yes\nExecStop=false")),
            ("wrapper", &format!("{ONESHOT}\nExecStart=true\n[Unit]\nWants=part.service")),
        ] {
            install(unit, settings);
            assert_ne!(expect(unit, Start, Failed).await.exit_reason, "", "{unit}");
            expect(unit, Stop, Success).await;
        }
    });
}

#[test]
fn start_succeeds_within_a_short_timeout() {
    with_systemd(async {
        install("web", "ExecStart=sleep 1d");
        let start =
            Request { timeout: Duration::from_secs(2), ..request("systemd:web", "w", Start) };
        assert_eq!(Runner::open(Config::default()).unwrap().0.run(start).await.code, Success);
    });
}

#[test]
fn probe_waits_for_a_queued_start() {
    with_systemd(async {
        install_with_blocked_start();
        sh("systemctl start --no-block web");
        tokio::join!(expect("web", Monitor, Success), interrupt_job("true"));
    });
}

#[test]
fn stop_cancels_a_queued_start() {
    with_systemd(async {
        install_with_blocked_start();
        sh("systemctl start --no-block web");
        expect("web", Stop, Success).await;
        expect("web", Monitor, NotRunning).await;
    });
}

#[test]
fn queued_start_survives_a_reexec() {
    with_systemd(async {
        install_with_blocked_start();
        tokio::join!(expect("web", Start, Success), interrupt_job("systemctl daemon-reexec"));
    });
}

#[test]
fn queued_stop_survives_a_reexec() {
    with_systemd(async {
        start_with_blocked_stop().await;
        tokio::join!(expect("web", Stop, Success), interrupt_job("systemctl daemon-reexec"));
    });
}

#[test]
fn cancelled_stop_job_is_submitted_again() {
    with_systemd(async {
        start_with_blocked_stop().await;
        let cancel = interrupt_job("systemctl cancel $(systemctl show -P Job web)");
        tokio::join!(expect("web", Stop, Success), cancel);
    });
}

/// Every unit has a queued stop job while the host shuts down.
#[test]
fn monitor_does_not_wait_for_a_queued_stop() {
    with_systemd(async {
        start_with_blocked_stop().await;
        sh("systemctl stop --no-block web");
        expect("web", Monitor, Success).await;
    });
}

#[test]
fn failed_reload_job_fails_the_reload() {
    with_systemd(async {
        install("web", &format!("{ONESHOT}\nExecStart=true\nExecReload=test -e /run/go"));
        expect("web", Start, Success).await;
        expect("web", Reload, Failed).await;
        sh("touch /run/go");
        expect("web", Reload, Success).await;
    });
}

#[test]
fn drop_in_overrides_systemctl_edit_and_replaces_its_old_name() {
    with_systemd(async {
        sh("mkdir /etc/systemd/system/web.service.d /run/systemd/system/web.service.d
            printf '[Service]\\nRestart=always' >/etc/systemd/system/web.service.d/override.conf
            touch /run/systemd/system/web.service.d/50-rota.conf");
        install("web", "ExecStart=sleep 1d\nRestartForceExitStatus=3");
        expect("web", Start, Success).await;
        sh("systemctl daemon-reload");
        assert_eq!(sh("systemctl show -P Restart,RestartForceExitStatus web"), "no");
        expect("web", Stop, Success).await;
        assert!(!Path::new("/run/systemd/system/web.service.d").exists());
    });
}

#[test]
fn status_of_an_inactive_unit_is_not_running() {
    with_systemd(async {
        install("web", "ExecStart=sleep 1d");
        assert_eq!(expect("web", Action::Status, NotRunning).await.exit_reason, "");
    });
}
