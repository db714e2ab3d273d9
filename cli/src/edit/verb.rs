//! The declaration of a command on the CIB.

use super::work::Work;
use crate::args::{Style, Syntax};
use crate::error::UserError;

/// A command that queries or edits a CIB.
pub struct Verb {
    /// Its name and arguments.
    pub syntax: Syntax,
    pub(super) needs: Needs,
    pub(super) run: Handler,
    /// Whether these arguments ask for a change, even if there turns out to be nothing to change.
    pub(super) changes: fn(&[&str]) -> bool,
}

type Handler = fn(&mut Work<'_>, &[&str]) -> Result<(), UserError>;

/// How much of the CIB a command reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Needs {
    /// Nothing, and it needs no daemon either.
    NoCluster,
    /// Nothing: its edits are the same for every configuration.
    Nothing,
    /// The resources that it names; see [`super::Request::about`].
    Named,
    /// Everything but the operation history.
    Configuration,
    /// Everything.
    Histories,
}

impl Verb {
    /// A command that changes the CIB.
    pub(super) const fn edit(
        name: &'static str,
        takes: &'static str,
        does: &'static str,
        run: Handler,
    ) -> Self {
        Self::question(name, takes, does, run).changing_if(|_| true)
    }

    /// A command that only reads it.
    pub(super) const fn question(
        name: &'static str,
        takes: &'static str,
        does: &'static str,
        run: Handler,
    ) -> Self {
        Self {
            syntax: Syntax::new(name, takes, does, Style::Edit),
            needs: Needs::Configuration,
            run,
            changes: |_| false,
        }
    }

    pub(super) const fn changing_if(self, changes: fn(&[&str]) -> bool) -> Self {
        Self { changes, ..self }
    }

    pub(super) const fn needing(self, needs: Needs) -> Self {
        Self { needs, ..self }
    }

    /// Sets [`Syntax::implied`].
    pub(super) const fn implying(mut self, flags: &'static [&'static str]) -> Self {
        self.syntax.implied = flags;
        self
    }
}
