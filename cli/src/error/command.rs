//! Errors in a command line or an edit. None of them leaves a change behind.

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
    /// An argument too many.
    #[error("unexpected argument '{word}'; usage:{}", format_usage(.form))]
    TooMany {
        /// The word.
        word: String,
        /// The command's usage.
        form: String,
    },
    /// There is no such command.
    #[error("{}", unknown_command_text(.area, .given, .near, .known))]
    UnknownCommand {
        /// The words before it.
        area: String,
        /// The unknown word; empty if there was none.
        given: String,
        /// The word that was probably meant.
        near: Option<String>,
        /// All words that are possible.
        known: Vec<String>,
    },
    /// An option that no command has, or this one does not have.
    #[error("unknown option '{given}'{}", did_you_mean(.near, .known))]
    UnknownFlag {
        /// The option.
        given: String,
        /// The option that was probably meant.
        near: Option<String>,
        /// All that the command has.
        known: Vec<String>,
    },
    /// Nothing has this id or name.
    #[error("{kind} '{id}' does not exist; {}", alternatives_hint(.near, .known))]
    NotFound {
        /// The kind of object.
        kind: &'static str,
        /// Its id or name.
        id: String,
        /// The one that was probably meant.
        near: Option<String>,
        /// Some that exist.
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
    /// The command needs `--force`.
    #[error("{0}; use --force to do it anyway")]
    Doubted(String),
    /// Anything else: what is wrong, and what to do.
    #[error("{what}; {advice}")]
    Refused {
        /// What is wrong.
        what: String,
        /// What to do.
        advice: String,
    },
    /// The result would be an invalid configuration.
    #[error("the configuration would become invalid:{}\nuse --force to do it anyway",
            findings_text(.0))]
    Invalid(Vec<Finding>),
}

impl UserError {
    /// What is wrong, and what to do.
    pub(crate) fn refused(problem: impl Into<String>, advice: impl Into<String>) -> Self {
        Self::Refused { what: problem.into(), advice: advice.into() }
    }

    /// Something that only `--force` allows.
    pub(crate) fn needs_force(problem: impl Into<String>) -> Self {
        Self::Doubted(problem.into())
    }

    /// There is no command `given` in `parent_command`.
    /// Each of the known ones has one name or several.
    pub(crate) fn unknown_command(parent_command: &str, given: &str, known: &[Vec<&str>]) -> Self {
        let names = || known.iter().flatten().copied();
        // `rota property NAME=VALUE`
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
    pub(crate) fn not_found<'n>(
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

/// One form on the same line, several below each other.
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

/// How many existing things a message lists.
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
