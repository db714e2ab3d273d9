//! Runs health checks outside the event loop.

use std::sync::Arc;
use std::time::{Duration, Instant};

use rota_engine::status_snapshot::StatusSnapshot;
use rota_host::clock::now;
use rota_status::evaluation::{Assessment, HealthReport};
use tonic::Status;

use super::status::StatusReporter;
use crate::access::UserAccess;
use crate::fencing::readiness::fencing_abilities;
use crate::rpc::{Detail, run_blocking, shutting_down_error};

/// How long one request may begin new simulations. It is well below the timeout of a Prometheus scrape.
const SIMULATION_BUDGET: Duration = Duration::from_secs(2);

impl StatusReporter {
    /// Checks the cluster's health. The result is not filtered by ACLs.
    pub async fn check_health(
        self: &Arc<Self>,
        with_forecast: bool,
    ) -> Result<HealthReport, Status> {
        let requested = Instant::now();
        // Concurrent requests take turns, so that the simulations use at most one core.
        let cache = match with_forecast {
            true => Some(Arc::clone(&self.simulations).lock_owned().await),
            false => None,
        };
        let budget = SIMULATION_BUDGET.saturating_sub(requested.elapsed());
        let snapshot =
            self.inputs.query(StatusSnapshot::capture).await.ok_or_else(shutting_down_error)?;
        let reporter = Arc::clone(self);
        run_blocking(move || {
            let status =
                reporter.filtered_report(snapshot.clone(), &UserAccess::ROOT, Detail::Full)?;
            let (cib, now) = (snapshot.cib(), now().wall);
            let mut check = Assessment::from_status(&status, &cib, now, &snapshot.zone);
            check.fencing = fencing_abilities(&snapshot, &status, reporter.checker.results(), now);

            let stalled = snapshot.replicas.iter().filter(|(_, replica)| replica.disk_stalled);
            check.stalled_nodes =
                stalled.filter_map(|(id, _)| snapshot.state.name_of(*id).cloned()).collect();
            let deadline = Instant::now() + budget;
            Ok(match cache {
                Some(mut cache) => check.with_forecast(&mut cache, || Instant::now() < deadline),
                None => check.current(),
            })
        })
        .await
    }
}
