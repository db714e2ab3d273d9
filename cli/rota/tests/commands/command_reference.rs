//! Generates `docs/reference/commands.md` from the command tree.

use std::collections::BTreeMap;

use rota_cli::app::help;

const PAGE_HEADER: &str = "\
# Commands

<!-- Generated from the command tree. ROTA_BLESS=1 cargo test rewrites it. -->

`rota help COMMAND` and `man rota` have the same content. See also the [options](#options), the [error codes](errors.md)
and the [differences from pcs](../compatibility.md#commands-of-pcs).

Options may appear anywhere before `--`. Commands that edit the configuration also take `-f FILE`, `--force`,
`--wait[=TIME]` and `--dry-run`. Every `cluster` command takes `--config DIR`.
";

fn collect_options(command: &clap::Command, help_by_option: &mut BTreeMap<String, String>) {
    for arg in command.get_arguments().filter(|arg| !arg.is_hide_set()) {
        help_by_option.insert(arg.get_id().to_string(), arg.get_help().unwrap().to_string());
    }
    command.get_subcommands().for_each(|inner| collect_options(inner, help_by_option));
}

#[test]
fn command_reference_is_current() {
    let (tree, mut page) = (help::command_tree(), PAGE_HEADER.to_owned());
    for area in tree.get_subcommands() {
        let name = area.get_name();
        page += &format!("\n## {name}\n\n```text\n");
        for syntax in
            help::visible_commands().iter().filter(|syntax| syntax.path().next() == Some(name))
        {
            let description = syntax.does.trim_end().replace("\n\n", ".\n").replace('\n', "\n    ");
            page += &format!("{}\n    {description}\n", syntax.usage_lines());
        }
        page += "```\n";
    }
    page += "\n## Options\n\n| Option | Meaning |\n|---|---|\n";
    let mut help_by_option = BTreeMap::new();
    collect_options(&tree, &mut help_by_option);
    for (name, help) in help_by_option {
        assert!(!help.is_empty(), "{name} has no description");
        page += &format!("| `{name}` | {help} |\n");
    }
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/commands.md");
    if std::env::var_os("ROTA_BLESS").is_some() {
        std::fs::write(path, &page).unwrap();
    }
    assert!(
        std::fs::read_to_string(path).unwrap() == page,
        "docs/reference/commands.md is out of date; set ROTA_BLESS=1"
    );
}
