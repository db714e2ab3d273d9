//! An agent's local state for a resource, kept until the next boot.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::PathBuf;
use std::time::SystemTime;

use rota_atomic_file::AtomicFile;

use crate::ocf::{Call, Failure};

/// A state file.
pub struct Note {
    path: PathBuf,
}

impl Note {
    /// This agent's state file for the resource of this call.
    pub fn of(call: &Call, agent: &str) -> Self {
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
        self.explained(written.and_then(|()| AtomicFile::new(&self.path).replace(text.as_bytes())))
    }

    /// The modification time.
    ///
    /// # Errors
    /// If the file does not exist.
    pub fn written(&self) -> Result<SystemTime, Failure> {
        self.explained(fs::metadata(&self.path).and_then(|note| note.modified()))
    }

    /// Removes the file if it exists.
    ///
    /// # Errors
    /// If the removal fails.
    pub fn remove(&self) -> Result<(), Failure> {
        match fs::remove_file(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            done => self.explained(done),
        }
    }

    fn explained<T>(&self, done: io::Result<T>) -> Result<T, Failure> {
        done.map_err(|error| Failure::generic(format!("{}: {error}", self.path.display())))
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
        let note = |resource: &str| {
            let place = directory.path().to_str().unwrap();
            let environment = [("HA_RSCTMP", place), ("OCF_RESOURCE_INSTANCE", resource)];
            let environment = environment.map(|(name, value)| (name.to_owned(), value.to_owned()));
            Note::of(&Call::new(Galera.meta(), environment), "agent")
        };
        note("db.new").write("first").unwrap();
        note("db.1").write("second").unwrap();
        assert_eq!(note("db.new").read().as_deref(), Some("first"));
        assert_eq!(note("db.1").read().as_deref(), Some("second"));
    }
}
