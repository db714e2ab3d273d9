//! `rota resource why`: explains a resource's placement on each node.

use rota_scheduler::explain::{Error, explain_placement as explain};
use rota_types::{Text, WallTime};

use super::super::find;
use super::super::session::{EditSession, OutputFormat};
use crate::error::UserError;

/// `rota resource why RESOURCE [NODE] [--output-format text|json]`
pub(super) fn explain_placement(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    let (resource, node) = match args {
        [resource] => (*resource, None),
        [resource, node] => (*resource, Some(*node)),
        _ => return Err(UserError::Form),
    };
    let json =
        session.output_format(&[OutputFormat::Text, OutputFormat::Json])? == OutputFormat::Json;
    let cib = &*session.context.scheduler_input(session.context.cib);
    // A stored CIB is explained as of the time when it was stored.
    let now = cib.header.execution_date.map_or(session.context.now, WallTime);
    let explanation = explain(cib, now, session.context.scheduler_options(), resource, node)
        .map_err(to_user_error)?;
    let mut members = find::primitive_ids(&session.config, resource);
    members.push(resource.into());
    let left_running = |id: &Text| session.context.scheduler_context?.left_running_reason(id);
    if let Some(left_running) = members.iter().find_map(left_running) {
        session.add_message(left_running.to_string());
    }
    if session.context.scheduler_context.is_some()
        && session.context.cib.header.have_quorum == Some(false)
    {
        session.add_message(
            "warning: there is no quorum, so this is the last committed state; 'rota status' shows the connected nodes"
                .to_owned(),
        );
    }
    session.outcome.text = match json {
        true => serde_json::to_string_pretty(&explanation)
            .map_err(|error| UserError::refused(error.to_string(), "use text"))?,
        false => explanation.to_string(),
    };
    Ok(())
}

fn to_user_error(error: Error) -> UserError {
    match error {
        Error::NoResource(id, known) => {
            UserError::not_found("resource", &id, known.iter().map(|k| k.as_str()))
        }
        Error::NoNode(id, known) => {
            UserError::not_found("node", &id, known.iter().map(|k| k.as_str()))
        }
    }
}
