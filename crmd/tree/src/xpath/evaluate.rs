//! Evaluates XPath expressions.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};

use super::document::{Document, Node};
use super::syntax::{Axis, Expression, Function, Operator, Start, Step};

/// The result of an expression.
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    /// Nodes, in document order.
    Nodes(Vec<Node>),
    /// Text.
    Text(String),
    /// A number.
    Number(f64),
    /// A boolean.
    Truth(bool),
}

/// Limits the work of one evaluation. Once it is exhausted, results are meaningless.
pub struct Budget {
    left: Cell<usize>,
    /// The results of absolute paths, by the address of their steps. They are the same for every context node.
    absolute: RefCell<BTreeMap<*const Step, Vec<Node>>>,
}

impl Budget {
    /// Creates a budget of `steps`.
    pub fn new(steps: usize) -> Self {
        Self { left: Cell::new(steps), absolute: RefCell::default() }
    }

    /// Returns whether any steps are left afterwards.
    pub fn spend(&self, steps: usize) -> bool {
        self.left.set(self.left.get().saturating_sub(steps));
        self.left.get() > 0
    }
}

/// The XPath evaluation context.
#[derive(Clone, Copy)]
pub struct Context<'c, 'd> {
    /// The document.
    pub document: &'c Document<'d>,
    /// The work that is left.
    pub budget: &'c Budget,
    /// The context node.
    pub node: Node,
    /// The context position, counted from 1.
    pub position: usize,
    /// The context size.
    pub last: usize,
}

#[expect(clippy::cast_precision_loss, reason = "counts of nodes are small")]
const fn number(count: usize) -> Value {
    Value::Number(count as f64)
}

fn number_of(text: &str) -> f64 {
    text.trim().parse().unwrap_or(f64::NAN)
}

impl Value {
    fn truth(&self) -> bool {
        match self {
            Self::Nodes(nodes) => !nodes.is_empty(),
            Self::Text(text) => !text.is_empty(),
            Self::Number(number) => *number != 0.0 && !number.is_nan(),
            Self::Truth(truth) => *truth,
        }
    }

    fn text(&self, document: &Document<'_>) -> String {
        match self {
            Self::Nodes(nodes) => {
                nodes.first().map(|node| document.value(*node)).unwrap_or_default().to_owned()
            }
            Self::Text(text) => text.clone(),
            Self::Number(number) => number.to_string(),
            Self::Truth(truth) => truth.to_string(),
        }
    }

    fn number(&self, document: &Document<'_>) -> f64 {
        match self {
            Self::Number(number) => *number,
            Self::Truth(truth) => f64::from(u8::from(*truth)),
            Self::Nodes(_) | Self::Text(_) => number_of(&self.text(document)),
        }
    }
}

impl Context<'_, '_> {
    /// Evaluates an expression.
    pub fn value(&self, expression: &Expression) -> Value {
        if !self.budget.spend(1) {
            return Value::Truth(false);
        }
        match expression {
            Expression::Text(text) => Value::Text(text.clone()),
            Expression::Number(number) => Value::Number(*number),
            Expression::Negative(inner) => Value::Number(-self.number(inner)),
            Expression::Path(Start::Root, steps) => Value::Nodes(self.absolute(steps)),
            Expression::Path(start, steps) => Value::Nodes(self.walk(start, steps)),
            Expression::Pair(operator, pair) => self.pair(*operator, &pair.0, &pair.1),
            Expression::Call(function, given) => self.call(*function, given),
        }
    }

    fn truth(&self, expression: &Expression) -> bool {
        self.value(expression).truth()
    }

    fn text(&self, expression: &Expression) -> String {
        let text = self.value(expression).text(self.document);
        self.budget.spend(text.len() / 16);
        text
    }

    fn number(&self, expression: &Expression) -> f64 {
        self.value(expression).number(self.document)
    }

    fn nodes(&self, expression: &Expression) -> Vec<Node> {
        match self.value(expression) {
            Value::Nodes(nodes) => nodes,
            Value::Text(_) | Value::Number(_) | Value::Truth(_) => Vec::new(),
        }
    }

    fn absolute(&self, steps: &[Step]) -> Vec<Node> {
        if let Some(nodes) = self.budget.absolute.borrow().get(&steps.as_ptr()) {
            self.budget.spend(nodes.len() / 64);
            return nodes.clone();
        }
        let nodes = self.walk(&Start::Root, steps);
        self.budget.absolute.borrow_mut().insert(steps.as_ptr(), nodes.clone());
        nodes
    }

    fn walk(&self, start: &Start, steps: &[Step]) -> Vec<Node> {
        let mut nodes = match start {
            Start::Root => vec![Document::ROOT],
            Start::Here => vec![self.node],
            Start::From(first, tests) => self.kept(self.nodes(first), tests),
        };
        for step in steps {
            let each = nodes.iter().take_while(|_| self.budget.spend(1)).flat_map(|node| {
                let found = along(self.document, *node, step.axis);
                self.budget.spend(found.len());
                self.kept(
                    found.into_iter().filter(|n| self.is_named(*n, step)).collect(),
                    &step.tests,
                )
            });
            // Duplicates are dropped on the way, or `following` would need quadratic memory.
            let mut seen = BTreeSet::new();
            seen.extend(each);
            nodes = seen.into_iter().collect();
        }
        nodes
    }

    fn is_named(&self, node: Node, step: &Step) -> bool {
        let own = self.document.name(node);
        step.name.as_ref().is_none_or(|name| own == name || (name == "*" && !own.is_empty()))
    }

    /// Filters nodes by each predicate in turn. Positions refer to the result of the previous one.
    fn kept(&self, mut nodes: Vec<Node>, tests: &[Expression]) -> Vec<Node> {
        for test in tests {
            let last = nodes.len();
            let mut position = 0;
            nodes.retain(|node| {
                position += 1;
                match (Self { node: *node, position, last, ..*self }).value(test) {
                    Value::Number(wanted) => number(position) == Value::Number(wanted),
                    other => other.truth(),
                }
            });
        }
        nodes
    }

    fn pair(&self, operator: Operator, left: &Expression, right: &Expression) -> Value {
        let count =
            |work: fn(f64, f64) -> f64| Value::Number(work(self.number(left), self.number(right)));
        match operator {
            Operator::Or => Value::Truth(self.truth(left) || self.truth(right)),
            Operator::And => Value::Truth(self.truth(left) && self.truth(right)),
            Operator::Plus => count(|a, b| a + b),
            Operator::Minus => count(|a, b| a - b),
            Operator::Times => count(|a, b| a * b),
            Operator::Divided => count(|a, b| a / b),
            Operator::Rest => count(|a, b| a % b),
            Operator::Union => {
                let mut all = [self.nodes(left), self.nodes(right)].concat();
                self.budget.spend(all.len());
                all.sort_unstable();
                all.dedup();
                Value::Nodes(all)
            }
            Operator::Equal
            | Operator::Unequal
            | Operator::Less
            | Operator::LessEqual
            | Operator::Greater
            | Operator::GreaterEqual => {
                Value::Truth(self.compare(operator, &self.value(left), &self.value(right)))
            }
        }
    }

    /// A comparison with a node set is true if it holds for any node (XPath 1.0, section 3.4).
    fn compare(&self, operator: Operator, left: &Value, right: &Value) -> bool {
        let each = |nodes: &[Node]| -> Vec<Value> {
            if !self.budget.spend(nodes.len()) {
                return Vec::new();
            }
            nodes.iter().map(|n| Value::Text(self.document.value(*n).to_owned())).collect()
        };
        match (left, right) {
            (Value::Nodes(_), Value::Truth(_)) | (Value::Truth(_), Value::Nodes(_)) => {
                let truth = |value: &Value| Value::Truth(value.truth());
                self.fits(operator, &truth(left), &truth(right))
            }
            (Value::Nodes(nodes), _) => {
                each(nodes).iter().any(|left| self.compare(operator, left, right))
            }
            (_, Value::Nodes(nodes)) => {
                each(nodes).iter().any(|right| self.fits(operator, left, right))
            }
            (_, _) => self.fits(operator, left, right),
        }
    }

    fn fits(&self, operator: Operator, left: &Value, right: &Value) -> bool {
        let (a, b) = (left.number(self.document), right.number(self.document));
        let is_equal = match (left, right) {
            (Value::Truth(_), _) | (_, Value::Truth(_)) => left.truth() == right.truth(),
            (Value::Number(_), _) | (_, Value::Number(_)) => a == b,
            (_, _) => left.text(self.document) == right.text(self.document),
        };
        match operator {
            Operator::Equal => is_equal,
            Operator::Unequal => !is_equal,
            Operator::Less => a < b,
            Operator::LessEqual => a <= b,
            Operator::Greater => a > b,
            _ => a >= b,
        }
    }

    /// Evaluates a function call. String functions are in [`of_text`].
    fn call(&self, function: Function, given: &[Expression]) -> Value {
        match (function, given) {
            (Function::Last, _) => number(self.last),
            (Function::Position, _) => number(self.position),
            (Function::True, _) => Value::Truth(true),
            (Function::False, _) => Value::Truth(false),
            (Function::Not, [one]) => Value::Truth(!self.truth(one)),
            (Function::Boolean, [one]) => Value::Truth(self.truth(one)),
            (Function::Count, [one]) => number(self.nodes(one).len()),
            (Function::Sum, [one]) => {
                let each = self.nodes(one).into_iter().map(|n| number_of(self.document.value(n)));
                Value::Number(each.sum())
            }
            (Function::Name | Function::LocalName, given) => {
                let node =
                    given.first().map_or(Some(self.node), |one| self.nodes(one).first().copied());
                Value::Text(node.map(|n| self.document.name(n)).unwrap_or_default().to_owned())
            }
            (Function::Floor, [one]) => Value::Number(self.number(one).floor()),
            (Function::Ceiling, [one]) => Value::Number(self.number(one).ceil()),
            // Halves round towards positive infinity.
            (Function::Round, [one]) => Value::Number((self.number(one) + 0.5).floor()),
            (Function::Number, [one]) => Value::Number(self.number(one)),
            (function, given) => {
                let mut texts: Vec<String> = given.iter().map(|one| self.text(one)).collect();
                if texts.is_empty() {
                    texts.push(self.document.value(self.node).to_owned());
                }
                of_text(function, &texts)
            }
        }
    }
}

fn of_text(function: Function, given: &[String]) -> Value {
    let [first, more @ ..] = given else { return Value::Text(String::new()) };
    let second = more.first().map(String::as_str).unwrap_or_default();
    let around = || first.split_once(second).unwrap_or_default();
    match function {
        Function::StartsWith => Value::Truth(first.starts_with(second)),
        Function::Contains => Value::Truth(first.contains(second)),
        Function::Number => Value::Number(number_of(first)),
        Function::StringLength => number(first.chars().count()),
        Function::Concat => Value::Text(given.concat()),
        Function::NormalizeSpace => {
            Value::Text(first.split_whitespace().collect::<Vec<_>>().join(" "))
        }
        Function::SubstringBefore => Value::Text(around().0.to_owned()),
        Function::SubstringAfter => Value::Text(around().1.to_owned()),
        Function::Substring => {
            let begin = (number_of(second) + 0.5).floor();
            let length = more.get(1).map_or(f64::INFINITY, |l| (number_of(l) + 0.5).floor());
            let mut place = 0.0;
            let inside = |_: &char| {
                place += 1.0;
                place >= begin && place < begin + length
            };
            Value::Text(first.chars().filter(inside).collect())
        }
        Function::Translate => {
            let to: Vec<char> = more.get(1).map(|to| to.chars().collect()).unwrap_or_default();
            let each =
                first.chars().filter_map(|c| match second.chars().position(|from| from == c) {
                    Some(at) => to.get(at).copied(),
                    None => Some(c),
                });
            Value::Text(each.collect())
        }
        _ => Value::Text(first.clone()),
    }
}

/// The nodes on an axis, the nearest first.
fn along(document: &Document<'_>, node: Node, axis: Axis) -> Vec<Node> {
    let ancestors = || std::iter::successors(document.parent(node), |up| document.parent(*up));
    let siblings = || document.parent(node).map(|up| document.children(up)).unwrap_or_default();
    match axis {
        Axis::Itself => vec![node],
        Axis::Child => document.children(node),
        Axis::Attribute => document.attributes(node),
        Axis::Parent => document.parent(node).into_iter().collect(),
        Axis::Ancestor => ancestors().collect(),
        Axis::AncestorOrSelf => std::iter::once(node).chain(ancestors()).collect(),
        Axis::Descendant => document.descendants(node),
        Axis::DescendantOrSelf => [vec![node], document.descendants(node)].concat(),
        Axis::Following => document.following(node),
        Axis::Preceding => document.preceding(node),
        Axis::FollowingSibling => siblings().into_iter().filter(|other| *other > node).collect(),
        Axis::PrecedingSibling => {
            siblings().into_iter().rev().filter(|other| *other < node).collect()
        }
    }
}
