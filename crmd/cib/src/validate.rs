//! Validates a configuration and reports all findings.
//!
//! Errors keep the configuration from working as intended. Warnings are probable mistakes.

pub mod corosync;
pub(crate) mod frozen;
pub mod ids;
pub(crate) mod movable_addresses;
mod order_cycles;
mod patterns;
mod references;
pub mod unsupported;
mod values;

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Config, Text};
pub use movable_addresses::movable_addresses;

/// A validation error or warning.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The severity.
    pub severity: Severity,
    /// The id of the configuration element that has the problem.
    pub id: Text,
    /// What is wrong.
    pub problem: Problem,
}

/// The severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Severity {
    /// The element will not work as configured.
    Error,
    /// The element is valid, but probably a mistake.
    Warning,
}

/// The kind of problem that validation found in a configuration element.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Problem {
    /// The id is in use elsewhere.
    DuplicateId,
    /// The id has characters that ids must not have.
    BadId,
    /// A reference to an id that does not exist.
    Dangling {
        /// The kind of element that is missing, such as "resource" or "template".
        kind: Text,
        /// The referenced id, which does not exist.
        target: Text,
        /// The id that was probably meant.
        near: Option<Text>,
    },
    /// An element lacks something that it requires.
    Missing {
        /// A description of the missing requirement.
        what: Text,
    },
    /// An invalid value.
    BadValue {
        /// Name of the option.
        name: Text,
        /// The invalid value.
        value: Text,
        /// A description of the valid values.
        expected: Text,
    },
    /// A feature that the schema allows but Rota does not support.
    #[serde(rename = "NotBuilt")]
    Unsupported {
        /// A description of the feature.
        what: Text,
    },
    /// An unknown option.
    UnknownOption {
        /// The name of the unknown option.
        name: Text,
        /// The name that was probably meant.
        near: Option<Text>,
    },
    /// Order constraints form a cycle.
    OrderCycle {
        /// The resources in the cycle; each is ordered after the previous one.
        resources: Vec<Text>,
    },
    /// Two configuration elements contradict or duplicate each other.
    Conflict {
        /// The id of the conflicting element.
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
            Self::Unsupported { what } => {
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

/// Collects validation errors and warnings.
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

/// Finds duplicates in an existing configuration: repeated ids, and recurring operations with the same name and
/// interval, neither of which runs.
pub fn duplicate_findings(config: &Config) -> Vec<Finding> {
    let mut findings = Findings(ids::duplicates(config));
    for primitive in config.all_primitives() {
        let recurring = primitive.operations.ops.iter().filter(|op| op.recurs());
        values::check_intervals(&primitive.id, recurring, &mut findings);
    }
    findings.0
}

/// Returns the validation errors, which cause a configuration change to be refused. Warnings are omitted.
pub fn errors(config: &Config) -> Vec<Finding> {
    frozen::errors_at_level_29(config)
}
