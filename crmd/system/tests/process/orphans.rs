//! Tests that a fence agent cannot act late, whatever happens to its caller.

use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Command, Stdio};
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rota_system::process::child::{
    ExitKind, Invocation, ProcessResult, is_group_alive, run_with_input,
};
use tokio::time::Instant;

/// Makes the test executable act as the caller. The value is the agent's timeout in seconds.
const AS_CALLER: &str = "ROTA_TEST_CALLS_FOR";

async fn run_script(script: &str, seconds: u64) -> ProcessResult {
    let env = [("PATH".to_owned(), "/usr/bin:/bin".to_owned())].into();
    let args = vec!["-c".into(), script.into()];
    let invocation = Invocation { program: "/bin/sh".into(), args, env, output_limit: 100 };
    let deadline = Instant::now() + Duration::from_secs(seconds);
    run_with_input(invocation, &"action=on\n".to_owned().into(), deadline).await
}

/// Whether the agent and its child exit after the caller receives this signal.
async fn agent_exits_with_caller(test: &str, signal: Signal, seconds: u64) -> bool {
    if let Ok(seconds) = std::env::var(AS_CALLER) {
        let script = "read order; sleep 100 & echo \"group $$\" >/proc/$PPID/fd/2; wait";
        run_script(script, seconds.parse().unwrap()).await;
        return true;
    }
    let mut command = Command::new(std::env::current_exe().unwrap());
    command
        .args(["--exact", &format!("process::orphans::{test}")])
        .env(AS_CALLER, seconds.to_string());
    let mut caller = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut line = String::new();
    BufReader::new(caller.stderr.as_mut().unwrap().take(100)).read_line(&mut line).unwrap();
    let group = Pid::from_raw(line.trim().strip_prefix("group ").unwrap().parse().unwrap());
    kill(Pid::from_raw(caller.id().try_into().unwrap()), signal).unwrap();
    let deadline = Instant::now() + Duration::from_secs(30);
    while is_group_alive(group) && Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let has_ended = !is_group_alive(group);
    if !has_ended {
        rota_system::process::child::signal_group(group, Signal::SIGKILL);
    }
    caller.kill().unwrap();
    caller.wait().unwrap();
    has_ended
}

#[tokio::test]
async fn it_ends_with_a_caller_that_is_killed() {
    assert!(
        agent_exits_with_caller("it_ends_with_a_caller_that_is_killed", Signal::SIGKILL, 90).await
    );
}

#[tokio::test]
async fn it_ends_in_time_though_its_caller_stands_still() {
    let test = "it_ends_in_time_though_its_caller_stands_still";
    assert!(agent_exits_with_caller(test, Signal::SIGSTOP, 5).await);
}

#[tokio::test]
async fn background_child_survives_a_normal_exit() {
    let result = run_script("read order; sleep 100 >/dev/null 2>&1 & echo $$", 60).await;
    assert_eq!(result.end, ExitKind::Exited(0));
    let group = Pid::from_raw(result.stdout.trim().parse().unwrap());
    tokio::time::sleep(Duration::from_millis(300)).await;
    let left = rota_system::process::child::group_members(group).count();
    rota_system::process::child::signal_group(group, Signal::SIGKILL);
    assert_eq!(left, 1, "the child, and no guard");
}
