//! Errors in a command line or a CIB edit. Nothing is changed when one occurs.

use rota_cib::suggest::closest_match;
use rota_cib::validate::Finding;

/// A command that cannot be carried out, and what to do instead.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum UserError {
    /// The arguments match no form of the command. The caller adds the usage.
    #[error("invalid arguments; see the command's help")]
    Form,
    /// Invalid arguments, with the command's usage.
    #[error("usage:{}", format_usage(.0))]
    Usage(String),
    /// The command was given too many arguments.
    #[error("unexpected argument '{word}'; usage:{}", format_usage(.form))]
    TooMany {
        /// The first unexpected argument.
        word: String,
        /// The command's usage.
        form: String,
    },
    /// There is no such command.
    #[error("{}", unknown_command_text(.area, .given, .near, .known))]
    UnknownCommand {
        /// The parent command, such as `resource`; empty at the top level.
        area: String,
        /// The unknown command name; empty if none was given.
        given: String,
        /// The closest valid command name, offered as a suggestion.
        near: Option<String>,
        /// The valid subcommands of the parent command.
        known: Vec<String>,
    },
    /// The command does not accept this option.
    #[error("unknown option '{given}'{}", did_you_mean(.near, .known))]
    UnknownFlag {
        /// The unknown option, as the user typed it.
        given: String,
        /// The option that was probably meant.
        near: Option<String>,
        /// All options that the command accepts.
        known: Vec<String>,
    },
    /// No object of the expected kind has this id or name.
    #[error("{kind} '{id}' does not exist; {}", alternatives_hint(.near, .known))]
    NotFound {
        /// The kind of object.
        kind: &'static str,
        /// The id or name that was not found.
        id: String,
        /// The closest existing id or name, offered as a suggestion.
        near: Option<String>,
        /// The ids or names of the existing objects of this kind.
        known: Vec<String>,
    },
    /// The id is in use.
    #[error(
        "the id '{0}' is in use already; choose another id, or first delete the element that has \
         this id"
    )]
    Taken(String),
    /// An unsupported command of another tool.
    #[error("'rota {name}' is not supported; {advice}")]
    NotHere {
        /// The command's name.
        name: String,
        /// What to do instead.
        advice: String,
    },
    /// The command needs a running cluster, but was given a file.
    #[error(
        "'rota {0}' needs a running cluster, not a file; run it on a cluster node, without -f and CIB_file"
    )]
    OnlyLive(String),
    /// The change looks dangerous or mistaken, and needs `--force`. Holds the reason.
    #[error("{0}; use --force to do it anyway")]
    NeedsForce(String),
    /// Any other refusal, with a description of the problem and advice.
    #[error("{what}; {advice}")]
    Refused {
        /// A description of why the command was refused.
        what: String,
        /// What the user can do to resolve the problem.
        advice: String,
    },
    /// The result would be an invalid configuration.
    #[error("the configuration would become invalid:{}\nuse --force to do it anyway",
            findings_text(.0))]
    Invalid(Vec<Finding>),
}

impl UserError {
    /// Creates a refusal from a description of the problem and advice for the user.
    pub fn refused(problem: impl Into<String>, advice: impl Into<String>) -> Self {
        Self::Refused { what: problem.into(), advice: advice.into() }
    }

    /// Creates the error for a problem that `--force` can override.
    pub fn needs_force(problem: impl Into<String>) -> Self {
        Self::NeedsForce(problem.into())
    }

    /// The error for the unknown subcommand `given`. `known` lists each valid subcommand's name and aliases.
    pub(crate) fn unknown_command(parent_command: &str, given: &str, known: &[Vec<&str>]) -> Self {
        let names = || known.iter().flatten().copied();
        // Suggest `set` for input such as `rota property NAME=VALUE`.
        let sets = given.contains('=') && names().any(|name| name == "set");
        let suggestion = if sets { Some(format!("set {given}")) } else { None };
        Self::UnknownCommand {
            area: parent_command.to_owned(),
            given: given.to_owned(),
            near: suggestion.or_else(|| closest_match(given, names()).map(str::to_owned)),
            known: known.iter().filter_map(|names| Some((*names.first()?).to_owned())).collect(),
        }
    }

    /// The error for an unknown id, with a suggestion from `known`.
    pub fn not_found<'n>(
        kind: &'static str,
        id: &str,
        known: impl IntoIterator<Item = &'n str>,
    ) -> Self {
        let known: Vec<&str> = known.into_iter().collect();
        let suggestion = closest_match(id, known.iter().copied()).map(str::to_owned);
        let known = known.into_iter().map(str::to_owned).collect();
        Self::NotFound { kind, id: id.to_owned(), near: suggestion, known }
    }
}

/// Formats the text after "usage:": one form stays on that line, and several forms start on the next.
fn format_usage(forms: &str) -> String {
    if forms.contains('\n') { format!("\n{forms}") } else { format!(" {forms}") }
}

fn did_you_mean(suggestion: &Option<String>, known: &[String]) -> String {
    match suggestion {
        Some(suggestion) => format!("; did you mean '{suggestion}'?"),
        None if known.is_empty() => "; this command has none".to_owned(),
        None => format!("; this command has {}", known.join(", ")),
    }
}

/// The maximum number of existing ids that a not-found message lists.
const LISTED_MAX: usize = 8;

fn alternatives_hint(suggestion: &Option<String>, known: &[String]) -> String {
    if let Some(suggestion) = suggestion {
        return format!("did you mean '{suggestion}'?");
    }
    let shown = known.iter().take(LISTED_MAX).map(String::as_str).collect::<Vec<_>>().join(", ");
    match known.len() {
        0 => "there are none".to_owned(),
        count if count > LISTED_MAX => format!("there are {count}, among them {shown}"),
        _ => format!("there are: {shown}"),
    }
}

fn unknown_command_text(
    parent_command: &str,
    given: &str,
    suggestion: &Option<String>,
    known: &[String],
) -> String {
    let known = known.join(", ");
    let parent_command = if parent_command.is_empty() {
        "rota".to_owned()
    } else {
        format!("rota {parent_command}")
    };
    match (given, suggestion) {
        ("", _) => format!("{parent_command}: a command is required; one of {known}"),
        (given, Some(suggestion)) => {
            format!("{parent_command}: unknown command '{given}'; did you mean '{suggestion}'?")
        }
        (given, None) => format!("{parent_command}: unknown command '{given}'; one of {known}"),
    }
}

fn findings_text(findings: &[Finding]) -> String {
    findings.iter().map(|finding| format!("\n  {finding}")).collect()
}
