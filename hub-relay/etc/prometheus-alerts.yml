# What is worth waking somebody for, as rules of Prometheus. "job" is as in the
# example of bk-metrics(7).
groups:
  - name: hubs
    rules:
      - alert: HubDown
        expr: up{job="hub-relay"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Hub {{ $labels.instance }} does not answer"
          description: >-
            Other hubs take its topics over within seconds. Start it again.

      - alert: SubscribersBehind
        expr: sum by (instance) (bk_hub_subscribers_behind) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} subscribers of hub {{ $labels.instance }} do not keep up"
          description: >-
            Their programs take too long for a message, or have stopped to
            acknowledge. Who it is: hub-relay --list topic NAME.

      - alert: DeliveryLags
        expr: >-
          histogram_quantile(0.99,
          sum by (instance, le) (rate(bk_hub_lag_seconds_bucket[5m]))) > 60
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Messages of hub {{ $labels.instance }} come {{ $value | humanizeDuration }} late"
          description: >-
            One in a hundred does. A subscriber that was away and catches up is a
            harmless reason.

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
            Look at the bookies' own alerts, and at the network to them.

      - alert: RegionCutOff
        expr: sum by (region) (bk_hub_region_cut_off_shards) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Region {{ $labels.region }} is not heard"
          description: >-
            Its messages come when it is back, as long as it keeps them. What is
            wrong: hub-relay --list regions.

      - alert: RegionLosesMessages
        expr: increase(bk_hub_region_lost_total[1h]) > 0
        labels:
          severity: critical
        annotations:
          summary: "Messages were given up for region {{ $labels.region }}"
          description: >-
            It was away for longer than --peer-keep, and will not get them.

      - alert: HubLosesShards
        expr: increase(bk_hub_shards_lost_total[30m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "Others took topics from hub {{ $labels.instance }} while it ran"
          description: >-
            They held it for dead: its network or its machine stood still for a
            while.
