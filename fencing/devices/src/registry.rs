//! Finds fence agents, caches their metadata and runs them.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use rota_cib::secret::SecretReference;
use rota_fencing::{Action, Reply};
use rota_system::process::metadata::{Metadata, Parameter};
use rota_types::Text;
use strsim::levenshtein;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, timeout_at};

use crate::agent::{self, ExternalAgent};
use crate::builtin::BuiltIn;
use crate::child::{self, ExitKind};
use crate::device::{DeviceCall, Params};
use crate::host_list::HostList;
use crate::limits::{METADATA_TIMEOUT, MISSPELT_DISTANCE_MAX};
use crate::metadata::{self, ParameterType};
use crate::{Error, cluster_glue};

/// Where distributions install fence agents.
const DIRECTORY: &str = "/usr/sbin";

/// A problem found when validating a device's parameters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParameterProblem {
    /// The parameter.
    pub parameter: Text,
    /// Why the parameter is invalid, as a phrase to follow its name, such as "is required".
    pub problem: Text,
    /// Whether the problem keeps the device from working. If not, it is only a warning.
    pub fatal: bool,
}

/// Runs built-in fence devices and the agents in a directory.
///
/// Clones are cheap and share the metadata cache, whose entries last until the agent's file changes. Call
/// [`Registry::agent_metadata`] for each configured agent at startup, so that the first fencing does not wait for it.
#[derive(Clone, Debug)]
pub struct Registry {
    directory: PathBuf,
    tools: Option<ClusterToolPaths>,
    metadata_cache: Arc<Mutex<MetadataCache>>,
}

/// How agents reach the cluster on this host.
#[derive(Clone, Debug)]
pub struct ClusterToolPaths {
    /// The directory of the compatibility tools.
    pub directory: PathBuf,
    /// The daemon's socket.
    pub socket: PathBuf,
}

/// Each agent's file modification time and metadata.
type MetadataCache = BTreeMap<Text, (Option<SystemTime>, Arc<Metadata>)>;

impl Default for Registry {
    fn default() -> Self {
        Self::with_directory(DIRECTORY)
    }
}

impl Registry {
    /// A registry that looks for agents in another directory than `/usr/sbin`.
    pub fn with_directory(directory: impl Into<PathBuf>) -> Self {
        Self { directory: directory.into(), tools: None, metadata_cache: Arc::default() }
    }

    /// Sets the tool and socket paths for fence agents that query the cluster.
    pub fn with_tools(self, tools: ClusterToolPaths) -> Self {
        Self { tools: Some(tools), ..self }
    }

    /// Runs one action on a device. Always returns by the deadline. Dropping the future kills the agent.
    pub async fn run(&self, call: &DeviceCall, action: Action, deadline: Duration) -> Reply {
        let expires_at = Instant::now() + deadline;
        match self.run_host_checks(call, action, deadline).await {
            Ok(()) => self.run_unchecked(call, action, expires_at - Instant::now()).await,
            Err(reply) => reply,
        }
    }

    /// Like `run`, but without the host checks.
    pub(crate) async fn run_unchecked(
        &self,
        call: &DeviceCall,
        action: Action,
        deadline: Duration,
    ) -> Reply {
        let expires_at = Instant::now() + deadline;
        let call = &match cluster_glue::translate_call(call, expires_at).await {
            Ok(call) => call,
            Err(reply) => return reply,
        };
        if let Some(device) = BuiltIn::from_name(&call.agent) {
            return device.run(&call.params_with_plug(), action, expires_at - Instant::now()).await;
        }
        match self.load_metadata(&call.agent, expires_at).await {
            Ok((path, metadata)) => {
                self.agent(&path, &metadata, call, expires_at).run(action).await
            }
            Err(error) => Reply::Unreachable { why: error.to_string().into() },
        }
    }

    /// The nodes that a device lists, with their plug names.
    pub async fn list_targets(
        &self,
        call: &DeviceCall,
        deadline: Duration,
    ) -> Result<HostList, Error> {
        if call.agent == cluster_glue::IPMI {
            return Ok(cluster_glue::list_hosts(&call.params));
        }
        if let Some(device) = BuiltIn::from_name(&call.agent) {
            return Ok(HostList::from_pairs(device.list(&call.params, deadline).await?));
        }
        let expires_at = Instant::now() + deadline;
        let (path, metadata) = self.load_metadata(&call.agent, expires_at).await?;
        self.agent(&path, &metadata, call, expires_at).list().await
    }

    fn agent<'a>(
        &'a self,
        path: &'a Path,
        metadata: &'a Metadata,
        call: &'a DeviceCall,
        deadline: Instant,
    ) -> ExternalAgent<'a> {
        ExternalAgent { path, metadata, call, tools: self.tools.as_ref(), deadline }
    }

    /// The names of all agents, sorted.
    pub fn list_agents(&self) -> Vec<Text> {
        let mut names = BuiltIn::ALL.map(|device| Text::from(device.name())).to_vec();
        for entry in std::fs::read_dir(&self.directory).into_iter().flatten().flatten() {
            let name = entry.file_name();
            if let Some(name) = name.to_str()
                && is_agent_name(name)
                && !names.iter().any(|known| known == name)
            {
                names.push(name.into());
            }
        }
        names.sort();
        names
    }

    /// An agent's metadata.
    pub async fn agent_metadata(&self, agent: &str) -> Result<Arc<Metadata>, Error> {
        if agent == cluster_glue::IPMI {
            return Ok(Arc::new(cluster_glue::agent_metadata()));
        }
        if let Some(device) = BuiltIn::from_name(agent) {
            return Ok(Arc::new(device.agent_metadata()));
        }
        let expires_at = Instant::now() + METADATA_TIMEOUT;
        self.load_metadata(agent, expires_at).await.map(|(_, metadata)| metadata)
    }

    /// Validates parameters against the agent's metadata, without running an action.
    pub async fn validate(
        &self,
        agent: &str,
        params: &Params,
    ) -> Result<Vec<ParameterProblem>, Error> {
        let metadata = self.agent_metadata(agent).await?;
        // Each node reads its own secrets, so a stand-in lets the other parameters be checked.
        let is_reference = |name: &str| params.get(name).and_then(SecretReference::parse).is_some();
        let stand_ins = params.iter().map(|(name, value)| {
            (name.into(), if is_reference(name) { "00" } else { value }.into())
        });
        let params = &Params::from(Vec::from_iter(stand_ins));
        let mut findings = validate_against_metadata(&metadata, params);
        if let Some(device) = BuiltIn::from_name(agent)
            && let Err(Error::Parameter { name, problem }) = device.validate_params(params)
            && !findings.iter().any(|f| f.parameter == name)
        {
            findings.push(ParameterProblem { parameter: name, problem, fatal: true });
        }
        Ok(findings)
    }

    async fn load_metadata(
        &self,
        agent: &str,
        expires_at: Instant,
    ) -> Result<(PathBuf, Arc<Metadata>), Error> {
        let (registry, name) = (self.clone(), agent.to_owned());
        // Use a blocking thread, because the disk may be slow.
        let lookup = spawn_blocking(move || registry.locate_agent(&name));
        let Ok(Ok(found)) = timeout_at(expires_at, lookup).await else {
            let problem = "timed out while checking the fence agent's file".into();
            return Err(Error::Agent { agent: agent.into(), problem });
        };
        let (path, changed) = found?;
        if let Some((when, metadata)) = self.lock_cache().get(agent)
            && *when == changed
        {
            return Ok((path, Arc::clone(metadata)));
        }
        let metadata = Arc::new(query_metadata(agent, &path, expires_at).await?);
        self.lock_cache().insert(agent.into(), (changed, Arc::clone(&metadata)));
        Ok((path, metadata))
    }

    fn lock_cache(&self) -> MutexGuard<'_, MetadataCache> {
        self.metadata_cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the path and modification time of an agent's executable.
    fn locate_agent(&self, agent: &str) -> Result<(PathBuf, Option<SystemTime>), Error> {
        let path = self.directory.join(agent);
        let found = path.metadata().ok().filter(|found| found.is_file() && is_agent_name(agent));
        match found {
            Some(found) => Ok((path, found.modified().ok())),
            None => Err(Error::NoAgent(agent.into())),
        }
    }
}

/// Whether this is an agent name that cannot escape the agent directory.
fn is_agent_name(name: &str) -> bool {
    name.strip_prefix("fence_").is_some_and(|rest| {
        !rest.is_empty()
            && rest.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-'))
    })
}

async fn query_metadata(agent: &str, path: &Path, expires_at: Instant) -> Result<Metadata, Error> {
    let failed = |problem: String| Error::Agent { agent: agent.into(), problem: problem.into() };
    // Pass the action as an argument and on standard input. Simple agents read only standard input, and some default to
    // "reboot" if it is empty.
    let input = String::from("action=metadata\n").into();
    let output = child::run(path, &["-o", "metadata"], &input, None, expires_at).await;
    match output.end {
        ExitKind::Exited(0) => {
            metadata::parse(&output.stdout).map_err(|error| failed(error.to_string()))
        }
        ExitKind::TimedOut => Err(failed("timed out and was killed".into())),
        ExitKind::Failed(why) => Err(failed(format!("could not be run: {why}"))),
        _ => Err(failed("printed no metadata".into())),
    }
}

/// Parameters that every device may have, whatever its agent.
fn is_common_param(name: &str) -> bool {
    name.starts_with("pcmk_") || ["provides", rota_fencing::TIMEOUT].contains(&name)
}

fn validate_against_metadata(metadata: &Metadata, params: &Params) -> Vec<ParameterProblem> {
    let mut findings = Vec::new();
    let mut report = |parameter: &str, problem: String, fatal: bool| {
        findings.push(ParameterProblem {
            parameter: parameter.into(),
            problem: problem.into(),
            fatal,
        });
    };
    for (name, value) in params.iter() {
        if let Err(Error::Parameter { problem, .. }) = agent::check_value(name, value) {
            report(name, problem.to_string(), true);
        }
        if is_common_param(name) {
            continue;
        }
        if name == "action" {
            report(name, "is set by the cluster, not by the configuration".into(), false);
            continue;
        }
        let renamed = metadata.parameters.iter().find(|p| p.obsoletes.as_deref() == Some(name));
        match (metadata.parameter(name), renamed) {
            (Some(parameter), _) => {
                if let Some(problem) =
                    ParameterType::from_parameter(parameter).validation_error(value)
                {
                    report(name, problem, true);
                }
            }
            (None, Some(newer)) => report(name, format!("is now called {}", newer.name), false),
            (None, None) => report(name, unknown_param_message(metadata, name), true),
        }
    }
    for required in metadata.parameters.iter().filter(|p| p.required && !is_cluster_supplied(p)) {
        let older = required.obsoletes.as_deref().and_then(|older| params.get(older));
        let newer = metadata
            .parameters
            .iter()
            .filter(|p| p.obsoletes.as_deref() == Some(required.name.as_str()))
            .find_map(|p| params.get(&p.name));
        if params.get(&required.name).or(older).or(newer).is_none() {
            report(&required.name, "is required".into(), true);
        }
    }
    findings
}

/// Whether the cluster supplies this parameter with each call.
fn is_cluster_supplied(parameter: &Parameter) -> bool {
    ["action", "port", "plug", "nodename"].contains(&parameter.name.as_str())
}

fn unknown_param_message(metadata: &Metadata, name: &str) -> String {
    let nearest = metadata.parameters.iter().min_by_key(|p| levenshtein(&p.name, name));
    match nearest.filter(|p| levenshtein(&p.name, name) <= MISSPELT_DISTANCE_MAX) {
        Some(near) => format!("is unknown to the agent; did you mean {}?", near.name),
        None => "is unknown to the agent".into(),
    }
}
