//! Reading and writing the files of one host.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use rota_system::atomic_file::AtomicFile;
use sha2::{Digest as _, Sha256};

use crate::corosync_conf;
use crate::drop_in::DropIn;
use crate::identity::{CertificateAuthority, Identity, LinkKey};
use crate::settings::{Roster, Settings};

/// Why a file of this host could not be used.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file operation failed. Nothing was changed.
    #[error("{operation} {}", path.display())]
    File {
        /// The operation that failed, such as "reading".
        operation: &'static str,
        /// The file.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// The file's content is invalid.
    #[error("{} is invalid: {why}", path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
        /// Why the file's content is invalid.
        why: String,
    },
    /// A certificate or key could not be made or read.
    #[error("certificate: {0}")]
    Certificate(String),
    /// The kernel returned no random bytes.
    #[error("could not get random numbers: {source}")]
    Random {
        /// The system error.
        source: getrandom::Error,
    },
    /// The join token is invalid.
    #[error("the join token is invalid: {why}; copy all of it from 'rota cluster token'")]
    JoinLine {
        /// Why the join token is invalid.
        why: String,
    },
}

impl Error {
    pub(crate) fn certificate(source: rcgen::Error) -> Self {
        Self::Certificate(source.to_string())
    }
}

/// The directory that holds this host's files (`/etc/rota`).
#[derive(Clone, Debug)]
pub struct ConfigDir(PathBuf);

/// An upper bound on the size of the files that provisioning writes.
const PROVISION_BYTES_MAX: usize = 64 << 10;

/// The settings of the last successful daemon start.
pub(crate) const LAST_SETTINGS: &str = "last-settings.toml";

/// The Raft log's encryption key, which is created once and never changed.
const STORE_KEY: &str = "store.key";

/// Optional settings that an operator may append to the file.
const OPTIONAL_KEYS: [&str; 7] =
    ["bind", "log", "metrics", "ocf_root", "tools_dir", "watchdog", "web"];

/// Checks the constraints that the TOML parser cannot. Errors name `path`, the file that was read last.
fn validate(settings: &Settings, path: &Path) -> Result<(), Error> {
    let invalid = |why: String| Err(Error::Damaged { path: path.to_owned(), why });
    if !settings.bind.is_empty() && settings.bind.len() != settings.links.len() {
        return invalid("'bind' needs one address for each of 'links'".to_owned());
    }
    // A setting appended after `[agent_env]` would silently become an environment variable, so reject it.
    match OPTIONAL_KEYS.iter().find(|name| settings.agent_env.contains_key(**name)) {
        Some(name) => {
            invalid(format!("'{name}' is inside the table [agent_env]: move it above all tables"))
        }
        None => Ok(()),
    }
}

impl ConfigDir {
    /// The directory at this path; nothing is read yet.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        Self(path.into())
    }

    /// The configuration directory's path.
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// The path of `rotad.toml`.
    pub fn settings_path(&self) -> PathBuf {
        self.0.join("rotad.toml")
    }

    /// Whether this host belongs to a cluster.
    pub fn is_provisioned(&self) -> bool {
        self.settings_path().exists()
    }

    /// Reads the effective settings: `rotad.toml`, overridden by the files in `rotad.toml.d`.
    ///
    /// # Errors
    /// When a file cannot be read or has a field that is unknown or wrong.
    pub fn settings(&self) -> Result<Settings, Error> {
        let mut settings = self.base_settings()?;
        for path in self.drop_ins()? {
            DropIn::read(&path)?.apply(&mut settings);
            validate(&settings, &path)?;
        }
        Ok(settings)
    }

    /// Reads `rotad.toml` without the drop-ins. Use it to edit that file, so that no drop-in is copied into it.
    ///
    /// # Errors
    /// When the file cannot be read or has a field that is unknown or wrong.
    pub fn base_settings(&self) -> Result<Settings, Error> {
        let settings = self.read_toml("rotad.toml")?;
        validate(&settings, &self.settings_path())?;
        Ok(settings)
    }

    /// Replaces `rotad.toml`.
    ///
    /// # Errors
    /// If the write fails.
    pub fn write_settings(&self, settings: &Settings) -> Result<(), Error> {
        self.write_toml("rotad.toml", 0o644, settings)
    }

    /// Reads the settings of the last successful daemon start.
    ///
    /// # Errors
    /// If no daemon has started yet, or the file cannot be read.
    pub fn last_settings(&self) -> Result<Settings, Error> {
        self.read_toml(LAST_SETTINGS)
    }

    /// Saves the settings of a successful daemon start, if they have changed.
    ///
    /// # Errors
    /// If the write fails.
    pub fn save_last_settings(&self, settings: &Settings) -> Result<(), Error> {
        if self.last_settings().is_ok_and(|last| last == *settings) {
            return Ok(());
        }
        // `agent_env` may hold passwords, and only the daemon reads this copy.
        self.write_toml(LAST_SETTINGS, 0o600, settings)
    }

    /// Reads the last known node list, which is empty if none was saved.
    ///
    /// # Errors
    /// If the file exists but cannot be read.
    pub fn roster(&self) -> Result<Roster, Error> {
        if !self.0.join("roster.toml").exists() {
            return Ok(Roster::default());
        }
        self.read_toml("roster.toml")
    }

    /// Saves the node list.
    ///
    /// # Errors
    /// If the write fails.
    pub fn write_roster(&self, roster: &Roster) -> Result<(), Error> {
        self.write_toml("roster.toml", 0o644, roster)
    }

    /// Derives `corosync.conf` from the saved node list and cluster name.
    ///
    /// # Errors
    /// If a file cannot be read or written.
    pub fn update_corosync_conf(&self) -> Result<(), Error> {
        let text = self.generated_corosync_conf()?;
        if self.read(corosync_conf::FILE).is_ok_and(|old| old == text) {
            return Ok(());
        }
        self.write(corosync_conf::FILE, 0o644, text.as_bytes())
    }

    /// The text that [`Self::update_corosync_conf`] writes.
    ///
    /// # Errors
    /// If a file cannot be read.
    pub fn generated_corosync_conf(&self) -> Result<String, Error> {
        Ok(corosync_conf::render(&self.base_settings()?.cluster, &self.roster()?))
    }

    /// Reads the cluster's CA certificate and key.
    ///
    /// # Errors
    /// If the files cannot be read.
    pub fn authority(&self) -> Result<CertificateAuthority, Error> {
        Ok(CertificateAuthority { certificate: self.read("ca.pem")?, key: self.read("ca.key")? })
    }

    /// An ID that distinguishes this host's current cluster from its past and future ones. The first call saves it, so
    /// that it survives a CA rotation. It may differ between nodes.
    ///
    /// # Errors
    /// If the files cannot be read or written.
    pub fn cluster_id(&self) -> Result<String, Error> {
        const NAME: &str = "cluster-id";
        if self.0.join(NAME).exists() {
            return self.read(NAME).map(|text| text.trim().to_owned());
        }
        let digest = Sha256::digest(self.read("ca.pem")?);
        let id = digest.iter().take(16).fold(String::new(), |id, byte| format!("{id}{byte:02x}"));
        self.write(NAME, 0o644, id.as_bytes())?;
        Ok(id)
    }

    /// Reads this node's certificate.
    ///
    /// # Errors
    /// If `node.pem` or `node.key` cannot be read.
    pub fn identity(&self) -> Result<Identity, Error> {
        Ok(Identity { certificate: self.read("node.pem")?, key: self.read("node.key")? })
    }

    /// Reads the web UI's certificate and key, or creates a self-signed pair for these names. An operator may replace
    /// them with a certificate that browsers trust.
    ///
    /// # Errors
    /// If the files cannot be read or written.
    pub fn web_identity(&self, names: Vec<String>) -> Result<Identity, Error> {
        if !self.0.join("web.key").exists() {
            let generated = Identity::self_signed(names)?;
            self.write("web.pem", 0o644, generated.certificate.as_bytes())?;
            self.write("web.key", 0o600, generated.key.as_bytes())?;
        }
        Ok(Identity { certificate: self.read("web.pem")?, key: self.read("web.key")? })
    }

    /// Reads the link key.
    ///
    /// # Errors
    /// When the file cannot be read or has the wrong length.
    pub fn link_key(&self) -> Result<LinkKey, Error> {
        self.read_key("link.key").map(LinkKey)
    }

    /// The key that encrypts this host's Raft log. `None` on a node provisioned before log encryption existed.
    ///
    /// # Errors
    /// If the file exists but cannot be read or has the wrong length.
    pub fn store_key(&self) -> Result<Option<[u8; 32]>, Error> {
        let is_missing = self.0.join(STORE_KEY).try_exists().is_ok_and(|exists| !exists);
        (!is_missing).then(|| self.read_key(STORE_KEY)).transpose()
    }

    /// Creates the Raft log's key if it is missing.
    ///
    /// # Errors
    /// If an existing key cannot be read, or the write fails.
    pub fn ensure_store_key(&self) -> Result<(), Error> {
        match self.store_key()? {
            Some(_) => Ok(()),
            None => self.write(STORE_KEY, 0o600, &LinkKey::random()?.0),
        }
    }

    fn read_key(&self, name: &str) -> Result<[u8; 32], Error> {
        let path = self.0.join(name);
        let bytes = fs::read(&path).map_err(|source| Error::File {
            operation: "reading",
            path: path.clone(),
            source,
        })?;
        bytes.try_into().map_err(|bytes: Vec<u8>| Error::Damaged {
            path,
            why: format!("the key has {} bytes instead of 32", bytes.len()),
        })
    }

    /// Reads the daemon's encoded key ring. `None` before the first key rotation.
    ///
    /// # Errors
    /// If the file exists but cannot be read.
    pub fn read_key_ring(&self) -> Result<Option<Vec<u8>>, Error> {
        let path = self.0.join("keys.ring");
        match fs::read(&path) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(source) => Err(Error::File { operation: "reading", path, source }),
        }
    }

    /// Saves the key ring, which takes precedence over the files of [`Self::write_keys`].
    ///
    /// # Errors
    /// If the write fails.
    pub fn write_key_ring(&self, ring: &[u8]) -> Result<(), Error> {
        self.write("keys.ring", 0o600, ring)
    }

    /// Writes this host's certificates and keys.
    ///
    /// # Errors
    /// If a write fails.
    pub fn write_keys(
        &self,
        authority: &CertificateAuthority,
        identity: &Identity,
        link_key: &LinkKey,
    ) -> Result<(), Error> {
        self.write("ca.pem", 0o644, authority.certificate.as_bytes())?;
        self.write("ca.key", 0o600, authority.key.as_bytes())?;
        self.write("node.pem", 0o644, identity.certificate.as_bytes())?;
        self.write("node.key", 0o600, identity.key.as_bytes())?;
        self.write("link.key", 0o600, &link_key.0)
    }

    /// Checks that [`Self::provision`] will be able to write, because the cluster answers a join only once. Leaves only
    /// the directory behind.
    ///
    /// # Errors
    /// If the test write fails.
    pub fn check_writable(&self) -> Result<(), Error> {
        const NAME: &str = "tried";
        self.create()?;
        let result = self.write(NAME, 0o600, &[0; PROVISION_BYTES_MAX]);
        let _ = fs::remove_file(self.0.join(NAME));
        result
    }

    fn create(&self) -> Result<(), Error> {
        fs::create_dir_all(&self.0).map_err(|source| Error::File {
            operation: "creating",
            path: self.0.clone(),
            source,
        })
    }

    /// Writes all files of a new node. The settings come last: without them the host belongs to no cluster, so an
    /// interrupted call can be repeated.
    ///
    /// # Errors
    /// If a write fails.
    pub fn provision(
        &self,
        settings: &Settings,
        authority: &CertificateAuthority,
        identity: &Identity,
        link_key: &LinkKey,
        roster: &Roster,
    ) -> Result<(), Error> {
        self.create()?;
        self.write_keys(authority, identity, link_key)?;
        self.ensure_store_key()?;
        self.write_toml("roster.toml", 0o644, roster)?;
        let conf = corosync_conf::render(&settings.cluster, roster);
        self.write(corosync_conf::FILE, 0o644, conf.as_bytes())?;
        self.write_toml("rotad.toml", 0o644, settings)
    }

    fn read(&self, name: &str) -> Result<String, Error> {
        let path = self.0.join(name);
        crate::text_file::read(&path).map_err(|source| Error::File {
            operation: "reading",
            path,
            source,
        })
    }

    fn read_toml<T: serde::de::DeserializeOwned>(&self, name: &str) -> Result<T, Error> {
        let text = self.read(name)?;
        toml::from_str(&text)
            .map_err(|e| Error::Damaged { path: self.0.join(name), why: e.to_string() })
    }

    fn write_toml<T: serde::Serialize>(
        &self,
        name: &str,
        mode: u32,
        value: &T,
    ) -> Result<(), Error> {
        let text = toml::to_string_pretty(value)
            .map_err(|e| Error::Damaged { path: self.0.join(name), why: e.to_string() })?;
        self.write(name, mode, text.as_bytes())
    }

    /// Writes a file atomically and durably.
    fn write(&self, name: &str, mode: u32, content: &[u8]) -> Result<(), Error> {
        let path = self.0.join(name);
        // Keep any stricter permissions of the existing file.
        let mode = fs::metadata(&path).map_or(mode, |old| mode & old.permissions().mode());
        let written = AtomicFile::new(&path).mode(mode).replace_durably(content);
        written.map_err(|source| Error::File { operation: "writing", path, source })
    }
}
