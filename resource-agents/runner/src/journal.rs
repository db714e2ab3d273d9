//! The local operation journal, which survives a daemon restart but not a reboot.
//!
//! Each record has a length and a checksum and is appended with a single write. Nothing is synced, because the page
//! cache outlives a killed daemon. A damaged tail is truncated on open. The file is under /run, because after a reboot
//! nothing is running and no result is pending.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rota_system::atomic_file::AtomicFile;
use rota_types::{Text, WallTime};
use serde::{Deserialize, Serialize};

use crate::limits::{JOURNAL_BYTES, RECORD_BYTES};
use crate::outcome::Outcome;
use crate::request::{Action, Agent, Class, OpId};

/// The start record of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartRecord {
    /// The operation.
    pub op: OpId,
    /// Opaque caller data that is returned with the result.
    pub note: String,
    /// The resource.
    pub resource: Text,
    /// The agent's class, which determines the meaning of its exit codes.
    pub class: Class,
    /// The agent. Older daemons did not record it.
    #[serde(default)]
    pub agent: Option<Agent>,
    /// The action.
    pub action: Action,
    /// The operation's timeout.
    pub timeout: Duration,
    /// The start time on the monotonic clock, which all processes share.
    #[serde(rename = "begun")]
    pub started_at: Duration,
    /// The wall-clock start time.
    pub started: WallTime,
}

/// An operation whose result is not yet known to be in the Raft log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The record that was written when the operation started.
    #[serde(rename = "begun")]
    pub started_at: StartRecord,
    /// The outcome, if known.
    pub outcome: Option<Outcome>,
}

#[derive(Serialize, Deserialize)]
enum Record {
    #[serde(rename = "Begun")]
    Started(StartRecord),
    #[serde(rename = "Ended")]
    Finished(OpId, Outcome),
    Reported(OpId),
}

/// The journal of this host.
#[derive(Debug)]
pub struct Journal {
    dir: PathBuf,
    file: File,
    file_size: u64,
    unreported: BTreeMap<OpId, Entry>,
    /// A write failed and may have left a partial record, so anything appended after it would be lost.
    needs_rewrite: bool,
}

impl Journal {
    /// Opens the journal, creating its directory if needed.
    ///
    /// # Errors
    /// On an I/O error. A damaged tail is truncated and logged instead.
    pub fn open(dir: &Path) -> io::Result<Self> {
        fs::create_dir_all(dir)?;
        let path = dir.join("journal");
        // Make the journal private, because agent input and output may contain secrets.
        let mut file =
            File::options().read(true).append(true).create(true).mode(0o600).open(&path)?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        let mut unreported = BTreeMap::new();
        let mut good = 0;
        while let Some((record, length)) = decode(&bytes[good..]) {
            apply_record(&mut unreported, record);
            good += length;
        }
        if good < bytes.len() {
            tracing::warn!(path = %path.display(), good, found = bytes.len(),
                "the damaged end of the operation journal was truncated");
            file.set_len(good as u64)?;
        }
        Ok(Self {
            dir: dir.to_owned(),
            file,
            file_size: good as u64,
            unreported,
            needs_rewrite: false,
        })
    }

    /// All operations that were begun and not reported, by id.
    pub fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.unreported.values()
    }

    /// The file in which the keeper (the helper process that runs the agent) writes an operation's result.
    pub fn result_path(&self, op: OpId) -> PathBuf {
        self.dir.join(format!("{}.result", op.0))
    }

    /// Records the start of an operation. Call this before spawning its process.
    ///
    /// # Errors
    /// On an I/O error. After a failed write, the operation is still kept in memory.
    pub fn record_start(&mut self, start: StartRecord) -> io::Result<()> {
        match fs::remove_file(self.result_path(start.op)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Ok(()) | Err(_) => {}
        }
        self.append(Record::Started(start))
    }

    /// Records the outcome of an operation, and removes the result file that its helper process wrote.
    ///
    /// # Errors
    /// On an I/O error. The outcome is still kept in memory.
    pub fn record_outcome(&mut self, op: OpId, outcome: &Outcome) -> io::Result<()> {
        self.append(Record::Finished(op, outcome.clone()))?;
        match fs::remove_file(self.result_path(op)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            Ok(()) | Err(_) => Ok(()),
        }
    }

    /// Drops an operation whose outcome is in the Raft log. Unknown operations are ignored.
    ///
    /// # Errors
    /// On an I/O error. At worst, the outcome is reported twice.
    pub fn mark_reported(&mut self, op: OpId) -> io::Result<()> {
        if !self.unreported.contains_key(&op) {
            return Ok(());
        }
        self.append(Record::Reported(op))?;
        if self.file_size > JOURNAL_BYTES { self.rewrite() } else { Ok(()) }
    }

    fn append(&mut self, record: Record) -> io::Result<()> {
        let bytes = encode(&record)?;
        apply_record(&mut self.unreported, record);
        if self.needs_rewrite {
            return self.rewrite();
        }
        if let Err(error) = self.file.write_all(&bytes) {
            self.needs_rewrite = true;
            return Err(error);
        }
        self.file_size += bytes.len() as u64;
        Ok(())
    }

    /// Compacts the journal by replacing it with a file that holds only the unreported operations.
    fn rewrite(&mut self) -> io::Result<()> {
        let path = self.dir.join("journal");
        let mut bytes = Vec::new();
        for entry in self.unreported.values() {
            bytes.extend(encode(&Record::Started(entry.started_at.clone()))?);
            if let Some(outcome) = &entry.outcome {
                bytes.extend(encode(&Record::Finished(entry.started_at.op, outcome.clone()))?);
            }
        }
        AtomicFile::new(&path).mode(0o600).replace(&bytes)?;
        self.file = File::options().append(true).open(&path)?;
        self.file_size = bytes.len() as u64;
        self.needs_rewrite = false;
        Ok(())
    }
}

fn apply_record(unreported: &mut BTreeMap<OpId, Entry>, record: Record) {
    match record {
        Record::Started(start) => {
            unreported.insert(start.op, Entry { started_at: start, outcome: None });
        }
        Record::Finished(op, outcome) => {
            if let Some(entry) = unreported.get_mut(&op) {
                entry.outcome = Some(outcome);
            }
        }
        Record::Reported(op) => {
            unreported.remove(&op);
        }
    }
}

/// Encodes a record as its length and CRC-32, both little-endian, followed by the JSON body.
fn encode(record: &Record) -> io::Result<Vec<u8>> {
    let body = serde_json::to_vec(record)?;
    let length = u32::try_from(body.len()).ok().filter(|length| *length <= RECORD_BYTES);
    let length = length.ok_or_else(|| {
        io::Error::other(
            "could not record a resource operation on disk: the record exceeds the size limit",
        )
    })?;
    let mut bytes = Vec::with_capacity(body.len() + 8);
    bytes.extend(length.to_le_bytes());
    bytes.extend(crc32fast::hash(&body).to_le_bytes());
    bytes.extend(body);
    Ok(bytes)
}

/// The first record of `bytes` and its total length, or `None` if it is incomplete or damaged.
fn decode(bytes: &[u8]) -> Option<(Record, usize)> {
    let (length, rest) = bytes.split_first_chunk::<4>()?;
    let (checksum, rest) = rest.split_first_chunk::<4>()?;
    let length = u32::from_le_bytes(*length);
    if length > RECORD_BYTES {
        return None;
    }
    let body = rest.get(..length as usize)?;
    if crc32fast::hash(body) != u32::from_le_bytes(*checksum) {
        return None;
    }
    Some((serde_json::from_slice(body).ok()?, body.len() + 8))
}

#[cfg(test)]
mod tests {
    use rota_instance::OcfCode;

    use super::*;
    use crate::outcome::Status;

    fn start_record(op: u64) -> StartRecord {
        StartRecord {
            op: OpId(op),
            note: format!("order {op}"),
            resource: "web".into(),
            class: Class::Ocf,
            agent: None,
            action: Action::Start,
            timeout: Duration::from_secs(20),
            started_at: Duration::from_millis(1500),
            started: WallTime(1_700_000_000),
        }
    }

    fn outcome_with_reason(reason: &str) -> Outcome {
        Outcome::new(OcfCode::NotRunning, Status::Done, reason.into())
    }

    fn entry_summary(journal: &Journal) -> Vec<(u64, bool)> {
        journal.entries().map(|e| (e.started_at.op.0, e.outcome.is_some())).collect()
    }

    #[test]
    fn unreported_operations_survive_a_restart() {
        let dir = tempfile::tempdir().unwrap();
        let mut journal = Journal::open(dir.path()).unwrap();
        for op in 1..=3 {
            journal.record_start(start_record(op)).unwrap();
        }
        journal.record_outcome(OpId(1), &outcome_with_reason("told")).unwrap();
        journal.record_outcome(OpId(2), &outcome_with_reason("not told")).unwrap();
        journal.mark_reported(OpId(1)).unwrap();
        journal.mark_reported(OpId(99)).unwrap();
        drop(journal);
        let journal = Journal::open(dir.path()).unwrap();
        assert_eq!(entry_summary(&journal), [(2, true), (3, false)]);
        let two = journal.entries().next().unwrap();
        assert_eq!(two.started_at, start_record(2));
        assert_eq!(
            two.outcome,
            Some(outcome_with_reason("not told")).map(|mut o| {
                o.started = two.outcome.as_ref().unwrap().started;
                o
            })
        );
    }

    #[test]
    fn truncation_loses_only_the_last_record() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("journal");
        let mut journal = Journal::open(dir.path()).unwrap();
        journal.record_start(start_record(1)).unwrap();
        let one = fs::metadata(&path).unwrap().len() as usize;
        journal.record_start(start_record(2)).unwrap();
        drop(journal);
        let whole = fs::read(&path).unwrap();
        for cut in one..whole.len() {
            fs::write(&path, &whole[..cut]).unwrap();
            let mut journal = Journal::open(dir.path()).unwrap();
            assert_eq!(entry_summary(&journal), [(1, false)], "cut at {cut}");
            journal.record_start(start_record(3)).unwrap();
            drop(journal);
            let journal = Journal::open(dir.path()).unwrap();
            assert_eq!(entry_summary(&journal), [(1, false), (3, false)], "cut at {cut}");
        }
    }

    #[test]
    fn records_after_a_failed_write_are_kept() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("journal");
        let mut journal = Journal::open(dir.path()).unwrap();
        journal.record_start(start_record(1)).unwrap();
        // The disk is full in the middle of the second record.
        let no_room = File::options().read(true).open(&path).unwrap();
        let mut good = std::mem::replace(&mut journal.file, no_room);
        journal.record_start(start_record(2)).unwrap_err();
        good.write_all(&encode(&Record::Started(start_record(2))).unwrap()[..20]).unwrap();
        journal.file = good;
        journal.record_start(start_record(3)).unwrap();
        drop(journal);
        let journal = Journal::open(dir.path()).unwrap();
        assert_eq!(entry_summary(&journal), [(1, false), (2, false), (3, false)]);
    }

    #[test]
    fn a_flipped_bit_in_the_journal_is_detected() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("journal");
        let mut journal = Journal::open(dir.path()).unwrap();
        journal.record_start(start_record(1)).unwrap();
        drop(journal);
        let whole = fs::read(&path).unwrap();
        for bit in 0..whole.len() * 8 {
            let mut bytes = whole.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            fs::write(&path, bytes).unwrap();
            assert_eq!(entry_summary(&Journal::open(dir.path()).unwrap()), [], "bit {bit}");
        }
    }

    #[test]
    fn journal_is_compacted_and_private() {
        use std::os::unix::fs::PermissionsExt;
        let dir = tempfile::tempdir().unwrap();
        let mut journal = Journal::open(dir.path()).unwrap();
        let mode =
            || fs::metadata(dir.path().join("journal")).unwrap().permissions().mode() & 0o777;
        assert_eq!(mode(), 0o600, "new");
        journal.record_start(start_record(0)).unwrap();
        let long = outcome_with_reason(&"x".repeat(2000));
        for op in 1..=500 {
            journal.record_start(start_record(op)).unwrap();
            journal.record_outcome(OpId(op), &long).unwrap();
            journal.mark_reported(OpId(op)).unwrap();
        }
        let size = fs::metadata(dir.path().join("journal")).unwrap().len();
        assert!(size <= JOURNAL_BYTES + 4096, "{size}");
        assert_eq!(mode(), 0o600, "written anew");
        drop(journal);
        assert_eq!(entry_summary(&Journal::open(dir.path()).unwrap()), [(0, false)]);
    }
}
