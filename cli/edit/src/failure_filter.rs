//! The failure filter that `failcount`, `cleanup` and `--wait` share.

use std::collections::BTreeSet;

use rota_cib::change::OperationFilter;
use rota_cib::status::OperationRecord;
use rota_cib::value::parse_duration;
use rota_cib::{Cib, Text};
use rota_types::strip_instance_suffix;

use super::name_value;
use crate::error::UserError;

/// Selects failures. An unset field matches all.
#[derive(Clone, Copy)]
pub struct FailureFilter<'a> {
    /// The resource as given, which may be a group or clone.
    pub resource: Option<&'a str>,
    /// The node name.
    pub node: Option<&'a str>,
    /// The operation, and optionally its interval in milliseconds.
    pub operation: Option<(&'a str, Option<u32>)>,
}

impl<'a> FailureFilter<'a> {
    /// Parses `[RESOURCE] [node=NODE] [operation=OPERATION [interval=TIME]]`.
    ///
    /// # Errors
    /// On a syntax error. Names are not checked for existence.
    pub fn parse(args: &[&'a str]) -> Result<Self, UserError> {
        let (resource, options) = match args.split_first() {
            // Drop the instance number.
            Some((resource, options)) if !resource.contains('=') => {
                (Some(strip_instance_suffix(resource)), options)
            }
            _ => (None, args),
        };
        let mut options = name_value::parse_pairs(options)?;
        options.iter().try_for_each(|(name, value)| name_value::require_values(name, &[value]))?;
        let node = name_value::take_option(&mut options, "node");
        let name = name_value::take_option(&mut options, "operation");
        let interval = name_value::take_option(&mut options, "interval");
        if interval.is_some() && name.is_none() {
            return Err(UserError::refused("'interval' needs 'operation'", "add operation=ACTION"));
        }
        let interval_ms = interval.map(parse_interval_ms).transpose()?;
        name_value::reject_unknown_options(&options, &["node", "operation", "interval"])?;
        Ok(Self { resource, node, operation: name.map(|name| (name, interval_ms)) })
    }

    /// Whether the filter matches an operation. `None` is a fail count without an operation.
    pub fn matches_operation(&self, operation: Option<(&str, u32)>) -> bool {
        let Some((wanted, interval)) = self.operation else { return true };
        operation.is_some_and(|(name, interval_ms)| {
            name == wanted && interval.is_none_or(|wanted| wanted == interval_ms)
        })
    }

    /// The operation filter for a cleanup.
    pub fn operation_filter(&self) -> OperationFilter {
        self.operation.map_or(OperationFilter::Failed, |(name, interval_ms)| {
            OperationFilter::FailuresOf { operation: name.into(), interval_ms }
        })
    }

    /// The primitives with a failure that matches the node and operation.
    pub fn failed_resources<'c>(&self, cib: &'c Cib) -> BTreeSet<&'c str> {
        let is_selected = |record: &OperationRecord| {
            self.matches_operation(Some((&record.operation, record.interval_ms)))
        };
        self.failures_on_nodes(cib)
            .filter(|(_, record)| is_selected(record))
            .map(|(id, _)| id)
            .collect()
    }

    /// A warning if the operation filter matches none of these primitives' failures. A misspelt operation cannot be
    /// refused, because agents may define actions with any name.
    pub fn no_match_warning(&self, cib: &Cib, resources: &BTreeSet<Text>) -> Option<String> {
        let (name, interval_ms) = self.operation?;
        let is_target = |id: &str| resources.iter().any(|one| strip_instance_suffix(one) == id);
        let target_failures = self.failures_on_nodes(cib).filter(|(id, _)| is_target(id));
        let records: Vec<&OperationRecord> = target_failures.map(|(_, record)| record).collect();
        if records.is_empty() || self.failed_resources(cib).into_iter().any(is_target) {
            return None;
        }
        let describe = |record: &OperationRecord| {
            format_operation(&record.operation, Some(record.interval_ms).filter(|ms| *ms > 0))
        };
        let failed: BTreeSet<String> = records.into_iter().map(describe).collect();
        Some(format!(
            "warning: no failed '{}' is recorded; these failures remain: {}",
            format_operation(name, interval_ms),
            Vec::from_iter(failed).join(", ")
        ))
    }

    /// The primitive and operation of each failure on the selected nodes.
    pub fn failures_on_nodes<'c>(
        &self,
        cib: &'c Cib,
    ) -> impl Iterator<Item = (&'c str, &'c OperationRecord)> {
        let states = cib.status.nodes.iter();
        let states = states.filter(|state| self.node.is_none_or(|node| state.uname == node));
        states.flat_map(|state| &state.history).flat_map(|history| {
            let failed = history.operations.iter().filter(|record| record.has_failed());
            failed.map(|record| (strip_instance_suffix(&history.id), record))
        })
    }
}

/// An operation in the syntax of `operation=`.
fn format_operation(name: &str, interval_ms: Option<u32>) -> String {
    match interval_ms {
        None => name.to_owned(),
        Some(ms) if ms % 1000 == 0 => format!("{name} interval={}s", ms / 1000),
        Some(ms) => format!("{name} interval={ms}ms"),
    }
}

fn parse_interval_ms(text: &str) -> Result<u32, UserError> {
    let time = parse_duration(text)
        .ok_or_else(|| UserError::refused(format!("'{text}' is not a valid time"), "write 10s"))?;
    Ok(u32::try_from(time.as_millis()).unwrap_or(u32::MAX))
}
