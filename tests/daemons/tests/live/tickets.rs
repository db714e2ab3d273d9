//! Tickets in the status and the history.

use std::time::{SystemTime, UNIX_EPOCH};

use super::Cluster;

/// Makes the call with which booth records a ticket. `flag` is `-g` or `-r`.
fn write_ticket(cluster: &Cluster, flag: &str, owner: i32, valid_s: i64) {
    let now =
        i64::try_from(SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs()).unwrap();
    cluster.run_ok(&format!(
        "compat crm_ticket -t T {flag} --force -S owner --attr-value={owner} -S expires --attr-value={} -S term -v1",
        now + valid_s
    ));
    cluster.run_ok("wait 60");
}

#[test]
fn status_and_history_show_the_owner_and_expiry_and_advise_no_grant() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.run_ok("resource create db ocf:shop:Db --force --disabled");
    cluster.run_ok("constraint ticket add T db loss-policy=stop");
    cluster.run_ok("resource enable db");

    write_ticket(&cluster, "-r", 77, 600);
    let status = cluster.run("status").1;
    assert!(status.contains("not granted here, owner 77, expiry "), "{status}");
    assert!(!status.contains("db is not running") && !status.contains("--grant"), "{status}");
    let json: serde_json::Value =
        serde_json::from_str(&cluster.run_ok("status --output-format json")).unwrap();
    assert_eq!(json["tickets"][0]["state"], "elsewhere");

    write_ticket(&cluster, "-g", 42, 600);
    write_ticket(&cluster, "-g", 42, -1);
    let status = cluster.run("status").1;
    assert!(
        status.contains("revoked, owner 42") && status.contains("db is not running"),
        "{status}"
    );
    assert!(!status.contains("--grant"), "{status}");

    // The history is written asynchronously.
    let history = (0..600).find_map(|_| {
        std::thread::sleep(std::time::Duration::from_millis(50));
        Some(cluster.run_ok("history --changes")).filter(|it| it.contains("because it expired"))
    });
    let history = history.unwrap();
    let lines: Vec<&str> = history.lines().filter(|line| line.contains("ticket T")).collect();
    let expected = [
        "not granted here, owner 77",
        "granted ticket T, owner 42, expires",
        "renewed",
        "expired at",
    ];
    assert_eq!(lines.len(), expected.len(), "{history}");
    assert!(lines.iter().zip(expected).all(|(line, text)| line.contains(text)), "{history}");
}
