//! Records administrators' commands in the history and in the daemon log.

use rota_access::RedactedCommand;
use rota_ids::Text;
use rota_node::ExtendedRequest;
use rota_protocol::command::{CommandRecord, CommandResult};
use rota_wire::admin::commands_server::Commands;
use rota_wire::admin::{RecordCommandReply, RecordCommandRequest};
use tonic::{Request, Response, Status};

use super::AdminService;
use crate::access::RequiredPermission;
use crate::rpc::{run_blocking, shutting_down_error};

#[tonic::async_trait]
impl Commands for AdminService {
    async fn record(
        &self,
        request: Request<RecordCommandRequest>,
    ) -> Result<Response<RecordCommandReply>, Status> {
        // The attempts of users without permission are worth recording too.
        let (user, _) = self.authorize(&request, RequiredPermission::PerElement).await?;
        let RecordCommandRequest { id, arguments, exit_code, error, token, client } =
            request.into_inner();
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
                result: exit_code.map(|code| CommandResult {
                    exit_code: u8::try_from(code).unwrap_or(u8::MAX),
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
        let request = ExtendedRequest::RecordCommand(Box::new(record));
        let reply = match has_ended {
            true => self.inputs().submit(request).await.map(drop),
            // The command's first change follows at once, and would otherwise wait for this record's commit.
            false => self.inputs().defer(request).await,
        };
        reply.map(|()| Response::new(RecordCommandReply {})).ok_or_else(shutting_down_error)
    }
}
