//! RabbitMQ's database on this host, and what it has written down about its cluster.
//!
//! RabbitMQ writes two small files anew whenever a node comes or goes. A power-cut can leave them
//! empty, and then it refuses to start: "corrupt_cluster_status_files". All its messages are there.
//!
//! That is so with Mnesia. With Khepri, the database of new clusters since 4.2, it writes none that are
//! of use.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::chown;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use nix::unistd::User;

use crate::ocf::Failure;

/// Mnesia's tables.
const SCHEMA: &str = "schema.DAT";
/// All nodes, and those that keep data: `{[rabbit@a,'rabbit@b-1'],[...]}.`
const MEMBERS: &str = "cluster_nodes.config";
/// Those that were up when this one was.
const RUNNING: &str = "nodes_running_at_shutdown";
/// Our own copy of the first, for when it is damaged, and in its place with Khepri.
const COPY: &str = "rota-members";

/// What follows the name of one that was moved out of the way, before the time.
const ASIDE: &str = ".aside-";

/// The directory of one node.
pub struct Database(pub PathBuf);

impl Database {
    /// Whether there is anything. The files above are older than that: a node that lost power while
    /// it joined for the first time has them and no data. A disk that fails is no empty one.
    fn has_data(&self) -> io::Result<bool> {
        Ok(self.0.join(SCHEMA).try_exists()? || self.is_khepri())
    }

    /// Whether its database is Khepri, which has its place beside what other things of RabbitMQ agree on.
    pub fn is_khepri(&self) -> bool {
        let below = |place: PathBuf| {
            let entries = fs::read_dir(place).into_iter().flatten().flatten();
            entries.map(|entry| entry.path())
        };
        let is_it = |agreed: PathBuf| {
            let text = fs::read_to_string(agreed.join("config")).unwrap_or_default();
            text.contains("rabbitmq_metadata")
        };
        !self.0.join(SCHEMA).exists()
            && below(self.0.join("coordination")).flat_map(below).any(is_it)
    }

    /// What a file says, if it is whole.
    fn read(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.0.join(name)).ok().filter(|text| text.trim_end().ends_with('.'))
    }

    /// All nodes of its cluster, those that are down as well; nobody when it has no data, or when nobody
    /// has asked Khepri for them.
    ///
    /// # Errors
    /// When it has data and nobody knows of which cluster, or nobody can tell whether it has any.
    pub fn members(&self) -> Result<Vec<String>, Failure> {
        let cannot = |error| Failure::generic(format!("{}: {error}", self.0.display()));
        if !self.has_data().map_err(cannot)? {
            return Ok(Vec::new());
        }
        if self.is_khepri() {
            return Ok(read_members(&self.read(COPY).unwrap_or_default()));
        }
        let members =
            read_members(&self.read(MEMBERS).or_else(|| self.read(COPY)).unwrap_or_default());
        if members.is_empty() {
            let file = self.0.join(MEMBERS);
            let reason = format!("{} is damaged: copy it from another node", file.display());
            return Err(Failure::generic(reason));
        }
        Ok(members)
    }

    /// Writes down the members that Khepri has named.
    ///
    /// # Errors
    /// The disk's.
    pub fn list(&self, members: &str) -> io::Result<()> {
        self.write(COPY, &format!("{}.\n", members.trim()))
    }

    /// Remembers who its members are.
    ///
    /// # Errors
    /// The disk's.
    pub fn remember(&self) -> io::Result<()> {
        match self.read(MEMBERS).filter(|_| !self.is_khepri()) {
            Some(text) if self.read(COPY).as_ref() != Some(&text) => self.write(COPY, &text),
            _ => Ok(()),
        }
    }

    /// Makes the files good that a power-cut has damaged. Who was up is not known then: it waits for
    /// all, as after any power-cut of all.
    ///
    /// # Errors
    /// The disk's.
    pub fn mend(&self, user: &User) -> io::Result<()> {
        if !self.has_data()? || self.is_khepri() {
            return Ok(());
        }
        let Some(copy) = self.read(COPY) else { return Ok(()) };
        let all: Vec<String> = read_members(&copy).iter().map(|one| format!("'{one}'")).collect();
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

    /// The name of another node that has its database beside this one.
    pub fn neighbour(&self) -> Option<String> {
        let is_one = |path: &PathBuf| {
            let is_aside = path.to_string_lossy().contains(ASIDE);
            *path != self.0 && !is_aside && Self(path.clone()).has_data().unwrap_or(false)
        };
        let beside = fs::read_dir(self.0.parent()?).ok()?.flatten();
        let other = beside.map(|entry| entry.path()).find(is_one)?;
        Some(other.file_name()?.to_string_lossy().into_owned())
    }

    /// Moves it out of the way; where it is then.
    ///
    /// # Errors
    /// The disk's.
    pub fn move_aside(&self) -> io::Result<PathBuf> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        let mut aside = self.0.clone().into_os_string();
        aside.push(format!("{ASIDE}{now}"));
        let aside = PathBuf::from(aside);
        fs::rename(&self.0, &aside)?;
        match fs::rename(features(&self.0), features(&aside)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(aside),
        }
    }

    fn write(&self, name: &str, text: &str) -> io::Result<()> {
        let next = self.0.join(format!("{name}.rota"));
        let mut file = File::create(&next)?;
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        fs::rename(next, self.0.join(name))?;
        File::open(&self.0)?.sync_all()
    }
}

/// Where RabbitMQ notes which of its newer features are on.
fn features(database: &Path) -> PathBuf {
    let mut path = database.as_os_str().to_owned();
    path.push("-feature_flags");
    path.into()
}

fn read_members(text: &str) -> Vec<String> {
    let atoms = text.split(|letter: char| "{}[],' \n".contains(letter));
    let members: BTreeSet<&str> = atoms.filter(|atom| atom.contains('@')).collect();
    members.into_iter().map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_of_members_is_an_erlang_term() {
        let text = "{['rabbit@ctl-1',rabbit@node2],[rabbit@node2]}.\n";
        assert_eq!(read_members(text), ["rabbit@ctl-1", "rabbit@node2"]);
        assert!(read_members("").is_empty());
    }

    #[test]
    fn a_power_cut_that_empties_the_files_costs_no_data() {
        let directory = tempfile::tempdir().unwrap();
        let database = Database(directory.path().to_owned());
        let text = "{['rabbit@ctl-1',rabbit@node2],[rabbit@node2]}.\n";
        let write = |name: &str, text: &str| fs::write(directory.path().join(name), text).unwrap();
        write(MEMBERS, text);
        assert_eq!(database.members().unwrap(), [""; 0], "it was joining and has nothing yet");
        write("schema.DAT", "");
        write(RUNNING, "[rabbit@node2].\n");
        database.remember().unwrap();
        write(MEMBERS, "");
        write(RUNNING, "");
        assert_eq!(database.members().unwrap(), ["rabbit@ctl-1", "rabbit@node2"]);
        let me = User::from_uid(nix::unistd::getuid()).unwrap().unwrap();
        database.mend(&me).unwrap();
        assert_eq!(database.read(MEMBERS).unwrap(), text);
        assert_eq!(database.read(RUNNING).unwrap(), "['rabbit@ctl-1','rabbit@node2'].\n");

        write(MEMBERS, "");
        fs::remove_file(directory.path().join(COPY)).unwrap();
        assert!(database.members().is_err(), "it must not take itself for empty");
        // No directory at all; a disk that fails answers with an error, too.
        assert!(Database(directory.path().join(MEMBERS)).members().is_err());
    }
}
