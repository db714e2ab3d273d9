//! Items that only earlier releases used. New code must not use them.

pub(crate) mod root_aliases {
    pub use crate::{ForbiddenChange as Forbidden, redaction as veil};
}

pub(crate) mod redaction_aliases {
    pub use crate::redaction::{
        ExposedSecret as Exposed, UnresolvedPlaceholder as Unknown, exposed_secrets as exposed,
        redact as hide, redact_edits as hide_in_edits, restore_secrets as lift,
        secret_exposed_by as exposed_by,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use rota_cib::Config;
    use rota_xml::Element;

    use crate::Rights;

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Rights {
        pub fn of(config: &Config, user: &str, groups: &[String]) -> Option<Self> {
            Self::for_user(config, user, groups)
        }

        pub fn visible(&self, document: &Element) -> Option<Element> {
            self.filter_readable(document)
        }

        pub fn see_all(&self, document: &Element) -> bool {
            self.can_read_all(document)
        }

        pub fn change_all(&self, document: &Element) -> bool {
            self.can_write_all(document)
        }
    }
}
