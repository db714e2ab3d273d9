//! `POST /api/v1/previews` and `POST /api/v1/changes`, which run the same `rota` commands as the web UI.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use schemars::r#gen::SchemaGenerator;
use schemars::schema::Schema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::Call;
use crate::web::commands::{self, CommandRequest};
use crate::web::edits::{self, EditForm, Invocation};
use crate::web::error::RequestError;

/// One change to the cluster.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(example = "example")]
pub(super) struct ChangeRequest {
    /// What to do. The manual's page on the HTTP API lists the arguments of each operation.
    #[schemars(schema_with = "operation_schema")]
    operation: String,
    /// The operation's positional arguments, such as a resource and a node.
    #[serde(default)]
    names: Vec<String>,
    /// The settings to change. An empty value removes a setting.
    #[serde(default)]
    values: BTreeMap<String, String>,
}

/// The result of a change or preview that succeeded.
#[derive(Serialize, JsonSchema)]
pub(super) struct ChangeResult {
    /// The arguments of the equivalent `rota` command.
    arguments: Vec<String>,
    /// The command's output, for people. A preview lists the resulting actions.
    output: String,
    /// The command's notes and warnings, for people.
    warnings: Vec<String>,
}

fn example() -> Value {
    json!({ "operation": "resource meta", "names": ["web"], "values": { "priority": "5" } })
}

fn operation_schema(generator: &mut SchemaGenerator) -> Schema {
    let mut schema = String::json_schema(generator).into_object();
    let names = commands::change_names().chain(edits::template_names());
    schema.enum_values = Some(names.map(Value::from).collect());
    schema.into()
}

impl ChangeRequest {
    fn parse(body: &[u8]) -> serde_json::Result<Self> {
        // Serde would also take an array for a struct.
        serde_json::from_value(serde_json::from_slice::<Map<String, Value>>(body)?.into())
    }

    fn invocation(self, dry_run: bool) -> Result<Invocation, RequestError> {
        let Self { operation, names, values } = self;
        if edits::template_names().any(|name| name == operation) {
            let values = values.into_iter().collect();
            let form = EditForm { template_name: operation, names, values, dry_run };
            return form.invocation().map_err(RequestError::usage);
        }
        if !commands::change_names().any(|name| name == operation) {
            return Err(RequestError::usage(format!("there is no operation {operation:?}")));
        }
        if !values.is_empty() {
            return Err(RequestError::usage(format!("'{operation}' takes no values")));
        }
        let request = CommandRequest { command: operation, names, dry_run };
        Ok(Invocation::without_input(&request.to_args().map_err(RequestError::usage)?))
    }
}

pub(super) async fn preview(call: Call) -> Result<ChangeResult, RequestError> {
    run(call, true).await
}

pub(super) async fn apply(call: Call) -> Result<ChangeResult, RequestError> {
    run(call, false).await
}

async fn run(call: Call, dry_run: bool) -> Result<ChangeResult, RequestError> {
    let request = ChangeRequest::parse(&call.body).map_err(RequestError::usage)?;
    let invocation = request.invocation(dry_run)?;
    let arguments = invocation.arguments.clone();
    let output = call.state.run_change(call.caller, invocation).await?.into_result()?;
    let warnings = output.stderr.lines().map(str::to_owned).collect();
    Ok(ChangeResult { arguments, output: output.stdout, warnings })
}
