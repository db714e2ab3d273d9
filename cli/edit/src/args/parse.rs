//! Parses a command line into [`Arguments`].
//!
//! pcs allows options before and inside a command's name, and positional arguments such as `-INFINITY`. clap allows
//! neither, so the line is first sorted into `GENERAL-OPTIONS COMMAND OPTIONS -- TAIL`. Only the branch of the tree
//! that the line names is built, which keeps start-up short.

use std::path::Path;

use clap::ArgMatches;
use clap::error::{ContextKind, ErrorKind};
use rota_cib::suggest::closest_match;
use rota_cib::value::parse_duration;

use super::Arguments;
use super::syntax::{OptionSpec, OptionValue, ParseStyle, Syntax};
use super::tree::{
    CONFIG_DIR_OPTION, DEBUG_OPTION, FILE_OPTION, POSITIONALS_ID, TIMEOUT_OPTION, build_tree,
    deepest_subcommand,
};
use super::usage::sort_named_values;
use crate::error::UserError;

/// Parses a command line. Returns the index of its command, and the arguments.
pub fn parse(commands: &[&Syntax], args: &[String]) -> Result<(usize, Arguments), UserError> {
    let (positions, words) = positionals(commands, args);
    let (index, length) = find_command(commands, &words)?;
    let (syntax, name_at) = (commands[index], &positions[..length]);
    let rest = args.iter().enumerate().filter(|(at, _)| !name_at.contains(at));
    let mut rest: Vec<&str> = rest.map(|(_, arg)| arg.as_str()).collect();
    let refuse = |advice| Err(UserError::NotHere { name: words[..length].join(" "), advice });
    let verbatim = match syntax.style {
        ParseStyle::Unsupported(advice) => return refuse(advice.to_owned()),
        ParseStyle::Renamed(new) => {
            return refuse([&["write: rota", new], &rest[..]].concat().join(" "));
        }
        ParseStyle::Raw => rest.split_off(name_at[0]),
        ParseStyle::Plain | ParseStyle::Edit | ParseStyle::Hidden => Vec::new(),
    };
    let options = syntax.options();
    let line = reorder_for_clap(syntax, &options, &rest)
        .into_iter()
        .chain(verbatim.into_iter().map(str::to_owned));
    let matches = build_tree(&[syntax], &[])
        .try_get_matches_from(line)
        .map_err(|error| convert_clap_error(&error, syntax))?;
    let mut arguments = extract_arguments(&matches, &options)?;
    if syntax.style == ParseStyle::Raw {
        // Refuse options before the command name: the handler reads only what follows the name.
        arguments
            .options
            .first()
            .map_or(Ok(()), |_| Err(UserError::Usage(syntax.usage_lines())))?;
    } else if let Some(extra) = syntax.max_positionals().and_then(|max| arguments.tail.get(max)) {
        return Err(UserError::TooMany { word: extra.clone(), form: syntax.usage_lines() });
    } else {
        sort_named_values(syntax.takes, &mut arguments.tail);
    }
    Ok((index, arguments))
}

/// The command that the line asks help for, if it does: `help COMMAND`, `AREA help COMMAND`, `--help` or `-h`.
pub fn help_topic<'a>(commands: &[&Syntax], args: &'a [String]) -> Option<Vec<&'a str>> {
    let flag =
        args.iter().take_while(|arg| *arg != "--").position(|arg| arg == "--help" || arg == "-h");
    let (positions, mut words) = positionals(commands, args);
    let keyword = words.iter().take(2).position(|word| *word == "help");
    let Some(at) = keyword.map(|at| positions[at]).or(flag) else {
        return args.is_empty().then(Vec::new);
    };
    // A help flag further on belongs to the tool that this pass-through command runs.
    if let Ok((index, length)) = find_command(commands, &words)
        && commands[index].style == ParseStyle::Raw
        && at > positions[length - 1] + 1
    {
        return None;
    }
    if let Some(at) = keyword {
        words.remove(at);
    }
    words.retain(|word| !word.starts_with('-'));
    Some(words)
}

/// The index of the command with the longest name that `args` begin with, and the length of that name.
pub fn find_command(commands: &[&Syntax], args: &[&str]) -> Result<(usize, usize), UserError> {
    let named = commands
        .iter()
        .enumerate()
        .filter_map(|(at, syntax)| Some((at, syntax.matched_name_len(args)?)));
    // Search in reverse, so that the first of several equally long command names wins.
    named.rev().max_by_key(|(_, length)| *length).ok_or_else(|| {
        let visible: Vec<&Syntax> =
            commands.iter().copied().filter(|syntax| syntax.is_visible()).collect();
        let tree = build_tree(&visible, &[]);
        let (parent, depth) = deepest_subcommand(&tree, args);
        let known: Vec<Vec<&str>> =
            parent.get_subcommands().map(clap::Command::get_name_and_visible_aliases).collect();
        UserError::unknown_command(&args[..depth].join(" "), args.get(depth).unwrap_or(&""), &known)
    })
}

/// The arguments that are neither options nor their values, with their indices. The command is not known yet, so an
/// option has a value if it has one in any command.
fn positionals<'a>(commands: &[&Syntax], args: &'a [String]) -> (Vec<usize>, Vec<&'a str>) {
    let mut found = Vec::new();
    let mut args = args.iter().map(String::as_str).enumerate();
    while let Some((at, arg)) = args.next() {
        if arg == "--" {
            found.extend(args.by_ref());
        } else if !is_option(arg) {
            found.push((at, arg));
        } else if has_value(&[], arg)
            || commands
                .iter()
                .any(|syntax| syntax.takes.contains(arg) && has_value(&syntax.options(), arg))
        {
            args.next();
        }
    }
    found.into_iter().unzip()
}

fn is_option(arg: &str) -> bool {
    arg.starts_with("--") || arg == FILE_OPTION
}

fn has_value(options: &[OptionSpec], name: &str) -> bool {
    [FILE_OPTION, CONFIG_DIR_OPTION, TIMEOUT_OPTION].contains(&name)
        || options
            .iter()
            .any(|spec| spec.name == name && matches!(spec.value, OptionValue::Required(_)))
}

/// Reorders the command line as clap expects it. `args` excludes the command's name.
fn reorder_for_clap(syntax: &Syntax, options: &[OptionSpec], args: &[&str]) -> Vec<String> {
    let mut general = vec!["rota".to_owned()];
    let mut own: Vec<String> = syntax.path().map(str::to_owned).collect();
    let mut tail = vec!["--"];
    let mut args = args.iter().copied().peekable();
    while let Some(arg) = args.next() {
        if arg == "--" {
            tail.extend(args.by_ref());
            continue;
        }
        if !is_option(arg) {
            tail.push(arg);
            continue;
        }
        let (mut name, value) =
            arg.split_once('=').map_or((arg, None), |(name, value)| (name, Some(value)));
        let is_declared = |name: &str| options.iter().any(|spec| spec.name == name);
        // In 'cluster cib' and 'cib-push', --config is also a flag of pcs, which a file name may follow.
        if name == "--config"
            && syntax.name.starts_with("cluster ")
            && !has_value(options, name)
            && (!is_declared(name)
                || value.is_some()
                || args.peek().is_some_and(|next| Path::new(next).is_dir()))
        {
            name = CONFIG_DIR_OPTION;
        }
        let value =
            value.or_else(|| args.next_if(|next| *next != "--" && has_value(options, name)));
        let is_general = [FILE_OPTION, CONFIG_DIR_OPTION, TIMEOUT_OPTION, DEBUG_OPTION]
            .contains(&name)
            && !is_declared(name);
        let list = if is_general { &mut general } else { &mut own };
        list.push(value.map_or_else(|| name.to_owned(), |value| format!("{name}={value}")));
        if is_general && value.is_none() && name != DEBUG_OPTION {
            // Stop here, so that clap reports the missing value instead of consuming the command name.
            return general;
        }
    }
    general.into_iter().chain(own).chain(tail.into_iter().map(str::to_owned)).collect()
}

fn extract_arguments(root: &ArgMatches, specs: &[OptionSpec]) -> Result<Arguments, UserError> {
    let leaf = std::iter::successors(Some(root), |matches| Some(matches.subcommand()?.1))
        .last()
        .unwrap_or(root);
    let mut options = Vec::new();
    for &OptionSpec { name, value, may_repeat } in specs {
        if value == OptionValue::None {
            options.extend(leaf.get_flag(name).then_some((name, None)));
            continue;
        }
        let given = leaf.get_occurrences::<String>(name).into_iter().flatten();
        let values: Vec<Option<String>> = given.map(|mut values| values.next().cloned()).collect();
        if !may_repeat && values.iter().any(|value| *value != values[0]) {
            return Err(duplicate_option_error(name));
        }
        options.extend(values.into_iter().map(|value| (name, value)));
    }
    let timeout = root.get_one::<String>(TIMEOUT_OPTION).map(|text| {
        parse_duration(text).ok_or_else(|| {
            UserError::refused(
                format!("'{text}' is not a valid duration"),
                format!("write {TIMEOUT_OPTION}=30"),
            )
        })
    });
    Ok(Arguments {
        tail: leaf.get_many::<String>(POSITIONALS_ID).into_iter().flatten().cloned().collect(),
        options,
        file: root.get_one(FILE_OPTION).cloned(),
        directory: root.get_one(CONFIG_DIR_OPTION).cloned(),
        request_timeout: timeout.transpose()?,
        is_pcs: false,
    })
}

fn duplicate_option_error(name: &str) -> UserError {
    UserError::refused(format!("'{name}' is given twice"), "give it once")
}

/// Converts a clap error to a `UserError`, which has a stable error code.
fn convert_clap_error(error: &clap::Error, syntax: &Syntax) -> UserError {
    let arg = error.get(ContextKind::InvalidArg).map(ToString::to_string).unwrap_or_default();
    let name = arg.split([' ', '=']).next().unwrap_or_default();
    match error.kind() {
        _ if name == FILE_OPTION => UserError::Usage("rota -f FILE COMMAND".to_owned()),
        ErrorKind::UnknownArgument => unknown_option(name, syntax),
        ErrorKind::ArgumentConflict => duplicate_option_error(name),
        ErrorKind::InvalidValue => {
            UserError::refused(format!("'{name}' needs a value"), format!("write {name} VALUE"))
        }
        ErrorKind::TooManyValues => {
            UserError::refused(format!("'{name}' takes no value"), format!("write {name}"))
        }
        _ => UserError::Usage(syntax.usage_lines()),
    }
}

/// The error for an unknown option, with specific advice for `crm_resource` and older pcs options.
fn unknown_option(name: &str, syntax: &Syntax) -> UserError {
    let keyword = format!("{}=", name.trim_start_matches('-'));
    let advice = match name {
        _ if syntax.takes.split([' ', '[']).any(|part| part.starts_with(&keyword)) => {
            &format!("write {keyword}…")
        }
        "--all" if syntax.takes.contains("[ID] ") => "omit the resource to select all",
        "--clone" => "write clone",
        "--master" | "--promotable" => "write promotable",
        _ => {
            let known: Vec<String> =
                syntax.options().iter().map(|spec| spec.name.to_owned()).collect();
            let suggestion =
                closest_match(name, known.iter().map(String::as_str)).map(str::to_owned);
            return UserError::UnknownFlag { given: name.to_owned(), near: suggestion, known };
        }
    };
    UserError::refused(format!("this command has no option '{name}'"), advice)
}
