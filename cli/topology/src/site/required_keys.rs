//! Requires the keys that have no safe default.
//!
//! Earlier releases had defaults that lose requests or redundancy. A better default would change a running cloud
//! without its migration, so the operator has to choose.

use crate::error::SpannedError;
use crate::spec::{DatabaseKind, QueueType, Service, SpecDocument};

const QUEUE_REMEDY: &str = "set type = \"quorum\" in [queue]. A running cloud that was generated without it has \
     \"classic\", which loses queued requests with a broker; set that until you have followed \"Queue type\" in \
     docs/openstack/changes.md";

const SST_REMEDY: &str = "install mariabackup on the database hosts, and set sst = \"mariabackup\" in [database]. A \
     running cloud that was generated without it has \"rsync\", which takes the donor out of service";

const RELEASE_REMEDY: &str = "set it to the OpenStack release, such as \"zed\" or \"2025.1\". A running cloud that \
     was generated without it has no redundant routers and DHCP servers; see \"OpenStack release\" in \
     docs/openstack/changes.md";

const HORIZON_REMEDY: &str = "set 'horizon' in [keys], so that a session outlasts the loss of a host; see \
     \"Horizon\" in docs/openstack/cloud.md";

/// Checks that the spec has these keys, and returns its queue type.
pub(super) fn check(spec: &SpecDocument) -> Result<QueueType, SpannedError> {
    let missing = |key: &str, remedy: &str| {
        SpannedError::new(spec.name.span(), format!("the spec does not set '{key}'"), remedy)
    };
    let queue_type = spec.queue.kind.ok_or_else(|| missing("queue.type", QUEUE_REMEDY))?;
    if spec.database.kind == DatabaseKind::Galera && spec.database.sst.is_none() {
        return Err(missing("database.sst", SST_REMEDY));
    }
    if spec.release.is_none() {
        return Err(missing("release", RELEASE_REMEDY));
    }
    if spec.openstack.contains(&Service::Horizon) && spec.keys.horizon.is_none() {
        return Err(missing("keys.horizon", HORIZON_REMEDY));
    }
    Ok(queue_type)
}
