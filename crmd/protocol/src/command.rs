//! The record of an administrator's command.

use rota_types::Text;
use serde::{Deserialize, Serialize};

/// A command that changes the cluster. It is logged before its first change, and again with its result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommandRecord {
    /// Links the two records of a command. It is unique for a node and a user.
    pub id: u64,
    /// The user whose permissions apply.
    pub user: Text,
    /// The name of the API token with which the command was requested.
    pub token: Option<Text>,
    /// The address of the client, if the command was requested over HTTP.
    pub client: Option<Text>,
    /// The command line, without secrets.
    pub line: Text,
    /// How the command ended; `None` when it begins.
    pub result: Option<CommandResult>,
}

/// A command as its own process reports it. The daemon makes a [`CommandRecord`] of it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommandReport {
    /// See [`CommandRecord::id`].
    pub id: u64,
    /// The program's name and its arguments, which may include secrets.
    pub arguments: Vec<String>,
    /// The exit code; `None` when the command begins.
    pub exit_code: Option<u8>,
    /// The error message, which may include secrets.
    pub error: String,
    /// See [`CommandRecord::token`]. It counts only if the daemon ran the command.
    pub token: Option<String>,
    /// See [`CommandRecord::client`]. It counts only if the daemon ran the command.
    pub client: Option<String>,
}

/// How a command ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommandResult {
    /// The exit code.
    pub exit_code: u8,
    /// The error message, without secrets. It may be empty.
    pub error: Text,
}

/// The variable in which the daemon gives [`CommandRecord::token`] to a command that it runs.
pub const API_TOKEN_VARIABLE: &str = "ROTA_API_TOKEN_NAME";

/// The variable in which the daemon gives [`CommandRecord::client`] to a command that it runs.
pub const HTTP_CLIENT_VARIABLE: &str = "ROTA_HTTP_CLIENT";

/// The gRPC metadata key with which the tools that agents call identify their changes.
pub const TOOL_KEY: &str = "rota-tool";
