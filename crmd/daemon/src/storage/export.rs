//! `rotad export-store`: prints the CIB that a store of this host holds, even a damaged one.

use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context, Result, ensure};
use rota_raft::SalvagedLog;
use rota_settings::ConfigDir;

use crate::storage::saved_configs::SavedConfigurations;
use crate::storage::store::{self, STORE_FILE};

/// Prints the CIB. The store is not changed.
pub fn run(config: &Path, path: &Path) -> Result<ExitCode> {
    let directory = ConfigDir::new(config);
    let file = path.join(STORE_FILE);
    ensure!(file.is_file(), "{} is not a Raft log store: it has no {STORE_FILE}", path.display());
    let log = match store::open_existing(&directory, path) {
        Err(error) if matches!(error.downcast_ref(), Some(rota_store::Error::Damaged(_))) => {
            salvage(&directory, &file)?
        }
        opened => rota_raft::salvage(opened?.content())?,
    };
    let state = rota_engine::import::replay(&log.snapshot, &log.entries)?;
    let xml = rota_cib::xml::write(&state.cib);
    std::io::stdout().write_all(xml.as_ref()).context("could not print the CIB")?;
    Ok(ExitCode::SUCCESS)
}

fn salvage(directory: &ConfigDir, file: &Path) -> Result<SalvagedLog> {
    let name = file.display();
    let bytes = std::fs::read(file).with_context(|| format!("could not read {name}"))?;
    let copies = SavedConfigurations::from_directory(directory)?;
    let hint = format!("saved configurations are in {}", copies.directory().display());
    let store = rota_store::salvage_file(&bytes, directory.store_key()?.map(Into::into).as_ref())
        .with_context(|| format!("could not salvage {name} ({hint})"))?;
    let log = rota_raft::salvage(&store)?;
    eprintln!(
        "Warning: {name} is damaged. This is its state up to Raft log entry {}, and later changes may be \
         missing; {hint}.",
        log.last
    );
    Ok(log)
}
