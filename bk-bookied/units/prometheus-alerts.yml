# Prometheus alerting rules for bookies. The "job" label matches the example in
# bk-metrics(7).
groups:
  - name: bookies
    rules:
      - alert: BookieDown
        expr: up{job="bk-bookied"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Bookie {{ $labels.instance }} is unreachable"
          description: >-
            Writers continue on the other bookies. Restart this bookie or, if its
            disk is lost, restore its entries with bk-ledger replicate.

      # Cluster metrics come from the job bk-cluster or from the file bk.prom. The four
      # conditions find a collector that delivers none, a file that is no longer rewritten,
      # a collector of any job that is down, and the loss of the last collector. To end the
      # alert after you have removed the last one on purpose, silence it for 30 days. The
      # file's age counts too, because a new series has had no time to change.
      - alert: ClusterMetricsMissing
        expr: >-
          group by (job, instance) (
          (up{job="bk-cluster"} or node_textfile_mtime_seconds{file=~"(.*/)?bk[.]prom"})
          unless on (job, instance) bk_cluster_ledgers
          or changes(node_textfile_mtime_seconds{file=~"(.*/)?bk[.]prom"}[20m]) == 0
          and abs(time() - node_textfile_mtime_seconds) > 20 * 60
          or up == 0 and on (job, instance) present_over_time(bk_cluster_ledgers[30d])
          or present_over_time(bk_cluster_ledgers[30d]) unless on () bk_cluster_ledgers)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Cluster metrics from {{ $labels.instance }} have stopped"
          description: >-
            The alerts about shippers, backups, ZooKeeper and lost copies depend
            on them. Run bk-ledger metrics on that machine, and check inetd or
            cron and the node exporter. cron must rewrite bk.prom at least every
            20 minutes. A dead node exporter is reported for 30 days, or for
            Prometheus's retention time if that is shorter.

      # A cluster needs as many bookies as its writers use, and also three, or all if it has
      # fewer. Each collector's view is counted separately, so a second collector cannot hide
      # a missing bookie.
      - alert: BookiesTooFew
        expr: >-
          min(sum without (bookie) (bk_cluster_bookie_writable)
          < clamp_max(count without (bookie) (bk_cluster_bookie_writable), 3)
          or (sum without (bookie) (bk_cluster_bookie_writable)
          or 0 * bk_cluster_bookies_needed) < bk_cluster_bookies_needed)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Only {{ $value }} bookies are writable"
          description: >-
            New entries get fewer copies, or writers fail. Find the missing
            bookies with bk-ledger bookies.

      - alert: BookieSlow
        expr: bk_cluster_bookie_slow == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Bookie {{ $labels.bookie }} is much slower than the others"
          description: >-
            Clients avoid this bookie where they can. bk-ledger status shows
            whether its network link or its disk is slow.

      - alert: LedgersUnderreplicated
        expr: bk_cluster_underreplicated_ledgers > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} ledgers are under-replicated"
          description: >-
            The ledgers have not been repaired for 30 minutes. Check that repair
            is enabled and running with bk-ledger replicate --status.

      # Change 2 to the number of days that may pass without a good backup. With abs(),
      # a backup that a wrong clock has dated far in the future cannot silence the alert.
      - alert: BackupTooOld
        expr: abs(time() - bk_cluster_last_backup_timestamp_seconds) > 2 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The last good backup is dated {{ $value | humanizeDuration }} from the present"
          description: >-
            See the messages of bk-ledger backup, and the date in bk-ledger
            status. If the cluster needs no more backups, run
            bk-ledger cluster dismiss backup.

      - alert: BackupIncomplete
        expr: bk_cluster_last_backup_incomplete == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The last backup is incomplete"
          description: >-
            It lacks missing or damaged data. Follow the advice of
            bk-ledger check --deep, and back up again.

      - alert: BookieReadOnly
        expr: bk_bookie_readonly == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Bookie {{ $labels.instance }} is read-only"
          description: >-
            An operator made it read-only, or a disk is full or hung. The reason
            is in bk_bookie_readonly_why_info.

      - alert: BookieDiskFills
        expr: bk_bookie_disk_free_bytes / (bk_bookie_disk_size_bytes - bk_bookie_disk_reserved_bytes or bk_bookie_disk_size_bytes) < 0.15
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Bookie {{ $labels.instance }} has {{ $value | humanizePercentage }} of its disk space left"
          description: >-
            The bookie becomes read-only at 5% free space. Delete or truncate
            unneeded data, or add a directory or a bookie.

      - alert: BookieCollectionHeld
        expr: bk_bookie_gc_held_ledgers > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Bookie {{ $labels.instance }} keeps {{ $value }} ledgers whose metadata may be lost"
          description: >-
            The reason is in bk_bookie_gc_held_why_info. Restore the metadata,
            or delete the ledgers with bk-ledger compact --confirm.

      - alert: BookieDamaged
        expr: bk_bookie_damaged_places + bk_bookie_damaged_files > 0
        labels:
          severity: critical
        annotations:
          summary: "Bookie {{ $labels.instance }} found damage in its files"
          description: >-
            Clients read other replicas instead. The bookie's log names the
            damaged files. The disk may be failing.

      - alert: BookieSyncsSlowly
        expr: >-
          histogram_quantile(0.99,
          sum by (instance, le) (rate(bk_bookie_sync_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Bookie {{ $labels.instance }} waits {{ $value | humanizeDuration }} for journal syncs"
          description: >-
            Every add waits for a journal sync. Check whether other programs use
            the journal disk.

      - alert: BookieOutOfTouch
        expr: bk_bookie_in_touch == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Bookie {{ $labels.instance }} cannot reach the metadata store"
          description: >-
            The bookie keeps serving, but new clients cannot find it. Check
            ZooKeeper and the network path to it.

      - alert: GateDown
        expr: bk_cluster_gate_up == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Gate {{ $labels.server }} does not respond"
          description: >-
            Its ZooKeeper server, if it has one, may be down too. For the cause
            and the remedy, run bk-ledger status.

      - alert: StoreDiskFills
        expr: bk_cluster_store_nearly_full == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The disk of the metadata store is nearly full"
          description: >-
            Once it is full, writers cannot start new ledgers. Free space on it;
            on the server, bk-ledger status names the directory.

      - alert: ZooKeeperDown
        expr: bk_cluster_zookeeper_up == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "ZooKeeper server {{ $labels.server }} does not serve requests"
          description: >-
            The cluster stops if it loses the majority of these servers. For
            the cause and the remedy, run bk-ledger status.

      - alert: ZooKeeperDiffers
        expr: bk_cluster_zookeeper_differs == 1
        labels:
          severity: critical
        annotations:
          summary: "The data of ZooKeeper server {{ $labels.server }} differs from the leader's"
          description: >-
            Clients see different metadata, depending on their server. The
            leader may be the odd one, or the quorum may be split, so run
            bk-ledger status for the remedy.
