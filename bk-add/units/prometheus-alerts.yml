# Prometheus alerting rules for shippers. ShipperDead needs the output of
# "bk-ledger metrics", and the others need --metrics of the shipper.
groups:
  - name: shippers
    rules:
      - alert: ShipperDead
        expr: bk_cluster_shipper_dead == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Shipper {{ $labels.shipper }} is dead or cannot read its input"
          description: >-
            Its new lines are not being stored. For the cause, run
            bk-ledger status. If its host is gone for good, run
            bk-ledger cluster dismiss HOST.

      - alert: ShipperLate
        expr: >-
          bk_shipper_oldest_unread_age_seconds > 300
          or bk_shipper_waiting_seconds > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Shipper {{ $labels.instance }} is {{ $value | humanizeDuration }} late"
          description: >-
            It cannot write, or its input grows faster than it is stored. See
            the shipper's messages and bk-ledger status.

      - alert: ShipperFilesFail
        expr: bk_shipper_files{state="failed"} > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Shipper {{ $labels.instance }} cannot ship {{ $value }} files"
          description: The shipper's messages name the files and the errors.

      # The second condition covers a warning before the first scrape.
      - alert: ShipperLostLines
        expr: >-
          increase(bk_shipper_loss_warnings_total[1h]) > 0
          or (bk_shipper_loss_warnings_total > 0
          and time() - process_start_time_seconds < 3600)
        labels:
          severity: warning
        annotations:
          summary: "Shipper {{ $labels.instance }} may have missed lines"
          description: >-
            The shipper's messages name the input and the cause; see
            bk-trouble(7).
