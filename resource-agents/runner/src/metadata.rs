//! Fetches an OCF agent's metadata and caches it until the agent's file changes.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

use rota_instance::OcfCode;
use tokio::sync::Notify;
use tokio::task::spawn_blocking;

use crate::child::{self, ExitKind, Invocation};
use crate::command::{self, ExecutionMethod};
use crate::limits::METADATA_TIMEOUT;
use crate::request::{Action, Agent, OpId, Request};
use crate::runner::Config;

pub use rota_system::process::metadata::{
    ActionSpec, Metadata, MetadataParseError, Parameter, ParameterFault,
};

/// Why metadata is unavailable.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MetadataError {
    /// There is no such agent on this host.
    #[error("{agent} is not installed here: {reason}")]
    NotInstalled {
        /// The agent.
        agent: Agent,
        /// The lookup error.
        reason: String,
    },
    /// The agent's class provides no metadata; only OCF agents do.
    #[error("{0} has no meta-data: only OCF agents provide it")]
    NoSuchThing(Agent),
    /// The `meta-data` action failed.
    #[error("{agent} did not print its meta-data: {reason}")]
    NoAnswer {
        /// The agent.
        agent: Agent,
        /// How the action ended, and its error output.
        reason: String,
    },
    /// The output is not valid metadata.
    #[error(transparent)]
    Unreadable(#[from] MetadataParseError),
}

/// Each agent's metadata and the version of the file that it came from.
#[derive(Debug, Default)]
pub(crate) struct MetadataCache(Mutex<BTreeMap<Agent, (FileVersion, Arc<Metadata>)>>);

/// A file's path, mtime and size, which detect a package update.
type FileVersion = (PathBuf, Option<SystemTime>, u64);

impl MetadataCache {
    pub(crate) async fn get(
        &self,
        config: &Config,
        agent: &Agent,
    ) -> Result<Arc<Metadata>, MetadataError> {
        let (config, requested) = (config.clone(), agent.clone());
        // Use a blocking thread, because the disk may be slow.
        let located = spawn_blocking(move || locate_agent(&config, &requested)).await;
        let (invocation, version) = located.unwrap_or_else(|lost| {
            Err(MetadataError::NoAnswer { agent: agent.clone(), reason: lost.to_string() })
        })?;
        if let Some((known, metadata)) = self.lock().get(agent)
            && *known == version
        {
            return Ok(Arc::clone(metadata));
        }
        let result = child::run(invocation, METADATA_TIMEOUT, &Notify::new()).await;
        if result.end != ExitKind::Exited(0) {
            let reason = format!("{:?} {}", result.end, result.stderr.trim());
            return Err(MetadataError::NoAnswer { agent: agent.clone(), reason });
        }
        let metadata = Arc::new(Metadata::parse(&result.stdout)?);
        self.lock().insert(agent.clone(), (version, Arc::clone(&metadata)));
        Ok(metadata)
    }

    /// The action that implements the request: OCF 1.0 agents know `reload-agent` as `reload`.
    pub(crate) async fn action_for(&self, config: &Config, request: &Request) -> Action {
        let is_legacy = request.action == Action::ReloadAgent
            && self.get(config, &request.agent).await.is_ok_and(|it| it.uses_legacy_reload());
        if is_legacy { Action::Reload } else { request.action }
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, BTreeMap<Agent, (FileVersion, Arc<Metadata>)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The `meta-data` invocation and the current version of the agent's file.
fn locate_agent(
    config: &Config,
    agent: &Agent,
) -> Result<(Invocation, FileVersion), MetadataError> {
    let invocation = match command::resolve_method(config, &metadata_request(agent)) {
        Ok(ExecutionMethod::Ocf(invocation)) => invocation,
        Ok(ExecutionMethod::Lsb(_) | ExecutionMethod::SystemdUnit) => {
            return Err(MetadataError::NoSuchThing(agent.clone()));
        }
        Err(outcome) if outcome.ocf_code() == OcfCode::Unimplemented => {
            return Err(MetadataError::NoSuchThing(agent.clone()));
        }
        Err(outcome) => {
            let reason = outcome.exit_reason;
            return Err(MetadataError::NotInstalled { agent: agent.clone(), reason });
        }
    };
    let file = std::fs::metadata(&invocation.program).ok();
    let changed = file.as_ref().and_then(|file| file.modified().ok());
    let size = file.map(|file| file.len()).unwrap_or_default();
    let version: FileVersion = (invocation.program.clone(), changed, size);
    Ok((invocation, version))
}

fn metadata_request(agent: &Agent) -> Request {
    Request {
        op: OpId(0),
        note: String::new(),
        resource: agent.name().into(),
        instance: agent.name().into(),
        agent: agent.clone(),
        action: Action::MetaData,
        interval: None,
        timeout: METADATA_TIMEOUT,
        node_name: "".into(),
        node_uuid: "".into(),
        params: BTreeMap::new(),
        meta: BTreeMap::new(),
    }
}
