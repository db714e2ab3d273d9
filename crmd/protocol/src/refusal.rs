//! Why a client's request was refused.

use rota_types::Text;

/// The message of [`RefusalKind::NoQuorum`]. Remote nodes recognize the refusal by it, so it must not change.
pub const NO_QUORUM_MESSAGE: &str = "cannot write transient attributes: this node has no quorum";

/// The refusals that clients tell apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RefusalKind {
    /// The configuration has changed since the client read it. The client may retry its edit.
    Stale,
    /// A transient attribute was not written, because the node has no quorum. Other requests that
    /// need quorum are refused as [`Self::Other`], which has a different exit code.
    NoQuorum,
    /// The join token is unknown, has expired or was already used.
    InvalidToken,
    /// Any other reason.
    Other,
    /// An agent has rejected changed parameters. The client may force the change.
    NeedsForce,
}

impl RefusalKind {
    /// The gRPC metadata key under which a reply carries [`Self::name`]. A client that reads it
    /// sets the same key in its request.
    pub const METADATA_KEY: &str = "rota-refusal";

    /// The name in gRPC metadata.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Stale => "stale",
            Self::NoQuorum => "no-quorum",
            Self::InvalidToken => "invalid-token",
            Self::Other => "other",
            Self::NeedsForce => "needs-force",
        }
    }

    /// Parses a [`Self::name`]. The kinds of later releases become [`Self::Other`].
    pub fn from_name(name: &str) -> Self {
        let mut known =
            [Self::Stale, Self::NoQuorum, Self::InvalidToken, Self::NeedsForce].into_iter();
        known.find(|kind| kind.name() == name).unwrap_or(Self::Other)
    }
}

/// A refused request. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Refusal {
    /// The reason, for programs.
    pub kind: RefusalKind,
    /// The reason and the remedy, for the operator.
    pub message: Text,
}

/// The sentences that identify the kind of a refusal that is stored or relayed as text. They must never change.
const MATCHED_SENTENCES: [(RefusalKind, &str); 3] = [
    (RefusalKind::Stale, "the configuration has changed since it was read"),
    (RefusalKind::NoQuorum, NO_QUORUM_MESSAGE),
    // Release deba5c04 wrote this.
    (RefusalKind::NoQuorum, "there is no quorum: attributes of this boot are not written"),
];

impl Refusal {
    /// Recovers the kind of a refusal that is only text, as in [`crate::entry::Entry::Rejected`].
    pub fn from_text(message: impl Into<Text>) -> Self {
        let message = message.into();
        let matched = MATCHED_SENTENCES.iter().find(|(_, sentence)| message.contains(sentence));
        Self::new(matched.map_or(RefusalKind::Other, |(kind, _)| *kind), message)
    }

    /// Creates a refusal.
    pub fn new(kind: RefusalKind, message: impl Into<Text>) -> Self {
        Self { kind, message: message.into() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wording_of_every_release_has_its_kind() {
        let current = [
            (RefusalKind::Stale, rota_cib::change::STALE_MESSAGE_PREFIX),
            (RefusalKind::NoQuorum, NO_QUORUM_MESSAGE),
        ];
        for (kind, sentence) in MATCHED_SENTENCES.into_iter().chain(current) {
            assert_eq!(Refusal::from_text(format!("{sentence}: details")).kind, kind);
            assert_eq!(RefusalKind::from_name(kind.name()), kind);
        }
        assert_eq!(Refusal::from_text("this node has no quorum").kind, RefusalKind::Other);
    }
}
