//! What people type, as functions on a configuration: the grammar is `pcs`'s.
//!
//! [`run`] takes the words after `rota`, the Cib that they are about and what is known of agents,
//! and gives the configuration that results, or says what to do instead. It does no input and no
//! output: the caller sends the [`Outcome`] to the cluster, or writes it into a file.
//!
//! What there is stands in one table: the `VERBS` of each family, put together in [`verbs`]. Parsing,
//! refusals, help and dispatch read it.
//!
//! One file a verb family. Ids are made as `pcs` makes them, so that scripts find what they expect.

mod acl;
mod adopt;
mod agents;
mod alert;
mod catalog;
mod cmd;
mod complete;
mod constraint;
mod counting;
mod error;
pub mod failed;
mod find;
mod forecast;
pub mod forgetting;
mod forms;
mod grammar;
mod habits;
mod help;
mod history;
pub mod idle;
mod json;
mod living;
mod lost;
mod man;
mod node;
pub mod pointless;
mod property;
mod query;
mod refs;
mod relations;
mod resource;
mod rule;
mod running;
mod scores;
mod sets;
mod show;
mod stonith;
mod tag;
mod whole;
mod words;
mod work;

pub use adopt::adopt;
pub use agents::{Action, AgentInfo, AgentMetadata, AgentSpec, Parameter};
pub use complete::candidates;
pub use error::UserError;
pub use forecast::consequences;
pub use grammar::{Live, Needs, Run, Verb};

pub use lost::objection as objection_for_lost_nodes;
pub use rota_cib::secret::{VEIL, is_secret};
pub use scores::MovedRole;
pub use whole::unfenced;
pub use words::{Asked, Words, defer_separator, take_directory, take_general};
pub use work::{Context, Outcome, Restart, Wait};

use std::time::Duration;

use forecast::Wish;
use rota_cib::{Config, Text};
use work::Work;

/// What ids begin with of what keeps a resource stopped for a restart.
pub const RESTART: &str = "cli-restart-";

/// After how long ends what a waiting command holds up, should nobody be there any more to take it back. Whoever
/// waits for longer puts the end off.
pub const PASSING: Duration = Duration::from_secs(20 * 60);

/// All commands.
pub fn verbs() -> impl Iterator<Item = &'static Verb> + Clone {
    let rows = [
        living::VERBS,
        whole::VERBS,
        resource::VERBS,
        constraint::VERBS,
        stonith::VERBS,
        node::VERBS,
        property::VERBS,
        tag::VERBS,
        acl::VERBS,
        alert::VERBS,
        history::VERBS,
        living::OWN,
        living::ELSEWHERE,
        habits::OLD,
        habits::CRMSH,
    ];
    rows.into_iter().flatten()
}

/// Whether what follows this word has a grammar of its own.
pub fn is_own(area: &str) -> bool {
    verbs().any(|verb| matches!(verb.run, Run::Own) && verb.begins_with(&[area]))
}

/// The manual page.
pub fn manual() -> String {
    man::page()
}

/// The help that the words ask for, if they do.
pub fn help(args: &[String]) -> Option<String> {
    help::asked_for(args)
}

/// Works one command out on the configuration.
///
/// # Errors
/// [`UserError`], which always says what to do; nothing has changed then.
pub fn run(args: &[String], context: &Context<'_>) -> Result<Outcome, UserError> {
    if let Some(text) = help(args) {
        return Ok(Outcome { text, ..Outcome::default() });
    }
    let asked = Asked::read(args)?;
    let edit = match asked.verb.run {
        Run::Edit(edit) => edit,
        Run::Idle(why) => return Ok(Outcome { text: format!("{why}\n"), ..Outcome::default() }),
        _ => return Err(only_live(args)),
    };
    let mut work = Work::new(context, &asked.words);
    edit(&mut work, asked.words.words()).map_err(|error| match error {
        UserError::Form => UserError::Usage(asked.verb.forms()),
        error => error,
    })?;
    let wish = Wish::of(&asked);
    let outcome = work.finish()?;
    if wish.is_any() { wish.consider(context, outcome, asked.words.words()) } else { Ok(outcome) }
}

/// A refusal: the command asks the living cluster, and was given a file.
pub fn only_live(args: &[String]) -> UserError {
    UserError::OnlyLive(args.join(" "))
}

/// The primitives that a resource or a tag stands for.
///
/// # Errors
/// When there is no such thing.
pub fn members_of(config: &Config, name: &str) -> Result<Vec<Text>, UserError> {
    let ids = find::expand_tags(config, &[name])?;
    Ok(ids.iter().flat_map(|id| find::primitives_of(config, id)).collect())
}

/// Whether a command is there to change something, though it may have found nothing to change.
pub fn is_change(args: &[String]) -> bool {
    Asked::read(args).is_ok_and(|Asked { verb, words }| {
        (verb.changes)(words.words()) && !words.has("--dry-run") && !words.has("--simulate")
    })
}

/// The resources whose [`Config::excerpt`] will do for a command in place of the whole, unless it is refused
/// there. Options ask for more: what else is touched, where it runs, that errors are let in.
pub fn about(args: &[String]) -> Option<Vec<String>> {
    let asked = Asked::read(args).ok().filter(|asked| asked.verb.needs == Needs::Named)?;
    let ids = asked.words.words().iter().filter(|word| !word.contains('='));
    asked.words.is_plain().then(|| ids.map(|id| (*id).to_owned()).collect())
}

/// What a command must be given of the Cib; without a command, nothing.
pub fn needs(args: &[String]) -> Needs {
    match Asked::read(args) {
        // Plans are made from what runs.
        Ok(asked) if Wish::of(&asked).is_any() => Needs::Histories,
        Ok(asked) if asked.verb.name == "property set" => property::needs(asked.words.words()),
        // Who waits is told what became of the hosts where it ran.
        Ok(asked) if asked.verb.needs == Needs::Named && asked.words.has("--wait") => {
            Needs::Histories
        }
        Ok(asked) => asked.verb.needs,
        Err(_) => Needs::NoCluster,
    }
}
