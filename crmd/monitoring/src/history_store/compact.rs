//! Keeps the history within its size on disk. sled's files grow well beyond their content and hardly shrink, so the
//! newest records are copied into a new database.

use std::fs;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use rota_store::{Archive, Error, Key};

/// Whether the history directory is close to `bytes_max`. The margin allows for writes until the next check.
pub fn needs_compaction(dir: &Path, bytes_max: u64) -> bool {
    disk_usage(dir) > bytes_max / 8 * 7
}

/// Replaces the archive with one that holds its newest records in about half of `bytes_max`.
pub fn rewrite(
    archive: Archive,
    dir: &Path,
    key: Option<Key>,
    bytes_max: u64,
) -> Result<Archive, Error> {
    let (new, old) = (dir.with_extension("new"), dir.with_extension("old"));
    for leftover in [&new, &old].into_iter().filter(|path| path.exists()) {
        fs::remove_dir_all(leftover)?;
    }
    // An open database caches at least 256 pages, and a daemon with locked memory would never return a second cache.
    let newest = Records::read_newest(&archive, bytes_max / 2)?;
    drop(archive);
    let mut copy = Archive::open(&new)?.with_encryption(key.clone());
    let (mut unmeasured, mut added) = (0, 0);
    for (record_key, record) in newest.iter() {
        copy.add(record_key, record, bytes_max)?;
        unmeasured += (record_key.len() + record.len()) as u64;
        added += 1;
        if unmeasured > bytes_max / 128 {
            copy.flush()?;
            // Adding in descending order always accesses the first page, and sled only evicts pages after an access.
            copy.range(..).take(added).try_for_each(|event| event.map(drop))?;
            (unmeasured, added) = (0, 0);
            if disk_usage(&new) >= bytes_max / 2 {
                break;
            }
        }
    }
    copy.flush()?;
    // sled addresses its files by path, so the database is closed first.
    drop((newest, copy));
    fs::rename(dir, &old)?;
    fs::rename(&new, dir)?;
    fs::remove_dir_all(old)?;
    Ok(reopen(dir)?.with_encryption(key))
}

/// Records and their keys, newest first. They share one large buffer, because the allocator returns those to the kernel.
#[derive(Default)]
struct Records {
    bytes: Vec<u8>,
    /// The positions of each key and its record in `bytes`.
    ranges: Vec<(Range<usize>, Range<usize>)>,
}

impl Records {
    fn read_newest(archive: &Archive, bytes_max: u64) -> Result<Self, Error> {
        let mut records = Self::default();
        for event in archive.range(..).rev() {
            let (key, record) = event?;
            let ranges = (records.append(&key), records.append(&record));
            records.ranges.push(ranges);
            if records.bytes.len() as u64 >= bytes_max {
                break;
            }
        }
        Ok(records)
    }

    fn append(&mut self, bytes: &[u8]) -> Range<usize> {
        let start = self.bytes.len();
        self.bytes.extend_from_slice(bytes);
        start..self.bytes.len()
    }

    fn iter(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        let ranges = self.ranges.iter().cloned();
        ranges.map(|(key, record)| (&self.bytes[key], &self.bytes[record]))
    }
}

/// Opens the archive with retries, because sled's threads briefly keep the lock after a database is dropped.
fn reopen(dir: &Path) -> Result<Archive, Error> {
    for _ in 0..100 {
        match Archive::open(dir) {
            Err(Error::InUse) => std::thread::sleep(Duration::from_millis(50)),
            opened => return opened,
        }
    }
    Err(Error::InUse)
}

fn disk_usage(path: &Path) -> u64 {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().map(|entry| disk_usage(&entry.path())).sum(),
        Err(_) => fs::metadata(path).map_or(0, |file| file.len()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_the_directory_stays_within_its_limit_and_keeps_the_newest_records() {
        const LIMIT: u64 = 8 << 20;
        let parent = tempfile::tempdir().unwrap();
        let dir = parent.path().join("history");
        let mut archive = Archive::open(&dir).unwrap();
        for number in 0..12_000_u32 {
            archive.add(&number.to_be_bytes(), &[7; 1_000], LIMIT).unwrap();
            if number % 50 == 0 {
                archive.flush().unwrap();
                assert!(disk_usage(parent.path()) <= LIMIT, "after {number} records");
                if needs_compaction(&dir, LIMIT) {
                    archive = rewrite(archive, &dir, None, LIMIT).unwrap();
                }
            }
        }
        let kept: Vec<_> = archive.range(..).rev().map(|event| event.unwrap().0).collect();
        assert!(kept.len() > 500, "{}", kept.len());
        assert!(
            kept.iter()
                .zip((0..12_000_u32).rev())
                .all(|(key, number)| *key == number.to_be_bytes())
        );
    }

    /// The size of the calling thread's heap. Except in the main thread, glibc keeps that mapping at its largest size.
    fn heap_bytes() -> usize {
        let block = std::hint::black_box(Box::new([0_u8; 2_000]));
        let maps = fs::read_to_string("/proc/self/maps").unwrap();
        let parse = |hex| usize::from_str_radix(hex, 16).unwrap();
        let mut ranges = maps.lines().map(|line| {
            let (start, end) = line.split_once(' ').unwrap().0.split_once('-').unwrap();
            parse(start)..parse(end)
        });
        ranges.find(|range| range.contains(&block.as_ptr().addr())).unwrap().len()
    }

    /// The daemon locks its memory, so it would keep whatever a rewrite took from the heap.
    #[test]
    #[expect(unsafe_code, reason = "nix has no wrapper for mallopt")]
    fn slow_a_rewrite_needs_no_more_heap_than_normal_use() {
        const LIMIT: u64 = 64 << 20;
        // SAFETY: the call takes two integers, and only sets the allocator's parameter as the daemon does.
        unsafe { nix::libc::mallopt(nix::libc::M_MMAP_THRESHOLD, 256 << 10) };
        let measure = || {
            let parent = tempfile::tempdir().unwrap();
            let dir = parent.path().join("history");
            let mut archive = Archive::open(&dir).unwrap();
            for number in 0..8_000_u32 {
                archive.add(&number.to_be_bytes(), &[7; 3_000], LIMIT).unwrap();
            }
            archive.flush().unwrap();
            let before = heap_bytes();
            rewrite(archive, &dir, None, LIMIT).unwrap();
            (before, heap_bytes())
        };
        let (before, after) = std::thread::spawn(measure).join().unwrap();
        assert!(after < before + before / 2, "the heap grew from {before} to {after} bytes");
    }
}
