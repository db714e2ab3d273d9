//! Rules: conditions over attributes, dates, resources and operations.
//!
//! Parsed once; evaluated with the time as an argument ("Pacemaker Explained", "Rules").

use serde::{Deserialize, Serialize};

use crate::constraint::Role;
use crate::{Score, Text};

/// A rule: a combination of conditions, with a score if it is in a location constraint.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Rule {
    /// Unique id.
    pub id: Option<Text>,
    /// The id of the referenced rule.
    pub id_ref: Option<Text>,
    /// In a location constraint, the score given to the nodes that match the rule.
    pub score: Option<Score>,
    /// Node attribute whose value is the score.
    pub score_attribute: Option<Text>,
    /// In a location constraint, the resource role that the rule applies to.
    pub role: Option<Role>,
    /// How the conditions combine; `and` if absent.
    pub boolean_op: Option<BooleanOp>,
    /// The conditions.
    pub conditions: Vec<Condition>,
    /// XML attributes that fit no typed field, such as an unknown role, kept verbatim.
    pub other: Vec<(Text, Text)>,
}

/// How conditions combine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum BooleanOp {
    /// All conditions must be true.
    And,
    /// At least one condition must be true.
    Or,
}

impl BooleanOp {
    /// Parses the XML attribute value.
    pub fn parse(text: &str) -> Option<Self> {
        match text {
            "and" => Some(Self::And),
            "or" => Some(Self::Or),
            _ => None,
        }
    }

    /// The value as written in XML.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::And => "and",
            Self::Or => "or",
        }
    }
}

/// One condition of a rule.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Condition {
    /// A rule inside the rule.
    Rule(Rule),
    /// A node attribute expression.
    Attribute(AttributeTest),
    /// A date expression.
    Date(DateTest),
    /// An expression on the resource's agent.
    Resource {
        /// Unique id.
        id: Text,
        /// The class to match, if any.
        class: Option<Text>,
        /// The provider to match, if any.
        provider: Option<Text>,
        /// The agent name to match, if any.
        agent: Option<Text>,
    },
    /// An expression on the operation.
    Operation {
        /// Unique id.
        id: Text,
        /// Name of the operation.
        name: Text,
        /// The unparsed interval to match, if any.
        interval: Option<Text>,
    },
}

/// A comparison with a node attribute.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AttributeTest {
    /// Unique id.
    pub id: Text,
    /// The name of the node attribute to test.
    pub attribute: Text,
    /// The comparison operator.
    pub operation: Comparison,
    /// The value to compare with.
    pub value: Option<Text>,
    /// Where the value comes from: literal, param, meta.
    pub value_source: Option<Text>,
    /// The comparison type. If absent, it is inferred from the operator and values.
    pub kind: Option<ValueKind>,
}

/// The comparison operator of a node attribute expression.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Comparison {
    /// Less.
    Lt,
    /// Greater.
    Gt,
    /// Less or equal.
    Lte,
    /// Greater or equal.
    Gte,
    /// Equal.
    Eq,
    /// Not equal.
    Ne,
    /// The attribute has a value.
    Defined,
    /// The attribute has no value.
    NotDefined,
}

impl Comparison {
    /// Parses the XML attribute value.
    pub fn parse(text: &str) -> Option<Self> {
        match text {
            "lt" => Some(Self::Lt),
            "gt" => Some(Self::Gt),
            "lte" => Some(Self::Lte),
            "gte" => Some(Self::Gte),
            "eq" => Some(Self::Eq),
            "ne" => Some(Self::Ne),
            "defined" => Some(Self::Defined),
            "not_defined" => Some(Self::NotDefined),
            _ => None,
        }
    }

    /// The value as written in XML.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Lt => "lt",
            Self::Gt => "gt",
            Self::Lte => "lte",
            Self::Gte => "gte",
            Self::Eq => "eq",
            Self::Ne => "ne",
            Self::Defined => "defined",
            Self::NotDefined => "not_defined",
        }
    }
}

/// The data type used to compare values in a node attribute expression.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ValueKind {
    /// Compares values as case-insensitive strings.
    String,
    /// Compares values as 64-bit integers.
    Integer,
    /// Compares values as double-precision floating-point numbers.
    Number,
    /// Compares values as version numbers.
    Version,
}

impl ValueKind {
    /// Parses the XML attribute value.
    pub fn parse(text: &str) -> Option<Self> {
        match text {
            "string" => Some(Self::String),
            "integer" => Some(Self::Integer),
            "number" => Some(Self::Number),
            "version" => Some(Self::Version),
            _ => None,
        }
    }

    /// The value as written in XML.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::String => "string",
            Self::Integer => "integer",
            Self::Number => "number",
            Self::Version => "version",
        }
    }
}

/// A rule condition on the current date and time (`date_expression`).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DateTest {
    /// Unique id.
    pub id: Text,
    /// The unparsed operator: `lt`, `gt`, `in_range`, `date_spec`, or the legacy `eq` or `neq`.
    pub operation: Text,
    /// Earliest moment, ISO 8601 as written.
    pub start: Option<Text>,
    /// Latest moment, ISO 8601 as written.
    pub end: Option<Text>,
    /// Attributes of a duration: id, years, months, weeks, days, hours, minutes, seconds.
    pub duration: Option<Vec<(Text, Text)>>,
    /// Attributes of a date_spec: id, years, months, monthdays, weekdays, hours …
    pub spec: Option<Vec<(Text, Text)>>,
}
