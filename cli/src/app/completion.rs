//! Shell completion: the scripts, and the handler that they call.

use std::collections::BTreeSet;
use std::process::ExitCode;

use rota_cib::Cib;

use super::help;
use crate::agents::HostAgents;
use crate::args::{self, Command, Target, Words};
use crate::client::{Client, Histories};
use crate::edit::{self, AgentMetadata};
use crate::error::Error;

/// bash splits words at '=' and ':', and expects only the part after the last separator.
const BASH: &str = r#"_rota() {
    local IFS=$'\n'
    COMPREPLY=($(ROTA_COMPLETE=bash "${COMP_WORDS[0]}" "${COMP_LINE:0:COMP_POINT}" 2>/dev/null))
    [[ ${COMPREPLY[0]-} == *= ]] && compopt -o nospace
    return 0
}
complete -F _rota rota"#;

const ZSH: &str = r#"#compdef rota
_rota() {
    local -a found
    found=("${(@f)$(ROTA_COMPLETE=zsh $words[1] "${(j: :)words[1,CURRENT]}" 2>/dev/null)}")
    compadd -S '' -- ${(M)found:#*=}
    compadd -- ${found:#*=}
}
compdef _rota rota"#;

const FISH: &str =
    r#"complete -c rota -f -a '(ROTA_COMPLETE=fish rota (commandline -cp) 2>/dev/null)'"#;

/// Set by the scripts to request completion. Its value is the shell's name.
const VARIABLE: &str = "ROTA_COMPLETE";

pub(super) const COMMANDS: &[Command] = &[Command::new(
    "completion",
    "bash | zsh | fish",
    "Print a shell completion script, for 'source <(rota completion bash)'",
    script,
)
.on(Target::Local)];

fn script(words: &Words<'_>) -> Result<(), Error> {
    let script = match words.words() {
        ["bash"] => BASH,
        ["zsh"] => ZSH,
        ["fish"] => FISH,
        _ => return Err(Error::Usage("rota completion bash | zsh | fish".to_owned())),
    };
    out!("{script}");
    Ok(())
}

/// Prints completions if a shell requested them. The argument is the command line up to the cursor.
pub fn answer(args: &[String]) -> Option<ExitCode> {
    let shell = std::env::var(VARIABLE).ok()?;
    let line = args.first()?;
    let mut words: Vec<&str> = line.split_whitespace().skip(1).collect();
    if line.ends_with(char::is_whitespace) {
        words.push("");
    }
    // Without a cluster, completion uses only the grammar.
    let cib = Client::connect().and_then(|mut client| client.cib_and_name(Histories::LeftOut));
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
pub fn candidates(words: &[&str], cib: &Cib, agents: &dyn AgentMetadata) -> Vec<String> {
    let Some((last, before)) = words.split_last() else { return Vec::new() };
    let before = before.strip_prefix(&["help"]).unwrap_or(before);
    let plain: Vec<&str> = before.iter().copied().filter(|word| !word.starts_with("--")).collect();
    let (tree, syntaxes, mut found) = (help::tree(), help::visible(), BTreeSet::new());
    let (parent, depth) = args::descend(&tree, &plain);
    if depth == plain.len() {
        let names = parent.get_subcommands().flat_map(clap::Command::get_name_and_visible_aliases);
        found.extend(names.map(str::to_owned));
    }
    // A command and its default subcommand can both match.
    for syntax in syntaxes.iter().filter(|syntax| syntax.named_by(&plain[..depth]) == Some(depth)) {
        let (command, _) = args::descend(&tree, &Vec::from_iter(syntax.path()));
        let options =
            command.get_arguments().filter(|arg| last.starts_with("--") && !arg.is_hide_set());
        found.extend(options.filter_map(clap::Arg::get_long).map(|name| format!("--{name}")));
        for token in syntax.next(&plain[depth..]) {
            found.extend(edit::candidates(token, last, (&plain, depth), &cib.config, agents));
        }
    }
    found.into_iter().filter(|word| word.starts_with(last)).collect()
}
