//! Items that only earlier releases used. New code must not use them.

use std::borrow::Cow;

use rota_cib::Cib;
use rota_cib::zone::Zone;
use rota_ids::WallTime;
use rota_status::StatusReport;

use crate::Assessment;

impl<'a> Assessment<'a> {
    /// Prepares a check. `status` and `cib` must describe the same moment.
    pub fn new(status: &'a StatusReport, cib: &'a Cib, now: WallTime, zone: &Zone) -> Self {
        Self::prepare(Cow::Owned(status.into()), cib, now, zone)
    }
}
