//! `rota resource defaults …` and `rota resource op defaults …`

use rota_cib::nvset::NvSet;
use rota_cib::options::{META, OPERATION, OptionSpec, find as find_option, suggest};
use rota_cib::value::parse_score;

use super::super::session::EditSession;
use super::super::{name_value, nvsets, rule, show};
use super::create::check_new_id;
use crate::error::UserError;

/// Whether the arguments change defaults rather than show them.
pub(in super::super) fn changes_defaults(args: &[&str]) -> bool {
    name_value::has_pair(args) || matches!(args, ["set", "create" | "delete" | "remove", ..])
}

/// Selects resource defaults or operation defaults.
#[derive(Clone, Copy, PartialEq, Eq)]
enum DefaultsKind {
    Resources,
    Operations,
}

impl DefaultsKind {
    fn known_options(self) -> &'static [OptionSpec] {
        match self {
            Self::Resources => META,
            Self::Operations => OPERATION,
        }
    }

    /// The command prefix before `defaults`.
    fn command_prefix(self) -> &'static [&'static str] {
        match self {
            Self::Resources => &["resource"],
            Self::Operations => &["resource", "op"],
        }
    }

    fn default_set_id(self) -> &'static str {
        match self {
            Self::Resources => "rsc_defaults-meta_attributes",
            Self::Operations => "op_defaults-meta_attributes",
        }
    }

    fn sets_mut<'w>(self, session: &'w mut EditSession<'_>) -> &'w mut Vec<NvSet> {
        match self {
            Self::Resources => &mut session.config.rsc_defaults,
            Self::Operations => &mut session.config.op_defaults,
        }
    }
}

/// The usage of `rota resource defaults` and `rota resource op defaults`.
pub(in super::super) const DEFAULTS_USAGE: &str = "[config] [--all | --no-expire-check] [--full] [--output-format FORMAT]\n\
     update NAME=VALUE…\n\
     set create [id=ID] [score=SCORE] [meta NAME=VALUE…] [rule EXPRESSION]\n\
     set update ID [meta] NAME=VALUE…\n\
     set delete ID…";

/// `rota resource defaults …`
pub(in super::super) fn resource_defaults(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    run(session, DefaultsKind::Resources, args)
}

/// `rota resource op defaults …`
pub(in super::super) fn operation_defaults(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    run(session, DefaultsKind::Operations, args)
}

fn run(session: &mut EditSession<'_>, kind: DefaultsKind, args: &[&str]) -> Result<(), UserError> {
    match args {
        [] | ["config"] => {
            let all = kind.sets_mut(session).clone();
            // Accept and ignore these pcs options: unlike pcs, Rota always shows expired sets.
            session.accept_options(&["--all", "--no-expire-check", "--full"]);
            show::show_defaults(session, kind.command_prefix(), &all)
        }
        ["update", options @ ..] if !options.is_empty() => update_defaults(session, kind, options),
        ["set", "create", rest @ ..] => create_set(session, kind, rest),
        ["set", "update", id, rest @ ..] => update_set(session, kind, id, rest),
        ["set", "delete" | "remove", ids @ ..] if !ids.is_empty() => {
            delete_sets(session, kind, ids)
        }
        [option, ..] if option.contains('=') => update_defaults(session, kind, args),
        _ => Err(UserError::Form),
    }
}

fn check_defaults(
    session: &mut EditSession<'_>,
    kind: DefaultsKind,
    pairs: &[(&str, &str)],
) -> Result<(), UserError> {
    for (name, value) in pairs.iter().filter(|(_, value)| !value.is_empty()) {
        match find_option(kind.known_options(), name) {
            Some(known) if known.kind.accepts(value) => {}
            Some(known) => session.fail_unless_forced(format!(
                "'{value}' is not a valid value for '{name}', give {}",
                known.kind.expected()
            ))?,
            // Agents may read custom names. Only likely typing errors are refused.
            None => match suggest(kind.known_options(), name).filter(|_| !session.args.is_pcs()) {
                Some(suggestion) => session.fail_unless_forced(format!(
                    "there is no default '{name}' (did you mean '{suggestion}'?)"
                ))?,
                None => session.add_message(format!("warning: unknown default '{name}'")),
            },
        }
    }
    Ok(())
}

fn update_defaults(
    session: &mut EditSession<'_>,
    kind: DefaultsKind,
    options: &[&str],
) -> Result<(), UserError> {
    let pairs = name_value::parse_pairs(options)?;
    check_defaults(session, kind, &pairs)?;
    let mut ids = session.id_allocator();
    let list = kind.sets_mut(session);
    if list.len() > 1 {
        return Err(UserError::refused(
            "there are several sets of defaults, and the command does not say which set to \
             update",
            "select one: … defaults set update ID meta NAME=VALUE",
        ));
    }
    nvsets::set_values(list, kind.default_set_id(), &pairs, &mut ids);
    Ok(())
}

fn create_set(
    session: &mut EditSession<'_>,
    kind: DefaultsKind,
    args: &[&str],
) -> Result<(), UserError> {
    let rule_at = args.iter().position(|word| *word == "rule").unwrap_or(args.len());
    let (options, rule_args) = args.split_at(rule_at);
    let meta_at = options.iter().position(|word| *word == "meta").unwrap_or(options.len());
    let (options, meta) = options.split_at(meta_at);
    let mut options = name_value::parse_pairs(options)?;
    let meta = name_value::parse_pairs(meta.get(1..).unwrap_or_default())?;
    check_defaults(session, kind, &meta)?;
    let mut ids = session.id_allocator();
    let id = match name_value::take_option(&mut options, "id") {
        Some(id) => {
            check_new_id(id, &ids)?;
            ids.generate(id)
        }
        None => ids.generate(kind.default_set_id()),
    };
    let score = match name_value::take_option(&mut options, "score") {
        None => None,
        Some(text) => Some(parse_score(text).ok_or_else(|| {
            UserError::refused(
                format!("'{text}' is not a valid score"),
                "give a number or INFINITY",
            )
        })?),
    };
    name_value::reject_unknown_options(&options, &["id", "score"])?;
    let mut new = NvSet { id: Some(id.clone()), score, ..NvSet::default() };
    if let Some((_, expression)) = rule_args.split_first() {
        let kinds = match kind {
            DefaultsKind::Resources => rule::AllowedConditions::RESOURCE_DEFAULTS,
            DefaultsKind::Operations => rule::AllowedConditions::OPERATION_DEFAULTS,
        };
        let mut parsed = rule::parse(expression, &format!("{id}-rule"), kinds, &mut ids)?;
        parsed.score = Some(rota_cib::Score::INFINITY);
        parsed.boolean_op = parsed.boolean_op.or(Some(rota_cib::rule::BooleanOp::And));
        new.rule = Some(parsed);
    }
    let mut list = vec![new];
    let mut sorted = meta;
    sorted.sort_unstable();
    nvsets::set_in_first(&mut list, kind.default_set_id(), &sorted, &mut ids);
    kind.sets_mut(session).extend(list);
    Ok(())
}

fn set_index(
    session: &mut EditSession<'_>,
    kind: DefaultsKind,
    id: &str,
) -> Result<usize, UserError> {
    let list = kind.sets_mut(session);
    list.iter().position(|set| set.id.as_deref() == Some(id)).ok_or_else(|| {
        UserError::not_found("set of defaults", id, list.iter().filter_map(|s| s.id.as_deref()))
    })
}

fn update_set(
    session: &mut EditSession<'_>,
    kind: DefaultsKind,
    id: &str,
    args: &[&str],
) -> Result<(), UserError> {
    let args = match args {
        ["meta", rest @ ..] => rest,
        other => other,
    };
    let pairs = name_value::parse_pairs(args)?;
    check_defaults(session, kind, &pairs)?;
    let at = set_index(session, kind, id)?;
    let mut ids = session.id_allocator();
    let mut one = vec![kind.sets_mut(session).remove(at)];
    nvsets::set_in_first(&mut one, id, &pairs, &mut ids);
    kind.sets_mut(session).splice(at..at, one);
    Ok(())
}

fn delete_sets(
    session: &mut EditSession<'_>,
    kind: DefaultsKind,
    args: &[&str],
) -> Result<(), UserError> {
    for id in args {
        let at = set_index(session, kind, id)?;
        kind.sets_mut(session).remove(at);
    }
    Ok(())
}
