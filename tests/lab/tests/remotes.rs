//! Three members and two remote nodes, with real daemons and BMCs.

use std::time::{Duration, Instant};

use rota_lab::{
    AvailabilityProbe, BMC_PASSWORD, BootstrapOptions, Cluster, Host, Lab, Link, SERVICE_PORT, VIP,
    wait_until,
};
use serde_json::Value;

use crate::common::fixture::WAIT_TIMEOUT;
use crate::common::should_skip;

/// Longer than `remote-timeout` and a fencing take together.
const OBSERVATION_PERIOD: Duration = Duration::from_secs(13);

/// The virtual IP and its service run on the remote node node4, and move to node5.
struct RemoteFixture<'a> {
    lab: &'a Lab,
    cluster: Cluster<'a>,
    probe: AvailabilityProbe,
}

impl<'a> RemoteFixture<'a> {
    fn new(lab: &'a Lab) -> Self {
        let cluster = Cluster::bootstrap_with(
            lab,
            BootstrapOptions { remotes: 2, ..BootstrapOptions::default() },
        )
        .unwrap();
        cluster.configure().unwrap();
        for host in &lab.hosts()[3..] {
            let last = 10 + host.number();
            cluster
                .add_remote(host, &format!("10.10.0.{last} networks=storage:10.10.1.{last}"))
                .unwrap();
        }
        let probe = lab.probe(format!("{VIP}:{SERVICE_PORT}").parse().unwrap()).unwrap();
        let fixture = Self { lab, cluster, probe };
        fixture.run("constraint location front prefers node4=200 node5=100");
        fixture.wait_for_service_on("node4");
        fixture
    }

    #[track_caller]
    fn run(&self, line: &str) -> String {
        self.cluster.run(self.cluster.first_powered_host().unwrap(), line).unwrap()
    }

    fn host(&self, name: &str) -> &'a Host {
        self.lab.host(name).unwrap()
    }

    fn remote_status(&self, name: &str) -> Value {
        let status =
            self.cluster.status(self.cluster.first_powered_host().unwrap()).unwrap_or_default();
        let remotes = status["remotes"].as_array().into_iter().flatten();
        remotes.into_iter().find(|it| it["name"] == name).cloned().unwrap_or_default()
    }

    #[track_caller]
    fn wait_for(&self, description: &str, mut predicate: impl FnMut() -> bool) {
        if let Err(error) = wait_until(description, WAIT_TIMEOUT, || Ok(predicate())) {
            let log =
                std::fs::read_to_string(self.host("node4").disk_path("/var/log/rota-remoted.log"));
            panic!(
                "{error}\n{}\n{}\n{}",
                self.run("status"),
                self.run("events --limit 40"),
                log.unwrap_or_default()
            );
        }
    }

    #[track_caller]
    fn wait_for_service_on(&self, name: &str) {
        self.wait_for(&format!("{name} serves"), || {
            self.probe.last_responder().as_deref() == Some(name)
        });
        self.run("wait --timeout 60");
    }

    fn gateway(&self) -> &'a Host {
        self.wait_for("node4 has a gateway", || self.remote_status("node4")["gateway"].is_string());
        self.host(self.remote_status("node4")["gateway"].as_str().unwrap())
    }

    /// The service keeps its process, and no remote host is rebooted.
    #[track_caller]
    fn assert_no_restart(&self, description: &str, fault: impl FnOnce()) {
        let state = || {
            (
                self.host("node4").sh("pgrep -f '[r]ota-lab-tool names 7778'").ok(),
                self.lab.boot_counts()[3..].to_vec(),
            )
        };
        let before = state();
        fault();
        std::thread::sleep(OBSERVATION_PERIOD);
        self.wait_for(&format!("all are online after: {description}"), || {
            ["node1", "node2", "node3", "node4", "node5"].iter().all(|node| {
                self.cluster
                    .state_of(node, self.host("node1"))
                    .is_ok_and(|it| it.as_deref() == Some("online"))
            })
        });
        assert_eq!(state(), before, "{description}\n{}", self.run("events --limit 60"));
    }

    /// node4 is fenced once, and the service runs on node5 until node4 is back.
    #[track_caller]
    fn assert_recovers(&self, description: &str, fault: impl FnOnce(&Host)) {
        // A lab host reboots before the recovery is complete.
        self.run("resource meta front resource-stickiness=1000");
        let (node4, boots, from) = (self.host("node4"), self.lab.boot_counts(), Instant::now());
        fault(node4);
        self.wait_for(&format!("recovery after: {description}"), || {
            self.probe.responders_since(from).contains(&"node5".into())
        });
        println!("{description}: recovered after {:.1} s", from.elapsed().as_secs_f64());
        self.wait_for("node4 is powered on again", || node4.boot_count() > boots[3]);
        self.lab.heal().unwrap();
        self.run("resource meta front resource-stickiness=");
        self.wait_for_service_on("node4");
        assert_eq!(
            self.lab.boot_counts(),
            [boots[0], boots[1], boots[2], boots[3] + 1, boots[4]],
            "{description}"
        );
    }
}

#[test]
fn losing_a_gateway_or_the_remote_daemon_restarts_nothing() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(5).unwrap();
    let fixture = RemoteFixture::new(&lab);
    fixture.assert_no_restart("gateway power cut", || fixture.gateway().power_off().unwrap());
    fixture.assert_no_restart("gateway frozen", || fixture.gateway().pause().unwrap());
    fixture.assert_no_restart("gateway in standby", || {
        let old = fixture.gateway().name();
        fixture.run(&format!("node standby {old}"));
        fixture.wait_for("node4 changes its gateway", || fixture.gateway().name() != old);
        fixture.run(&format!("node unstandby {old}"));
    });
    let signal = |name| {
        drop(
            fixture.host("node4").sh(&format!("pkill -{name} -f 'rota-remoted.* [r]un$'")).unwrap(),
        )
    };
    fixture.assert_no_restart("remote daemon killed, then restarted", || {
        signal("KILL");
        std::thread::sleep(Duration::from_secs(2));
        signal("HUP");
    });
    fixture.assert_no_restart("key rotation", || drop(fixture.run("cluster keys rotate")));
    fixture
        .host("node4")
        .sh("grep -q 'renewed the certificate' /var/log/rota-remoted.log")
        .unwrap();
}

#[test]
fn a_lost_remote_node_is_fenced_once_and_masakari_is_told() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(5).unwrap();
    let fixture = RemoteFixture::new(&lab);
    fixture.assert_recovers("power cut", |node4| node4.power_off().unwrap());
    fixture.assert_recovers("isolation", |node4| lab.isolate(node4).unwrap());
    fixture.assert_no_restart("storage network cut", || {
        fixture.wait_for("the storage network is up", || {
            fixture.remote_status("node4")["networks"]["storage"] == true
        });
        lab.cut(fixture.host("node4"), Link::Ring1).unwrap();
    });
    assert!(
        fixture
            .run("compat attrd_updater -Q -N node4 -n remote-network-storage")
            .contains("\"down\"")
    );
    fixture.assert_recovers("storage network lost, which now means fencing", |_| {
        drop(fixture.run("resource update node4 fence_when_lost=any"))
    });

    // The first request fails, and the notifier is restarted after the delivery.
    fixture.run("property set stonith-action=off");
    let (node1, notifier) = (
        fixture.host("node1"),
        concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../resource-agents/masakari/rota-masakari-notifier"
        ),
    );
    let start = format!(
        "PATH={}:$PATH setsid {notifier} --config-file /run/api.conf </dev/null >>/run/notifier.log 2>&1 &",
        fixture.cluster.program_path("")
    );
    node1.sh(&format!("touch /run/hold\n{MOCK_MASAKARI_SCRIPT}\n{start}")).unwrap();
    fixture.run("resource create notifier ocf:test:rota-masakari-notifier --disabled --force");
    lab.bmc_off(fixture.host("node4"));
    fixture.host("node4").power_off().unwrap();
    fixture.cluster.wait_state("node4", "unclean").unwrap();
    std::thread::sleep(OBSERVATION_PERIOD);
    let requests = || node1.sh("touch /run/requests; cat /run/requests").unwrap();
    assert_eq!(requests(), "", "Masakari was told before the fencing");
    fixture.run("stonith confirm node4 --force");
    let warns = || fixture.run("status").contains("Masakari has not accepted");
    fixture.wait_for("the status reports the missing notification", warns);
    node1.sh("rm /run/hold").unwrap();
    fixture.wait_for("the warning ends", || !warns());
    fixture.wait_for("the delivery is recorded", || {
        fixture.cluster.run(node1, "compat attrd_updater -Q -A -n masakari-notified").is_ok()
    });
    node1.sh("pkill -f '[r]ota-masakari-notifier'").unwrap();
    node1.sh(&start).unwrap();
    std::thread::sleep(Duration::from_secs(4));
    assert_eq!(
        requests().trim(),
        "/v1/notifications node4 STOPPED\n/v1/notifications node4 STOPPED",
        "{:?}",
        node1.sh("cat /run/notifier.log")
    );
}

const MOCK_MASAKARI_SCRIPT: &str = r#"printf '[api]\nauth_type = none\nendpoint = http://127.0.0.1:15868/v1\n' >/run/api.conf
cat >/run/masakari.py <<'END'
import http.server, json, os, time
codes = [503]
class Api(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["notification"]
        with open("/run/requests", "a") as log:
            print(self.path, body["hostname"], body["payload"]["event"], file=log)
        while os.path.exists("/run/hold"):
            time.sleep(0.1)
        self.send_response(codes.pop() if codes else 202)
        self.end_headers()
        self.wfile.write(b'{"notification": {"notification_uuid": "1"}}')
http.server.HTTPServer(("127.0.0.1", 15868), Api).serve_forever()
END
setsid python3 /run/masakari.py </dev/null >/dev/null 2>&1 &"#;

#[test]
fn a_remote_node_has_only_its_own_permissions_and_loses_them_when_removed() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(5).unwrap();
    let fixture = RemoteFixture::new(&lab);
    let node4 = fixture.host("node4");
    let on_n4 = |line: &str| fixture.cluster.run(node4, line);
    let cib = on_n4("compat cibadmin -Q").unwrap();
    assert!(
        cib.contains("IPaddr2") && !cib.contains("fence-n") && !cib.contains(BMC_PASSWORD),
        "{cib}"
    );
    assert!(on_n4("compat crm_mon -1").unwrap().contains("Started node4"));
    assert_eq!(on_n4("compat crm_node -n").unwrap().trim(), "node4");
    on_n4("compat attrd_updater -n rack -U 7").unwrap();
    assert!(fixture.run("compat attrd_updater -Q -N node4 -n rack").contains("\"7\""));
    assert!(on_n4("stonith config fence-node1 --show-secrets").is_err());
    for line in [
        "compat attrd_updater -N node5 -n rack -U 7",
        "compat attrd_updater -n terminate -U true",
        "node standby node1",
        "property set stonith-enabled=false --force",
        "resource disable front",
        "stonith fence node1",
        "stonith confirm node5 --force",
        "cluster token",
        "cluster token --remote node5",
        "history",
        "web",
    ] {
        let error = on_n4(line).expect_err(line).to_string();
        assert!(error.contains("a remote node may only"), "{error}");
    }
    let xml = fixture.run("compat crm_mon -X");
    assert!(
        xml.lines().any(|line| ["name=\"node4\"", "online=\"true\"", "type=\"remote\""]
            .iter()
            .all(|it| line.contains(it))),
        "{xml}"
    );

    let boots = lab.boot_counts();
    fixture.run("property set migration-limit=3");
    let changes = fixture.run("history --changes");
    let change = changes.lines().last().unwrap().split_whitespace().next().unwrap();
    fixture.run("cluster node remove-remote node4");
    fixture.wait_for_service_on("node5");
    fixture.wait_for("node4 is removed", || fixture.remote_status("node4").is_null());
    // The removal leaves no gap in the history of the configuration.
    fixture.run(&format!("history undo {change} --yes"));
    // The name is reused, and the old certificate is not valid for it.
    fixture.run("cluster node add-remote node4");
    let refusal = "grep -q 'not a remote node of the cluster' /var/log/rota-remoted.log";
    fixture.wait_for("node4 is refused", || node4.sh(refusal).is_ok());
    assert_eq!(
        (fixture.remote_status("node4")["state"].as_str(), lab.boot_counts()),
        (Some("offline"), boots)
    );
}

/// An init script for a machine of its own PID namespace.
const VM_INIT_SCRIPT: &str = r#"#!/bin/bash
case $1 in
start) setsid unshare --pid --fork --kill-child --mount-proc bash -c \
    'mount -t tmpfs run /run; mkdir /run/resource-agents; exec DAEMON --config /var/guest supervise' </dev/null >>/var/log/guest.log 2>&1 &
    echo $! >/run/vm.pid ;;
stop) [ ! -e /run/vm.pid ] || kill -9 "$(cat /run/vm.pid)"; rm -f /run/vm.pid ;;
status) [ -e /run/vm.pid ] || exit 3; kill -0 "$(cat /run/vm.pid)" || exit 1 ;;
esac
"#;

#[test]
fn a_guest_is_recovered_with_its_parent() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(1).unwrap();
    let cluster = Cluster::bootstrap(&lab).unwrap();
    let (host, daemon) = (lab.host("node1").unwrap(), cluster.program_path("rota-remoted"));
    let run = |line: &str| cluster.run(host, line).unwrap();
    host.sh(&format!(
        "cat >/etc/init.d/vm <<'END'\n{}END\nchmod 755 /etc/init.d/vm",
        VM_INIT_SCRIPT.replace("DAEMON", &daemon)
    ))
    .unwrap();
    run("property set stonith-enabled=false");
    run("resource create vm lsb:vm op monitor interval=1s --disabled");
    let join = run("cluster node add-guest g1 vm");
    host.sh(&join.replacen("rota-remoted", &format!("{daemon} --config /var/guest"), 1)).unwrap();
    run("resource create app ocf:heartbeat:Dummy op monitor interval=1s --disabled");
    run("constraint location app prefers g1");
    run("resource enable vm app");
    let runs_on = |node: &str| {
        let wanted = format!("Started {node}");
        let found =
            wait_until(&wanted, WAIT_TIMEOUT, || Ok(run("resource status app").contains(&wanted)));
        assert!(
            found.is_ok(),
            "{}{}{:?}",
            run("status"),
            run("events"),
            host.sh("cat /var/log/guest.log")
        );
        run("wait --timeout 60");
    };
    runs_on("g1");
    let incarnation =
        || cluster.status(host).unwrap()["remotes"][0]["life"].as_str().map(str::to_owned);
    let before = incarnation();
    host.sh("kill -9 $(cat /run/vm.pid)").unwrap();
    wait_until("the guest has rebooted", WAIT_TIMEOUT, || {
        Ok(incarnation().is_some() && incarnation() != before)
    })
    .unwrap();
    runs_on("g1");
    run("resource disable vm");
    runs_on("node1");
    run("resource enable vm");
    runs_on("g1");
    run("cluster node remove-guest g1");
    runs_on("node1");
    wait_until("g1 is removed", WAIT_TIMEOUT, || Ok(cluster.status(host)?["remotes"].is_null()))
        .unwrap();
}

#[test]
fn the_device_check_and_the_previews_cover_remote_nodes() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(5).unwrap();
    let fixture = RemoteFixture::new(&lab);
    let check =
        |subject| fixture.cluster.run(fixture.host("node1"), &format!("stonith check {subject}"));
    let found = check("node4").unwrap();
    assert!(found.contains("node4 can be fenced by 3 others"), "{found}");
    let refused =
        fixture.cluster.run(fixture.host("node1"), "property set remote-timeout=1s --dry-run");
    assert!(refused.unwrap_err().to_string().contains("at least 3s"));

    fixture.run("property set remote-fencing-rate=0");
    fixture.host("node4").power_off().unwrap();
    // Its BMC is right to report it as off, although the loss is not noticed yet.
    let found = check("fence-node4").unwrap();
    assert!(!found.contains("another host"), "{found}");
    fixture.wait_for("node4 is lost", || fixture.remote_status("node4")["state"] == "unclean");
    let preview = fixture.run("property set remote-fencing-rate=30 --dry-run");
    assert!(preview.contains("1 lost remote node"), "{preview}");
    let why = fixture.run("resource why vip");
    assert!(why.contains("node4 has no connection") && !why.contains("in maintenance"), "{why}");

    fixture.run("stonith update fence-node5 ip=10.10.9.14 --force");
    let found = check("node5").unwrap_err().to_string();
    assert!(found.contains("controls another host") && found.contains("exit status: 2"), "{found}");
}
