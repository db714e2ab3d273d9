//! Loads `rotad.toml` with its drop-ins, and updates `rotad.toml`.
//!
//! Invalid settings prevent a start, unless resources may be running. In that case the daemon uses the last valid
//! settings, because failing to start would get the node fenced over an old edit.

pub mod timing;

use crate::warning::HostWarning;
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::PathBuf;

use anyhow::{Result, bail};
use rota_cib::secret::is_secret;
use rota_engine::entry::Member;
use rota_settings::{ConfigDir, Roster, Settings};
use rota_types::NodeName;

/// Loads the settings at startup. If they are invalid and resources may be running, uses the last valid ones.
pub fn load_at_startup(directory: &ConfigDir) -> Result<Settings> {
    warn_of_ignored_files(directory);
    read(directory).or_else(|error| {
        let Some(last) = fallback_settings(directory) else { return Err(error) };
        tracing::error!(
            "{} is invalid; using the last valid settings, so that running resources stay managed. Fix the file, \
             verify with 'rotad check', then run 'systemctl reload rotad': {error:#}",
            invalid_file(directory, &error).display()
        );
        Ok(last)
    })
}

/// Warns about drop-in files that are ignored because their names do not end in `.toml`.
pub fn warn_of_ignored_files(directory: &ConfigDir) {
    for path in directory.ignored_drop_ins() {
        tracing::warn!("ignoring {}: its name does not end in .toml", path.display());
    }
}

/// The path of the settings file that caused an error of [`read`].
fn invalid_file(directory: &ConfigDir, error: &anyhow::Error) -> PathBuf {
    use rota_settings::Error::{Damaged, File};
    match error.downcast_ref() {
        Some(File { path, .. } | Damaged { path, .. }) => path.clone(),
        _ => directory.settings_path(),
    }
}

/// Reads and validates the settings.
pub fn read(directory: &ConfigDir) -> Result<Settings> {
    validate_settings(directory, directory.settings()?)
}

/// The last valid settings, if resources may still be running.
fn fallback_settings(directory: &ConfigDir) -> Option<Settings> {
    let last = validate_settings(directory, directory.last_settings().ok()?).ok()?;
    (!rota_settings::markers::is_host_idle(&last.run_dir)).then_some(last)
}

fn validate_settings(directory: &ConfigDir, settings: Settings) -> Result<Settings> {
    timing::local_options(&settings.timing)?;
    // With another node's settings, this host would be rejected by its peers and fenced.
    let owner = directory.identity().ok().and_then(|identity| identity.node());
    if let Some(owner) = owner.filter(|owner| *owner != settings.node_id) {
        bail!(
            "node_id is {}, but this host's certificate belongs to node {owner}: set node_id = {owner} in \
             {}",
            settings.node_id,
            directory.settings_path().display()
        );
    }
    Ok(settings)
}

/// Whether the error is in the file's content, so that a retry cannot help.
pub fn is_invalid(error: &anyhow::Error) -> bool {
    match error.downcast_ref() {
        // The file is not UTF-8.
        Some(rota_settings::Error::File { source, .. }) => source.kind() == ErrorKind::InvalidData,
        _ => true,
    }
}

/// Saves the settings after a successful start, as the fallback for an invalid `rotad.toml`.
pub fn save_fallback(directory: &ConfigDir, settings: &Settings) {
    if let Err(error) = directory.save_last_settings(settings) {
        tracing::warn!(%error, "could not save a copy of the valid settings; rotad will not be able to start from that copy if \
         rotad.toml becomes invalid");
    }
}

/// Adds a warning if the settings are invalid. The error text is omitted, because it may quote a password.
pub fn warn_if_invalid(warnings: &mut Vec<HostWarning>, via: &NodeName, directory: &ConfigDir) {
    if let Err(error) = read(directory) {
        warnings.push(HostWarning::InvalidSettings {
            node: via.clone(),
            path: invalid_file(directory, &error),
        });
    }
}

/// Writes a cluster-wide change to `rotad.toml`, preserving the operator's edits. A failure is only logged, because the
/// Raft log also holds the change.
pub fn update(directory: &ConfigDir, edit: impl FnOnce(&mut Settings)) {
    let result = directory.base_settings().and_then(|before| {
        let mut after = before.clone();
        edit(&mut after);
        if after == before { Ok(()) } else { directory.write_settings(&after) }
    });
    if let Err(error) = result {
        tracing::error!("could not update rotad.toml: {error}");
    }
}

/// Converts the cluster members to the format of the roster file (the node list on disk).
pub fn build_roster<'a>(members: impl IntoIterator<Item = &'a Member>) -> Roster {
    let members = members.into_iter().map(|member| rota_settings::Member {
        node_id: member.id,
        name: member.name.to_string(),
        links: member.links.clone(),
    });
    Roster { members: members.collect() }
}

/// The environment of alert agents and web UI commands. Rota's tools come first in `PATH`.
pub fn command_environment(settings: &Settings) -> BTreeMap<String, String> {
    let (tools, socket) = (settings.effective_tools_dir(), settings.run_dir.join("rota.sock"));
    // Only resource agents get secrets; alert agents and web UI commands may run as other users.
    let mut all = settings.agent_env.clone();
    all.retain(|name, _| !is_secret(name));
    all.extend(rota_runner::agent_environment(Some(&tools), Some(&socket)));
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_update_does_not_copy_drop_ins_into_rotad_toml() {
        let dir = tempfile::tempdir().unwrap();
        let base =
            "cluster = 'a'\nnode = 'n'\nnode_id = 1\nlinks = []\nstate_dir = '/s'\nrun_dir = '/r'";
        std::fs::write(dir.path().join("rotad.toml"), base).unwrap();
        std::fs::create_dir(dir.path().join("rotad.toml.d")).unwrap();
        std::fs::write(dir.path().join("rotad.toml.d/log.toml"), "log = 'debug'").unwrap();
        let directory = ConfigDir::new(dir.path());
        update(&directory, |settings| settings.cluster = "b".to_owned());
        let written = directory.base_settings().unwrap();
        assert_eq!((written.cluster.as_str(), written.log), ("b", None));
        assert!(directory.settings().unwrap().log.is_some());
    }
}
