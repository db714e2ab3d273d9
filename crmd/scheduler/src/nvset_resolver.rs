//! Resolves name-value sets and their rules. `rota_cib::value` parses the values.

use std::time::Duration;

use rota_cib::evaluate::{AgentName, RuleContext, resolve_among};
use rota_cib::index::Index;
use rota_cib::nvset::NvSet;
use rota_cib::rule::Rule;

pub(crate) use rota_cib::value::parse_bool as boolean;
use rota_cib::value::{parse_duration, parse_timeout};
use rota_cib::zone::Zone;
use rota_cib::{Cib, Text};
use rota_types::WallTime;
use rustc_hash::FxHashMap;

/// Name-value pairs. The lists are short, so lookup is a linear scan.
pub(crate) type NvPairs = Vec<(Text, Text)>;

/// Looks up the value of `name` in a list of name-value pairs.
pub(crate) fn get<'p>(pairs: &'p [(Text, Text)], name: &str) -> Option<&'p Text> {
    pairs.iter().find(|(n, _)| n == name).map(|(_, v)| v)
}

/// Parses a duration into milliseconds.
pub(crate) fn parse_millis(text: &str) -> Option<u64> {
    parse_duration(text).map(to_millis)
}

/// Parses a timeout into milliseconds. Zero counts as unset.
pub(crate) fn parse_timeout_millis(text: &str) -> Option<u64> {
    parse_timeout(text).map(to_millis)
}

/// Converts a duration to milliseconds, saturating.
pub(crate) fn to_millis(duration: std::time::Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// The inputs of rule evaluation.
#[derive(Clone, Copy, Default)]
pub(crate) struct RuleInputs<'c> {
    /// Attributes of the node.
    pub attributes: Option<&'c FxHashMap<Text, Text>>,
    /// Class, provider and agent.
    pub agent: Option<(&'c str, Option<&'c str>, &'c str)>,
    /// Operation and its interval.
    pub operation: Option<(&'c str, u32)>,
    /// Parameters of the resource (`value-source="param"`).
    pub params: Option<&'c [(Text, Text)]>,
    /// Meta attributes of the resource (`value-source="meta"`).
    pub meta: Option<&'c [(Text, Text)]>,
    /// What the resource pattern of the constraint matched (`%1` … in attribute names).
    pub pattern_captures: &'c [Text],
}

/// Resolves a CIB's name-value sets and rules for one point in time.
pub(crate) struct NvSetResolver<'a> {
    /// The time at which rules are evaluated, in seconds since the Unix epoch.
    pub now: i64,
    /// The time zone for rule dates and hours that specify no zone.
    pub zone: Zone,
    /// Resolves `id-ref` references.
    pub index: Index<'a>,
    /// The next time at which the result of scheduling may change without an event.
    pub next_change: std::cell::Cell<Option<i64>>,
}

impl<'a> NvSetResolver<'a> {
    /// Creates a resolver, and indexes all elements that `id-ref` can refer to.
    pub fn new(cib: &'a Cib, now: i64, zone: &Zone) -> Self {
        Self {
            now,
            zone: zone.clone(),
            index: Index::new(&cib.config),
            next_change: std::cell::Cell::new(None),
        }
    }

    /// The cluster properties alone, without indexing the whole configuration.
    pub fn cluster_properties(cib: &'a Cib, now: i64, zone: &Zone) -> NvPairs {
        let index = Index::for_properties(&cib.config);
        Self { now, zone: zone.clone(), index, next_change: std::cell::Cell::new(None) }
            .properties(cib)
    }

    /// Requests a recheck at a Unix time when a rule changes its result, or a failure or lock expires.
    pub fn recheck_at(&self, at: i64) {
        if at > self.now && self.next_change.get().is_none_or(|known| at < known) {
            self.next_change.set(Some(at));
        }
    }

    /// Adds the values of one element's sets to `into`, keeping existing names.
    ///
    /// `priority_set_id` is the id of a set that takes precedence over all scores.
    pub fn resolve_into(
        &self,
        sets: &[&'a NvSet],
        priority_set_id: Option<&str>,
        context: &RuleInputs<'_>,
        into: &mut NvPairs,
    ) {
        if sets.is_empty() {
            return;
        }
        self.with_rule_context(context, sets, |rule_context, sets| {
            let resolved = resolve_among(sets.iter().copied(), priority_set_id, rule_context);
            resolved.next_change.into_iter().for_each(|at| self.recheck_at(at.0));
            for (name, value) in resolved.pairs {
                if get(into, name).is_none() {
                    into.push((name.clone(), value.clone()));
                }
            }
        });
    }

    /// Whether a rule holds.
    pub fn rule_holds(&self, rule: &Rule, context: &RuleInputs<'_>) -> bool {
        self.with_rule_context(context, rule, |rule_context, rule| {
            rule.next_change(rule_context).into_iter().for_each(|at| self.recheck_at(at.0));
            rule.holds(rule_context)
        })
    }

    /// The properties of the cluster.
    pub fn properties(&self, cib: &'a Cib) -> NvPairs {
        let mut pairs = NvPairs::new();
        let sets: Vec<_> = cib.config.properties.iter().collect();
        self.resolve_into(&sets, Some("cib-bootstrap-options"), &RuleInputs::default(), &mut pairs);
        pairs
    }

    /// Converts `context` to a `RuleContext` and calls `evaluate` with it.
    fn with_rule_context<Q: ?Sized, T>(
        &self,
        context: &RuleInputs<'_>,
        subject: &Q,
        evaluate: impl for<'r> FnOnce(&RuleContext<'r>, &'r Q) -> T,
    ) -> T {
        let attribute = |name: &str| {
            context.attributes.and_then(|list| list.get(name)).map(|value| value.as_str())
        };
        let parameter = |name: &str| {
            context.params.and_then(|pairs| get(pairs, name)).map(|value| value.as_str())
        };
        let meta = |name: &str| {
            context.meta.and_then(|pairs| get(pairs, name)).map(|value| value.as_str())
        };
        let captures: Vec<&str> =
            context.pattern_captures.iter().map(|text| text.as_str()).collect();
        let rule_context = RuleContext {
            now: WallTime(self.now),
            zone: &self.zone,
            index: &self.index,
            attribute: if context.attributes.is_some() { Some(&attribute) } else { None },
            parameter: Some(&parameter),
            meta: Some(&meta),
            agent: context.agent.map(|(class, provider, agent)| AgentName {
                class,
                provider,
                agent,
            }),
            operation: context
                .operation
                .map(|(name, interval_ms)| (name, Duration::from_millis(u64::from(interval_ms)))),
            captures: &captures,
        };
        evaluate(&rule_context, subject)
    }
}

/// Whether a value of one of these sets can depend on the node.
pub(crate) fn depends_on_node<'a>(sets: &[&'a NvSet], index: &Index<'a>) -> bool {
    sets.iter()
        .filter_map(|set| index.resolve_set(set)?.rule.as_ref())
        .any(rule_uses_node_attributes)
}

/// Whether a rule may test node attributes. An `id-ref` is not followed, because references can form cycles; it counts
/// as true, which costs only time.
fn rule_uses_node_attributes(rule: &rota_cib::rule::Rule) -> bool {
    use rota_cib::rule::Condition;
    rule.id_ref.is_some()
        || rule.conditions.iter().any(|condition| match condition {
            Condition::Rule(inner) => rule_uses_node_attributes(inner),
            Condition::Attribute(_) => true,
            Condition::Date(_) | Condition::Resource { .. } | Condition::Operation { .. } => false,
        })
}

/// Whether a rule may compare against resource parameters. A rule with an `id-ref` is assumed to.
pub(crate) fn rule_uses_params(rule: &rota_cib::rule::Rule) -> bool {
    use rota_cib::rule::Condition;
    rule.id_ref.is_some()
        || rule.conditions.iter().any(|condition| match condition {
            Condition::Rule(inner) => rule_uses_params(inner),
            Condition::Attribute(test) => test.value_source.as_deref() == Some("param"),
            Condition::Date(_) | Condition::Resource { .. } | Condition::Operation { .. } => false,
        })
}
