//! The commands that the web UI runs.

use rota_cli::app;
use rota_monitoring::web::{commands, edits};

/// The web UI runs `rota`, so a renamed option would break it unnoticed.
#[test]
fn web_ui_commands_parse() {
    let commands =
        commands::example_commands().map(|args| args.iter().map(ToString::to_string).collect());
    for args in commands.chain(edits::example_commands()) {
        let read = app::parse(&args);
        assert!(read.is_ok(), "{}: {:?}", args.join(" "), read.err());
    }
}
