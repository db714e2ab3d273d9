//! The archive's size limit, and its recovery from damage.

use std::fs;
use std::path::Path;
use std::time::Duration;

use rota_store::{Archive, Error};

fn key(number: u32) -> Vec<u8> {
    number.to_be_bytes().to_vec()
}

fn stored_keys(archive: &Archive) -> Vec<u32> {
    let events = archive.range(key(0)..);
    events.map(|event| u32::from_be_bytes(event.unwrap().0.try_into().unwrap())).collect()
}

#[test]
fn the_oldest_events_are_dropped_first() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path().join("history");
    let mut archive = Archive::open(&dir).unwrap();
    for number in 0..100 {
        archive.add(&key(number), &[7; 96], 1_000).unwrap();
    }
    assert_eq!(stored_keys(&archive), (90..100).collect::<Vec<_>>());
    archive.flush().unwrap();
    drop(archive);
    // The size is recomputed after a restart, and a large event displaces several.
    let mut archive = open(&dir);
    assert_eq!(archive.last().unwrap().unwrap().0, key(99));
    archive.add(&key(100), &[7; 496], 1_000).unwrap();
    assert_eq!(stored_keys(&archive), [95, 96, 97, 98, 99, 100]);
    archive.add(&key(100), &[7; 96], 1_000).unwrap();
    archive.add(&key(101), &[7; 396], 1_000).unwrap();
    assert_eq!(stored_keys(&archive), [95, 96, 97, 98, 99, 100, 101]);
    archive.remove_before(&key(99)).unwrap();
    assert_eq!(stored_keys(&archive), [99, 100, 101]);
}

/// sled gives its lock back only some time after the last handle is gone.
fn open(dir: &Path) -> Archive {
    for _ in 0..1_000 {
        match Archive::open(dir) {
            Err(Error::InUse) => std::thread::sleep(Duration::from_millis(10)),
            opened => return opened.unwrap(),
        }
    }
    panic!("it stays in use");
}

#[test]
fn a_damaged_archive_is_replaced_by_an_empty_one() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path().join("history");
    // The second time, a damaged archive has already been set aside.
    for _ in 0..2 {
        let mut archive = open(&dir);
        assert_eq!(stored_keys(&archive), []);
        archive.add(&key(1), b"event", 1_000).unwrap();
        archive.flush().unwrap();
        drop(archive);
        drop(open(&dir));
        let conf = dir.join("conf");
        let text = fs::read(&conf).unwrap();
        let other = String::from_utf8_lossy(&text).replace("0.34", "0.99");
        assert_ne!(other.as_bytes(), text);
        fs::write(conf, other).unwrap();
    }
    assert_eq!(stored_keys(&open(&dir)), []);
    assert!(temp_dir.path().join("history.damaged").exists());
}

/// A copy of an archive whose events are large enough for blob files. No sled thread works in the copy.
fn archive_with_blobs(parent: &Path) -> std::path::PathBuf {
    let (original, copy) = (parent.join("original"), parent.join("history"));
    let mut archive = open(&original);
    for number in 0..4 {
        archive.add(&key(number), &vec![7; 600_000], u64::MAX).unwrap();
    }
    archive.flush().unwrap();
    drop(archive);
    // Opening writes the snapshot that refers to the blobs.
    let _archive = open(&original);
    let copied = std::process::Command::new("cp").arg("-r").args([&original, &copy]).status();
    assert!(copied.unwrap().success());
    assert!(fs::read_dir(copy.join("blobs")).unwrap().count() > 0);
    copy
}

#[test]
fn an_archive_works_again_after_losing_its_blobs() {
    let damages: [fn(&Path) -> std::io::Result<()>; 2] =
        [|blob| fs::remove_file(blob), |blob| fs::write(blob, "")];
    for damage in damages {
        let temp_dir = tempfile::tempdir().unwrap();
        let dir = archive_with_blobs(temp_dir.path());
        for blob in fs::read_dir(dir.join("blobs")).unwrap() {
            damage(&blob.unwrap().path()).unwrap();
        }
        let mut archive = open(&dir);
        archive.add(&key(9), b"event", u64::MAX).unwrap();
        assert_eq!(stored_keys(&archive).last(), Some(&9));
    }
}

#[test]
fn an_incomplete_snapshot_loses_no_event() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = archive_with_blobs(temp_dir.path());
    fs::write(dir.join("snap.00000000FFFFFFFF.generating"), "").unwrap();
    assert_eq!(stored_keys(&open(&dir)), [0, 1, 2, 3]);
}

/// The daemon locks its memory, so every cached event would stay in RAM.
#[test]
fn slow_writing_and_reading_keep_little_of_the_archive_in_memory() {
    const EVENTS: u32 = 32_000;
    const EVENT_BYTES: usize = 1_000;
    let resident_bytes = || {
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        let kib = status.lines().find_map(|line| line.strip_prefix("RssAnon:")).unwrap();
        kib.trim_end_matches("kB").trim().parse::<usize>().unwrap() << 10
    };
    let (dir, before) = (tempfile::tempdir().unwrap(), resident_bytes());
    let mut archive = Archive::open(dir.path()).unwrap();
    for number in 0..EVENTS {
        archive.add(&number.to_be_bytes(), &[7; EVENT_BYTES], u64::MAX).unwrap();
    }
    archive.flush().unwrap();
    assert_eq!(archive.range(..).rev().map(Result::unwrap).count(), EVENTS as usize);
    let growth = resident_bytes().saturating_sub(before);
    println!("memory grew by {growth} bytes");
    assert!(growth < EVENTS as usize * EVENT_BYTES / 2);
}
