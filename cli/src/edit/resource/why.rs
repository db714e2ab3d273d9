//! `rota resource why`: explains a resource's placement on each node.

use rota_ids::{Text, WallTime};
use rota_policy::explain::{Error, why as explain};

use super::super::find;
use super::super::work::{Format, Work};
use crate::error::UserError;

/// `rota resource why RESOURCE [NODE] [--output-format text|json]`
pub(super) fn why(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let (resource, node) = match words {
        [resource] => (*resource, None),
        [resource, node] => (*resource, Some(*node)),
        _ => return Err(UserError::Form),
    };
    let json = work.format(&[Format::Text, Format::Json])? == Format::Json;
    let cib = &*work.context.foreseen(work.context.cib);
    // A stored CIB is explained as of the time when it was stored.
    let now = cib.header.execution_date.map_or(work.context.now, WallTime);
    let answer = explain(cib, now, work.context.planning(), resource, node).map_err(refusal)?;
    let mut inside = find::primitives_of(&work.config, resource);
    inside.push(resource.into());
    let left = |id: &Text| work.context.restraint?.left_running(id);
    if let Some(left) = inside.iter().find_map(left) {
        work.remark(left.to_string());
    }
    if work.context.restraint.is_some() && work.context.cib.header.have_quorum == Some(false) {
        work.remark(
            "warning: there is no quorum, so this is the last committed state; 'rota status' shows the connected nodes"
                .to_owned(),
        );
    }
    work.out.text = match json {
        true => serde_json::to_string_pretty(&answer)
            .map_err(|error| UserError::refused(error.to_string(), "use text"))?,
        false => answer.to_string(),
    };
    Ok(())
}

fn refusal(error: Error) -> UserError {
    match error {
        Error::NoResource(id, known) => {
            UserError::not_found("resource", &id, known.iter().map(|k| k.as_str()))
        }
        Error::NoNode(id, known) => {
            UserError::not_found("node", &id, known.iter().map(|k| k.as_str()))
        }
    }
}
