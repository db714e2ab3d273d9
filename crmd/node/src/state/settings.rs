//! Settings that all daemons share.

use std::time::Duration;

use rota_cib::Config;
use rota_cib::change::{Change, Configure, Edit};
use rota_ids::{NodeName, Text};

use super::{ApplyError, ClusterState};
use crate::protocol::cluster_settings::LinkMode;
use crate::protocol::level::SUSPICION;
use crate::protocol::timing::{LOST_AFTER_MAX, LOST_AFTER_MIN};

/// The property by which rules and agents know the cluster's name.
const NAME_PROPERTY: &str = "cluster-name";

/// The cluster-wide settings outside the CIB.
pub(crate) struct Settings<'a> {
    cluster_name: &'a mut Text,
    detection_time: &'a mut Option<Duration>,
    link_mode: &'a mut LinkMode,
    feature_level: &'a mut u32,
}

impl<'a> Settings<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self {
            cluster_name: &mut state.name,
            detection_time: &mut state.lost_after,
            link_mode: &mut state.link_mode,
            feature_level: &mut state.reached,
        }
    }

    /// Sets the cluster's name. Call it once the CIB has accepted the [`rename_change`].
    pub fn set_cluster_name(&mut self, name: &Text) {
        debug_assert!(NodeName(name.clone()).validate().is_ok());
        self.cluster_name.clone_from(name);
    }

    pub fn set_link_mode(&mut self, mode: LinkMode) {
        *self.link_mode = mode;
    }

    pub fn raise_feature_level(&mut self, level: u32) {
        *self.feature_level = level.max(*self.feature_level);
    }

    /// Sets the failure detection time; none selects each host's setting.
    pub fn set_detection_time(&mut self, time: Option<Duration>) -> Result<(), ApplyError> {
        if time.is_some_and(|time| {
            !(LOST_AFTER_MIN..=detection_time_max(*self.feature_level)).contains(&time)
        }) {
            return Err(ApplyError::DetectionTimeOutOfRange);
        }
        *self.detection_time = time;
        Ok(())
    }
}

/// The longest failure detection time at a feature level.
pub(crate) const fn detection_time_max(level: u32) -> Duration {
    if level >= SUSPICION { LOST_AFTER_MAX } else { Duration::from_secs(30) }
}

/// Checks a new cluster name, and returns the change that writes it into the CIB.
pub(crate) fn rename_change(config: &Config, name: &Text) -> Result<Change, ApplyError> {
    NodeName(name.clone())
        .validate()
        .map_err(|_| ApplyError::InvalidClusterName { name: name.clone() })?;
    let sets = config.properties.iter().filter(|set| set.get(NAME_PROPERTY).is_some());
    let values = vec![(NAME_PROPERTY.into(), name.clone())];
    let edit = |set| Edit::SetProperties { set, values: values.clone() };
    let edits = sets.filter_map(|set| set.id.clone()).map(edit).collect();
    Ok(Change::Configure(Configure { edits, ..Configure::default() }))
}
