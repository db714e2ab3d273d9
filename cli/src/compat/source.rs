//! The CIB that a tool works on: the cluster's, or the file in `CIB_file`.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use rota_cib::change::{Change, Configure, Refused, apply, doubled};
use rota_cib::{Cib, Text, Version, xml};
use rota_status::StatusReport;

use super::fail::{CONFIG, DATA, DISCONNECTED, Failure};
use crate::client::{Client, Histories, socket_path};
use crate::document::acl;
use crate::document::edited;
use crate::host::clock::now;
use crate::host::input;
use crate::view::View;

/// The cluster, or a file that stands for it.
#[expect(clippy::large_enum_variant, reason = "there is one in a process")]
pub enum Source {
    /// A document that `CIB_file` names.
    File {
        /// Where it is.
        path: PathBuf,
    },
    /// The daemon of this host.
    Cluster {
        /// The connection.
        client: Client,
        /// The version last read, which is the base of the next change.
        seen: Option<Version>,
        /// The cached CIB without operation history, and the local node's name.
        light: Option<Box<(Cib, String)>>,
    },
}

/// Where shadow copies are kept: `CIB_shadow_dir`, or the usual place.
fn shadow_directory() -> PathBuf {
    let named = std::env::var_os("CIB_shadow_dir").filter(|path| !path.is_empty());
    named.map_or_else(|| "/var/lib/pacemaker/cib".into(), PathBuf::from)
}

/// The file of a shadow copy.
pub fn shadow_file(name: &str) -> PathBuf {
    shadow_directory().join(format!("shadow.{name}"))
}

/// The name of the shadow copy that is worked on (`CIB_shadow`).
pub fn shadow() -> Option<String> {
    std::env::var("CIB_shadow").ok().filter(|name| !name.is_empty())
}

impl Source {
    /// The shadow copy that is worked on, if there is one, or else [`Source::active`].
    ///
    /// # Errors
    /// When the daemon does not answer.
    pub fn open() -> Result<Self, Failure> {
        match shadow() {
            Some(name) => Ok(Self::File { path: shadow_file(&name) }),
            None => Self::active(),
        }
    }

    /// The file in `CIB_file`, or else the daemon. A pipe (`CIB_file=<(cibadmin -Q …)`, as in the OCF shell library)
    /// only copies the live CIB, so it is read only if there is no daemon.
    ///
    /// # Errors
    /// When the daemon does not answer.
    pub fn active() -> Result<Self, Failure> {
        match std::env::var_os("CIB_file").filter(|path| !path.is_empty()) {
            Some(path) => {
                let path = PathBuf::from(path);
                let is_pipe = path.starts_with("/dev/fd") || path.starts_with("/proc");
                match is_pipe.then(Self::cluster) {
                    Some(Ok(cluster)) => Ok(cluster),
                    Some(Err(_)) | None => Ok(Self::File { path }),
                }
            }
            None => Self::cluster(),
        }
    }

    /// The daemon, whatever `CIB_file` and `CIB_shadow` say.
    ///
    /// # Errors
    /// When it does not answer.
    pub fn cluster() -> Result<Self, Failure> {
        let mut client = Client::connect_to(&socket_path())?;
        // DRBD runs its fence handler only once, and suspends I/O for good if the handler's change fails. An agent
        // is better served by an error than by exceeding its operation's timeout.
        if std::env::var_os("OCF_RESOURCE_INSTANCE").is_none() {
            client.await_fencing();
        }
        Ok(Self::Cluster { client, seen: None, light: None })
    }

    /// The document, as far as the acting user may read it.
    pub fn text(&mut self) -> Result<String, Failure> {
        match self {
            Self::File { path } => Ok(acl::readable(stored(path)?)?),
            Self::Cluster { client, .. } => String::from_utf8(client.cib_xml()?)
                .map_err(|_| Failure::new(DATA, "the CIB is not UTF-8")),
        }
    }

    /// The parsed CIB.
    ///
    /// # Errors
    /// When it cannot be read or parsed.
    pub fn cib(&mut self) -> Result<Cib, Failure> {
        match self {
            Self::File { .. } => read(&self.text()?),
            Self::Cluster { client, seen, .. } => {
                let (cib, _) = client.cib_and_name(Histories::Wanted)?;
                *seen = Some(cib.header.version);
                Ok(cib)
            }
        }
    }

    /// The cluster status.
    pub fn view(&mut self) -> Result<View, Failure> {
        let Self::Cluster { client, seen, .. } = self else {
            return Ok(View::new(self.cib()?, None));
        };
        let (cib, (report, conditions)) = client.cib_and_status()?;
        *seen = Some(cib.header.version);
        let mut view = View::new(cib, Some(report));
        view.conditions = conditions;
        Ok(view)
    }

    /// The CIB without operation history, which is much smaller. A file is read whole.
    ///
    /// # Errors
    /// As [`Source::cib`].
    pub fn cib_without_history(&mut self) -> Result<Cib, Failure> {
        match self {
            Self::File { .. } => self.cib(),
            Self::Cluster { .. } => {
                let cib = self.light()?.map(|(cib, _)| cib.clone()).unwrap_or_default();
                if let Self::Cluster { seen, .. } = self {
                    *seen = Some(cib.header.version);
                }
                Ok(cib)
            }
        }
    }

    /// The cached CIB without history and the local node's name; `None` for a file.
    fn light(&mut self) -> Result<Option<&(Cib, String)>, Failure> {
        let Self::Cluster { client, light, .. } = self else { return Ok(None) };
        let known = match light.take() {
            Some(known) => known,
            None => Box::new(client.cib_and_name(Histories::LeftOut)?),
        };
        Ok(Some(light.insert(known)))
    }

    /// What the daemon reports; none for a file.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn report(&mut self) -> Result<Option<StatusReport>, Failure> {
        match self {
            Self::File { .. } => Ok(None),
            Self::Cluster { client, .. } => Ok(Some(client.status()?)),
        }
    }

    /// The connection; none for a file.
    pub fn client(&mut self) -> Option<&mut Client> {
        match self {
            Self::File { .. } => None,
            Self::Cluster { client, .. } => Some(client),
        }
    }

    /// Commits a change. A configuration change is refused if the configuration has changed since it was read.
    ///
    /// # Errors
    /// When it is refused.
    pub fn change(&mut self, change: &Change) -> Result<(), Failure> {
        match self {
            Self::Cluster { client, seen, light } => {
                *light = None;
                let version = match change {
                    Change::Configure(asked) if asked.base.is_none() => {
                        let asked = Configure { base: *seen, ..asked.clone() };
                        client.change(&Change::Configure(asked))?
                    }
                    other => client.change(other)?,
                };
                *seen = seen.is_some().then_some(version);
                Ok(())
            }
            Self::File { .. } => {
                let text = self.text()?;
                let mut cib = read(&text)?;
                let before = xml::write(&cib);
                // Keep the file's record of its last writer.
                let other = cib.header.other.clone();
                let doubled = doubled(&cib, change);
                let done = match doubled.is_empty() {
                    true => apply(&mut cib, change, now()).map(drop),
                    false => Err(Refused::Invalid(doubled)),
                };
                done.map_err(|refused| Failure::new(CONFIG, refused.to_string()))?;
                cib.header.other = other;
                self.save(&edited(&text, &before, &cib))
            }
        }
    }

    /// Confirms that a no-op was based on the current configuration: see [`crate::transaction::nothing_since`].
    ///
    /// # Errors
    /// When the configuration has changed, or that cannot be verified.
    pub fn is_so_already(&mut self, cib: &Cib) -> Result<(), Failure> {
        match self {
            Self::Cluster { .. } => self.change(&crate::transaction::nothing_since(cib)),
            Self::File { .. } => Ok(()),
        }
    }

    /// Rewrites the file in place, because clients keep it open and read the result from their handle.
    ///
    /// # Errors
    /// When it cannot be written. On a cluster nothing is written.
    pub fn save(&mut self, text: &str) -> Result<(), Failure> {
        let Self::File { path } = self else { return Ok(()) };
        if path == Path::new("-") {
            return Err(Failure::new(
                74,
                "this command changes the CIB, so it needs a CIB file or a running cluster instead of standard input",
            ));
        }
        let text = acl::writable(&stored(path)?, text.to_owned())?;
        std::fs::write(&*path, text)
            .map_err(|error| Failure::new(74, format!("{}: {error}", path.display())))
    }

    /// The given node name, or the local node's. An empty name, as from an unset script variable, is not the local
    /// node.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn node_or_local(&mut self, given: Option<&str>) -> Result<Text, Failure> {
        let is_here = |name: &&str| ["localhost", "auto"].contains(name);
        if let Some(name) = given.filter(|name| !is_here(name)) {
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
        Ok(self.light()?.map_or_else(host_name, |(_, via)| via.as_str().into()))
    }
}

fn stored(path: &Path) -> Result<String, Failure> {
    input::xml(path).map_err(|error| {
        let code = match error.kind() {
            ErrorKind::NotFound => super::fail::NO_SUCH,
            ErrorKind::InvalidData | ErrorKind::Other => DATA,
            _ => DISCONNECTED,
        };
        Failure::new(code, format!("{}: {error}", path.display()))
    })
}

/// Reads a document.
///
/// # Errors
/// When it is not a valid CIB.
pub fn read(text: &str) -> Result<Cib, Failure> {
    xml::read(text.as_bytes()).map_err(unreadable)
}

/// Parses a document that came from a cluster.
///
/// # Errors
/// As [`read`].
pub fn read_known(text: &str) -> Result<Cib, Failure> {
    xml::read_known(text.as_bytes()).map_err(unreadable)
}

/// The failure for a parse error.
fn unreadable(error: xml::Error) -> Failure {
    Failure::new(CONFIG, format!("{error}: {}", error.problem))
}

/// The name of this host.
pub fn host_name() -> Text {
    let name = nix::unistd::gethostname().ok().and_then(|name| name.into_string().ok());
    name.unwrap_or_default().into()
}
