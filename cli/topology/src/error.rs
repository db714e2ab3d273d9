//! Errors in a spec.

use std::ops::Range;

/// An error in a topology spec, with its line number and a remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{wrong}; {instead}")]
pub struct SpecError {
    /// The 1-based number of the spec line that contains the error.
    pub line: usize,
    /// A description of the error.
    pub wrong: String,
    /// The remedy: how the operator can correct the spec.
    pub instead: String,
}

/// An error with a byte range that has not been converted to a line number yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SpannedError {
    /// The byte range in the spec.
    pub span: Range<usize>,
    /// A description of the error, for the resulting [`SpecError`].
    pub problem: String,
    /// How to correct the spec, for the resulting [`SpecError`].
    pub remedy: String,
}

impl SpannedError {
    /// Creates an error for the byte range `span` of the spec.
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
