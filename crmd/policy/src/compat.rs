//! Items that only earlier releases used. New code must not use them.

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
