//! The tests of the module `access`.

mod command_line;
mod redaction;
mod roles;
