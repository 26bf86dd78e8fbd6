# Prometheus alerting rules for hubs. The "job" label matches the example in
# bk-metrics(7).
groups:
  - name: hubs
    rules:
      - alert: HubDown
        expr: up{job="hub-relay"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Hub {{ $labels.instance }} is not responding"
          description: >-
            Other hubs take its topics over within seconds. Start it again.

      - alert: HubPartitioned
        expr: bk_hub_bookies_unreachable_seconds > 0 or bk_hub_hubs_unreachable > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Hub {{ $labels.instance }} cannot reach the bookies or another hub"
          description: >-
            Run bk-ledger status for details, and check the firewall.

      - alert: SubscribersBehind
        expr: sum by (instance) (bk_hub_subscribers_behind) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} subscribers of hub {{ $labels.instance }} do not keep up"
          description: >-
            The subscribers process messages too slowly or have stopped
            acknowledging them. To identify them, run hub-relay --list topic NAME.

      - alert: SubscriberBacklogOld
        expr: max by (subscriber) (bk_hub_subscriber_backlog_seconds) > 1800
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A message has waited {{ $value | humanizeDuration }} for subscriber {{ $labels.subscriber }}"
          description: >-
            The subscriber has stopped, is too slow, or keeps failing on one job.
            To find the topic, run hub-relay --list subscriptions.

      - alert: SubscriberBacklogGrows
        expr: >-
          sum by (subscriber) (bk_hub_subscriber_backlog_messages) > 100000 and
          sum by (subscriber) (delta(bk_hub_subscriber_backlog_messages[15m])) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} messages wait for subscriber {{ $labels.subscriber }}"
          description: >-
            The backlog takes disk space on the bookies. Start more workers, or
            remove the subscription with hub-sub --unsubscribe.

      - alert: DeliveryLags
        expr: >-
          histogram_quantile(0.99,
          sum by (instance, le) (rate(bk_hub_lag_seconds_bucket[5m]))) > 60
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Messages of hub {{ $labels.instance }} are delivered {{ $value | humanizeDuration }} late"
          description: >-
            This is the 99th percentile. A subscriber that is catching up after
            an absence is a harmless cause.

      - alert: HubStoresSlowly
        expr: >-
          histogram_quantile(0.99,
          sum by (instance, le) (rate(bk_hub_store_seconds_bucket[5m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Publishers of hub {{ $labels.instance }} wait {{ $value | humanizeDuration }} for bookies"
          description: >-
            Check the bookies' own alerts and the network to the bookies.

      - alert: RegionCutOff
        expr: sum by (region) (bk_hub_region_cut_off_shards) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Region {{ $labels.region }} is not being replicated"
          description: >-
            Its messages arrive when replication resumes, if it still retains
            them. To see the cause, run hub-relay --list regions.

      - alert: RegionBacklogOld
        expr: max by (region) (bk_hub_region_lag_seconds) > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A message has waited {{ $value | humanizeDuration }} for region {{ $labels.region }}"
          description: >-
            The link is down or too slow, and bk_hub_region_backlog_messages
            counts the waiting messages. Run hub-relay --list regions.

      - alert: RegionLosesMessages
        expr: increase(bk_hub_region_lost_total[1h]) > 0
        labels:
          severity: critical
        annotations:
          summary: "Messages were dropped for region {{ $labels.region }}"
          description: >-
            The region lagged beyond --peer-keep or --peer-keep-size, and will
            not receive these messages.

      - alert: HubLosesShards
        expr: increase(bk_hub_shards_lost_total[30m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "Other hubs took shards from the running hub {{ $labels.instance }}"
          description: >-
            The other hubs considered it dead, because its network or its
            machine stalled.
