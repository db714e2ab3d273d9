//! The records on a shared disk, which is accessed with direct, synchronous I/O.
//!
//! | Block of 4 KiB | Content, followed by its CRC-32 |
//! |---|---|
//! | 0 | The signature, and the SHA-256 of the pair's key and of the cluster's ID |
//! | 1 to 3, 4 to 6 | For each node, and for each state of its claim: the key's SHA-256 and a record |
//!
//! A node's record is the one with the highest sequence number. A disk cannot refuse a delayed write, but one that
//! clears the claim cannot overwrite the block in which the claim is held.

use std::fs::{File, OpenOptions};
use std::io::{self, Seek as _, SeekFrom};
use std::os::unix::fs::{FileExt as _, FileTypeExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use rota_membership::tie_breaker::{Claim, Record};
use rota_protocol::quorum_device::DeviceKey;

use crate::{Error, digest, verified, with_checksum};

const SIGNATURE: &[u8; 16] = b"ROTA TIEBREAKER1";
const BLOCK: usize = 4_096;
const BLOCKS_PER_NODE: usize = Claim::ALL.len();
const USED: usize = (1 + 2 * BLOCKS_PER_NODE) * BLOCK;
const DIGEST: usize = 32;
const SIZE_MIN: usize = 1 << 20;

/// How much of each end of a disk must be blank. File systems, volume managers and RAID keep their labels there.
const CHECKED_MAX: usize = 4 << 20;

/// An open shared disk.
pub(crate) struct Disk {
    path: PathBuf,
    file: File,
}

/// Writes the header and two clear records. `owner` identifies the cluster.
pub(crate) fn initialise(path: &Path, key: DeviceKey, owner: &[u8; DIGEST]) -> Result<(), Error> {
    let kind = std::fs::metadata(path).map_err(|error| Error::Io(path.into(), error))?.file_type();
    if !path.is_absolute() || !kind.is_block_device() && !kind.is_file() {
        return Err(Error::NotADisk(path.into()));
    }
    // Linux refuses an exclusive open of a block device that is mounted or otherwise in use on this host.
    let disk = Disk::open(path, if kind.is_block_device() { libc::O_EXCL } else { 0 })?;
    disk.check_unused(owner)?;
    let key = digest(key.as_bytes());
    let mut blocks = to_block(&[&SIGNATURE[..], &key, owner].concat());
    blocks.extend(record_block(&key, Record::default()).repeat(2 * BLOCKS_PER_NODE));
    disk.write(0, &blocks)
}

impl Disk {
    pub fn open(path: &Path, flags: i32) -> Result<Self, Error> {
        let flags = libc::O_DIRECT | libc::O_DSYNC | flags;
        let file = OpenOptions::new().read(true).write(true).custom_flags(flags).open(path);
        Ok(Self { path: path.into(), file: file.map_err(|error| Error::Io(path.into(), error))? })
    }

    pub fn exchange(
        &self,
        key: DeviceKey,
        slot: usize,
        write: Option<Record>,
    ) -> Result<[Record; 2], Error> {
        let key = digest(key.as_bytes());
        // Read first, because the path may name another disk by now.
        let before = self.read_records(&key)?;
        let Some(record) = write else { return Ok(before) };
        let block = 1 + slot * BLOCKS_PER_NODE + usize::from(record.claim.number());
        self.write(block * BLOCK, &record_block(&key, record))?;
        self.read_records(&key)
    }

    fn read_records(&self, key: &[u8; DIGEST]) -> Result<[Record; 2], Error> {
        let bytes = self.read(0, USED)?;
        if parse_header(&bytes).is_none_or(|(found, _)| found != key) {
            return Err(Error::NoRecords);
        }
        let parse = |block: &[u8]| {
            Record::from_bytes(verified(block, DIGEST + Record::LENGTH)?.strip_prefix(key)?)
        };
        let latest = |slot: usize| {
            let blocks = bytes.chunks(BLOCK).skip(1 + slot * BLOCKS_PER_NODE).take(BLOCKS_PER_NODE);
            blocks.map(parse).collect::<Option<Vec<_>>>()?.into_iter().max_by_key(|it| it.sequence)
        };
        latest(0).zip(latest(1)).map(Into::into).ok_or(Error::Damaged)
    }

    fn check_unused(&self, owner: &[u8; DIGEST]) -> Result<(), Error> {
        let size = (&self.file).seek(SeekFrom::End(0)).map_err(|error| self.failure(error))?;
        let size = usize::try_from(size).unwrap_or(usize::MAX) / BLOCK * BLOCK;
        if size < SIZE_MIN {
            return Err(Error::NotADisk(self.path.clone()));
        }
        let length = size.min(CHECKED_MAX);
        let start = self.read(0, length)?;
        let own_bytes = match parse_header(&start) {
            Some((_, found)) if found == owner => USED,
            Some(_) => return Err(Error::OtherCluster(self.path.clone())),
            None => 0,
        };
        let end_offset = (size - length).max(own_bytes);
        let end = self.read(end_offset, size - end_offset)?;
        match start[own_bytes..].iter().chain(&end).all(|byte| *byte == 0) {
            true => Ok(()),
            false => Err(Error::HoldsData(self.path.clone())),
        }
    }

    fn read(&self, offset: usize, length: usize) -> Result<Vec<u8>, Error> {
        let mut memory = Vec::new();
        let buffer = aligned(&mut memory, length);
        match self.file.read_exact_at(buffer, offset as u64) {
            Ok(()) => Ok(buffer.to_vec()),
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Err(Error::NoRecords),
            Err(error) => Err(self.failure(error)),
        }
    }

    fn write(&self, offset: usize, bytes: &[u8]) -> Result<(), Error> {
        let mut memory = Vec::new();
        let buffer = aligned(&mut memory, bytes.len());
        buffer.copy_from_slice(bytes);
        self.file.write_all_at(buffer, offset as u64).map_err(|error| self.failure(error))
    }

    fn failure(&self, error: io::Error) -> Error {
        Error::Io(self.path.clone(), error)
    }
}

/// The digests of the pair's key and of the cluster's ID.
fn parse_header(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    Some(verified(bytes, SIGNATURE.len() + 2 * DIGEST)?.strip_prefix(SIGNATURE)?.split_at(DIGEST))
}

fn record_block(key: &[u8; DIGEST], record: Record) -> Vec<u8> {
    to_block(&[&key[..], &record.to_bytes()].concat())
}

/// The content fits into the block's first sector, which a disk writes atomically.
fn to_block(content: &[u8]) -> Vec<u8> {
    let mut block = with_checksum(content);
    block.resize(BLOCK, 0);
    block
}

/// A buffer in `memory` that is aligned for direct I/O.
fn aligned(memory: &mut Vec<u8>, length: usize) -> &mut [u8] {
    memory.resize(length + BLOCK, 0);
    let start = memory.as_ptr().addr().wrapping_neg() % BLOCK;
    &mut memory[start..start + length]
}
