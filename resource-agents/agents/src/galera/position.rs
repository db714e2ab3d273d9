//! The replication position of a node's data.

use std::fmt;
use std::fs;
use std::io;
use std::path::Path;
use std::str::FromStr;

use nix::unistd::User;
use rota_system::atomic_file::AtomicFile;

/// The cluster UUID with which Galera marks an undefined state.
const ZERO_UUID: &str = "00000000-0000-0000-0000-000000000000";

/// Galera's saved state file in the data directory.
pub const GRASTATE_FILE: &str = "grastate.dat";

/// A saved state that requests a full state transfer.
pub const GRASTATE_FULL_SST: &str = "# GALERA saved state
version: 2.1
uuid:    00000000-0000-0000-0000-000000000000
seqno:   -1
safe_to_bootstrap: 0
";

/// The text prefixes of [`Position::Incomplete`] and [`Position::InterruptedDdl`].
const INCOMPLETE_PREFIX: &str = "torn";
const INTERRUPTED_DDL_PREFIX: &str = "altering";

/// Databases that every new installation has.
const DEFAULT_DATABASES: [&str; 5] = ["mysql", "performance_schema", "sys", "test", "lost+found"];

/// The Galera replication position of a node's data, ordered from least to most valuable. Positions with different
/// cluster UUIDs cannot be compared.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Position {
    /// No database, or the remains of an interrupted state transfer.
    NoDatabase,
    /// A new installation.
    Empty,
    /// Databases that were never part of a cluster.
    Standalone,
    /// Corrupt data that a state transfer must replace.
    Damaged,
    /// Possibly incomplete data. The position comes from the tables, and `grastate.dat` has no UUID because a full
    /// state transfer was pending or in progress.
    Incomplete {
        /// The cluster UUID.
        uuid: String,
        /// The sequence number that complete data would have.
        seqno: u64,
    },
    /// Complete data, although `grastate.dat` has no UUID, because the server crashed during DDL. DDL cannot be
    /// replayed, so the node needs a full state transfer or a new history. A server that detected an inconsistency
    /// leaves the same file.
    InterruptedDdl {
        /// The cluster UUID.
        uuid: String,
        /// The sequence number.
        seqno: u64,
    },
    /// Complete data at a known position.
    At {
        /// The cluster UUID (`uuid`).
        uuid: String,
        /// The sequence number (`seqno`).
        seqno: u64,
    },
}

impl Position {
    /// The position in `grastate.dat`. `None` while the server runs and after a crash.
    pub fn from_grastate(datadir: &Path) -> Option<Self> {
        let text = fs::read_to_string(datadir.join(GRASTATE_FILE)).ok()?;
        Self::from_uuid_and_seqno(grastate_value(&text, "uuid:")?, grastate_value(&text, "seqno:")?)
    }

    /// Marks a recovered position as incomplete or as interrupted DDL if `grastate.dat` has no UUID. `was_complete`
    /// means that no state transfer was in progress.
    pub fn reconcile_with_grastate(self, datadir: &Path, was_complete: bool) -> Self {
        let text = fs::read_to_string(datadir.join(GRASTATE_FILE)).unwrap_or_default();
        let saved = grastate_value(&text, "uuid:");
        match self {
            Self::At { uuid, seqno } if saved == Some(ZERO_UUID) && was_complete => {
                Self::InterruptedDdl { uuid, seqno }
            }
            Self::At { uuid, seqno } if saved.is_none_or(|saved| saved == ZERO_UUID) => {
                Self::Incomplete { uuid, seqno }
            }
            position => position,
        }
    }

    /// Whether `grastate.dat` has a zero UUID, as it does during a full state transfer and during DDL.
    pub fn has_zero_uuid(datadir: &Path) -> bool {
        let text = fs::read_to_string(datadir.join(GRASTATE_FILE)).unwrap_or_default();
        grastate_value(&text, "uuid:") == Some(ZERO_UUID)
    }

    /// The cluster UUID and sequence number, if known.
    pub fn uuid_and_seqno(&self) -> Option<(&str, u64)> {
        match self {
            Self::Incomplete { uuid, seqno }
            | Self::InterruptedDdl { uuid, seqno }
            | Self::At { uuid, seqno } => Some((uuid.as_str(), *seqno)),
            Self::NoDatabase | Self::Empty | Self::Standalone | Self::Damaged => None,
        }
    }

    /// Parses the output of `--wsrep-recover`.
    pub fn from_recovery_output(output: &str) -> Option<Self> {
        let (_, found) = output.rsplit_once("Recovered position:")?;
        let (uuid, seqno) = found.lines().next()?.trim().split_once(':')?;
        // With `wsrep_gtid_mode`, a comma and a GTID follow the sequence number.
        Self::from_uuid_and_seqno(uuid, seqno.split(',').next()?)
    }

    /// Classifies a data directory that has no Galera history.
    pub fn from_unclustered_datadir(datadir: &Path) -> Self {
        let entries = fs::read_dir(datadir).into_iter().flatten().flatten();
        let mut databases = entries.filter(|entry| {
            let name = entry.file_name();
            let name = name.to_string_lossy();
            let is_ours =
                DEFAULT_DATABASES.contains(&name.as_ref()) || name.starts_with(['.', '#']);
            !is_ours && entry.file_type().is_ok_and(|kind| kind.is_dir())
        });
        if databases.next().is_some() { Self::Standalone } else { Self::Empty }
    }

    fn from_uuid_and_seqno(uuid: &str, seqno: &str) -> Option<Self> {
        let seqno = seqno.parse().ok()?;
        (uuid != ZERO_UUID).then(|| Self::At { uuid: uuid.to_owned(), seqno })
    }
}

/// Replaces `grastate.dat` atomically and durably. A partial file would hide whether the data is complete.
pub fn write_grastate(datadir: &Path, text: &str, owner: &User) -> io::Result<()> {
    AtomicFile::new(&datadir.join(GRASTATE_FILE))
        .owner(Some(owner.uid.as_raw()), Some(owner.gid.as_raw()))
        .replace_durably(text.as_bytes())
}

fn grastate_value<'a>(grastate: &'a str, name: &str) -> Option<&'a str> {
    grastate.lines().find_map(|line| line.strip_prefix(name)).map(str::trim)
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoDatabase => f.write_str("nothing"),
            Self::Empty => f.write_str("empty"),
            Self::Standalone => f.write_str("alone"),
            Self::Damaged => f.write_str("damaged"),
            Self::Incomplete { uuid, seqno } => write!(f, "{INCOMPLETE_PREFIX}:{uuid}:{seqno}"),
            Self::InterruptedDdl { uuid, seqno } => {
                write!(f, "{INTERRUPTED_DDL_PREFIX}:{uuid}:{seqno}")
            }
            Self::At { uuid, seqno } => write!(f, "{uuid}:{seqno}"),
        }
    }
}

impl FromStr for Position {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let number = |seqno: &str| seqno.parse::<u64>().map_err(drop);
        match text.split(':').collect::<Vec<&str>>()[..] {
            ["nothing"] => Ok(Self::NoDatabase),
            ["empty"] => Ok(Self::Empty),
            ["alone"] => Ok(Self::Standalone),
            ["damaged"] => Ok(Self::Damaged),
            [INCOMPLETE_PREFIX, uuid, seqno] => {
                Ok(Self::Incomplete { uuid: uuid.to_owned(), seqno: number(seqno)? })
            }
            [INTERRUPTED_DDL_PREFIX, uuid, seqno] => {
                Ok(Self::InterruptedDdl { uuid: uuid.to_owned(), seqno: number(seqno)? })
            }
            [uuid, seqno] => Self::from_uuid_and_seqno(uuid, seqno).ok_or(()),
            _ => Err(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HISTORY: &str = "ea5c12e6-fb05-11f1-87e4-6a6b7561996d";

    fn at_seqno(seqno: u64) -> Option<Position> {
        Some(Position::At { uuid: HISTORY.to_owned(), seqno })
    }

    #[test]
    fn only_a_clean_stop_saves_the_position() {
        let datadir = tempfile::tempdir().unwrap();
        let saved = |seqno: &str| {
            let text = format!(
                "# GALERA saved state\nversion: 2.1\nuuid:    {HISTORY}\nseqno:   {seqno}\n"
            );
            fs::write(datadir.path().join("grastate.dat"), text).unwrap();
            Position::from_grastate(datadir.path())
        };
        assert_eq!(saved("17"), at_seqno(17));
        assert_eq!(saved("-1"), None);
    }

    #[test]
    fn recovered_position_is_downgraded_without_a_saved_uuid() {
        let datadir = tempfile::tempdir().unwrap();
        let found = || at_seqno(9).unwrap().reconcile_with_grastate(datadir.path(), false);
        let torn = Position::Incomplete { uuid: HISTORY.to_owned(), seqno: 9 };
        assert_eq!(found(), torn);
        assert_eq!(torn.to_string().parse(), Ok(torn.clone()));
        fs::write(datadir.path().join(GRASTATE_FILE), GRASTATE_FULL_SST).unwrap();
        assert_eq!(found(), torn);
        assert!(Position::has_zero_uuid(datadir.path()));
        // Nothing was being copied.
        let altering = Position::InterruptedDdl { uuid: HISTORY.to_owned(), seqno: 9 };
        assert_eq!(at_seqno(9).unwrap().reconcile_with_grastate(datadir.path(), true), altering);
        assert_eq!(altering.to_string().parse(), Ok(altering));
        let crashed = GRASTATE_FULL_SST.replace(ZERO_UUID, HISTORY);
        fs::write(datadir.path().join(GRASTATE_FILE), crashed).unwrap();
        assert_eq!(Some(found()), at_seqno(9));
    }

    #[test]
    fn wsrep_recover_output_is_parsed() {
        let output = |end: &str| {
            Position::from_recovery_output(&format!("a\nWSREP: Recovered position: {end}\nb"))
        };
        assert_eq!(output(&format!("{HISTORY}:4")), at_seqno(4));
        assert_eq!(output(&format!("{HISTORY}:4,0-1-9")), at_seqno(4));
        assert_eq!(output(&format!("{ZERO_UUID}:-1")), None);
    }

    #[test]
    fn standalone_databases_differ_from_an_empty_installation() {
        let datadir = tempfile::tempdir().unwrap();
        for name in DEFAULT_DATABASES {
            fs::create_dir(datadir.path().join(name)).unwrap();
        }
        assert_eq!(Position::from_unclustered_datadir(datadir.path()), Position::Empty);
        fs::create_dir(datadir.path().join("shop")).unwrap();
        assert_eq!(Position::from_unclustered_datadir(datadir.path()), Position::Standalone);
    }
}
