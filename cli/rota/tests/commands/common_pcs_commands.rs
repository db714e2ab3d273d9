//! Examples of the daily and setup commands of `pcs` 0.11 and 0.12. Each is accepted, or has an alternative in
//! `docs/compatibility.md`.

use rota_cib::xml;
use rota_cli::app::{self, Invocation};
use rota_edit::Context;
use rota_edit::error::UserError;
use rota_types::WallTime;

use super::agents::MockAgents;
use super::run;

/// Daily commands, in the order of `pcs`.
const DAILY_COMMANDS: &str = "\
cluster start --all --wait=60
cluster start n2 n3 --request-timeout=60
cluster stop --all
cluster stop n2 --request-timeout=60
cluster status
config
config show --show-secrets
constraint
constraint config --full --all
constraint config --all --output-format json
constraint location config resources web
constraint location config resources %web
constraint location config nodes n1 --full
constraint delete location-web-n1-50
node maintenance n1 --wait=5
node unmaintenance --all
node standby n1 n2
node unstandby n1
quorum status
resource
resource status web node=n1 --hide-inactive
resource config web --output-format cmd
resource create new ocf:pacemaker:Dummy op monitor interval=10s meta priority=1 --group g --after g1 --wait=9
resource create new ocf:pacemaker:Stateful promotable promoted-max=1 --disabled --agent-validation
resource delete web --no-skip
resource enable web both --wait=5
resource disable web --safe --brief --no-strict
resource disable web --simulate --brief
resource restart web n1 --wait=60
resource move web n2 --strict --wait
resource ban web n1 lifetime=PT1H
resource clear web n1 --expired
resource move web n2 --master
resource ban web n1 --master
resource clear web --master
resource update vip ip=10.0.0.8 op monitor interval=10s meta priority=2 --agent-validation --wait=3
resource meta web target-role=Started --wait=1
resource manage web --monitor
resource unmanage web both --monitor
resource cleanup web node=n1 operation=monitor interval=10 --strict
resource refresh web node=n1 --strict
resource debug-start web --full --force
resource debug-monitor web --force
resource failcount show web node=n1 operation=monitor interval=10s --full
status
status status --full --hide-inactive
status resources web node=n1 --hide-inactive
status cluster
status quorum
status nodes both
stonith
stonith status f1
stonith cleanup f1 node=n1
stonith fence n2 --off
stonith confirm n2 --i-verified-it-is-off
stonith history
stonith history show n2
stonith history update
stonith history cleanup n2";

/// Setup commands.
const SETUP_COMMANDS: &str = "\
alert create path=/usr/share/pacemaker/alerts/alert_file.sh.sample id=file
alert recipient add log value=/var/log/alerts
cluster setup shop n1 addr=10.0.0.1 addr=10.1.0.1 n2 addr=10.0.0.2 addr=10.1.0.2 --start --enable --wait=60
cluster setup --name shop n1 n2
cluster setup shop n1 n2 --force --no-keys-sync --no-cluster-uuid
cluster config show --output-format json
cluster enable --all
cluster disable n2
cluster auth -u hacluster -p secret
cluster auth n1 n2 -u hacluster -p secret
cluster cib shop.xml
cluster cib shop.xml scope=resources
cluster cib-push shop.xml diff-against=original.xml --wait=60
cluster cib-push shop.xml --config
cluster node add n4 addr=10.0.0.4 --start --enable --wait=60
cluster node delete n3 n4
cluster node remove n3 --skip-offline --force
cluster node add-remote r1 10.0.0.9
cluster destroy --all --yes
cluster destroy --all --force
cluster verify --full
cluster report --from 2026-1-5 --to 2026-1-6 all
constraint location web prefers n1=100 n2
constraint location web avoids n3
constraint location web rule score=5 rack eq a
constraint location add mine web n1 score=5
constraint location delete location-web-n1-50
constraint order --full
constraint location list --full
constraint order list
constraint colocation list
constraint ticket list
constraint rule delete only-a
constraint order start vip then web kind=Optional
constraint order delete web
constraint colocation config
constraint colocation add web with vip score=10 id=mine --force
constraint colocation delete web vip
host auth n1 addr=10.0.0.1 n2 -u hacluster -p secret
host deauth n2
node attribute
node attribute n1 rack=a
node attribute --output-format json
property
property config --all
property config batch-limit --output-format text
property defaults --full
property describe batch-limit --output-format json
property set batch-limit=5 --force
property unset stonith-enabled
quorum config
quorum device add model net host=q algorithm=ffsplit
quorum update auto_tie_breaker=1 last_man_standing=1
resource list pacemaker --nodesc
resource describe ocf:heartbeat:IPaddr2 --full
resource op add web monitor interval=60s
resource op delete vip monitor interval=10s
resource op defaults config --all --full
resource op defaults set create id=long meta timeout=90s
resource op defaults set delete slow
resource op defaults set update slow meta timeout=9s
resource op defaults update timeout=40s
resource group list
resource group add h web --wait=5
resource group delete g g1
resource clone web all interleave=true --wait=5
resource promotable web strong meta promoted-max=2
resource defaults --no-expire-check
resource defaults update resource-stickiness=1
status xml
status wait 60
stonith config f1 --show-secrets
stonith list ipmi --nodesc
stonith describe fence_ipmilan --full
stonith create f2 fence_ipmilan ip=10.9.0.2 pcmk_host_list=n2 op monitor interval=60s --disabled
stonith create f4 fence_ipmilan ip=10.9.0.4 pcmk_host_list=n4
stonith update f1 ip=10.9.0.3 --agent-validation
stonith delete f1
stonith enable f1 --wait=5
stonith disable f1
stonith level --output-format json
constraint location %web prefers n1
stonith meta f1 failure-timeout=50
stonith op add f1 monitor interval=60s
stonith defaults update resource-stickiness=1
stonith op defaults update timeout=40s
stonith failcount show f1
stonith level add 3 %n1 f1
stonith level add 2 n1 f1 id=second
stonith level delete 1 target n1 stonith f1
stonith level clear n1
stonith level verify
stonith sbd enable watchdog=/dev/watchdog
stonith sbd status --full";

/// Queries that must work on an empty configuration.
const EMPTY_CIB_QUERIES: &str = "\
config --show-secrets
constraint --full
constraint location --all --full
constraint colocation --full
constraint order --full
constraint ticket --full
cluster verify --full
node attribute --name rack
node utilization --output-format cmd
property --all
property config --defaults
property defaults --full
property describe --full
resource --hide-inactive
resource config --show-secrets --output-format json
resource defaults --full
resource failcount --full
resource op defaults --all
resource describe ocf:heartbeat:Dummy --full
stonith config --show-secrets
stonith level clear
stonith status --hide-inactive
tag --output-format json";

const SAMPLE_CIB: &str = r#"<cib validate-with="pacemaker-3.9" epoch="5" num_updates="0" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="o1" name="stonith-enabled" value="true"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes><resources>
<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="v"><nvpair id="v1" name="ip" value="10.0.0.9"/></instance_attributes>
<operations><op id="vip-monitor" name="monitor" interval="10s"/></operations></primitive>
<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
<group id="g"><primitive id="g1" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="g2" class="ocf" provider="heartbeat" type="Dummy"/></group>
<primitive id="f1" class="stonith" type="fence_ipmilan"/></resources>
<constraints><rsc_location id="location-web-n1-50" rsc="web" node="n1" score="50"/>
<rsc_location id="racks" rsc="web"><rule id="only-a" score="1"><expression id="e" attribute="rack" operation="eq" value="a"/></rule></rsc_location>
<rsc_order id="order" first="vip" then="web"/><rsc_colocation id="together" rsc="web" with-rsc="vip" score="1"/></constraints>
<fencing-topology><fencing-level id="fl-n1-1" target="n1" index="1" devices="f1"/></fencing-topology>
<op_defaults><meta_attributes id="slow"><nvpair id="slow-t" name="timeout" value="50s"/></meta_attributes></op_defaults>
<tags><tag id="both"><obj_ref id="vip"/><obj_ref id="web"/></tag></tags>
<alerts><alert id="log" path="/usr/local/bin/log"/></alerts>
</configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>"#;

/// Runs a command. `Ok(false)` means that it is refused with an alternative.
fn is_supported(line: &str) -> Result<bool, String> {
    let args: Vec<String> = line.split(' ').map(str::to_owned).collect();
    let invocation = match app::parse(&args) {
        Ok(invocation) => invocation,
        // Unsupported, with advice.
        Err(UserError::NotHere { .. }) => return Ok(false),
        Err(error) => return Err(error.to_string()),
    };
    if !matches!(invocation, Invocation::Edit(_)) {
        return Ok(true);
    }
    let cib = xml::read(SAMPLE_CIB.as_bytes()).expect("a readable Cib");
    let (local_node, now) = (Some("n1"), WallTime(0));
    match run(
        &args,
        &Context {
            cib: &cib,
            agents: &MockAgents,
            local_node,
            now,
            scheduler_context: None,
            zone: &rota_cib::zone::UTC,
            softdog_device: || None,
        },
    ) {
        // The fixture has no running resource to restart or move.
        Err(UserError::Refused { what, .. }) if what.contains("is not running") => Ok(true),
        // Nor is anything promotable in it; pcs refuses that, too.
        Err(UserError::Refused { what, .. }) if what.contains("not promotable") => Ok(true),
        done => done.map(|_| true).map_err(|error| error.to_string()),
    }
}

#[test]
fn common_pcs_commands_are_accepted_or_documented() {
    let documented =
        std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/compatibility.md");
    let documented = std::fs::read_to_string(documented).expect("the document");
    let (mut failures, mut unsupported, mut count) = (Vec::new(), Vec::new(), 0);
    for line in DAILY_COMMANDS.lines().chain(SETUP_COMMANDS.lines()) {
        count += 1;
        match is_supported(line) {
            Ok(true) => {}
            Ok(false) => unsupported.push(line),
            Err(why) => failures.push(format!("{line}: {why}")),
        }
    }
    assert!(
        failures.is_empty(),
        "{} of {count} are not taken:\n{}",
        failures.len(),
        failures.join("\n")
    );
    for line in &unsupported {
        // `stonith sbd` or `alert`, as the document has it.
        let args: Vec<&str> = line.split(' ').collect();
        let named = (1..=3).any(|n| documented.contains(&format!("`{}`", args[..n].join(" "))));
        assert!(named, "the document does not say what to do instead of '{line}'");
    }
    assert!(
        unsupported.len() <= 8,
        "{} commands are not there: {unsupported:?}",
        unsupported.len()
    );
}

#[test]
fn queries_work_on_an_empty_configuration() {
    let cib = rota_cib::Cib::default();
    let context = super::file_context(&cib);
    for line in EMPTY_CIB_QUERIES.lines() {
        let args: Vec<String> = line.split(' ').map(str::to_owned).collect();
        run(&args, &context).unwrap_or_else(|error| panic!("{line}: {error}"));
    }
}
