//! RabbitMQ's local database and its cluster status files.
//!
//! With Mnesia, RabbitMQ rewrites two small files whenever a node joins or leaves. A power failure can leave them
//! empty. RabbitMQ then refuses to start with "corrupt_cluster_status_files", although its messages are intact.
//!
//! Khepri, the default for new clusters since 4.2, writes no usable status files.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::os::unix::fs::chown;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use nix::unistd::User;
use rota_system::atomic_file::AtomicFile;

use crate::ocf::Failure;

/// Mnesia's schema file, which shows that a database exists.
const SCHEMA: &str = "schema.DAT";
/// The file that lists all nodes and those that store data: `{[rabbit@a,'rabbit@b-1'],[...]}.`
const MEMBERS: &str = "cluster_nodes.config";
/// The file that lists the nodes which are running, or were when this node stopped.
const RUNNING: &str = "nodes_running_at_shutdown";
/// The agent's backup of the member list. With Khepri it is the only list.
const MEMBERS_BACKUP: &str = "rota-members";

/// The suffix of a database that was moved aside, followed by a timestamp.
const MOVED_ASIDE_SUFFIX: &str = ".aside-";

/// The database directory of one RabbitMQ node.
pub struct Database(pub PathBuf);

impl Database {
    /// Whether a database exists. The status files do not tell, because a node that lost power during its first join
    /// has them but no data. An I/O error must not be mistaken for an empty directory.
    fn has_data(&self) -> io::Result<bool> {
        Ok(self.0.join(SCHEMA).try_exists()? || self.is_khepri())
    }

    /// Whether the database is Khepri, which is stored in the `coordination` directory.
    pub fn is_khepri(&self) -> bool {
        let children = |dir: PathBuf| {
            let entries = fs::read_dir(dir).into_iter().flatten().flatten();
            entries.map(|entry| entry.path())
        };
        let is_metadata_store = |store: PathBuf| {
            let text = fs::read_to_string(store.join("config")).unwrap_or_default();
            text.contains("rabbitmq_metadata")
        };
        !self.0.join(SCHEMA).exists()
            && children(self.0.join("coordination")).flat_map(children).any(is_metadata_store)
    }

    /// A file's content, if it is complete.
    fn read(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.0.join(name)).ok().filter(|text| text.trim_end().ends_with('.'))
    }

    /// All members of the cluster, including those that are down. Empty if there is no database, or if Khepri has not
    /// been queried yet.
    ///
    /// # Errors
    /// If the database exists but its member list is damaged, or if the directory cannot be read.
    pub fn members(&self) -> Result<Vec<String>, Failure> {
        let io_failure = |error| Failure::generic(format!("{}: {error}", self.0.display()));
        if !self.has_data().map_err(io_failure)? {
            return Ok(Vec::new());
        }
        if self.is_khepri() {
            return Ok(parse_members(&self.read(MEMBERS_BACKUP).unwrap_or_default()));
        }
        let members = parse_members(
            &self.read(MEMBERS).or_else(|| self.read(MEMBERS_BACKUP)).unwrap_or_default(),
        );
        if members.is_empty() {
            let file = self.0.join(MEMBERS);
            let reason = format!("{} is damaged: copy it from another node", file.display());
            return Err(Failure::generic(reason));
        }
        Ok(members)
    }

    /// The members that Mnesia counts as running, including this node. `None` with Khepri, which cannot be partitioned.
    pub fn running_members(&self) -> Option<Vec<String>> {
        self.read(RUNNING).filter(|_| !self.is_khepri()).map(|text| parse_members(&text))
    }

    /// When Mnesia last saw a member stop or start. `None` with Khepri.
    pub fn running_members_changed_at(&self) -> Option<SystemTime> {
        let changed_at = fs::metadata(self.0.join(RUNNING)).and_then(|file| file.modified());
        changed_at.ok().filter(|_| !self.is_khepri())
    }

    /// Saves the member list reported by Khepri.
    ///
    /// # Errors
    /// If the write fails.
    pub fn save_members(&self, members: &str) -> io::Result<()> {
        self.write(MEMBERS_BACKUP, &format!("{}.\n", members.trim()))
    }

    /// Backs up Mnesia's member list.
    ///
    /// # Errors
    /// If the write fails.
    pub fn back_up_members(&self) -> io::Result<()> {
        match self.read(MEMBERS).filter(|_| !self.is_khepri()) {
            Some(text) if self.read(MEMBERS_BACKUP).as_ref() != Some(&text) => {
                self.write(MEMBERS_BACKUP, &text)
            }
            _ => Ok(()),
        }
    }

    /// Restores damaged status files from the backup. All members are recorded as running, so the broker waits for all
    /// of them, as after a full power failure.
    ///
    /// # Errors
    /// If a write fails.
    pub fn repair_status_files(&self, user: &User) -> io::Result<()> {
        if !self.has_data()? || self.is_khepri() {
            return Ok(());
        }
        let Some(copy) = self.read(MEMBERS_BACKUP) else { return Ok(()) };
        let all: Vec<String> = parse_members(&copy).iter().map(|one| format!("'{one}'")).collect();
        for (name, text) in [(MEMBERS, copy), (RUNNING, format!("[{}].\n", all.join(",")))] {
            if self.read(name).is_none() {
                eprintln!(
                    "RabbitMQ's list of cluster nodes in file {name} is damaged; restoring it from the backup \
                     that this agent made"
                );
                self.write(name, &text)?;
                chown(self.0.join(name), Some(user.uid.as_raw()), Some(user.gid.as_raw()))?;
            }
        }
        Ok(())
    }

    /// The name of another RabbitMQ node whose database is in a sibling directory.
    pub fn other_node_database(&self) -> Option<String> {
        let is_other_database = |path: &PathBuf| {
            let is_aside = path.to_string_lossy().contains(MOVED_ASIDE_SUFFIX);
            *path != self.0 && !is_aside && Self(path.clone()).has_data().unwrap_or(false)
        };
        let siblings = fs::read_dir(self.0.parent()?).ok()?.flatten();
        let other = siblings.map(|entry| entry.path()).find(is_other_database)?;
        Some(other.file_name()?.to_string_lossy().into_owned())
    }

    /// Moves the database aside and returns its new path.
    ///
    /// # Errors
    /// If the rename fails.
    pub fn move_aside(&self) -> io::Result<PathBuf> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        let mut aside = self.0.clone().into_os_string();
        aside.push(format!("{MOVED_ASIDE_SUFFIX}{now}"));
        let aside = PathBuf::from(aside);
        fs::rename(&self.0, &aside)?;
        match fs::rename(feature_flags_path(&self.0), feature_flags_path(&aside)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(aside),
        }
    }

    fn write(&self, name: &str, text: &str) -> io::Result<()> {
        // The broker's user must be able to read the file, whatever the umask is.
        AtomicFile::new(&self.0.join(name)).mode(0o644).replace_durably(text.as_bytes())
    }
}

/// The path of RabbitMQ's feature flags file.
fn feature_flags_path(database: &Path) -> PathBuf {
    let mut path = database.as_os_str().to_owned();
    path.push("-feature_flags");
    path.into()
}

/// The node names in an Erlang term.
pub fn parse_members(text: &str) -> Vec<String> {
    let atoms = text.split(|letter: char| "{}[],' \n".contains(letter));
    let members: BTreeSet<&str> = atoms.filter(|atom| atom.contains('@')).collect();
    members.into_iter().map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn member_file_is_parsed_as_an_erlang_term() {
        let text = "{['rabbit@ctl-1',rabbit@node2],[rabbit@node2]}.\n";
        assert_eq!(parse_members(text), ["rabbit@ctl-1", "rabbit@node2"]);
        assert!(parse_members("").is_empty());
    }

    #[test]
    fn emptied_status_files_are_restored() {
        let directory = tempfile::tempdir().unwrap();
        let database = Database(directory.path().to_owned());
        let text = "{['rabbit@ctl-1',rabbit@node2],[rabbit@node2]}.\n";
        let write = |name: &str, text: &str| fs::write(directory.path().join(name), text).unwrap();
        write(MEMBERS, text);
        assert_eq!(database.members().unwrap(), [""; 0], "it was joining and has nothing yet");
        write("schema.DAT", "");
        write(RUNNING, "[rabbit@node2].\n");
        database.back_up_members().unwrap();
        write(MEMBERS, "");
        write(RUNNING, "");
        assert_eq!(database.members().unwrap(), ["rabbit@ctl-1", "rabbit@node2"]);
        let me = User::from_uid(nix::unistd::getuid()).unwrap().unwrap();
        database.repair_status_files(&me).unwrap();
        assert_eq!(database.read(MEMBERS).unwrap(), text);
        assert_eq!(database.read(RUNNING).unwrap(), "['rabbit@ctl-1','rabbit@node2'].\n");

        write(MEMBERS, "");
        fs::remove_file(directory.path().join(MEMBERS_BACKUP)).unwrap();
        assert!(database.members().is_err(), "it must not take itself for empty");
        // A path that is not a directory stands in for a failing disk.
        assert!(Database(directory.path().join(MEMBERS)).members().is_err());
    }
}
