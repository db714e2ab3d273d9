//! Test data that several modules use.

use rota_status::Status;

/// The report of a cluster with one resource.
pub fn status_report(local_node: &str, role: &str) -> Status {
    serde_json::from_value(serde_json::json!({
            "cluster": "shop", "via": local_node, "dc": "n1", "quorum": true, "fencing": false, "term": 1, "view": 1,
            "nodes": [{"id": 1, "name": "n1", "state": "online", "votes": true, "life": null}],
            "resources": [{"id": "vip", "agent": "ocf:t:D", "parents": [], "role": role, "nodes": [],
                "failed": false, "managed": true, "blocked": false}],
            "failures": [], "fencing_history": [], "fencing_now": [], "pending": [], "warnings": []
        }))
        .expect("a report")
}
