//! Reads the secrets that parameters refer to, on the node that runs the agent.

use std::fs::OpenOptions;
use std::io::{self, Read as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use md5::{Digest as _, Md5};
use nix::libc::O_NONBLOCK;
use nix::unistd::geteuid;
use rota_cib::secret::{SecretReference, Secrets};
use rota_types::{Text, strip_instance_suffix};

/// The kernel limits the length of an environment variable to twice this.
const SECRET_BYTES_MAX: usize = 64 << 10;

/// A secret that could not be read.
#[derive(Debug, thiserror::Error)]
#[error("could not read the secret of {parameter} from {}: {cause}", path.display())]
pub struct SecretError {
    parameter: Text,
    path: PathBuf,
    cause: Cause,
}

#[derive(Debug, thiserror::Error)]
enum Cause {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("the path must be absolute")]
    RelativePath,
    #[error("the name must be a plain file name")]
    InvalidName,
    #[error("it must belong to root and have mode 0600 or 0400")]
    Exposed,
    #[error("it must be a file with 1 to {SECRET_BYTES_MAX} bytes of text")]
    Content,
    #[error("its .sign file is missing or does not match")]
    Signature,
}

/// The directories in which this host keeps secrets.
#[derive(Clone, Debug)]
pub struct SecretStore {
    /// The systemd credentials of the daemon.
    pub credentials: PathBuf,
    /// The files that `cibsecret` has written.
    pub cibsecret: PathBuf,
}

impl Default for SecretStore {
    fn default() -> Self {
        // `rota` runs outside the daemon's unit, and so lacks the variable.
        let credentials = std::env::var_os("CREDENTIALS_DIRECTORY");
        Self {
            credentials: credentials
                .map_or_else(|| "/run/credentials/rotad.service".into(), Into::into),
            cibsecret: "/var/lib/pacemaker/lrm/secrets".into(),
        }
    }
}

impl SecretStore {
    /// Replaces the references among a resource's parameters with their secrets, and adds those to `secrets`. Blocks.
    ///
    /// # Errors
    /// The first secret that could not be read. Its reference stays in place, and the others are still replaced.
    pub fn resolve<'p>(
        &self,
        resource: &str,
        parameters: impl IntoIterator<Item = (&'p Text, &'p mut Text)>,
        secrets: &mut Secrets,
    ) -> Result<(), SecretError> {
        let mut result = Ok(());
        for (name, value) in parameters {
            let Some(reference) = SecretReference::parse(value) else { continue };
            let (path, secret) = self.read(reference, strip_instance_suffix(resource), name);
            match secret {
                Ok(secret) => {
                    secrets.add(&secret);
                    secrets.add_recipient(&secret);
                    *value = secret.into();
                }
                Err(cause) => {
                    result = result.and(Err(SecretError { parameter: name.clone(), path, cause }));
                }
            }
        }
        result
    }

    fn read(
        &self,
        reference: SecretReference<'_>,
        resource: &str,
        parameter: &str,
    ) -> (PathBuf, Result<String, Cause>) {
        let (path, names) = match reference {
            SecretReference::File(path) => (path.into(), vec![]),
            SecretReference::Credential(name) => (self.credentials.join(name), vec![name]),
            SecretReference::Cibsecret => {
                (self.cibsecret.join(resource).join(parameter), vec![resource, parameter])
            }
        };
        let secret = match reference {
            _ if names.iter().any(|name| name.contains('/') || *name == "..") => {
                Err(Cause::InvalidName)
            }
            SecretReference::File(_) if path.is_relative() => Err(Cause::RelativePath),
            SecretReference::File(_) => read_file(&path, 0o077),
            // systemd grants access through an ACL, whose mask shows as the group's permissions.
            SecretReference::Credential(_) => read_file(&path, 0o007),
            SecretReference::Cibsecret => read_signed(&path),
        };
        (path, secret)
    }
}

/// The file's text without its final line ends. `forbidden` has the permission bits that must not be set.
fn read_file(path: &Path, forbidden: u32) -> Result<String, Cause> {
    // Without `O_NONBLOCK`, opening a pipe would wait for a writer.
    let file = OpenOptions::new().read(true).custom_flags(O_NONBLOCK).open(path)?;
    let metadata = file.metadata()?;
    if !metadata.is_file() {
        return Err(Cause::Content);
    }
    if metadata.mode() & forbidden != 0 || ![0, geteuid().as_raw()].contains(&metadata.uid()) {
        return Err(Cause::Exposed);
    }
    let mut text = String::new();
    file.take(SECRET_BYTES_MAX as u64 + 1).read_to_string(&mut text)?;
    let secret = text.trim_end_matches(['\n', '\r']);
    let is_valid = text.len() <= SECRET_BYTES_MAX && !secret.is_empty() && !secret.contains('\0');
    is_valid.then(|| secret.to_owned()).ok_or(Cause::Content)
}

/// `cibsecret` stores the MD5 sum of each value beside it, which reveals an incomplete copy.
fn read_signed(path: &Path) -> Result<String, Cause> {
    let secret = read_file(path, 0)?.trim_end().to_owned();
    let mut signature = path.as_os_str().to_owned();
    signature.push(".sign");
    let signature = read_file(signature.as_ref(), 0).map_err(|_| Cause::Signature)?;
    let matches = signature.trim_end() == format!("{:x}", Md5::digest(&secret));
    matches.then_some(secret).ok_or(Cause::Signature)
}
