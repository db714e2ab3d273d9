//! Items that only earlier releases used. New code must not use them.

pub(crate) mod root_aliases {
    pub use crate::{invariants as trial, known_differences as known, recorded_suite as recorded};
}

pub(crate) mod compare_aliases {
    pub use crate::compare::{
        ReportSection as Level, difference_kind as kind, parse_report as report,
        run_crm_simulate as ask,
    };
}

pub(crate) mod generate_aliases {
    pub use crate::generate::random_cib as document;
}

pub(crate) mod invariants_aliases {
    pub use crate::invariants::{
        InvariantViolation as Problem, check_invariants as trial, simulate_once as once,
    };
}

pub(crate) mod known_differences_aliases {
    pub use crate::known_differences::KNOWN_DIFFERENCES as KNOWN;
}

pub(crate) mod recorded_suite_aliases {
    pub use crate::recorded_suite::{
        CasesByDifference as Kinds, case_names as names, compare_all as all,
        compare_case as difference,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use crate::rng::Rng;
    use crate::xml::Element;

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Element {
        pub fn with(self, name: &str, value: impl ToString) -> Self {
            self.with_attr(name, value)
        }

        pub fn holding(self, child: Self) -> Self {
            self.with_child(child)
        }

        pub fn all(self, children: impl IntoIterator<Item = Self>) -> Self {
            self.with_children(children)
        }

        pub fn text(&self) -> String {
            self.to_xml()
        }

        pub fn read(text: &str) -> anyhow::Result<Self> {
            Self::parse(text)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Rng {
        pub const fn any(&mut self) -> u64 {
            self.next_u64()
        }
    }
}
