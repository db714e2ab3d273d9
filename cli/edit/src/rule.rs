//! Parses rule expressions in pcs syntax, such as `haproxy-role eq true and date gt 2030-01-01`.
//!
//! ```text
//! expression: defined|not_defined NAME
//!           | NAME lt|gt|lte|gte|eq|ne [string|integer|number|version] VALUE
//!           | date gt|lt DATE | date in_range [DATE] to DATE | date in_range DATE to duration NAME=VALUE…
//!           | date-spec NAME=VALUE… | resource [CLASS]:[PROVIDER]:[AGENT] | op NAME [interval=TIME]
//!           | expression and|or expression | ( expression )
//! ```
//! As in pcs, `and` and `or` have equal precedence and apply from left to right.

use rota_cib::Text;
use rota_cib::date;
use rota_cib::id_generator::IdGenerator;
use rota_cib::rule::{AttributeTest, BooleanOp, Comparison, Condition, DateTest, Rule, ValueKind};
use rota_cib::zone::Zone;

use crate::error::UserError;

/// The kinds of condition that a rule's context allows.
#[derive(Clone, Copy)]
pub(super) struct AllowedConditions {
    resource: bool,
    operation: bool,
}

impl AllowedConditions {
    /// The conditions allowed in the rules of location constraints.
    pub(super) const LOCATION: Self = Self { resource: false, operation: false };
    /// The conditions allowed in the rules of resource defaults.
    pub(super) const RESOURCE_DEFAULTS: Self = Self { resource: true, operation: false };
    /// The conditions allowed in the rules of operation defaults.
    pub(super) const OPERATION_DEFAULTS: Self = Self { resource: true, operation: true };
}

/// A parsed expression without ids.
#[derive(Clone, Debug, PartialEq)]
enum RuleExpr {
    Attribute(AttributeTest),
    Date(DateTest),
    Resource([Option<Text>; 3]),
    Operation(Text, Option<Text>),
    And(Vec<RuleExpr>),
    Or(Vec<RuleExpr>),
}

impl RuleExpr {
    fn depth(&self) -> usize {
        match self {
            Self::And(parts) | Self::Or(parts) => {
                1 + parts.iter().map(Self::depth).max().unwrap_or(0)
            }
            _ => 0,
        }
    }
}

fn nesting_error() -> UserError {
    UserError::refused(
        format!("the rule exceeds the limit of {DEPTH_MAX} nested levels"),
        "use fewer brackets",
    )
}

/// Reads an expression; the rule and its conditions get ids that begin with `id_prefix`.
pub(super) fn parse(
    args: &[&str],
    id_prefix: &str,
    allowed: AllowedConditions,
    ids: &mut IdGenerator,
) -> Result<Rule, UserError> {
    // The whole rule may also be given as a single quoted argument.
    let args: Vec<&str> = match args {
        [whole] => whole.split_whitespace().collect(),
        args => args.to_vec(),
    };
    let tokens = tokenize(&args);
    let mut parser = RuleParser { tokens: &tokens, position: 0, depth: 0, allowed };
    let expr = parser.parse_expression()?;
    if let Some(word) = parser.peek() {
        return Err(syntax_error(word, "join expressions by 'and' or 'or'"));
    }

    let id = ids.generate(id_prefix);
    Ok(build_rule(expr, id, ids))
}

/// Splits arguments into tokens, making each leading or trailing parenthesis a separate token.
fn tokenize<'a>(args: &[&'a str]) -> Vec<&'a str> {
    let mut tokens = Vec::new();
    for word in args {
        let inner = word.trim_start_matches('(');
        tokens.extend(std::iter::repeat_n("(", word.len() - inner.len()));
        let core = inner.trim_end_matches(')');
        if !core.is_empty() {
            tokens.push(core);
        }
        tokens.extend(std::iter::repeat_n(")", inner.len() - core.len()));
    }
    tokens
}

/// The word in lower case if it is a keyword, and otherwise unchanged.
fn keyword(word: &str) -> &str {
    const KEYWORDS: &str = "and or defined not_defined date date-spec resource op lt gt lte gte eq ne in_range to \
                            duration string integer number version";
    KEYWORDS.split(' ').find(|known| known.eq_ignore_ascii_case(word)).unwrap_or(word)
}

fn has_type(value: &str, type_name: &str) -> bool {
    match type_name {
        "integer" => value.parse::<i64>().is_ok(),
        "number" => value.parse::<f64>().is_ok_and(f64::is_finite),
        "version" => value.split('.').all(|part| part.parse::<u64>().is_ok()),
        _ => true,
    }
}

fn syntax_error(arg: &str, advice: &str) -> UserError {
    UserError::refused(format!("syntax error in the rule at '{arg}'"), advice)
}

struct RuleParser<'t, 'a> {
    tokens: &'t [&'a str],
    position: usize,
    /// The number of currently open parentheses.
    depth: usize,
    allowed: AllowedConditions,
}

/// The limit for nested expressions.
const DEPTH_MAX: usize = 32;

impl<'a> RuleParser<'_, 'a> {
    fn peek(&self) -> Option<&'a str> {
        self.tokens.get(self.position).copied()
    }

    fn expect_token(&mut self, expected: &str) -> Result<&'a str, UserError> {
        let word = self.peek().ok_or_else(|| {
            UserError::refused("the rule is incomplete", format!("add {expected}"))
        })?;
        self.position += 1;
        Ok(word)
    }

    fn accept(&mut self, arg: &str) -> bool {
        let is_next = self.peek().map(keyword) == Some(arg);
        self.position += usize::from(is_next);
        is_next
    }

    fn parse_expression(&mut self) -> Result<RuleExpr, UserError> {
        let mut expr = self.parse_primary()?;
        while let Some(operator @ ("and" | "or")) = self.peek().map(keyword) {
            let mut parts = vec![expr];
            while self.accept(operator) {
                parts.push(self.parse_primary()?);
            }
            expr = if operator == "and" { RuleExpr::And(parts) } else { RuleExpr::Or(parts) };
            if expr.depth() > DEPTH_MAX {
                return Err(nesting_error());
            }
        }
        Ok(expr)
    }

    fn parse_primary(&mut self) -> Result<RuleExpr, UserError> {
        let word = self.expect_token("an expression")?;
        // An attribute may be named like a keyword in another case, such as `Date`.
        let is_attribute = keyword(word) != word
            && matches!(self.peek(), Some("lt" | "gt" | "lte" | "gte" | "eq" | "ne"));
        match keyword(word) {
            _ if is_attribute => self.parse_comparison(word),
            "(" => {
                self.depth += 1;
                if self.depth > DEPTH_MAX {
                    return Err(nesting_error());
                }
                let inner = self.parse_expression()?;
                self.depth -= 1;
                match self.expect_token("')'")? {
                    ")" => Ok(inner),
                    other => Err(syntax_error(
                        other,
                        "close the open bracket, or join the expressions with 'and' or 'or'",
                    )),
                }
            }
            "defined" | "not_defined" => {
                let attribute = self.expect_token("the name of a node attribute")?;
                let operation = Comparison::parse(keyword(word)).unwrap_or(Comparison::Defined);
                Ok(RuleExpr::Attribute(attribute_test(attribute, operation, None, None)))
            }
            "date" => self.parse_date_expression(),
            "date-spec" => {
                let spec = self.parse_fields(&DATE_SPEC_FIELDS)?;
                Ok(RuleExpr::Date(DateTest { spec: Some(spec), ..date_test("date_spec") }))
            }
            "resource" if self.allowed.resource => self.parse_resource(),
            "op" if self.allowed.operation => {
                let name = self.expect_token("the name of an operation")?;
                let interval = self.peek().and_then(|word| word.strip_prefix("interval="));
                if let Some(invalid) =
                    interval.filter(|it| rota_cib::value::parse_duration(it).is_none())
                {
                    return Err(syntax_error(invalid, "give an interval such as 10s"));
                }
                self.position += usize::from(interval.is_some());
                Ok(RuleExpr::Operation(name.into(), interval.map(Text::from)))
            }
            _ => self.parse_comparison(word),
        }
    }

    fn parse_comparison(&mut self, attribute: &str) -> Result<RuleExpr, UserError> {
        let word = self.expect_token("lt, gt, lte, gte, eq or ne")?;
        let operation = Comparison::parse(keyword(word))
            .filter(|op| !matches!(op, Comparison::Defined | Comparison::NotDefined))
            .ok_or_else(|| syntax_error(word, "write lt, gt, lte, gte, eq or ne"))?;
        let first = self.expect_token("a value")?;
        let kind = ValueKind::parse(keyword(first)).filter(|_| {
            // A type name such as `string` is the compared value itself if no value follows it.
            !matches!(self.peek().map(keyword), None | Some("and" | "or" | ")"))
        });
        let value = if kind.is_some() { self.expect_token("a value")? } else { first };
        if kind.is_some() && !has_type(value, keyword(first)) {
            return Err(syntax_error(value, &format!("give a value of the type {first}")));
        }
        Ok(RuleExpr::Attribute(attribute_test(attribute, operation, Some(value), kind)))
    }

    fn parse_date_expression(&mut self) -> Result<RuleExpr, UserError> {
        match keyword(self.expect_token("gt, lt or in_range")?) {
            "gt" => {
                Ok(RuleExpr::Date(DateTest { start: Some(self.parse_date()?), ..date_test("gt") }))
            }
            "lt" => {
                Ok(RuleExpr::Date(DateTest { end: Some(self.parse_date()?), ..date_test("lt") }))
            }
            "in_range" => {
                let start = if self.peek().map(keyword) == Some("to") {
                    None
                } else {
                    Some(self.parse_date()?)
                };
                match keyword(self.expect_token("'to'")?) {
                    "to" => {}
                    other => return Err(syntax_error(other, "write: date in_range START to END")),
                }
                let test = DateTest { start, ..date_test("in_range") };
                if self.accept("duration") {
                    let duration = Some(self.parse_fields(&DURATION_FIELDS)?);
                    return Ok(RuleExpr::Date(DateTest { duration, ..test }));
                }
                Ok(RuleExpr::Date(DateTest { end: Some(self.parse_date()?), ..test }))
            }
            other => Err(syntax_error(other, "write gt, lt or in_range after 'date'")),
        }
    }

    fn parse_date(&mut self) -> Result<Text, UserError> {
        let word = self.expect_token("a date such as 2030-01-31")?;
        if date::parse(word, &rota_cib::zone::UTC).is_none() {
            return Err(syntax_error(
                word,
                "write a date such as 2030-01-31 or '2030-01-31 12:00:00Z'",
            ));
        }
        Ok(word.into())
    }

    fn parse_fields(&mut self, known: &[&str]) -> Result<Vec<(Text, Text)>, UserError> {
        let mut options: Vec<(Text, Text)> = Vec::new();
        while let Some((name, value)) = self.peek().and_then(|word| word.split_once('=')) {
            if !known.contains(&name) {
                return Err(syntax_error(name, &format!("valid names are {}", known.join(", "))));
            }
            if !value.contains(|c: char| c.is_ascii_digit())
                || value.contains(|c: char| !c.is_ascii_digit() && c != '-')
            {
                return Err(syntax_error(value, &format!("give a number or a range for '{name}'")));
            }
            if options.iter().any(|(given, _)| given == name) {
                return Err(syntax_error(name, "give it once"));
            }
            options.push((Text::from(name), Text::from(value)));
            self.position += 1;
        }
        if options.is_empty() {
            let word = self.peek().unwrap_or("the end");
            return Err(syntax_error(word, &format!("write NAME=VALUE with {}", known.join(", "))));
        }
        Ok(options)
    }

    fn parse_resource(&mut self) -> Result<RuleExpr, UserError> {
        let word = self.expect_token("CLASS:PROVIDER:AGENT")?;
        let mut parts = word.splitn(3, ':');
        let (class, second, third) = (parts.next(), parts.next(), parts.next());
        let part = |text: Option<&str>| text.filter(|text| !text.is_empty()).map(Text::from);
        match (second, third) {
            (None, _) => {
                Err(syntax_error(word, "write CLASS:PROVIDER:AGENT, each of which may be empty"))
            }
            // Only OCF agents have a provider.
            (Some(agent), None) => Ok(RuleExpr::Resource([part(class), None, part(Some(agent))])),
            (provider, agent) => Ok(RuleExpr::Resource([part(class), part(provider), part(agent)])),
        }
    }
}

const DATE_SPEC_FIELDS: [&str; 11] = [
    "seconds",
    "minutes",
    "hours",
    "monthdays",
    "weekdays",
    "yearsdays",
    "months",
    "weeks",
    "years",
    "weekyears",
    "moon",
];

const DURATION_FIELDS: [&str; 7] =
    ["years", "months", "weeks", "days", "hours", "minutes", "seconds"];

fn attribute_test(
    attribute: &str,
    operation: Comparison,
    value: Option<&str>,
    kind: Option<ValueKind>,
) -> AttributeTest {
    AttributeTest {
        id: Text::default(),
        attribute: attribute.into(),
        operation,
        value: value.map(Text::from),
        value_source: None,
        kind,
    }
}

fn date_test(operation: &str) -> DateTest {
    DateTest {
        id: Text::default(),
        operation: operation.into(),
        start: None,
        end: None,
        duration: None,
        spec: None,
    }
}

fn build_rule(expr: RuleExpr, id: Text, ids: &mut IdGenerator) -> Rule {
    let (boolean_op, parts) = match expr {
        RuleExpr::And(parts) => (Some(BooleanOp::And), parts),
        RuleExpr::Or(parts) => (Some(BooleanOp::Or), parts),
        single => (None, vec![single]),
    };
    let conditions = parts.into_iter().map(|part| build_condition(part, &id, ids)).collect();
    Rule { id: Some(id), boolean_op, conditions, ..Rule::default() }
}

fn build_condition(expr: RuleExpr, rule_id: &str, ids: &mut IdGenerator) -> Condition {
    match expr {
        RuleExpr::And(_) | RuleExpr::Or(_) => {
            let id = ids.generate(&format!("{rule_id}-rule"));
            // Pacemaker's schema requires a score on every rule.
            Condition::Rule(Rule {
                score: Some(rota_cib::Score::ZERO),
                ..build_rule(expr, id, ids)
            })
        }
        RuleExpr::Attribute(test) => Condition::Attribute(AttributeTest {
            id: ids.generate(&format!("{rule_id}-expr")),
            ..test
        }),
        RuleExpr::Date(mut test) => {
            test.id = ids.generate(&format!("{rule_id}-expr"));
            for (name, list) in [("duration", &mut test.duration), ("datespec", &mut test.spec)] {
                if let Some(list) = list {
                    list.insert(0, ("id".into(), ids.generate(&format!("{}-{name}", test.id))));
                }
            }
            Condition::Date(test)
        }
        RuleExpr::Resource([class, provider, agent]) => {
            let parts = [&class, &provider, &agent].into_iter().flatten();
            let parts: String = parts.map(|part| format!("-{part}")).collect();
            let id = ids.generate(&format!("{rule_id}-rsc{parts}"));
            Condition::Resource { id, class, provider, agent }
        }
        RuleExpr::Operation(name, interval) => {
            let suffix = interval.iter().map(|interval| format!("-{interval}")).collect::<String>();
            let id = ids.generate(&format!("{rule_id}-op-{name}{suffix}"));
            Condition::Operation { id, name, interval }
        }
    }
}

/// Whether the rule can never hold again, because an end date has passed.
pub(super) fn is_expired(rule: &Rule, now: rota_types::WallTime, zone: &Zone) -> bool {
    let one_is_enough = rule.boolean_op == Some(BooleanOp::Or) && rule.conditions.len() > 1;
    let mut ends = rule.conditions.iter().filter_map(|condition| match condition {
        // A `gt` date expression has no end date, so it never expires.
        Condition::Date(test) if test.duration.is_none() => date::parse(test.end.as_ref()?, zone),
        _ => None,
    });
    !one_is_enough && ends.any(|end| end <= now.0)
}
