//! Attributes that clusters below feature level 31 add to operation records.

use super::OperationRecord;

/// What a record can say by an attribute of Rota's own.
#[derive(Clone, Copy, Debug)]
pub enum Mark {
    /// The failures on record had been got over before it, by an operation whose record it has replaced.
    Recovered,
    /// It is that of a reload, which stands for the start.
    Reloaded,
    /// The repeated operation that failed here is repeated no more.
    Ended,
    /// That operation had gone well again before it was ended, and took its own record along.
    Over,
    /// This promotion has been followed by a monitor, whose record has gone since.
    Seen,
    /// This stop or reload failed on an instance that may be promoted, and no other record says so.
    Doubted,
}

impl Mark {
    const fn attribute(self) -> &'static str {
        match self {
            Self::Recovered => "rota-recovered",
            Self::Reloaded => "rota-reloaded",
            Self::Ended => "rota-ended",
            Self::Over => "rota-over",
            Self::Seen => "rota-seen",
            Self::Doubted => "rota-doubted",
        }
    }
}

impl OperationRecord {
    /// Whether it has this mark.
    pub fn is_marked(&self, mark: Mark) -> bool {
        self.other.iter().any(|(name, _)| name == mark.attribute())
    }

    /// Gives it this mark.
    pub fn mark(&mut self, mark: Mark) {
        if !self.is_marked(mark) {
            self.other.push((mark.attribute().into(), "true".into()));
        }
    }

    /// Whether it is a reload that was recorded as a start.
    pub fn stands_for_reload(&self) -> bool {
        self.is_marked(Mark::Reloaded)
    }
}
