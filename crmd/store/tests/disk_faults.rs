//! The background log on real file systems that fail, stall and fill up.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use nix::sched::{CloneFlags, unshare};
use rota_raft::record::{Entry, HardState, Snapshot, SnapshotMeta};
use rota_raft::store_contract::read_model;
use rota_raft::{LogStore, StoreId};
use rota_store::{BackgroundLog, Error, Key, LoadedLog, OpenOutcome, open_existing, salvage_file};
use rota_test_programs::skip;

fn key() -> Key {
    [7; 32].into()
}

/// Opens a store as the daemon does.
pub fn open_in_background(dir: &Path, id: StoreId) -> Result<OpenOutcome<BackgroundLog>, Error> {
    Ok(match LoadedLog::open(dir, id, Some(&key()))? {
        OpenOutcome::Ready(log) => OpenOutcome::Ready(start(log)),
        OpenOutcome::Fresh(log) => OpenOutcome::Fresh(start(log)),
        OpenOutcome::Damaged { store, why, moved_to } => {
            OpenOutcome::Damaged { store: start(store), why, moved_to }
        }
    })
}

fn start(log: LoadedLog) -> BackgroundLog {
    log.start(|| {}, |_| {}).unwrap()
}

fn create(dir: &Path, key: Option<&Key>) -> BackgroundLog {
    let mut log = start(LoadedLog::open(dir, StoreId(1), key).unwrap().into_store());
    let metadata = Some(SnapshotMeta { conf_state: None, index: 1, term: 1 });
    log.install(&Snapshot { data: vec![255; 70_000], metadata }, HardState::default()).unwrap();
    log.sync().unwrap();
    log
}

fn append(log: &mut impl LogStore, bytes: usize) {
    let index = log.bounds().last + 1;
    let entry = Entry { term: 1, index, data: vec![index as u8; bytes], ..Entry::default() };
    log.append(&[entry], None).unwrap();
}

fn await_sync(log: &BackgroundLog) {
    let is_done = |_| {
        std::thread::sleep(Duration::from_millis(50));
        !log.sync_progress().is_pending()
    };
    assert!((0..1_200).any(is_done), "the log was not written");
}

/// ext4 on a thin-provisioned device, in a mount namespace of the test's thread.
struct ThinDisk(tempfile::TempDir);

impl ThinDisk {
    /// A directory in a new mount namespace, with nothing mounted yet.
    fn unmounted() -> Option<Self> {
        if unshare(CloneFlags::CLONE_NEWNS).is_err() {
            skip::missing("needs root");
            return None;
        }
        if !Path::new("/dev/loop-control").exists() {
            skip::unsupported("needs loop devices");
            return None;
        }
        Some(Self(tempfile::tempdir().unwrap()))
    }

    fn new() -> Option<Self> {
        let disk = Self::unmounted()?;
        // Trimming deallocates only the free blocks, so that metadata stays writable.
        disk.sh("mount --make-rprivate /; mkdir pool fs; mount -t tmpfs -o size=80m none pool
                 truncate -s 64M pool/device
                 mkfs.ext4 -q -b 4096 -E lazy_itable_init=0,lazy_journal_init=0 pool/device
                 fallocate -l 64M pool/device; mount -o loop pool/device fs; fstrim fs");
        Some(disk)
    }

    fn try_sh(&self, script: &str) -> bool {
        Command::new("sh").args(["-ec", script]).current_dir(&self.0).status().unwrap().success()
    }

    #[track_caller]
    fn sh(&self, script: &str) {
        assert!(self.try_sh(script), "{script}");
    }

    fn dir(&self) -> PathBuf {
        self.0.path().join("fs/log")
    }

    fn fail_a_sync(&self, log: &mut impl LogStore) {
        self.sh("sync -f fs; ! cat /dev/zero >pool/filler");
        append(log, 300_000);
        assert!(log.sync().is_err());
    }

    /// What a boot would find after a power cut now.
    fn load_from_device(&self) -> Result<LoadedLog, Error> {
        self.sh("mkdir -p copy booted; cp --sparse=always pool/device image
                 mount -o loop image booted; cp booted/log/log.redb copy; umount booted; rm image");
        LoadedLog::open_existing(&self.0.path().join("copy"), Some(&key()))
    }

    #[track_caller]
    fn assert_durable(&self, log: &BackgroundLog) {
        await_sync(log);
        assert!(
            read_model(self.load_from_device().unwrap().content()).unwrap()
                == read_model(log).unwrap()
        );
    }
}

impl Drop for ThinDisk {
    fn drop(&mut self) {
        self.try_sh("fsfreeze -u fs 2>/dev/null || true; umount -l fs pool");
    }
}

#[test]
fn a_failed_sync_is_acknowledged_only_after_a_rewrite() {
    let Some(disk) = ThinDisk::new() else { return };
    let mut log = create(&disk.dir(), Some(&key()));
    disk.fail_a_sync(&mut log);
    append(&mut log, 10);
    assert!(log.sync().is_err() && log.sync_progress().is_pending());
    disk.sh("rm pool/filler");
    disk.assert_durable(&log);
}

/// The first half is the control: reopening the file in place does corrupt it.
#[test]
fn a_restart_does_not_treat_page_cache_data_as_durable() {
    let Some(disk) = ThinDisk::new() else { return };
    drop(create(&disk.dir(), Some(&key())));
    let in_place = || open_existing(&disk.dir(), Some(&key())).unwrap();
    disk.fail_a_sync(&mut in_place());
    disk.sh("rm pool/filler");
    let mut reopened = in_place();
    assert_eq!(reopened.bounds().last, 2, "the failed commit is readable");
    append(&mut reopened, 10);
    reopened.sync().unwrap();
    drop(reopened);
    assert!(matches!(disk.load_from_device(), Err(Error::Damaged(_))));

    let mut log = start(LoadedLog::open_existing(&disk.dir(), Some(&key())).unwrap());
    append(&mut log, 10);
    log.sync().unwrap();
    assert_eq!(log.bounds().last, 4);
    disk.assert_durable(&log);
}

#[test]
fn a_stalled_disk_blocks_neither_reads_nor_writes() {
    let Some(disk) = ThinDisk::new() else { return };
    let mut log = create(&disk.dir(), Some(&key()));
    disk.sh("fsfreeze -f fs");
    for _ in 0..20 {
        append(&mut log, 100);
        log.begin_sync().unwrap();
    }
    let seen =
        (log.entries(2, 22, u64::MAX).map(|it| it.len()).ok(), log.sync_progress().is_pending());
    disk.sh("fsfreeze -u fs");
    assert_eq!(seen, (Some(20), true));
    disk.assert_durable(&log);
}

#[test]
fn reserved_disk_space_survives_restarts_on_a_full_file_system() {
    let Some(disk) = ThinDisk::new() else { return };
    drop(create(&disk.dir(), Some(&key())));
    for _ in 0..3 {
        disk.sh("sync -f fs; ! cat /dev/zero >>fs/filler");
        let mut log = start(LoadedLog::open_existing(&disk.dir(), Some(&key())).unwrap());
        for _ in 0..10 {
            append(&mut log, 20_000);
            log.sync().unwrap();
        }
        disk.assert_durable(&log);
    }
}

#[test]
fn the_log_continues_in_its_reserve_on_a_full_btrfs() {
    let Some(disk) = ThinDisk::unmounted() else { return };
    if !disk.try_sh("command -v mkfs.btrfs") {
        return skip::missing("needs btrfs-progs");
    }
    disk.sh("mount --make-rprivate /; mkdir pool fs; mount -t tmpfs none pool
             truncate -s 320M pool/device; mkfs.btrfs -q pool/device");
    if !disk.try_sh("mount -o loop pool/device fs") {
        return skip::unsupported("the kernel has no btrfs");
    }
    let mut log = create(&disk.dir(), Some(&key()));
    disk.sh("for size in 1M 4k 4k; do ! dd if=/dev/zero bs=$size >>fs/filler; sync -f fs; done");
    for _ in 0..150 {
        append(&mut log, 2_000);
        log.sync().unwrap();
    }
}

#[test]
fn damage_below_the_page_cache_is_found_and_repaired() {
    let Some(disk) = ThinDisk::new() else { return };
    let log = create(&disk.dir(), None);
    log.scrubber().scrub();
    assert_eq!(log.sync_progress().requested, 2, "an intact file is not rewritten");
    let device = disk.0.path().join("pool/device");
    let blocks = fs::read(&device).unwrap();
    let header = blocks.chunks(4_096).enumerate().filter(|(_, it)| it.starts_with(b"redb\x1a"));
    for (block, _) in header {
        disk.sh(&format!(
            "dd if=/dev/zero of=pool/device bs=4096 seek={block} count=1 conv=notrunc"
        ));
    }
    assert!(disk.load_from_device().is_err());
    log.scrubber().scrub();
    disk.assert_durable(&log);
}

#[test]
fn a_deleted_or_overwritten_file_is_repaired_on_closing() {
    let corruptions: [fn(&Path) -> std::io::Result<()>; 3] = [
        |dir| fs::write(dir.join("log.redb"), vec![9; 500_000]),
        |dir| fs::remove_file(dir.join("log.redb")),
        |dir| fs::remove_dir_all(dir),
    ];
    for corrupt in corruptions {
        let top = tempfile::tempdir().unwrap();
        let dir = top.path().join("log");
        let log = create(&dir, None);
        let expected = read_model(&log).unwrap();
        corrupt(&dir).unwrap();
        drop(log);
        assert!(read_model(&open_existing(&dir, None).unwrap()).unwrap() == expected);
    }
}

#[test]
fn a_running_log_excludes_other_processes_and_earlier_releases() {
    let top = tempfile::tempdir().unwrap();
    let dir = top.path().join("log");
    let log = create(&dir, None);
    assert!(matches!(LoadedLog::open_existing(&dir, None), Err(Error::InUse)));
    assert!(matches!(open_existing(&dir, None), Err(Error::InUse)));
    drop(log);
    let _earlier = open_existing(&dir, None).unwrap();
    assert!(matches!(LoadedLog::open_existing(&dir, None), Err(Error::InUse)));
}

#[test]
fn salvage_returns_the_entries_before_the_damage() {
    for key in [None, Some(&key())] {
        let top = tempfile::tempdir().unwrap();
        let mut log = create(&top.path().join("log"), key);
        (0..40).for_each(|_| append(&mut log, 3_000));
        log.sync().unwrap();
        let mut bytes = fs::read(top.path().join("log/log.redb")).unwrap();
        bytes[..4_096].fill(0);
        assert!(
            read_model(&salvage_file(&bytes, key).unwrap()).unwrap() == read_model(&log).unwrap()
        );
        let has_entry_30 =
            |page: &&mut [u8]| page[..64].windows(9).any(|it| it == b"e\0\0\0\0\0\0\0\x1e");
        bytes.chunks_mut(4_096).filter(has_entry_30).for_each(|page| page[1_000] ^= 1);
        assert_eq!(salvage_file(&bytes, key).unwrap().bounds().last, 29);
        assert!(matches!(salvage_file(&[1; 50_000], key), Err(Error::Damaged(_))));
    }
}
