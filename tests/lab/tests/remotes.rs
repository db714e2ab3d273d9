//! Three members and two remote nodes, with real daemons and BMCs.

use std::time::{Duration, Instant};

use rota_lab::{
    BMC_PASSWORD, Cluster, Founding, Host, Lab, Link, Probe, SERVICE_PORT, VIP, wait_until,
};
use serde_json::Value;

use crate::common::life::SOON;
use crate::common::skipped;

/// Longer than `remote-timeout` and a fencing take together.
const QUIET: Duration = Duration::from_secs(9);

/// The virtual IP and its service run on the remote node node4, and move to node5.
struct Site<'a> {
    lab: &'a Lab,
    cluster: Cluster<'a>,
    probe: Probe,
}

impl<'a> Site<'a> {
    fn new(lab: &'a Lab) -> Self {
        let cluster =
            Cluster::form_as(lab, Founding { remotes: 2, ..Founding::default() }).unwrap();
        cluster.configure().unwrap();
        for host in &lab.hosts()[3..] {
            let last = 10 + host.number();
            cluster
                .add_remote(host, &format!("10.10.0.{last} networks=storage:10.10.1.{last}"))
                .unwrap();
        }
        let probe = lab.probe(format!("{VIP}:{SERVICE_PORT}").parse().unwrap()).unwrap();
        let site = Self { lab, cluster, probe };
        site.run("constraint location front prefers node4=200 node5=100");
        site.serves_on("node4");
        site
    }

    #[track_caller]
    fn run(&self, line: &str) -> String {
        self.cluster.run(self.cluster.first().unwrap(), line).unwrap()
    }

    fn host(&self, name: &str) -> &'a Host {
        self.lab.host(name).unwrap()
    }

    fn remote(&self, name: &str) -> Value {
        let status = self.cluster.status(self.cluster.first().unwrap()).unwrap_or_default();
        let remotes = status["remotes"].as_array().into_iter().flatten();
        remotes.into_iter().find(|it| it["name"] == name).cloned().unwrap_or_default()
    }

    #[track_caller]
    fn until(&self, what: &str, mut is_so: impl FnMut() -> bool) {
        if let Err(error) = wait_until(what, SOON, || Ok(is_so())) {
            let log = std::fs::read_to_string(self.host("node4").disk("/var/log/rota-remoted.log"));
            panic!(
                "{error}\n{}\n{}\n{}",
                self.run("status"),
                self.run("events --limit 40"),
                log.unwrap_or_default()
            );
        }
    }

    #[track_caller]
    fn serves_on(&self, name: &str) {
        self.until(&format!("{name} serves"), || self.probe.holder().as_deref() == Some(name));
        self.run("wait --timeout 60");
    }

    fn gateway(&self) -> &'a Host {
        self.until("node4 has a gateway", || self.remote("node4")["gateway"].is_string());
        self.host(self.remote("node4")["gateway"].as_str().unwrap())
    }

    /// The service keeps its process, and no remote host is rebooted.
    #[track_caller]
    fn is_harmless(&self, what: &str, fault: impl FnOnce()) {
        let state = || {
            (
                self.host("node4").sh("pgrep -f '[r]ota-lab-tool names 7778'").ok(),
                self.lab.boots()[3..].to_vec(),
            )
        };
        let before = state();
        fault();
        std::thread::sleep(QUIET);
        self.until(&format!("all are online after: {what}"), || {
            ["node1", "node2", "node3", "node4", "node5"].iter().all(|node| {
                self.cluster
                    .state_of(node, self.host("node1"))
                    .is_ok_and(|it| it.as_deref() == Some("online"))
            })
        });
        assert_eq!(state(), before, "{what}\n{}", self.run("events --limit 60"));
    }

    /// node4 is fenced once, and the service runs on node5 until node4 is back.
    #[track_caller]
    fn is_recovered(&self, what: &str, fault: impl FnOnce(&Host)) {
        // A lab host reboots before the recovery is complete.
        self.run("resource meta front resource-stickiness=1000");
        let (node4, boots, from) = (self.host("node4"), self.lab.boots(), Instant::now());
        fault(node4);
        self.until(&format!("recovery after: {what}"), || {
            self.probe.seen_since(from).contains(&"node5".into())
        });
        println!("{what}: recovered after {:.1} s", from.elapsed().as_secs_f64());
        self.until("node4 is powered on again", || node4.boots() > boots[3]);
        self.lab.heal().unwrap();
        self.run("resource meta front resource-stickiness=");
        self.serves_on("node4");
        assert_eq!(
            self.lab.boots(),
            [boots[0], boots[1], boots[2], boots[3] + 1, boots[4]],
            "{what}"
        );
    }
}

#[test]
fn losing_a_gateway_or_the_remote_daemon_restarts_nothing() {
    if skipped() {
        return;
    }
    let lab = Lab::up(5).unwrap();
    let site = Site::new(&lab);
    site.is_harmless("gateway power cut", || site.gateway().power_off().unwrap());
    site.is_harmless("gateway frozen", || site.gateway().pause().unwrap());
    site.is_harmless("gateway in standby", || {
        let old = site.gateway().name();
        site.run(&format!("node standby {old}"));
        site.until("node4 changes its gateway", || site.gateway().name() != old);
        site.run(&format!("node unstandby {old}"));
    });
    let signal = |name| {
        drop(site.host("node4").sh(&format!("pkill -{name} -f 'rota-remoted.* [r]un$'")).unwrap())
    };
    site.is_harmless("remote daemon killed, then restarted", || {
        signal("KILL");
        std::thread::sleep(Duration::from_secs(2));
        signal("HUP");
    });
    site.is_harmless("key rotation", || drop(site.run("cluster keys rotate")));
    site.host("node4").sh("grep -q 'renewed the certificate' /var/log/rota-remoted.log").unwrap();
}

#[test]
fn a_lost_remote_node_is_fenced_once_and_masakari_is_told() {
    if skipped() {
        return;
    }
    let lab = Lab::up(5).unwrap();
    let site = Site::new(&lab);
    site.is_recovered("power cut", |node4| node4.power_off().unwrap());
    site.is_recovered("isolation", |node4| lab.isolate(node4).unwrap());
    site.is_harmless("storage network cut", || {
        site.until("the storage network is up", || {
            site.remote("node4")["networks"]["storage"] == true
        });
        lab.cut(site.host("node4"), Link::Ring1).unwrap();
    });
    assert!(
        site.run("compat attrd_updater -Q -N node4 -n remote-network-storage").contains("\"down\"")
    );
    site.is_recovered("storage network lost, which now means fencing", |_| {
        drop(site.run("resource update node4 fence_when_lost=any"))
    });

    // The first request fails, and the notifier is restarted after the delivery.
    site.run("property set stonith-action=off");
    let (node1, notifier) = (
        site.host("node1"),
        concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../resource-agents/masakari/rota-masakari-notifier"
        ),
    );
    let start = format!(
        "PATH={}:$PATH setsid {notifier} --config-file /run/api.conf </dev/null >>/run/notifier.log 2>&1 &",
        site.cluster.program("")
    );
    node1.sh(&format!("touch /run/hold\n{MASAKARI}\n{start}")).unwrap();
    site.run("resource create notifier ocf:test:rota-masakari-notifier --disabled --force");
    lab.bmc_off(site.host("node4"));
    site.host("node4").power_off().unwrap();
    site.cluster.wait_state("node4", "unclean").unwrap();
    std::thread::sleep(QUIET);
    let requests = || node1.sh("touch /run/requests; cat /run/requests").unwrap();
    assert_eq!(requests(), "", "Masakari was told before the fencing");
    site.run("stonith confirm node4 --force");
    let warns = || site.run("status").contains("Masakari has not accepted");
    site.until("the status reports the missing notification", warns);
    node1.sh("rm /run/hold").unwrap();
    site.until("the warning ends", || !warns());
    site.until("the delivery is recorded", || {
        site.cluster.run(node1, "compat attrd_updater -Q -A -n masakari-notified").is_ok()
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

const MASAKARI: &str = r#"printf '[api]\nauth_type = none\nendpoint = http://127.0.0.1:15868/v1\n' >/run/api.conf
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
    if skipped() {
        return;
    }
    let lab = Lab::up(5).unwrap();
    let site = Site::new(&lab);
    let node4 = site.host("node4");
    let on_n4 = |line: &str| site.cluster.run(node4, line);
    let cib = on_n4("compat cibadmin -Q").unwrap();
    assert!(
        cib.contains("IPaddr2") && !cib.contains("fence-n") && !cib.contains(BMC_PASSWORD),
        "{cib}"
    );
    assert!(on_n4("compat crm_mon -1").unwrap().contains("Started node4"));
    assert_eq!(on_n4("compat crm_node -n").unwrap().trim(), "node4");
    on_n4("compat attrd_updater -n rack -U 7").unwrap();
    assert!(site.run("compat attrd_updater -Q -N node4 -n rack").contains("\"7\""));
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
    let xml = site.run("compat crm_mon -X");
    assert!(
        xml.lines().any(|line| ["name=\"node4\"", "online=\"true\"", "type=\"remote\""]
            .iter()
            .all(|it| line.contains(it))),
        "{xml}"
    );

    let boots = lab.boots();
    site.run("property set migration-limit=3");
    let changes = site.run("history --changes");
    let change = changes.lines().last().unwrap().split_whitespace().next().unwrap();
    site.run("cluster node remove-remote node4");
    site.serves_on("node5");
    site.until("node4 is removed", || site.remote("node4").is_null());
    // The removal leaves no gap in the history of the configuration.
    site.run(&format!("history undo {change} --yes"));
    // The name is reused, and the old certificate is not valid for it.
    site.run("cluster node add-remote node4");
    let refusal = "grep -q 'not a remote node of the cluster' /var/log/rota-remoted.log";
    site.until("node4 is refused", || node4.sh(refusal).is_ok());
    assert_eq!((site.remote("node4")["state"].as_str(), lab.boots()), (Some("offline"), boots));
}

/// An init script for a machine of its own PID namespace.
const VM: &str = r#"#!/bin/bash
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
    if skipped() {
        return;
    }
    let lab = Lab::up(1).unwrap();
    let cluster = Cluster::form(&lab).unwrap();
    let (host, daemon) = (lab.host("node1").unwrap(), cluster.program("rota-remoted"));
    let run = |line: &str| cluster.run(host, line).unwrap();
    host.sh(&format!(
        "cat >/etc/init.d/vm <<'END'\n{}END\nchmod 755 /etc/init.d/vm",
        VM.replace("DAEMON", &daemon)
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
        let found = wait_until(&wanted, SOON, || Ok(run("resource status app").contains(&wanted)));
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
    let life = || cluster.status(host).unwrap()["remotes"][0]["life"].as_str().map(str::to_owned);
    let before = life();
    host.sh("kill -9 $(cat /run/vm.pid)").unwrap();
    wait_until("the guest has rebooted", SOON, || Ok(life().is_some() && life() != before))
        .unwrap();
    runs_on("g1");
    run("resource disable vm");
    runs_on("node1");
    run("resource enable vm");
    runs_on("g1");
    run("cluster node remove-guest g1");
    runs_on("node1");
    wait_until("g1 is removed", SOON, || Ok(cluster.status(host)?["remotes"].is_null())).unwrap();
}

#[test]
fn the_device_check_and_the_previews_cover_remote_nodes() {
    if skipped() {
        return;
    }
    let lab = Lab::up(5).unwrap();
    let site = Site::new(&lab);
    let check = |subject| site.cluster.run(site.host("node1"), &format!("stonith check {subject}"));
    let found = check("node4").unwrap();
    assert!(found.contains("node4 can be fenced by 3 others"), "{found}");
    let refused = site.cluster.run(site.host("node1"), "property set remote-timeout=1s --dry-run");
    assert!(refused.unwrap_err().to_string().contains("at least 3s"));

    site.run("property set remote-fencing-rate=0");
    site.host("node4").power_off().unwrap();
    // Its BMC is right to report it as off, although the loss is not noticed yet.
    let found = check("fence-node4").unwrap();
    assert!(!found.contains("another host"), "{found}");
    site.until("node4 is lost", || site.remote("node4")["state"] == "unclean");
    let preview = site.run("property set remote-fencing-rate=30 --dry-run");
    assert!(preview.contains("1 lost remote node"), "{preview}");
    let why = site.run("resource why vip");
    assert!(why.contains("node4 has no connection") && !why.contains("in maintenance"), "{why}");

    site.run("stonith update fence-node5 ip=10.10.9.14 --force");
    let found = check("node5").unwrap_err().to_string();
    assert!(found.contains("controls another host") && found.contains("exit status: 2"), "{found}");
}
