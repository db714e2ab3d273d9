//! The stores of a pair's tie-breaker. [`rota_membership::tie_breaker`] has the protocol, which relies on these rules:
//!
//! * A write is durable before the read of the same exchange begins.
//! * A delayed write never hides one with a higher sequence number.
//! * A missing or damaged record is an error, and never reads as clear.

pub mod arbiter;
mod disk;

use std::io;
use std::path::{Path, PathBuf};

use rota_membership::tie_breaker::Record;
use rota_protocol::quorum_device::{DeviceKey, DeviceStore, Exchange};
use sha2::{Digest as _, Sha256};

use arbiter::{ArbiterClient, ArbiterToken};
use disk::Disk;

/// Why a store could not be used.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file or device could not be read or written.
    #[error("could not access {}: {}", .0.display(), .1)]
    Io(PathBuf, io::Error),
    /// The path cannot be a shared disk.
    #[error("{} is not usable as a tie-breaker: give the absolute path of a block device of at least 1 MiB", .0.display())]
    NotADisk(PathBuf),
    /// The disk is not blank.
    #[error("{} holds other data, and was not changed. If that data is not needed, erase the disk first", .0.display())]
    HoldsData(PathBuf),
    /// The disk is another cluster's tie-breaker.
    #[error(
        "{} is the tie-breaker of another cluster, and was not changed. Each cluster needs a disk of its own",
        .0.display()
    )]
    OtherCluster(PathBuf),
    /// The store was erased, or is another one.
    #[error(
        "it does not hold this cluster's records: it was erased, or the nodes do not reach the same disk or arbiter"
    )]
    NoRecords,
    /// A record fails its checksum.
    #[error("a record is damaged")]
    Damaged,
    /// The text is no token.
    #[error(
        "this is not an arbiter token; print one on the arbiter's host with 'rota arbiter token ADDRESS'"
    )]
    MalformedToken,
    /// The arbiter does not know the token.
    #[error(
        "the token has expired or was already used; print a new one with 'rota arbiter token ADDRESS'"
    )]
    UnknownToken,
    /// The arbiter's directory has no certificate.
    #[error("no arbiter has run in {} yet; start it first: systemctl enable --now rota-arbiter", .0.display())]
    NotStarted(PathBuf),
    /// Another process serves this directory.
    #[error("another arbiter is using {}", .0.display())]
    InUse(PathBuf),
    /// The arbiter is unreachable, or has failed a request.
    #[error("{0}")]
    Arbiter(String),
}

/// Writes a new pair's records to a blank shared disk, or to one that the cluster with this ID has used before.
///
/// # Errors
/// When the disk holds other data, or cannot be written.
pub async fn initialise_disk(
    path: &str,
    cluster_id: &str,
) -> Result<(DeviceKey, DeviceStore), Error> {
    let (key, file, owner) =
        (DeviceKey::new(random_bytes()?), PathBuf::from(path), digest(cluster_id.as_bytes()));
    run_blocking(move || disk::initialise(&file, key, &owner)).await?;
    Ok((key, DeviceStore::Disk(path.into())))
}

/// Creates a new pair's records on the arbiter that has issued this token.
///
/// # Errors
/// When the token is invalid, or the arbiter is unreachable.
pub async fn register_with_arbiter(token: &str) -> Result<(DeviceKey, DeviceStore), Error> {
    let (token, key) = (ArbiterToken::parse(token)?, DeviceKey::new(random_bytes()?));
    ArbiterClient::new(&token.address, &token.certificate)?.register(token.secret, key).await?;
    Ok((key, DeviceStore::Arbiter(token.address.into(), token.certificate.into())))
}

/// One node's access to one tie-breaker. It opens the store when needed, and again after every failure.
#[derive(Default)]
pub struct Connection {
    disk: Option<Disk>,
    arbiter: Option<ArbiterClient>,
}

impl Connection {
    /// Runs an exchange, and returns both records. With a disk, that takes as long as the kernel needs.
    ///
    /// # Errors
    /// When the store is unreachable or lacks the records. The write may then still take effect.
    pub async fn exchange(&mut self, exchange: Exchange) -> Result<[Record; 2], Error> {
        let Exchange { device, slot, write, .. } = exchange;
        match device.store {
            DeviceStore::Disk(path) => {
                let open = self.disk.take();
                let (disk, records) = run_blocking(move || {
                    let disk = open.map_or_else(|| Disk::open(Path::new(path.as_str()), 0), Ok)?;
                    disk.exchange(device.key, slot, write).map(|records| (disk, records))
                })
                .await?;
                self.disk = Some(disk);
                Ok(records)
            }
            DeviceStore::Arbiter(address, certificate) => {
                let mut client = self
                    .arbiter
                    .take()
                    .map_or_else(|| ArbiterClient::new(&address, &certificate), Ok)?;
                let records = client.exchange(device.key, slot, write).await?;
                self.arbiter = Some(client);
                Ok(records)
            }
        }
    }
}

async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    let result = tokio::task::spawn_blocking(work).await;
    result.map_err(|error| Error::Io("the tie-breaker".into(), error.into()))?
}

fn random_bytes() -> Result<[u8; 32], Error> {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes)
        .map_err(|error| Error::Io("the random number generator".into(), error.into()))?;
    Ok(bytes)
}

fn digest(bytes: &[u8]) -> [u8; 32] {
    Sha256::digest(bytes).into()
}

/// `content`, followed by its CRC-32.
fn with_checksum(content: &[u8]) -> Vec<u8> {
    [content, &crc32fast::hash(content).to_be_bytes()].concat()
}

/// The first `length` bytes, if their checksum follows them.
fn verified(bytes: &[u8], length: usize) -> Option<&[u8]> {
    bytes.get(..length).filter(|content| bytes.starts_with(&with_checksum(content)))
}
