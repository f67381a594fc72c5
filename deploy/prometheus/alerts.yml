# Prometheus alerts. They expect all roles in the job "bulletin". docs/operating/monitoring.md says what to do when one fires.
groups:
  - name: bulletin
    rules:
      - alert: BulletinRoleDown
        # Fire once per machine, however many roles it runs. A supervisor reports its roles in bulletin_process_up.
        expr: |-
          count by (machine) (label_replace({__name__=~"up|bulletin_process_up", job="bulletin"} == 0, "machine", "$1", "instance", "(.*):[0-9]+"))
        for: 1m
        annotations: {summary: "{{ $labels.machine }} or one of its roles is unreachable"}
      - alert: BulletinRoleNotReady
        # Suppressed while a machine is down, because roles that depend on it are then not ready either.
        expr: 'bulletin_ready == 0 unless on() {__name__=~"up|bulletin_process_up", job="bulletin"} == 0'
        for: 1m
        annotations: {summary: a role is not ready}
      - alert: BulletinNoLeader
        expr: max(bulletin_log_leader_known) == 0
        for: 10s
        annotations: {summary: there is no leader}
      - alert: BulletinLeadersChange
        expr: max(changes(bulletin_log_term[15m])) > 3
        annotations: {summary: the leader is changing frequently}
      - alert: BulletinServerFallsBehind
        expr: scalar(max(bulletin_log_commit)) - bulletin_log_commit > 10000
        for: 5m
        annotations: {summary: a server is lagging behind the leader}
      - alert: BulletinFollowerCutOff
        # Detects partitions between servers that Prometheus can still scrape.
        expr: 'max by (follower) (bulletin_log_follower_silent_seconds) > 10 unless on() {__name__=~"up|bulletin_process_up", job="bulletin"} == 0'
        for: 1m
        annotations: {summary: "{{ $labels.follower }} does not answer the leader"}
      - alert: BulletinServerAwayTooLong
        expr: bulletin_log_behind == 1
        for: 10m
        annotations: {summary: a server has needed a snapshot for 10 minutes}
      - alert: BulletinLogNotTrimmed
        expr: bulletin_log_bytes > 600e6
        annotations: {summary: a server's replicated log exceeds 600 MB}
      - alert: BulletinDiskSlow
        expr: rate(bulletin_server_disk_seconds_total[5m]) / rate(bulletin_server_disk_writes_total[5m]) > 0.1
        annotations: {summary: a disk is slow}
      - alert: BulletinDiskSilent
        expr: bulletin_log_stalled == 1
        annotations: {summary: a disk has stalled}
      - alert: BulletinOldDirectory
        expr: bulletin_log_quarantined == 1
        annotations: {summary: "a server has lost acknowledged data: stale data directory or bad disk"}
      - alert: BulletinDiskFull
        expr: bulletin_server_disk_full == 1
        annotations: {summary: "a disk is nearly full: its server refuses writes"}
      - alert: BulletinTablesDiffer
        expr: 'count by (value) (count_values by (digest) ("value", bulletin_board_digest)) > 1'
        annotations: {summary: the servers' data has diverged}
      - alert: BulletinClientsRefused
        expr: |-
          sum by (code) (rate(bulletin_broker_refused_total{code=~"disco_cheio|sem_lider|sem_servidores|sobrecarregado|tempo_esgotado"}[5m])) > 0
          or sum by (code) (rate(bulletin_server_refused_total{code=~"disco_cheio|sem_lider|sem_servidores|sobrecarregado|tempo_esgotado"}[5m])) > 0
        annotations: {summary: client requests are failing}
      - alert: BulletinReadersLosePosts
        expr: bulletin_proxy_slow_subscribers > 0
        for: 5m
        annotations: {summary: "slow subscribers are missing live posts and falling back to the history"}
      - alert: BulletinReadersCut
        expr: rate(bulletin_proxy_cut_total[5m]) > 0
        annotations: {summary: the proxy is disconnecting clients with too many subscriptions}
      - alert: BulletinRubbish
        expr: 'rate(bulletin_socket_malformed_total[5m]) > 1 or rate(bulletin_socket_cut_total{socket!="subscribers"}[5m]) > 0'
        annotations: {summary: a port is receiving malformed messages}
      - alert: BulletinReactorHeld
        expr: bulletin_server_tick_gap_seconds > 0.5
        annotations: {summary: a server's event loop was blocked for more than 0.5 s}
      - alert: BulletinClockUncertain
        expr: |-
          (bulletin_clock_bound_seconds > 0.5 or bulletin_clock_state{state="never"} == 1) unless on() {__name__=~"up|bulletin_process_up", job="bulletin"} == 0
        for: 1m
        annotations: {summary: a server's clock may be off by more than 0.5 s}
      - alert: BulletinWebErrors
        expr: |-
          sum by (instance) (rate(bulletin_web_responses_total{status=~"5.."}[5m]))
          / sum by (instance) (rate(bulletin_web_responses_total[5m])) > 0.05
        for: 10m
        annotations: {summary: "{{ $labels.instance }} fails more than 5 % of HTTP requests"}
      - alert: BulletinWebSlow
        expr: histogram_quantile(0.95, sum by (instance, le) (rate(bulletin_web_response_seconds_bucket{route="api"}[5m]))) > 1
        for: 10m
        annotations: {summary: "{{ $labels.instance }} takes over a second for 5 % of API requests"}
      - alert: BulletinWebWorkerFails
        expr: bulletin_web_worker_failing == 1
        for: 10m
        annotations: {summary: "the worker for {{ $labels.worker }} keeps failing at {{ $labels.instance }}"}
      - alert: BulletinSsoFails
        # Other failed exchanges don't count, because any visitor can cause them with a made-up code.
        expr: |-
          sum by (instance, cause) (
            increase(bulletin_web_sso_failures_total{step="discovery"}[15m])
            or increase(bulletin_web_sso_failures_total{cause="client_rejected"}[15m])) > 0
        annotations: {summary: "single sign-on fails at {{ $labels.instance }} ({{ $labels.cause }})"}
      # The findings of "bulletin doctor". Several servers report the same one, which fires once.
      - alert: BulletinBackupFailed
        expr: |-
          max by (code, machine) (label_replace(
            bulletin_problem{code=~"backup_failed|backup_overdue"}, "machine", "$1", "instance", "(.*):[0-9]+"))
        for: 5m
        annotations: {summary: "a backup on {{ $labels.machine }} has failed or is overdue"}
      - alert: BulletinAttachmentsLost
        expr: max by (code, about) (bulletin_problem{code="files_lost"})
        for: 5m
        annotations: {summary: "no running server has a copy of some attachments"}
      - alert: BulletinAttachmentsMissing
        # Servers fetch missing copies by themselves, so give them time.
        expr: max by (code, about) (bulletin_problem{code=~"files_at_risk|files_missing"})
        for: 15m
        annotations: {summary: "copies of attachments are missing ({{ $labels.about }})"}
      - alert: BulletinS3Unavailable
        expr: count(bulletin_problem{code="files_unavailable"})
        for: 5m
        annotations: {summary: "the S3 store is failing; servers affected: {{ $value }}"}
      - alert: BulletinS3Misconfigured
        expr: max by (code, about) (bulletin_problem{code=~"files_claimed|files_locations"})
        for: 5m
        annotations: {summary: "the servers differ in --files, or a copy of the board has claimed the bucket"}
      - alert: BulletinEtcdMemberDown
        expr: max by (code, about) (bulletin_problem{code="etcd"})
        for: 5m
        annotations: {summary: "the etcd member {{ $labels.about }} serves no requests"}
      - alert: BulletinEtcdNearlyFull
        expr: max by (code, about) (bulletin_problem{code="etcd_space"})
        for: 5m
        annotations: {summary: "the etcd member {{ $labels.about }} is near its quota"}
      - alert: BulletinEtcdFull
        expr: max by (code, about) (bulletin_problem{code="etcd_full"})
        for: 1m
        annotations: {summary: "etcd is full, so nobody can post"}
      - alert: BulletinLimitNear
        expr: max by (code, about) (bulletin_problem{code="limit"})
        for: 5m
        annotations: {summary: "the board is near its limit for {{ $labels.about }}"}
      - alert: BulletinDiskLow
        expr: max by (code, about) (bulletin_problem{code="disk_space"})
        for: 5m
        annotations: {summary: a disk has too little room for uploads or a snapshot}
      - alert: BulletinDateJump
        expr: max by (code, about) (bulletin_problem{code="date_jump"})
        for: 5m
        annotations: {summary: "the machines' date has jumped ahead, and the board adopts it within an hour"}
      - alert: BulletinDateUnconfirmed
        expr: max by (code, about) (bulletin_problem{code="date_unconfirmed"})
        for: 5m
        annotations: {summary: "the date is over 100 days after the last recorded one, so nothing expires"}
      - alert: BulletinReportsNeglected
        expr: max by (code, about) (bulletin_problem{code=~"reports_unreviewable|reports_overdue"})
        for: 5m
        annotations: {summary: "reported posts have no reviewer, or have waited over a week"}
      - alert: BulletinMailFailing
        expr: max by (code, about) (bulletin_problem{code=~"mail_failing|mail_held|mail_overrun"})
        for: 5m
        annotations: {summary: "e-mail is not being sent, or too slowly"}
      - alert: BulletinChecksStale
        expr: bulletin_checks_age_seconds > 600
        for: 5m
        annotations: {summary: "a server's checks have stopped, so its findings are outdated"}
