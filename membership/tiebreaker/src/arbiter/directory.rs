//! The arbiter's files.
//!
//! | File | Content |
//! |---|---|
//! | `arbiter.pem`, `arbiter.key` | Its certificate and private key |
//! | `token-DIGEST` | When the unused token with this SHA-256 expires, in seconds since 1970 |
//! | `pair-DIGEST` | The two records of the pair whose key has this SHA-256, and their CRC-32 |

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use rota_membership::tie_breaker::Record;
use rota_system::atomic_file::AtomicFile;
use rota_types::WallTime;

use super::{ArbiterToken, SERVER_NAME};
use crate::{Error, digest, random_bytes, verified, with_checksum};

const CERTIFICATE: &str = "arbiter.pem";
const PRIVATE_KEY: &str = "arbiter.key";

/// How long a token is valid.
const TOKEN_LIFETIME: Duration = Duration::from_secs(3_600);

/// The directory of a running arbiter.
pub(super) struct Directory {
    path: PathBuf,
    /// Keeps a second arbiter out.
    _lock: File,
    /// One lock for each first byte of a key's digest, so that a pair rarely waits for another pair's sync.
    pair_locks: [Mutex<()>; 256],
}

/// Returns a token with which one pair can register at the arbiter that uses `directory`. `address` is the arbiter's
/// `HOST:PORT` as the pair reaches it.
///
/// # Errors
/// When no arbiter has run there, or the directory cannot be written.
pub fn issue_token(directory: &Path, address: &str, now: WallTime) -> Result<String, Error> {
    let certificate =
        read(&directory.join(CERTIFICATE))?.ok_or_else(|| Error::NotStarted(directory.into()))?;
    let certificate = String::from_utf8_lossy(&certificate).into_owned();
    let token = ArbiterToken { secret: random_bytes()?, address: address.into(), certificate };
    let expires = now.0.saturating_add_unsigned(TOKEN_LIFETIME.as_secs());
    write(directory, &file_name("token", &token.secret), expires.to_string().as_bytes())?;
    Ok(token.encode())
}

impl Directory {
    /// Creates the directory if necessary, and locks it.
    pub fn open(path: &Path) -> Result<Self, Error> {
        let failure = |error| Error::Io(path.into(), error);
        fs::DirBuilder::new().recursive(true).mode(0o700).create(path).map_err(failure)?;
        let lock = File::open(path).map_err(failure)?;
        lock.try_lock().map_err(|_| Error::InUse(path.into()))?;
        Ok(Self {
            path: path.into(),
            _lock: lock,
            pair_locks: std::array::from_fn(|_| Mutex::default()),
        })
    }

    /// The certificate and the private key, which are created at the first start.
    pub fn identity(&self) -> Result<(Vec<u8>, Vec<u8>), Error> {
        if let Some(certificate) = read(&self.path.join(CERTIFICATE))? {
            let key = self.path.join(PRIVATE_KEY);
            return Ok((certificate, fs::read(&key).map_err(|error| Error::Io(key, error))?));
        }
        let new = rcgen::generate_simple_self_signed([SERVER_NAME.to_owned()])
            .map_err(|error| Error::Arbiter(format!("could not create a certificate: {error}")))?;
        let (certificate, key) =
            (new.cert.pem().into_bytes(), new.signing_key.serialize_pem().into_bytes());
        write(&self.path, PRIVATE_KEY, &key)?;
        write(&self.path, CERTIFICATE, &certificate)?;
        Ok((certificate, key))
    }

    /// Uses up a token, and creates two clear records. Existing records are kept.
    pub fn register(&self, secret: &[u8], key: &[u8], now: WallTime) -> Result<(), Error> {
        let token = self.path.join(file_name("token", secret));
        let expires =
            read(&token)?.and_then(|text| String::from_utf8(text).ok()?.parse::<i64>().ok());
        // Of two concurrent requests, only one can remove the file.
        if fs::remove_file(&token).is_err() || expires.is_none_or(|at| at < now.0) {
            return Err(Error::UnknownToken);
        }
        self.with_records(key, |found| Ok(found.is_none().then(Default::default))).map(drop)
    }

    pub fn exchange(
        &self,
        key: &[u8],
        slot: usize,
        write: Option<Record>,
    ) -> Result<[Record; 2], Error> {
        self.with_records(key, |found| {
            let mut records = found.ok_or(Error::NoRecords)?;
            // Write a repeated record again: the first attempt may have failed before it was durable.
            Ok(write
                .filter(|new| new.sequence > records[slot].sequence || *new == records[slot])
                .map(|new| {
                    records[slot] = new;
                    records
                }))
        })
    }

    /// Returns a pair's records, after replacing them if `update` returns new ones.
    fn with_records(
        &self,
        key: &[u8],
        update: impl FnOnce(Option<[Record; 2]>) -> Result<Option<[Record; 2]>, Error>,
    ) -> Result<[Record; 2], Error> {
        let _exclusive = self.pair_locks[usize::from(digest(key)[0])]
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let parse = |bytes: Vec<u8>| {
            let (first, second) = verified(&bytes, 2 * Record::LENGTH)?.split_at(Record::LENGTH);
            Some([Record::from_bytes(first)?, Record::from_bytes(second)?])
        };
        let name = file_name("pair", key);
        let found = read(&self.path.join(&name))?
            .map(|bytes| parse(bytes).ok_or(Error::Damaged))
            .transpose()?;
        let Some(records) = update(found)? else { return found.ok_or(Error::NoRecords) };
        write(&self.path, &name, &with_checksum(&records.map(Record::to_bytes).concat()))?;
        Ok(records)
    }
}

fn file_name(kind: &str, secret: &[u8]) -> String {
    let hex: Vec<String> = digest(secret).iter().map(|byte| format!("{byte:02x}")).collect();
    format!("{kind}-{}", hex.concat())
}

fn read(path: &Path) -> Result<Option<Vec<u8>>, Error> {
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some).map_err(|error| Error::Io(path.into(), error)),
    }
}

/// Gives the file the directory's owner, so that the service can read what root has written.
fn write(directory: &Path, name: &str, content: &[u8]) -> Result<(), Error> {
    let path = directory.join(name);
    let written = fs::metadata(directory).and_then(|owner| {
        AtomicFile::new(&path)
            .mode(0o600)
            .owner_if_permitted(owner.uid(), owner.gid())
            .replace_durably(content)
    });
    written.map_err(|error| Error::Io(path, error))
}
