//! Builds clap's command tree.

use clap::{Arg, ArgAction, Command};

use super::syntax::{OptionSpec, OptionValue, Syntax};

/// Descriptions of commands that have subcommands, by path.
pub type GroupDescriptions = [(&'static str, &'static str)];

/// The clap id of the positional arguments. The constants below identify the global options.
pub(super) const POSITIONALS_ID: &str = "ARGUMENT";
pub(super) const FILE_OPTION: &str = "-f";
pub(super) const CONFIG_DIR_OPTION: &str = "--config-dir";
pub(super) const TIMEOUT_OPTION: &str = "--request-timeout";
pub(super) const DEBUG_OPTION: &str = "--debug";

const HELP_FOOTER: &str = "\
Options may appear anywhere before '--'. Every 'cluster' command also takes --config DIR.
'rota help COMMAND' describes a command, and 'rota help errors' the error codes.";

/// Builds clap's command tree for `commands`.
pub fn build_tree(commands: &[&Syntax], groups: &GroupDescriptions) -> Command {
    let root = Command::new("rota")
        .about("Configure and operate a Rota high-availability cluster")
        .version(rota_system::version::current())
        .after_help(HELP_FOOTER)
        .disable_help_subcommand(true)
        .max_term_width(100)
        .arg(
            Arg::new(FILE_OPTION)
                .short('f')
                .value_name("FILE")
                .help("Work on a CIB file instead of the cluster"),
        )
        .arg(
            long_option(CONFIG_DIR_OPTION)
                .value_name("DIR")
                .help("This host's settings directory (default: /etc/rota)"),
        )
        .arg(long_option(TIMEOUT_OPTION).value_name("TIME"))
        .arg(long_option(DEBUG_OPTION).action(ArgAction::Count).hide(true));
    with_subcommands(root, &[], commands, groups)
}

/// Follows `args` down the tree. Returns the last command reached, and how many words led there.
pub fn deepest_subcommand<'t>(mut command: &'t Command, args: &[&str]) -> (&'t Command, usize) {
    let mut depth = 0;
    while let Some(next) = args.get(depth).and_then(|word| command.find_subcommand(word)) {
        (command, depth) = (next, depth + 1);
    }
    (command, depth)
}

/// Adds `commands`, which all begin with `path`, below `parent`.
fn with_subcommands(
    mut parent: Command,
    path: &[&str],
    commands: &[&Syntax],
    groups: &GroupDescriptions,
) -> Command {
    for part in commands.iter().filter_map(|syntax| syntax.name_segments().nth(path.len())) {
        if parent.find_subcommand(part.name()).is_some() {
            continue;
        }
        let is_below = |syntax: &&Syntax| syntax.path().nth(path.len()) == Some(part.name());
        let below: Vec<&Syntax> = commands.iter().copied().filter(is_below).collect();
        let path = [path, &[part.name()]].concat();
        let mut command = Command::new(part.name()).visible_aliases(part.names().skip(1));
        let own = below.iter().find(|syntax| syntax.name_segments().count() == path.len());
        if let Some(syntax) = own {
            command = with_arguments(command, syntax);
        }
        let matches_path = |syntax: &&&Syntax| syntax.matched_name_len(&path).is_some();
        let mut usage: Vec<String> =
            below.iter().filter(matches_path).map(|syntax| syntax.usage_lines()).collect();
        let name = path.join(" ");
        if below.len() > usize::from(own.is_some()) {
            usage.push(format!("rota {name} COMMAND"));
        }
        if let Some((_, about)) = groups.iter().find(|(known, _)| *known == name) {
            command = command.about(about);
        }
        command = command.override_usage(usage.join("\n").replace('\n', "\n       "));
        parent = parent.subcommand(with_subcommands(command, &path, &below, groups));
    }
    parent
}

fn with_arguments(mut command: Command, syntax: &Syntax) -> Command {
    command = match syntax.does.split_once("\n\n") {
        Some((summary, details)) => command.about(summary).after_help(details),
        None => command.about(syntax.does),
    };
    command
        .args(syntax.options().into_iter().map(option_arg))
        .args(
            syntax.implied.iter().map(|name| long_option(name).action(ArgAction::Count).hide(true)),
        )
        .arg(Arg::new(POSITIONALS_ID).num_args(1..).hide(true))
}

fn long_option(name: &'static str) -> Arg {
    Arg::new(name).long(name.trim_start_matches('-')).help(super::option_help::help(name))
}

fn option_arg(spec: OptionSpec) -> Arg {
    let arg = long_option(spec.name).action(ArgAction::Append);
    match spec.value {
        OptionValue::None => {
            let old_name = (spec.name == "--promoted").then_some("master");
            arg.action(ArgAction::SetTrue).overrides_with(spec.name).aliases(old_name)
        }
        OptionValue::Required(name) => arg.value_name(name),
        OptionValue::Optional(name) => arg.value_name(name).num_args(0..=1).require_equals(true),
    }
}
