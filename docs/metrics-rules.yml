# Rules for Prometheus. 'job="rota"' is the job that scrapes every node (docs/metrics.md). Of nodes and resources
# only those with quorum are believed: one that is cut off takes all others for lost, and its own services for running.
groups:
  - name: rota
    rules:
      - alert: RotaNoQuorum
        expr: max by (cluster) (rota_quorum{job="rota"}) == 0 or absent(rota_quorum{job="rota"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: no node has quorum, so that nothing is recovered."
      - alert: RotaNodeGone
        expr: max by (cluster, node) (rota_node_state{job="rota", state=~"offline|unclean"} and on (instance) rota_quorum{job="rota"} == 1) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has been away for two minutes."
      - alert: RotaFencingStuck
        expr: max by (cluster, node) (rota_fencing_stuck{job="rota"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "No device can prove {{ $labels.node }} off; what ran there is not recovered."
          description: "If it is off for certain: rota stonith confirm {{ $labels.node }}"
      - alert: RotaFencingOff
        expr: max by (cluster) (rota_fencing_enabled{job="rota"}) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: fencing is off, so that two nodes may run the same thing."
      - alert: RotaResourceDown
        expr: |
          max by (cluster, resource) (rota_resource_instances{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) > 0
          unless on (cluster, resource) max by (cluster, resource) (rota_resource_active{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) > 0
          unless on (cluster, resource) max by (cluster, resource) (rota_resource_disabled{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.resource }} runs nowhere."
          description: "rota resource why {{ $labels.resource }}"
      - alert: RotaNobodyPromoted
        expr: |
          max by (cluster, resource) (rota_resource_active{job="rota", role="unpromoted"} and on (instance) rota_quorum{job="rota"} == 1) > 0
          unless on (cluster, resource) max by (cluster, resource) (rota_resource_active{job="rota", role="promoted"} and on (instance) rota_quorum{job="rota"} == 1) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.resource }} runs, and no instance is promoted: a database takes no writes."
          description: "rota resource why {{ $labels.resource }}"
      - alert: RotaResourceBlocked
        expr: max by (cluster, resource) (rota_resource_blocked{job="rota"} and on (instance) rota_quorum{job="rota"} == 1) > 0
        labels: {severity: critical}
        annotations:
          summary: "Nothing can be done about {{ $labels.resource }} without you."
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
      - alert: RotaOperationsFail
        expr: sum by (operation) (increase(rota_operations_total{job="rota", outcome="failed"}[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.operation }} keeps failing."
      - alert: RotaLinkDown
        expr: min by (cluster, peer, link) (rota_link_up{job="rota"}) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Link {{ $labels.link }} to {{ $labels.peer }} is down: one failure less is survived."
      - alert: RotaAlertAgentFails
        expr: sum by (alert) (increase(rota_alerts_total{job="rota", outcome!="ok"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "The agent of alert {{ $labels.alert }} fails: somebody is not told."
