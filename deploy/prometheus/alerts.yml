# Prometheus alerts. They expect all roles in the job "bulletin". docs/operating/monitoring.md says what to do when one fires.
groups:
  - name: bulletin
    rules:
      - alert: BulletinRoleDown
        # Fire once per machine, however many roles it runs.
        expr: |-
          count by (machine) (label_replace(up{job="bulletin"} == 0, "machine", "$1", "instance", "(.*):[0-9]+"))
        for: 1m
        annotations: {summary: "{{ $labels.machine }} does not answer; roles lost: {{ $value }}"}
      - alert: BulletinRoleNotReady
        # Suppressed while a machine is down, because roles that depend on it are then not ready either.
        expr: 'bulletin_ready == 0 unless on() up{job="bulletin"} == 0'
        for: 1m
        annotations: {summary: a role does not do its work}
      - alert: BulletinNoLeader
        expr: max(bulletin_log_leader_known) == 0
        for: 10s
        annotations: {summary: there is no leader}
      - alert: BulletinLeadersChange
        expr: max(changes(bulletin_log_term[15m])) > 3
        annotations: {summary: leaders do not last}
      - alert: BulletinServerFallsBehind
        expr: scalar(max(bulletin_log_commit)) - bulletin_log_commit > 10000
        for: 5m
        annotations: {summary: a server falls behind}
      - alert: BulletinFollowerCutOff
        # Detects partitions between servers that Prometheus can still scrape.
        expr: 'max by (follower) (bulletin_log_follower_silent_seconds) > 10 unless on() up{job="bulletin"} == 0'
        for: 1m
        annotations: {summary: "{{ $labels.follower }} does not answer the leader"}
      - alert: BulletinServerAwayTooLong
        expr: bulletin_log_behind == 1
        for: 10m
        annotations: {summary: a server was away too long}
      - alert: BulletinLogNotTrimmed
        expr: bulletin_log_bytes > 600e6
        annotations: {summary: a log is not trimmed}
      - alert: BulletinDiskSlow
        expr: rate(bulletin_server_disk_seconds_total[5m]) / rate(bulletin_server_disk_writes_total[5m]) > 0.1
        annotations: {summary: a disk is slow}
      - alert: BulletinDiskSilent
        expr: bulletin_log_stalled == 1
        annotations: {summary: a disk does not answer}
      - alert: BulletinOldDirectory
        expr: bulletin_log_quarantined == 1
        annotations: {summary: "a server lacks what it had confirmed: an old copy, or a bad disk"}
      - alert: BulletinDiskFull
        expr: bulletin_server_disk_full == 1
        annotations: {summary: "a disk is nearly full: its server takes no writes"}
      - alert: BulletinTablesDiffer
        expr: 'count by (value) (count_values by (digest) ("value", bulletin_board_digest)) > 1'
        annotations: {summary: tables differ}
      - alert: BulletinClientsRefused
        expr: |-
          sum by (code) (rate(bulletin_broker_refused_total{code=~"disco_cheio|sem_lider|sem_servidores|sobrecarregado|tempo_esgotado"}[5m])) > 0
          or sum by (code) (rate(bulletin_server_refused_total{code=~"disco_cheio|sem_lider|sem_servidores|sobrecarregado|tempo_esgotado"}[5m])) > 0
        annotations: {summary: clients are refused}
      - alert: BulletinReadersLosePosts
        expr: bulletin_proxy_slow_subscribers > 0
        for: 5m
        annotations: {summary: "readers do not keep up, and fetch posts from the history"}
      - alert: BulletinReadersCut
        expr: rate(bulletin_proxy_cut_total[5m]) > 0
        annotations: {summary: readers are cut}
      - alert: BulletinRubbish
        expr: 'rate(bulletin_socket_malformed_total[5m]) > 1 or rate(bulletin_socket_cut_total{socket!="subscribers"}[5m]) > 0'
        annotations: {summary: somebody sends rubbish}
      - alert: BulletinReactorHeld
        expr: bulletin_server_tick_gap_seconds > 0.5
        annotations: {summary: a server is kept from its work}
      - alert: BulletinClockUncertain
        expr: |-
          (bulletin_clock_bound_seconds > 0.5 or bulletin_clock_state{state="never"} == 1) unless on() up{job="bulletin"} == 0
        for: 1m
        annotations: {summary: a clock is uncertain}
