//! The CIB that a tool works on: the cluster's, or the file in `CIB_file`.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use rota_cib::change::{Change, ChangeError, Configure, apply, new_duplicate_ids};
use rota_cib::{Cib, Text, Version, xml};
use rota_client::client::{Client, OpHistory, socket_path};
use rota_client::file_acl;
use rota_client::host::clock::now;
use rota_client::host::input;
use rota_client::status_view::StatusView;
use rota_edit::document::serialize_preserving_layout;
use rota_status::Status;

use super::failure::{EXIT_BAD_CONFIG, EXIT_BAD_DATA, EXIT_DISCONNECTED, Failure};

/// Where a tool reads and writes the CIB: the running cluster, or a file.
#[expect(clippy::large_enum_variant, reason = "there is one in a process")]
pub enum CibSource {
    /// A document that `CIB_file` names.
    File {
        /// The path of the CIB file.
        path: PathBuf,
    },
    /// The daemon of this host.
    Cluster {
        /// The connection to the local daemon.
        client: Client,
        /// The version last read, which is the base of the next change.
        last_read_version: Option<Version>,
        /// The cached CIB without operation history, and the local node's name.
        cached_cib: Option<Box<(Cib, String)>>,
    },
}

/// The directory of shadow CIBs: `CIB_shadow_dir`, or else Pacemaker's default.
fn shadow_directory() -> PathBuf {
    let named = std::env::var_os("CIB_shadow_dir").filter(|path| !path.is_empty());
    named.map_or_else(|| "/var/lib/pacemaker/cib".into(), PathBuf::from)
}

/// The file of a shadow copy.
pub fn shadow_file(name: &str) -> PathBuf {
    shadow_directory().join(format!("shadow.{name}"))
}

/// The name of the active shadow CIB, from `CIB_shadow`.
pub fn active_shadow_name() -> Option<String> {
    std::env::var("CIB_shadow").ok().filter(|name| !name.is_empty())
}

impl CibSource {
    /// Opens the active shadow CIB if there is one, and otherwise calls [`CibSource::open_ignoring_shadow`].
    ///
    /// # Errors
    /// When the daemon does not answer.
    pub fn open() -> Result<Self, Failure> {
        match active_shadow_name() {
            Some(name) => Ok(Self::File { path: shadow_file(&name) }),
            None => Self::open_ignoring_shadow(),
        }
    }

    /// The file in `CIB_file`, or else the daemon. A pipe (`CIB_file=<(cibadmin -Q …)`, as in the OCF shell library)
    /// only copies the live CIB, so it is read only if there is no daemon.
    ///
    /// # Errors
    /// When the daemon does not answer.
    pub fn open_ignoring_shadow() -> Result<Self, Failure> {
        match std::env::var_os("CIB_file").filter(|path| !path.is_empty()) {
            Some(path) => {
                let path = PathBuf::from(path);
                let is_pipe = path.starts_with("/dev/fd") || path.starts_with("/proc");
                match is_pipe.then(Self::connect) {
                    Some(Ok(cluster)) => Ok(cluster),
                    Some(Err(_)) | None => Ok(Self::File { path }),
                }
            }
            None => Self::connect(),
        }
    }

    /// Connects to the local daemon, ignoring `CIB_file` and `CIB_shadow`.
    ///
    /// # Errors
    /// When the daemon does not answer.
    pub fn connect() -> Result<Self, Failure> {
        let mut client = Client::connect_to(&socket_path())?;
        client.identify_as_tool();
        // Let changes wait for pending fencing: DRBD runs its fence handler only once, and suspends I/O permanently if
        // it fails. Agents get an error instead, so that their operation does not time out.
        if std::env::var_os("OCF_RESOURCE_INSTANCE").is_none() {
            client.await_fencing();
        }
        Ok(Self::Cluster { client, last_read_version: None, cached_cib: None })
    }

    /// The CIB as XML, limited to the parts that the acting user may read.
    pub fn cib_xml(&mut self) -> Result<String, Failure> {
        match self {
            Self::File { path } => Ok(file_acl::filter_readable(read_cib_file(path)?)?),
            Self::Cluster { client, .. } => String::from_utf8(client.cib_xml()?)
                .map_err(|_| Failure::new(EXIT_BAD_DATA, "the CIB is not UTF-8")),
        }
    }

    /// The parsed CIB.
    ///
    /// # Errors
    /// When the CIB cannot be read or parsed.
    pub fn cib(&mut self) -> Result<Cib, Failure> {
        match self {
            Self::File { .. } => parse_cib(&self.cib_xml()?),
            Self::Cluster { client, last_read_version, .. } => {
                let (cib, _) = client.cib_and_local_node(OpHistory::Include)?;
                *last_read_version = Some(cib.header.version);
                Ok(cib)
            }
        }
    }

    /// The cluster status.
    pub fn status_view(&mut self) -> Result<StatusView, Failure> {
        let Self::Cluster { client, last_read_version, .. } = self else {
            return Ok(StatusView::new(self.cib()?, None));
        };
        let (cib, report) = client.cib_and_status()?;
        *last_read_version = Some(cib.header.version);
        Ok(StatusView::new(cib, Some(report)))
    }

    /// The CIB without operation history, which is much smaller. A file is read whole.
    ///
    /// # Errors
    /// As [`CibSource::cib`].
    pub fn cib_without_history(&mut self) -> Result<Cib, Failure> {
        match self {
            Self::File { .. } => self.cib(),
            Self::Cluster { .. } => {
                let cib = self.cached_cib()?.map(|(cib, _)| cib.clone()).unwrap_or_default();
                if let Self::Cluster { last_read_version, .. } = self {
                    *last_read_version = Some(cib.header.version);
                }
                Ok(cib)
            }
        }
    }

    /// Fetches a CIB that may lack resources and constraints, which [`Self::cib_without_history`] then returns. Agents
    /// read and write attributes in every monitor, so that must not get slower with the number of resources.
    pub(crate) fn prefetch_attributes(&mut self) -> Result<(), Failure> {
        if let Self::Cluster { client, cached_cib, .. } = self {
            *cached_cib = Some(Box::new(client.brief_cib()?));
        }
        Ok(())
    }

    /// As [`Self::prefetch_attributes`], if a write follows at once.
    pub(crate) fn prefetch_attributes_to_update(&mut self) -> Result<(), Failure> {
        if let Self::Cluster { client, cached_cib, .. } = self {
            *cached_cib = Some(Box::new(client.read_before_write(Client::brief_cib)?));
        }
        Ok(())
    }

    /// The cached CIB without history and the local node's name; `None` for a file.
    fn cached_cib(&mut self) -> Result<Option<&(Cib, String)>, Failure> {
        let Self::Cluster { client, cached_cib, .. } = self else { return Ok(None) };
        let known = match cached_cib.take() {
            Some(known) => known,
            None => Box::new(client.cib_and_local_node(OpHistory::Omit)?),
        };
        Ok(Some(cached_cib.insert(known)))
    }

    /// The daemon's status report; `None` if the source is a file.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn status_report(&mut self) -> Result<Option<Status>, Failure> {
        match self {
            Self::File { .. } => Ok(None),
            Self::Cluster { client, .. } => Ok(Some(client.status()?)),
        }
    }

    /// The connection to the daemon; `None` if the source is a file.
    pub fn client(&mut self) -> Option<&mut Client> {
        match self {
            Self::File { .. } => None,
            Self::Cluster { client, .. } => Some(client),
        }
    }

    /// Commits a change. A configuration change is refused if the configuration has changed since it was read.
    ///
    /// # Errors
    /// When the change is refused.
    pub fn commit_change(&mut self, change: &Change) -> Result<(), Failure> {
        match self {
            Self::Cluster { client, last_read_version, cached_cib } => {
                *cached_cib = None;
                let version = match change {
                    Change::Configure(request) if request.base.is_none() => {
                        let request = Configure { base: *last_read_version, ..request.clone() };
                        client.commit_change(&Change::Configure(request))?
                    }
                    other => client.commit_change(other)?,
                };
                *last_read_version = last_read_version.is_some().then_some(version);
                Ok(())
            }
            Self::File { .. } => {
                let text = self.cib_xml()?;
                let mut cib = parse_cib(&text)?;
                let before = xml::write(&cib);
                // Keep the file's record of its last writer.
                let other = cib.header.other.clone();
                let duplicates = new_duplicate_ids(&cib, change);
                let result = match duplicates.is_empty() {
                    true => apply(&mut cib, change, now()).map(drop),
                    false => Err(ChangeError::Invalid(duplicates)),
                };
                result.map_err(|refused| Failure::new(EXIT_BAD_CONFIG, refused.to_string()))?;
                cib.header.other = other;
                self.save(&serialize_preserving_layout(&text, &before, &cib))
            }
        }
    }

    /// Confirms that a no-op was based on the current configuration: see [`rota_client::transaction::version_check_change`].
    ///
    /// # Errors
    /// When the configuration has changed, or that cannot be verified.
    pub fn confirm_unchanged(&mut self, cib: &Cib) -> Result<(), Failure> {
        match self {
            Self::Cluster { .. } => {
                self.commit_change(&rota_client::transaction::version_check_change(cib))
            }
            Self::File { .. } => Ok(()),
        }
    }

    /// Rewrites the file in place, because clients keep it open and read the result from their handle.
    ///
    /// # Errors
    /// When the file cannot be written. If the source is a cluster, this function does nothing.
    pub fn save(&mut self, text: &str) -> Result<(), Failure> {
        let Self::File { path } = self else { return Ok(()) };
        if path == Path::new("-") {
            return Err(Failure::new(
                74,
                "this command changes the CIB, so it needs a CIB file or a running cluster instead of standard input",
            ));
        }
        let text = file_acl::authorize_write(&read_cib_file(path)?, text.to_owned())?;
        std::fs::write(&*path, text)
            .map_err(|error| Failure::new(74, format!("{}: {error}", path.display())))
    }

    /// The given node name, or the local node's. An empty name, as from an unset script variable, is not the local
    /// node.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn node_or_local(&mut self, given: Option<&str>) -> Result<Text, Failure> {
        let is_local = |name: &&str| ["localhost", "auto"].contains(name);
        if let Some(name) = given.filter(|name| !is_local(name)) {
            return Ok(name.into());
        }
        let by_host = std::env::var("OCF_RESKEY_CRM_meta_container_attribute_target")
            .is_ok_and(|it| it == "host");
        if let Some(host) =
            std::env::var("OCF_RESKEY_CRM_meta_physical_host").ok().filter(|_| by_host)
        {
            return Ok(host.into());
        }
        // An agent's environment names its node, which may be a remote node.
        if let Ok(name) = std::env::var("OCF_RESKEY_CRM_meta_on_node") {
            return Ok(name.into());
        }
        Ok(self.cached_cib()?.map_or_else(host_name, |(_, local_node)| local_node.as_str().into()))
    }
}

fn read_cib_file(path: &Path) -> Result<String, Failure> {
    input::read_xml(path).map_err(|error| {
        let code = match error.kind() {
            ErrorKind::NotFound => super::failure::EXIT_NOT_FOUND,
            ErrorKind::InvalidData | ErrorKind::Other => EXIT_BAD_DATA,
            _ => EXIT_DISCONNECTED,
        };
        Failure::new(code, format!("{}: {error}", path.display()))
    })
}

/// Parses a CIB from XML text.
///
/// # Errors
/// When `text` is not a valid CIB.
pub fn parse_cib(text: &str) -> Result<Cib, Failure> {
    xml::read(text.as_bytes()).map_err(parse_failure)
}

/// Parses a CIB that came from a running cluster, tolerating duplicate ids.
///
/// # Errors
/// As [`parse_cib`].
pub fn parse_cluster_cib(text: &str) -> Result<Cib, Failure> {
    xml::read_allowing_duplicate_ids(text.as_bytes()).map_err(parse_failure)
}

/// Converts a CIB parse error to a tool failure.
fn parse_failure(error: xml::Error) -> Failure {
    Failure::new(EXIT_BAD_CONFIG, format!("{error}: {}", error.problem))
}

/// The name of this host.
pub fn host_name() -> Text {
    let name = nix::unistd::gethostname().ok().and_then(|name| name.into_string().ok());
    name.unwrap_or_default().into()
}
