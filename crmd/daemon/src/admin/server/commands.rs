//! Records administrators' commands in the history and in the daemon log.

use rota_cib::access::RedactedCommand;
use rota_engine::ClientRequest;
use rota_protocol::command::{CommandRecord, CommandReport, CommandResult};
use rota_rpc::admin::ChangeReply;
use rota_types::Text;
use tonic::Response;

use super::AdminService;
use super::requests::{Caller, SubmitResult};
use crate::rpc::{run_blocking, shutting_down_error};

impl AdminService {
    pub(super) async fn record_command(
        &self,
        caller: &Caller,
        report: CommandReport,
    ) -> SubmitResult {
        let CommandReport { id, arguments, exit_code, error, token, client } = report;
        let user = caller.user.clone();
        let record = run_blocking(move || {
            let command = RedactedCommand::new(&arguments);
            // Any other process could name another user's token.
            let trusted = |text: Option<String>| text.filter(|_| user.is_child_of_daemon());
            Ok(CommandRecord {
                id,
                user: user.author(),
                token: trusted(token).map(Text::from),
                client: trusted(client).map(Text::from),
                line: command.line().into(),
                result: exit_code.map(|exit_code| CommandResult {
                    exit_code,
                    error: command.redact_error(&error).into(),
                }),
            })
        })
        .await?;
        // Without quorum, this is the only record.
        let CommandRecord { user, line, token, client, result, .. } = &record;
        let (token, client) = (token.as_deref(), client.as_deref());
        match result {
            None => tracing::info!(%user, token, client, "command: {line}"),
            Some(result) => tracing::info!(%user, result.exit_code, "command ended: {line}"),
        }
        let has_ended = result.is_some();
        let request = ClientRequest::RecordCommand(Box::new(record));
        let reply = match has_ended {
            true => self.inputs().submit(request).await.map(drop),
            // The command's first change follows at once, and would otherwise wait for this record's commit.
            false => self.inputs().defer(request.into()).await,
        };
        reply.map(|()| Response::new(ChangeReply::default())).ok_or_else(shutting_down_error)
    }
}
