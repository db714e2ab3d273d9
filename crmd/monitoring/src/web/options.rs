//! The options that Rota itself defines, for the web UI's forms.

use rota_cib::options::{CLUSTER, FENCE_DEVICE, META, OPERATION, OptionSpec, OptionType};
use serde_json::{Value, json};

/// All known options as JSON, each in the format that `rota resource describe` uses for parameters.
pub fn options_json() -> String {
    let table = |options: &[OptionSpec]| Value::from_iter(options.iter().map(option_json));
    let tables = json!({
        "properties": table(CLUSTER),
        "meta": table(META),
        "operation": table(OPERATION),
        "fence_device": table(FENCE_DEVICE),
    });
    tables.to_string()
}

fn option_json(spec: &OptionSpec) -> Value {
    let choices: &[&str] = match spec.kind {
        OptionType::Truth => &["true", "false"],
        OptionType::Choice(choices) => choices,
        OptionType::Integer
        | OptionType::Score
        | OptionType::Duration
        | OptionType::Percentage
        | OptionType::Text => &[],
    };
    json!({
        "name": spec.name,
        "aliases": spec.aliases,
        "description": spec.meaning,
        "default": spec.default,
        "choices": choices,
    })
}
