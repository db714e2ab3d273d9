//! Has the daemon record this command in the history: before its first change, and again when it ends.

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::OnceLock;
use std::time::{Duration, SystemTime};

use rota_protocol::command::{API_TOKEN_VARIABLE, CommandReport, HTTP_CLIENT_VARIABLE};
use rota_protocol::request::ClientRequest;

use super::Client;

/// The daemon answers without waiting for a commit, unless it has stalled.
const RECORD_TIMEOUT: Duration = Duration::from_secs(2);

/// The tools that programs call all the time. The history shows each of their writes with its user.
const UNRECORDED_TOOLS: [&str; 5] =
    ["attrd_updater", "crm_attribute", "crm_master", "crm_ticket", "dlm_stonith"];

/// The program's name and arguments, if it is to be recorded.
static ARGUMENTS: OnceLock<Vec<String>> = OnceLock::new();

/// The socket that has received the first record, and that record.
static STARTED: OnceLock<(PathBuf, CommandReport)> = OnceLock::new();

/// Names the command that this process runs. It is recorded only if it tries to change the cluster.
pub fn begin(program: &str, arguments: &[String]) {
    let is_from_agent = std::env::var_os("OCF_RESOURCE_INSTANCE").is_some();
    if !is_from_agent && !UNRECORDED_TOOLS.contains(&program) {
        ARGUMENTS.get_or_init(|| [&[program.to_owned()], arguments].concat());
    }
}

/// Records the result of a recorded command.
pub fn end(code: ExitCode, error: String) {
    let Some((socket, started)) = STARTED.get() else { return };
    // The command may have stopped the daemon, and must not wait for it to come back.
    if std::os::unix::net::UnixStream::connect(socket).is_ok()
        && let Ok(client) = Client::connect_to(socket)
    {
        // `ExitCode` does not reveal its number.
        let exit_code = (0..=u8::MAX).find(|it| ExitCode::from(*it) == code);
        client.send_record(CommandReport { exit_code, error, ..started.clone() });
    }
}

impl Client {
    /// Records the command, unless an earlier change has done so.
    pub(super) fn record_command(&self) {
        let Some(arguments) = ARGUMENTS.get() else { return };
        STARTED.get_or_init(|| {
            let micros = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().subsec_micros();
            let request = CommandReport {
                id: u64::from(std::process::id()) << 20 | u64::from(micros),
                arguments: arguments.clone(),
                token: std::env::var(API_TOKEN_VARIABLE).ok(),
                client: std::env::var(HTTP_CLIENT_VARIABLE).ok(),
                ..CommandReport::default()
            };
            self.send_record(request.clone());
            (self.socket.clone(), request)
        });
    }

    /// Errors are ignored: remote nodes keep no such record, and the change reports any other fault.
    fn send_record(&self, report: CommandReport) {
        let request = ClientRequest::ReportCommand(Box::new(report));
        let call = async {
            tokio::time::timeout(RECORD_TIMEOUT, self.send(&request, Duration::ZERO)).await
        };
        let _ = self.runtime.block_on(call);
    }
}
