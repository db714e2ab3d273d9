//! Items that only the workspace needs. They are not public API, and change between releases.

pub use crate::secret_store::{SecretError, SecretStore};
pub use crate::secrets::resolve_secrets;
