# Alerts for whoever is on call for databases. Add this file to rule_files in prometheus.yml, and scrape /metrics of each node
# under the job name freno. Two groups need two jobs: give the other one a name of its own, and write it into up{…} below.
#
# What checks answer is what the leader sees, so that the alerts about stores look at that node alone.
#
# Each node has the page that docs names: http://NODE:9777/docs/on-call.html
groups:
  - name: freno
    rules:
      - alert: FrenoNobodyLeads
        expr: sum by (job) (freno_group_leading or 0 * up{job="freno"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: No app may write to any store, because no freno node leads.
          action: Start the nodes that are down until a majority of them runs and reaches each other. If that cannot be, force one node to lead.
          docs: /docs/on-call.html#frenonobodyleads

      - alert: FrenoAllStoresRefuse
        expr: |
          min by (job) (freno_store_refuses and on (job, instance) (freno_group_leading == 1)) == 1
          and count by (job) (freno_store_refuses and on (job, instance) (freno_group_leading == 1)) > 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: No app may write to any store, because every store refuses writes.
          action: Look for what they have in common, such as the network, or the account that freno reads them with. freno status --hosts says it for each host.
          docs: /docs/on-call.html#frenoallstoresrefuse

      - alert: FrenoStoreRefusesWrites
        expr: |
          max by (job, store) (
            freno_store_refuses and on (job, instance) (freno_group_leading == 1)
          ) == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.store }} has refused writes for half an hour: apps wait."
          action: "See with freno status --hosts which host is behind, and find out why. If the store can do without that host for a while, skip it."
          docs: /docs/on-call.html#frenostorerefuseswrites

      - alert: FrenoStoreWithoutValue
        expr: |
          max by (job, store) (
            (freno_store_refuses{reason=~"NOT_COLLECTED_YET|NO_HOSTS|PROBE_FAILED|STALE"} or freno_store_primary_failing)
            and on (job, instance) (freno_group_leading == 1)
          ) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "freno cannot probe the primary or a replica of {{ $labels.store }}, or has no fresh value, and refuses writes to it."
          action: "See with freno status --hosts what fails on which host. Fix the host or the account, or skip a failing replica."
          docs: /docs/on-call.html#frenostorewithoutvalue

      - alert: FrenoPrimaryReadOnly
        expr: |
          max by (job, store) (
            freno_store_refuses{reason="READ_ONLY"} and on (job, instance) (freno_group_leading == 1)
          ) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The primary of {{ $labels.store }} is read-only: apps wait."
          action: "If nobody has made it read-only on purpose, end that on the primary."
          docs: /docs/on-call.html#frenoprimaryreadonly

      - alert: FrenoPrimaryOverloaded
        expr: max by (job, store) (freno_primary_overloaded) == 1
        labels:
          severity: warning
        annotations:
          summary: "The primary of {{ $labels.store }} has been overloaded for half a minute. A job has asked to write meanwhile, or just before."
          action: See the sessions and the jobs with freno status. If the application is slow, hold the jobs with freno pause --for 10m.
          docs: /docs/on-call.html#frenoprimaryoverloaded

      - alert: FrenoHostsOutdated
        expr: |
          max by (job, store) (
            freno_inventory_failing == 1 and freno_inventory_age_seconds > 300 and on (job, instance) (freno_group_leading == 1)
          ) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Host discovery for {{ $labels.store }} is failing, so freno does not see newly added replicas."
          action: "Fix the error that freno status shows. An hour after the last successful discovery, freno refuses writes to the store."
          docs: /docs/on-call.html#frenohostsoutdated

      - alert: FrenoNodeGone
        expr: up{job="freno"} == 0 or freno_group_healthy == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is down, or takes no part in its group."
          action: Start it again, and read its log if it does not stay. The others go on as long as one of them leads.
          docs: /docs/on-call.html#frenonodegone

      - alert: FrenoNodeLacksCpu
        expr: avg_over_time(freno_probe_delay_seconds[2m]) > 0.1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} lacks CPU. While it leads, healthy stores can refuse writes."
          action: Raise the node's CPU limit, or move other processes off its machine. The database servers may be healthy.
          docs: /docs/on-call.html#frenonodelackscpu

      - alert: FrenoThrottleForgotten
        expr: |
          max by (job, app, store_name) (
            freno_throttle_end_timestamp_seconds == Inf and time() - freno_throttle_set_timestamp_seconds > 7 * 86400
          )
        labels:
          severity: info
        annotations:
          summary: "For more than a week a rule without an end has throttled {{ $labels.app }}{{ with $labels.store_name }} on {{ . }}{{ end }}."
          action: freno throttled shows who set it, and why. End it, or set it again with --for 0 if it is still needed.
          docs: /docs/on-call.html#frenothrottleforgotten

      - alert: FrenoPauseForgotten
        expr: |
          max by (job, store_name) (
            freno_pause_end_timestamp_seconds == Inf and time() - freno_pause_set_timestamp_seconds > 2 * 3600
          )
        labels:
          severity: warning
        annotations:
          summary: "For more than two hours a pause without an end has held the apps{{ with $labels.store_name }} on {{ . }}{{ end }}."
          action: freno throttled shows who set it, and why. End it with freno unpause, or set it again with an end.
          docs: /docs/on-call.html#frenopauseforgotten

      - alert: FrenoForced
        expr: freno_group_forced == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is forced to lead: it answers whatever the other nodes say."
          action: When a majority of the nodes, or the server of the MySQL backend, is back, remove ForceLeadership from its configuration and restart it.
          docs: /docs/on-call.html#frenoforced
