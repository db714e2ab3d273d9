//! Reads the position of the stopped server's data, and edits Galera's two state files.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;
use std::time::UNIX_EPOCH;

use rota_system::atomic_file::AtomicFile;

use super::state::DataVersion;
use crate::galera::position::{GRASTATE_FILE, Position};
use crate::galera::server::{first_error, remove_if_exists};
use crate::ocf::Failure;
use crate::process::last_line;
use crate::program::ProgramOutput;

/// The last Primary view. A starting server restores that component as soon as all its members are connected.
const SAVED_VIEW_FILE: &str = "gvwstate.dat";

/// What MariaDB's state transfer scripts leave in a joiner's data directory until they succeed.
const TRANSFER_TRACES: [&str; 2] = ["sst_in_progress", ".sst"];

/// The data directory, as the host sees it.
pub(super) struct Data(pub(super) PathBuf);

impl Data {
    /// The modification time of `grastate.dat`, which every start and every manual bootstrap writes.
    pub(super) fn version(&self) -> Result<DataVersion, Failure> {
        match fs::metadata(self.0.join(GRASTATE_FILE)).and_then(|file| file.modified()) {
            Ok(time) => {
                Ok(DataVersion(time.duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos()))
            }
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(DataVersion(0)),
            Err(error) => Err(self.failure(GRASTATE_FILE, &error)),
        }
    }

    /// The position. After a crash, only `run_recovery` can find it.
    ///
    /// Data without a position counts as worthless only if a state transfer was replacing it. An unmounted disk or a
    /// failing container may hide the newest data.
    pub(super) fn position(
        &self,
        run_recovery: impl FnOnce() -> Result<ProgramOutput, Failure>,
    ) -> Result<Position, Failure> {
        let reason = if !self.0.join("mysql").is_dir() {
            format!("{} has no database; check that its disk is mounted", self.0.display())
        } else if let Some(position) = Position::from_grastate(&self.0) {
            return Ok(position);
        } else {
            let ProgramOutput { status, output } = run_recovery()?;
            if let Some(found) =
                Position::from_recovery_output(&output).filter(|_| status.success())
            {
                // The agent does not start the transfers, so it cannot tell an interrupted one from interrupted DDL.
                return Ok(found.reconcile_with_grastate(&self.0, false));
            }
            let error = first_error(&output).unwrap_or_else(|| last_line(&output).to_owned());
            format!("mariadbd --wsrep-recover found no position: {error}")
        };
        if self.was_being_replaced() {
            Ok(Position::NoDatabase)
        } else {
            Err(Failure::generic(reason))
        }
    }

    fn was_being_replaced(&self) -> bool {
        let has = |name: &str| self.0.join(name).exists();
        // A joiner that started without the file may leave it empty.
        let has_state = fs::metadata(self.0.join(GRASTATE_FILE)).is_ok_and(|file| file.len() > 0);
        TRANSFER_TRACES.into_iter().any(has) && (Position::has_zero_uuid(&self.0) || !has_state)
    }

    pub(super) fn delete_saved_view(&self) -> Result<(), Failure> {
        self.delete_durably(SAVED_VIEW_FILE)
    }

    /// Without `grastate.dat`, Galera takes a new cluster UUID.
    pub(super) fn begin_new_history(&self) -> Result<(), Failure> {
        self.delete_durably(GRASTATE_FILE)
    }

    fn delete_durably(&self, name: &str) -> Result<(), Failure> {
        let deleted = remove_if_exists(&self.0.join(name));
        deleted.and_then(|()| File::open(&self.0)?.sync_all()).map_err(|e| self.failure(name, &e))
    }

    /// Saves a Primary view whose only member is this server. That bootstraps it without `--wsrep-new-cluster`, which
    /// would need a change to the unit or the container.
    pub(super) fn save_own_view(&self) -> Result<(), Failure> {
        let save = || {
            let uuid = fs::read_to_string("/proc/sys/kernel/random/uuid")?;
            let uuid = uuid.trim();
            // View type 3 is Primary.
            let view = format!(
                "my_uuid: {uuid}\n#vwbeg\nview_id: 3 {uuid} 1\nbootstrap: 0\nmember: {uuid} 0\n#vwend\n"
            );
            let owner = fs::metadata(self.0.join("mysql"))?;
            AtomicFile::new(&self.0.join(SAVED_VIEW_FILE))
                .owner(Some(owner.uid()), Some(owner.gid()))
                .replace_durably(view.as_bytes())
        };
        save().map_err(|error| self.failure(SAVED_VIEW_FILE, &error))
    }

    fn failure(&self, name: &str, error: &io::Error) -> Failure {
        Failure::generic(format!("{}: {error}", self.0.join(name).display()))
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt as _;
    use std::process::ExitStatus;

    use super::*;
    use crate::galera::position::GRASTATE_FULL_SST;

    const CLEAN: &str = "uuid: u\nseqno: 5\n";
    const CRASHED: &str = "uuid: u\nseqno: -1\n";
    const FOUND: &str = "WSREP: Recovered position: u:7";
    const FAILED: &str = "[ERROR] InnoDB: Out of memory";

    fn position(grastate: &str, directories: &[&str], output: &str) -> Option<String> {
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join(GRASTATE_FILE), grastate).unwrap();
        for name in directories {
            fs::create_dir(directory.path().join(name)).unwrap();
        }
        let status = ExitStatus::from_raw(if output == FAILED { 256 } else { 0 });
        let recovery = || Ok(ProgramOutput { status, output: output.to_owned() });
        Data(directory.path().into()).position(recovery).ok().map(|found| found.to_string())
    }

    #[test]
    fn only_an_interrupted_transfer_excuses_a_missing_position() {
        for (grastate, directories, output, expected) in [
            (CLEAN, &["mysql"][..], FAILED, Some("u:5")),
            (CRASHED, &["mysql"], FOUND, Some("u:7")),
            (CRASHED, &["mysql"], FAILED, None),
            (CRASHED, &["mysql", ".sst"], FAILED, None),
            (CLEAN, &[], FOUND, None),
            (GRASTATE_FULL_SST, &["mysql"], FOUND, Some("torn:u:7")),
            (GRASTATE_FULL_SST, &["mysql"], FAILED, None),
            (GRASTATE_FULL_SST, &[], FAILED, None),
            (GRASTATE_FULL_SST, &["mysql", "sst_in_progress"], FAILED, Some("nothing")),
            (GRASTATE_FULL_SST, &[".sst"], FOUND, Some("nothing")),
            ("", &[".sst"], FAILED, Some("nothing")),
        ] {
            let found = position(grastate, directories, output);
            assert_eq!(found.as_deref(), expected, "{grastate} {directories:?} {output}");
        }
    }
}
