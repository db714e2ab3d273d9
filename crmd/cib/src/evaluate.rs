//! Evaluates rules, and resolves name-value sets that contain rules.
//!
//! The semantics follow "Pacemaker Explained", chapter "Rules". All inputs, including the time, are arguments.

use std::cmp::Ordering;
use std::time::Duration;

use rota_types::WallTime;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::date::{self, DateSpec};
use crate::index::Index;
use crate::nvset::NvSet;
use crate::rule::{AttributeTest, BooleanOp, Comparison, Condition, DateTest, Rule, ValueKind};
use crate::value::parse_duration;
use crate::zone::{self, Zone};
use crate::{Score, Text};

/// A source of values by name.
pub type Lookup<'a> = &'a dyn Fn(&str) -> Option<&'a str>;

/// The inputs of rule evaluation. A condition on a missing input is false.
#[derive(Clone, Copy)]
pub struct RuleContext<'a> {
    /// The time at which rules are evaluated.
    pub now: WallTime,
    /// The time zone for hours, weekdays and dates without a zone.
    pub zone: &'a Zone,
    /// Resolves `id-ref` references to rules, sets and pairs.
    pub index: &'a Index<'a>,
    /// The node's attributes, with the built-in ones (`#uname`, `#kind` …).
    pub attribute: Option<Lookup<'a>>,
    /// The resource's parameters, for `value-source="param"`.
    pub parameter: Option<Lookup<'a>>,
    /// The resource's meta attributes, for `value-source="meta"`.
    pub meta: Option<Lookup<'a>>,
    /// The resource's agent.
    pub agent: Option<AgentName<'a>>,
    /// Name and interval of the operation.
    pub operation: Option<(&'a str, Duration)>,
    /// The capture groups of the constraint's `rsc-pattern`, starting with the whole match. `%1` in an attribute name
    /// expands to the first group.
    pub captures: &'a [&'a str],
}

/// The class, provider and name of a resource agent, which resource expressions in rules match against.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AgentName<'a> {
    /// Class, such as `ocf`.
    pub class: &'a str,
    /// Provider, if the class has any.
    pub provider: Option<&'a str>,
    /// The agent's name.
    pub agent: &'a str,
}

impl<'a> RuleContext<'a> {
    /// Creates a context for the time `now`, without a node, resource or operation.
    pub fn new(now: WallTime, index: &'a Index<'a>) -> Self {
        Self {
            now,
            zone: &zone::UTC,
            index,
            attribute: None,
            parameter: None,
            meta: None,
            agent: None,
            operation: None,
            captures: &[],
        }
    }
}

/// The maximum depth of nested and referenced rules.
const RULE_DEPTH_MAX: usize = 64;

/// The cached results of referenced rules, by id and depth.
type RuleCache<T> = FxHashMap<(crate::Text, usize), T>;

/// Evaluates a reference once per depth. Rules that each refer twice to the next would otherwise take
/// exponential time.
fn evaluate_cached<T: Copy>(
    rule: &Rule,
    depth: usize,
    cache: &mut RuleCache<T>,
    evaluate: impl FnOnce(&mut RuleCache<T>) -> T,
) -> T {
    let Some(key) = rule.id_ref.clone().map(|id| (id, depth)) else { return evaluate(cache) };
    let result = cache.get(&key).copied().unwrap_or_else(|| evaluate(cache));
    cache.insert(key, result);
    result
}

impl Rule {
    /// Whether the rule holds. A reference to a rule that does not exist never holds.
    pub fn holds(&self, context: &RuleContext<'_>) -> bool {
        self.holds_at_depth(context, 0, &mut RuleCache::default())
    }

    fn holds_at_depth(
        &self,
        context: &RuleContext<'_>,
        depth: usize,
        cache: &mut RuleCache<bool>,
    ) -> bool {
        let Some(rule) = context.index.resolve_rule(self).filter(|_| depth < RULE_DEPTH_MAX) else {
            return false;
        };
        let mut results = rule.conditions.iter().map(|condition| match condition {
            Condition::Rule(inner) => evaluate_cached(inner, depth, cache, |cache| {
                inner.holds_at_depth(context, depth + 1, cache)
            }),
            Condition::Attribute(test) => test.holds(context),
            Condition::Date(test) => test.holds(context),
            Condition::Resource { class, provider, agent, .. } => {
                resource_matches(context, class, provider, agent)
            }
            Condition::Operation { name, interval, .. } => {
                operation_matches(context, name, interval.as_deref())
            }
        });
        match rule.boolean_op {
            Some(BooleanOp::Or) => results.any(|holds| holds),
            Some(BooleanOp::And) | None => results.all(|holds| holds),
        }
    }

    /// The next time at which the result may change; `None` if the rule has no future dates.
    pub fn next_change(&self, context: &RuleContext<'_>) -> Option<WallTime> {
        self.next_change_at_depth(context, 0, &mut RuleCache::default()).map(WallTime)
    }

    fn next_change_at_depth(
        &self,
        context: &RuleContext<'_>,
        depth: usize,
        cache: &mut RuleCache<Option<i64>>,
    ) -> Option<i64> {
        let rule = context.index.resolve_rule(self).filter(|_| depth < RULE_DEPTH_MAX)?;
        let changes = rule.conditions.iter().filter_map(|condition| match condition {
            Condition::Rule(inner) => evaluate_cached(inner, depth, cache, |cache| {
                inner.next_change_at_depth(context, depth + 1, cache)
            }),
            Condition::Date(test) => test.next_change(context),
            Condition::Attribute(_) | Condition::Resource { .. } | Condition::Operation { .. } => {
                None
            }
        });
        changes.min()
    }
}

fn resource_matches(
    context: &RuleContext<'_>,
    class: &Option<Text>,
    provider: &Option<Text>,
    agent: &Option<Text>,
) -> bool {
    let Some(actual) = context.agent else { return false };
    let fits = |expected: &Option<Text>, actual: Option<&str>| match expected {
        Some(expected) => Some(expected.as_str()) == actual,
        None => true,
    };
    fits(class, Some(actual.class))
        && fits(provider, actual.provider)
        && fits(agent, Some(actual.agent))
}

fn operation_matches(context: &RuleContext<'_>, name: &str, interval: Option<&str>) -> bool {
    let Some((actual_name, actual_interval)) = context.operation else { return false };
    name == actual_name && interval.is_none_or(|text| parse_duration(text) == Some(actual_interval))
}

impl AttributeTest {
    fn holds(&self, context: &RuleContext<'_>) -> bool {
        let name = expand_captures(&self.attribute, context.captures);
        let actual = context.attribute.and_then(|lookup| lookup(&name));
        let expected = self.value.as_deref();
        let expected = match self.value_source.as_deref() {
            Some("param") => expected.and_then(|name| context.parameter?(name)),
            Some("meta") => expected.and_then(|name| context.meta?(name)),
            _ => expected,
        };
        match self.operation {
            Comparison::Defined => actual.is_some(),
            Comparison::NotDefined => actual.is_none(),
            Comparison::Eq => self.compare(actual, expected) == Some(Ordering::Equal),
            Comparison::Ne => self.compare(actual, expected) != Some(Ordering::Equal),
            Comparison::Lt => self.compare(actual, expected) == Some(Ordering::Less),
            Comparison::Gt => self.compare(actual, expected) == Some(Ordering::Greater),
            Comparison::Lte => {
                matches!(self.compare(actual, expected), Some(Ordering::Less | Ordering::Equal))
            }
            Comparison::Gte => {
                matches!(self.compare(actual, expected), Some(Ordering::Greater | Ordering::Equal))
            }
        }
    }

    /// Compares two values. Missing values are incomparable, except that two are equal under `eq` and `ne`.
    fn compare(&self, actual: Option<&str>, expected: Option<&str>) -> Option<Ordering> {
        let (actual, expected) = match (actual, expected) {
            (None, None) if matches!(self.operation, Comparison::Eq | Comparison::Ne) => {
                return Some(Ordering::Equal);
            }
            (Some(actual), Some(expected)) => (actual, expected),
            _ => return None,
        };
        match self.kind.unwrap_or_else(|| self.default_kind(actual, expected)) {
            ValueKind::String => None,
            ValueKind::Integer => {
                compare_parsed::<i64>(integer_part(actual), integer_part(expected))
            }
            ValueKind::Number => compare_parsed::<f64>(actual, expected),
            ValueKind::Version => Some(compare_versions(actual, expected)),
        }
        // Values that are not numbers compare as strings.
        .or_else(|| Some(compare_texts(actual, expected)))
    }

    /// The default type: numeric for ordering comparisons, otherwise string.
    fn default_kind(&self, actual: &str, expected: &str) -> ValueKind {
        match self.operation {
            Comparison::Lt | Comparison::Lte | Comparison::Gt | Comparison::Gte => {
                if actual.contains('.') || expected.contains('.') {
                    ValueKind::Number
                } else {
                    ValueKind::Integer
                }
            }
            Comparison::Eq | Comparison::Ne | Comparison::Defined | Comparison::NotDefined => {
                ValueKind::String
            }
        }
    }
}

/// A number without its fraction: as an integer, 1.9 is 1.
fn integer_part(text: &str) -> &str {
    text.split_once('.').map_or(text, |(whole, _)| whole)
}

fn compare_parsed<T: std::str::FromStr + PartialOrd>(a: &str, b: &str) -> Option<Ordering> {
    a.trim().parse::<T>().ok()?.partial_cmp(&b.trim().parse::<T>().ok()?)
}

fn compare_texts(a: &str, b: &str) -> Ordering {
    let lower = |text: &'_ str| text.bytes().map(|b| b.to_ascii_lowercase()).collect::<Vec<_>>();
    lower(a).cmp(&lower(b))
}

/// Compares dotted version numbers component by component. A missing component counts as 0.
fn compare_versions(a: &str, b: &str) -> Ordering {
    let parts = |text: &str| -> Vec<u64> {
        text.split('.')
            .map(|part| {
                let digits = part.bytes().take_while(u8::is_ascii_digit).count();
                part[..digits].parse().unwrap_or(0)
            })
            .collect()
    };
    let (mut a, mut b) = (parts(a), parts(b));
    let length = a.len().max(b.len());
    a.resize(length, 0);
    b.resize(length, 0);
    a.cmp(&b)
}

/// Replaces `%0` to `%9` in `name` with the pattern's capture groups.
fn expand_captures<'n>(name: &'n str, captures: &[&str]) -> std::borrow::Cow<'n, str> {
    if captures.is_empty() || !name.contains('%') {
        return name.into();
    }
    let mut expanded = String::with_capacity(name.len());
    let mut chars = name.chars().peekable();
    while let Some(c) = chars.next() {
        match chars.peek().and_then(|next| next.to_digit(10)) {
            Some(group) if c == '%' => {
                chars.next();
                expanded.push_str(captures.get(group as usize).copied().unwrap_or_default());
            }
            _ => expanded.push(c),
        }
    }
    expanded.into()
}

impl DateTest {
    /// The start and end in Unix time; `None` if either is invalid.
    fn time_range(&self, context: &RuleContext<'_>) -> Option<(Option<i64>, Option<i64>)> {
        let parse = |text: &Option<Text>| match text {
            None => Some(None),
            Some(text) => date::parse(text, context.zone).map(Some),
        };
        let (start, mut end) = (parse(&self.start)?, parse(&self.end)?);
        if let (Some(start), None, Some(duration)) = (start, end, &self.duration) {
            end = Some(date::add_duration(start, duration)?);
        }
        Some((start, end))
    }

    fn holds(&self, context: &RuleContext<'_>) -> bool {
        let now = context.now.0;
        let Some((start, end)) = self.time_range(context) else { return false };
        match self.operation.as_str() {
            "gt" => start.is_some_and(|start| now > start),
            "lt" => end.is_some_and(|end| now < end),
            "in_range" | "in-range" => {
                (start.is_some() || end.is_some())
                    && start.is_none_or(|start| now >= start)
                    && end.is_none_or(|end| now <= end)
            }
            "date_spec" => self.date_spec().is_some_and(|c| c.matches(now, context.zone)),
            _ => false,
        }
    }

    fn date_spec(&self) -> Option<DateSpec> {
        DateSpec::parse(self.spec.as_ref()?)
    }

    fn next_change(&self, context: &RuleContext<'_>) -> Option<i64> {
        let (start, end) = self.time_range(context)?;
        let changes = match self.operation.as_str() {
            "gt" => [start.map(|start| start + 1), None],
            "lt" => [end, None],
            "in_range" | "in-range" => [start, end.map(|end| end + 1)],
            "date_spec" => [self.date_spec()?.next_change(context.now.0, context.zone), None],
            _ => [None, None],
        };
        changes.into_iter().flatten().filter(|at| *at > context.now.0).min()
    }
}

/// The effective values of a list of name-value sets, with scores, rules and references applied.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ResolvedValues<'a> {
    /// Names and values, in the order in which they were found; each name once.
    pub pairs: Vec<(&'a Text, &'a Text)>,
    /// When the result of one of the sets' rules may next change.
    pub next_change: Option<WallTime>,
}

impl<'a> ResolvedValues<'a> {
    /// The value of a name.
    pub fn get(&self, name: &str) -> Option<&'a Text> {
        self.pairs.iter().find(|(key, _)| *key == name).map(|(_, value)| *value)
    }
}

/// Merges name-value sets; the first value found for a name wins. The set `priority_set_id` is searched first, then the
/// others by descending score. Of two sets with equal scores, the later one is searched first.
///
/// As observed in Pacemaker 2.1.5 and 3.0.2, the later of two equally scored sets wins, and within a set the earlier
/// pair wins. Pairs without a value and sets whose rule is false are skipped.
pub fn resolve<'a>(
    sets: &'a [NvSet],
    priority_set_id: Option<&str>,
    context: &RuleContext<'a>,
) -> ResolvedValues<'a> {
    resolve_among(sets, priority_set_id, context)
}

/// Like [`resolve`], for sets that are not in one slice.
pub fn resolve_among<'a>(
    sets: impl IntoIterator<Item = &'a NvSet, IntoIter: DoubleEndedIterator>,
    priority_set_id: Option<&str>,
    context: &RuleContext<'a>,
) -> ResolvedValues<'a> {
    let mut found: Vec<&NvSet> =
        sets.into_iter().rev().filter_map(|s| context.index.resolve_set(s)).collect();
    found.sort_by_key(|set| {
        let is_first = priority_set_id.is_some() && set.id.as_deref() == priority_set_id;
        (!is_first, -set.score.unwrap_or(Score::ZERO).value())
    });
    let mut resolved = ResolvedValues::default();
    let mut names: FxHashSet<&str> = FxHashSet::default();
    for set in found {
        if let Some(rule) = &set.rule {
            let change = rule.next_change(context);
            resolved.next_change = resolved.next_change.into_iter().chain(change).min();
            if !rule.holds(context) {
                continue;
            }
        }
        for pair in &set.pairs {
            let Some(target) = context.index.resolve_pair(pair) else { continue };
            // A reference may give the value another name.
            let Some(name) = pair.name.as_ref().or(target.name.as_ref()) else { continue };
            // The value `#default` means that this set leaves the name unset.
            let Some(value) = target.value.as_ref().filter(|v| *v != "#default") else { continue };
            if names.insert(name) {
                resolved.pairs.push((name, value));
            }
        }
    }
    resolved
}
