//! While a node is lost, fencing cannot be disabled by accident, and the node's history is kept.

use rota_cib::change::Change;
use rota_cib::xml;
use rota_edit::{CibScope, disable_fencing_refusal};
use rota_types::WallTime;

use super::{cib_needs, run};

/// n1 is a member; n2 is as `state` says.
fn cib(state: &str) -> rota_cib::Cib {
    let text = format!(
        r#"<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1">
        <configuration><crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
        <resources/><constraints/></configuration><status>
        <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
        <node_state id="2" uname="n2" {state}/></status></cib>"#
    );
    xml::read(text.as_bytes()).expect("a readable Cib")
}

const MEMBER_NODE_STATE: &str = r#"in_ccm="true" crmd="online" join="member" expected="member""#;
const LOST_NODE_STATE: &str = r#"in_ccm="false" crmd="offline" join="down" expected="member""#;
const DEPARTED_NODE_STATE: &str = r#"in_ccm="false" crmd="offline" join="down" expected="down""#;

#[test]
fn fencing_stays_on_while_a_node_is_lost_unless_forced() {
    let set = |state: &str, args: &str| {
        let cib = cib(state);
        let context = super::file_context(&cib);
        let args: Vec<String> = args.split(' ').map(str::to_owned).collect();
        run(&args, &context).map(|_| ()).map_err(|error| error.to_string())
    };
    for off in ["stonith-enabled=false", "fencing-enabled=no", "startup-fencing=0"] {
        let args = format!("property set {off}");
        assert_eq!(set(MEMBER_NODE_STATE, &args), Ok(()), "{off}");
        assert_eq!(set(DEPARTED_NODE_STATE, &args), Ok(()), "{off}");
        let refused = set(LOST_NODE_STATE, &args).expect_err(off);
        assert!(
            refused.contains("rota stonith fence n2") && refused.contains("--force"),
            "{refused}"
        );
        assert_eq!(set(LOST_NODE_STATE, &format!("{args} --force")), Ok(()), "{off}");
    }
    assert_eq!(set(LOST_NODE_STATE, "property set stonith-enabled=true batch-limit=3"), Ok(()));
}

#[test]
fn property_set_reads_the_cib_only_to_disable_fencing() {
    let needs = |args: &str| cib_needs(&args.split(' ').map(str::to_owned).collect::<Vec<_>>());
    assert_eq!(needs("property set batch-limit=3"), CibScope::Nothing);
    assert_eq!(needs("property set stonith-enabled=false"), CibScope::Configuration);
}

#[test]
fn pushed_document_cannot_disable_fencing_of_a_lost_node() {
    let lost = cib(LOST_NODE_STATE);
    let mut wanted = cib(LOST_NODE_STATE);
    assert_eq!(
        disable_fencing_refusal(&lost, &wanted.config, WallTime(0), &rota_cib::zone::UTC),
        None
    );
    let off = r#"<cib><configuration><crm_config><cluster_property_set id="o"><nvpair id="p"
        name="stonith-enabled" value="false"/></cluster_property_set></crm_config></configuration></cib>"#;
    wanted.config.properties = xml::read(off.as_bytes()).expect("a Cib").config.properties;
    assert!(
        disable_fencing_refusal(&lost, &wanted.config, WallTime(0), &rota_cib::zone::UTC).is_some()
    );
    // Off already: nothing gets worse.
    assert_eq!(
        disable_fencing_refusal(&wanted, &wanted.config, WallTime(0), &rota_cib::zone::UTC),
        None
    );
}

/// Runs `args` after `web` has had the result `op_result` on both nodes. Returns the cleaned nodes and the messages.
fn run_cleanup(
    state: &str,
    class: &str,
    op_result: (&str, u8),
    args: &str,
) -> Result<String, String> {
    let (operation, rc) = op_result;
    let agent = format!(r#"id="web" class="{class}" type="x""#);
    let lrm = format!(
        r#"<lrm><lrm_resources><lrm_resource {agent}><lrm_rsc_op id="web_last_0" operation="{operation}" call-id="3"
        transition-key="1:1:0:x" rc-code="{rc}" op-status="0" interval="0"/></lrm_resource></lrm_resources></lrm>"#
    );
    let text = format!(
        r#"<cib validate-with="pacemaker-3.9" have-quorum="1"><configuration><crm_config/><nodes>
        <node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources><primitive {agent}/>
        <primitive id="bmc" class="stonith" type="x"/></resources><constraints/></configuration><status>
        <node_state id="1" uname="n1" {MEMBER_NODE_STATE}>{lrm}</node_state>
        <node_state id="2" uname="n2" {state}>{lrm}</node_state></status></cib>"#
    );
    let cib = xml::read(text.as_bytes()).expect("a readable Cib");
    let outcome = run(&super::stories::split_args(args), &super::file_context(&cib));
    let outcome = outcome.map_err(|error| error.to_string())?;
    let nodes = outcome.changes.iter().map(|change| match change {
        Change::ForgetOperations { node, .. } => node.as_deref().unwrap_or("all").to_owned(),
        other => panic!("{other:?}"),
    });
    Ok(Vec::from_iter(nodes.chain(outcome.messages.clone())).join("; "))
}

#[test]
fn history_of_a_lost_node_is_kept() {
    let kept = "1; warning: n2 is lost and not fenced yet: its resource history is kept";
    for (state, class, op_result, args, expected) in [
        (LOST_NODE_STATE, "lsb", ("start", 0), "resource refresh web", kept),
        (LOST_NODE_STATE, "lsb", ("start", 0), "resource refresh", kept),
        (LOST_NODE_STATE, "lsb", ("start", 1), "resource cleanup web", kept),
        (LOST_NODE_STATE, "lsb", ("start", 0), "resource cleanup web", "all"),
        (LOST_NODE_STATE, "lsb", ("start", 0), "resource refresh web node=n1", "1"),
        (LOST_NODE_STATE, "stonith", ("start", 1), "stonith cleanup web", "all"),
        (DEPARTED_NODE_STATE, "lsb", ("stop", 0), "resource refresh web", "all"),
        (MEMBER_NODE_STATE, "lsb", ("start", 0), "resource refresh web", "all"),
    ] {
        assert_eq!(
            run_cleanup(state, class, op_result, args).as_deref(),
            Ok(expected),
            "{state} {args}"
        );
    }
    let refused = run_cleanup(LOST_NODE_STATE, "lsb", ("start", 0), "resource refresh web node=n2")
        .expect_err("it is lost");
    assert!(refused.contains("rota stonith confirm n2"), "{refused}");
}

#[test]
fn cleanup_without_a_match_lists_remaining_failures() {
    let output =
        |args| run_cleanup(MEMBER_NODE_STATE, "lsb", ("start", 1), args).expect("it is taken");
    assert_eq!(output("resource cleanup web operation=start"), "all");
    assert_eq!(
        output("resource cleanup web operation=strat"),
        "all; warning: no failed 'strat' is recorded; these failures remain: start"
    );
    assert_eq!(output("resource cleanup web operation=start interval=0"), "all");
    assert_eq!(
        output("resource cleanup web operation=start interval=5s"),
        "all; warning: no failed 'start interval=5s' is recorded; these failures remain: start"
    );
}
