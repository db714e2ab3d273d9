//! Errors in a spec.

use std::ops::Range;

/// An error in a spec.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{wrong}; {instead}")]
pub struct Mistake {
    /// The line that it is on, from 1.
    pub line: usize,
    /// What is wrong.
    pub wrong: String,
    /// The remedy.
    pub instead: String,
}

/// An error with a byte range that has not been converted to a line number yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Found {
    /// The byte range in the spec.
    pub at: Range<usize>,
    /// See [`Mistake`].
    pub wrong: String,
    /// See [`Mistake`].
    pub instead: String,
}

impl Found {
    /// An error at this byte range.
    pub fn at(at: Range<usize>, wrong: impl Into<String>, instead: impl Into<String>) -> Self {
        Self { at, wrong: wrong.into(), instead: instead.into() }
    }

    /// Converts the byte range to a line number in `text`.
    pub fn in_text(self, text: &str) -> Mistake {
        let before = text.as_bytes().iter().take(self.at.start);
        let line = 1 + before.filter(|byte| **byte == b'\n').count();
        Mistake { line, wrong: self.wrong, instead: self.instead }
    }
}
