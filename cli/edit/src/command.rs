//! The declaration of a command on the CIB.

use super::session::EditSession;
use crate::args::{ParseStyle, Syntax};
use crate::error::UserError;

/// A command that queries or edits a CIB.
pub struct CibCommand {
    /// The command's name and accepted arguments.
    pub syntax: Syntax,
    pub(super) cib_scope: CibScope,
    pub(super) handler: Handler,
    /// Tests whether the command's arguments request a change, even one that turns out to be a no-op.
    pub(super) is_change: fn(&[&str]) -> bool,
}

type Handler = fn(&mut EditSession<'_>, &[&str]) -> Result<(), UserError>;

/// How much of the CIB a command reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CibScope {
    /// The command needs neither the CIB nor a running daemon.
    NoCluster,
    /// The command does not read the CIB, because its edits do not depend on the current configuration.
    Nothing,
    /// The command reads only the resources that it names; see [`super::EditRequest::excerpt_resource_ids`].
    Named,
    /// The command reads the whole CIB except the operation history.
    Configuration,
    /// The command reads the whole CIB, including the operation history.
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

    /// Declares a command that only reads the CIB.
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

    /// Sets [`Syntax::implied`]: the pcs flags that are accepted but have no effect.
    pub(super) const fn with_implied_flags(mut self, flags: &'static [&'static str]) -> Self {
        self.syntax.implied = flags;
        self
    }
}
