//! `rotad.toml.d/`: settings that an operator owns, and that Rota never rewrites.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::{fs, io};

use serde::Deserialize;

use crate::files::{ConfigDir, Error};
use crate::settings::{LogLevel, Settings, Timing};

/// Keys that Rota generates. Overriding them would change the node's identity, or hide a link change.
const GENERATED_KEYS: [&str; 8] =
    ["cluster", "node", "node_id", "links", "founder", "key_number", "state_dir", "run_dir"];

/// The content of one file in `rotad.toml.d`. See [`Settings`] for the keys.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct DropIn {
    bind: Option<Vec<SocketAddr>>,
    tools_dir: Option<PathBuf>,
    ocf_root: Option<PathBuf>,
    metrics: Option<SocketAddr>,
    web: Option<SocketAddr>,
    watchdog: Option<PathBuf>,
    log: Option<LogLevel>,
    #[serde(default)]
    pub(crate) agent_env: BTreeMap<String, String>,
    #[serde(default)]
    timing: Timing,
}

impl DropIn {
    pub(crate) fn read(path: &Path) -> Result<Self, Error> {
        let invalid = |why: String| Error::Damaged { path: path.to_owned(), why };
        let text = crate::text_file::read(path).map_err(|source| read_error(path, source))?;
        let table: toml::Table = toml::from_str(&text).map_err(|why| invalid(why.to_string()))?;
        if let Some(key) = GENERATED_KEYS.iter().find(|key| table.contains_key(**key)) {
            return Err(invalid(format!("'{key}' can only be set in rotad.toml")));
        }
        // Parsed from the text again, so that errors have line numbers.
        toml::from_str(&text).map_err(|why| invalid(why.to_string()))
    }

    /// Overrides the keys that this file sets. Tables are merged key by key.
    pub(crate) fn apply(self, settings: &mut Settings) {
        if let Some(bind) = self.bind {
            settings.bind = bind;
        }
        settings.tools_dir = self.tools_dir.or(settings.tools_dir.take());
        settings.ocf_root = self.ocf_root.or(settings.ocf_root.take());
        settings.metrics = self.metrics.or(settings.metrics);
        settings.web = self.web.or(settings.web);
        settings.watchdog = self.watchdog.or(settings.watchdog.take());
        settings.log = self.log.or(settings.log);
        settings.agent_env.extend(self.agent_env);
        let timing = &mut settings.timing;
        timing.heartbeat_ms = self.timing.heartbeat_ms.or(timing.heartbeat_ms);
        timing.lost_after_ms = self.timing.lost_after_ms.or(timing.lost_after_ms);
    }
}

impl ConfigDir {
    /// The `*.toml` files in `rotad.toml.d`, in the order in which they apply.
    ///
    /// # Errors
    /// When the directory exists but cannot be read.
    pub fn drop_ins(&self) -> Result<Vec<PathBuf>, Error> {
        Ok(self.drop_in_entries()?.into_iter().filter(|path| is_toml(path)).collect())
    }

    /// The files in `rotad.toml.d` that are ignored because their names do not end in `.toml`.
    pub fn ignored_drop_ins(&self) -> Vec<PathBuf> {
        self.drop_in_entries().into_iter().flatten().filter(|path| !is_toml(path)).collect()
    }

    /// Lists `rotad.toml.d` in name order, without hidden files such as those of editors and Ansible.
    fn drop_in_entries(&self) -> Result<Vec<PathBuf>, Error> {
        let directory = self.path().join("rotad.toml.d");
        let entries = match fs::read_dir(&directory).and_then(Iterator::collect) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            entries => entries.map_err(|source| read_error(&directory, source))?,
        };
        let is_visible =
            |entry: &&fs::DirEntry| !entry.file_name().as_encoded_bytes().starts_with(b".");
        let mut paths: Vec<_> = entries.iter().filter(is_visible).map(fs::DirEntry::path).collect();
        paths.sort();
        Ok(paths)
    }
}

fn is_toml(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "toml")
}

fn read_error(path: &Path, source: io::Error) -> Error {
    Error::File { operation: "reading", path: path.to_owned(), source }
}
