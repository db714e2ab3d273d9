//! Whatever is done to a store's files while it is closed, it is noticed, kept, and replaced by an
//! empty one with a new id.

use std::fs;
use std::path::{Path, PathBuf};

use rota_raft::record::{ConfState, Entry, HardState, Snapshot, SnapshotMeta};
use rota_raft::{LogStore, StoreId};
use rota_store::{Error, OpenOutcome, open};

fn create_populated_store(dir: &Path) {
    let mut store = open(dir, StoreId(1), Some(&[7; 32].into())).unwrap().into_store();
    let conf = ConfState { voters: vec![1, 2, 3], ..ConfState::default() };
    let metadata = Some(SnapshotMeta { conf_state: Some(conf), index: 1, term: 1 });
    let snapshot = Snapshot { data: vec![5; 200_000], metadata };
    store.install(&snapshot, HardState { term: 1, vote: 0, commit: 1 }).unwrap();
    for index in 2..300 {
        let entry = Entry { term: 1, index, data: vec![index as u8; 300], ..Entry::default() };
        store.append(&[entry], Some(HardState { term: 1, vote: 1, commit: index - 1 })).unwrap();
    }
    store.sync().unwrap();
}

fn store_file(dir: &Path) -> PathBuf {
    let mut files = fs::read_dir(dir).unwrap().map(|item| item.unwrap().path());
    let file = files.next().unwrap();
    assert!(files.next().is_none(), "one file was expected");
    file
}

fn assert_set_aside(dir: &Path, context: &str) {
    match crate::disk_faults::open_in_background(dir, StoreId(2)).unwrap() {
        OpenOutcome::Damaged { store, why, moved_to } => {
            assert_eq!(store.id(), StoreId(2), "{context}");
            assert_eq!((store.bounds().last, store.hard_state().term), (0, 0), "{context}");
            assert!(moved_to.is_dir() && !why.is_empty(), "{context}");
        }
        OpenOutcome::Ready(_) => panic!("{context}: taken for good"),
        OpenOutcome::Fresh(_) => panic!("{context}: taken for new"),
    }
}

#[test]
fn corruption_of_used_pages_is_detected() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path().join("raft");
    create_populated_store(&dir);
    let good = fs::read(store_file(&dir)).unwrap();
    let (mut detected, mut unused) = (0, 0);
    for n in 0..120_usize {
        let at = n * 7919 * 13 % good.len();
        let mut bad = good.clone();
        for byte in bad.iter_mut().skip(at).take(64) {
            *byte ^= 0x5a;
        }
        let dir = temp_dir.path().join(format!("raft-{n}"));
        fs::create_dir(&dir).unwrap();
        fs::write(dir.join("log.redb"), bad).unwrap();
        match rota_store::LoadedLog::open(&dir, StoreId(2), Some(&[7; 32].into())).unwrap() {
            OpenOutcome::Damaged { .. } => detected += 1,
            OpenOutcome::Ready(store) => {
                // The byte was in a page that is not in use: then nothing may be missing.
                unused += 1;
                let store = store.content();
                assert_eq!((store.bounds().last, store.hard_state().commit), (299, 298), "at {at}");
                assert_eq!(store.snapshot().unwrap().data, vec![5; 200_000], "at {at}");
            }
            OpenOutcome::Fresh(_) => panic!("taken for new, changed at {at}"),
        }
        for item in fs::read_dir(temp_dir.path()).unwrap() {
            let path = item.unwrap().path();
            if path != temp_dir.path().join("raft") {
                fs::remove_dir_all(path).unwrap();
            }
        }
    }
    assert!(detected > 20, "noticed {detected}, in unused pages {unused}");
}

#[test]
fn a_truncated_file_is_detected() {
    for keep in [0, 1, 100, 4096, 100_000] {
        let temp_dir = tempfile::tempdir().unwrap();
        let dir = temp_dir.path().join("raft");
        create_populated_store(&dir);
        let file = store_file(&dir);
        fs::OpenOptions::new().write(true).open(file).unwrap().set_len(keep).unwrap();
        assert_set_aside(&dir, &format!("cut to {keep}"));
    }
}

#[test]
fn a_zeroed_or_foreign_file_is_detected() {
    for content in [vec![0; 50_000], b"#!/bin/sh\n".to_vec()] {
        let temp_dir = tempfile::tempdir().unwrap();
        let dir = temp_dir.path().join("raft");
        create_populated_store(&dir);
        fs::write(store_file(&dir), content).unwrap();
        assert_set_aside(&dir, "other content");
    }
}

#[test]
fn an_empty_directory_is_not_taken_for_a_new_store() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path().join("raft");
    create_populated_store(&dir);
    fs::remove_file(store_file(&dir)).unwrap();
    assert_set_aside(&dir, "file deleted");
}

#[test]
fn a_deleted_directory_is_a_fresh_store_with_the_new_id() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path().join("raft");
    create_populated_store(&dir);
    fs::remove_dir_all(&dir).unwrap();
    match open(&dir, StoreId(2), Some(&[7; 32].into())).unwrap() {
        OpenOutcome::Fresh(store) => assert_eq!(store.id(), StoreId(2)),
        OpenOutcome::Ready(_) | OpenOutcome::Damaged { .. } => panic!("not fresh"),
    }
}

#[test]
fn an_interrupted_creation_is_repeated() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path().join("raft");
    let staging = temp_dir.path().join("raft.creating");
    fs::create_dir(&staging).unwrap();
    fs::write(staging.join("log.redb"), b"half").unwrap();
    assert!(matches!(
        open(&dir, StoreId(1), Some(&[7; 32].into())).unwrap(),
        OpenOutcome::Fresh(_)
    ));
    assert!(!staging.exists());
    assert!(matches!(
        open(&dir, StoreId(2), Some(&[7; 32].into())).unwrap(),
        OpenOutcome::Ready(_)
    ));
}

#[test]
fn a_store_of_a_newer_rota_is_refused_and_left_alone() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path().join("raft");
    create_populated_store(&dir);
    let file = store_file(&dir);
    let mut bytes = fs::read(&file).unwrap();
    // The format's version in both commit slots of redb's head, docs/design.md of redb.
    for slot in [64, 192] {
        assert_eq!(bytes[slot], 3, "redb has another format now");
        bytes[slot] = 4;
    }
    fs::write(&file, &bytes).unwrap();
    assert!(matches!(open(&dir, StoreId(2), Some(&[7; 32].into())), Err(Error::OtherFormat(_))));
    assert_eq!(fs::read(&file).unwrap(), bytes);
    assert_eq!(fs::read_dir(temp_dir.path()).unwrap().count(), 1, "nothing was set aside");
}

#[test]
fn only_the_owner_can_access_a_store() {
    use std::os::unix::fs::PermissionsExt;
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path().join("raft");
    create_populated_store(&dir);
    for path in [store_file(&dir), dir] {
        let mode = path.metadata().unwrap().permissions().mode();
        assert_eq!(mode & 0o077, 0, "{}: {mode:o}", path.display());
    }
}

#[test]
fn a_store_in_use_is_left_alone() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path().join("raft");
    let first = open(&dir, StoreId(1), Some(&[7; 32].into())).unwrap().into_store();
    assert!(matches!(open(&dir, StoreId(2), Some(&[7; 32].into())), Err(Error::InUse)));
    assert!(dir.is_dir());
    drop(first);
    assert!(matches!(
        open(&dir, StoreId(2), Some(&[7; 32].into())).unwrap(),
        OpenOutcome::Ready(_)
    ));
}

#[test]
fn several_damaged_stores_are_kept_side_by_side() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path().join("raft");
    for n in 1..=3 {
        create_populated_store(&dir);
        fs::write(store_file(&dir), b"damaged").unwrap();
        match open(&dir, StoreId(9), Some(&[7; 32].into())).unwrap() {
            OpenOutcome::Damaged { moved_to, .. } => {
                assert_eq!(moved_to, temp_dir.path().join(format!("raft.damaged-{n}")));
            }
            OpenOutcome::Ready(_) | OpenOutcome::Fresh(_) => panic!("not noticed"),
        }
        fs::remove_dir_all(&dir).unwrap();
    }
}
