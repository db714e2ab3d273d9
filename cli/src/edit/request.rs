//! A parsed command on the CIB.

use super::forecast::Forecast;
use super::verb::{Needs, Verb};
use super::work::{Context, Outcome, Work};
use super::{property, spelling, verbs};
use crate::args::{self, Arguments};
use crate::error::UserError;

/// A command with its arguments. The cluster, a file and a dry run all get their edit from [`Request::run`].
pub struct Request {
    /// The command.
    pub verb: &'static Verb,
    /// Its arguments.
    pub arguments: Arguments,
}

impl Request {
    /// Parses a command line that Rota itself has composed.
    pub fn parse(args: &[String]) -> Result<Self, UserError> {
        let (verbs, syntaxes): (Vec<_>, Vec<_>) = verbs().map(|verb| (verb, &verb.syntax)).unzip();
        let (index, arguments) = args::parse(&syntaxes, args)?;
        Ok(Self { verb: verbs[index], arguments })
    }

    /// Computes the command's output and changes.
    pub fn run(&self, context: &Context<'_>) -> Result<Outcome, UserError> {
        let words = self.arguments.words();
        let mut work = Work::new(context, &words);
        let given = spelling::with_known_nodes(&work, &self.verb.syntax, words.words());
        let given: Vec<&str> = given.iter().map(String::as_str).collect();
        (self.verb.run)(&mut work, &given).map_err(|error| match error {
            UserError::Form => UserError::Usage(self.verb.syntax.forms()),
            error => error,
        })?;
        let forecast = Forecast::of(self.verb, &words);
        let outcome = work.finish()?;
        if forecast.is_any() { forecast.consider(context, outcome, &given) } else { Ok(outcome) }
    }

    /// The command's name, its positional arguments, and the names of its options.
    pub fn line(&self) -> Vec<String> {
        let options = self.arguments.options.iter().map(|(name, _)| (*name).to_owned());
        self.verb
            .syntax
            .path()
            .map(str::to_owned)
            .chain(self.arguments.tail.iter().cloned())
            .chain(options)
            .collect()
    }

    /// Whether it asks for a change, even if there turns out to be nothing to change.
    pub fn is_change(&self) -> bool {
        let words = self.arguments.words();
        (self.verb.changes)(words.words()) && !words.has("--dry-run") && !words.has("--simulate")
    }

    /// The resources whose [`rota_cib::Config::excerpt`] is enough for this command. Any option needs the whole CIB.
    pub fn about(&self) -> Option<Vec<String>> {
        let ids = self.arguments.tail.iter().filter(|word| !word.contains('='));
        (self.verb.needs == Needs::Named && self.arguments.options.is_empty())
            .then(|| ids.cloned().collect())
    }

    /// How much of the CIB it reads.
    pub fn needs(&self) -> Needs {
        let words = self.arguments.words();
        match self.verb.needs {
            _ if Forecast::of(self.verb, &words).is_any() => Needs::Histories,
            _ if self.verb.syntax.name == "property set" => property::needs(words.words()),
            // The report after the wait names the nodes where the resource ran.
            Needs::Named if words.has("--wait") => Needs::Histories,
            needs => needs,
        }
    }
}
