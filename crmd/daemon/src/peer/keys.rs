//! This node's keys, and its part in a key rotation ([`rota_node::keys`]).

use std::sync::{Mutex, PoisonError, Weak};
use std::time::Duration;

use anyhow::{Context, Result};
use rota_ids::NodeId;
use rota_membership_net as net;
use rota_node::keys::{KeyChange, KeySet, Ring, Step};
use rota_node::{Event, Followed};
use rota_settings::{Authority, Directory, Identity, LinkKey, Settings, private};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tonic::transport::{Certificate, Identity as TlsIdentity, ServerTlsConfig};

use crate::inputs::{Input, Inputs};
use crate::peer::client::Credentials;

/// After dropping the old keys, a node gives its peers this long to do the same, then reconnects.
const RECONNECT_AFTER: Duration = Duration::from_millis(500);

/// Connections that the old keys may have authenticated are closed after this time.
const DISCONNECT_AFTER: Duration = Duration::from_secs(3);

/// A [`KeySet`] with this node's certificate. Stored on disk.
#[derive(Clone, Serialize, Deserialize)]
struct NodeKeys {
    link: [u8; 32],
    authority: String,
    authority_key: String,
    certificate: String,
    key: String,
    /// Cross-certificates from earlier CAs, PEM, newest first. They let a host with old keys
    /// authenticate this node, and so trust its rejection.
    #[serde(default)]
    vouched: Vec<String>,
}

/// How many rotations the cross-certificates reach back.
const VOUCHED_MAX: usize = 8;

/// The TLS configuration for peer connections.
#[derive(Clone)]
pub struct Tls {
    /// For outgoing connections.
    pub credentials: Credentials,
    /// For incoming connections.
    pub server: ServerTlsConfig,
    /// The oldest key generation that is trusted.
    pub oldest_trusted: u64,
}

/// The key ring and what is derived from it.
pub struct Keys {
    me: NodeId,
    directory: Directory,
    inputs: Inputs,
    ring: Mutex<Ring<NodeKeys>>,
    tls: watch::Sender<Tls>,
    outgoing_generation: watch::Sender<u64>,
    incoming_generation: watch::Sender<u64>,
}

impl Keys {
    /// Loads the keys.
    pub fn open(directory: &Directory, settings: &Settings, inputs: Inputs) -> Result<Self> {
        match private::secrets(directory, settings) {
            Ok(open) => open.iter().for_each(|warning| tracing::warn!("{warning}")),
            // A read-only disk must not keep the node out of the cluster.
            Err(error) => {
                tracing::error!(%error, "could not restrict the permissions of the key files")
            }
        }
        let ring = match directory.ring()? {
            Some(bytes) => rmp_serde::from_slice(&bytes)
                .context("this host's cluster keys (for TLS and heartbeats) are damaged")?,
            None => Ring::of(settings.key_number, initial_keys(directory)?),
        };
        let tls = Tls::of(&ring)?;
        let oldest_trusted = tls.oldest_trusted;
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
    pub fn tls(&self) -> watch::Receiver<Tls> {
        self.tls.subscribe()
    }

    /// Outgoing connections that trusted keys older than this generation must reconnect.
    pub fn outgoing_generation(&self) -> watch::Receiver<u64> {
        self.outgoing_generation.subscribe()
    }

    /// Incoming connections that trusted keys older than this generation must be closed.
    pub fn incoming_generation(&self) -> watch::Receiver<u64> {
        self.incoming_generation.subscribe()
    }

    /// The trusted CA certificates, PEM. There are two during a rotation.
    pub fn authorities(&self) -> String {
        authorities(&self.ring.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// The newest keys that all members accept.
    pub fn for_joining_node(&self, change: Option<&KeyChange>) -> (u64, LinkKey, Authority) {
        if let Some(change) = change.filter(|change| change.step != Step::Accept) {
            let KeySet { link, authority, authority_key } = &change.keys;
            let (certificate, key) = (authority.to_string(), authority_key.to_string());
            return (change.number, LinkKey(*link), Authority { certificate, key });
        }
        let ring = self.ring.lock().unwrap_or_else(PoisonError::into_inner);
        let own = &ring.current.keys;
        (ring.current.number, LinkKey(own.link), own.authority())
    }

    /// Performs one rotation step, and acknowledges it once it is on disk. The node repeats a step
    /// that fails.
    pub fn rotate(&self, change: &KeyChange, heartbeat: &Weak<net::Handle>) -> Result<()> {
        // A copy, so that readers do not wait for the disk. Steps run one at a time.
        let ring = self.ring.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let make = |keys: &KeySet| NodeKeys::make(keys, self.me, &ring.current.keys);
        if let Some(new) = ring.after(change, make)? {
            let is_newer = new.current.number != ring.current.number;
            self.directory.write_ring(&rmp_serde::to_vec_named(&new)?)?;
            if is_newer {
                let own = &new.current.keys;
                let (authority, identity) = (own.authority(), own.identity());
                self.directory.write_keys(&authority, &identity, &LinkKey(own.link))?;
            }
            heartbeat.upgrade().context("rotad is exiting")?.rekey(heartbeat_keys(&new))?;
            let tls = Tls::of(&new)?;
            let oldest_trusted = tls.oldest_trusted;
            self.tls.send_replace(tls);
            *self.ring.lock().unwrap_or_else(PoisonError::into_inner) = new;
            if oldest_trusted > *self.incoming_generation.borrow() {
                send_later(self.outgoing_generation.clone(), oldest_trusted, RECONNECT_AFTER);
                send_later(self.incoming_generation.clone(), oldest_trusted, DISCONNECT_AFTER);
            }
            tracing::info!(number = change.number, step = ?change.step, "key rotation step completed");
        }
        let (number, step) = (change.number, change.step);
        self.inputs.send(Input::Event(Event::Followed(Followed::Keys { number, step })));
        Ok(())
    }
}

/// Generates new cluster keys.
pub fn generate(cluster: &str) -> Result<Box<KeySet>> {
    let authority = Authority::found(cluster)?;
    Ok(Box::new(KeySet {
        link: LinkKey::random()?.0,
        authority: authority.certificate.into(),
        authority_key: authority.key.into(),
    }))
}

fn send_later(to: watch::Sender<u64>, oldest_trusted: u64, after: Duration) {
    tokio::spawn(async move {
        tokio::time::sleep(after).await;
        to.send_replace(oldest_trusted);
    });
}

/// The keys written when this node created or joined the cluster.
fn initial_keys(directory: &Directory) -> Result<NodeKeys> {
    let (authority, identity) = (directory.authority()?, directory.identity()?);
    Ok(NodeKeys {
        link: directory.link_key()?.0,
        authority: authority.certificate,
        authority_key: authority.key,
        certificate: identity.certificate,
        key: identity.key,
        vouched: Vec::new(),
    })
}

fn heartbeat_keys(ring: &Ring<NodeKeys>) -> net::Keys {
    let key = |own: &NodeKeys| net::Key::new(own.link);
    let older = ring.others.iter().map(|one| key(&one.keys)).collect();
    net::Keys { current: key(&ring.current.keys), older }
}

fn authorities(ring: &Ring<NodeKeys>) -> String {
    let others = ring.others.iter().map(|one| one.keys.authority.as_str());
    std::iter::once(ring.current.keys.authority.as_str()).chain(others).collect()
}

impl NodeKeys {
    fn make(keys: &KeySet, me: NodeId, before: &Self) -> Result<Self> {
        let (certificate, key) = (keys.authority.to_string(), keys.authority_key.to_string());
        let authority = Authority { certificate, key };
        let identity = authority.issue(me)?;
        let mut vouched = vec![before.authority().vouch_for(&authority)?];
        vouched.extend(before.vouched.iter().take(VOUCHED_MAX - 1).cloned());
        Ok(Self {
            link: keys.link,
            authority: keys.authority.to_string(),
            authority_key: keys.authority_key.to_string(),
            certificate: identity.certificate,
            key: identity.key,
            vouched,
        })
    }

    fn authority(&self) -> Authority {
        Authority { certificate: self.authority.clone(), key: self.authority_key.clone() }
    }

    fn identity(&self) -> Identity {
        Identity { certificate: self.certificate.clone(), key: self.key.clone() }
    }
}

impl Tls {
    fn of(ring: &Ring<NodeKeys>) -> Result<Self> {
        let NodeKeys { certificate, key, vouched, .. } = &ring.current.keys;
        // Only the server presents cross-certificates. As a client, this node must not be accepted
        // by hosts with old keys.
        let chain = std::iter::once(certificate).chain(vouched).map(String::as_str);
        let server_identity = TlsIdentity::from_pem(chain.collect::<String>(), key);
        let trusted = authorities(ring);
        let others = ring.others.iter().map(|one| one.number);
        Ok(Self {
            credentials: Credentials::new(&trusted, certificate, key)
                .context("could not load this host's cluster keys (for TLS and heartbeats)")?,
            server: ServerTlsConfig::new()
                .identity(server_identity)
                .client_ca_root(Certificate::from_pem(trusted))
                // A joining host has no certificate yet. The peer service requires one.
                .client_auth_optional(true),
            oldest_trusted: others.fold(ring.current.number, u64::min),
        })
    }
}
