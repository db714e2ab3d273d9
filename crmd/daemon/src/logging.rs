//! The daemon log.

pub mod events;
pub mod rotation;

use std::path::Path;

use rota_settings::ConfigDir;

/// Starts logging to standard output.
pub fn init(config: &Path) {
    // Invalid settings are reported later, once logging works.
    rota_host::logging::init(
        ConfigDir::new(config).settings().ok().and_then(|settings| settings.log),
    );
}
