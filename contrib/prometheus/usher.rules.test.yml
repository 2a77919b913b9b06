# Tests for usher.rules.yml: `promtool test rules usher.rules.test.yml`.
# A case without `exp_alerts` expects that the alert does not fire at that time.
rule_files: [usher.rules.yml]
evaluation_interval: 1m

tests:
  - name: no leader, but not during an election or if only one node is cut off
    interval: 1m
    input_series:
      - { series: 'usher_has_leader{job="usher", instance="a"}', values: 1 0 1 0x10 }
      - { series: 'usher_has_leader{job="usher", instance="b"}', values: 1 0 1x5 0x5 }
    alert_rule_test:
      - { alertname: UsherNoLeader, eval_time: 1m }
      - { alertname: UsherNoLeader, eval_time: 6m }
      - alertname: UsherNoLeader
        eval_time: 9m
        exp_alerts:
          - exp_labels: { severity: critical, job: usher }
            exp_annotations:
              summary: "usher has no leader or does not respond, so it may be unable to sell tickets."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#there-is-no-leader-or-requests-fail-with-noquorum

  - name: one node and then all nodes stop responding
    interval: 1m
    input_series:
      - { series: 'up{job="usher", instance="a"}', values: 0x20 }
      - { series: 'up{job="usher", instance="b"}', values: 1x12 0x7 }
    alert_rule_test:
      - { alertname: UsherScrapeFailing, eval_time: 9m }
      - alertname: UsherScrapeFailing
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher, instance: a }
            exp_annotations:
              summary: "Prometheus cannot read the metrics of a."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#prometheus-cannot-scrape-a-node
      - { alertname: UsherNoLeader, eval_time: 12m }
      - alertname: UsherNoLeader
        eval_time: 14m
        exp_alerts:
          - exp_labels: { severity: critical, job: usher }
            exp_annotations:
              summary: "usher has no leader or does not respond, so it may be unable to sell tickets."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#there-is-no-leader-or-requests-fail-with-noquorum

  - name: nothing can be sold, with one alert for each cause, and none for a moment's fault
    interval: 1m
    input_series:
      - { series: 'usher_sales_blocked{job="usher", instance="a", cause="policy"}', values: 0 1 0 1x3 0x5 }
      - { series: 'usher_sales_blocked{job="usher", instance="b", cause="policy"}', values: 0 1 0 1x3 0x5 }
      - { series: 'usher_sales_blocked{job="usher", instance="a", cause="payment"}', values: 0x7 1x4 }
      - { series: 'usher_sales_blocked{job="usher", instance="b", cause="payment"}', values: 0x12 }
    alert_rule_test:
      - { alertname: UsherNothingCanBeSold, eval_time: 1m }
      - { alertname: UsherNothingCanBeSold, eval_time: 2m }
      - alertname: UsherNothingCanBeSold
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical, job: usher, cause: policy }
            exp_annotations:
              summary: "usher cannot sell tickets (cause: policy). Run `usher doctor`."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#nothing-can-be-sold
      - { alertname: UsherNothingCanBeSold, eval_time: 7m }
      - alertname: UsherNothingCanBeSold
        eval_time: 9m
        exp_alerts:
          - exp_labels: { severity: critical, job: usher, cause: payment }
            exp_annotations:
              summary: "usher cannot sell tickets (cause: payment). Run `usher doctor`."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#nothing-can-be-sold

  - name: nothing can be sold if no leader accepts writes, but not if only one node is cut off
    interval: 1m
    input_series:
      - { series: 'usher_sales_blocked{job="usher", instance="a", cause="leader"}', values: 1x12 }
      - { series: 'usher_sales_blocked{job="usher", instance="b", cause="leader"}', values: 0x7 1x4 }
    alert_rule_test:
      - { alertname: UsherNothingCanBeSold, eval_time: 7m }
      - alertname: UsherNothingCanBeSold
        eval_time: 9m
        exp_alerts:
          - exp_labels: { severity: critical, job: usher, cause: leader }
            exp_annotations:
              summary: "usher cannot sell tickets (cause: leader). Run `usher doctor`."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#nothing-can-be-sold

  - name: a member that is down gives one alert, and none for its lag or for a restart
    interval: 1m
    input_series:
      - { series: 'usher_member_up{job="usher", instance="a", member="c"}', values: 0 0 1 0x20 }
      - { series: 'usher_member_up{job="usher", instance="b", member="c"}', values: 0 0 1 0x20 }
      - { series: 'usher_member_lag_entries{job="usher", instance="a", member="c"}', values: 9000x23 }
    alert_rule_test:
      - { alertname: UsherMemberDown, eval_time: 5m }
      - alertname: UsherMemberDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, job: usher, member: c }
            exp_annotations:
              summary: "Another node cannot reach c."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#a-member-is-down
      - { alertname: UsherMemberLagging, eval_time: 20m }

  - name: lag that continues under a new leader
    interval: 1m
    input_series:
      - { series: 'usher_member_up{job="usher", instance="a", member="c"}', values: 1x10 }
      - { series: 'usher_member_lag_entries{job="usher", instance="a", member="c"}', values: 2000 2001x2 stale }
      - { series: 'usher_member_lag_entries{job="usher", instance="b", member="c"}', values: _x4 2001x6 }
    alert_rule_test:
      - { alertname: UsherMemberLagging, eval_time: 5m }
      - alertname: UsherMemberLagging
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher, member: c }
            exp_annotations:
              summary: "c is more than 2,000 log entries behind the leader."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#a-member-lags-behind

  - name: a disk fills up
    interval: 1m
    input_series:
      - { series: 'usher_disk_free_bytes{job="usher", instance="a"}', values: 3e9 2.9e9x9 2e8 199999999x5 }
      - { series: 'usher_state_bytes{job="usher", instance="a"}', values: 1e9x17 }
    alert_rule_test:
      - { alertname: UsherDiskLow, eval_time: 10m }
      - alertname: UsherDiskLow
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher, instance: a }
            exp_annotations:
              summary: "a has less than 1 GB of free disk space beyond twice its state."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-disk-is-full-or-requests-fail-with-nospace
      - { alertname: UsherDiskFull, eval_time: 13m }
      - alertname: UsherDiskFull
        eval_time: 14m
        exp_alerts:
          - exp_labels: { severity: critical, job: usher, instance: a }
            exp_annotations:
              summary: "a has less than 200 MB of free disk space."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-disk-is-full-or-requests-fail-with-nospace

  - name: the state outgrows the memory
    interval: 1m
    input_series:
      - { series: 'usher_state_bytes{job="usher", instance="a"}', values: 1e9 1.1e9x11 }
      - { series: 'usher_memory_limit_bytes{job="usher", instance="a"}', values: 3e9x12 }
      - { series: 'usher_state_bytes{job="usher", instance="b"}', values: 1e9x12 }
      - { series: 'usher_memory_limit_bytes{job="usher", instance="b"}', values: 0x12 }
    alert_rule_test:
      - { alertname: UsherMemoryLow, eval_time: 10m }
      - alertname: UsherMemoryLow
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher, instance: a }
            exp_annotations:
              summary: "The state takes more than a third of the memory of a."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#memory-runs-short

  - name: a disk is slow
    interval: 1m
    input_series:
      - { series: 'usher_disk_write_seconds{job="usher", instance="a"}', values: 0.2 0.21x11 }
    alert_rule_test:
      - { alertname: UsherDiskSlow, eval_time: 10m }
      - alertname: UsherDiskSlow
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher, instance: a }
            exp_annotations:
              summary: "a needs more than 200 ms for a durable write."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#writes-are-slow

  - name: the newest backup that any node knows of counts
    interval: 5m
    input_series:
      - { series: 'usher_last_backup_timestamp_seconds{job="usher", instance="a"}', values: 0x330 }
      - { series: 'usher_last_backup_timestamp_seconds{job="usher", instance="b"}', values: 3600x330 }
    alert_rule_test:
      - { alertname: UsherNeverBackedUp, eval_time: 2h }
      - { alertname: UsherBackupOld, eval_time: 27h }
      - alertname: UsherBackupOld
        eval_time: 27h15m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher }
            exp_annotations:
              summary: "The last backup of usher is more than 26 hours old."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-last-backup-is-old-or-there-is-none

  - name: a cluster without a backup gives only one alert
    interval: 5m
    input_series:
      - { series: 'usher_last_backup_timestamp_seconds{job="usher", instance="a"}', values: 0x330 }
    alert_rule_test:
      - { alertname: UsherNeverBackedUp, eval_time: 59m }
      - alertname: UsherNeverBackedUp
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning, job: usher }
            exp_annotations:
              summary: "usher has never been backed up."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-last-backup-is-old-or-there-is-none
      - { alertname: UsherBackupOld, eval_time: 27h }

  - name: the off-site store is down
    interval: 1m
    input_series:
      - { series: 'usher_offsite_lag_seconds{job="usher", instance="a"}', values: 0+60x20 }
    alert_rule_test:
      - { alertname: UsherOffsiteLagging, eval_time: 15m }
      - alertname: UsherOffsiteLagging
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher, instance: a }
            exp_annotations:
              summary: "a has not copied its newest log entries to the off-site store."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-off-site-backup-is-behind

  - name: the archive cannot be written
    interval: 1m
    input_series:
      - { series: 'usher_archive_lag_seconds{job="usher", instance="a"}', values: 0+60x15 }
    alert_rule_test:
      - { alertname: UsherArchiveLagging, eval_time: 11m }
      - alertname: UsherArchiveLagging
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher, instance: a }
            exp_annotations:
              summary: "a has not archived its newest log entries."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-log-archive-is-behind

  - name: a certificate has 14 days left after ten minutes, and is then renewed
    interval: 1m
    input_series:
      - { series: 'usher_certificate_expiry_timestamp_seconds{job="usher", instance="a"}', values: 1210200x25 7776000 }
    alert_rule_test:
      - { alertname: UsherCertificateExpiring, eval_time: 20m }
      - alertname: UsherCertificateExpiring
        eval_time: 21m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher, instance: a }
            exp_annotations:
              summary: "The TLS certificate of a expires in less than 14 days."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#a-certificate-is-about-to-expire
      - { alertname: UsherCertificateExpiring, eval_time: 26m }

  - name: the renewal of a certificate fails
    interval: 1m
    input_series:
      - { series: 'usher_certificate_overdue_seconds{job="usher", instance="a"}', values: 0+60x35 }
    alert_rule_test:
      - { alertname: UsherCertificateOverdue, eval_time: 30m }
      - alertname: UsherCertificateOverdue
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher, instance: a }
            exp_annotations:
              summary: "a needs a new certificate and has not got one."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#the-cluster-gets-no-certificate

  - name: jobs are late
    interval: 1m
    input_series:
      - { series: 'usher_jobs_late_seconds{job="usher", instance="a", queue="mail/send"}', values: 0+60x15 }
      - { series: 'usher_jobs_late_seconds{job="usher", instance="b", queue="mail/send"}', values: 0+60x15 }
    alert_rule_test:
      - { alertname: UsherJobsLate, eval_time: 10m }
      - alertname: UsherJobsLate
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher, queue: mail/send }
            exp_annotations:
              summary: "Jobs of mail/send have been due for more than five minutes."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#jobs-do-not-run-or-keep-failing

  - name: a job fails and then dies, while others only wait
    interval: 1m
    input_series:
      - { series: 'usher_jobs{job="usher", instance="a", queue="mail/send", state="failing"}', values: 1x10 0x20 }
      - { series: 'usher_jobs{job="usher", instance="a", queue="mail/send", state="dead"}', values: 0x10 1x20 }
      - { series: 'usher_jobs{job="usher", instance="a", queue="crm/sync", state="waiting"}', values: 9x31 }
    alert_rule_test:
      - { alertname: UsherJobsFailing, eval_time: 29m }
      - alertname: UsherJobsFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher, queue: mail/send }
            exp_annotations:
              summary: "mail/send has had failing or dead jobs for 30 minutes."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#jobs-do-not-run-or-keep-failing

  - name: a webhook is stuck
    interval: 1m
    input_series:
      - { series: 'usher_webhook_stuck{job="usher", instance="a", webhook="shop"}', values: 0 1x20 }
    alert_rule_test:
      - { alertname: UsherWebhookStuck, eval_time: 15m }
      - alertname: UsherWebhookStuck
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher, webhook: shop }
            exp_annotations:
              summary: "The receiver of the webhook shop does not accept its messages."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#a-webhook-is-stuck

  - name: a refund becomes overdue
    interval: 1m
    input_series:
      - { series: 'usher_refunds_owed_age_seconds{job="usher", instance="a"}', values: 604800+60x15 }
    alert_rule_test:
      - { alertname: UsherRefundsOwed, eval_time: 10m }
      - alertname: UsherRefundsOwed
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, job: usher }
            exp_annotations:
              summary: "usher has owed a refund for more than seven days."
              runbook_url: file:///usr/share/doc/usher/troubleshooting.md#refunds-are-owed
