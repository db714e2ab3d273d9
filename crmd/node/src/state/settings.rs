//! Settings that all daemons share.

use std::time::Duration;

use rota_cib::change::{Change, Configure, Edit};
use rota_ids::{LinkId, NodeName, Text, WallTime};
use rota_membership::Timing;

use super::{ApplyError, ClusterState, News};
use crate::protocol::common::Common;
use crate::protocol::timing::{LOST_AFTER_MAX, LOST_AFTER_MIN};

/// The property by which rules and agents know the cluster's name.
const NAME_PROPERTY: &str = "cluster-name";

impl ClusterState {
    /// Applies a cluster-wide setting.
    pub(crate) fn agree(
        &mut self,
        common: &Common,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), ApplyError> {
        match common {
            Common::Name(name) => self.rename(name, at, news),
            Common::LinkPriority { link, priority } => {
                self.has_link(*link)?;
                self.link_priorities.insert(LinkId(*link), *priority);
                self.link_priorities.retain(|_, priority| *priority > 0);
                Ok(())
            }
            Common::LinkMode(mode) => {
                self.link_mode = *mode;
                Ok(())
            }
        }
    }

    fn rename(
        &mut self,
        name: &Text,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), ApplyError> {
        NodeName(name.clone())
            .check()
            .map_err(|_| ApplyError::InvalidClusterName { name: name.clone() })?;
        let naming =
            self.cib.config.properties.iter().filter(|set| set.get(NAME_PROPERTY).is_some());
        let values = vec![(NAME_PROPERTY.into(), name.clone())];
        let edit = |set| Edit::SetProperties { set, values: values.clone() };
        let edits = naming.filter_map(|set| set.id.clone()).map(edit).collect();
        self.asked(&Change::Configure(Configure { edits, ..Configure::default() }), at, news)?;
        self.name = name.clone();
        Ok(())
    }

    /// Sets the failure detection time; none selects each host's setting.
    pub(crate) fn retime(&mut self, lost_after: Option<Duration>) -> Result<(), ApplyError> {
        if lost_after.is_some_and(|time| !(LOST_AFTER_MIN..=LOST_AFTER_MAX).contains(&time)) {
            return Err(ApplyError::DetectionTimeOutOfRange);
        }
        self.lost_after = lost_after;
        Ok(())
    }

    /// How much the detection time exceeds the default, which all limits assume.
    pub(crate) fn more_patience(&self) -> Duration {
        self.lost_after.unwrap_or_default().saturating_sub(Timing::default().silence)
    }
}
