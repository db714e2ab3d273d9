//! This node's keys, and its part in a key rotation ([`rota_engine::keys`]).

use std::sync::{Mutex, PoisonError, Weak};
use std::time::Duration;

use anyhow::{Context, Result};
use rota_engine::keys::{KeyRing, KeyRotation, KeySet, RotationStep};
use rota_engine::{HostAcknowledgement, Input};
use rota_membership_net as net;
use rota_settings::{CertificateAuthority, ConfigDir, Identity, LinkKey, Settings, permissions};
use rota_types::NodeId;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tonic::transport::{Certificate, Identity as TlsIdentity, ServerTlsConfig};

use crate::inputs::{InputSender, LoopInput};
use crate::peer::client::Credentials;

/// After dropping the old keys, a node gives its peers this long to do the same, then reconnects.
const RECONNECT_AFTER: Duration = Duration::from_millis(500);

/// Connections that the old keys may have authenticated are closed after this time.
const DISCONNECT_AFTER: Duration = Duration::from_secs(3);

/// A [`KeySet`] with this node's certificate. Stored on disk.
#[derive(Clone, Serialize, Deserialize)]
struct NodeKeys {
    #[serde(rename = "link")]
    link_key: [u8; 32],
    #[serde(rename = "authority")]
    ca_certificate: String,
    #[serde(rename = "authority_key")]
    ca_key: String,
    certificate: String,
    key: String,
    /// Cross-certificates from earlier CAs, PEM, newest first. They let a host with old keys
    /// authenticate this node, and so trust its rejection.
    #[serde(default)]
    #[serde(rename = "vouched")]
    cross_certificates: Vec<String>,
}

/// The maximum number of cross-certificates to keep, one for each past key rotation.
const CROSS_CERTIFICATES_MAX: usize = 8;

/// The TLS configuration for peer connections.
#[derive(Clone)]
pub struct PeerTlsConfig {
    /// For outgoing connections.
    pub credentials: Credentials,
    /// For incoming connections.
    pub server: ServerTlsConfig,
    /// The oldest key generation that is trusted.
    pub oldest_trusted_generation: u64,
}

/// Holds this node's cluster keys and the TLS configuration derived from them.
pub struct KeyManager {
    me: NodeId,
    directory: ConfigDir,
    inputs: InputSender,
    ring: Mutex<KeyRing<NodeKeys>>,
    tls: watch::Sender<PeerTlsConfig>,
    outgoing_generation: watch::Sender<u64>,
    incoming_generation: watch::Sender<u64>,
}

impl KeyManager {
    /// Loads the keys.
    pub fn open(directory: &ConfigDir, settings: &Settings, inputs: InputSender) -> Result<Self> {
        match permissions::restrict_secret_files(directory, settings) {
            Ok(open) => open.iter().for_each(|warning| tracing::warn!("{warning}")),
            // A read-only disk must not keep the node out of the cluster.
            Err(error) => {
                tracing::error!(%error, "could not restrict the permissions of the key files")
            }
        }
        let ring = read_ring(directory, settings)?;
        let tls = PeerTlsConfig::from_ring(&ring)?;
        let oldest_trusted = tls.oldest_trusted_generation;
        Ok(Self {
            me: settings.node_id,
            directory: directory.clone(),
            inputs,
            ring: Mutex::new(ring),
            tls: watch::channel(tls).0,
            outgoing_generation: watch::channel(oldest_trusted).0,
            incoming_generation: watch::channel(oldest_trusted).0,
        })
    }

    /// The keys for heartbeat datagrams.
    pub fn heartbeat_keys(&self) -> net::Keys {
        heartbeat_keys(&self.ring.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Subscribes to the TLS configuration.
    pub fn tls(&self) -> watch::Receiver<PeerTlsConfig> {
        self.tls.subscribe()
    }

    /// Subscribes to the key generation below which outgoing connections must reconnect.
    pub fn outgoing_generation(&self) -> watch::Receiver<u64> {
        self.outgoing_generation.subscribe()
    }

    /// Subscribes to the key generation below which incoming connections must be closed.
    pub fn incoming_generation(&self) -> watch::Receiver<u64> {
        self.incoming_generation.subscribe()
    }

    /// The trusted CA certificates, PEM. There are two during a rotation.
    pub fn ca_certificates(&self) -> String {
        ca_certificates(&self.ring.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// The newest keys that all members accept.
    pub fn for_joining_node(
        &self,
        change: Option<&KeyRotation>,
    ) -> (u64, LinkKey, CertificateAuthority) {
        if let Some(change) = change.filter(|change| change.step != RotationStep::Accept) {
            let KeySet { link, authority, authority_key } = &change.keys;
            let (certificate, key) = (authority.to_string(), authority_key.to_string());
            return (change.number, LinkKey(*link), CertificateAuthority { certificate, key });
        }
        let ring = self.ring.lock().unwrap_or_else(PoisonError::into_inner);
        let own = &ring.current.keys;
        (ring.current.number, LinkKey(own.link_key), own.authority())
    }

    /// Performs one rotation step, and acknowledges it once it is on disk. The node repeats a step
    /// that fails.
    pub fn rotate(&self, change: &KeyRotation, heartbeat: &Weak<net::Handle>) -> Result<()> {
        // Work on a copy of the key ring, so that readers do not wait for the disk. Steps never overlap.
        let ring = self.ring.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let make = |keys: &KeySet| NodeKeys::from_key_set(keys, self.me, &ring.current.keys);
        if let Some(new) = ring.after_step(change, make)? {
            let is_newer = new.current.number != ring.current.number;
            self.directory.write_key_ring(&rmp_serde::to_vec_named(&new)?)?;
            if is_newer {
                let own = &new.current.keys;
                let (authority, identity) = (own.authority(), own.identity());
                self.directory.write_keys(&authority, &identity, &LinkKey(own.link_key))?;
            }
            heartbeat.upgrade().context("rotad is exiting")?.rekey(heartbeat_keys(&new))?;
            let tls = PeerTlsConfig::from_ring(&new)?;
            let oldest_trusted = tls.oldest_trusted_generation;
            self.tls.send_replace(tls);
            *self.ring.lock().unwrap_or_else(PoisonError::into_inner) = new;
            if oldest_trusted > *self.incoming_generation.borrow() {
                publish_generation_after(
                    self.outgoing_generation.clone(),
                    oldest_trusted,
                    RECONNECT_AFTER,
                );
                publish_generation_after(
                    self.incoming_generation.clone(),
                    oldest_trusted,
                    DISCONNECT_AFTER,
                );
            }
            tracing::info!(number = change.number, step = ?change.step, "key rotation step completed");
        }
        let (number, step) = (change.number, change.step);
        self.inputs.send(LoopInput::Node(Input::HostAcknowledged(HostAcknowledgement::Keys {
            number,
            step,
        })));
        Ok(())
    }
}

/// Generates new cluster keys.
pub fn generate(cluster: &str) -> Result<Box<KeySet>> {
    let authority = CertificateAuthority::generate(cluster)?;
    Ok(Box::new(KeySet {
        link: LinkKey::random()?.0,
        authority: authority.certificate.into(),
        authority_key: authority.key.into(),
    }))
}

fn publish_generation_after(sender: watch::Sender<u64>, oldest_trusted: u64, delay: Duration) {
    tokio::spawn(async move {
        tokio::time::sleep(delay).await;
        sender.send_replace(oldest_trusted);
    });
}

/// Loads the keys for heartbeat datagrams, for use without a running daemon.
pub fn read_heartbeat_keys(directory: &ConfigDir, settings: &Settings) -> Result<net::Keys> {
    Ok(heartbeat_keys(&read_ring(directory, settings)?))
}

fn read_ring(directory: &ConfigDir, settings: &Settings) -> Result<KeyRing<NodeKeys>> {
    match directory.read_key_ring()? {
        Some(bytes) => rmp_serde::from_slice(&bytes)
            .context("this host's cluster keys (for TLS and heartbeats) are damaged"),
        None => Ok(KeyRing::new(settings.key_number, initial_keys(directory)?)),
    }
}

/// The keys written when this node created or joined the cluster.
fn initial_keys(directory: &ConfigDir) -> Result<NodeKeys> {
    let (authority, identity) = (directory.authority()?, directory.identity()?);
    Ok(NodeKeys {
        link_key: directory.link_key()?.0,
        ca_certificate: authority.certificate,
        ca_key: authority.key,
        certificate: identity.certificate,
        key: identity.key,
        cross_certificates: Vec::new(),
    })
}

fn heartbeat_keys(ring: &KeyRing<NodeKeys>) -> net::Keys {
    let key = |own: &NodeKeys| net::Key::new(own.link_key);
    let older = ring.others.iter().map(|generation| key(&generation.keys)).collect();
    net::Keys { current: key(&ring.current.keys), older }
}

fn ca_certificates(ring: &KeyRing<NodeKeys>) -> String {
    let others = ring.others.iter().map(|generation| generation.keys.ca_certificate.as_str());
    std::iter::once(ring.current.keys.ca_certificate.as_str()).chain(others).collect()
}

impl NodeKeys {
    fn from_key_set(keys: &KeySet, me: NodeId, previous: &Self) -> Result<Self> {
        let (certificate, key) = (keys.authority.to_string(), keys.authority_key.to_string());
        let authority = CertificateAuthority { certificate, key };
        let identity = authority.issue(me)?;
        let mut cross_certificates = vec![previous.authority().cross_sign(&authority)?];
        cross_certificates
            .extend(previous.cross_certificates.iter().take(CROSS_CERTIFICATES_MAX - 1).cloned());
        Ok(Self {
            link_key: keys.link,
            ca_certificate: keys.authority.to_string(),
            ca_key: keys.authority_key.to_string(),
            certificate: identity.certificate,
            key: identity.key,
            cross_certificates,
        })
    }

    fn authority(&self) -> CertificateAuthority {
        CertificateAuthority { certificate: self.ca_certificate.clone(), key: self.ca_key.clone() }
    }

    fn identity(&self) -> Identity {
        Identity { certificate: self.certificate.clone(), key: self.key.clone() }
    }
}

impl PeerTlsConfig {
    fn from_ring(ring: &KeyRing<NodeKeys>) -> Result<Self> {
        let NodeKeys { certificate, key, cross_certificates, .. } = &ring.current.keys;
        // Only the server presents cross-certificates. As a client, this node must not be accepted
        // by hosts with old keys.
        let chain = std::iter::once(certificate).chain(cross_certificates).map(String::as_str);
        let server_identity = TlsIdentity::from_pem(chain.collect::<String>(), key);
        let trusted = ca_certificates(ring);
        let others = ring.others.iter().map(|generation| generation.number);
        Ok(Self {
            credentials: Credentials::new(&trusted, certificate, key)
                .context("could not load this host's cluster keys (for TLS and heartbeats)")?,
            server: ServerTlsConfig::new()
                .identity(server_identity)
                .client_ca_root(Certificate::from_pem(trusted))
                // Allow clients without a certificate, so that hosts can join. The peer service still requires one.
                .client_auth_optional(true),
            oldest_trusted_generation: others.fold(ring.current.number, u64::min),
        })
    }
}
