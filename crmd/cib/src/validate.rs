//! Validates a configuration and reports all findings.
//!
//! Errors keep the configuration from working as intended. Warnings are probable mistakes.

pub mod corosync;
pub(crate) mod frozen;
pub mod ids;
mod order_cycles;
mod patterns;
mod references;
pub mod unsupported;
mod values;

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Config, Text};

pub use crate::compat::validate_aliases::*;

/// A validation error or warning.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The severity.
    pub severity: Severity,
    /// The id of the element that it is about.
    pub id: Text,
    /// What is wrong.
    pub problem: Problem,
}

/// The severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Severity {
    /// The element will not work as configured.
    Error,
    /// It is legal, and probably a mistake.
    Warning,
}

/// What is wrong.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Problem {
    /// The id is in use elsewhere.
    DuplicateId,
    /// The id has characters that ids must not have.
    BadId,
    /// A reference to an id that does not exist.
    Dangling {
        /// What kind of thing is missing.
        kind: Text,
        /// Its id.
        target: Text,
        /// The id that was probably meant.
        near: Option<Text>,
    },
    /// An element lacks something that it requires.
    Missing {
        /// What is missing.
        what: Text,
    },
    /// An invalid value.
    BadValue {
        /// Name of the option.
        name: Text,
        /// Its value.
        value: Text,
        /// A description of the valid values.
        expected: Text,
    },
    /// A feature that the schema allows but Rota does not support.
    NotBuilt {
        /// A description of the feature.
        what: Text,
    },
    /// An unknown option.
    UnknownOption {
        /// Its name.
        name: Text,
        /// The name that was probably meant.
        near: Option<Text>,
    },
    /// Order constraints form a cycle.
    OrderCycle {
        /// The resources in the order in which each waits for the one before.
        resources: Vec<Text>,
    },
    /// Two items contradict each other or say the same.
    Conflict {
        /// The other one's id.
        with: Text,
        /// A description of the conflict.
        why: Text,
    },
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "'{}': {}", self.id, self.problem)
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let did_you_mean = |f: &mut fmt::Formatter<'_>, suggestion: &Option<Text>| match suggestion
        {
            Some(suggestion) => write!(f, "; did you mean '{suggestion}'?"),
            None => Ok(()),
        };
        match self {
            Self::DuplicateId => f.write_str("the id is in use already, choose another one"),
            Self::BadId => f.write_str(
                "ids begin with a letter or '_', followed by letters, digits, '-', '_' and '.'",
            ),
            Self::Dangling { kind, target, near: suggestion } => {
                write!(f, "refers to the {kind} '{target}', which does not exist")?;
                did_you_mean(f, suggestion)
            }
            Self::Missing { what } => write!(f, "needs {what}"),
            Self::BadValue { name, value, expected } => {
                write!(f, "'{value}' is not a valid value for '{name}', give {expected}")
            }
            Self::NotBuilt { what } => {
                write!(f, "{what} is not supported; remove it")
            }
            Self::UnknownOption { name, near: suggestion } => {
                write!(f, "unknown option '{name}'")?;
                did_you_mean(f, suggestion)
            }
            Self::OrderCycle { resources } => {
                write!(f, "the ordering constraints form a cycle: {}", resources.join(" -> "))
            }
            Self::Conflict { with, why } => write!(f, "{why} (see '{with}')"),
        }
    }
}

/// Where findings are collected.
#[derive(Default)]
struct Findings(Vec<Finding>);

impl Findings {
    fn error(&mut self, id: &str, problem: Problem) {
        self.0.push(Finding { severity: Severity::Error, id: id.into(), problem });
    }

    fn warning(&mut self, id: &str, problem: Problem) {
        self.0.push(Finding { severity: Severity::Warning, id: id.into(), problem });
    }
}

/// Everything that is wrong with a configuration, errors first.
pub fn validate(config: &Config) -> Vec<Finding> {
    let mut findings = Findings::default();
    ids::check(config, &mut findings);
    references::check(config, &mut findings);
    patterns::check(config, &mut findings);
    values::check(config, &mut findings);
    order_cycles::check(config, &mut findings);
    unsupported::check(config, &mut findings);
    corosync::check(config, &mut findings);
    let mut findings = findings.0;
    findings.sort_by_key(|finding| finding.severity);
    findings
}

/// Problems that may already be in a configuration and affect more than one element: duplicate ids, and recurring
/// operations with the same name and interval, of which neither runs.
pub fn duplicate_findings(config: &Config) -> Vec<Finding> {
    let mut findings = Findings(ids::duplicates(config));
    for primitive in config.all_primitives() {
        let recurring = primitive.operations.ops.iter().filter(|op| op.recurs());
        values::check_intervals(&primitive.id, recurring, &mut findings);
    }
    findings.0
}

/// The errors only: what keeps a change of the configuration from being accepted.
pub fn errors(config: &Config) -> Vec<Finding> {
    frozen::errors_at_level_29(config)
}
