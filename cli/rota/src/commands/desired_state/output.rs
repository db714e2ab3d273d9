//! Prints what applying a file changes.

use rota_client::out;
use rota_edit::desired::Plan;
use rota_edit::error::Error;
use serde_json::{Value, json};

/// The value of `--output-format`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    Text,
    Json,
}

impl Format {
    pub fn parse(name: Option<&str>) -> Result<Self, Error> {
        match name {
            None | Some("text") => Ok(Self::Text),
            Some("json") => Ok(Self::Json),
            Some(name) => Err(Error::Usage(format!(
                "this command does not support the format '{name}'; use text or json"
            ))),
        }
    }

    /// Prints the plan of the file `owner`. `redact` removes the file's secrets from a text.
    pub fn print(self, plan: &Plan, owner: &str, redact: &dyn Fn(&str) -> String) {
        let Plan { outcome, differences, .. } = plan;
        if self == Self::Json {
            let mut document = json!({
                "owner": owner,
                "changed": !differences.is_empty(),
                "differences": differences,
                "transition": Vec::from_iter(outcome.text.lines().map(str::trim)),
                "messages": outcome.messages,
            });
            redact_strings(&mut document, redact);
            out!("{document:#}");
            return;
        }
        outcome.messages.iter().for_each(|message| eprintln!("{}", redact(message)));
        if differences.is_empty() {
            out!("No change: the configuration matches the file.");
        } else {
            let text: String = differences.iter().map(ToString::to_string).collect();
            rota_client::output::print_block(&redact(&(text + &outcome.text)));
        }
    }
}

fn redact_strings(value: &mut Value, redact: &dyn Fn(&str) -> String) {
    match value {
        Value::String(text) => *text = redact(text),
        Value::Array(all) => all.iter_mut().for_each(|it| redact_strings(it, redact)),
        Value::Object(fields) => fields.values_mut().for_each(|it| redact_strings(it, redact)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}
