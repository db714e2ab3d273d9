//! Runs an agent process with a deadline.

use std::path::Path;

pub(crate) use rota_agent_process::child::{ExitKind, ProcessResult};
use rota_agent_process::child::{Invocation, run_with_input};
use tokio::time::Instant;
use zeroize::Zeroizing;

use crate::limits::OUTPUT_BYTES_MAX;

/// Runs a program with this standard input, and kills its process group at the deadline. The environment contains only
/// `PATH`, `LC_ALL` and `ROTA_SOCKET`.
pub(crate) async fn run(
    program: &Path,
    arguments: &[&str],
    input: &Zeroizing<String>,
    socket: Option<&Path>,
    deadline: Instant,
) -> ProcessResult {
    let plain = [("PATH", "/usr/sbin:/usr/bin:/sbin:/bin"), ("LC_ALL", "C.UTF-8")];
    let socket = socket.map(|socket| ("ROTA_SOCKET".into(), socket.display().to_string()));
    let invocation = Invocation {
        program: program.into(),
        args: arguments.iter().map(Into::into).collect(),
        env: plain
            .map(|(name, value)| (name.into(), value.into()))
            .into_iter()
            .chain(socket)
            .collect(),
        output_limit: OUTPUT_BYTES_MAX,
    };
    run_with_input(invocation, input, deadline).await
}
