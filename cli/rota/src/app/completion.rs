//! Shell completion: the scripts, and the handler that they call.

use std::collections::BTreeSet;
use std::process::ExitCode;

use rota_cib::Cib;
use rota_client::agents::HostAgents;
use rota_client::client::{Client, OpHistory};
use rota_client::command::{Command, CommandTarget};
use rota_client::out;
use rota_edit::AgentMetadata;
use rota_edit::args::{self, CommandArgs};
use rota_edit::error::Error;

use super::help;

/// The bash completion script. bash splits words at '=' and ':', and expects completions for only the part after the
/// last separator.
const BASH_SCRIPT: &str = r#"_rota() {
    local IFS=$'\n'
    COMPREPLY=($(ROTA_COMPLETE=bash "${COMP_WORDS[0]}" "${COMP_LINE:0:COMP_POINT}" 2>/dev/null))
    [[ ${COMPREPLY[0]-} == *= ]] && compopt -o nospace
    return 0
}
complete -F _rota rota"#;

const ZSH_SCRIPT: &str = r#"#compdef rota
_rota() {
    local -a found
    found=("${(@f)$(ROTA_COMPLETE=zsh $words[1] "${(j: :)words[1,CURRENT]}" 2>/dev/null)}")
    compadd -S '' -- ${(M)found:#*=}
    compadd -- ${found:#*=}
}
compdef _rota rota"#;

const FISH_SCRIPT: &str =
    r#"complete -c rota -f -a '(ROTA_COMPLETE=fish rota (commandline -cp) 2>/dev/null)'"#;

/// The variable that the shell scripts set to request completion. Its value is the shell's name.
const COMPLETION_ENV_VAR: &str = "ROTA_COMPLETE";

pub(super) const COMMANDS: &[Command] = &[Command::new(
    "completion",
    "bash | zsh | fish",
    "Print a shell completion script, for 'source <(rota completion bash)'",
    print_script,
)
.with_target(CommandTarget::Local)];

fn print_script(args: &CommandArgs<'_>) -> Result<(), Error> {
    let script = match args.positionals() {
        ["bash"] => BASH_SCRIPT,
        ["zsh"] => ZSH_SCRIPT,
        ["fish"] => FISH_SCRIPT,
        _ => return Err(Error::Usage("rota completion bash | zsh | fish".to_owned())),
    };
    out!("{script}");
    Ok(())
}

/// Prints completions if a shell requested them. The argument is the command line up to the cursor.
pub fn complete_if_requested(args: &[String]) -> Option<ExitCode> {
    let shell = std::env::var(COMPLETION_ENV_VAR).ok()?;
    let line = args.first()?;
    let mut words: Vec<&str> = line.split_whitespace().skip(1).collect();
    if line.ends_with(char::is_whitespace) {
        words.push("");
    }
    // If the CIB cannot be fetched, completion falls back to the command syntax alone.
    let cib = Client::connect().and_then(|mut client| client.cib_and_local_node(OpHistory::Omit));
    let cib = cib.map_or_else(|_| Cib::default(), |(cib, _)| cib);
    let last = words.last().copied().unwrap_or_default();
    let cut = match shell.as_str() {
        "bash" => last.rfind(['=', ':']).map_or(0, |at| at + 1),
        _ => 0,
    };
    for found in candidates(&words, &cib, &HostAgents::default()) {
        out!("{}", found.get(cut..).unwrap_or_default());
    }
    Some(ExitCode::SUCCESS)
}

/// The completions of the last word, sorted. Commands and options come from clap's tree, the rest from the CIB.
pub fn candidates(args: &[&str], cib: &Cib, agents: &dyn AgentMetadata) -> Vec<String> {
    let Some((last, before)) = args.split_last() else { return Vec::new() };
    let before = before.strip_prefix(&["help"]).unwrap_or(before);
    let positionals: Vec<&str> =
        before.iter().copied().filter(|word| !word.starts_with("--")).collect();
    let (tree, syntaxes, mut found) =
        (help::command_tree(), help::visible_commands(), BTreeSet::new());
    let (parent, depth) = args::deepest_subcommand(&tree, &positionals);
    if depth == positionals.len() {
        let names = parent.get_subcommands().flat_map(clap::Command::get_name_and_visible_aliases);
        found.extend(names.map(str::to_owned));
    }
    // A command and its default subcommand can both match.
    for syntax in syntaxes
        .iter()
        .filter(|syntax| syntax.matched_name_len(&positionals[..depth]) == Some(depth))
    {
        let (command, _) = args::deepest_subcommand(&tree, &Vec::from_iter(syntax.path()));
        let options =
            command.get_arguments().filter(|arg| last.starts_with("--") && !arg.is_hide_set());
        found.extend(options.filter_map(clap::Arg::get_long).map(|name| format!("--{name}")));
        for token in syntax.next_tokens(&positionals[depth..]) {
            found.extend(rota_edit::completion_candidates(
                token,
                last,
                (&positionals, depth),
                &cib.config,
                agents,
            ));
        }
    }
    found.into_iter().filter(|word| word.starts_with(last)).collect()
}
