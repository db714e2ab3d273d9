# Prometheus alerting rules. The job "rota" must scrape every node (docs/metrics.md).
# Node and resource rules use only nodes with quorum, because an isolated node reports stale state.
groups:
  - name: rota
    rules:
      - alert: RotaNoQuorum
        expr: max by (cluster) (rota_quorum{job="rota"}) == 0 or absent(rota_quorum{job="rota"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: no node has quorum, so resources cannot be recovered."
      - alert: RotaNodeGone
        expr: max by (cluster, node) (rota_node_state{job="rota", state=~"offline|unclean"} and on (instance) rota_quorum{job="rota"} == 1) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has been offline or unclean for two minutes."
      - alert: RotaFencingStuck
        expr: max by (cluster, node) (rota_fencing_stuck{job="rota"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "Fencing of {{ $labels.node }} failed; its resources cannot be recovered."
          description: "After verifying that the node is powered off: rota stonith confirm {{ $labels.node }}"
      - alert: RotaFencingOff
        expr: max by (cluster) (rota_fencing_enabled{job="rota"}) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: fencing is disabled, so split brain is possible."
      - alert: RotaResourceDown
        expr: |
          max by (cluster, resource) (rota_resource_instances{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) > 0
          unless on (cluster, resource) max by (cluster, resource) (rota_resource_active{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) > 0
          unless on (cluster, resource) max by (cluster, resource) (rota_resource_disabled{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.resource }} is not running on any node."
          description: "rota resource why {{ $labels.resource }}"
      - alert: RotaNobodyPromoted
        expr: |
          max by (cluster, resource) (rota_resource_active{job="rota", role="unpromoted"} and on (instance) rota_quorum{job="rota"} == 1) > 0
          unless on (cluster, resource) max by (cluster, resource) (rota_resource_active{job="rota", role="promoted"} and on (instance) rota_quorum{job="rota"} == 1) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.resource }} has no promoted instance."
          description: "rota resource why {{ $labels.resource }}"
      - alert: RotaResourceBlocked
        expr: max by (cluster, resource) (rota_resource_blocked{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.resource }} is blocked and needs manual recovery."
          description: "rota resource why {{ $labels.resource }}"
      - alert: RotaReplicaDiverged
        expr: max by (cluster, node) (rota_replica_diverged{job="rota"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "The cluster state on {{ $labels.node }} has diverged."
          description: "rota status"
      - alert: RotaChangesLost
        expr: max by (cluster, node) (rota_forked_stores{job="rota"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Committed changes were lost; {{ $labels.node }} has the surviving copy."
          description: "rota status"
      - alert: RotaDiskStalled
        expr: max by (cluster, node) (rota_log_stalled{job="rota"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} cannot write its Raft log."
          description: "rota status"
      - alert: RotaDiskErrors
        expr: increase(rota_log_errors_total{job="rota"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The Raft log on {{ $labels.instance }} had disk errors."
          description: "rota status"
      - alert: RotaOperationsFail
        expr: sum by (operation) (increase(rota_operations_total{job="rota", outcome="failed"}[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.operation }} operations are failing repeatedly."
      - alert: RotaLinkDown
        expr: min by (cluster, peer, link) (rota_link_up{job="rota"}) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Link {{ $labels.link }} to {{ $labels.peer }} is down."
      - alert: RotaAlertAgentFails
        expr: sum by (alert) (increase(rota_alerts_total{job="rota", outcome!="ok"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "The agent of alert {{ $labels.alert }} is failing, so notifications are being lost."
