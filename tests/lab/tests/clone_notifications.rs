//! Real services whose agents rely on notifications and write attributes during actions.

use std::time::Duration;

use rota_lab::{Cluster, Host, Lab, wait_until};

use crate::common::{should_skip, skip::record_skip, start_vip_cluster};

/// Generous, as agents boot slowly on a busy machine: these tests prove that it happens.
const WAIT_TIMEOUT: Duration = Duration::from_secs(60);
const KEY_COUNT: u32 = 2_000;
const REDIS: &str = "ocf:heartbeat:redis";
const STATEFUL: &str = "ocf:pacemaker:Stateful";
/// Makes Redis reachable by other hosts, and its acknowledged writes durable.
const REDIS_CONF: &str = "bind 0.0.0.0
protected-mode no
port 6379
dir /var/lib/redis
appendonly yes
appendfsync always
";

/// The agent points the replicas at the promoted one in their post-promote notification, and
/// nowhere else: without it the next failover promotes an empty database.
#[test]
fn redis_replicas_follow_the_promoted_instance_and_no_key_is_lost() {
    if should_skip()
        || skip_if_missing(&["/usr/bin/redis-server", "/usr/lib/ocf/resource.d/heartbeat/redis"])
    {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, _, _) = start_vip_cluster(&lab);
    for host in lab.hosts() {
        host.sh(&format!("cat > /etc/redis/redis.conf <<'END'\n{REDIS_CONF}END")).unwrap();
        host.sh("mkdir -p /var/lib/redis; chown -R redis: /var/lib/redis").unwrap();
    }
    let monitors = "op monitor interval=3s role=Promoted op monitor interval=4s role=Unpromoted";
    let args: Vec<&str> = ["redis", REDIS].into_iter().chain(monitors.split(' ')).collect();
    create_promotable(&cluster, &args);
    let first = wait_for_two_replicas(&lab, &cluster);
    write_keys(lab.host(&first).unwrap());

    lab.host(&first).unwrap().sh("kill -9 $(cat /run/redis/redis-server.pid)").unwrap();
    let second = wait_for_two_replicas(&lab, &cluster);
    println!("kill -9: {first} -> {second}");
    assert_eq!(key_count(lab.host(&second).unwrap()), KEY_COUNT, "after kill -9");

    lab.host(&second).unwrap().power_off().unwrap();
    wait_for_rejoin(&lab, &cluster, &second);
    let third = wait_for_two_replicas(&lab, &cluster);
    println!("power-cut: {second} -> {third}");
    for host in lab.hosts() {
        assert_eq!(key_count(host), KEY_COUNT, "on {} after the power-cut", host.name());
    }
}

/// The number and order match Pacemaker 2.1.5, and a planned stop records no failure.
#[test]
fn all_clone_instances_are_notified_of_each_action() {
    if should_skip() || skip_if_missing(&["/usr/lib/ocf/resource.d/pacemaker/Stateful"]) {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, _, _) = start_vip_cluster(&lab);
    create_promotable(&cluster, &["st", STATEFUL, "envfile=/var/log/st.env"]);
    let up = ["start", "post-start", "pre-promote", "post-promote"];
    let down = ["pre-demote", "post-demote", "pre-stop", "stop"];
    for round in 1..=3 {
        wait_until("one is promoted", WAIT_TIMEOUT, || {
            Ok(promoted_nodes(&cluster, "st")?.len() == 1)
        })
        .unwrap();
        wait_idle(&cluster);
        let holder = promoted_nodes(&cluster, "st").unwrap().remove(0);
        for host in lab.hosts() {
            assert_eq!(
                take_agent_actions(host),
                expected_calls(&up, "promote", host.name() == holder),
                "round {round}"
            );
        }
        set_state(&cluster, "disable");
        for host in lab.hosts() {
            assert_eq!(
                take_agent_actions(host),
                expected_calls(&down, "demote", host.name() == holder),
                "round {round}"
            );
        }
        let status = cluster.status(cluster.first_powered_host().unwrap()).unwrap();
        assert_eq!(status["failures"].as_array().map(Vec::len), Some(0), "{status:#}");
        set_state(&cluster, "enable");
    }
}

/// Compares all calls and their environments with Pacemaker 2.1.5's, for a promotable clone that is created, demoted
/// and promoted again. Consecutive duplicates count once: monitors, and notifications that Pacemaker repeats after an
/// aborted transition.
#[test]
fn agent_calls_match_those_of_pacemaker() {
    if should_skip() || skip_if_missing(&["/usr/lib/ocf/resource.d/pacemaker/Stateful"]) {
        return;
    }
    let lab = Lab::start(1).unwrap();
    let cluster = Cluster::bootstrap(&lab).unwrap();
    let only = &lab.hosts()[0];
    let options = "envfile=/var/log/st.env op monitor interval=10s role=Promoted promotable \
                   notify=true clone-max=1 --no-default-ops";
    let create = ["resource", "create", "st", STATEFUL];
    run(&cluster, &create.into_iter().chain(options.split_whitespace()).collect::<Vec<_>>());
    let is_promoted = || Ok(promoted_nodes(&cluster, "st")?.len() == 1);
    wait_until("it is promoted", WAIT_TIMEOUT, is_promoted).unwrap();
    wait_idle(&cluster);
    run(&cluster, &["resource", "ban", "st-clone", only.name(), "--promoted"]);
    wait_idle(&cluster);
    run(&cluster, &["resource", "clear", "st-clone"]);
    wait_until("it is promoted again", WAIT_TIMEOUT, is_promoted).unwrap();
    wait_idle(&cluster);
    let called = parse_agent_calls(&only.sh("cat /var/log/st.env").unwrap(), only.name());
    let expected = include_str!("golden/notifications.txt");
    let expected: Vec<&str> = expected.split_inclusive("\n\n").collect();
    for (number, (ours, theirs)) in called.iter().zip(&expected).enumerate() {
        assert_eq!(ours, theirs, "call {number}");
    }
    assert_eq!(called.len(), expected.len());
}

/// The calls in the agent's log with their `OCF_` variables, without consecutive duplicates.
fn parse_agent_calls(log: &str, host: &str) -> Vec<String> {
    let mut calls: Vec<String> = log
        .split("### ")
        .filter_map(|call| {
            let (head, environment) = call.split_once('\n')?;
            let action = head.split_once(" @")?.0;
            let is_ours =
                |line: &&str| line.starts_with("OCF_") && !line.starts_with("OCF_RESKEY_envfile=");
            let mut lines: Vec<&str> = environment.lines().filter(is_ours).collect();
            lines.sort_unstable();
            Some(format!("{action}\n{}\n\n", lines.join("\n")).replace(host, "n1"))
        })
        .collect();
    calls.dedup();
    calls
}

/// The expected calls of an instance: the notifications, and the action itself if `runs_action` is set.
fn expected_calls(notifications: &[&str], action: &str, runs_action: bool) -> Vec<String> {
    let before = format!("pre-{action}");
    let mut all = Vec::new();
    for one in notifications {
        all.push((*one).to_owned());
        if runs_action && *one == before {
            all.push(action.to_owned());
        }
    }
    all
}

/// The agent's actions on a host since the last call, except monitors.
fn take_agent_actions(host: &Host) -> Vec<String> {
    let awk_script = "/^### [a-z]+ @/ { action = $2; kind = of = \"\" }
        /_notify_type=/ { split($0, word, \"=\"); kind = word[2] }
        /_notify_operation=/ { split($0, word, \"=\"); of = word[2] }
        /^###$/ { print action == \"notify\" ? kind \"-\" of : action }";
    let text =
        host.sh(&format!("awk '{awk_script}' /var/log/st.env; : > /var/log/st.env")).expect("log");
    text.lines().filter(|line| *line != "monitor").map(str::to_owned).collect()
}

/// The fenced host boots and joins again.
fn wait_for_rejoin(lab: &Lab, cluster: &Cluster<'_>, name: &str) {
    let host = lab.host(name).expect("host");
    wait_until("the fenced host is switched on again", WAIT_TIMEOUT, || Ok(host.is_on()))
        .expect("on");
    cluster
        .wait_online(cluster.first_powered_host().expect("a host"), lab.hosts().len())
        .expect("online");
    wait_idle(cluster);
}

fn skip_if_missing(files: &[&str]) -> bool {
    let missing = files.iter().find(|file| !std::path::Path::new(file).exists());
    record_skip(missing.map(|file| format!("needs {file}")))
}

fn create_promotable(cluster: &Cluster<'_>, definition: &[&str]) {
    let args = [&["resource", "create"], definition, &["promotable", "notify=true"]].concat();
    run(cluster, &args);
    wait_idle(cluster);
}

fn set_state(cluster: &Cluster<'_>, verb: &str) {
    run(cluster, &["resource", verb, "st-clone"]);
    wait_idle(cluster);
}

fn run(cluster: &Cluster<'_>, args: &[&str]) {
    let args: Vec<String> = args.iter().map(|word| (*word).to_owned()).collect();
    cluster.run_rota(cluster.first_powered_host().expect("a host"), &args).expect("accepted");
}

fn wait_idle(cluster: &Cluster<'_>) {
    cluster.settle(cluster.first_powered_host().expect("a host")).expect("idle");
}

/// Where instances of a resource are promoted, as the first host sees it.
fn promoted_nodes(cluster: &Cluster<'_>, resource: &str) -> anyhow::Result<Vec<String>> {
    let status = cluster.status(cluster.first_powered_host()?)?;
    let all = status["resources"].as_array().into_iter().flatten();
    let ours = all.filter(|one| {
        let id = one["id"].as_str().unwrap_or_default();
        id.split(':').next() == Some(resource)
            && one["role"] == "Promoted"
            && one["failed"] == false
    });
    let nodes = ours.flat_map(|one| one["nodes"].as_array().into_iter().flatten());
    Ok(nodes.filter_map(|node| node.as_str().map(str::to_owned)).collect())
}

/// The one promoted instance, once both others replicate from it.
fn wait_for_two_replicas(lab: &Lab, cluster: &Cluster<'_>) -> String {
    let mut holder = String::new();
    wait_until("the promoted database has two replicas", WAIT_TIMEOUT, || {
        let Ok([one]) = promoted_nodes(cluster, "redis")?.try_into().map(|one: [String; 1]| one)
        else {
            return Ok(false);
        };
        let host = lab.host(&one)?;
        let state = host.sh("redis-cli info replication").unwrap_or_default();
        holder = one;
        // A replica counts from its first handshake; "online" is when it has the data.
        Ok(state.contains("role:master") && state.matches("state=online").count() == 2)
    })
    .expect("replication");
    // Notifications of the promotion may still be going on.
    wait_idle(cluster);
    holder
}

/// Written, and acknowledged by both replicas.
fn write_keys(host: &Host) {
    let line = format!(
        "{{ for n in $(seq {KEY_COUNT}); do echo SET k$n $n; done; echo WAIT 2 10000; }} | redis-cli"
    );
    let answers = host.sh(&line).expect("written");
    assert_eq!(answers.lines().filter(|line| *line == "OK").count(), KEY_COUNT as usize);
    assert_eq!(answers.lines().last(), Some("2"), "replicas that have all of it");
}

fn key_count(host: &Host) -> u32 {
    host.sh("redis-cli dbsize").expect("answers").trim().parse().expect("a number")
}
