//! The declaration of a command on the CIB.

use super::session::EditSession;
use crate::args::{ParseStyle, Syntax};
use crate::error::UserError;

/// A command that queries or edits a CIB.
pub struct CibCommand {
    /// Its name and arguments.
    pub syntax: Syntax,
    pub(super) cib_scope: CibScope,
    pub(super) handler: Handler,
    /// Whether these arguments ask for a change, even if there turns out to be nothing to change.
    pub(super) is_change: fn(&[&str]) -> bool,
}

type Handler = fn(&mut EditSession<'_>, &[&str]) -> Result<(), UserError>;

/// How much of the CIB a command reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CibScope {
    /// Nothing, and it needs no daemon either.
    NoCluster,
    /// Nothing: its edits are the same for every configuration.
    Nothing,
    /// The resources that it names; see [`super::EditRequest::excerpt_resource_ids`].
    Named,
    /// Everything but the operation history.
    Configuration,
    /// Everything.
    Histories,
}

impl CibCommand {
    /// A command that changes the CIB.
    pub(super) const fn edit(
        name: &'static str,
        usage: &'static str,
        description: &'static str,
        handler: Handler,
    ) -> Self {
        Self::query(name, usage, description, handler).with_change_predicate(|_| true)
    }

    /// A command that only reads it.
    pub(super) const fn query(
        name: &'static str,
        usage: &'static str,
        description: &'static str,
        handler: Handler,
    ) -> Self {
        Self {
            syntax: Syntax::new(name, usage, description, ParseStyle::Edit),
            cib_scope: CibScope::Configuration,
            handler,
            is_change: |_| false,
        }
    }

    pub(super) const fn with_change_predicate(self, is_change: fn(&[&str]) -> bool) -> Self {
        Self { is_change, ..self }
    }

    pub(super) const fn with_cib_scope(self, cib_scope: CibScope) -> Self {
        Self { cib_scope, ..self }
    }

    /// Sets [`Syntax::implied`].
    pub(super) const fn with_implied_flags(mut self, flags: &'static [&'static str]) -> Self {
        self.syntax.implied = flags;
        self
    }
}
