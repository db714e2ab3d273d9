//! Released items, and readers of released text formats.

use crate::explain::encoding::{ColocationSource, UnmanagedBy};

pub use rota_cib::pattern::is_found;

/// The transition checker, which is now the crate `rota-check`.
pub mod check {
    use rota_cib::Cib;
    use rota_cib::zone::UTC;
    use rota_ids::WallTime;
    use rota_transition::Graph;

    pub use rota_check::Finding;

    /// Calls [`rota_check::check`] with the CIB's fencing setting. This function has no clock, so
    /// date rules on that setting are evaluated at the Unix epoch.
    pub fn check(cib: &Cib, graph: &Graph) -> Vec<Finding> {
        rota_check::check(cib, graph, crate::read::options::fences(cib, WallTime(0), &UTC))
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
