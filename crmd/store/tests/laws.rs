//! Every store meets the contract of `LogStore`.

use std::cell::Cell;
use std::path::Path;

use rota_replica::{LogStore, StoreId, laws};
use rota_store::{Opened, open, open_sled};

fn keeps_the_laws<S: LogStore>(open: impl Fn(&Path, StoreId) -> Opened<S>) {
    let root = tempfile::tempdir().unwrap();
    let dir = |id: StoreId| root.path().join(id.to_string());
    // A store keeps its directory when its ID changes.
    let made = Cell::new(StoreId(0));
    laws::check(
        25,
        |id| {
            made.set(id);
            match open(&dir(id), id) {
                Opened::Fresh(store) => store,
                Opened::Ready(_) | Opened::Damaged { .. } => panic!("not fresh"),
            }
        },
        |store| {
            let id = store.id();
            drop(store);
            match open(&dir(made.get()), StoreId(u64::MAX)) {
                Opened::Ready(store) => store,
                Opened::Fresh(_) => panic!("store {id} is gone"),
                Opened::Damaged { why, .. } => panic!("store {id}: {why}"),
            }
        },
    );
}

#[test]
fn redb_meets_the_log_store_contract() {
    keeps_the_laws(|dir, id| open(dir, id, Some(&[7; 32].into())).unwrap());
}

#[test]
fn sled_meets_the_log_store_contract() {
    keeps_the_laws(|dir, id| open_sled(dir, id).unwrap());
}

#[test]
fn slow_the_background_log_meets_the_log_store_contract() {
    keeps_the_laws(|dir, id| crate::disk_faults::open_in_background(dir, id).unwrap());
}
