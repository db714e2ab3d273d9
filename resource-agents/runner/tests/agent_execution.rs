//! Tests the runner with misbehaving agents.

use std::io::{Read, Write};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use rota_runner::{Action, OcfCode, Request, Status};
use rota_test_programs::skip;

use crate::common::{RunnerFixture, eventually, is_alive, request};

#[tokio::test]
async fn the_outcome_has_the_agents_exit_code_exit_reason_and_output() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("talk", "echo out; echo ocf-exit-reason:old >&2; echo ocf-exit-reason:new >&2; exit $OCF_RESKEY_code");
    let runner = fixture.runner();
    for code in [0, 1, 5, 7, 8, 9, 100, 190, 255] {
        for action in [Action::Start, Action::Monitor] {
            let mut req = request("ocf:test:talk", "r", action);
            req.params.insert("code".into(), code.to_string().into());
            let outcome = runner.run(req).await;
            assert_eq!(outcome.code, OcfCode::from(code));
            assert_eq!(outcome.status, Status::Done);
            assert_eq!(outcome.exit_reason, "new");
            assert_eq!(outcome.stdout, "out\n");
            assert!(outcome.exec_time > Duration::ZERO);
        }
    }
}

#[tokio::test]
async fn a_missing_agent_is_reported_as_not_installed() {
    let fixture = RunnerFixture::new();
    let runner = fixture.runner();
    for agent in ["ocf:test:nobody", "ocf:nobody:nobody", "lsb:nobody"] {
        let outcome = runner.run(request(agent, "r", Action::Start)).await;
        assert_eq!((outcome.code, outcome.status), (OcfCode::NotInstalled, Status::NotInstalled));
        assert!(outcome.exit_reason.contains("nobody"), "{}", outcome.exit_reason);
    }
}

#[tokio::test]
async fn non_executable_agent_is_an_error() {
    let fixture = RunnerFixture::new();
    let path = fixture.path("ocf/resource.d/test/data");
    std::fs::write(&path, "not a program").unwrap();
    let outcome = fixture.runner().run(request("ocf:test:data", "r", Action::Start)).await;
    assert_eq!(outcome.code, OcfCode::InsufficientPrivilege);
    assert!(matches!(outcome.status, Status::NotExecuted(_)), "{outcome:?}");
    fixture.write_script(&path, "");
    let damaged: [(&[u8], &str); 3] = [
        (&[0x7f, b'E', b'L', b'F', 0, 0], "xec format"),
        (b"", "xec format"),
        (b"#!/no/such/shell\n", "No such file"),
    ];
    for (content, expected) in damaged {
        std::fs::write(&path, content).unwrap();
        for action in [Action::Stop, Action::Monitor] {
            let outcome = fixture.runner().run(request("ocf:test:data", "r", action)).await;
            assert_eq!(outcome.code, OcfCode::UnknownError);
            assert!(
                matches!(&outcome.status, Status::NotExecuted(why) if why.contains(expected)),
                "{action}: {outcome:?}"
            );
        }
    }
}

#[tokio::test]
async fn death_by_signal_differs_from_exit_code_137() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("die", "kill -9 $$");
    fixture.install_agent("say", "exit 137");
    let runner = fixture.runner();
    for action in [Action::Start, Action::Monitor] {
        let died = runner.run(request("ocf:test:die", "r", action)).await;
        assert_eq!(died.status, Status::Error("killed by signal 9".into()), "{action}");
        assert_eq!(died.code, OcfCode::UnknownError);
        let exited = runner.run(request("ocf:test:say", "r", action)).await;
        assert_eq!((exited.status, exited.code), (Status::Done, OcfCode::Other(137)), "{action}");
    }
}

/// A surviving `mount` would mount the file system after a stop found nothing to do.
#[tokio::test]
async fn children_of_a_killed_agent_are_killed() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("die", "sleep 300 & echo $! > child; kill -TERM $$; sleep 300");
    let runner = fixture.runner();
    for action in [Action::Start, Action::Monitor] {
        let died = runner.run(request("ocf:test:die", "r", action)).await;
        assert_eq!(died.status, Status::Error("killed by signal 15".into()), "{action}");
        eventually("its child is gone", || !is_alive(&fixture.read("child")));
    }
}

#[tokio::test]
async fn action_ends_at_exit_even_if_the_pipes_stay_open() {
    let fixture = RunnerFixture::new();
    // A service in the agent's group and one in a session of its own, both holding the pipes.
    fixture.install_agent(
        "serve",
        "sleep 300 & echo $! > group; setsid sleep 300 & echo $! > session; echo up; exit 0",
    );
    let runner = fixture.runner();
    for action in [Action::Start, Action::Monitor] {
        let outcome = runner.run(request("ocf:test:serve", "r", action)).await;
        assert_eq!((outcome.status, outcome.code), (Status::Done, OcfCode::Ok));
        assert_eq!(outcome.stdout, "up\n");
        for service in ["group", "session"] {
            let pid = fixture.read(service);
            assert!(is_alive(&pid), "{action}: the {service} service lives on after a normal exit");
            kill_process(&pid);
        }
    }
}

fn kill_process(pid: &str) {
    let pid = nix::unistd::Pid::from_raw(pid.trim().parse().expect("test set-up"));
    let _ = nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGKILL);
}

#[tokio::test]
async fn timeout_kills_a_group_that_ignores_sigterm() {
    let fixture = RunnerFixture::new();
    fixture.install_agent(
        "hang",
        "trap '' TERM; echo $$ > agent; sleep 300 & echo $! > child
         setsid sleep 300 & echo $! > session; echo ocf-exit-reason:waiting >&2
         while :; do sleep 1; done",
    );
    let runner = fixture.runner();
    for action in [Action::Stop, Action::Monitor] {
        let started_at = Instant::now();
        let mut req = request("ocf:test:hang", "r", action);
        req.timeout = Duration::from_millis(300);
        let outcome = runner.run(req).await;
        assert_eq!((outcome.status, outcome.code), (Status::TimedOut, OcfCode::UnknownError));
        assert_eq!(outcome.exit_reason, "waiting");
        assert!(started_at.elapsed() < Duration::from_secs(4), "{:?}", started_at.elapsed());
        eventually("the agent is gone", || !is_alive(&fixture.read("agent")));
        eventually("its child is gone", || !is_alive(&fixture.read("child")));
        assert!(
            is_alive(&fixture.read("session")),
            "a daemon with its own session is not ours to kill"
        );
        kill_process(&fixture.read("session"));
    }
}

#[tokio::test]
async fn an_agent_may_clean_up_on_term() {
    let fixture = RunnerFixture::new();
    fixture.install_agent(
        "tidy",
        "trap 'echo tidied > mark; exit 1' TERM; while :; do sleep 0.05; done",
    );
    let mut req = request("ocf:test:tidy", "r", Action::Start);
    req.timeout = Duration::from_millis(300);
    let outcome = fixture.runner().run(req).await;
    assert_eq!(outcome.status, Status::TimedOut);
    assert_eq!(fixture.read("mark"), "tidied\n");
}

#[tokio::test]
async fn only_the_end_of_large_output_is_kept() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("flood", "head -c 20000000 /dev/zero | tr '\\0' x >&2; echo; echo ocf-exit-reason:drowned >&2; exit 1");
    for action in [Action::Start, Action::Monitor] {
        let outcome = fixture.runner().run(request("ocf:test:flood", "r", action)).await;
        assert_eq!((outcome.status, outcome.code), (Status::Done, OcfCode::UnknownError));
        assert_eq!(outcome.exit_reason, "drowned");
        assert_eq!(outcome.stderr.len(), rota_runner::limits::OUTPUT_BYTES);
    }
}

#[tokio::test]
async fn endless_output_ends_at_the_timeout() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("flood", "trap '' TERM; yes");
    let mut req = request("ocf:test:flood", "r", Action::Monitor);
    req.timeout = Duration::from_millis(300);
    assert_eq!(fixture.runner().run(req).await.status, Status::TimedOut);
}

#[tokio::test]
async fn actions_of_a_resource_run_in_request_order() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("slow", "echo begin $1 >> log; sleep 0.1; echo end $1 >> log");
    let runner = fixture.runner();
    let (start, promote, stop) = tokio::join!(
        runner.run(request("ocf:test:slow", "r", Action::Start)),
        runner.run(request("ocf:test:slow", "r", Action::Promote)),
        runner.run(request("ocf:test:slow", "r", Action::Stop)),
    );
    let wanted = "begin start\nend start\nbegin promote\nend promote\nbegin stop\nend stop\n";
    assert_eq!(fixture.read("log"), wanted);
    assert!(start.queue_time < Duration::from_millis(50));
    assert!(promote.queue_time >= Duration::from_millis(100));
    assert!(stop.queue_time >= Duration::from_millis(200));
}

#[tokio::test]
async fn resources_do_not_wait_for_each_other() {
    let fixture = RunnerFixture::new();
    // Each agent ends only when it has seen the other one begin.
    fixture.install_agent(
        "meet",
        "touch $OCF_RESOURCE_INSTANCE; while [ ! -e a ] || [ ! -e b ]; do sleep 0.02; done",
    );
    let runner = fixture.runner();
    let (a, b) = tokio::join!(
        runner.run(request("ocf:test:meet", "a", Action::Start)),
        runner.run(request("ocf:test:meet", "b", Action::Start)),
    );
    assert_eq!((a.status, b.status), (Status::Done, Status::Done));
}

fn recurring_monitor(seconds: u64) -> rota_runner::Request {
    let mut req = request("ocf:test:slow", "r", Action::Monitor);
    req.interval = Some(Duration::from_secs(seconds));
    req
}

/// Holds a lease that blocks opening a file until it reads a line. End of input would not work, because the blocked
/// child holds a copy of the pipe.
const LEASE: &str = "import fcntl, signal, sys
signal.signal(signal.SIGIO, signal.SIG_IGN)
file = open(sys.argv[1])
fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
print(flush=True)
sys.stdin.readline()";

/// A spawn blocks until the kernel has read the program. The calling thread also answers peers, which consider a node
/// lost after three seconds of silence.
#[tokio::test]
async fn blocked_spawn_does_not_block_other_tasks() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("slow", "exit 0");
    let mut command = Command::new("python3");
    command.args(["-c", LEASE]).arg(fixture.path("ocf/resource.d/test/slow"));
    let mut disk = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    if disk.stdout.take().unwrap().read_exact(&mut [0]).is_err() {
        disk.wait().unwrap();
        skip::unsupported("this file system knows no leases");
        return;
    }
    let runner = fixture.runner();
    let began = Instant::now();
    let others = async {
        tokio::time::sleep(Duration::from_millis(200)).await;
        let waited = began.elapsed();
        disk.stdin.take().unwrap().write_all(b"go on\n").unwrap();
        waited
    };
    let req = request("ocf:test:slow", "r", Action::Monitor);
    let (outcome, waited) = tokio::join!(runner.run(req), others);
    disk.wait().unwrap();
    assert_eq!((outcome.status, outcome.code), (Status::Done, OcfCode::Ok));
    assert!(waited < Duration::from_secs(5), "{waited:?}");
}

#[tokio::test]
async fn recurring_monitor_is_preempted_and_its_duplicate_dropped() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("slow", "[ $1 = monitor ] && sleep 300; exit 0");
    let runner = fixture.runner();
    let double = async {
        tokio::task::yield_now().await;
        runner.run(recurring_monitor(10)).await
    };
    let stop = async {
        tokio::task::yield_now().await;
        tokio::task::yield_now().await;
        runner.run(request("ocf:test:slow", "r", Action::Stop)).await
    };
    let (first, double, stop) = tokio::join!(runner.run(recurring_monitor(10)), double, stop);
    assert_eq!(first.status, Status::Cancelled);
    assert_eq!(double.status, Status::Cancelled);
    assert_eq!(double.exec_time, Duration::ZERO);
    assert_eq!((stop.status, stop.code), (Status::Done, OcfCode::Ok));
    assert!(stop.queue_time < Duration::from_secs(3), "{:?}", stop.queue_time);
}

#[tokio::test]
async fn probe_is_not_preempted() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("slow", "[ $1 = monitor ] && sleep 1; exit 0");
    let runner = fixture.runner();
    let (probe, start) = tokio::join!(
        runner.run(request("ocf:test:slow", "r", Action::Monitor)),
        runner.run(request("ocf:test:slow", "r", Action::Start)),
    );
    assert_eq!((probe.status, start.status), (Status::Done, Status::Done));
    assert!(start.queue_time >= Duration::from_millis(900));
}

#[tokio::test]
async fn queued_and_running_operations_can_be_cancelled() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("slow", "touch running; sleep 300");
    let runner = fixture.runner();
    let (running, waiting) = (recurring_monitor(10), recurring_monitor(20));
    let (first, second) = (running.op, waiting.op);
    let cancel = async {
        while !fixture.path("running").exists() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        runner.cancel(second);
        runner.cancel(first);
        runner.cancel(rota_runner::OpId(0));
    };
    let (a, b, ()) = tokio::join!(runner.run(running), runner.run(waiting), cancel);
    assert_eq!((a.status, b.status), (Status::Cancelled, Status::Cancelled));
    // Do not check the execution time: on a busy host, the agent may run before the spawn has returned.
    assert_eq!(a.exit_reason, "cancelled");
    assert_eq!(
        (b.exit_reason.as_str(), b.exec_time),
        ("cancelled before it began", Duration::ZERO)
    );
}

#[tokio::test]
async fn dropped_future_unlocks_the_resource() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("slow", "[ $1 = start ] && sleep 2; exit 0");
    let runner = fixture.runner();
    let start = runner.run(request("ocf:test:slow", "r", Action::Start));
    assert!(tokio::time::timeout(Duration::from_millis(100), start).await.is_err());
    let stop = runner.run(request("ocf:test:slow", "r", Action::Stop)).await;
    assert!(stop.queue_time < Duration::from_secs(1));
}

#[tokio::test]
async fn init_script_exit_codes_are_translated() {
    let fixture = RunnerFixture::new();
    std::fs::create_dir(fixture.path("init.d")).unwrap();
    fixture.write_script(
        &fixture.path("init.d/web"),
        "case $1 in start) touch up;; stop) rm -f up; exit 7;; status) [ -e up ] || exit 3;; esac",
    );
    let runner = fixture.runner();
    for class in ["lsb", "service"] {
        let agent = format!("{class}:web");
        for (action, code) in [
            (Action::Monitor, OcfCode::NotRunning),
            (Action::Status, OcfCode::NotRunning),
            (Action::Start, OcfCode::Ok),
            (Action::Monitor, OcfCode::Ok),
            (Action::Stop, OcfCode::Ok),
            (Action::Monitor, OcfCode::NotRunning),
            (Action::Promote, OcfCode::Unimplemented),
        ] {
            assert_eq!(
                runner.run(request(&agent, "w", action)).await.code,
                code,
                "{agent} {action}"
            );
        }
    }
}

/// Many agents only log their errors, which would otherwise be visible only in that host's journal.
#[tokio::test]
async fn last_error_line_is_the_default_exit_reason() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("logs", "echo 'ERROR: the disk is gone' >&2; echo >&2; exit 7");
    fixture.install_agent("marks", "echo ocf-exit-reason:no disk >&2; echo ERROR: bye >&2; exit 1");
    let recurring = Some(Duration::from_secs(10));
    for (agent, action, interval, reason) in [
        ("logs", Action::Start, None, "ERROR: the disk is gone"),
        ("logs", Action::Monitor, recurring, "ERROR: the disk is gone"),
        // A probe that finds nothing has not failed.
        ("logs", Action::Monitor, None, ""),
        ("marks", Action::Start, None, "no disk"),
    ] {
        let req = Request { interval, ..request(&format!("ocf:test:{agent}"), "r", action) };
        assert_eq!(fixture.runner().run(req).await.exit_reason, reason, "{agent} {action}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hundred_concurrent_agents_get_their_own_results() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("quick", "echo $OCF_RESOURCE_INSTANCE; exit 7");
    let runner = fixture.runner();
    let running: Vec<_> = (0..100)
        .map(|number| {
            let action = if number % 2 == 0 { Action::Start } else { Action::Monitor };
            let req = request("ocf:test:quick", &format!("r{number}"), action);
            let runner = runner.clone();
            tokio::spawn(async move { runner.run(req).await })
        })
        .collect();
    for (number, run) in running.into_iter().enumerate() {
        let outcome = run.await.unwrap();
        assert_eq!((outcome.status, outcome.code), (Status::Done, OcfCode::NotRunning));
        assert_eq!(outcome.stdout, format!("r{number}\n"));
    }
}

#[tokio::test]
async fn agents_that_are_installed_are_listed() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("b", "");
    fixture.install_agent("a", "");
    std::fs::write(fixture.path("ocf/resource.d/test/readme"), "no agent").unwrap();
    fixture.install_agent(".hidden", "");
    let names: Vec<_> =
        fixture.runner().installed_agents().iter().map(ToString::to_string).collect();
    assert_eq!(names, ["ocf:test:a", "ocf:test:b"]);
}

#[tokio::test]
async fn secrets_that_an_agent_echoes_are_redacted() {
    let fixture = RunnerFixture::new();
    fixture.install_agent(
        "talk",
        "echo $OCF_RESKEY_options; echo ocf-exit-reason:bad $OCF_RESKEY_passwd >&2; exit 1",
    );
    let mut req = request("ocf:test:talk", "r", Action::Start);
    req.params.insert("passwd".into(), "swordfish".into());
    req.params.insert("options".into(), "user=admin,password=sesame".into());
    let outcome = fixture.runner().run(req).await;
    assert_eq!(
        [outcome.exit_reason, outcome.stdout],
        ["bad ********", "user=admin,password=********\n"]
    );
}
