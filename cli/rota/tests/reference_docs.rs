//! Generates the tables of `docs/reference/properties.md` and `docs/reference/agents.md`. `ROTA_BLESS=1` rewrites them.

use std::path::Path;
use std::process::Command;

use rota_cib::options::{CLUSTER, FENCE_DEVICE, META, OPERATION, OptionSpec, OptionType};
use rota_runner::metadata::Metadata;

/// Compares the text between `<!-- Generated: NAME -->` and `<!-- End -->` with each block.
fn assert_current(page: &str, blocks: &[(&str, String)]) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference").join(page);
    let mut text = std::fs::read_to_string(&path).unwrap();
    for (name, block) in blocks {
        let marker = format!("<!-- Generated: {name} -->\n");
        let start = text.find(&marker).expect(name) + marker.len();
        let end = start + text[start..].find("<!-- End -->").expect(name);
        text.replace_range(start..end, &format!("\n{block}\n"));
    }
    if std::env::var_os("ROTA_BLESS").is_some() {
        std::fs::write(&path, &text).unwrap();
    }
    let written = std::fs::read_to_string(path).unwrap();
    assert!(written == text, "docs/reference/{page} is out of date; set ROTA_BLESS=1");
}

fn inline_code(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("`{text}`") }
}

fn table_row(cells: &[&str]) -> String {
    let cells: Vec<String> = cells.iter().map(|cell| cell.replace('|', "\\|")).collect();
    format!("| {} |\n", cells.join(" | "))
}

fn option_table<'a>(options: impl IntoIterator<Item = &'a OptionSpec>) -> String {
    let option = |known: &OptionSpec| {
        let values = match known.kind {
            OptionType::Truth => "boolean".to_owned(),
            OptionType::Choice(choices) => {
                choices.iter().map(|it| inline_code(it)).collect::<Vec<_>>().join(", ")
            }
            kind => format!("{kind:?}").to_lowercase(),
        };
        table_row(&[&inline_code(known.name), &values, &inline_code(known.default), known.meaning])
    };
    let rows: String = options.into_iter().map(option).collect();
    format!("| Name | Values | Default | Meaning |\n|---|---|---|---|\n{rows}")
}

#[test]
fn the_option_tables_are_current() {
    let (ignored, effective): (Vec<&OptionSpec>, Vec<&OptionSpec>) =
        CLUSTER.iter().partition(|known| known.meaning.starts_with("Accepted for compatibility"));
    let ignored: Vec<String> = ignored.iter().map(|known| inline_code(known.name)).collect();
    let blocks = [
        ("cluster properties", option_table(effective)),
        ("ignored properties", ignored.join(", ") + "\n"),
        ("meta attributes", option_table(META)),
        ("operation options", option_table(OPERATION)),
        ("fence device parameters", option_table(FENCE_DEVICE)),
    ];
    assert_current("properties.md", &blocks);
}

fn program_output(program: &str, arguments: &[&str]) -> String {
    let program = Path::new(env!("CARGO_BIN_EXE_rota")).with_file_name(program);
    let result = Command::new(&program).args(arguments).output();
    let result = result.unwrap_or_else(|error| panic!("{}: {error}", program.display()));
    assert!(result.status.success(), "{}: {result:?}", program.display());
    String::from_utf8(result.stdout).unwrap()
}

fn agent_section(name: &str, xml: &str) -> String {
    let agent = Metadata::parse(xml).unwrap();
    let mut text = format!("### {name}\n\n{}.\n\n", agent.shortdesc.trim_end_matches('.'));
    text += "| Parameter | Type | Default | Meaning |\n|---|---|---|---|\n";
    for parameter in &agent.parameters {
        let default = match &parameter.default {
            _ if parameter.required && parameter.deprecated.is_none() => "required".to_owned(),
            default => inline_code(default.as_deref().unwrap_or_default()),
        };
        let choices: Vec<String> =
            parameter.choices.iter().map(|choice| inline_code(choice)).collect();
        let kind = if choices.is_empty() { parameter.kind.clone() } else { choices.join(", ") };
        let deprecated = if parameter.deprecated.is_some() { " (deprecated)" } else { "" };
        let name = inline_code(&parameter.name) + deprecated;
        text += &table_row(&[&name, &kind, &default, &parameter.shortdesc]);
    }
    text
}

#[test]
fn the_agent_parameters_are_current() {
    let resource_agent = |name: &str| {
        agent_section(
            &format!("ocf:rota:{name}"),
            &program_output("rota-agent", &[name, "meta-data"]),
        )
    };
    let resource_agents: Vec<String> =
        program_output("rota-agent", &["list"]).lines().map(resource_agent).collect();
    let fence_agents = ["fence_rota_ipmi", "fence_rota_redfish"]
        .map(|name| agent_section(name, &program_output(name, &["-o", "metadata"])));
    let blocks = [
        ("resource agents", resource_agents.join("\n")),
        ("fence agents", fence_agents.join("\n")),
    ];
    assert_current("agents.md", &blocks);
}
