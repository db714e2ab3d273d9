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
    Binary(Operator, Box<(Expression, Expression)>),
    /// The negative of a number.
    Negative(Box<Expression>),
    /// A location path.
    Path(PathStart, Vec<Step>),
}

/// Where a path begins.
#[derive(Clone, Debug, PartialEq)]
pub enum PathStart {
    /// The path starts at the document root.
    Root,
    /// The path starts at the context node.
    ContextNode,
    /// The path starts at the result of an expression, filtered by predicates.
    Filter(Box<Expression>, Vec<Expression>),
}

/// A step of a path.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    /// The axis.
    pub axis: Axis,
    /// The name test. `*` matches any named node, and `None` any node.
    pub name: Option<String>,
    /// The predicates, in order.
    pub predicates: Vec<Expression>,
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
    const fn arity_range(self) -> (usize, usize) {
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
const OPERATORS_BY_PRECEDENCE: &[&[&str]] =
    &[&["or"], &["and"], &["!=", "="], &["<=", ">=", "<", ">"], &["+", "-"], &["*", "div", "mod"]];

/// The maximum nesting depth.
pub const DEPTH_MAX: usize = 32;

/// The maximum number of operands. It bounds the stack, because operator chains are evaluated recursively.
pub const OPERANDS_MAX: usize = 800;

/// Parses an expression.
pub fn parse(text: &str) -> Result<Expression, XPathError> {
    let mut parser = Parser { rest: text, depth: 0, operands: 0, is_too_complex: false };
    match parser.parse_expression() {
        _ if parser.is_too_complex => Err(XPathError::TooComplex),
        Some(expression) if parser.rest.trim().is_empty() => Ok(expression),
        _ => Err(XPathError::Syntax),
    }
}

struct Parser<'t> {
    rest: &'t str,
    depth: usize,
    operands: usize,
    is_too_complex: bool,
}

const fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.') || !c.is_ascii()
}

impl Parser<'_> {
    fn skip_whitespace(&mut self) {
        self.rest = self.rest.trim_start();
    }

    /// Consumes a symbol or a whole keyword.
    fn consume(&mut self, token: &str) -> bool {
        self.skip_whitespace();
        let Some(rest) = self.rest.strip_prefix(token) else { return false };
        if token.ends_with(is_name_char)
            && token != "-"
            && token != "."
            && rest.starts_with(is_name_char)
        {
            return false;
        }
        self.rest = rest;
        true
    }

    /// Runs `parse` and backtracks if it fails, so that invalid text is not skipped.
    fn try_parse<T>(&mut self, parse: fn(&mut Self) -> Option<T>) -> Option<T> {
        let before = self.rest;
        parse(self).or_else(|| {
            self.rest = before;
            None
        })
    }

    fn parse_name(&mut self) -> Option<String> {
        self.skip_whitespace();
        if !self.rest.starts_with(|c: char| c.is_alphabetic() || c == '_') {
            return None;
        }
        let end = self.rest.find(|c| !is_name_char(c)).unwrap_or(self.rest.len());
        let (name, rest) = self.rest.split_at(end);
        self.rest = rest;
        Some(name.to_owned())
    }

    fn parse_expression(&mut self) -> Option<Expression> {
        self.depth += 1;
        let found = self.parse_binary(0);
        self.depth -= 1;
        found
    }

    fn parse_binary(&mut self, level: usize) -> Option<Expression> {
        let Some(operators) = OPERATORS_BY_PRECEDENCE.get(level) else { return self.parse_unary() };
        let mut left = self.parse_binary(level + 1)?;
        while let Some(operator) = operators.iter().find(|operator| self.consume(operator)) {
            let right = self.parse_binary(level + 1)?;
            left = Expression::Binary(Operator::of(operator)?, Box::new((left, right)));
        }
        Some(left)
    }

    fn parse_unary(&mut self) -> Option<Expression> {
        let mut is_negative = false;
        while self.consume("-") {
            is_negative = !is_negative;
        }
        let mut found = self.parse_path()?;
        while self.consume("|") {
            found = Expression::Binary(Operator::Union, Box::new((found, self.parse_path()?)));
        }
        Some(if is_negative { Expression::Negative(Box::new(found)) } else { found })
    }

    fn parse_path(&mut self) -> Option<Expression> {
        self.operands += 1;
        self.is_too_complex |= self.depth > DEPTH_MAX || self.operands > OPERANDS_MAX;
        if self.is_too_complex {
            return None;
        }
        let mut steps = Vec::new();
        let start = if let Some(first) = self.try_parse(Self::parse_primary) {
            let predicates = self.parse_predicates()?;
            if predicates.is_empty()
                && !{
                    self.skip_whitespace();
                    self.rest.starts_with('/')
                }
            {
                return Some(first);
            }
            PathStart::Filter(Box::new(first), predicates)
        } else if self.consume("//") {
            steps.push(descendant_or_self_step());
            steps.push(self.parse_step()?);
            PathStart::Root
        } else if self.consume("/") {
            let Some(step) = self.try_parse(Self::parse_step) else {
                return Some(Expression::Path(PathStart::Root, steps));
            };
            steps.push(step);
            PathStart::Root
        } else {
            steps.push(self.parse_step()?);
            PathStart::ContextNode
        };
        loop {
            if self.consume("//") {
                steps.push(descendant_or_self_step());
            } else if !self.consume("/") {
                return Some(Expression::Path(start, steps));
            }
            steps.push(self.parse_step()?);
        }
    }

    /// Parses a primary expression: a literal, number, function call or parenthesized expression.
    fn parse_primary(&mut self) -> Option<Expression> {
        self.skip_whitespace();
        let first = self.rest.chars().next()?;
        if matches!(first, '\'' | '"') {
            let (text, rest) = self.rest[1..].split_once(first)?;
            self.rest = rest;
            return Some(Expression::Text(text.to_owned()));
        }
        let digits = self.rest.find(|c: char| !c.is_ascii_digit() && c != '.');
        let (number, remainder) = self.rest.split_at(digits.unwrap_or(self.rest.len()));
        if let Ok(number) = number.parse() {
            self.rest = remainder;
            return Some(Expression::Number(number));
        }
        if self.consume("(") {
            let inner = self.parse_expression()?;
            return self.consume(")").then_some(inner);
        }
        let before = self.rest;
        let function = self.parse_name().and_then(|name| Function::of(&name));
        match function {
            Some(function) if self.consume("(") => self.parse_call(function),
            Some(_) | None => {
                self.rest = before;
                None
            }
        }
    }

    fn parse_call(&mut self, function: Function) -> Option<Expression> {
        let mut args = Vec::new();
        if !self.consume(")") {
            args.push(self.parse_expression()?);
            while self.consume(",") {
                args.push(self.parse_expression()?);
            }
            self.consume(")").then_some(())?;
        }
        let (min, max) = function.arity_range();
        (min..=max).contains(&args.len()).then_some(Expression::Call(function, args))
    }

    fn parse_predicates(&mut self) -> Option<Vec<Expression>> {
        let mut predicates = Vec::new();
        while self.consume("[") {
            predicates.push(self.parse_expression()?);
            self.consume("]").then_some(())?;
        }
        Some(predicates)
    }

    fn parse_step(&mut self) -> Option<Step> {
        let short = |axis| Some(Step { axis, name: None, predicates: Vec::new() });
        if self.consume("..") {
            return short(Axis::Parent);
        }
        if self.consume(".") {
            return short(Axis::Itself);
        }
        let mut axis = if self.consume("@") { Axis::Attribute } else { Axis::Child };
        let before = self.rest;
        match self.parse_name().and_then(|name| Axis::of(&name)) {
            Some(named) if axis == Axis::Child && self.consume("::") => axis = named,
            Some(_) | None => self.rest = before,
        }
        let name = if self.consume("*") { "*".to_owned() } else { self.parse_name()? };
        // `node()` is the only node type test that a CIB needs.
        let is_kind = name == "node" && self.consume("(");
        if is_kind {
            self.consume(")").then_some(())?;
        }
        let name = (!is_kind).then_some(name);
        Some(Step { axis, name, predicates: self.parse_predicates()? })
    }
}

/// The location step that `//` abbreviates.
const fn descendant_or_self_step() -> Step {
    Step { axis: Axis::DescendantOrSelf, name: None, predicates: Vec::new() }
}
