//! Cluster-wide daemon settings, and backups.

use std::os::unix::fs::PermissionsExt as _;

use super::Cluster;

const SECRET: &str = "S3cr3tXYZ42";

#[test]
fn detection_time_is_set_in_rota_and_pcs_syntax() {
    let Some(cluster) = Cluster::start() else { return };
    assert!(cluster.run_ok("cluster timing").contains("8s of silence, by default"));
    assert!(cluster.run_ok("cluster timing 5s").contains("5s of silence, on all nodes"));
    assert!(cluster.run_ok("cluster timing 0.4s").contains("400ms of silence"));
    assert!(cluster.run_ok("cluster timing 120s").contains("120s of silence"));
    cluster.run_ok("cluster timing 5s");
    cluster.assert_fails("cluster timing 121s", "and 120 s");
    cluster.assert_fails("cluster config update totem token=100", "between 200 ms");
    cluster.assert_fails("cluster config update totem token=3000 join=50", "Nothing was changed");
    assert!(cluster.run_ok("cluster config --config etc").contains("token: 5000"));
    assert!(cluster.run_ok("cluster config update totem token=1500").contains("1.5s"));
    assert!(cluster.run_ok("cluster timing default").contains("8s of silence"));
    let level = format!("is at feature level {}.", rota_protocol::level::LATEST);
    assert!(cluster.run_ok("upgrade status").contains(&level));
}

#[test]
fn the_detection_time_in_effect_reaches_the_corosync_tools() {
    let Some(cluster) = Cluster::with_tools() else { return };
    let token = "corosync-cmapctl -g runtime.config.totem.token";
    assert!(cluster.run_as_agent(token).1.contains("= 8000"));

    let Some(cluster) = Cluster::with_settings("timing.lost_after_ms = 900\n") else { return };
    let output = cluster.run_ok("cluster timing");
    assert!(output.contains("900ms of silence, according to this host's"), "{output}");
}

#[test]
fn a_watchdog_wait_that_the_detection_time_lengthens_is_announced() {
    let Some(cluster) = Cluster::start() else { return };
    let set = |time: &str| cluster.run_ok(&format!("property set stonith-watchdog-timeout={time}"));
    assert!(!set("30s").contains("will wait"));
    let output = set("10s");
    assert!(output.contains("watchdog fencing will wait 28s"), "{output}");
    let output = cluster.run_ok("cluster timing");
    assert!(output.contains("timeout is 12s, and watchdog fencing waits 28s, longer"), "{output}");
    let output = cluster.run_ok("cluster timing 0.4s");
    assert!(output.contains("timeout is 4s, and watchdog fencing waits 10s."), "{output}");
}

#[test]
fn unsupported_features_are_refused_with_advice() {
    let Some(cluster) = Cluster::start() else { return };
    for (line, way) in [
        ("quorum update two_node=1", "auto_tie_breaker"),
        ("quorum update wait_for_all=0 last_man_standing=1", "dc-deadtime"),
        ("quorum expected-votes 2", "cluster recover"),
        ("quorum device add model net host=q algorithm=ffsplit", "rota-arbiter"),
        ("qdevice setup model net --enable --start", "rota-arbiter"),
        ("quorum unblock --force", "it has quorum"),
        ("cluster node rename-corosync n1 n9", "node rename OLD NEW"),
        ("cluster link update 0 options transport=sctp", "link_priority"),
        ("cluster link add n1=127.0.0.2 options ping_interval=5", "link remove"),
        ("cluster config update transport ip_version=ipv4", "link remove"),
    ] {
        cluster.assert_fails(line, way);
    }
}

#[test]
fn slow_backup_is_encrypted_and_restores_into_another_cluster() {
    let (Some(old), Some(new)) = (Cluster::start(), Cluster::start()) else { return };
    let port = format!("127.0.0.1:{}", rota_test_programs::reserve_port());
    old.run_ok(&format!("cluster link add n1={port} options link_priority=7"));
    old.run_ok("cluster timing 3s");
    old.run_ok("cluster config update transport link_mode=active");
    let again = old.run_ok("cluster config --output-format cmd --config etc");
    assert!(again.contains("link_priority=7") && again.contains("token=3000"), "{again}");
    let output = old.run_ok("cluster config --output-format json --config etc");
    assert!(output.contains(r#""link_priority": "7""#) && output.contains(r#""token": "3000""#));
    old.run_ok(&format!(
        "stonith create f fence_rota_ipmi ip=127.0.0.1 username=u password={SECRET} pcmk_host_list=n1 --disabled"
    ));
    let args = "--passphrase-file words --config etc";
    std::fs::write(old.path("words"), "right horse\n").unwrap();
    old.assert_fails("config backup all --config etc", "no backup passphrase");
    old.run_ok(&format!("config backup all {args}"));
    old.assert_fails(&format!("config backup all {args}"), "--force");
    let file = std::fs::read(old.path("all")).unwrap();
    assert!(!String::from_utf8_lossy(&file).contains(SECRET));
    assert_eq!(old.path("all").metadata().unwrap().permissions().mode() & 0o077, 0);
    let config = old.run_ok("config --show-secrets --output-format cmd");
    assert!(config.contains(SECRET), "{config}");
    old.run_ok("property set batch-limit=7");
    old.assert_fails(&format!("config restore all {args}"), "differs from the cluster");
    drop(old);

    std::fs::write(new.path("all"), file).unwrap();
    std::fs::write(new.path("words"), "wrong horse\n").unwrap();
    new.assert_fails(&format!("config restore all {args}"), "passphrase is wrong");
    std::fs::write(new.path("words"), "right horse\n").unwrap();
    assert!(new.run_ok(&format!("config restore all --dry-run {args}")).contains("cluster setup"));
    assert!(!new.run_ok("config").contains("fence_rota_ipmi"));
    new.run_ok(&format!("config restore all {args}"));
    assert_eq!(new.run_ok("config --show-secrets --output-format cmd"), config);
    let links = new.run_ok("cluster config --config etc");
    assert!(links.contains(&port.to_string()) && links.contains("token: 3000"), "{links}");
    assert!(links.contains("link_mode: active") && again.contains("link_mode=active"), "{links}");
}

#[test]
fn a_comment_is_not_taken_for_the_passphrase() {
    let Some(cluster) = Cluster::start() else { return };
    std::fs::write(cluster.path("pass"), "# backup\nsecret\n").unwrap();
    cluster.assert_fails("config backup b --config etc --passphrase-file pass", "comment");
}
