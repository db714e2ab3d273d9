//! Stable error codes. `rota help errors` and `docs/reference/errors.md` are generated from this table.

/// A kind of error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ErrorCode {
    /// The name shown in brackets before the message.
    pub name: &'static str,
    /// The process exit code, following sysexits(3) and crm_error(8).
    pub exit: u8,
    /// A description of the error, for `rota help errors`.
    meaning: &'static str,
    /// General advice for this kind of error; the error message may be more specific.
    remedy: &'static str,
}

/// Defines a constant for each error code and the list `ALL`, so that the manual cannot omit a code.
macro_rules! codes {
    ($($constant:ident = $name:literal, $exit:literal, $meaning:literal, $remedy:literal;)*) => {
        $(
            #[doc = $meaning]
            pub const $constant: ErrorCode =
                ErrorCode { name: $name, exit: $exit, meaning: $meaning, remedy: $remedy };
        )*
        const ALL: &[ErrorCode] = &[$($constant),*];
    };
}

codes! {
    USAGE = "usage", 64,
        "The arguments are not valid for the command.",
        "'rota help COMMAND' shows the usage.";
    UNKNOWN_COMMAND = "unknown-command", 64,
        "There is no such command.",
        "'rota help' lists the commands.";
    UNKNOWN_OPTION = "unknown-option", 64,
        "The command has no such option.",
        "'rota help COMMAND' lists its options.";
    NOT_HERE = "not-here", 1,
        "The pcs or crmsh command is unsupported or has another name.",
        "The message gives the alternative.";
    ONLY_LIVE = "only-live", 1,
        "The command needs a running cluster, but a file was given.",
        "Run it on a node, without -f and CIB_file.";
    NOT_FOUND = "not-found", 1,
        "No object has that name.",
        "'rota config' shows the configuration.";
    TAKEN = "taken", 1,
        "The id is already in use.",
        "Choose another id, or delete the existing object.";
    DOUBTED = "doubted", 1,
        "The change is dangerous or looks like a mistake.",
        "Fix the reported problem, or repeat the command with --force.";
    INVALID = "invalid", 1,
        "The change would make the configuration invalid.",
        "Fix the listed errors; 'rota cluster verify' shows existing ones.";
    DOCUMENT = "document", 1,
        "The file is not a valid CIB.",
        "The message names the line and the element.";
    STALE = "stale", 1,
        "The configuration has changed since it was read.",
        "Export it again and repeat the change, or push with diff-against=ORIGINAL.";
    FORBIDDEN = "forbidden", 1,
        "Your account or ACL roles do not permit the command.",
        "'rota acl' shows the roles.";
    REFUSED = "refused", 1,
        "The command was refused for another reason.",
        "The message gives the reason.";
    UNSETTLED = "unsettled", 1,
        "The change was committed, but the cluster did not reach the requested state.",
        "'rota resource why ID' explains it; 'rota history undo' reverts the change.";
    MISSED = "missed", 1,
        "Availability is below the target.",
        "'rota availability ID' lists the outages and their causes.";
    FILE = "file", 74,
        "A file could not be read or written, or a program could not be run.",
        "The message has the path and the system error.";
    NO_ANSWER = "no-answer", 102,
        "rotad did not answer, or the change was not committed in time. It may still be.",
        "'rota cluster start' starts rotad; 'rota status' shows the quorum.";
    NO_QUORUM = "no-quorum", 106,
        "The command needs quorum, and this node has none.",
        "Start the missing nodes; 'rota quorum status' shows the votes.";
    TIMED_OUT = "timed-out", 124,
        "The command timed out. Its work may still complete.",
        "'rota status' shows the pending actions; 'rota wait' waits for them.";
}

/// Renders the text of `rota help errors`, which lists all error codes.
pub fn render_help() -> String {
    let entry = |ErrorCode { name, exit, meaning, remedy }: &ErrorCode| {
        format!("[{name}], exit code {exit}\n    {meaning}\n    {remedy}\n")
    };
    ALL.iter().map(entry).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE_HEADER: &str = "\
# Errors

<!-- Generated from cli/edit/src/error/codes.rs. ROTA_BLESS=1 cargo test rewrites it. -->

`rota` reports errors on standard error as `rota: [CODE] message`. Messages may change; codes are stable.
`rota help errors` prints this table. The [compatibility tools](../compatibility.md#tools-that-programs-call) use
Pacemaker's messages and exit codes instead.

| Code | Exit code | Meaning | What to do |
|---|---|---|---|
";

    #[test]
    fn manual_lists_every_error_code() {
        let row = |ErrorCode { name, exit, meaning, remedy }: &ErrorCode| {
            // Quoted text is a command.
            format!("| `{name}` | {exit} | {meaning} | {} |\n", remedy.replace('\'', "`"))
        };
        let page = PAGE_HEADER.to_owned() + &ALL.iter().map(row).collect::<String>();
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/errors.md");
        if std::env::var_os("ROTA_BLESS").is_some() {
            std::fs::write(path, &page).expect("a writable page");
        }
        assert_eq!(std::fs::read_to_string(path).expect("the page"), page);
    }
}
