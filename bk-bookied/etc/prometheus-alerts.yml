# What is worth waking somebody for, as rules of Prometheus. "job" is as in the
# example of bk-metrics(7).
groups:
  - name: bookies
    rules:
      - alert: BookieDown
        expr: up{job="bk-bookied"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Bookie {{ $labels.instance }} does not answer"
          description: >-
            Writers go on with the others. Start it again; if its disk is lost,
            have its entries copied: bk-ledger replicate.

      - alert: BookiesTooFew
        expr: sum(bk_cluster_bookie_writable) < 3
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Only {{ $value }} bookies take entries"
          description: >-
            A new ledger wants 3 by default, so that writers may be refused. See
            who is missing: bk-ledger bookies.

      - alert: LedgersUnderreplicated
        expr: bk_cluster_underreplicated_ledgers > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} ledgers are short of copies"
          description: >-
            Nobody has mended them for half an hour. See whether repair is on
            and runs: bk-ledger replicate --status.

      - alert: BookieReadOnly
        expr: bk_bookie_readonly == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Bookie {{ $labels.instance }} takes no new entries"
          description: >-
            By order, or its disks are full: bk_bookie_readonly_why_info tells.

      - alert: BookieDiskFills
        expr: bk_bookie_disk_free_bytes / bk_bookie_disk_size_bytes < 0.15
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Bookie {{ $labels.instance }} has {{ $value | humanizePercentage }} of its disks left"
          description: >-
            At 5 % it takes no new entries. Delete or truncate what nobody needs,
            add a directory or a bookie.

      - alert: BookieDamaged
        expr: bk_bookie_damaged_places + bk_bookie_damaged_files > 0
        labels:
          severity: critical
        annotations:
          summary: "Bookie {{ $labels.instance }} found damage in its files"
          description: >-
            Other copies are read in its place. Its log names the files; the disk
            may be failing.

      - alert: BookieSyncsSlowly
        expr: >-
          histogram_quantile(0.99,
          sum by (instance, le) (rate(bk_bookie_sync_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Bookie {{ $labels.instance }} waits {{ $value | humanizeDuration }} for its journal's disk"
          description: >-
            Every writer waits as long. Look for others who use that disk.

      - alert: BookieOutOfTouch
        expr: bk_bookie_in_touch == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Bookie {{ $labels.instance }} does not reach the metadata store"
          description: >-
            It goes on serving, but new clients do not find it. Look at ZooKeeper,
            and at the network between them.
