# For promtool test rules, beside a copy of packaging/prometheus-rules.yml.
rule_files: [prometheus-rules.yml]
evaluation_interval: 1m

tests:
  - name: all is well
    interval: 1m
    input_series:
      - {series: 'up{job="freno",instance="a"}', values: '1x120'}
      - {series: 'up{job="freno",instance="b"}', values: '1x120'}
      - {series: 'freno_group_leading{job="freno",instance="a"}', values: '1x120'}
      - {series: 'freno_group_leading{job="freno",instance="b"}', values: '0x120'}
      - {series: 'freno_group_healthy{job="freno",instance="a"}', values: '1x120'}
      - {series: 'freno_group_forced{job="freno",instance="a"}', values: '0x120'}
      - {series: 'freno_store_refuses{job="freno",instance="a",store="mysql/main1",reason="OK"}', values: '0x120'}
      # A node that does not lead reads slowly.
      - {series: 'freno_store_refuses{job="freno",instance="b",store="mysql/main1",reason="STALE"}', values: '1x120'}
    alert_rule_test:
      - {eval_time: 2h, alertname: FrenoNobodyLeads}
      - {eval_time: 2h, alertname: FrenoAllStoresRefuse}
      - {eval_time: 2h, alertname: FrenoStoreRefusesWrites}
      - {eval_time: 2h, alertname: FrenoStoreWithoutValue}
      - {eval_time: 2h, alertname: FrenoPrimaryReadOnly}
      - {eval_time: 2h, alertname: FrenoHostsOutdated}
      - {eval_time: 2h, alertname: FrenoNodeGone}
      - {eval_time: 2h, alertname: FrenoThrottleForgotten}
      - {eval_time: 2h, alertname: FrenoForced}

  - name: one node is gone, and the other one does not lead
    interval: 1m
    input_series:
      - {series: 'up{job="freno",instance="a"}', values: '1x2 0x20'}
      - {series: 'up{job="freno",instance="b"}', values: '1x22'}
      - {series: 'freno_group_leading{job="freno",instance="a"}', values: '1x2 stale'}
      - {series: 'freno_group_leading{job="freno",instance="b"}', values: '0x22'}
    alert_rule_test:
      - {eval_time: 3m, alertname: FrenoNobodyLeads}
      - eval_time: 5m
        alertname: FrenoNobodyLeads
        exp_alerts:
          - exp_labels: {job: freno, severity: critical}
            exp_annotations:
              summary: No app may write to any store, because no freno node leads.
              action: Start the nodes that are down until a majority of them runs and reaches each other. If that cannot be, force one node to lead.
              docs: /docs/on-call.html#frenonobodyleads
      - {eval_time: 7m, alertname: FrenoNodeGone}
      - eval_time: 9m
        alertname: FrenoNodeGone
        exp_alerts:
          - exp_labels: {job: freno, instance: a, severity: warning}
            exp_annotations:
              summary: a is down, or takes no part in its group.
              action: Start it again, and read its log if it does not stay. The others go on as long as one of them leads.
              docs: /docs/on-call.html#frenonodegone

  - name: a node's probes are late once, and then for minutes
    interval: 1m
    input_series:
      - {series: 'freno_probe_delay_seconds{job="freno",instance="a"}', values: '0 0.15 0x8 0.3x10'}
    alert_rule_test:
      - {eval_time: 4m, alertname: FrenoNodeLacksCpu}
      - eval_time: 15m
        alertname: FrenoNodeLacksCpu
        exp_alerts:
          - exp_labels: {job: freno, instance: a, severity: warning}
            exp_annotations:
              summary: a lacks CPU. While it leads, healthy stores can refuse writes.
              action: Raise the node's CPU limit, or move other processes off its machine. The database servers may be healthy.
              docs: /docs/on-call.html#frenonodelackscpu

  - name: a primary is overloaded
    interval: 1m
    input_series:
      - {series: 'freno_primary_overloaded{job="freno",instance="a",store="mysql/main1"}', values: '0 0 1 0'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FrenoPrimaryOverloaded}
      - eval_time: 2m
        alertname: FrenoPrimaryOverloaded
        exp_alerts:
          - exp_labels: {job: freno, store: mysql/main1, severity: warning}
            exp_annotations:
              summary: The primary of mysql/main1 has been overloaded for half a minute. A job has asked to write meanwhile, or just before.
              action: See the sessions and the jobs with freno status. If the application is slow, hold the jobs with freno pause --for 10m.
              docs: /docs/on-call.html#frenoprimaryoverloaded
      - {eval_time: 3m, alertname: FrenoPrimaryOverloaded}

  - name: all nodes are down
    interval: 1m
    input_series:
      - {series: 'up{job="freno",instance="a"}', values: '0x10'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="FrenoNobodyLeads",alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]

  - name: a store is above its threshold for long, and another one has no value
    interval: 1m
    input_series:
      - {series: 'freno_group_leading{job="freno",instance="a"}', values: '1x60'}
      - {series: 'freno_store_refuses{job="freno",instance="a",store="mysql/main1",reason="THRESHOLD_EXCEEDED"}', values: '1x60'}
      - {series: 'freno_store_refuses{job="freno",instance="a",store="mysql/main2",reason="PROBE_FAILED"}', values: '1x3 stale'}
      - {series: 'freno_store_refuses{job="freno",instance="a",store="mysql/main2",reason="STALE"}', values: '_x4 1x20 stale'}
      - {series: 'freno_store_refuses{job="freno",instance="a",store="mysql/main3",reason="OK"}', values: '0x10 stale'}
    alert_rule_test:
      - {eval_time: 29m, alertname: FrenoStoreRefusesWrites}
      - eval_time: 30m
        alertname: FrenoStoreRefusesWrites
        exp_alerts:
          - exp_labels: {job: freno, store: mysql/main1, severity: warning}
            exp_annotations:
              summary: "mysql/main1 has refused writes for half an hour: apps wait."
              action: "See with freno status --hosts which host is behind, and find out why. If the store can do without that host for a while, skip it."
              docs: /docs/on-call.html#frenostorerefuseswrites
      # Another reason is no other alert.
      - eval_time: 5m
        alertname: FrenoStoreWithoutValue
        exp_alerts:
          - exp_labels: {job: freno, store: mysql/main2, severity: warning}
            exp_annotations:
              summary: "freno cannot probe the primary or a replica of mysql/main2, or has no fresh value, and refuses writes to it."
              action: "See with freno status --hosts what fails on which host. Fix the host or the account, or skip a failing replica."
              docs: /docs/on-call.html#frenostorewithoutvalue
      - {eval_time: 10m, alertname: FrenoAllStoresRefuse}
    promql_expr_test:
      # Once the last store that took writes is gone, all refuse.
      - expr: count(ALERTS{alertname="FrenoAllStoresRefuse",alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]

  # A store that refused ahead of its threshold was said to have no value, and began its half hour anew.
  - name: a store refuses for long, now for this reason and now for that
    interval: 1m
    input_series:
      - {series: 'freno_group_leading{job="freno",instance="a"}', values: '1x60'}
      - {series: 'freno_store_refuses{job="freno",instance="a",store="mysql/main1",reason="THRESHOLD_EXCEEDED"}', values: '1x9 stale _x9 1x40'}
      - {series: 'freno_store_refuses{job="freno",instance="a",store="mysql/main1",reason="THRESHOLD_AHEAD"}', values: '_x9 1x7 stale'}
      - {series: 'freno_store_refuses{job="freno",instance="a",store="mysql/main1",reason="PROBE_FAILED"}', values: '_x17 1x2 stale'}
    alert_rule_test:
      - {eval_time: 16m, alertname: FrenoStoreWithoutValue}
      - {eval_time: 29m, alertname: FrenoStoreRefusesWrites}
    promql_expr_test:
      - expr: count(ALERTS{alertname="FrenoStoreRefusesWrites",alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{}', value: 1}]

  # A dead primary counted as lag, so the first alert came after half an hour.
  - name: one store has lost its primary, and another one has a lagging replica
    interval: 1m
    input_series:
      - {series: 'freno_group_leading{job="freno",instance="a"}', values: '1x20'}
      - {series: 'freno_group_leading{job="freno",instance="b"}', values: '0x20'}
      - {series: 'freno_store_refuses{job="freno",instance="a",store="mysql/main1",reason="THRESHOLD_EXCEEDED"}', values: '1x20'}
      - {series: 'freno_store_primary_failing{job="freno",instance="a",store="mysql/main1"}', values: '1x20'}
      - {series: 'freno_store_refuses{job="freno",instance="a",store="mysql/main2",reason="THRESHOLD_EXCEEDED"}', values: '1x20'}
      - {series: 'freno_store_primary_failing{job="freno",instance="a",store="mysql/main2"}', values: '0x20'}
      - {series: 'freno_store_primary_failing{job="freno",instance="b",store="mysql/main2"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 4m, alertname: FrenoStoreWithoutValue}
      - eval_time: 5m
        alertname: FrenoStoreWithoutValue
        exp_alerts:
          - exp_labels: {job: freno, store: mysql/main1, severity: warning}
            exp_annotations:
              summary: "freno cannot probe the primary or a replica of mysql/main1, or has no fresh value, and refuses writes to it."
              action: "See with freno status --hosts what fails on which host. Fix the host or the account, or skip a failing replica."
              docs: /docs/on-call.html#frenostorewithoutvalue

  # Somebody was woken to repair a host or an account, and both were fine.
  - name: stores refuse although they have a value
    interval: 1m
    input_series:
      - {series: 'freno_group_leading{job="freno",instance="a"}', values: '1x20'}
      - {series: 'freno_store_refuses{job="freno",instance="a",store="mysql/main1",reason="RECOVERING"}', values: '1x20'}
      - {series: 'freno_store_refuses{job="freno",instance="a",store="mysql/main2",reason="READ_ONLY"}', values: '1x20'}
      - {series: 'freno_store_refuses{job="freno",instance="a",store="mysql/main3",reason="SHARE_DOMAIN"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 15m, alertname: FrenoStoreWithoutValue}
      - eval_time: 5m
        alertname: FrenoPrimaryReadOnly
        exp_alerts:
          - exp_labels: {job: freno, store: mysql/main2, severity: warning}
            exp_annotations:
              summary: "The primary of mysql/main2 is read-only: apps wait."
              action: "If nobody has made it read-only on purpose, end that on the primary."
              docs: /docs/on-call.html#frenoprimaryreadonly

  - name: a source of hosts fails, once for long and once for a moment
    interval: 1m
    input_series:
      - {series: 'freno_group_leading{job="freno",instance="a"}', values: '1x30'}
      - {series: 'freno_group_leading{job="freno",instance="b"}', values: '0x30'}
      - {series: 'freno_inventory_failing{job="freno",instance="a",store="mysql/main1"}', values: '0 1x29'}
      - {series: 'freno_inventory_age_seconds{job="freno",instance="a",store="mysql/main1"}', values: '5+60x30'}
      - {series: 'freno_inventory_failing{job="freno",instance="a",store="mysql/main2"}', values: '0 1 0 1 0 1 0 1 0x22'}
      - {series: 'freno_inventory_age_seconds{job="freno",instance="a",store="mysql/main2"}', values: '5 65 5 65 5 65 5 65 5x22'}
      # What another node cannot reach is no reason to wake somebody while it does not lead.
      - {series: 'freno_inventory_failing{job="freno",instance="b",store="mysql/main3"}', values: '1x30'}
      - {series: 'freno_inventory_age_seconds{job="freno",instance="b",store="mysql/main3"}', values: '5+60x30'}
    alert_rule_test:
      - {eval_time: 5m, alertname: FrenoHostsOutdated}
      - eval_time: 10m
        alertname: FrenoHostsOutdated
        exp_alerts:
          - exp_labels: {job: freno, store: mysql/main1, severity: warning}
            exp_annotations:
              summary: "Host discovery for mysql/main1 is failing, so freno does not see newly added replicas."
              action: "Fix the error that freno status shows. An hour after the last successful discovery, freno refuses writes to the store."
              docs: /docs/on-call.html#frenohostsoutdated

  - name: a rule is forgotten
    interval: 1m
    # Set ten minutes less than a week before the test begins.
    input_series:
      - {series: 'freno_throttle_set_timestamp_seconds{job="freno",instance="a",app="archiver",store_name="main1"}', values: '-604200+0x20'}
      - {series: 'freno_throttle_end_timestamp_seconds{job="freno",instance="a",app="archiver",store_name="main1"}', values: 'Inf+0x20'}
      - {series: 'freno_throttle_set_timestamp_seconds{job="freno",instance="a",app="gh-ost",store_name=""}', values: '-604200+0x20'}
      - {series: 'freno_throttle_end_timestamp_seconds{job="freno",instance="a",app="gh-ost",store_name=""}', values: '5e9x20'}
    alert_rule_test:
      - {eval_time: 10m, alertname: FrenoThrottleForgotten}
      - eval_time: 11m
        alertname: FrenoThrottleForgotten
        exp_alerts:
          - exp_labels: {job: freno, app: archiver, store_name: main1, severity: info}
            exp_annotations:
              summary: For more than a week a rule without an end has throttled archiver on main1.
              action: freno throttled shows who set it, and why. End it, or set it again with --for 0 if it is still needed.
              docs: /docs/on-call.html#frenothrottleforgotten

  - name: a pause is forgotten, beside a long pause that has an end
    interval: 1m
    input_series:
      - {series: 'freno_pause_set_timestamp_seconds{job="freno",instance="a",store_name=""}', values: '0x130'}
      - {series: 'freno_pause_end_timestamp_seconds{job="freno",instance="a",store_name=""}', values: 'Inf+0x130'}
      - {series: 'freno_pause_set_timestamp_seconds{job="freno",instance="a",store_name="main1"}', values: '0x130'}
      - {series: 'freno_pause_end_timestamp_seconds{job="freno",instance="a",store_name="main1"}', values: '5e9x130'}
    alert_rule_test:
      - {eval_time: 120m, alertname: FrenoPauseForgotten}
      - eval_time: 121m
        alertname: FrenoPauseForgotten
        exp_alerts:
          - exp_labels: {job: freno, severity: warning}
            exp_annotations:
              summary: For more than two hours a pause without an end has held the apps.
              action: freno throttled shows who set it, and why. End it with freno unpause, or set it again with an end.
              docs: /docs/on-call.html#frenopauseforgotten

  - name: a node is forced to lead
    interval: 1m
    input_series:
      - {series: 'freno_group_forced{job="freno",instance="a"}', values: '1x90'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="FrenoForced",alertstate="firing"})
        eval_time: 61m
        exp_samples: [{labels: '{}', value: 1}]
