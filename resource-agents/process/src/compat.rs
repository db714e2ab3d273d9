//! Items that only earlier releases used. New code must not use them.

pub use strsim::levenshtein as distance;

pub(crate) mod root_aliases {
    pub use crate::is_transient as is_passing;
}

pub(crate) mod child_aliases {
    pub use crate::child::{
        ExitKind as End, OutputPipes as Streams, ProcessResult as Ended, group_members as members,
        is_group_alive as is_alive, supervise as watch, surviving_group as left_hanging,
    };
}

pub(crate) mod limits_aliases {
    pub use crate::limits::SPAWN_RETRY_DELAY as SPAWN_AGAIN;
}

pub(crate) mod metadata_aliases {
    pub use crate::metadata::MetadataParseError as Unreadable;
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use crate::child::{ExitKind, ProcessResult};
    use crate::metadata::{Metadata, ParameterFault};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Metadata {
        pub fn can(&self, action: impl AsRef<str>) -> bool {
            self.supports_action(action)
        }

        pub fn reloads(&self, name: &str) -> bool {
            self.is_reloadable(name)
        }

        pub fn fixed(&self) -> Option<impl Iterator<Item = &str>> {
            self.restart_parameters()
        }

        pub fn secrets(&self) -> impl Iterator<Item = &str> {
            self.secret_parameters()
        }

        pub fn check<'a>(
            &self,
            params: impl IntoIterator<Item = (&'a str, &'a str)>,
        ) -> Vec<ParameterFault> {
            self.validate_params(params)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ProcessResult {
        pub fn unstarted(exit: ExitKind) -> Self {
            Self::not_started(exit)
        }
    }
}
