"""The alert rules and the dashboard's queries under promtool, with two clusters in one job."""

import json
import re
import subprocess
import tempfile
from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / "docs"
ON, OFF, RISING = "1x60", "0x60", "0+1x60"
ACTIVE = 'rota_resource_active{resource="db",node="n1",role="promoted"}'
UNPROMOTED = ACTIVE.replace("promoted", "unpromoted")
WANTED = 'rota_service_wanted{resource="db"}'
SERVING = 'rota_service_serving{resource="db"}'
AT_RISK = 'rota_resource_at_risk{resource="db",node="n1"}'
FENCEABLE = 'rota_node_fenceable{node="n1"}'
UNCLEAN = 'rota_node_state{node="n2",state="unclean"}'
HEALTHY = {
    "up": ON,
    "rota_quorum": ON,
    "rota_fencing_enabled": ON,
    "rota_health_status": OFF,
    "rota_maintenance_mode": OFF,
    'rota_node_state{node="n1",state="online"}': ON,
    'rota_resource_instances{resource="db"}': ON,
    WANTED: ON,
    SERVING: ON,
    ACTIVE: ON,
    FENCEABLE: ON,
}
DEAD = dict.fromkeys(HEALTHY, "1x5 stale") | {"up": "1x5 0x55"}
# How the cluster "faulty" differs from the cluster "sound", and all alerts that must fire.
CASES = [
    ({}, []),
    (DEAD, ["RotaClusterDown", "RotaTargetDown"]),
    ({"rota_quorum": OFF, UNCLEAN: ON, ACTIVE: OFF, SERVING: OFF}, ["RotaNoQuorum"]),
    ({UNCLEAN: ON}, ["RotaNodeGone"]),
    ({FENCEABLE: OFF, AT_RISK: ON}, ["RotaNodeUnfenceable"]),
    ({AT_RISK: ON}, ["RotaResourceAtRisk"]),
    ({'rota_node_loss_keeps_quorum{node="n1"}': OFF}, ["RotaNoSpareVote"]),
    ({"rota_maintenance_mode": ON, FENCEABLE: OFF, AT_RISK: ON}, ["RotaMaintenanceMode"]),
    ({"rota_warnings": ON, "rota_health_status": ON}, ["RotaStatusWarnings"]),
    ({"rota_warnings": ON}, []),  # A sound two-node cluster.
    ({'rota_fencing_stuck{node="n2"}': ON}, ["RotaFencingStuck"]),
    ({"rota_fencing_enabled": OFF}, ["RotaFencingOff"]),
    ({ACTIVE: "1x5 stale", SERVING: OFF}, ["RotaResourceDown"]),
    ({SERVING: OFF}, ["RotaResourceDown"]),  # The only instance has failed.
    ({ACTIVE: "1x5 stale", SERVING: OFF, WANTED: OFF}, []),  # Disabled, or at a standby site.
    ({ACTIVE: "1x5 stale", SERVING: OFF, UNPROMOTED: ON}, ["RotaNobodyPromoted"]),
    ({ACTIVE: "1x5 stale", UNPROMOTED: ON}, []),  # The replica at a standby site.
    ({'rota_resource_blocked{resource="db"}': ON}, ["RotaResourceBlocked"]),
    ({'rota_replica_diverged{node="n1"}': ON}, ["RotaReplicaDiverged"]),
    ({'rota_forked_stores{node="n1"}': ON}, ["RotaChangesLost"]),
    ({'rota_masakari_notification_pending{node="r1"}': ON}, ["RotaHostNotEvacuated"]),
    ({'rota_log_stalled{node="n1"}': ON}, ["RotaDiskStalled"]),
    ({"rota_log_errors_total": RISING}, ["RotaDiskErrors"]),
    ({'rota_operations_total{operation="start",outcome="failed"}': RISING}, ["RotaOperationsFail"]),
    ({'rota_link_up{peer="n2",link="0"}': OFF}, ["RotaLinkDown"]),
    ({'rota_alerts_total{alert="mail",outcome="failed"}': RISING}, ["RotaAlertAgentFails"]),
]


def series(cluster, metrics):
    for metric, values in metrics.items():
        name, _, own = metric.rstrip("}").partition("{")
        is_gauge = name != "up" and not name.endswith("_total")
        labels = [f'job="rota",instance="{cluster}1"', f'cluster="{cluster}"' * is_gauge, own]
        yield {"series": f"{name}{{{','.join(filter(None, labels))}}}", "values": values}


def case(sound, faulty, queries):
    return {
        "interval": "1m",
        "input_series": [*series("sound", HEALTHY | sound), *series("faulty", HEALTHY | faulty)],
        "promql_expr_test": [{"expr": text, "eval_time": "50m", "exp_samples": result} for text, result in queries],
    }


def alert_case(faults, alerts):
    cluster = {name: "" if name == "RotaTargetDown" else ',cluster="faulty"' for name in alerts}
    firing = [{"labels": f'{{alertname="{name}"{cluster[name]}}}', "value": 1} for name in alerts]
    return case({}, faults, [('count by (alertname, cluster) (ALERTS{alertstate="firing"})', firing)])


def dashboard_case():
    """No panel of a dead cluster shows the other cluster's data."""
    text = (DOCS / "metrics-dashboard.json").read_text().replace("$job", "rota").replace("$cluster", "faulty")
    queries = [
        (target["expr"], [{"labels": "{}", "value": 0}] if panel["title"] == "Quorum" else [])
        for panel in json.loads(text)["panels"]
        for target in panel["targets"]
    ]
    return case(dict.fromkeys(re.findall(r"rota_\w+", text), ON), DEAD, queries)


def main():
    rules = DOCS / "metrics-rules.yml"
    assert set(re.findall(r"- alert: (\w+)", rules.read_text())) == {name for _, names in CASES for name in names}
    tests = [alert_case(*it) for it in CASES] + [dashboard_case()]
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
        json.dump({"rule_files": [str(rules)], "tests": tests}, file)
        file.flush()
        subprocess.run(["promtool", "test", "rules", file.name], check=True)


if __name__ == "__main__":
    main()
