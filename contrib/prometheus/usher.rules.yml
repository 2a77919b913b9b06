# Alerting rules for Usher. docs/operate/monitor.md explains how to install them.
# Each cluster needs its own scrape job, whose name starts with "usher".
groups:
  - name: usher
    rules:
      # The second condition covers a cluster in which no node responds, and which therefore exports nothing.
      - alert: UsherNoLeader
        expr: max by (job) (usher_has_leader) == 0 or max by (job) (up{job=~"usher.*"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has no leader or does not respond, so it may be unable to sell tickets."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#there-is-no-leader-or-requests-fail-with-noquorum

      # One node without a leader is only cut off from the others, so that cause needs all nodes to agree.
      - alert: UsherNothingCanBeSold
        expr: max by (job, cause) (usher_sales_blocked{cause!="leader"}) == 1 or min by (job, cause) (usher_sales_blocked{cause="leader"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} cannot sell tickets (cause: {{ $labels.cause }}). Run `usher doctor`."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#nothing-can-be-sold

      - alert: UsherMemberDown
        expr: min by (job, member) (usher_member_up) == 0
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "Another node cannot reach {{ $labels.member }}."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#a-member-is-down

      - alert: UsherScrapeFailing
        expr: up{job=~"usher.*"} == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Prometheus cannot read the metrics of {{ $labels.instance }}."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#prometheus-cannot-scrape-a-node

      # Only the leader exports the lag. Dropping the instance keeps the alert pending when the leader changes.
      - alert: UsherMemberLagging
        expr: max by (job, member) (usher_member_lag_entries) > 2000 unless min by (job, member) (usher_member_up) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.member }} is more than 2,000 log entries behind the leader."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#a-member-lags-behind

      - alert: UsherDiskLow
        expr: usher_disk_free_bytes < 1e9 + 2 * usher_state_bytes
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has less than 1 GB of free disk space beyond twice its state."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-disk-is-full-or-requests-fail-with-nospace

      - alert: UsherDiskFull
        expr: usher_disk_free_bytes < 2e8
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has less than 200 MB of free disk space."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-disk-is-full-or-requests-fail-with-nospace

      - alert: UsherMemoryLow
        expr: 3 * usher_state_bytes > (usher_memory_limit_bytes > 0)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The state takes more than a third of the memory of {{ $labels.instance }}."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#memory-runs-short

      - alert: UsherDiskSlow
        expr: usher_disk_write_seconds > 0.2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} needs more than 200 ms for a durable write."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#writes-are-slow

      # 26 hours allow for one backup a day.
      - alert: UsherBackupOld
        expr: time() - max by (job) (usher_last_backup_timestamp_seconds > 0) > 26 * 3600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The last backup of {{ $labels.job }} is more than 26 hours old."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-last-backup-is-old-or-there-is-none

      - alert: UsherNeverBackedUp
        expr: max by (job) (usher_last_backup_timestamp_seconds) == 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} has never been backed up."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-last-backup-is-old-or-there-is-none

      - alert: UsherArchiveLagging
        expr: usher_archive_lag_seconds > 60
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has not archived its newest log entries."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-log-archive-is-behind

      - alert: UsherOffsiteLagging
        expr: usher_offsite_lag_seconds > 300
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has not copied its newest log entries to the off-site store."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-off-site-backup-is-behind

      - alert: UsherCertificateExpiring
        expr: usher_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires in less than 14 days."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#a-certificate-is-about-to-expire

      - alert: UsherCertificateOverdue
        expr: usher_certificate_overdue_seconds > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} needs a new certificate and has not got one."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-cluster-gets-no-certificate

      - alert: UsherJobsLate
        expr: max by (job, queue) (usher_jobs_late_seconds) > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Jobs of {{ $labels.queue }} have been due for more than five minutes."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#jobs-do-not-run-or-keep-failing

      - alert: UsherJobsFailing
        expr: max by (job, queue) (usher_jobs{state=~"failing|dead"}) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.queue }} has had failing or dead jobs for 30 minutes."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#jobs-do-not-run-or-keep-failing

      - alert: UsherWebhookStuck
        expr: max by (job, webhook) (usher_webhook_stuck) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The receiver of the webhook {{ $labels.webhook }} does not accept its messages."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#a-webhook-is-stuck

      - alert: UsherRefundsOwed
        expr: max by (job) (usher_refunds_owed_age_seconds) > 7 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} has owed a refund for more than seven days."
          runbook_url: file:///usr/share/doc/usher/troubleshooting.md#refunds-are-owed
