//! Compatibility with releases and stored formats in which a refusal is only text.

use rota_ids::Text;

use crate::refusal::{Refusal, RefusalKind};

/// The sentences by which released clients choose their exit codes. They must never change.
const MATCHED_SENTENCES: [(RefusalKind, &str); 3] = [
    // All releases.
    (RefusalKind::Stale, "the configuration has changed since it was read"),
    // Release f44fe766.
    (RefusalKind::NoQuorum, "cannot write transient attributes: this node has no quorum"),
    // Release deba5c04.
    (RefusalKind::NoQuorum, "there is no quorum: attributes of this boot are not written"),
];

impl Refusal {
    /// Recovers the kind of a refusal from a released daemon or from [`crate::entry::Entry::Rejected`].
    pub fn from_text(message: impl Into<Text>) -> Self {
        let message = message.into();
        let matched = MATCHED_SENTENCES.iter().find(|(_, sentence)| message.contains(sentence));
        Self::new(matched.map_or(RefusalKind::Other, |(kind, _)| *kind), message)
    }

    /// The message for a client that does not read the kind. It has every release's sentence for that kind.
    pub fn text_for_released_clients(&self) -> String {
        let mut text = self.message.to_string();
        for (kind, sentence) in MATCHED_SENTENCES {
            if kind == self.kind && !text.contains(sentence) {
                text = format!("{text} ({sentence})");
            }
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::refusal::NOT_WRITTEN_ALONE;

    #[test]
    fn released_clients_find_their_sentence_whatever_the_wording() {
        let text = |kind| Refusal::new(kind, "reworded").text_for_released_clients();
        assert_eq!(text(RefusalKind::Other), "reworded");
        assert_eq!(
            text(RefusalKind::Stale),
            "reworded (the configuration has changed since it was read)"
        );
        assert_eq!(
            text(RefusalKind::NoQuorum),
            "reworded (cannot write transient attributes: this node has no quorum) \
             (there is no quorum: attributes of this boot are not written)"
        );
    }

    #[test]
    fn the_wording_of_every_release_has_its_kind() {
        let current = [
            (RefusalKind::Stale, rota_cib::change::STALE),
            (RefusalKind::NoQuorum, NOT_WRITTEN_ALONE),
        ];
        for (kind, sentence) in MATCHED_SENTENCES.into_iter().chain(current) {
            assert_eq!(Refusal::from_text(format!("{sentence}: details")).kind, kind);
            assert_eq!(RefusalKind::from_name(kind.name()), kind);
        }
        assert_eq!(Refusal::from_text("this node has no quorum").kind, RefusalKind::Other);
    }
}
