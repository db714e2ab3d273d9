//! Command-line parsing with clap. This module knows no command.
//!
//! Each command declares a [`Syntax`] beside its handler. From these, `tree` builds the clap commands that parse
//! options and provide help, the manual page and completion. Handlers parse pcs's positional tails themselves.

mod arguments;
mod command;
mod forms;
mod man;
mod options;
mod parse;
mod syntax;
mod tree;

pub use arguments::{Arguments, Words};
pub use command::{Command, Target};
pub use man::manual;
pub use parse::{find, help_topic, parse};
pub use syntax::{Style, Syntax};
pub use tree::{Groups, descend, tree};
