//! `rota-remoted.toml`. The file and all its settings are optional.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use rota_settings::LogLevel;
use serde::Deserialize;

pub const CONFIG_DIR: &str = "/etc/rota";

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Settings {
    #[serde(skip)]
    pub config_dir: PathBuf,
    pub state_dir: PathBuf,
    pub run_dir: PathBuf,
    /// The only address that the daemon connects from and answers checks on.
    pub bind: Option<IpAddr>,
    pub ocf_root: Option<PathBuf>,
    pub tools_dir: Option<PathBuf>,
    pub log: Option<LogLevel>,
    pub agent_env: BTreeMap<String, String>,
}

impl Settings {
    /// Reads the settings file. A bundle replica has none, and keeps everything in the container's `/run`.
    pub fn read(config_dir: &Path, is_replica: bool) -> Result<Self> {
        if is_replica {
            let (config_dir, state_dir) = ("/run/rota".into(), "/run/rota/state".into());
            return Ok(Self {
                config_dir,
                state_dir,
                run_dir: "/run/rota".into(),
                ..Self::default()
            });
        }
        let path = config_dir.join("rota-remoted.toml");
        let text = match std::fs::read_to_string(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
            read => read.with_context(|| format!("could not read {}", path.display()))?,
        };
        let mut settings: Self =
            toml::from_str(&text).with_context(|| format!("{} is invalid", path.display()))?;
        settings.config_dir = std::path::absolute(config_dir)?;
        let is_standard = settings.uses_default_dir();
        for (dir, standard, name) in [
            (&mut settings.state_dir, "/var/lib/rota", "state"),
            (&mut settings.run_dir, "/run/rota", "run"),
        ] {
            if dir.as_os_str().is_empty() {
                *dir = if is_standard { standard.into() } else { settings.config_dir.join(name) };
            }
            ensure!(dir.is_absolute(), "{name}_dir in {} is not an absolute path", path.display());
        }
        ensure!(
            settings.state_dir != settings.run_dir,
            "state_dir and run_dir in {} must differ",
            path.display()
        );
        Ok(settings)
    }

    /// Whether the configuration directory is the default one, which the systemd unit uses.
    pub fn uses_default_dir(&self) -> bool {
        self.config_dir == Path::new(CONFIG_DIR)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_is_optional_and_a_misspelled_setting_is_an_error() {
        let dir = tempfile::tempdir().unwrap();
        assert_eq!(Settings::read(dir.path(), false).unwrap().run_dir, dir.path().join("run"));
        for (text, expected) in
            [("rundir = '/x'", "unknown field `rundir`"), ("run_dir = 'x'", "not an absolute path")]
        {
            std::fs::write(dir.path().join("rota-remoted.toml"), text).unwrap();
            let error = format!("{:#}", Settings::read(dir.path(), false).unwrap_err());
            assert!(error.contains(expected), "{error}");
        }
    }
}
