//! Saves the scheduler input of each transition in a file, for `rota simulate --plan`.
//!
//! Saving scheduler inputs is best effort: no decision depends on the files, and nothing waits for them.

use std::os::unix::fs::DirBuilderExt as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::{fs, io, thread};

use rota_cib::xml;
use rota_engine::SchedulerJob;
use rota_engine::report::SchedulerContext;
use rota_rpc::admin::{PlanInputReply, PlanInputRequest};
use rota_store::Key;
use serde::{Deserialize, Serialize};
use tonic::Status;

use crate::access::UserAccess;
use crate::rpc::run_blocking;

/// The disk space limit: some hundred inputs of a typical cluster, or a few of a very large one.
const BYTES_MAX: u64 = 32 << 20;

/// The maximum number of saved inputs. It is limited because every write lists the directory.
const FILES_MAX: usize = 500;

/// How many scheduler inputs may be queued for writing.
const QUEUE_MAX: usize = 16;

/// The DC's term, and the transition's number within it.
pub type TransitionId = (u64, u64);

/// The scheduler input of one transition.
#[derive(Serialize, Deserialize)]
pub struct SchedulerInput {
    xml: String,
    #[serde(rename = "restraint")]
    context: SchedulerContext,
}

impl SchedulerInput {
    /// Serializes a job's input, which takes about as long as the scheduler run.
    pub fn from_job(job: &SchedulerJob) -> Self {
        let (cib, context) = job.input();
        Self { xml: xml::write(&cib), context }
    }

    /// The approximate file size.
    pub const fn size_bytes(&self) -> usize {
        self.xml.len()
    }
}

/// The directory of saved inputs.
#[derive(Clone)]
pub struct SchedulerInputStore {
    dir: PathBuf,
    /// The key that encrypts the saved inputs, which contain fence device passwords.
    key: Option<Key>,
}

impl SchedulerInputStore {
    /// Creates a store in `dir`. The directory is created when the first input is saved.
    pub const fn new(dir: PathBuf, key: Option<Key>) -> Self {
        Self { dir, key }
    }

    /// Starts the writing thread, which may block on its disk.
    ///
    /// # Errors
    /// When the thread cannot be created.
    pub fn spawn_writer(self) -> io::Result<SyncSender<(TransitionId, SchedulerInput)>> {
        let (queue, inputs) = sync_channel(QUEUE_MAX);
        thread::Builder::new().name("plan-inputs".into()).spawn(move || {
            for (transition, input) in inputs {
                if let Err(error) = self.write(transition, &input) {
                    tracing::debug!(%error, "could not save the input of a transition");
                }
            }
        })?;
        Ok(queue)
    }

    /// Reads the saved scheduler input of a transition, filtered by the user's ACLs.
    ///
    /// # Errors
    /// If this node has no saved input for the transition.
    pub async fn handle_request(
        self,
        PlanInputRequest { term, number }: PlanInputRequest,
        access: UserAccess,
    ) -> Result<PlanInputReply, Status> {
        run_blocking(move || {
            let input = self.read((term, number)).map_err(|error| {
                Status::not_found(format!(
                    "this node does not have the input of transition {term}/{number} ({error}). The DC that computed \
                     it keeps it for a while: 'rota history show' names that node"
                ))
            })?;
            let internal = |error: &dyn std::error::Error| Status::internal(error.to_string());
            let cib = xml::read_allowing_duplicate_ids(input.xml.as_bytes()).map_err(|error| internal(&error))?;
            Ok(PlanInputReply {
                xml: xml::write(&*access.readable_cib(Arc::new(cib))?).into(),
                scheduler_context: serde_json::to_string(&input.context).map_err(|error| internal(&error))?,
            })
        })
        .await
    }

    fn write(&self, transition: TransitionId, input: &SchedulerInput) -> anyhow::Result<()> {
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.dir)?;
        let (name, mut bytes) = (file_name(transition), rmp_serde::to_vec_named(input)?);
        if let Some(key) = &self.key {
            bytes = key.encrypt(name.as_bytes(), &bytes)?;
        }
        self.evict_oldest(bytes.len() as u64)?;
        Ok(fs::write(self.dir.join(name), bytes)?)
    }

    fn read(&self, transition: TransitionId) -> anyhow::Result<SchedulerInput> {
        let name = file_name(transition);
        let mut bytes = fs::read(self.dir.join(&name))?;
        if let Some(key) = &self.key {
            bytes = key.decrypt(name.as_bytes(), &bytes)?;
        }
        Ok(rmp_serde::from_slice(&bytes)?)
    }

    /// Deletes the oldest saved inputs until a new file of size `bytes` fits within the limits.
    fn evict_oldest(&self, mut bytes: u64) -> io::Result<()> {
        let mut files = fs::read_dir(&self.dir)?.collect::<io::Result<Vec<_>>>()?;
        files.sort_by_cached_key(fs::DirEntry::file_name);
        for (newer, file) in files.iter().rev().enumerate() {
            bytes += file.metadata()?.len();
            if bytes > BYTES_MAX || newer + 1 >= FILES_MAX {
                fs::remove_file(file.path())?;
            }
        }
        Ok(())
    }
}

/// The file name of a transition's input, zero-padded so that names sort in transition order.
fn file_name((term, number): TransitionId) -> String {
    format!("{term:020}-{number:020}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scheduler_input(xml: String) -> SchedulerInput {
        SchedulerInput { xml, context: SchedulerContext::default() }
    }

    #[test]
    fn the_oldest_inputs_are_removed_first() {
        let dir = tempfile::tempdir().expect("a directory");
        let store = SchedulerInputStore::new(dir.path().join("plans"), None);
        let plans = [(1, 9), (1, 10), (2, 1)];
        for transition in plans {
            store.write(transition, &scheduler_input("x".repeat(12 << 20))).expect("it is written");
        }
        assert_eq!(plans.map(|transition| store.read(transition).is_ok()), [false, true, true]);
    }

    #[test]
    fn saved_inputs_are_encrypted() {
        let dir = tempfile::tempdir().expect("a directory");
        let store = SchedulerInputStore::new(dir.path().to_owned(), Some([7; 32].into()));
        store.write((1, 1), &scheduler_input("s3cret".into())).expect("it is written");
        let file = fs::read(dir.path().join(file_name((1, 1)))).expect("a file");
        assert!(!String::from_utf8_lossy(&file).contains("s3cret"));
        assert_eq!(store.read((1, 1)).expect("it is read").xml, "s3cret");
    }
}
