//! The replication position of a node's data.

use std::fmt;
use std::fs;
use std::io;
use std::path::Path;
use std::str::FromStr;

use nix::unistd::User;
use rota_atomic_file::AtomicFile;

/// The UUID of an undefined history.
const NO_HISTORY: &str = "00000000-0000-0000-0000-000000000000";

/// Galera's saved state file in the data directory.
pub const NOTE: &str = "grastate.dat";

/// A saved state that requests a full state transfer.
pub const COPIES_ALL: &str = "# GALERA saved state
version: 2.1
uuid:    00000000-0000-0000-0000-000000000000
seqno:   -1
safe_to_bootstrap: 0
";

/// The text prefixes of [`Position::Torn`] and [`Position::Altering`].
const TORN: &str = "torn";
const ALTERING: &str = "altering";

/// Databases that every new installation has.
const FROM_THE_START: [&str; 5] = ["mysql", "performance_schema", "sys", "test", "lost+found"];

/// The position of a node's data, ordered from least to most valuable. Different histories cannot be compared.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Position {
    /// No database, or the remains of an interrupted state transfer.
    Nothing,
    /// A new installation.
    Empty,
    /// Databases that were never part of a cluster.
    Alone,
    /// Corrupt data that a state transfer must replace.
    Damaged,
    /// Possibly incomplete data. The position comes from the tables, and `grastate.dat` has no UUID because a full
    /// state transfer was pending or in progress.
    Torn {
        /// The cluster UUID.
        history: String,
        /// The sequence number that complete data would have.
        change: u64,
    },
    /// Complete data, although `grastate.dat` has no UUID, because the server crashed during DDL. DDL cannot be
    /// replayed, so the node needs a full state transfer or a new history. A server that detected an inconsistency
    /// leaves the same file.
    Altering {
        /// The cluster UUID.
        history: String,
        /// The sequence number.
        change: u64,
    },
    /// Complete data at a known position.
    At {
        /// The cluster UUID (`uuid`).
        history: String,
        /// The sequence number (`seqno`).
        change: u64,
    },
}

impl Position {
    /// The position in `grastate.dat`. `None` while the server runs and after a crash.
    pub fn noted(datadir: &Path) -> Option<Self> {
        let text = fs::read_to_string(datadir.join(NOTE)).ok()?;
        Self::of(value(&text, "uuid:")?, value(&text, "seqno:")?)
    }

    /// Downgrades a recovered position if `grastate.dat` has no UUID. `was_whole` means that no state transfer was in
    /// progress.
    pub fn beside_the_note(self, datadir: &Path, was_whole: bool) -> Self {
        let text = fs::read_to_string(datadir.join(NOTE)).unwrap_or_default();
        let noted = value(&text, "uuid:");
        match self {
            Self::At { history, change } if noted == Some(NO_HISTORY) && was_whole => {
                Self::Altering { history, change }
            }
            Self::At { history, change } if noted.is_none_or(|noted| noted == NO_HISTORY) => {
                Self::Torn { history, change }
            }
            position => position,
        }
    }

    /// Whether `grastate.dat` has a zero UUID, as it does during a full state transfer and during DDL.
    pub fn is_unknown(datadir: &Path) -> bool {
        let text = fs::read_to_string(datadir.join(NOTE)).unwrap_or_default();
        value(&text, "uuid:") == Some(NO_HISTORY)
    }

    /// The cluster UUID and sequence number, if known.
    pub fn place(&self) -> Option<(&str, u64)> {
        match self {
            Self::Torn { history, change }
            | Self::Altering { history, change }
            | Self::At { history, change } => Some((history.as_str(), *change)),
            Self::Nothing | Self::Empty | Self::Alone | Self::Damaged => None,
        }
    }

    /// Parses the output of `--wsrep-recover`.
    pub fn recovered(said: &str) -> Option<Self> {
        let (_, found) = said.rsplit_once("Recovered position:")?;
        let (history, change) = found.lines().next()?.trim().split_once(':')?;
        // With `wsrep_gtid_mode` a GTID follows.
        Self::of(history, change.split(',').next()?)
    }

    /// Classifies a data directory that has no Galera history.
    pub fn without_history(datadir: &Path) -> Self {
        let entries = fs::read_dir(datadir).into_iter().flatten().flatten();
        let mut databases = entries.filter(|entry| {
            let name = entry.file_name();
            let name = name.to_string_lossy();
            let is_ours = FROM_THE_START.contains(&name.as_ref()) || name.starts_with(['.', '#']);
            !is_ours && entry.file_type().is_ok_and(|kind| kind.is_dir())
        });
        if databases.next().is_some() { Self::Alone } else { Self::Empty }
    }

    fn of(history: &str, change: &str) -> Option<Self> {
        let change = change.parse().ok()?;
        (history != NO_HISTORY).then(|| Self::At { history: history.to_owned(), change })
    }
}

/// Replaces `grastate.dat` atomically and durably. A partial file would hide whether the data is complete.
pub fn rewrite_note(datadir: &Path, text: &str, owner: &User) -> io::Result<()> {
    AtomicFile::new(&datadir.join(NOTE))
        .owner(Some(owner.uid.as_raw()), Some(owner.gid.as_raw()))
        .replace_durably(text.as_bytes())
}

fn value<'a>(note: &'a str, name: &str) -> Option<&'a str> {
    note.lines().find_map(|line| line.strip_prefix(name)).map(str::trim)
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nothing => f.write_str("nothing"),
            Self::Empty => f.write_str("empty"),
            Self::Alone => f.write_str("alone"),
            Self::Damaged => f.write_str("damaged"),
            Self::Torn { history, change } => write!(f, "{TORN}:{history}:{change}"),
            Self::Altering { history, change } => write!(f, "{ALTERING}:{history}:{change}"),
            Self::At { history, change } => write!(f, "{history}:{change}"),
        }
    }
}

impl FromStr for Position {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let number = |change: &str| change.parse::<u64>().map_err(drop);
        match text.split(':').collect::<Vec<&str>>()[..] {
            ["nothing"] => Ok(Self::Nothing),
            ["empty"] => Ok(Self::Empty),
            ["alone"] => Ok(Self::Alone),
            ["damaged"] => Ok(Self::Damaged),
            [TORN, history, change] => {
                Ok(Self::Torn { history: history.to_owned(), change: number(change)? })
            }
            [ALTERING, history, change] => {
                Ok(Self::Altering { history: history.to_owned(), change: number(change)? })
            }
            [history, change] => Self::of(history, change).ok_or(()),
            _ => Err(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HISTORY: &str = "ea5c12e6-fb05-11f1-87e4-6a6b7561996d";

    fn at(change: u64) -> Option<Position> {
        Some(Position::At { history: HISTORY.to_owned(), change })
    }

    #[test]
    fn only_a_clean_stop_saves_the_position() {
        let datadir = tempfile::tempdir().unwrap();
        let noted = |seqno: &str| {
            let text = format!(
                "# GALERA saved state\nversion: 2.1\nuuid:    {HISTORY}\nseqno:   {seqno}\n"
            );
            fs::write(datadir.path().join("grastate.dat"), text).unwrap();
            Position::noted(datadir.path())
        };
        assert_eq!(noted("17"), at(17));
        assert_eq!(noted("-1"), None);
    }

    #[test]
    fn recovered_position_is_downgraded_without_a_saved_uuid() {
        let datadir = tempfile::tempdir().unwrap();
        let found = || at(9).unwrap().beside_the_note(datadir.path(), false);
        let torn = Position::Torn { history: HISTORY.to_owned(), change: 9 };
        assert_eq!(found(), torn);
        assert_eq!(torn.to_string().parse(), Ok(torn.clone()));
        fs::write(datadir.path().join(NOTE), COPIES_ALL).unwrap();
        assert_eq!(found(), torn);
        assert!(Position::is_unknown(datadir.path()));
        // Nothing was being copied.
        let altering = Position::Altering { history: HISTORY.to_owned(), change: 9 };
        assert_eq!(at(9).unwrap().beside_the_note(datadir.path(), true), altering);
        assert_eq!(altering.to_string().parse(), Ok(altering));
        let crashed = COPIES_ALL.replace(NO_HISTORY, HISTORY);
        fs::write(datadir.path().join(NOTE), crashed).unwrap();
        assert_eq!(Some(found()), at(9));
    }

    #[test]
    fn wsrep_recover_output_is_parsed() {
        let said =
            |end: &str| Position::recovered(&format!("a\nWSREP: Recovered position: {end}\nb"));
        assert_eq!(said(&format!("{HISTORY}:4")), at(4));
        assert_eq!(said(&format!("{HISTORY}:4,0-1-9")), at(4));
        assert_eq!(said(&format!("{NO_HISTORY}:-1")), None);
    }

    #[test]
    fn standalone_databases_differ_from_an_empty_installation() {
        let datadir = tempfile::tempdir().unwrap();
        for name in FROM_THE_START {
            fs::create_dir(datadir.path().join(name)).unwrap();
        }
        assert_eq!(Position::without_history(datadir.path()), Position::Empty);
        fs::create_dir(datadir.path().join("shop")).unwrap();
        assert_eq!(Position::without_history(datadir.path()), Position::Alone);
    }
}
