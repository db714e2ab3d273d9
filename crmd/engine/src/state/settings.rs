//! Settings that all daemons share.

use std::time::Duration;

use rota_cib::Config;
use rota_cib::change::{Change, Configure, Edit};
use rota_types::{NodeName, Text};

use super::{ApplyError, ClusterState};
use crate::protocol::cluster_settings::LinkMode;
use crate::protocol::timing::{LOST_AFTER_MAX, LOST_AFTER_MIN};

/// The property by which rules and agents know the cluster's name.
const NAME_PROPERTY: &str = "cluster-name";

/// The cluster-wide settings outside the CIB.
pub(crate) struct Settings<'a> {
    cluster_name: &'a mut Text,
    detection_time: &'a mut Option<Duration>,
    link_mode: &'a mut LinkMode,
}

impl<'a> Settings<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self {
            cluster_name: &mut state.name,
            detection_time: &mut state.detection_time,
            link_mode: &mut state.link_mode,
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

    /// Sets the failure detection time; none selects each host's setting.
    pub fn set_detection_time(&mut self, time: Option<Duration>) -> Result<(), ApplyError> {
        if time.is_some_and(|time| !(LOST_AFTER_MIN..=LOST_AFTER_MAX).contains(&time)) {
            return Err(ApplyError::DetectionTimeOutOfRange);
        }
        *self.detection_time = time;
        Ok(())
    }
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
