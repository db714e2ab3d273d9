//! This host's membership: its key, its certificate and the members that it knows.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, ensure};
use rota_execution::executor::remote::Gateway;
use rota_types::NodeId;
use serde::{Deserialize, Serialize};

/// A remote node's credentials and gateways. They share one file, so that the certificate and its CAs are replaced
/// together.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Identity {
    pub cluster: String,
    pub node: String,
    pub node_id: NodeId,
    /// The private key. It is PEM-encoded, like the certificates.
    pub key: String,
    pub certificate: String,
    #[serde(rename = "authorities")]
    pub ca_certificates: String,
    /// The UDP port for network checks; `None` until a gateway has announced it.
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
        // Discard the parser's error, which may quote the private key.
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
