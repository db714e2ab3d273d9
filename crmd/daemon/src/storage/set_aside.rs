//! The files that describe provisional writes which were not committed. The status warns while one exists.

use std::path::Path;

use rota_host::files;
use rota_types::Text;

const PREFIX: &str = "provisional-writes.set-aside-";

/// Saves a description under the first unused number.
pub fn save(state_dir: &Path, description: &str) {
    let mut paths = (1..).map(|number: u32| state_dir.join(format!("{PREFIX}{number}")));
    if let Some(path) = paths.find(|path| !path.exists())
        && let Err(error) = files::replace_durably(&path, description.as_bytes())
    {
        tracing::error!("could not save the provisional writes that were set aside: {error:#}");
    }
}

/// The files that an administrator has not deleted yet.
pub fn paths(state_dir: &Path) -> Vec<Text> {
    super::store::numbered_paths(state_dir, PREFIX)
}
