//! Parameter metadata is recorded with each result, so that the scheduler can choose between reload
//! and restart.

use std::sync::Arc;
use std::time::Duration;

use rota_execution::transition::digest::AgentParams;
use rota_runner::metadata::{Metadata, MetadataError};
use rota_runner::{Agent, Class, Outcome, Request, Runner};
use rota_types::Text;
use tokio::task::JoinHandle;

/// How long a finished action waits for its metadata. Dependent actions are delayed as much.
const METADATA_WAIT: Duration = Duration::from_secs(1);

/// A metadata lookup in progress.
pub type MetadataLookup = JoinHandle<Result<Arc<Metadata>, MetadataError>>;

/// Runs an agent, and fetches its metadata concurrently.
pub async fn run_with_params(runner: &Runner, request: Request) -> (Outcome, Option<AgentParams>) {
    let lookup = start_lookup(runner, Some(&request.agent));
    let outcome = runner.run(request).await;
    (outcome, await_params(lookup).await)
}

/// Starts fetching an OCF agent's metadata. The task finishes even if not awaited, to fill the cache or kill a hung
/// agent.
pub fn start_lookup(runner: &Runner, agent: Option<&Agent>) -> Option<MetadataLookup> {
    let agent = agent.filter(|agent| agent.class() == Class::Ocf)?.clone();
    let runner = runner.clone();
    Some(tokio::spawn(async move { runner.metadata(&agent).await }))
}

/// The result of a lookup; `None` if it fails or is late.
pub async fn await_params(lookup: Option<MetadataLookup>) -> Option<AgentParams> {
    let metadata = tokio::time::timeout(METADATA_WAIT, lookup?).await.ok()?.ok()?.ok()?;
    let fixed = metadata.restart_parameters().map(|names| names.map(Text::from).collect());
    Some(AgentParams { fixed, secret: metadata.secret_parameters().map(Text::from).collect() })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use rota_instance::OcfCode;
    use rota_runner::{Action, Config, OpId};
    use rota_test_programs::write_program;

    use super::*;

    /// An agent on a busy host: the start is slow, and so is `meta-data`.
    const SLOW_AGENT: &str = r#"#!/bin/sh
cd "${0%/*}" || exit 1
case $1 in
start) sleep 1.5; touch started ;;
meta-data)
    while [ ! -e started ]; do sleep 0.02; done
    echo '<resource-agent name="busy"><parameters><parameter name="edition" reloadable="1">'
    echo '<content type="string"/></parameter></parameters><actions/></resource-agent>'
    ;;
esac
"#;

    #[tokio::test]
    async fn metadata_may_take_as_long_as_the_action() {
        let host = tempfile::tempdir().expect("test set-up");
        let agents = host.path().join("resource.d/test");
        std::fs::create_dir_all(&agents).expect("test set-up");
        write_program(&agents.join("busy"), SLOW_AGENT);
        let config = Config { ocf_root: host.path().into(), ..Config::default() };
        let (runner, _) = Runner::open(config).expect("test set-up");
        let request = Request {
            op: OpId(1),
            note: String::new(),
            resource: "web".into(),
            instance: "web".into(),
            agent: "ocf:test:busy".parse().expect("a name"),
            action: Action::Start,
            interval: None,
            timeout: Duration::from_secs(20),
            node_name: "n1".into(),
            node_uuid: "1".into(),
            params: BTreeMap::new(),
            meta: BTreeMap::new(),
        };
        let (outcome, metadata) = run_with_params(&runner, request).await;
        assert_eq!(outcome.ocf_code(), OcfCode::Success);
        assert!(metadata.is_some(), "a change of its edition would restart it");
    }
}
