//! Agent process helpers: [`rota_system::process::child`] plus what is specific to resource agents.

use std::time::{SystemTime, UNIX_EPOCH};

use nix::unistd::Pid;
pub(crate) use rota_system::process::child::{
    ExitKind, Invocation, OutputPipes, ProcessResult, group_members, is_group_alive, run,
    signal_group, supervise, surviving_group,
};
use rota_types::WallTime;

/// Seconds since 1970 by this host's clock.
pub(crate) fn wall_now() -> WallTime {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    WallTime(i64::try_from(since.as_secs()).unwrap_or(i64::MAX))
}

/// Whether the group belongs to an agent, as opposed to a process that has reused its ID.
pub(crate) fn is_agent_group(group: Pid) -> bool {
    let mark = format!(
        "{}={}",
        crate::environment::AGENT_MARKER_VAR.0,
        crate::environment::AGENT_MARKER_VAR.1
    );
    group_members(group).any(|process| {
        let environment = std::fs::read(process.join("environ")).unwrap_or_default();
        environment.split(|byte| *byte == 0).any(|variable| variable == mark.as_bytes())
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::time::Duration;

    use tokio::sync::Notify;

    use super::*;

    #[tokio::test]
    async fn oversized_environment_is_reported_as_not_executed() {
        let env = BTreeMap::from([("OCF_RESKEY_big".to_owned(), "x".repeat(200_000))]);
        let program = "/bin/true".into();
        let invocation = Invocation { program, args: Vec::new(), env, output_limit: 100 };
        let result = run(invocation, Duration::from_secs(20), &Notify::new()).await;
        let outcome = crate::command::build_outcome(wall_now(), result, |code| code);
        assert!(outcome.exit_reason.starts_with("could not be executed: "), "{outcome:?}");
        assert!(matches!(outcome.status, crate::Status::NotExecuted(_)), "{outcome:?}");
    }
}
