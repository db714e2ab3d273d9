//! Both stores keep the rules that the protocol relies on.

use std::fs;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use rota_membership::tie_breaker::{Claim, ClaimOutcome, Claimant, Demand, Record};
use rota_protocol::quorum_device::{DeviceKey, DeviceStore, Exchange, QuorumDevice};
use rota_tiebreaker::arbiter::{Arbiter, issue_token};
use rota_tiebreaker::{Connection, Error, initialise_disk, register_with_arbiter};
use rota_types::{NodeId, WallTime};
use tempfile::TempDir;
use tokio::net::TcpListener;

fn device((key, store): (DeviceKey, DeviceStore)) -> QuorumDevice {
    QuorumDevice::new(key, [NodeId(1), NodeId(2)], store)
}

fn record(sequence: u64, claim: Claim) -> Record {
    Record { sequence, claim, ..Record::default() }
}

async fn exchange(
    device: &QuorumDevice,
    slot: usize,
    write: Option<Record>,
) -> Result<[Record; 2], Error> {
    Connection::default().exchange(Exchange::new(device.clone(), slot, write)).await
}

/// A blank file on a file system with direct I/O, which `/tmp` may lack.
fn blank_disk(megabytes: u64) -> (TempDir, PathBuf) {
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let path = directory.path().join("disk");
    fs::File::create(&path).unwrap().set_len(megabytes << 20).unwrap();
    (directory, path)
}

fn overwrite(path: &Path, offset: u64, bytes: &[u8]) {
    fs::OpenOptions::new().write(true).open(path).unwrap().write_all_at(bytes, offset).unwrap();
}

async fn initialise(path: &Path, cluster: &str) -> Result<QuorumDevice, Error> {
    initialise_disk(path.to_str().unwrap(), cluster).await.map(device)
}

fn now() -> WallTime {
    WallTime(SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs().try_into().unwrap())
}

async fn start_arbiter() -> (TempDir, String) {
    let (directory, listener) =
        (tempfile::tempdir().unwrap(), TcpListener::bind("127.0.0.1:0").await.unwrap());
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(Arbiter::open(directory.path()).unwrap().serve(listener));
    (directory, address)
}

async fn register(directory: &TempDir, address: &str) -> QuorumDevice {
    device(
        register_with_arbiter(&issue_token(directory.path(), address, now()).unwrap())
            .await
            .unwrap(),
    )
}

/// Lets both nodes claim at the same time, and returns which of them have won.
async fn race(device: QuorumDevice) -> [bool; 2] {
    let claim = async |slot: usize| {
        let (mut claimant, mut connection) = (Claimant::new(slot == 0), Connection::default());
        while claimant.outcome((1, 1)) == ClaimOutcome::Undecided {
            let write = claimant.begin_exchange(Demand::Acquire((1, 1)));
            let records =
                connection.exchange(Exchange::new(device.clone(), slot, write)).await.unwrap();
            claimant.end_exchange(Some((records[slot], records[1 - slot])));
        }
        claimant.outcome((1, 1)) == ClaimOutcome::Won
    };
    tokio::join!(claim(0), claim(1)).into()
}

#[tokio::test]
async fn a_delayed_write_hides_no_later_one() {
    let ((_disk, path), (directory, address)) = (blank_disk(1), start_arbiter().await);
    for device in [initialise(&path, "shop").await.unwrap(), register(&directory, &address).await] {
        assert_eq!(exchange(&device, 0, None).await.unwrap(), [Record::default(); 2]);
        let held = record(9, Claim::Held);
        assert_eq!(exchange(&device, 1, Some(held)).await.unwrap(), [Record::default(), held]);
        assert_eq!(exchange(&device, 1, Some(record(8, Claim::Clear))).await.unwrap()[1], held);
        let clear = record(10, Claim::Clear);
        assert_eq!(exchange(&device, 1, Some(clear)).await.unwrap()[1], clear);
    }
}

#[tokio::test]
async fn a_disk_with_other_data_is_not_changed() {
    for offset in [0, 1_080, 65_600, (16 << 20) - 512] {
        let (_directory, path) = blank_disk(16);
        overwrite(&path, offset, b"label");
        let before = fs::read(&path).unwrap();
        assert!(matches!(initialise(&path, "shop").await, Err(Error::HoldsData(_))), "{offset}");
        assert!(before == fs::read(&path).unwrap());
    }
    let (directory, small) = blank_disk(0);
    for path in [&small, directory.path(), Path::new("/dev/null")] {
        assert!(matches!(initialise(path, "shop").await, Err(Error::NotADisk(_))), "{path:?}");
    }
}

#[tokio::test]
async fn only_its_own_cluster_initialises_a_disk_again() {
    let (_directory, path) = blank_disk(1);
    let old = initialise(&path, "shop").await.unwrap();
    assert!(matches!(initialise(&path, "other").await, Err(Error::OtherCluster(_))));
    let new = initialise(&path, "shop").await.unwrap();
    assert!(matches!(exchange(&old, 0, Some(record(1, Claim::Held))).await, Err(Error::NoRecords)));
    assert_eq!(exchange(&new, 0, None).await.unwrap(), [Record::default(); 2]);
}

#[tokio::test]
async fn an_erased_or_damaged_disk_grants_nothing_and_is_not_written() {
    let (_directory, path) = blank_disk(1);
    let device = initialise(&path, "shop").await.unwrap();
    overwrite(&path, 6 * 4_096, &[0; 4_096]);
    assert!(matches!(exchange(&device, 0, None).await, Err(Error::Damaged)));
    overwrite(&path, 0, &[0; 1 << 20]);
    assert!(matches!(
        exchange(&device, 0, Some(record(1, Claim::Held))).await,
        Err(Error::NoRecords)
    ));
    assert!(fs::read(&path).unwrap().iter().all(|byte| *byte == 0));
}

#[tokio::test]
async fn one_of_two_concurrent_claims_wins_on_a_disk() {
    let (_directory, path) = blank_disk(1);
    for _ in 0..20 {
        let [first, second] = race(initialise(&path, "shop").await.unwrap()).await;
        assert_ne!(first, second);
    }
}

#[tokio::test]
async fn slow_one_arbiter_decides_for_a_hundred_pairs_without_storing_their_keys() {
    let (directory, address) = start_arbiter().await;
    let mut devices = Vec::new();
    for _ in 0..100 {
        devices.push(register(&directory, &address).await);
    }
    for batch in devices.chunks(5) {
        let races: Vec<_> = batch.iter().map(|device| tokio::spawn(race(device.clone()))).collect();
        for race in races {
            let [first, second] = race.await.unwrap();
            assert_ne!(first, second);
        }
    }
    let files: Vec<Vec<u8>> = fs::read_dir(directory.path())
        .unwrap()
        .map(|it| fs::read(it.unwrap().path()).unwrap())
        .collect();
    assert_eq!(files.len(), 102);
    let content = files.concat();
    assert!(
        devices.iter().all(|device| !content.windows(32).any(|it| it == device.key.as_bytes()))
    );
}

#[tokio::test]
async fn a_token_works_once_and_only_with_its_arbiter() {
    let ((directory, address), (other, _)) = (start_arbiter().await, start_arbiter().await);
    let token = issue_token(directory.path(), &address, now()).unwrap();
    assert!(matches!(
        register_with_arbiter(&token[..token.len() - 8]).await,
        Err(Error::MalformedToken)
    ));
    register_with_arbiter(&token).await.unwrap();
    assert!(matches!(register_with_arbiter(&token).await, Err(Error::UnknownToken)));
    let expired = issue_token(directory.path(), &address, WallTime(now().0 - 7_200)).unwrap();
    assert!(matches!(register_with_arbiter(&expired).await, Err(Error::UnknownToken)));
    let misdirected = issue_token(other.path(), &address, now()).unwrap();
    let error = register_with_arbiter(&misdirected).await.unwrap_err().to_string();
    assert!(error.contains("certificate"), "{error}");
    assert!(matches!(Arbiter::open(directory.path()), Err(Error::InUse(_))));
}

#[tokio::test]
async fn an_arbiter_without_the_records_grants_nothing() {
    let (directory, address) = start_arbiter().await;
    let device = register(&directory, &address).await;
    let mut files = fs::read_dir(directory.path()).unwrap().map(|it| it.unwrap().path());
    let pair =
        files.find(|it| it.file_name().unwrap().to_str().unwrap().starts_with("pair-")).unwrap();
    overwrite(&pair, 3, b"x");
    assert!(exchange(&device, 0, None).await.unwrap_err().to_string().contains("damaged"));
    fs::remove_file(pair).unwrap();
    assert!(matches!(
        exchange(&device, 0, Some(record(1, Claim::Held))).await,
        Err(Error::NoRecords)
    ));
}
