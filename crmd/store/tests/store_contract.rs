//! Every store meets the contract of `LogStore`.

use std::cell::Cell;
use std::path::Path;

use rota_raft::{LogStore, StoreId, store_contract};
use rota_store::{OpenOutcome, open};

fn assert_meets_contract<S: LogStore>(open: impl Fn(&Path, StoreId) -> OpenOutcome<S>) {
    let root = tempfile::tempdir().unwrap();
    let dir = |id: StoreId| root.path().join(id.to_string());
    // A store keeps its directory when its ID changes.
    let created_id = Cell::new(StoreId(0));
    store_contract::check_contract(
        25,
        |id| {
            created_id.set(id);
            match open(&dir(id), id) {
                OpenOutcome::Fresh(store) => store,
                OpenOutcome::Ready(_) | OpenOutcome::Damaged { .. } => panic!("not fresh"),
            }
        },
        |store| {
            let id = store.id();
            drop(store);
            match open(&dir(created_id.get()), StoreId(u64::MAX)) {
                OpenOutcome::Ready(store) => store,
                OpenOutcome::Fresh(_) => panic!("store {id} is gone"),
                OpenOutcome::Damaged { why, .. } => panic!("store {id}: {why}"),
            }
        },
    );
}

#[test]
fn redb_meets_the_log_store_contract() {
    assert_meets_contract(|dir, id| open(dir, id, Some(&[7; 32].into())).unwrap());
}

#[test]
fn slow_the_background_log_meets_the_log_store_contract() {
    assert_meets_contract(|dir, id| crate::disk_faults::open_in_background(dir, id).unwrap());
}
