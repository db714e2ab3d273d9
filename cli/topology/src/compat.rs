//! Recognizes the files that earlier releases generated.

pub(crate) fn is_from_earlier_release(text: &str) -> bool {
    text.starts_with("# Made by 'rota topology generate'.\n")
}

pub(crate) mod root_aliases {
    pub use crate::{
        DeploymentPlan as Plan, GeneratedFile as File, SpecError as Mistake, placement as places,
    };
}

pub(crate) mod check_aliases {
    pub use crate::check::{
        HostInspector as System, UnitFileState as UnitFile, find_problems as problems,
    };
}

pub(crate) mod placement_aliases {
    pub use crate::placement::{ClusterLayout as Part, Placement as Places, ServiceTier as Job};
}

pub(crate) mod site_aliases {
    pub use crate::site::{
        DATABASE_VIP as DATABASE, INTERNAL_VIP as INTERNAL, ServiceUnit as Unit,
    };
}

pub(crate) mod spec_aliases {
    pub use crate::spec::{
        AgentProvider as Agents, ComputeSettings as Compute, DatabaseKind as Kind,
        QueueSettings as Queue, SpannedString as Placed, SpecDocument as Document,
        SstMethod as Sst,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use crate::placement::{ClusterLayout, Placement, ServiceTier};
    use crate::site::{ServiceUnit, Site};
    use crate::spec::{Role, Seconds};
    use crate::{Command, GeneratedFile, SpecError};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Command {
        pub fn words(&self) -> Vec<String> {
            self.args()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl GeneratedFile {
        pub fn private_to(&self) -> Option<&'static str> {
            self.reader_group()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ServiceUnit {
        pub fn drain(&self) -> Seconds {
            self.drain_timeout()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Site {
        pub fn read(text: &str) -> Result<Self, SpecError> {
            Self::parse(text)
        }

        pub fn unit<'a>(&'a self, debian_name: &'a str) -> &'a str {
            self.unit_name(debian_name)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl<'a> Placement<'a> {
        pub fn bound_to(&self, tier: ServiceTier, cluster: &ClusterLayout<'_>) -> Option<Role> {
            self.required_role(tier, cluster)
        }
    }
}
