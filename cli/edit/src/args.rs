//! Command-line parsing with clap. The commands themselves are declared in other modules.
//!
//! Each command declares a [`Syntax`] beside its handler. From these, `build_tree` builds the clap commands that parse
//! options and provide help, the manual page and completion. Handlers parse their pcs-style positional arguments
//! themselves.

mod arguments;
mod man;
mod option_help;
mod parse;
mod syntax;
mod tree;
mod usage;

pub use arguments::{Arguments, CommandArgs};
pub use man::render_man_page;
pub use parse::{find_command, help_topic, parse};
pub use syntax::{ParseStyle, Syntax};
pub use tree::{GroupDescriptions, build_tree, deepest_subcommand};
