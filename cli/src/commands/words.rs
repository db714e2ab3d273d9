//! Words and options of a command line.

use std::cell::RefCell;
use std::time::Duration;

use rota_cib::near::nearest;
use rota_cib::value::parse_duration;

use super::error::UserError;
use super::grammar::{OptionSpec, Run, Takes, Verb, find};
use super::habits::IDLE_OPTIONS;

/// Options that every command on the configuration takes.
const ALWAYS: [OptionSpec; 3] = [
    OptionSpec { name: "--force", takes: Takes::Nothing },
    OptionSpec { name: "--wait", takes: Takes::Perhaps },
    OptionSpec { name: "--dry-run", takes: Takes::Nothing },
];

/// Options that need no look: those that always count, and those that scripts give and that ask for
/// what is done anyway.
const NO_NEWS: [&str; 5] = ["--force", "--wait", "--future", "--no-skip", "--yes"];

/// A command line, taken apart.
pub struct Words<'a> {
    words: Vec<&'a str>,
    options: Vec<(&'a str, Option<&'a str>)>,
    /// Options that the command asked about: others have no meaning for it.
    asked: RefCell<Vec<String>>,
}

/// A command, and what was given to it.
pub struct Asked<'a> {
    /// The command.
    pub verb: &'static Verb,
    /// What stands behind its name, and its options.
    pub words: Words<'a>,
}

impl<'a> Asked<'a> {
    /// Takes a command line apart, as far as the grammar goes.
    ///
    /// # Errors
    /// When there is no such command, and for words and options that it does not take.
    pub fn read(args: &'a [String]) -> Result<Self, UserError> {
        let plain = plain(args);
        let (verb, named) = find(super::verbs(), &plain)?;
        let name = &plain[..named];
        let advice = match verb.run {
            Run::Instead(advice) => Some(advice.to_owned()),
            Run::Renamed(new) => Some(renamed(args, name, new)),
            Run::Edit(_) | Run::Live(_) | Run::Own | Run::Idle(_) => None,
        };
        if let Some(advice) = advice {
            return Err(UserError::NotHere { name: name.join(" "), advice });
        }
        let mut words = Words::parse(args, verb)?;
        words.words.drain(..named);
        match verb.words_max().and_then(|max| words.words.get(max)) {
            Some(more) => Err(UserError::TooMany { word: (*more).to_owned(), form: verb.forms() }),
            None => Ok(Self { verb, words }),
        }
    }
}

/// The same command line with the name that it has here.
fn renamed(args: &[String], old: &[&str], new: &str) -> String {
    let mut old = old.iter().copied().peekable();
    let rest = args.iter().filter(|arg| old.next_if_eq(&arg.as_str()).is_none());
    let rest: String = rest.map(|word| format!(" {word}")).collect();
    format!("write: rota {new}{rest}")
}

/// What is neither an option nor, as far as that is known without the command, the value of one.
fn plain(args: &[String]) -> Vec<&str> {
    let takes = |name: &str| {
        // To take all forms apart took longer than the cluster takes to agree on a change.
        let mut options =
            super::verbs().filter(|verb| verb.takes.contains(name)).flat_map(Verb::options);
        ALWAYS.iter().all(|spec| spec.name != name)
            && options.any(|spec| spec.name == name && spec.takes == Takes::Value)
    };
    let (mut plain, mut is_value) = (Vec::new(), false);
    for word in args.iter().map(String::as_str).take_while(|word| *word != "--") {
        if word.starts_with("--") {
            is_value = !word.contains('=') && takes(word);
        } else if !std::mem::take(&mut is_value) {
            plain.push(word);
        }
    }
    plain
}

/// Moves `--` to the first argument that needs it, or removes it. Scripts put it before the command's name, which is
/// looked up in front of it.
pub fn defer_separator(args: &mut Vec<String>) {
    let Some(at) = args.iter().position(|word| word == "--") else { return };
    let separator = args.remove(at);
    if let Some(offset) = args[at..].iter().position(|word| word.starts_with('-')) {
        args.insert(at + offset, separator);
    }
}

/// Takes `--config DIR` out of a `cluster` command that does not read it itself.
///
/// `cluster cib` and `cib-push` also have pcs's `--config` without a value, which a file name may follow. There
/// the next argument is the value only if `is_directory` says so.
pub fn take_directory(
    args: &mut Vec<String>,
    is_directory: impl Fn(&str) -> bool,
) -> Option<String> {
    const CONFIG: &str = "--config";
    let mut options = args.iter().take_while(|word| *word != "--");
    let at = options.position(|word| word.split('=').next() == Some(CONFIG))?;
    let (verb, _) = find(super::verbs(), &plain(args)).ok()?;
    let own = verb.options().find(|spec| spec.name == CONFIG).map(|spec| spec.takes);
    if !verb.name.starts_with("cluster ") || own == Some(Takes::Value) {
        return None;
    }
    if args[at] != CONFIG {
        return Some(args.remove(at).split_off(CONFIG.len() + 1));
    }
    args.get(at + 1)
        .filter(|next| !next.starts_with("--") && (own.is_none() || is_directory(next)))?;
    args.drain(at..at + 2).next_back()
}

/// Options that `pcs` takes with every command.
const DEBUG: &str = "--debug";
const TIMEOUT: &str = "--request-timeout";

/// Takes out what `pcs` takes with every command: `--debug`, since there is nothing more to tell, and
/// `--request-timeout=TIME`, unless the command has that itself. The time, if one was given.
///
/// # Errors
/// When it is no time.
pub fn take_general(args: &mut Vec<String>) -> Result<Option<Duration>, UserError> {
    let command = find(super::verbs(), &plain(args)).ok();
    let has_own = command.is_some_and(|(verb, _)| verb.options().any(|spec| spec.name == TIMEOUT));
    let end = args.iter().position(|word| word == "--").unwrap_or(args.len());
    let behind = args.split_off(end);
    args.retain(|word| word != DEBUG);
    let is_it = |word: &String| word.split('=').next() == Some(TIMEOUT);
    let found = args.iter().position(is_it).filter(|_| !has_own);
    let time = found.map(|at| {
        let word = args.remove(at);
        match word.split_once('=') {
            Some((_, time)) => time.to_owned(),
            None if at < args.len() => args.remove(at),
            None => String::new(),
        }
    });
    args.extend(behind);
    let Some(text) = time else { return Ok(None) };
    parse_duration(&text).map(Some).ok_or_else(|| {
        UserError::refused(format!("'{text}' is no length of time"), format!("write {TIMEOUT}=30"))
    })
}

impl<'a> Words<'a> {
    /// Separates words from options, wherever these stand. After `--` all are words.
    fn parse(args: &'a [String], verb: &Verb) -> Result<Self, UserError> {
        let always = ALWAYS.into_iter().filter(|_| matches!(verb.run, Run::Edit(_)));
        let known: Vec<OptionSpec> = verb.options().chain(always).collect();
        let (mut words, mut options) = (Vec::new(), Vec::new());
        let mut args = args.iter().map(String::as_str);
        while let Some(arg) = args.next() {
            if arg == "--" {
                words.extend(args.by_ref());
                break;
            }
            if !arg.starts_with("--") {
                words.push(arg);
                continue;
            }
            let (name, value) = match arg.split_once('=') {
                Some((name, value)) => (name, Some(value)),
                None => (arg, None),
            };
            let old = OLD_NAMES.iter().find(|(old, _)| *old == name).map(|(_, new)| *new);
            let name = old.filter(|new| known.iter().any(|spec| spec.name == *new)).unwrap_or(name);
            let mut idle = IDLE_OPTIONS.iter().filter(|(command, _)| *command == verb.name);
            if idle.any(|(_, options)| options.contains(&arg)) {
                continue;
            }
            let takes = known.iter().find(|spec| spec.name == name).map(|spec| spec.takes);
            let value = match takes {
                Some(Takes::Value) => Some(value.or_else(|| args.next()).ok_or_else(|| {
                    let advice = format!("write {name} VALUE");
                    UserError::refused(format!("'{name}' needs a value"), advice)
                })?),
                Some(Takes::Nothing) if value.is_some() => {
                    let advice = format!("write {name}");
                    return Err(UserError::refused(format!("'{name}' takes no value"), advice));
                }
                Some(Takes::Nothing | Takes::Perhaps) => value,
                None => return Err(no_option(name, verb, &known)),
            };
            let differs = |(earlier, given): &(&str, _)| *earlier == name && *given != value;
            if options.iter().any(differs) && !may_repeat(verb, name) {
                return Err(UserError::refused(format!("'{name}' is given twice"), "give it once"));
            }
            options.push((name, value));
        }
        Ok(Self { words, options, asked: RefCell::default() })
    }

    /// The words that are no options.
    pub fn words(&self) -> &[&'a str] {
        &self.words
    }

    /// Whether there are no options.
    pub(super) fn is_plain(&self) -> bool {
        self.options.is_empty()
    }

    /// Whether an option is there.
    pub fn has(&self, name: &str) -> bool {
        self.asked.borrow_mut().push(name.to_owned());
        self.options.iter().any(|(known, _)| *known == name)
    }

    /// The value of an option.
    pub fn value(&self, name: &str) -> Option<&'a str> {
        self.asked.borrow_mut().push(name.to_owned());
        self.options.iter().find(|(known, _)| *known == name).and_then(|(_, value)| *value)
    }

    /// Refuses options that the command did not ask about: they have no meaning beside the words
    /// that were given.
    pub(super) fn check_meaning(&self) -> Result<(), UserError> {
        let asked = self.asked.borrow();
        let is_known = |name: &str| NO_NEWS.contains(&name) || asked.iter().any(|a| a == name);
        match self.options.iter().find(|(name, _)| !is_known(name)) {
            None => Ok(()),
            Some((name, _)) => Err(UserError::refused(
                format!("'{name}' has no meaning for this command"),
                "leave it out",
            )),
        }
    }
}

/// Whether an option stands in the forms of a command as `[--name VALUE]…`.
fn may_repeat(verb: &Verb, name: &str) -> bool {
    let forms = verb.forms();
    let behind = forms.split_once(&format!("[{name} ")).and_then(|(_, rest)| rest.split_once(']'));
    behind.is_some_and(|(_, rest)| rest.starts_with('…'))
}

/// Options of older `pcs` that have another name now, where a command has that.
const OLD_NAMES: [(&str, &str); 1] = [("--master", "--promoted")];

/// Options of older `pcs` that are words now.
const NOW_WORDS: [(&str, &str); 3] =
    [("--clone", "clone"), ("--master", "promotable"), ("--promotable", "promotable")];

fn no_option(name: &str, verb: &Verb, known: &[OptionSpec]) -> UserError {
    let forms = verb.forms();
    // As `crm_resource` has them: --node, --operation, --interval.
    let word = format!("{}=", name.trim_start_matches('-'));
    if forms.split([' ', '[']).any(|part| part.starts_with(&word)) {
        return UserError::refused(format!("'{name}' is no option here"), format!("write {word}…"));
    }
    if name == "--all" && forms.contains(" [ID] ") {
        return UserError::refused("'--all' is no option here", "without a resource all are meant");
    }
    if let Some((_, word)) = NOW_WORDS.iter().find(|(old, _)| *old == name) {
        return UserError::refused(format!("'{name}' is no option here"), format!("write {word}"));
    }
    let known = known.iter().map(|spec| spec.name);
    let near = nearest(name, known.clone()).map(str::to_owned);
    UserError::UnknownFlag {
        given: name.to_owned(),
        near,
        known: known.map(str::to_owned).collect(),
    }
}

/// The name behind `%` or `KIND%`, which stands where a pattern could stand as well.
pub(super) fn plain_name<'a>(word: &'a str, kind: &str) -> &'a str {
    match word.split_once('%') {
        Some((before, name)) if before.is_empty() || before == kind => name,
        _ => word,
    }
}

/// Options as names and values.
pub(super) type Pairs<'a> = Vec<(&'a str, &'a str)>;

/// `name=value`; an empty value means "none".
pub(super) fn pair(word: &str) -> Result<(&str, &str), UserError> {
    match word.split_once('=') {
        Some(("", _)) | None => Err(UserError::refused(
            format!("'{word}' is no option"),
            "write options as name=value, without blanks around '='",
        )),
        Some(pair) => Ok(pair),
    }
}

/// Whether any of the words gives a name its value.
pub(super) fn has_value(words: &[&str]) -> bool {
    words.iter().any(|word| word.contains('='))
}

/// All words as `name=value`.
pub(super) fn pairs<'a>(words: &[&'a str]) -> Result<Pairs<'a>, UserError> {
    each_once(words.iter().map(|word| pair(word)).collect::<Result<_, _>>()?)
}

/// Options of which each is there once.
///
/// # Errors
/// When one is given twice with different values: nobody knows which is meant.
pub(super) fn each_once(pairs: Pairs<'_>) -> Result<Pairs<'_>, UserError> {
    for (at, (name, value)) in pairs.iter().enumerate() {
        if pairs[..at].iter().any(|(other, earlier)| other == name && earlier != value) {
            return Err(UserError::refused(
                format!("option '{name}' is given twice with different values"),
                "give it once",
            ));
        }
    }
    let mut unique = pairs;
    let mut seen = Vec::new();
    unique.retain(|(name, _)| {
        let is_new = !seen.contains(name);
        seen.push(*name);
        is_new
    });
    Ok(unique)
}

/// Takes the option `name=value` out of `pairs`.
pub(super) fn take<'a>(pairs: &mut Pairs<'a>, name: &str) -> Option<&'a str> {
    let at = pairs.iter().position(|(known, _)| *known == name)?;
    Some(pairs.remove(at).1)
}

/// Refuses options that are left over.
pub(super) fn nothing_left(pairs: &[(&str, &str)], known: &[&str]) -> Result<(), UserError> {
    match pairs.first() {
        None => Ok(()),
        Some((name, _)) => Err(UserError::refused(
            format!("unknown option '{name}'"),
            match nearest(name, known.iter().copied()) {
                Some(near) => format!("did you mean '{near}'?"),
                None => format!("known ones are {}", known.join(", ")),
            },
        )),
    }
}
