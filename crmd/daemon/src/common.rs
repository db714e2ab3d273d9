//! What people have said of all daemons at once, taken over by this one.

use std::collections::BTreeMap;

use rota_ids::LinkId;
use rota_settings::Settings;

use crate::effects::Effects;

impl Effects {
    /// Gives the heartbeats the priorities of the links.
    pub fn prefer(&self, priorities: BTreeMap<LinkId, u8>) {
        if let Err(error) = self.heart.prefer(priorities) {
            tracing::error!(%error, "the links keep their priorities");
        }
    }

    /// Writes the cluster's name into the host's settings, for commands that ask no daemon.
    pub fn keep_name(&self, name: &str) {
        // As the file is now: people edit it while the daemon runs.
        let kept = self.directory.settings().and_then(|settings| match settings.cluster == name {
            true => Ok(()),
            false => self.directory.write_settings(&Settings { cluster: name.into(), ..settings }),
        });
        if let Err(error) = kept {
            // The log tells the next daemon.
            tracing::error!("the cluster's name is not written down: {error}");
        }
    }
}
