//! Runs an agent process with a deadline.

use std::path::Path;

use rota_system::process::agent_environment;
pub(crate) use rota_system::process::child::{ExitKind, ProcessResult};
use rota_system::process::child::{Invocation, run_with_input};
use tokio::time::Instant;
use zeroize::Zeroizing;

use crate::limits::OUTPUT_BYTES_MAX;
use crate::registry::ClusterToolPaths;

/// Runs a program with this standard input, and kills its process group at the deadline.
pub(crate) async fn run(
    program: &Path,
    arguments: &[&str],
    input: &Zeroizing<String>,
    tools: Option<&ClusterToolPaths>,
    deadline: Instant,
) -> ProcessResult {
    let (directory, socket) = tools.map(|it| (it.directory.as_path(), it.socket.as_path())).unzip();
    let mut env = agent_environment(directory, socket);
    // Fence agents read their passwords from standard input, which older Python versions decode by the locale.
    env.insert("LC_ALL".into(), "C.UTF-8".into());
    let invocation = Invocation {
        program: program.into(),
        args: arguments.iter().map(Into::into).collect(),
        env: env.into_iter().collect(),
        output_limit: OUTPUT_BYTES_MAX,
    };
    run_with_input(invocation, input, deadline).await
}
