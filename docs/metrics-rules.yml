# Prometheus alerting rules. The job "rota" must scrape every node (docs/metrics.md).
# Node and resource rules use only nodes with quorum, because an isolated node reports stale state.
# Counters have no cluster label; their rules take it from rota_quorum.
groups:
  - name: rota
    rules:
      - alert: RotaNoQuorum
        expr: max by (cluster) (rota_quorum{job="rota"}) == 0 or absent(rota_quorum{job="rota"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: no node has quorum, so resources cannot be recovered."
      # A dead node exports no cluster label, so the name comes from earlier samples.
      - alert: RotaClusterDown
        expr: |
          group by (cluster) (last_over_time(rota_quorum{job="rota"}[1d]) unless on (instance) rota_quorum{job="rota"})
          unless on (cluster) rota_quorum{job="rota"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: no node answers."
          description: "Check the power and the network of its hosts."
      - alert: RotaTargetDown
        expr: up{job="rota"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "rotad on {{ $labels.instance }} cannot be scraped."
          description: "systemctl status rotad"
      - alert: RotaNodeUnfenceable
        expr: min by (cluster, node) (rota_node_fenceable{job="rota"} unless on (instance) rota_maintenance_mode{job="rota"} == 1) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.node }} cannot be fenced."
          description: "rota stonith check {{ $labels.node }}"
      - alert: RotaNoSpareVote
        expr: min by (cluster) (rota_node_loss_keeps_quorum{job="rota"}) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: the loss of one more node would end quorum."
          description: "rota health"
      - alert: RotaResourceAtRisk
        expr: max by (cluster, resource, node) (rota_resource_at_risk{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) unless on (cluster, node) rota_node_fenceable{job="rota"} == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.resource }} would stay down if {{ $labels.node }} failed."
          description: "rota health"
      - alert: RotaMaintenanceMode
        expr: max by (cluster) (rota_maintenance_mode{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} is in maintenance mode, so no failure is recovered."
          description: "rota property set maintenance-mode=false"
      - alert: RotaStatusWarnings
        expr: max by (cluster) (rota_warnings{job="rota"} unless on (instance) rota_health_status{job="rota"} == 0) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has warnings."
          description: "rota status"
      - alert: RotaNodeGone
        expr: max by (cluster, node) (rota_node_state{job="rota", state=~"offline|unclean"} and on (instance) rota_quorum{job="rota"} == 1) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.node }} has been offline or unclean for two minutes."
      - alert: RotaFencingStuck
        expr: max by (cluster, node) (rota_fencing_stuck{job="rota"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: fencing of {{ $labels.node }} failed; its resources cannot be recovered."
          description: "After verifying that the node is powered off: rota stonith confirm {{ $labels.node }} --i-verified-it-is-off"
      - alert: RotaFencingOff
        expr: max by (cluster) (rota_fencing_enabled{job="rota"}) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: fencing is disabled, so split brain is possible."
      - alert: RotaResourceDown
        expr: |
          max by (cluster, resource) (rota_service_wanted{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) == 1
          unless on (cluster, resource) max by (cluster, resource) (rota_service_serving{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) == 1
          unless on (cluster, resource) max by (cluster, resource) (rota_resource_active{job="rota", role="unpromoted"} and on (instance) rota_quorum{job="rota"} == 1) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.resource }} is not working on any node."
          description: "rota resource why {{ $labels.resource }}"
      - alert: RotaNobodyPromoted
        expr: |
          (
            max by (cluster, resource) (rota_service_wanted{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) == 1
            unless on (cluster, resource) max by (cluster, resource) (rota_service_serving{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) == 1
          )
          and on (cluster, resource) max by (cluster, resource) (rota_resource_active{job="rota", role="unpromoted"} and on (instance) rota_quorum{job="rota"} == 1) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.resource }} has no promoted instance."
          description: "rota resource why {{ $labels.resource }}"
      - alert: RotaResourceBlocked
        expr: max by (cluster, resource) (rota_resource_blocked{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) > 0
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.resource }} is blocked and needs manual recovery."
          description: "rota resource why {{ $labels.resource }}"
      - alert: RotaReplicaDiverged
        expr: max by (cluster, node) (rota_replica_diverged{job="rota"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: the cluster state on {{ $labels.node }} has diverged."
          description: "rota status"
      - alert: RotaChangesLost
        expr: max by (cluster, node) (rota_forked_stores{job="rota"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: committed changes were lost; {{ $labels.node }} has the surviving copy."
          description: "rota status"
      - alert: RotaHostNotEvacuated
        expr: max by (cluster, node) (rota_masakari_notification_pending{job="rota"} and on (instance) rota_quorum == 1) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.node }} was fenced, but Masakari has not accepted the notification."
          description: "journalctl -u rota-masakari-notifier"
      - alert: RotaDiskStalled
        expr: max by (cluster, node) (rota_log_stalled{job="rota"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.node }} cannot write its Raft log."
          description: "rota status"
      - alert: RotaDiskErrors
        expr: increase(rota_log_errors_total{job="rota"}[1h]) * on (instance) group_left (cluster) group by (instance, cluster) (rota_quorum{job="rota"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: the Raft log on {{ $labels.instance }} had disk errors."
          description: "rota status"
      - alert: RotaOperationsFail
        expr: sum by (cluster, operation) (increase(rota_operations_total{job="rota", outcome="failed"}[15m]) * on (instance) group_left (cluster) group by (instance, cluster) (rota_quorum{job="rota"})) > 3
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: {{ $labels.operation }} operations are failing repeatedly."
      - alert: RotaLinkDown
        expr: min by (cluster, peer, link) (rota_link_up{job="rota"}) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: link {{ $labels.link }} to {{ $labels.peer }} is down."
      - alert: RotaAlertAgentFails
        expr: sum by (cluster, alert) (increase(rota_alerts_total{job="rota", outcome!="ok"}[15m]) * on (instance) group_left (cluster) group by (instance, cluster) (rota_quorum{job="rota"})) > 0
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: the agent of alert {{ $labels.alert }} is failing, so notifications are being lost."
