//! The grammar of XPath 1.0 (<https://www.w3.org/TR/xpath-10/>, chapters 2 and 3), without
//! variables and namespaces, which a CIB does not have.

use super::XPathError;

/// An expression.
#[derive(Clone, Debug, PartialEq)]
pub enum Expression {
    /// Text in quotes.
    Text(String),
    /// A number.
    Number(f64),
    /// A function call with its arguments.
    Call(Function, Vec<Expression>),
    /// Two expressions with an operator between them.
    Pair(Operator, Box<(Expression, Expression)>),
    /// The negative of a number.
    Negative(Box<Expression>),
    /// A location path.
    Path(Start, Vec<Step>),
}

/// Where a path begins.
#[derive(Clone, Debug, PartialEq)]
pub enum Start {
    /// At the document.
    Root,
    /// At the context node.
    Here,
    /// At the result of an expression, filtered by predicates.
    From(Box<Expression>, Vec<Expression>),
}

/// A step of a path.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    /// The axis.
    pub axis: Axis,
    /// The name test. `*` matches any named node, and `None` any node.
    pub name: Option<String>,
    /// The predicates, in order.
    pub tests: Vec<Expression>,
}

/// Declares an enum with a keyword for each variant.
macro_rules! words {
    ($(#[$meta:meta])* $name:ident { $($member:ident = $word:literal),+ $(,)? }) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $name { $(#[doc = concat!("`", $word, "`")] $member),+ }

        impl $name {
            fn of(word: &str) -> Option<Self> {
                match word { $($word => Some(Self::$member),)+ _ => None }
            }
        }
    };
}

words! {
    /// The direction of a step.
    Axis {
        Ancestor = "ancestor",
        AncestorOrSelf = "ancestor-or-self",
        Attribute = "attribute",
        Child = "child",
        Descendant = "descendant",
        DescendantOrSelf = "descendant-or-self",
        Following = "following",
        FollowingSibling = "following-sibling",
        Parent = "parent",
        Preceding = "preceding",
        PrecedingSibling = "preceding-sibling",
        Itself = "self",
    }
}

words! {
    /// A function of the core library.
    Function {
        Boolean = "boolean",
        Ceiling = "ceiling",
        Concat = "concat",
        Contains = "contains",
        Count = "count",
        False = "false",
        Floor = "floor",
        Last = "last",
        LocalName = "local-name",
        Name = "name",
        NormalizeSpace = "normalize-space",
        Not = "not",
        Number = "number",
        Position = "position",
        Round = "round",
        StartsWith = "starts-with",
        String = "string",
        StringLength = "string-length",
        Substring = "substring",
        SubstringAfter = "substring-after",
        SubstringBefore = "substring-before",
        Sum = "sum",
        Translate = "translate",
        True = "true",
    }
}

impl Function {
    /// The least and the greatest number of arguments.
    const fn arguments(self) -> (usize, usize) {
        match self {
            Self::False | Self::True | Self::Last | Self::Position => (0, 0),
            Self::LocalName
            | Self::Name
            | Self::NormalizeSpace
            | Self::Number
            | Self::String
            | Self::StringLength => (0, 1),
            Self::Boolean
            | Self::Ceiling
            | Self::Count
            | Self::Floor
            | Self::Not
            | Self::Round
            | Self::Sum => (1, 1),
            Self::Contains | Self::StartsWith | Self::SubstringAfter | Self::SubstringBefore => {
                (2, 2)
            }
            Self::Substring => (2, 3),
            Self::Translate => (3, 3),
            Self::Concat => (2, usize::MAX),
        }
    }
}

words! {
    /// A binary operator.
    Operator {
        Or = "or",
        And = "and",
        Equal = "=",
        Unequal = "!=",
        LessEqual = "<=",
        Less = "<",
        GreaterEqual = ">=",
        Greater = ">",
        Plus = "+",
        Minus = "-",
        Times = "*",
        Divided = "div",
        Rest = "mod",
        Union = "|",
    }
}

/// Operators by increasing precedence. A longer token precedes its prefix.
const LEVELS: &[&[&str]] =
    &[&["or"], &["and"], &["!=", "="], &["<=", ">=", "<", ">"], &["+", "-"], &["*", "div", "mod"]];

/// The maximum nesting depth.
pub const DEPTH_MAX: usize = 32;

/// A chain of operators is evaluated recursively, so this bounds the stack.
pub const OPERANDS_MAX: usize = 800;

/// Parses an expression.
pub fn parse(text: &str) -> Result<Expression, XPathError> {
    let mut scan = Scan { rest: text, depth: 0, operands: 0, is_too_complex: false };
    match scan.expression() {
        _ if scan.is_too_complex => Err(XPathError::TooComplex),
        Some(expression) if scan.rest.trim().is_empty() => Ok(expression),
        _ => Err(XPathError::Syntax),
    }
}

struct Scan<'t> {
    rest: &'t str,
    depth: usize,
    operands: usize,
    is_too_complex: bool,
}

const fn is_name_part(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.') || !c.is_ascii()
}

impl Scan<'_> {
    fn blanks(&mut self) {
        self.rest = self.rest.trim_start();
    }

    /// Consumes a symbol or a whole keyword.
    fn take(&mut self, what: &str) -> bool {
        self.blanks();
        let Some(rest) = self.rest.strip_prefix(what) else { return false };
        if what.ends_with(is_name_part)
            && what != "-"
            && what != "."
            && rest.starts_with(is_name_part)
        {
            return false;
        }
        self.rest = rest;
        true
    }

    /// Consumes nothing if `parse` fails, so that the invalid text is not skipped.
    fn attempt<T>(&mut self, parse: fn(&mut Self) -> Option<T>) -> Option<T> {
        let before = self.rest;
        parse(self).or_else(|| {
            self.rest = before;
            None
        })
    }

    fn name(&mut self) -> Option<String> {
        self.blanks();
        if !self.rest.starts_with(|c: char| c.is_alphabetic() || c == '_') {
            return None;
        }
        let end = self.rest.find(|c| !is_name_part(c)).unwrap_or(self.rest.len());
        let (name, rest) = self.rest.split_at(end);
        self.rest = rest;
        Some(name.to_owned())
    }

    fn expression(&mut self) -> Option<Expression> {
        self.depth += 1;
        let found = self.level(0);
        self.depth -= 1;
        found
    }

    fn level(&mut self, level: usize) -> Option<Expression> {
        let Some(signs) = LEVELS.get(level) else { return self.negative() };
        let mut left = self.level(level + 1)?;
        while let Some(sign) = signs.iter().find(|sign| self.take(sign)) {
            let right = self.level(level + 1)?;
            left = Expression::Pair(Operator::of(sign)?, Box::new((left, right)));
        }
        Some(left)
    }

    fn negative(&mut self) -> Option<Expression> {
        let mut is_negative = false;
        while self.take("-") {
            is_negative = !is_negative;
        }
        let mut found = self.path()?;
        while self.take("|") {
            found = Expression::Pair(Operator::Union, Box::new((found, self.path()?)));
        }
        Some(if is_negative { Expression::Negative(Box::new(found)) } else { found })
    }

    fn path(&mut self) -> Option<Expression> {
        self.operands += 1;
        self.is_too_complex |= self.depth > DEPTH_MAX || self.operands > OPERANDS_MAX;
        if self.is_too_complex {
            return None;
        }
        let mut steps = Vec::new();
        let start = if let Some(first) = self.attempt(Self::primary) {
            let tests = self.tests()?;
            if tests.is_empty()
                && !{
                    self.blanks();
                    self.rest.starts_with('/')
                }
            {
                return Some(first);
            }
            Start::From(Box::new(first), tests)
        } else if self.take("//") {
            steps.push(anywhere());
            steps.push(self.step()?);
            Start::Root
        } else if self.take("/") {
            let Some(step) = self.attempt(Self::step) else {
                return Some(Expression::Path(Start::Root, steps));
            };
            steps.push(step);
            Start::Root
        } else {
            steps.push(self.step()?);
            Start::Here
        };
        loop {
            if self.take("//") {
                steps.push(anywhere());
            } else if !self.take("/") {
                return Some(Expression::Path(start, steps));
            }
            steps.push(self.step()?);
        }
    }

    /// Parses a primary expression: a literal, number, function call or parenthesized expression.
    fn primary(&mut self) -> Option<Expression> {
        self.blanks();
        let first = self.rest.chars().next()?;
        if matches!(first, '\'' | '"') {
            let (text, rest) = self.rest[1..].split_once(first)?;
            self.rest = rest;
            return Some(Expression::Text(text.to_owned()));
        }
        let digits = self.rest.find(|c: char| !c.is_ascii_digit() && c != '.');
        let (number, behind) = self.rest.split_at(digits.unwrap_or(self.rest.len()));
        if let Ok(number) = number.parse() {
            self.rest = behind;
            return Some(Expression::Number(number));
        }
        if self.take("(") {
            let inner = self.expression()?;
            return self.take(")").then_some(inner);
        }
        let before = self.rest;
        let function = self.name().and_then(|name| Function::of(&name));
        match function {
            Some(function) if self.take("(") => self.call(function),
            Some(_) | None => {
                self.rest = before;
                None
            }
        }
    }

    fn call(&mut self, function: Function) -> Option<Expression> {
        let mut given = Vec::new();
        if !self.take(")") {
            given.push(self.expression()?);
            while self.take(",") {
                given.push(self.expression()?);
            }
            self.take(")").then_some(())?;
        }
        let (least, most) = function.arguments();
        (least..=most).contains(&given.len()).then_some(Expression::Call(function, given))
    }

    fn tests(&mut self) -> Option<Vec<Expression>> {
        let mut tests = Vec::new();
        while self.take("[") {
            tests.push(self.expression()?);
            self.take("]").then_some(())?;
        }
        Some(tests)
    }

    fn step(&mut self) -> Option<Step> {
        let short = |axis| Some(Step { axis, name: None, tests: Vec::new() });
        if self.take("..") {
            return short(Axis::Parent);
        }
        if self.take(".") {
            return short(Axis::Itself);
        }
        let mut axis = if self.take("@") { Axis::Attribute } else { Axis::Child };
        let before = self.rest;
        match self.name().and_then(|name| Axis::of(&name)) {
            Some(named) if axis == Axis::Child && self.take("::") => axis = named,
            Some(_) | None => self.rest = before,
        }
        let name = if self.take("*") { "*".to_owned() } else { self.name()? };
        // `node()` is the only node type test that a CIB needs.
        let is_kind = name == "node" && self.take("(");
        if is_kind {
            self.take(")").then_some(())?;
        }
        let name = (!is_kind).then_some(name);
        Some(Step { axis, name, tests: self.tests()? })
    }
}

/// What `//` stands for.
const fn anywhere() -> Step {
    Step { axis: Axis::DescendantOrSelf, name: None, tests: Vec::new() }
}
