//! The last few configurations, as plain files that do not depend on the Raft log.
//!
//! Saved configuration N consists of `cib-N.xml`, `cib-N.state` (which adds the nodes, keys and links) and
//! `cib-N.sha256`, which is written last. The files contain passwords, so they are stored with the host's keys: the
//! state directory holds no plain-text secrets.

use std::fs::{self, DirBuilder, File};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, Result, ensure};
use rota_engine::disk::SavedConfiguration;
use rota_engine::state::ClusterState;
use rota_host::files;
use rota_raft::{LogIndex, Position};
use rota_settings::ConfigDir;
use rota_types::Term;
use sha2::{Digest as _, Sha256};

const COPIES_KEPT: u64 = 10;

/// The format tag at the start of a `.state` file, followed by the cluster ID, the Raft term and the log index.
const FORMAT: &str = "rota-state-1";

/// The directory of saved configurations. Clones share state.
#[derive(Clone)]
pub struct SavedConfigurations {
    dir: PathBuf,
    cluster: String,
    cached_newest: Arc<Mutex<Option<SavedConfiguration>>>,
}

/// A saved configuration whose checksums have been verified.
pub struct SavedConfigCopy {
    /// The path of the saved configuration's XML file.
    pub path: PathBuf,
    /// The Raft log position at which the configuration was saved.
    pub log_position: Position,
    /// An encoded [`ClusterState::without_status`].
    pub encoded_state: Vec<u8>,
}

impl SavedConfigurations {
    /// Locates the saved configurations of this host's cluster in the configuration directory.
    pub fn from_directory(directory: &ConfigDir) -> Result<Self> {
        Ok(Self {
            dir: directory.path().join("saved"),
            cluster: directory.cluster_id()?,
            cached_newest: Arc::default(),
        })
    }

    /// The directory that holds the saved configurations.
    pub fn directory(&self) -> &Path {
        &self.dir
    }

    /// Reads the newest intact saved configuration, skipping damaged ones.
    pub fn newest(&self) -> Option<SavedConfigCopy> {
        let mut numbers: Vec<u64> = self.files().map(|(number, _)| number).collect();
        numbers.sort_unstable();
        numbers.dedup();
        let newest = numbers.into_iter().rev().find_map(|number| {
            let skip = |error: &anyhow::Error| {
                tracing::warn!("ignoring {}: {error:#}", self.path(number, "*").display());
            };
            self.read(number).inspect_err(skip).ok()
        });
        *self.cached_newest.lock().unwrap_or_else(PoisonError::into_inner) =
            newest.as_ref().map(|it| {
                SavedConfiguration::new(
                    it.log_position.index.0,
                    it.path.display().to_string().into(),
                )
            });
        newest
    }

    /// The latest result of [`Self::newest`], without reading the disk.
    pub fn cached_newest(&self) -> Option<SavedConfiguration> {
        self.cached_newest.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Saves the configuration, unless the newest copy has it already and is intact.
    pub fn save(&self, state: ClusterState, position: Position) -> Result<()> {
        let configured = state.without_status();
        // Release the state early: while it is shared, the event loop must copy the CIB for each change.
        drop(state);
        let encoded = configured.encode()?;
        let last = self.files().map(|(number, _)| number).max().unwrap_or(0);
        // Compare first, because verifying the checksums costs as much as saving.
        if fs::read(self.path(last, "state")).is_ok_and(|content| content.ends_with(&encoded))
            && self.newest().is_some_and(|newest| newest.encoded_state == encoded)
        {
            return Ok(());
        }
        if !self.dir.exists() {
            DirBuilder::new().mode(0o700).create(&self.dir)?;
            File::open(self.dir.join(".."))?.sync_all()?;
        }
        let number = last + 1;
        let head = format!("{FORMAT} {} {} {}\n", self.cluster, position.term.0, position.index.0);
        let (xml, state) =
            (rota_cib::xml::write(&configured.cib), [head.as_bytes(), &encoded].concat());
        let sums = checksums(number, xml.as_ref(), &state);
        let parts = [("xml", xml.as_ref()), ("state", &state[..]), ("sha256", sums.as_bytes())];
        let written = parts.into_iter().try_for_each(|(kind, content)| {
            files::replace_durably(&self.path(number, kind), content)
        });
        // After a failed write, delete only the new copy, so that failures never displace good copies.
        let is_surplus = |other: u64| match written {
            Ok(()) => other + COPIES_KEPT <= number,
            Err(_) => other == number,
        };
        let removed =
            self.files().filter(|it| is_surplus(it.0)).try_for_each(|it| fs::remove_file(it.1));
        written.and(removed.context("could not remove an old copy"))
    }

    fn read(&self, number: u64) -> Result<SavedConfigCopy> {
        let read = |kind| fs::read(self.path(number, kind)).context("the copy is incomplete");
        let (xml, content) = (read("xml")?, read("state")?);
        ensure!(read("sha256")? == checksums(number, &xml, &content).as_bytes(), "wrong checksum");
        let end = content.iter().position(|byte| *byte == b'\n').context("no header")?;
        let head: Vec<&str> = std::str::from_utf8(&content[..end])?.split(' ').collect();
        let [FORMAT, cluster, term, index] = head[..] else { anyhow::bail!("unknown format") };
        ensure!(cluster == self.cluster, "it belongs to another cluster");
        let position = Position { term: Term(term.parse()?), index: LogIndex(index.parse()?) };
        Ok(SavedConfigCopy {
            path: self.path(number, "xml"),
            log_position: position,
            encoded_state: content[end + 1..].to_vec(),
        })
    }

    fn path(&self, number: u64, extension: &str) -> PathBuf {
        self.dir.join(format!("cib-{number}.{extension}"))
    }

    fn files(&self) -> impl Iterator<Item = (u64, PathBuf)> {
        fs::read_dir(&self.dir).into_iter().flatten().flatten().filter_map(|entry| {
            let path = entry.path();
            let name = path.file_name()?.to_str()?;
            let name = Path::new(rota_system::atomic_file::target_name(name).unwrap_or(name));
            let number: u32 = name.file_stem()?.to_str()?.strip_prefix("cib-")?.parse().ok()?;
            Some((number.into(), path))
        })
    }
}

/// The checksums of a saved configuration's XML and state files, in `sha256sum` format.
fn checksums(number: u64, xml: &[u8], state: &[u8]) -> String {
    let (xml, state) = (Sha256::digest(xml), Sha256::digest(state));
    format!("{xml:x}  cib-{number}.xml\n{state:x}  cib-{number}.state\n")
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn the_newest_intact_copy_of_this_cluster_is_found() {
        let top = tempfile::tempdir().unwrap();
        let saved = SavedConfigurations {
            dir: top.path().join("saved"),
            cluster: "a".into(),
            cached_newest: Arc::default(),
        };
        for index in 2..=25 {
            let mut state = ClusterState::default();
            state.name = format!("version {}", index / 2).into();
            saved.save(state, Position { term: Term(1), index: LogIndex(index) }).unwrap();
        }
        assert_eq!(saved.files().count(), 30, "ten copies of three files");
        assert!(saved.files().all(|it| it.1.metadata().unwrap().permissions().mode() & 0o077 == 0));
        for (number, damaged) in [(12, "xml"), (11, "state"), (10, "sha256"), (9, "xml")] {
            assert_eq!(saved.newest().unwrap().log_position.index.0, 2 * number);
            fs::write(saved.path(number, damaged), "garbage").unwrap();
        }
        assert!(SavedConfigurations { cluster: "b".into(), ..saved }.newest().is_none());
    }
}
