//! Errors in a spec.

use std::ops::Range;

/// An error in a spec.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{wrong}; {instead}")]
pub struct SpecError {
    /// The line that it is on, from 1.
    pub line: usize,
    /// What is wrong.
    pub wrong: String,
    /// The remedy.
    pub instead: String,
}

/// An error with a byte range that has not been converted to a line number yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SpannedError {
    /// The byte range in the spec.
    pub span: Range<usize>,
    /// See [`SpecError`].
    pub problem: String,
    /// See [`SpecError`].
    pub remedy: String,
}

impl SpannedError {
    /// An error at this byte range.
    pub fn new(span: Range<usize>, problem: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { span, problem: problem.into(), remedy: remedy.into() }
    }

    /// Converts the byte range to a line number in `text`.
    pub fn resolve_line(self, text: &str) -> SpecError {
        let before = text.as_bytes().iter().take(self.span.start);
        let line = 1 + before.filter(|byte| **byte == b'\n').count();
        SpecError { line, wrong: self.problem, instead: self.remedy }
    }
}
