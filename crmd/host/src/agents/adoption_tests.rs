//! Adoption of an agent that the previous daemon started.

use rota_test_programs::LogBuffer;

use super::*;

/// Waits for a file, writes to stderr, and stores its result as a keeper does.
const SURVIVING_KEEPER_SCRIPT: &str =
    "exec 3</proc/self/fd/1 4</proc/self/fd/2; cd HOST; touch begun
    while [ ! -e adopted ]; do sleep 0.02; done; echo 'the disk is gone' >&2; echo exit 1 > $0";

/// The daemon is replaced in the middle of a start that then fails.
#[tokio::test]
async fn the_output_of_an_adopted_agent_is_logged() {
    let log = LogBuffer::default();
    let writer = log.clone();
    let listener = tracing_subscriber::fmt().with_writer(move || writer.clone()).finish();
    let _listening = tracing::subscriber::set_default(listener);
    let host = tempfile::tempdir().expect("test set-up");
    let root = host.path().display().to_string();
    let agent = host.path().join("resource.d/test/slow");
    std::fs::create_dir_all(agent.parent().expect("a directory")).expect("test set-up");
    rota_test_programs::write_program(&agent, "#!/bin/sh\n");
    let script = SURVIVING_KEEPER_SCRIPT.replace("HOST", &root);
    let keeper = Keeper { program: "/bin/sh".into(), args: vec!["-c".to_owned(), script] };
    let journal = Some(host.path().join("journal"));
    let config = Config {
        ocf_root: root.clone().into(),
        keeper: Some(keeper),
        journal,
        ..Config::default()
    };
    let old_runner = Runner::open(config).expect("a journal").0;
    let op = ResourceOp {
        resource: "web".into(),
        class: "ocf".into(),
        provider: Some("test".into()),
        agent: "slow".into(),
        operation: "start".into(),
        timeout_ms: 20_000,
        ..ResourceOp::default()
    };
    let start = runner_request((&"n1".into(), &"1".into()), RunId(7), &op).expect("a good order");
    tokio::select! {
        _ = old_runner.run(start) => {}
        () = async { while !host.path().join("begun").exists() { pause().await } } => {}
    }
    let options = AgentOptions {
        name: "n1".into(),
        uuid: "1".into(),
        run_dir: root.clone().into(),
        ocf_root: Some(root.into()),
        tools_dir: None,
        agent_env: BTreeMap::new(),
    };
    let agents = Agents::open(options, |_, _| {});
    agents.expect("a journal").adopt_recovered();
    std::fs::write(host.path().join("adopted"), "").expect("a file");
    let logged = || log.text();
    for _ in 0..2000 {
        if logged().contains("gone") {
            break;
        }
        pause().await;
    }
    assert!(logged().contains("web start: the disk is gone"), "{}", logged());
}

async fn pause() {
    tokio::time::sleep(Duration::from_millis(10)).await;
}
