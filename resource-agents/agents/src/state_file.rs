//! An agent's local state for a resource, kept until the next boot.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::PathBuf;
use std::time::SystemTime;

use rota_system::atomic_file::AtomicFile;

use crate::ocf::{AgentCall, Failure};

/// A state file.
pub struct StateFile {
    path: PathBuf,
}

impl StateFile {
    /// This agent's state file for the resource of this call.
    pub fn for_resource(call: &AgentCall, agent: &str) -> Self {
        Self { path: call.state_directory().join(format!("rota-{agent}-{}", call.resource())) }
    }

    /// The content, or `None` if the file cannot be read.
    pub fn read(&self) -> Option<String> {
        fs::read_to_string(&self.path).ok()
    }

    /// Replaces the file atomically, because a partial file would read as "not started".
    ///
    /// # Errors
    /// If the write fails.
    pub fn write(&self, text: &str) -> Result<(), Failure> {
        let written = self.path.parent().map_or(Ok(()), fs::create_dir_all);
        self.with_path_context(
            written.and_then(|()| AtomicFile::new(&self.path).replace(text.as_bytes())),
        )
    }

    /// The modification time.
    ///
    /// # Errors
    /// If the file does not exist.
    pub fn modified_at(&self) -> Result<SystemTime, Failure> {
        self.with_path_context(fs::metadata(&self.path).and_then(|file| file.modified()))
    }

    /// Removes the file if it exists.
    ///
    /// # Errors
    /// If the removal fails.
    pub fn remove(&self) -> Result<(), Failure> {
        match fs::remove_file(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            result => self.with_path_context(result),
        }
    }

    fn with_path_context<T>(&self, result: io::Result<T>) -> Result<T, Failure> {
        result.map_err(|error| Failure::generic(format!("{}: {error}", self.path.display())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::galera::Galera;
    use crate::ocf::Agent as _;

    #[test]
    fn resource_names_with_dots_have_separate_state_files() {
        let directory = tempfile::tempdir().unwrap();
        let file = |resource: &str| {
            let dir = directory.path().to_str().unwrap();
            let environment = [("HA_RSCTMP", dir), ("OCF_RESOURCE_INSTANCE", resource)];
            let environment = environment.map(|(name, value)| (name.to_owned(), value.to_owned()));
            StateFile::for_resource(&AgentCall::new(Galera.meta(), environment), "agent")
        };
        file("db.new").write("first").unwrap();
        file("db.1").write("second").unwrap();
        assert_eq!(file("db.new").read().as_deref(), Some("first"));
        assert_eq!(file("db.1").read().as_deref(), Some("second"));
    }
}
