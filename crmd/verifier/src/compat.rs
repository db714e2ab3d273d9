//! Items that only earlier releases used. New code must not use them.

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use crate::Finding;

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Finding {
        pub const fn is_grave(&self) -> bool {
            self.is_fatal()
        }
    }
}
