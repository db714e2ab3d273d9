//! Released items, and readers of released text formats.

use crate::explain::encoding::{ColocationSource, UnmanagedBy};

pub use rota_cib::pattern::is_match as is_found;

/// The transition checker, which is now the crate `rota-verifier`.
pub mod check {
    use rota_cib::Cib;
    use rota_cib::zone::UTC;
    use rota_ids::WallTime;
    use rota_transition::Graph;

    pub use rota_verifier::Finding;

    /// Calls [`rota_verifier::check`] with the CIB's fencing setting. This function has no clock, so
    /// date rules on that setting are evaluated at the Unix epoch.
    pub fn check(cib: &Cib, graph: &Graph) -> Vec<Finding> {
        rota_verifier::check(
            cib,
            graph,
            crate::unpack::options::is_fencing_enabled(cib, WallTime(0), &UTC),
        )
    }
}

impl<'a> UnmanagedBy<'a> {
    pub fn decode(field: &'a str) -> Self {
        match field.split_once(' ') {
            Some(("node", node)) => Self::NodeMaintenance(node),
            Some(("unreachable", node)) => Self::UnreachableNode(node),
            _ if field == "maintenance-mode" => Self::ClusterMaintenance,
            _ => Self::Resource(field),
        }
    }
}

impl<'a> ColocationSource<'a> {
    pub fn decode(field: &'a str) -> Self {
        field.strip_prefix("group ").map_or(Self::Constraint(field), Self::Group)
    }
}

/// Whether an exit reason that an earlier release stored says that the agent could not be executed.
pub(crate) fn reports_exec_failure(exit_reason: &str) -> bool {
    // ENOENT, E2BIG, EAGAIN, ENOMEM, EACCES, ENFILE, EMFILE, ETXTBSY
    [2, 7, 11, 12, 13, 23, 24, 26]
        .iter()
        .any(|errno| exit_reason.ends_with(&format!("(os error {errno})")))
}

pub(crate) mod root_aliases {
    pub use crate::{
        InstancePlacement as Placed, InstanceStatus as Running, agent_params as agents,
        depends_on_attribute as reads_attribute, instance_statuses as running,
        instance_statuses_with as running_under, is_fencing_enabled as fences,
        status_tree as picture, unclean_nodes as unclean,
    };
}

pub(crate) mod explain_aliases {
    pub use crate::explain::{
        ActionExplanation as Explained, NodeExplanation as OnNode, PlacementExplanation as Why,
        PlacementFactor as Fact, PlacementVerdict as Verdict, PromotionExplanation as PromotedRole,
        ResourceExplanation as Subject, StuckResource as Stuck, explain_all as why_all,
        explain_placement as why,
    };
}

pub(crate) mod observed_aliases {
    pub use crate::observed::{ObservedInstance as Observed, UnfinishedWork as Unfinished};
}

pub(crate) mod simulate_aliases {
    pub use crate::simulate::InjectedFailures as Failures;
}

pub(crate) mod status_tree_aliases {
    pub use crate::status_tree::{
        CollectiveInfo as Whole, NodeKind as Sort, ResourceStatus as Shown, StatusTree as Picture,
        from_cib as take,
    };
}

pub(crate) mod status_tree_text_aliases {
    pub use crate::status_tree::text::{
        DisplayOptions as Show, bullet_line as line, node_type_label as title,
        pending_label as doing, render_instance as instance, render_node_state as state,
        render_nodes as nodes, render_resource as resource,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use crate::explain::{Failure, StuckResource};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Failure {
        pub fn words(&self) -> String {
            self.describe()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl StuckResource {
        pub fn line(&self) -> String {
            self.to_line()
        }
    }
}
