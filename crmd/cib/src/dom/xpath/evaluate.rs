//! Evaluates XPath expressions.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};

use super::document::{Document, Node};
use super::syntax::{Axis, Expression, Function, Operator, PathStart, Step};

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
    Boolean(bool),
}

/// Limits the work of one evaluation. Once it is exhausted, results are meaningless.
pub struct Budget {
    steps_left: Cell<usize>,
    /// The results of absolute paths, by the address of their steps. They are the same for every context node.
    absolute_path_cache: RefCell<BTreeMap<*const Step, Vec<Node>>>,
}

impl Budget {
    /// Creates a budget of `steps`.
    pub fn new(steps: usize) -> Self {
        Self { steps_left: Cell::new(steps), absolute_path_cache: RefCell::default() }
    }

    /// Deducts `steps` from the budget, and returns whether any are left.
    pub fn spend(&self, steps: usize) -> bool {
        self.steps_left.set(self.steps_left.get().saturating_sub(steps));
        self.steps_left.get() > 0
    }
}

/// The XPath evaluation context.
#[derive(Clone, Copy)]
pub struct Context<'c, 'd> {
    /// The document.
    pub document: &'c Document<'d>,
    /// The remaining budget of evaluation steps.
    pub budget: &'c Budget,
    /// The context node.
    pub node: Node,
    /// The context position, counted from 1.
    pub position: usize,
    /// The context size.
    pub last: usize,
}

#[expect(clippy::cast_precision_loss, reason = "counts of nodes are small")]
const fn count_value(count: usize) -> Value {
    Value::Number(count as f64)
}

fn parse_number(text: &str) -> f64 {
    text.trim().parse().unwrap_or(f64::NAN)
}

impl Value {
    fn to_bool(&self) -> bool {
        match self {
            Self::Nodes(nodes) => !nodes.is_empty(),
            Self::Text(text) => !text.is_empty(),
            Self::Number(number) => *number != 0.0 && !number.is_nan(),
            Self::Boolean(boolean) => *boolean,
        }
    }

    fn to_text(&self, document: &Document<'_>) -> String {
        match self {
            Self::Nodes(nodes) => {
                nodes.first().map(|node| document.value(*node)).unwrap_or_default().to_owned()
            }
            Self::Text(text) => text.clone(),
            Self::Number(number) => number.to_string(),
            Self::Boolean(boolean) => boolean.to_string(),
        }
    }

    fn to_number(&self, document: &Document<'_>) -> f64 {
        match self {
            Self::Number(number) => *number,
            Self::Boolean(boolean) => f64::from(u8::from(*boolean)),
            Self::Nodes(_) | Self::Text(_) => parse_number(&self.to_text(document)),
        }
    }
}

impl Context<'_, '_> {
    /// Evaluates an expression.
    pub fn eval(&self, expression: &Expression) -> Value {
        if !self.budget.spend(1) {
            return Value::Boolean(false);
        }
        match expression {
            Expression::Text(text) => Value::Text(text.clone()),
            Expression::Number(number) => Value::Number(*number),
            Expression::Negative(inner) => Value::Number(-self.eval_number(inner)),
            Expression::Path(PathStart::Root, steps) => {
                Value::Nodes(self.eval_absolute_path(steps))
            }
            Expression::Path(start, steps) => Value::Nodes(self.eval_path(start, steps)),
            Expression::Binary(operator, pair) => self.eval_binary(*operator, &pair.0, &pair.1),
            Expression::Call(function, args) => self.call(*function, args),
        }
    }

    fn eval_bool(&self, expression: &Expression) -> bool {
        self.eval(expression).to_bool()
    }

    fn eval_text(&self, expression: &Expression) -> String {
        let text = self.eval(expression).to_text(self.document);
        self.budget.spend(text.len() / 16);
        text
    }

    fn eval_number(&self, expression: &Expression) -> f64 {
        self.eval(expression).to_number(self.document)
    }

    fn eval_nodes(&self, expression: &Expression) -> Vec<Node> {
        match self.eval(expression) {
            Value::Nodes(nodes) => nodes,
            Value::Text(_) | Value::Number(_) | Value::Boolean(_) => Vec::new(),
        }
    }

    fn eval_absolute_path(&self, steps: &[Step]) -> Vec<Node> {
        if let Some(nodes) = self.budget.absolute_path_cache.borrow().get(&steps.as_ptr()) {
            self.budget.spend(nodes.len() / 64);
            return nodes.clone();
        }
        let nodes = self.eval_path(&PathStart::Root, steps);
        self.budget.absolute_path_cache.borrow_mut().insert(steps.as_ptr(), nodes.clone());
        nodes
    }

    fn eval_path(&self, start: &PathStart, steps: &[Step]) -> Vec<Node> {
        let mut nodes = match start {
            PathStart::Root => vec![Document::ROOT],
            PathStart::ContextNode => vec![self.node],
            PathStart::Filter(first, predicates) => {
                self.filter_by_predicates(self.eval_nodes(first), predicates)
            }
        };
        for step in steps {
            let each = nodes.iter().take_while(|_| self.budget.spend(1)).flat_map(|node| {
                let found = axis_nodes(self.document, *node, step.axis);
                self.budget.spend(found.len());
                self.filter_by_predicates(
                    found.into_iter().filter(|n| self.matches_name_test(*n, step)).collect(),
                    &step.predicates,
                )
            });
            // Duplicates are dropped on the way, or `following` would need quadratic memory.
            let mut seen = BTreeSet::new();
            seen.extend(each);
            nodes = seen.into_iter().collect();
        }
        nodes
    }

    fn matches_name_test(&self, node: Node, step: &Step) -> bool {
        let own = self.document.name(node);
        step.name.as_ref().is_none_or(|name| own == name || (name == "*" && !own.is_empty()))
    }

    /// Filters nodes by each predicate in turn. Positions refer to the result of the previous one.
    fn filter_by_predicates(&self, mut nodes: Vec<Node>, predicates: &[Expression]) -> Vec<Node> {
        for predicate in predicates {
            let last = nodes.len();
            let mut position = 0;
            nodes.retain(|node| {
                position += 1;
                match (Self { node: *node, position, last, ..*self }).eval(predicate) {
                    Value::Number(wanted) => count_value(position) == Value::Number(wanted),
                    other => other.to_bool(),
                }
            });
        }
        nodes
    }

    fn eval_binary(&self, operator: Operator, left: &Expression, right: &Expression) -> Value {
        let arithmetic = |apply: fn(f64, f64) -> f64| {
            Value::Number(apply(self.eval_number(left), self.eval_number(right)))
        };
        match operator {
            Operator::Or => Value::Boolean(self.eval_bool(left) || self.eval_bool(right)),
            Operator::And => Value::Boolean(self.eval_bool(left) && self.eval_bool(right)),
            Operator::Plus => arithmetic(|a, b| a + b),
            Operator::Minus => arithmetic(|a, b| a - b),
            Operator::Times => arithmetic(|a, b| a * b),
            Operator::Divided => arithmetic(|a, b| a / b),
            Operator::Rest => arithmetic(|a, b| a % b),
            Operator::Union => {
                let mut all = [self.eval_nodes(left), self.eval_nodes(right)].concat();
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
                Value::Boolean(self.compare(operator, &self.eval(left), &self.eval(right)))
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
            (Value::Nodes(_), Value::Boolean(_)) | (Value::Boolean(_), Value::Nodes(_)) => {
                let boolean = |value: &Value| Value::Boolean(value.to_bool());
                self.compare_scalars(operator, &boolean(left), &boolean(right))
            }
            (Value::Nodes(nodes), _) => {
                each(nodes).iter().any(|left| self.compare(operator, left, right))
            }
            (_, Value::Nodes(nodes)) => {
                each(nodes).iter().any(|right| self.compare_scalars(operator, left, right))
            }
            (_, _) => self.compare_scalars(operator, left, right),
        }
    }

    fn compare_scalars(&self, operator: Operator, left: &Value, right: &Value) -> bool {
        let (a, b) = (left.to_number(self.document), right.to_number(self.document));
        let is_equal = match (left, right) {
            (Value::Boolean(_), _) | (_, Value::Boolean(_)) => left.to_bool() == right.to_bool(),
            (Value::Number(_), _) | (_, Value::Number(_)) => a == b,
            (_, _) => left.to_text(self.document) == right.to_text(self.document),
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

    /// Evaluates a function call. String functions are in [`call_string_function`].
    fn call(&self, function: Function, args: &[Expression]) -> Value {
        match (function, args) {
            (Function::Last, _) => count_value(self.last),
            (Function::Position, _) => count_value(self.position),
            (Function::True, _) => Value::Boolean(true),
            (Function::False, _) => Value::Boolean(false),
            (Function::Not, [arg]) => Value::Boolean(!self.eval_bool(arg)),
            (Function::Boolean, [arg]) => Value::Boolean(self.eval_bool(arg)),
            (Function::Count, [arg]) => count_value(self.eval_nodes(arg).len()),
            (Function::Sum, [arg]) => {
                let each =
                    self.eval_nodes(arg).into_iter().map(|n| parse_number(self.document.value(n)));
                Value::Number(each.sum())
            }
            (Function::Name | Function::LocalName, args) => {
                let node = args
                    .first()
                    .map_or(Some(self.node), |arg| self.eval_nodes(arg).first().copied());
                Value::Text(node.map(|n| self.document.name(n)).unwrap_or_default().to_owned())
            }
            (Function::Floor, [arg]) => Value::Number(self.eval_number(arg).floor()),
            (Function::Ceiling, [arg]) => Value::Number(self.eval_number(arg).ceil()),
            // Halves round towards positive infinity.
            (Function::Round, [arg]) => Value::Number((self.eval_number(arg) + 0.5).floor()),
            (Function::Number, [arg]) => Value::Number(self.eval_number(arg)),
            (function, args) => {
                let mut texts: Vec<String> = args.iter().map(|arg| self.eval_text(arg)).collect();
                if texts.is_empty() {
                    texts.push(self.document.value(self.node).to_owned());
                }
                call_string_function(function, &texts)
            }
        }
    }
}

fn call_string_function(function: Function, args: &[String]) -> Value {
    let [first, more @ ..] = args else { return Value::Text(String::new()) };
    let second = more.first().map(String::as_str).unwrap_or_default();
    let around = || first.split_once(second).unwrap_or_default();
    match function {
        Function::StartsWith => Value::Boolean(first.starts_with(second)),
        Function::Contains => Value::Boolean(first.contains(second)),
        Function::Number => Value::Number(parse_number(first)),
        Function::StringLength => count_value(first.chars().count()),
        Function::Concat => Value::Text(args.concat()),
        Function::NormalizeSpace => {
            Value::Text(first.split_whitespace().collect::<Vec<_>>().join(" "))
        }
        Function::SubstringBefore => Value::Text(around().0.to_owned()),
        Function::SubstringAfter => Value::Text(around().1.to_owned()),
        Function::Substring => {
            let begin = (parse_number(second) + 0.5).floor();
            let length = more.get(1).map_or(f64::INFINITY, |l| (parse_number(l) + 0.5).floor());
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
fn axis_nodes(document: &Document<'_>, node: Node, axis: Axis) -> Vec<Node> {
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
