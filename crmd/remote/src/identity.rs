//! This host's membership: its key, its certificate and the members that it knows.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, ensure};
use rota_executor::remote::Gateway;
use rota_ids::NodeId;
use serde::{Deserialize, Serialize};

/// One file, so that the certificate and its CAs are replaced together.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Identity {
    pub cluster: String,
    pub node: String,
    pub node_id: NodeId,
    /// PEM, as are the next two.
    pub key: String,
    pub certificate: String,
    #[serde(rename = "authorities")]
    pub ca_certificates: String,
    /// None until a gateway has named it.
    pub check_port: Option<u16>,
    pub gateways: Vec<Gateway>,
}

impl Identity {
    pub fn path(config_dir: &Path) -> PathBuf {
        config_dir.join("remote-identity")
    }

    pub fn read(config_dir: &Path) -> Result<Self> {
        let path = Self::path(config_dir);
        ensure!(
            path.exists(),
            "this host has not joined a cluster: there is no {}. Run 'rota-remoted join TOKEN'",
            path.display()
        );
        let text = std::fs::read_to_string(&path)
            .with_context(|| format!("could not read {}", path.display()))?;
        // The parser's error may quote the key.
        toml::from_str(&text).map_err(|_| {
            anyhow!(
                "this remote node's identity file {} is damaged; get a new join token, and run \
                 'rota-remoted join' again with --force",
                path.display()
            )
        })
    }

    pub fn write(&self, config_dir: &Path) -> Result<()> {
        rota_host::files::replace_durably(
            &Self::path(config_dir),
            toml::to_string(self)?.as_bytes(),
        )
    }
}
