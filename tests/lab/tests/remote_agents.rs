//! What agents and OpenStack's tools need from remote nodes.

use std::time::Duration;

use rota_lab::Lab;
use rota_test_programs::skip::reference_data;

use crate::common::remote_site::RemoteSite;
use crate::common::should_skip;

#[test]
fn agents_coordinate_and_their_monitors_outlast_the_members() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let site = RemoteSite::new(&lab);
    let remote = lab.host("node2").unwrap();
    let tool = |line: &str| site.cluster.run(remote, &format!("compat {line}"));
    site.clone_on_remotes("db", "ocf:heartbeat:Stateful promotable");
    site.clone_on_remotes("link", "ocf:heartbeat:ethmonitor interface=ring0 link_status_only=true op monitor interval=2s timeout=60s clone");
    site.run("wait --timeout 60");
    tool("crm_attribute -N node3 -l reboot -n db-bootstrap -v true").unwrap();
    tool("crm_attribute -t crm_config -s ovn -n OVN_REPL_INFO -v node2").unwrap();
    tool("crm_resource -r db -z -p cpu -v 4").unwrap();
    assert!(!site.run("status").contains("denied"));
    tool("crm_attribute -N node3 -l reboot -n standby -v on").unwrap_err();
    assert!(site.run("status").contains("denied: set the attribute standby of node3"));
    site.run("compat attrd_updater -D -n #rota-denied -N node2");
    assert!(!site.run("status").contains("denied"));

    tool("attrd_updater -n old -U 1").unwrap();
    site.assert_survives_outage(|| {
        std::thread::sleep(Duration::from_secs(12));
        assert_eq!(tool("crm_node -q").unwrap().trim(), "0");
        assert_eq!(tool("crm_attribute -n OVN_REPL_INFO -Gq").unwrap().trim(), "node2");
        tool("crm_attribute -l reboot -n old -D").unwrap();
        tool("attrd_updater -n new -U 2").unwrap();
        assert!(tool("attrd_updater -n new -Q").unwrap().contains("\"2\""));
        tool("attrd_updater -N node3 -n db-stale -U 1").unwrap_err();
    });
    let attributes = || site.run("compat cibadmin -Q -o status");
    site.wait_for("the deferred writes arrive", || attributes().contains("name=\"new\""));
    assert!(!attributes().contains("name=\"old\"") && !attributes().contains("db-stale"));
}

#[test]
fn a_remote_node_has_its_name_as_id_in_the_cib_and_the_history() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(2).unwrap();
    let site = RemoteSite::new(&lab);
    let nodes = || site.run("compat cibadmin -Q -o nodes");
    assert!(nodes().contains(" id=\"node2\""), "{}", nodes());
    site.run("node attribute node2 rack=7");
    let changes = site.run("history --changes");
    let change = changes.lines().last().unwrap().split_whitespace().next().unwrap();
    site.run("cluster cib /run/cib.xml");
    site.run("cluster cib-push /run/cib.xml");
    assert!(nodes().contains("rack"));
    site.run(&format!("history undo {change} --yes"));
    assert!(!nodes().contains("rack") && nodes().matches("uname=").count() == 2, "{}", nodes());
    assert_eq!(site.cluster.status(site.member).unwrap()["remotes"][0]["id"], 1_000_001);
}

/// Replaces `fence_compute` on one host with a script that logs its power actions.
const FENCE_COMPUTE_SCRIPT: &str = r#"cat >/var/fence_compute <<'END'
#!/bin/sh
[ $# = 0 ] || exec echo '<resource-agent name="fence_compute"><parameters/><actions><action name="status"/></actions></resource-agent>'
sed -n 's/^action=//p; s/^nodename=//p' | xargs | grep -E '^(on|off) ' >>/var/nova
exit 0
END
chmod 755 /var/fence_compute && touch /var/nova && mount --bind /var/fence_compute /usr/sbin/fence_compute"#;

#[test]
fn every_fencing_of_a_compute_host_reaches_nova_and_stays_pending_for_masakari() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(2).unwrap();
    let site = RemoteSite::new(&lab);
    site.member.sh(FENCE_COMPUTE_SCRIPT).unwrap();
    site.run("resource create notifier ocf:test:rota-masakari-notifier --disabled --force");
    site.run("stonith create nova fence_compute meta provides=unfencing --disabled");
    let refusal = site.cluster.run(site.member, "stonith level add 1 node2 nova").unwrap_err();
    assert!(refusal.to_string().contains("needs a power device"), "{refusal}");
    site.run("stonith level add 1 node2 fence-node2,nova");
    site.run("stonith enable nova");
    site.clone_on_remotes("compute", "ocf:heartbeat:Dummy clone");
    site.run("wait --timeout 60");
    site.member.sh(": >/var/nova").unwrap();
    site.run("stonith fence node2");
    site.wait_for("node2 is evacuated, then unfenced", || {
        site.member.sh("xargs </var/nova").unwrap().trim() == "off node2 on node2"
    });

    let status = || site.cluster.status(site.member).unwrap();
    let pending = || status()["unreported_fencings"]["node2"].as_str().map(str::to_owned);
    assert!(status()["remotes"][0]["fenced"].is_null());
    site.run(&format!(
        "compat attrd_updater -p -N node2 -n masakari-notified -U {}",
        pending().unwrap()
    ));
    lab.hosts()[1].sh("kill $(pgrep -f 'rota-remoted [s]upervise')").unwrap();
    site.cluster.wait_state("node2", "offline").unwrap();
    assert_eq!(pending(), None);
    site.run("stonith fence node2 --off");
    site.wait_for("the fencing of an offline host is recorded", || pending().is_some());
    assert_eq!(status()["remotes"][0]["fenced"].as_str(), pending().as_deref());
}

/// Stands for `fence_compute`, without Nova. As a fence agent it requests the evacuation of the host that Nova calls
/// `node2$DOMAIN`. `NovaEvacuate` calls it with options, to list the hosts and to evacuate one.
const EVACUATION_SCRIPT: &str = r#"cat >/var/fence_compute <<'END'
#!/bin/sh
case "$*" in
'-o metadata') echo '<resource-agent name="fence_compute"><parameters/><actions><action name="status"/></actions></resource-agent>' ;;
*'-o list') echo node2, node2.localdomain, ;;
*'-o reboot'*) echo "$*" | sed 's/.* //' >>/var/evacuated ;;
'') ! grep -q '^action=off$' || attrd_updater -p -n evacuate -Q -N "node2$(cat /var/domain)" -U yes ;;
esac
END
chmod 755 /var/fence_compute && touch /var/evacuated /var/domain && mount --bind /var/fence_compute /usr/sbin/fence_compute"#;

/// The agent is from openstack-resource-agents, which no distribution of the lab packages.
#[test]
fn nova_evacuate_evacuates_a_fenced_compute_host() {
    let Some(agent) = reference_data("reference/openstack/NovaEvacuate").filter(|_| !should_skip())
    else {
        return;
    };
    let lab = Lab::start(2).unwrap();
    let site = RemoteSite::new(&lab);
    site.member.sh(EVACUATION_SCRIPT).unwrap();
    std::fs::copy(agent, lab.dir().join("NovaEvacuate")).unwrap();
    let install = format!(
        "install -D {}/NovaEvacuate /run/agents/openstack/NovaEvacuate && \
         mount -t overlay overlay -o lowerdir=/run/agents:/usr/lib/ocf/resource.d /usr/lib/ocf/resource.d",
        lab.dir().display()
    );
    site.member.sh(&install).unwrap();
    site.run("stonith create nova fence_compute pcmk_host_list=node2");
    site.run("stonith level add 1 node2 fence-node2,nova");
    site.run(
        "resource create evacuator ocf:openstack:NovaEvacuate auth_url=http://127.0.0.1 username=u password=p \
         tenant_name=t op monitor interval=2s --disabled",
    );
    site.run(
        "constraint location add members-only evacuator node2 -INFINITY resource-discovery=never",
    );
    for domain in ["", ".localdomain"] {
        site.cluster.wait_state("node2", "online").unwrap();
        site.member.sh(&format!("printf '{domain}' >/var/domain; : >/var/evacuated")).unwrap();
        site.run("stonith fence node2");
        // The agent starts only now, so the request must have outlived the fencing.
        site.run("resource enable evacuator --wait=60");
        site.wait_for("the host is evacuated", || {
            site.member.sh("cat /var/evacuated").unwrap().trim() == format!("node2{domain}")
        });
        site.run("resource disable evacuator --wait=60");
    }
}
