//! The local host: its clock, files and settings directory.

pub mod clock;
pub mod daemon_log;
pub mod files;
pub mod input;
pub mod runtime;
pub mod secrets;
pub mod watchdogs;

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use rota_edit::args::CommandArgs;
use rota_settings::ConfigDir;

/// The default settings directory. `--config` or [`CONFIG_DIR_ENV_VAR`] overrides it.
const DEFAULT_CONFIG_DIR: &str = "/etc/rota";

/// The environment variable that overrides [`DEFAULT_CONFIG_DIR`].
pub const CONFIG_DIR_ENV_VAR: &str = "ROTA_CONFIG";

static CONFIG_DIR_OVERRIDE: OnceLock<String> = OnceLock::new();

/// Makes this process use `path` as if [`CONFIG_DIR_ENV_VAR`] named it.
pub fn override_config_dir(path: String) {
    CONFIG_DIR_OVERRIDE.get_or_init(|| path);
}

/// The directory that replaces the default one for this process, if any.
pub fn config_dir_override() -> Option<String> {
    CONFIG_DIR_OVERRIDE
        .get()
        .cloned()
        .or_else(|| std::env::var(CONFIG_DIR_ENV_VAR).ok())
        .filter(|path| !path.is_empty())
}

/// The settings directory to use: `--config DIR`, else the process-wide override, else the default.
pub fn config_directory(config: Option<&str>) -> ConfigDir {
    ConfigDir::new(
        config
            .map(str::to_owned)
            .or_else(config_dir_override)
            .unwrap_or_else(|| DEFAULT_CONFIG_DIR.to_owned()),
    )
}

/// `system_path` for the default settings directory; otherwise `name` inside the directory (sandbox, tests).
pub fn system_or_local_path(config_dir: &ConfigDir, system_path: &str, name: &str) -> PathBuf {
    let is_default = config_dir.path() == Path::new("/etc/rota");
    if is_default { system_path.into() } else { config_dir.path().join(name) }
}

/// The CIB file to use instead of the cluster: `-f`, or else `CIB_file`.
pub fn cib_file(args: &CommandArgs<'_>) -> Option<String> {
    let from_environment = || std::env::var("CIB_file").ok().filter(|path| !path.is_empty());
    args.file_option().map(str::to_owned).or_else(from_environment)
}

static ACTING_USER: OnceLock<String> = OnceLock::new();

/// Overrides `CIB_user` for this process.
pub fn set_acting_user(user: &str) {
    ACTING_USER.get_or_init(|| user.to_owned());
}

/// The environment variable that is set on the sandbox's simulated hosts.
pub const SANDBOX_HOST_VAR: &str = "ROTA_SANDBOX_HOST";

/// The user on whose behalf a privileged caller acts.
pub fn acting_user() -> Option<String> {
    ACTING_USER
        .get()
        .cloned()
        .or_else(|| Some(std::env::var_os("CIB_user")?.to_string_lossy().into_owned()))
        .filter(|name| !name.is_empty())
}
