//! Help, made of the rows of the grammar.

use super::grammar::{Verb, find};
use super::verbs;

/// Areas of commands, with what they are about; in the order of help.
pub(super) const AREAS: [(&str, &str); 27] = [
    ("cluster", "found, join, leave a cluster; its configuration as XML"),
    ("host", "whether other hosts can be commanded from here"),
    ("status", "what runs where, and what needs attention"),
    ("monitor", "the same live, with keys for what is done daily"),
    ("web", "the same in a browser"),
    ("resource", "services: create, delete, move, group, clone, enable, disable, cleanup"),
    ("constraint", "location, order, colocation, ticket"),
    ("stonith", "fence devices; fence, confirm, history"),
    ("node", "standby, maintenance, attributes"),
    ("property", "options of the cluster"),
    ("config", "all that is configured; backup and restore"),
    ("tag", "names for several things at once"),
    ("quorum", "votes"),
    ("upgrade", "show and finalize a rolling upgrade"),
    ("acl", "who may see and change what"),
    ("alert", "programs that are told of events"),
    ("history", "what happened, who changed what; taking a change back"),
    ("events", "what happens"),
    ("availability", "how much of the time things served"),
    ("cib", "the configuration as XML"),
    ("wait", "return when there is nothing left to do"),
    ("topology", "OpenStack's control plane, from one file"),
    ("simulate", "what the cluster would do, and with --explain why"),
    ("sandbox", "a live cluster on this machine, to try and to break"),
    ("compat", "the names that agents and monitors call"),
    ("completion", "what a shell needs to complete commands"),
    ("man", "the manual page"),
];

const FOOT: &str = "\
'rota help AREA' says more. Where a command takes them: with --wait[=TIME] it returns when the cluster
has settled, with --force it does what it doubts, with --dry-run it only says what would follow, with
-f FILE it works on a CIB in a file. After -- all are words. 'rota help errors' explains the codes of
refusals. Every 'cluster' command takes --config DIR, the host's files (/etc/rota).";

/// How wide help is.
const WIDTH: usize = 100;

/// What there is.
pub(super) fn overview() -> String {
    let lines =
        AREAS.iter().map(|(area, about)| format!("rota {:<14}{about}\n", format!("{area} …")));
    format!("{}\n{FOOT}\n", lines.collect::<String>())
}

/// The help that the words ask for: `help AREA [VERB]`, `AREA help [VERB]`, or `--help` anywhere.
pub(super) fn asked_for(args: &[String]) -> Option<String> {
    let words: Vec<&str> =
        args.iter().map(String::as_str).take_while(|word| *word != "--").collect();
    let about = match words.as_slice() {
        [] if args.is_empty() => return Some(overview()),
        ["help", rest @ ..] => without_options(rest),
        [area, "help", rest @ ..] => [&[*area][..], &without_options(rest)].concat(),
        words if words.iter().any(|word| matches!(*word, "--help" | "-h")) => {
            without_options(words)
        }
        _ => return None,
    };
    if about.is_empty() {
        return Some(overview());
    }
    of(&about)
}

fn without_options<'a>(words: &[&'a str]) -> Vec<&'a str> {
    words.iter().copied().filter(|word| !word.starts_with('-')).collect()
}

/// The help for all commands that begin with these words, or for the one that the words name.
fn of(words: &[&str]) -> Option<String> {
    let is_here = |verb: &&Verb| verb.is_here();
    let begun: Vec<&Verb> =
        verbs().filter(is_here).filter(|verb| verb.begins_with(words)).collect();
    let meant = match begun.is_empty() {
        true => vec![find(verbs().filter(is_here), words).ok()?.0],
        false => begun,
    };
    Some(meant.into_iter().map(entry).collect())
}

/// One command: its forms, and what it does.
fn entry(verb: &Verb) -> String {
    let forms = verb.forms();
    let lines = forms.lines().map(|form| wrapped(form, "", "        "));
    format!("{}{}", lines.collect::<String>(), wrapped(verb.does, "    ", "    "))
}

/// A text in lines that are not too wide.
fn wrapped(text: &str, first: &str, next: &str) -> String {
    let (mut done, mut line) = (String::new(), first.to_owned());
    for word in text.split(' ') {
        if line.chars().count() + word.chars().count() >= WIDTH && !line.trim().is_empty() {
            done.push_str(line.trim_end());
            done.push('\n');
            line = next.to_owned();
        }
        line.push_str(word);
        line.push(' ');
    }
    done.push_str(line.trim_end());
    done.push('\n');
    done
}
