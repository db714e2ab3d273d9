//! Runs the same commands with Rota and `pcs` 0.11 on a CIB file, and compares the configurations.

use std::path::Path;
use std::process::Command;

use rota_cib::nvset::NvSet;
use rota_cib::{Config, xml};
use rota_test_programs::skip;

/// A small cluster with something of each kind.
const SAMPLE_CIB: &str = r#"<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="5" num_updates="0" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>
<resources>
<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="vip-instance_attributes"><nvpair id="vip-instance_attributes-ip" name="ip" value="10.0.0.9"/></instance_attributes>
<operations><op id="vip-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/></operations></primitive>
<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="a-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/></operations></primitive>
<primitive id="b" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="b-meta_attributes"><nvpair id="b-meta_attributes-target-role" name="target-role" value="Stopped"/></meta_attributes></primitive>
<group id="g"><primitive id="g1" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="g2" class="ocf" provider="heartbeat" type="Dummy"/></group>
<clone id="c-clone"><primitive id="c" class="ocf" provider="heartbeat" type="Dummy"/></clone>
<primitive id="f1" class="stonith" type="fence_ipmilan"><instance_attributes id="f1-instance_attributes"><nvpair id="f1-instance_attributes-ip" name="ip" value="10.9.0.1"/></instance_attributes>
<operations><op id="f1-monitor-interval-60s" name="monitor" interval="60s"/></operations></primitive>
</resources>
<constraints><rsc_location id="location-a-n1-50" rsc="a" node="n1" score="50"/><rsc_order id="order-a-b-mandatory" first="a" first-action="start" then="b" then-action="start"/>
<rsc_colocation id="colocation-b-a-INFINITY" rsc="b" with-rsc="a" score="INFINITY"/></constraints>
<fencing-topology><fencing-level id="fl-n1-1" target="n1" index="1" devices="f1"/></fencing-topology>
<tags><tag id="both"><obj_ref id="a"/><obj_ref id="b"/></tag></tags>
<alerts><alert id="mail" path="/bin/mail.sh" description="tell"><instance_attributes id="mail-instance_attributes"><nvpair id="mail-instance_attributes-a" name="a" value="1"/></instance_attributes>
<recipient id="mail-recipient" value="me@x"/></alert></alerts>
<acls><acl_role id="ro" description="sees"><acl_permission id="ro-read" kind="read" xpath="/cib"/></acl_role><acl_role id="op"/>
<acl_target id="joe"><role id="ro"/></acl_target><acl_group id="staff"><role id="ro"/><role id="op"/></acl_group></acls>
</configuration><status/></cib>"#;

/// Primitives and bundles.
const RESOURCE_COMMANDS: &str = "\
resource create x ocf:heartbeat:Dummy
resource bundle create x container podman image=i replicas=3 network ip-range-start=10.0.0.5 port-map port=80 internal-port=8080 port-map range=90-95 storage-map source-dir=/a target-dir=/b storage-map source-dir-root=/c target-dir=/d meta priority=1 --disabled
resource create x ocf:heartbeat:IPaddr2 ip=10.0.0.8 cidr_netmask=24 op monitor interval=30s timeout=9s meta priority=2
resource create x ocf:pacemaker:Stateful promotable promoted-max=1
resource create x ocf:heartbeat:Dummy clone interleave=true
resource create x ocf:heartbeat:Dummy --group g --before g2
resource create x ocf:heartbeat:Dummy --group new --disabled
resource create x ocf:heartbeat:Dummy --no-default-ops --disabled
resource remove g2
resource delete g
resource enable b
resource enable both
resource disable a
resource disable g
resource disable c-clone
resource meta a resource-stickiness=5 migration-threshold=3
resource meta b target-role=
resource manage a
resource unmanage a
resource unmanage a --monitor
resource utilization a cpu=2 memory=512
resource delete vip
resource update vip ip=
resource create x ocf:heartbeat:Dummy op monitor interval=5s interval=6s
resource update vip ip=10.0.0.7 nic=eth0 op monitor interval=10s timeout=30s meta is-managed=false";

/// Operations, groups, clones and defaults.
const GROUP_AND_CLONE_COMMANDS: &str = "\
resource op add a monitor interval=60s OCF_CHECK_LEVEL=10
resource op add a start timeout=33s
resource op remove vip-monitor-interval-10s
resource op defaults update timeout=40s
resource op defaults set create id=long score=3 meta timeout=90s rule op monitor
resource defaults update resource-stickiness=100 migration-threshold=3
resource defaults set create meta priority=1 rule resource ocf:heartbeat:Dummy
resource group add g a
resource group add h a b
resource group add g a --before g2
resource group delete g g1
resource group remove g
resource clone a
resource clone g all meta interleave=true
resource promotable a
resource promotable a strong meta promoted-max=2
resource unclone c
resource op remove a monitor interval=10s timeout=20s";

/// Constraints.
const CONSTRAINT_COMMANDS: &str = "\
constraint location vip prefers n1
constraint location vip prefers n1=100 n2=50
constraint location vip avoids n3
constraint location a avoids n1=7
constraint location vip rule score=5 rack eq a
constraint location vip rule role=Promoted id=r constraint-id=c1 score=-INFINITY not_defined rack or date gt 2030-01-01
constraint location delete location-a-n1-50
constraint order vip then a
constraint order stop vip then start g kind=Optional symmetrical=false
constraint order set vip a set g sequential=false setoptions kind=Serialize
constraint order delete a
constraint colocation add vip with a
constraint colocation add vip with a -200
constraint colocation add vip with a score=-INFINITY id=apart
constraint colocation add vip with c-clone with-rsc-role=Started
constraint colocation add vip with Stopped a rsc-role=Started
constraint colocation set vip a setoptions score=10
constraint colocation delete b a
constraint ticket add t vip loss-policy=stop
constraint ticket delete t vip
constraint delete location-a-n1-50
constraint remove order-a-b-mandatory colocation-b-a-INFINITY
constraint order delete a b
constraint location add mine vip n2 9
constraint location add mine a n1 9";

/// Fence devices, properties, nodes and tags.
const OTHER_COMMANDS: &str = "\
stonith create f2 fence_ipmilan ip=10.9.0.2 username=u password=p pcmk_host_list=n2
stonith create f2 fence_scsi pcmk_host_list=n1 devices=/dev/sdb
stonith update f1 ip=10.9.0.3
resource clone f1
stonith delete f1
stonith enable f1
stonith disable f1
stonith level add 1 n2 f1
stonith level add 2 regexp%n.* f1
stonith level remove 1 target n1
stonith level clear
stonith level clear f1
stonith level remove 1 f1
property set batch-limit=5 stonith-enabled=false
property set stonith-enabled=
property unset stonith-enabled
node attribute n1 rack=a room=b
node utilization n2 cpu=8
node standby n1
node standby --all
node maintenance n2 n3
tag create t a g
tag update both add g1 --before b remove a
tag delete both";

/// Alerts.
const ALERT_COMMANDS: &str = "\
alert create path=/bin/x
alert create path=/bin/x id=x description=y options a=1 b=2 meta timeout=15s
alert update mail options a= c=4 meta timeout=9s timestamp-format=%s
alert update mail path=/bin/z description=
alert delete mail
alert remove mail
alert recipient add mail value=you
alert recipient add mail value=you id=r description=z options c=3 meta timeout=4s
alert recipient update mail-recipient value=them options a=1
alert recipient delete mail-recipient
alert recipient remove mail-recipient";

/// ACLs.
const ACL_COMMANDS: &str = "\
acl enable
acl disable
acl role create x
acl role create x description=y read xpath /cib write id a deny xpath //nvpair
acl role delete ro
acl role remove op
acl role assign op to user joe
acl role assign op joe
acl role unassign ro from joe
acl role unassign op from group staff
acl user create bob
acl user create bob ro op
acl user delete joe
acl group create g2 ro
acl group remove staff
acl permission add ro write id a
acl permission delete ro-read";

/// Normalises insignificant ordering and the ids of pairs.
fn normalise(config: &mut Config) {
    let sets = |sets: &mut Vec<NvSet>| {
        for set in sets.iter_mut() {
            set.pairs.sort_by(|a, b| a.name.cmp(&b.name));
            set.pairs.iter_mut().for_each(|pair| pair.id = None);
        }
        // An empty set says nothing.
        sets.retain(|set| !set.pairs.is_empty());
    };
    sets(&mut config.properties);
    sets(&mut config.rsc_defaults);
    sets(&mut config.op_defaults);
    for node in &mut config.nodes {
        sets(&mut node.attributes);
        sets(&mut node.utilization);
    }
    for alert in &mut config.alerts {
        sets(&mut alert.meta);
        sets(&mut alert.parameters);
        for recipient in &mut alert.recipients {
            sets(&mut recipient.meta);
            sets(&mut recipient.parameters);
        }
    }
    // pcs puts what leaves a group or a clone last; here it stays at its place.
    config.resources.sort_by(|a, b| a.id().cmp(b.id()));
    for resource in &mut config.resources {
        sets(resource.meta_mut());
        if let rota_cib::resource::Resource::Bundle(bundle) = resource {
            let ports = bundle.network.iter_mut().flat_map(|network| &mut network.ports);
            ports.chain(&mut bundle.storage).for_each(|attributes| attributes.sort());
        }
        for primitive in resource.primitives_mut() {
            sets(&mut primitive.parameters);
            sets(&mut primitive.meta);
            sets(&mut primitive.utilization);
            for op in &mut primitive.operations.ops {
                op.attributes.sort();
                sets(&mut op.parameters);
            }
        }
    }
}

/// The configuration after `program` has run a command on `SAMPLE_CIB`, or its error.
fn config_after(program: &str, args: &str, file: &Path) -> Result<Config, String> {
    std::fs::write(file, SAMPLE_CIB).unwrap();
    let result = Command::new(program)
        .arg("-f")
        .arg(file)
        .args(args.split_whitespace())
        .output()
        .map_err(|error| error.to_string())?;
    if !result.status.success() {
        return Err(String::from_utf8_lossy(&result.stderr).into_owned());
    }
    let mut config = xml::read(&std::fs::read(file).unwrap()).unwrap().config;
    normalise(&mut config);
    Ok(config)
}

/// Lines of one that the other does not have.
fn lines_only_in(config: &Config, other: &Config) -> String {
    let (config, other) = (xml::write_config(config), xml::write_config(other));
    let other: Vec<&str> = other.lines().collect();
    config.lines().filter(|line| !other.contains(line)).map(|line| format!("{line}\n")).collect()
}

#[test]
fn slow_resources_match_pcs() {
    assert_matches_pcs("resources", RESOURCE_COMMANDS);
}

#[test]
fn slow_groups_clones_and_defaults_match_pcs() {
    assert_matches_pcs("structure", GROUP_AND_CLONE_COMMANDS);
}

#[test]
fn slow_constraints_match_pcs() {
    assert_matches_pcs("constraints", CONSTRAINT_COMMANDS);
}

#[test]
fn slow_alerts_match_pcs() {
    assert_matches_pcs("alerts", ALERT_COMMANDS);
}

#[test]
fn slow_acls_match_pcs() {
    assert_matches_pcs("access", ACL_COMMANDS);
}

#[test]
fn slow_fence_devices_properties_nodes_and_tags_match_pcs() {
    assert_matches_pcs("others", OTHER_COMMANDS);
}

#[track_caller]
fn assert_matches_pcs(name: &str, commands: &str) {
    if Command::new("pcs").arg("--version").output().is_err() {
        skip::missing("pcs is not installed");
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join(name);
    let mut wrong = Vec::new();
    for args in commands.lines() {
        let ours = config_after(env!("CARGO_BIN_EXE_rota"), args, &file);
        match (config_after("pcs", args, &file), ours) {
            (Ok(theirs), Ok(ours)) if theirs == ours => {}
            // Both refuse, each in its own words.
            (Err(_), Err(_)) => {}
            (Ok(theirs), Ok(ours)) => wrong.push(format!(
                "{args}\n  pcs:\n{}  rota:\n{}",
                lines_only_in(&theirs, &ours),
                lines_only_in(&ours, &theirs)
            )),
            (theirs, ours) => {
                wrong.push(format!("{args}\n  pcs: {:?}\n  rota: {:?}", theirs.err(), ours.err()))
            }
        }
    }
    assert!(wrong.is_empty(), "{} differ:\n{}", wrong.len(), wrong.join("\n"));
}
