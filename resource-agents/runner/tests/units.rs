//! Units of systemd, by a `systemctl` that says what a test wants.

use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::time::Duration;

use rota_runner::{Action, Config, OcfCode, Request, Runner, Status};
use rota_test_programs::Log;

use crate::common::{World, request};

impl World {
    /// A runner whose systemd answers with this part of a shell's `case`.
    fn systemd(&self, answers: &str) -> Runner {
        let systemctl = self.path("systemctl");
        self.script(&systemctl, &format!("case \"$*\" in {answers} esac"));
        let (cgroups, units) = (self.path("cgroups"), self.path("units"));
        Runner::open(Config { systemctl, cgroups, units, ..self.config() }).expect("runner").0
    }
}

/// A unit that was purged, or that systemd was upgraded under: what counts is what is left of it.
#[tokio::test]
async fn a_unit_that_is_gone_has_stopped_whatever_its_job_came_to() {
    let world = World::new();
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
        let outcome = world.systemd(&script).run(request("systemd:web", "w", Action::Stop)).await;
        assert_eq!(outcome.code, code, "{state}");
        if code != OcfCode::Ok {
            assert_eq!(outcome.exit_reason, "Warning: D-Bus connection terminated.");
        }
    }
}

const GIVEN_UP: &str = "
    *ControlGroup*) echo ControlGroup=/system.slice/web.service; echo KillMode=control-group;;
    show*) echo LoadState=loaded; echo ActiveState=failed; echo Result=timeout;;";

/// systemd has sent SIGKILL twice and calls the unit failed. What hangs on a dead disk would write again
/// when the disk is back, and by then another host uses it.
#[tokio::test]
async fn a_unit_has_not_stopped_while_a_process_of_it_lives() {
    let world = World::new();
    let group = world.path("cgroups/system.slice/web.service/worker");
    std::fs::create_dir_all(&group).unwrap();
    let mut hanging = Command::new("sleep").arg("300").process_group(0).spawn().unwrap();
    std::fs::write(group.join("cgroup.procs"), format!("{}\n", hanging.id())).unwrap();
    let runner = world.systemd(GIVEN_UP);
    let stopped = runner.run(request("systemd:web", "w", Action::Stop)).await;
    // Nor is it "not running" for whoever looks afterwards.
    let looked = runner.run(request("systemd:web", "w", Action::Monitor)).await;
    hanging.kill().unwrap();
    hanging.wait().unwrap();
    assert_eq!(stopped.code, OcfCode::UnknownError);
    assert!(stopped.exit_reason.contains(&hanging.id().to_string()), "{}", stopped.exit_reason);
    assert_eq!(looked.code, OcfCode::UnknownError);
    std::fs::write(group.join("cgroup.procs"), "").unwrap();
    for (action, code) in [(Action::Stop, OcfCode::Ok), (Action::Monitor, OcfCode::NotRunning)] {
        assert_eq!(runner.run(request("systemd:web", "w", action)).await.code, code);
    }
}

/// Debian's `postgresql.service` is "active (exited)" whether its servers live or not.
#[tokio::test]
async fn a_unit_that_stands_for_others_works_as_long_as_one_of_them_does() {
    let world = World::new();
    for (servers, code) in [
        (["failed", "inactive"], OcfCode::UnknownError),
        (["failed", "active"], OcfCode::Ok),
        (["inactive", "inactive"], OcfCode::Ok),
    ] {
        let [main, other] = servers.map(|state| format!("echo ActiveState={state}"));
        let answers = format!(
            "*main.service*) echo Id=pg@main.service; {main}; echo; echo Id=pg@other.service; {other};;
             show*) echo LoadState=loaded; echo ActiveState=active; echo SubState=exited
                 echo ConsistsOf=pg@main.service pg@other.service;;"
        );
        let runner = world.systemd(&answers);
        for action in [Action::Start, Action::Monitor] {
            let outcome = runner.run(request("systemd:pg", "db", action)).await;
            assert_eq!(outcome.code, code, "{servers:?}");
            let names = outcome.exit_reason.contains("pg@main.service has failed");
            assert_eq!(names, code != OcfCode::Ok, "{}", outcome.exit_reason);
        }
    }
}

/// systemd would restart it beside the cluster, and stop it before its turn when the host goes down.
#[tokio::test]
async fn a_unit_that_ran_already_belongs_to_the_cluster_once_it_is_watched() {
    let world = World::new();
    let drop_in = world.path("units/web.service.d/50-rota.conf");
    std::fs::create_dir_all(world.path("units")).unwrap();
    let runner = world.systemd("show*) echo LoadState=loaded; echo ActiveState=active;;");
    let probe = request("systemd:web", "w", Action::Monitor);
    let watch = || Request {
        interval: Some(Duration::from_secs(10)),
        ..request("systemd:web", "w", Action::Monitor)
    };
    let mut unmanaged = watch();
    unmanaged.meta.insert("is_managed".into(), "false".into());
    for (asked, is_ours) in [(probe, false), (unmanaged, false), (watch(), true)] {
        assert_eq!(runner.run(asked).await.code, OcfCode::Ok);
        assert_eq!(drop_in.exists(), is_ours);
    }
}

/// A systemd of `pg.service`, which stands for one server. That needs three looks to stop.
const STANDS_FOR_A_SERVER: &str = r#"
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

/// Debian's `postgresql.service` goes first and at once; its servers write their checkpoint after that,
/// and another host would start its own beside them.
#[tokio::test]
async fn a_unit_that_stands_for_others_has_stopped_when_they_have() {
    let world = World::new();
    let runner = world.systemd(STANDS_FOR_A_SERVER);
    let stopped = runner.run(request("systemd:pg", "db", Action::Stop)).await;
    assert_eq!(stopped.code, OcfCode::Ok);
    assert_eq!(world.read("looks").lines().count(), 3, "it waited for the server");
    // By name: the job of a host that goes down is not passed on.
    assert_eq!(world.read("asked").trim(), "stop pg.service pg@main.service");
}

/// Somebody has started the server by its own name.
#[tokio::test]
async fn a_unit_that_stands_for_others_runs_while_one_of_them_does() {
    let world = World::new();
    std::fs::write(world.path("umbrella-down"), "").unwrap();
    let runner = world.systemd(STANDS_FOR_A_SERVER);
    let looked = runner.run(request("systemd:pg", "db", Action::Monitor)).await;
    assert_eq!(looked.code, OcfCode::Ok);
}

/// systemd knows no state of it. A probe that "fails" is followed by a stop, and that by a fencing.
#[tokio::test]
async fn a_template_without_an_instance_is_not_installed() {
    let world = World::new();
    std::fs::create_dir_all(world.path("units")).unwrap();
    let runner =
        world.systemd("*) echo 'neither a valid invocation ID nor unit name' >&2; exit 1;;");
    for (action, code) in [
        (Action::Monitor, OcfCode::NotInstalled),
        (Action::Start, OcfCode::NotInstalled),
        (Action::Stop, OcfCode::Ok),
    ] {
        let timeout = Duration::from_secs(1);
        let asked = Request { timeout, ..request("systemd:db@", "db", action) };
        let outcome = runner.run(asked).await;
        assert_eq!((outcome.code, outcome.status), (code, Status::Done), "{action}");
        assert!(outcome.exit_reason.contains("db@NAME"), "{}", outcome.exit_reason);
    }
}

const SAID: &str = "Job for web.service failed because a timeout was exceeded.";

/// systemd would try again after `RestartSec`, as often as it likes; another host may do better.
#[tokio::test]
async fn a_start_has_failed_when_systemd_is_about_to_try_again() {
    let world = World::new();
    let answers = |sub: &str| {
        format!(
            "start*) echo '{SAID}' >&2; echo 'See \"systemctl status web.service\".' >&2; exit 1;;
             show*) echo LoadState=loaded; echo ActiveState=activating; echo SubState={sub};;"
        )
    };
    let timeout = Duration::from_secs(1);
    for (sub, status) in [("auto-restart", Status::Done), ("start", Status::TimedOut)] {
        let asked = Request { timeout, ..request("systemd:web", "w", Action::Start) };
        let outcome = world.systemd(&answers(sub)).run(asked).await;
        assert_eq!((outcome.code, outcome.status), (OcfCode::UnknownError, status), "{sub}");
        assert!(outcome.exit_reason.contains(SAID), "{}", outcome.exit_reason);
    }
}

#[tokio::test]
async fn systemd_is_asked_why_a_unit_does_not_run() {
    let world = World::new();
    let often = Some(Duration::from_secs(10));
    for (action, interval, result, reason) in [
        (Action::Monitor, often, "oom-kill", "web.service has failed: oom-kill"),
        (Action::Monitor, often, "signal; ExecMainStatus=11", "web.service has failed: signal 11"),
        (
            Action::Monitor,
            often,
            "success",
            "web.service has exited or was stopped outside the cluster",
        ),
        (Action::Start, None, "exit-code; ExecMainStatus=3", "web.service has failed: exit-code 3"),
        // Nobody expects it to run.
        (Action::Monitor, None, "exit-code; ExecMainStatus=3", ""),
    ] {
        let result = result.replace("; ", "\\n");
        let answers = format!(
            "start*) echo 'See the log' >&2; exit 1;;
             show*) printf 'LoadState=loaded\\nActiveState=failed\\nResult={result}\\n';;"
        );
        let asked = Request { interval, ..request("systemd:web", "w", action) };
        let outcome = world.systemd(&answers).run(asked).await;
        assert_eq!(outcome.exit_reason, reason);
    }
}

/// Each boot of the host would bring up a second one beside that of the cluster.
#[tokio::test]
async fn a_unit_that_systemd_starts_at_boot_is_complained_of_once() {
    let log = Log::default();
    let writer = log.clone();
    let listener = tracing_subscriber::fmt().with_writer(move || writer.clone()).finish();
    let _listening = tracing::subscriber::set_default(listener);
    let world = World::new();
    let runner = world.systemd(
        "show*static*) echo UnitFileState=static;;
         show*) echo LoadState=loaded; echo ActiveState=inactive; echo UnitFileState=enabled;;",
    );
    let mut clone = request("systemd:everywhere", "e", Action::Monitor);
    clone.meta.insert("clone_max".into(), "3".into());
    for asked in [
        clone,
        request("systemd:static", "s", Action::Monitor),
        request("systemd:web", "w", Action::Monitor),
        request("systemd:web", "w", Action::Monitor),
    ] {
        assert_eq!(runner.run(asked).await.code, OcfCode::NotRunning);
    }
    let said = log.text();
    assert_eq!(said.matches("systemctl disable web.service").count(), 1, "{said}");
    assert_eq!(said.matches("systemctl disable").count(), 1, "{said}");
}

/// Each is a run of all generators, while systemd is to start services.
#[tokio::test]
async fn many_units_at_once_do_not_have_systemd_read_its_files_for_each() {
    let world = World::new();
    std::fs::create_dir_all(world.path("units")).unwrap();
    let runner = world.systemd(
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
    let count = |name| world.read(name).lines().count();
    while count("done") == 0 || count("done") < count("reloads") {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    tokio::time::sleep(Duration::from_millis(500)).await;
    assert!((1..=3).contains(&count("reloads")), "{} for 12 units", count("reloads"));
}

/// With both, systemd would restart the unit beside the cluster; and Debian's scripts answer "done" for a
/// masked unit and do nothing.
#[tokio::test]
async fn a_unit_goes_before_the_init_script_of_its_name() {
    let world = World::new();
    for dir in ["units", "init.d"] {
        std::fs::create_dir_all(world.path(dir)).unwrap();
    }
    world.script(&world.path("init.d/web"), "echo script > asked");
    for (agent, state, asked) in [
        ("service:web", "LoadState=loaded", "unit"),
        ("service:web", "LoadState=masked", "unit"),
        ("lsb:web", "LoadState=masked", "unit"),
        ("lsb:web", "LoadState=loaded", "script"),
        ("service:web", "LoadState=not-found", "script"),
        // Made from the script by systemd: it does not know whether the service lives.
        ("service:web", "LoadState=loaded; echo SourcePath=$PWD/init.d/web", "script"),
    ] {
        let answers =
            format!("start*) echo unit > asked;; show*) echo {state}; echo ActiveState=active;;");
        let outcome = world.systemd(&answers).run(request(agent, "w", Action::Start)).await;
        assert_eq!(outcome.code, OcfCode::Ok, "{agent} {state}: {outcome:?}");
        assert_eq!(world.read("asked").trim(), asked, "{agent} {state}");
    }
}
