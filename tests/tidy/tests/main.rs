//! The integration tests of `rota-tidy`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod docs_coverage;
mod frozen_rules;
mod layers;
mod markdown_links;
mod source;
mod source_rules;
mod test_layout;
