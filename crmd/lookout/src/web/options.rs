//! The options that Rota itself defines, for the web UI's forms.

use rota_cib::options::{CLUSTER, FENCE_DEVICE, Kind, Known, META, OPERATION};
use serde_json::{Value, json};

/// All tables as JSON. An option has the form of a parameter in `rota resource describe`.
pub fn json() -> String {
    let table = |options: &[Known]| Value::from_iter(options.iter().map(option));
    let tables = json!({
        "properties": table(CLUSTER),
        "meta": table(META),
        "operation": table(OPERATION),
        "fence_device": table(FENCE_DEVICE),
    });
    tables.to_string()
}

fn option(known: &Known) -> Value {
    let choices: &[&str] = match known.kind {
        Kind::Truth => &["true", "false"],
        Kind::Choice(choices) => choices,
        Kind::Integer | Kind::Score | Kind::Duration | Kind::Percentage | Kind::Text => &[],
    };
    json!({
        "name": known.name,
        "aliases": known.aliases,
        "description": known.meaning,
        "default": known.default,
        "choices": choices,
    })
}
