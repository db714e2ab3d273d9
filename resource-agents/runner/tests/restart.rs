//! The daemon is killed while agents run: they go on, and their results are found afterwards.

use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use rota_runner::{Action, OcfCode, OpId, RecoveredOperations, Runner, Status};

use crate::common::{RunnerFixture, eventually, is_alive, request};

const FIXTURE_DIR_VAR: &str = "ROTA_TEST_WORLD";
const TIMEOUT: &str = "ROTA_TEST_TIMEOUT_MS";
const ACTION: &str = "ROTA_TEST_ACTION";
const SLOW: &str = "echo $$ > agent
    while [ ! -e go ]; do sleep 0.02; done
    echo still talking; echo still talking >&2
    echo ocf-exit-reason:because $OCF_RESKEY_password >&2; touch done; exit 3";

/// Not a test: the other tests re-execute it as the daemon that they kill.
#[tokio::test]
async fn daemon() {
    let Some(dir) = std::env::var_os(FIXTURE_DIR_VAR) else { return };
    let config = rota_runner::Config {
        ocf_root: std::path::Path::new(&dir).join("ocf"),
        journal: Some(std::path::Path::new(&dir).join("journal")),
        keeper: Some(rota_runner::Keeper {
            program: env!("CARGO_BIN_EXE_rota-keeper").into(),
            args: vec![],
        }),
        ..rota_runner::Config::default()
    };
    let (runner, _) = Runner::open(config).unwrap();
    let action = std::env::var(ACTION).unwrap().parse().unwrap();
    let mut slow = request("ocf:test:slow", "web", action);
    slow.op = OpId(7);
    slow.params.insert("password".into(), "swordfish".into());
    slow.note = "order 7".into();
    let millis = std::env::var(TIMEOUT).unwrap().parse().unwrap();
    slow.timeout = Duration::from_millis(millis);
    let mut quick = request("ocf:test:quick", "db", Action::Start);
    quick.op = OpId(8);
    let mut reported = request("ocf:test:quick", "db2", Action::Start);
    reported.op = OpId(9);
    runner.run(reported).await;
    runner.mark_reported(OpId(9));
    runner.run(quick).await;
    runner.run(slow).await;
}

/// A fixture whose daemon was killed while the agent `slow` was running.
fn orphaned_agent() -> RunnerFixture {
    orphaned_with_timeout(Duration::from_secs(20))
}

fn orphaned_with_timeout(timeout: Duration) -> RunnerFixture {
    orphaned_during(Action::Start, SLOW, timeout)
}

fn orphaned_during(action: Action, slow: &str, timeout: Duration) -> RunnerFixture {
    let fixture = RunnerFixture::new();
    fixture.install_agent("slow", slow);
    fixture.install_agent("quick", "exit 0");
    let mut daemon = start_daemon(&fixture, action, timeout);
    eventually("the agent runs", || is_alive(&fixture.read("agent")));
    daemon.kill().expect("test set-up");
    daemon.wait().expect("test set-up");
    fixture
}

fn start_daemon(fixture: &RunnerFixture, action: Action, timeout: Duration) -> Child {
    Command::new(std::env::current_exe().expect("test set-up"))
        .args(["--exact", "restart::daemon"])
        .env(FIXTURE_DIR_VAR, fixture.dir.path())
        .env(TIMEOUT, timeout.as_millis().to_string())
        .env(ACTION, action.as_str())
        .stdout(std::process::Stdio::null())
        .spawn()
        .expect("test set-up")
}

fn restart(fixture: &RunnerFixture) -> (Runner, RecoveredOperations) {
    Runner::open(fixture.config()).expect("test set-up")
}

fn release_agent(fixture: &RunnerFixture) {
    std::fs::write(fixture.path("go"), "").expect("test set-up");
}

#[tokio::test]
async fn a_running_agent_is_adopted_and_its_result_known() {
    let fixture = orphaned_agent();
    assert!(is_alive(&fixture.read("agent")), "the agent outlives its daemon");
    let (runner, mut recovered) = restart(&fixture);
    let finished: Vec<_> = recovered.finished.iter().map(|r| (r.op, r.outcome.code)).collect();
    assert_eq!(finished, [(OpId(8), OcfCode::Ok)], "the reported one is forgotten");
    let in_flight = recovered.in_flight.pop().unwrap();
    assert_eq!((in_flight.op, in_flight.note.as_str()), (OpId(7), "order 7"));
    assert_eq!((in_flight.resource.as_str(), in_flight.action), ("web", Action::Start));
    // The agent's metadata determines which parameters are recorded with the result.
    assert_eq!(in_flight.agent().map(ToString::to_string).unwrap(), "ocf:test:slow");
    // A new action on the same resource waits for the adopted one.
    let stop = runner.run(request("ocf:test:quick", "web", Action::Stop));
    let adopted = async {
        release_agent(&fixture);
        let outcome = runner.adopt(in_flight).await;
        assert!(fixture.path("done").exists());
        outcome
    };
    let (outcome, stop) = tokio::join!(adopted, stop);
    assert_eq!((&outcome.status, outcome.code), (&Status::Done, OcfCode::Unimplemented));
    assert_eq!(outcome.exit_reason, "because ********");
    assert_eq!(outcome.stdout, "still talking\n");
    assert_eq!(stop.code, OcfCode::Ok);
    // The result is kept until it is reported.
    let (runner, recovered) = restart(&fixture);
    assert!(recovered.finished.iter().any(|r| r.op == OpId(7) && r.outcome == outcome));
    for result in &recovered.finished {
        runner.mark_reported(result.op);
    }
    let (_, recovered) = restart(&fixture);
    assert!(recovered.finished.is_empty() && recovered.in_flight.is_empty());
}

#[tokio::test]
async fn agent_finishes_normally_without_a_daemon() {
    let fixture = orphaned_agent();
    release_agent(&fixture);
    eventually("the keeper wrote", || fixture.read("journal/7.result").starts_with("exit"));
    assert!(fixture.path("done").exists(), "talking to nobody did not kill the agent");
    eventually("the keeper is gone", || restart(&fixture).1.in_flight.is_empty());
    let (_, recovered) = restart(&fixture);
    let result = recovered.finished.iter().find(|r| r.op == OpId(7)).unwrap();
    assert_eq!(
        (&result.outcome.status, result.outcome.code),
        (&Status::Done, OcfCode::Unimplemented)
    );
    assert_eq!(result.note, "order 7");
    assert_eq!(result.agent.as_ref().map(ToString::to_string).unwrap(), "ocf:test:slow");
}

#[tokio::test]
async fn an_agent_adopted_after_a_daemon_restart_times_out_and_is_killed() {
    let fixture = orphaned_with_timeout(Duration::from_millis(1500));
    let started_at = Instant::now();
    let (runner, mut recovered) = restart(&fixture);
    let outcome = runner.adopt(recovered.in_flight.pop().unwrap()).await;
    assert_eq!(outcome.status, Status::TimedOut);
    assert!(started_at.elapsed() < Duration::from_secs(5), "{:?}", started_at.elapsed());
    eventually("the agent is gone", || !is_alive(&fixture.read("agent")));
}

#[tokio::test]
async fn an_adopted_agent_can_be_cancelled() {
    let fixture = orphaned_agent();
    let (runner, mut recovered) = restart(&fixture);
    let in_flight = recovered.in_flight.pop().unwrap();
    runner.cancel(OpId(7));
    assert_eq!(runner.adopt(in_flight).await.status, Status::Cancelled);
    eventually("the agent is gone", || !is_alive(&fixture.read("agent")));
}

#[tokio::test]
async fn result_is_reported_as_lost_if_the_keeper_was_killed() {
    let fixture = orphaned_agent();
    let agent = fixture.read("agent");
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", agent.trim())).unwrap();
    let keeper: i32 = stat.rsplit_once(") ").unwrap().1.split(' ').nth(1).unwrap().parse().unwrap();
    let keeper = nix::unistd::Pid::from_raw(keeper);
    nix::sys::signal::kill(keeper, nix::sys::signal::Signal::SIGKILL).unwrap();
    eventually("the keeper is gone", || !is_alive(&keeper.to_string()));
    let (_, recovered) = restart(&fixture);
    assert!(recovered.in_flight.is_empty());
    let result = recovered.finished.iter().find(|r| r.op == OpId(7)).unwrap();
    assert_eq!(result.outcome.status, Status::Lost);
    release_agent(&fixture);
    eventually("the agent ends by itself", || !is_alive(&agent));
}

/// A blocked `mount` may complete when its disk returns, also after a stop and a daemon restart.
#[tokio::test]
async fn recovered_stop_fails_while_an_earlier_start_is_blocked() {
    for is_adopted in [true, false] {
        let script = "echo $$ > agent; while [ ! -e go ]; do sleep 0.02; done";
        let fixture = orphaned_during(Action::Stop, script, Duration::from_secs(20));
        let mut hanging = Command::new("sleep").arg("300").process_group(0).spawn().unwrap();
        let saved = format!("{{\"web\":[{}]}}", hanging.id());
        std::fs::write(fixture.path("journal/hanging"), saved).unwrap();
        let outcome = if is_adopted {
            let (runner, mut recovered) = restart(&fixture);
            release_agent(&fixture);
            runner.adopt(recovered.in_flight.pop().unwrap()).await
        } else {
            release_agent(&fixture);
            eventually("the keeper is gone", || restart(&fixture).1.in_flight.is_empty());
            let finished = restart(&fixture).1.finished;
            finished.into_iter().find(|result| result.op == OpId(7)).unwrap().outcome
        };
        hanging.kill().unwrap();
        hanging.wait().unwrap();
        assert_eq!(outcome.code, OcfCode::UnknownError, "adopted: {is_adopted}");
        assert!(outcome.exit_reason.contains("hangs in the kernel"), "{}", outcome.exit_reason);
    }
}

/// Regression: a probe during a start found nothing, so the service was also started on another node.
#[tokio::test]
async fn an_agent_is_waited_for_also_when_the_journal_is_gone() {
    let fixture = orphaned_agent();
    std::fs::remove_dir_all(fixture.path("journal")).unwrap();
    fixture.install_agent("look", "[ -e done ] || exit 7");
    let (runner, recovered) = restart(&fixture);
    assert!(recovered.in_flight.is_empty() && recovered.finished.is_empty());
    let probe = |resource| runner.run(request("ocf:test:look", resource, Action::Monitor));
    let others = async {
        assert_eq!(probe("db").await.code, OcfCode::NotRunning, "nobody else waits");
        tokio::time::sleep(Duration::from_millis(300)).await;
        release_agent(&fixture);
    };
    assert_eq!(tokio::join!(probe("web"), others).0.code, OcfCode::Ok);
}

#[tokio::test]
async fn agent_missing_from_the_journal_is_killed_at_its_timeout() {
    let fixture = orphaned_with_timeout(Duration::from_secs(4));
    std::fs::remove_dir_all(fixture.path("journal")).unwrap();
    let (runner, _) = restart(&fixture);
    runner.run(request("ocf:test:quick", "web", Action::Stop)).await;
    assert!(!is_alive(&fixture.read("agent")));
}
