//! Skips cluster tests on machines that cannot run them.

use rota_lab::{Cluster, Lab, skip_reason};

/// True when there can be no cluster here; says why.
pub fn should_skip() -> bool {
    let no_bmc = || (!Lab::has_bmcs()).then(|| "needs ipmi_sim".to_owned());
    record_skip(skip_reason().or_else(no_bmc).or_else(Cluster::skip_reason))
}

/// Records a skip if there is a reason, and returns whether there is. In CI a skip is a failure.
pub fn record_skip(reason: Option<String>) -> bool {
    if let Some(reason) = &reason {
        rota_test_programs::skip::missing(reason);
    }
    reason.is_some()
}
