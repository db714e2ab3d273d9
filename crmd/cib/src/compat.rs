//! Items that only earlier releases used. New code must not use them.

pub(crate) mod root_aliases {
    pub use crate::{
        EMULATED_PACEMAKER_VERSION as AS_PACEMAKER, id_generator as fresh,
        rule_format as rule_words, status_names as status_words, suggest as near,
    };
}

pub(crate) mod change_aliases {
    pub use crate::change::{
        ChangeError as Refused, ConfigSection as List, InsertPosition as Place,
        RecordedOperation as Recorded, STALE_MESSAGE_PREFIX as STALE, new_duplicate_ids as doubled,
        sanitize_exit_reason as readable_reason,
    };
}

pub(crate) mod date_aliases {
    pub use crate::date::{DateSpec as Calendar, add_duration as add, format_iso8601 as iso};
}

pub(crate) mod evaluate_aliases {
    pub use crate::evaluate::ResolvedValues as Resolved;
}

pub(crate) mod failures_aliases {
    pub use crate::failures::{
        FailureAttribute as FailureName, fail_count_name as count_name,
        instances_with_failures as counted_instances, last_failure_name as time_name,
    };
}

pub(crate) mod id_generator_aliases {
    pub use crate::id_generator::IdGenerator as Ids;
}

pub(crate) mod node_aliases {
    pub use crate::node::{WITNESS_SET_PREFIX as WITNESS, position_by_id as position};
}

pub(crate) mod options_aliases {
    pub use crate::options::{
        OptionSource as Given, OptionSpec as Known, OptionType as Kind, TypedOption as Typed,
    };
}

pub(crate) mod pattern_aliases {
    pub use crate::pattern::is_match as is_found;
}

pub(crate) mod remote_aliases {
    pub use crate::remote::{
        ENROLLED_ATTRIBUTE as ENROLLED, GATEWAY_ATTRIBUTE as GATEWAY, InvalidDefinition as Invalid,
        MANAGEMENT_NETWORK as MANAGEMENT, container_ids as containers,
        container_integer_option as container_number, has_remote_nodes as is_used,
        ip_resource_ids as addresses, parse_definitions as read,
    };
}

pub(crate) mod rule_format_aliases {
    pub use crate::rule_format::format_rule as to_words;
}

pub(crate) mod secret_aliases {
    pub use crate::secret::{REDACTED as VEIL, contains_secret as is_private};
}

pub(crate) mod status_aliases {
    pub use crate::status::{
        HistoryIndexCache as Positions, RecordFlag as Mark, normalize_degraded_rc as state_of_exit,
    };
}

pub(crate) mod suggest_aliases {
    pub use crate::suggest::closest_match as nearest;
}

pub(crate) mod unenrolled_aliases {
    pub use crate::unenrolled::{
        remove_invalid_remotes as leave_out_invalid, remove_unenrolled_nodes as leave_out,
    };
}

pub(crate) mod validate_aliases {
    pub use crate::validate::{duplicate_findings as spoiling, unsupported as closed};
}

pub(crate) mod validate_corosync_aliases {
    pub use crate::validate::corosync::dependency_warning as needed_by;
}

pub(crate) mod validate_ids_aliases {
    pub use crate::validate::ids::duplicates as doubled;
}

pub(crate) mod validate_unsupported_aliases {
    pub use crate::validate::unsupported::unsupported_features as closed;
}

pub(crate) mod value_aliases {
    pub use crate::value::parse_timeout as parse_limit;
}

pub(crate) mod xml_aliases {
    pub use crate::xml::{
        UnwritableText as Unwritable, find_unwritable as unwritable,
        find_unwritable_in_config as unwritable_config, read_allowing_duplicate_ids as read_known,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use rota_ids::Text;

    use crate::change::AttributeChange;
    use crate::constraint::{Location, ResourceSet};
    use crate::date::DateSpec;
    use crate::id_generator::IdGenerator;
    use crate::index::Index;
    use crate::nvset::{NvPair, NvSet};
    use crate::options::{OptionSource, TypedOption};
    use crate::remote::Definition;
    use crate::resource::{Clone_, Operation, Operations, Resource};
    use crate::rule::Rule;
    use crate::status::OperationRecord;
    use crate::walk::SetKind;
    use crate::zone::Zone;
    use crate::{Cib, Config};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl AttributeChange {
        pub fn free_set(&self, cib: &Cib, default_id: &str) -> Option<Text> {
            self.alternative_set_id(cib, default_id)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Config {
        pub fn clone_sets<'a>(&'a self, clone: &'a Clone_) -> impl Iterator<Item = &'a NvSet> {
            self.clone_meta_sets(clone)
        }

        pub fn clone_says(&self, clone: &Clone_, name: &str) -> bool {
            self.is_clone_flag_set(clone, name)
        }

        pub fn resource_holding(&self, id: &str) -> Option<&Resource> {
            self.top_level_resource(id)
        }

        pub fn all_sets<'a>(&'a self, visit: impl FnMut(SetKind, &'a str, &'a NvSet)) {
            self.for_each_set(visit)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl DateSpec {
        pub fn holds(&self, timestamp: i64, zone: &Zone) -> bool {
            self.matches(timestamp, zone)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Definition {
        pub fn calls_for_fencing(&self, is_down: impl Fn(&str) -> bool) -> bool {
            self.requires_fencing(is_down)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl IdGenerator {
        pub fn all(config: &Config) -> Self {
            Self::avoiding_all_ids(config)
        }

        pub fn has(&self, id: &str) -> bool {
            self.is_used(id)
        }

        pub fn fresh(&mut self, base: &str) -> Text {
            self.generate(base)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Location {
        pub fn forbids_looks_in_vain(&self) -> bool {
            self.disables_probes_without_ban()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Operation {
        pub fn is_void(&self) -> bool {
            self.is_recurring_state_change()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl OperationRecord {
        pub fn stands_for_reload(&self) -> bool {
            self.is_reload_recorded_as_start()
        }

        pub fn finds_no_agent(&self) -> bool {
            self.is_agent_not_installed()
        }

        pub fn slots(&self, resource: &str) -> Vec<Text> {
            self.record_ids(resource)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Zone {
        pub fn local(&self, timestamp: i64) -> i64 {
            self.to_local(timestamp)
        }

        pub fn moment(&self, local: i64) -> i64 {
            self.to_unix(local)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl<'a> Index<'a> {
        pub fn set(&self, set: &'a NvSet) -> Option<&'a NvSet> {
            self.resolve_set(set)
        }

        pub fn pair(&self, pair: &'a NvPair) -> Option<&'a NvPair> {
            self.resolve_pair(pair)
        }

        pub fn rule<'r>(&self, rule: &'r Rule) -> Option<&'r Rule>
        where
            'a: 'r,
        {
            self.resolve_rule(rule)
        }

        pub fn operations(&self, operations: &'a Operations) -> Option<&'a Operations> {
            self.resolve_operations(operations)
        }

        pub fn resource_set(&self, set: &'a ResourceSet) -> Option<&'a ResourceSet> {
            self.resolve_resource_set(set)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl<T> TypedOption<T> {
        pub fn text<'g>(&self, source: &'g impl OptionSource) -> Option<&'g Text> {
            self.raw_value(source)
        }

        pub fn said(&self, source: &impl OptionSource) -> Option<T> {
            self.get(source)
        }

        pub fn of(&self, source: &impl OptionSource) -> T
        where
            T: Default,
        {
            self.get_or_default(source)
        }
    }
}
