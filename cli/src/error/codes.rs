//! The codes of what goes wrong. Words of messages may change; these stay, so that scripts and runbooks can name
//! them. `rota help errors` and `docs/errors.md` are made of this table.

/// A kind of error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Code {
    /// What stands in brackets before the message.
    pub name: &'static str,
    /// The exit code, after sysexits(3) and crm_error(8).
    pub exit: u8,
    /// What has happened.
    meaning: &'static str,
    /// What to do, where the message does not say it better.
    way_out: &'static str,
}

/// Makes a constant of each row, and the list of all: none can be left out of the book.
macro_rules! codes {
    ($($constant:ident = $name:literal, $exit:literal, $meaning:literal, $way_out:literal;)*) => {
        $(
            #[doc = $meaning]
            pub const $constant: Code =
                Code { name: $name, exit: $exit, meaning: $meaning, way_out: $way_out };
        )*
        const ALL: &[Code] = &[$($constant),*];
    };
}

codes! {
    USAGE = "usage", 64,
        "The words do not make the command, or there is one that it would not look at.",
        "'rota help AREA COMMAND' shows its forms.";
    UNKNOWN_COMMAND = "unknown-command", 64,
        "There is no such command.",
        "The message names the nearest; 'rota help' lists all.";
    UNKNOWN_OPTION = "unknown-option", 64,
        "The command has no such option.",
        "The message names the nearest, or all that it has.";
    NOT_HERE = "not-here", 1,
        "A command of pcs or crmsh that has another name here, or is not there.",
        "The message says what to type instead.";
    ONLY_LIVE = "only-live", 1,
        "The command asks a running cluster, and was given a file.",
        "Run it on a node, without -f and CIB_file.";
    NOT_FOUND = "not-found", 1,
        "No resource, node, constraint or other thing has that name.",
        "'rota config' shows what there is.";
    TAKEN = "taken", 1,
        "Something has that id already.",
        "Choose another one, or delete that first.";
    DOUBTED = "doubted", 1,
        "It can be done, and looks like a mistake or is dangerous.",
        "Mend what the message names; if it is meant, repeat it with --force.";
    INVALID = "invalid", 1,
        "The configuration would have errors; each is listed with its id.",
        "Mend them; 'rota cluster verify' lists those that are there already.";
    DOCUMENT = "document", 1,
        "A file is no CIB.",
        "The message names the line and the element.";
    STALE = "stale", 1,
        "Others have changed the configuration since it was read.",
        "Read it again and repeat the change, or push with diff-against=ORIGINAL.";
    FORBIDDEN = "forbidden", 1,
        "Your roles, or your account, do not allow it.",
        "'rota acl' shows the roles; root may do all.";
    REFUSED = "refused", 1,
        "Any other refusal, by a rule of the command or by the cluster.",
        "The message says why, and what to do.";
    UNSETTLED = "unsettled", 1,
        "The change was made, and the cluster has not come to what was wanted.",
        "'rota resource why ID' says what holds it; 'rota history undo' takes the change back.";
    MISSED = "missed", 1,
        "A service was away for longer than the target of availability allows.",
        "'rota availability ID' lists its outages with their causes.";
    FILE = "file", 74,
        "A file cannot be read or written, or a program cannot be run.",
        "The message has its name and the reason of the system.";
    NO_ANSWER = "no-answer", 102,
        "The daemon of this host does not answer, or the cluster does not agree in time. A change may still be made.",
        "'rota cluster start' starts it; 'rota status' says whether there is a quorum.";
    NO_QUORUM = "no-quorum", 106,
        "This host has no quorum, and what was asked for is of use only with one.",
        "Start the nodes that are missing; 'rota quorum status' counts the votes.";
    TIMED_OUT = "timed-out", 124,
        "It was not finished in the time given, and may still be.",
        "'rota status' shows what is going on; 'rota wait' waits for it.";
}

/// All codes, for a terminal.
pub fn help() -> String {
    let entry = |Code { name, exit, meaning, way_out }: &Code| {
        format!("[{name}], exit code {exit}\n    {meaning}\n    {way_out}\n")
    };
    ALL.iter().map(entry).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEAD: &str = "\
# Errors

<!-- Made of cli/src/codes.rs; ROTA_BLESS=1 cargo test writes it anew. -->

What `rota` refuses it tells on standard error as `rota: [CODE] what is wrong; what to do`. The words may change, the
codes stay. `rota help errors` shows this table. The [compatible tools](compatibility.md#tools-that-programs-call) have
Pacemaker's words and exit codes instead.

| code | exit code | what has happened | the way out |
|---|---|---|---|
";

    #[test]
    fn the_book_has_every_code() {
        let row = |Code { name, exit, meaning, way_out }: &Code| {
            // What is quoted is a command.
            format!("| `{name}` | {exit} | {meaning} | {} |\n", way_out.replace('\'', "`"))
        };
        let page = HEAD.to_owned() + &ALL.iter().map(row).collect::<String>();
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/errors.md");
        if std::env::var_os("ROTA_BLESS").is_some() {
            std::fs::write(path, &page).expect("a writable page");
        }
        assert_eq!(std::fs::read_to_string(path).expect("the page"), page);
    }
}
