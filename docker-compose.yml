# Runs a whole board: docker compose up -d --build --wait, then docker compose run --rm cliente.
# See docs/operating/docker.md, and docs/operating/internet.md for a public board.

name: bulletin

x-container: &container
  image: bulletinboard
  pull_policy: never  # the broker service builds the one image that all services share
  user: "10001:10001"
  init: true
  read_only: true
  tmpfs: ["/tmp:mode=1777,size=16m"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  pids_limit: 128
  logging: {driver: local, options: {max-size: 10m, max-file: "3"}}

x-role: &role
  <<: *container
  restart: unless-stopped
  stop_signal: SIGTERM
  stop_grace_period: 15s  # a role exits within 5 s; a server that is still sending pushes, within 13 s
  healthcheck: &healthcheck
    test: [CMD, bulletin-health, "127.0.0.1:8080"]
    interval: 3s
    timeout: 10s
    retries: 15  # outlasts a restart or a takeover of the voters, since "up" fails while the broker is unhealthy
    start_period: 5m  # a server takes over a minute to load five years of a university

# Only a container that mounts the volume "keys" can join the board. The first one to start creates the keys.
x-role-with-keys: &role_with_keys
  <<: *role
  entrypoint:
    - sh
    - -ec
    - |
      keys=/var/lib/bulletin-keys/internal-keys
      [ -e $$keys ] || bulletin keys --internal $$keys > /dev/null
      exec twistd -n --pidfile= "$$@"
    - sh
  environment: &keys_variable
    BULLETIN_KEYS: ${BULLETIN_KEYS:-/var/lib/bulletin-keys/internal-keys}
  volumes: [&keys_volume "keys:/var/lib/bulletin-keys"]

services:
  broker:
    <<: *role_with_keys
    build: .
    pull_policy: missing
    command: ["bulletin-broker", "--clients", "tcp://*:5555", "--servers", "tcp://*:5556", "--http", "*:8080"]
    ports: ["${BULLETIN_PUBLISH:-127.0.0.1}:5555:5555"]
    networks: [clients, servers]

  proxy:
    <<: *role_with_keys
    command: ["bulletin-proxy", "--publishers", "tcp://*:5557", "--subscribers", "tcp://*:5558", "--http", "*:8080"]
    ports: ["${BULLETIN_PUBLISH:-127.0.0.1}:5558:5558"]
    networks: [clients, servers]

  referencia:
    <<: *role_with_keys
    command: ["bulletin-reference", "--listen", "tcp://*:5560", "--data", "/var/lib/bulletin", "--http", "*:8080"]
    volumes: ["referencia:/var/lib/bulletin", *keys_volume]
    networks: [servers]

  # Each replica claims a free directory in the volume, and runs the server of that name.
  servidor:
    <<: *role_with_keys
    command:
      - bulletin-server
      - --data-pool=/var/lib/bulletin
      - --expect=3
      - --listen=tcp://*:5561
      - --advertise=auto
      - --broker=tcp://broker:5556
      - --proxy=tcp://proxy:5557
      - --reference=tcp://referencia:5560
      - --push-relay=push:5554
      - --http=*:8080
    environment:
      <<: *keys_variable
      BULLETIN_ADDRESS: ${BULLETIN_ADDRESS:-}
      # Unless this is a loopback address, the board is closed until its setup.
      BULLETIN_REACHED_AT: ${BULLETIN_ADDRESS:-${BULLETIN_PUBLISH:-127.0.0.1}}
      BULLETIN_PUSH_ORIGINS: ${BULLETIN_PUSH_ORIGINS:-}
      BULLETIN_CLOSED_UNTIL_SETUP: ${BULLETIN_CLOSED_UNTIL_SETUP:-}
      BULLETIN_NO_PUSH: ${BULLETIN_NO_PUSH:-}
      BULLETIN_SMTP: ${BULLETIN_SMTP:-}
      BULLETIN_SMTP_PASSWORD: ${BULLETIN_SMTP_PASSWORD:-}
      BULLETIN_MAIL_FROM: ${BULLETIN_MAIL_FROM:-}
      BULLETIN_MAIL_RATE: ${BULLETIN_MAIL_RATE:-}
      BULLETIN_HOLD_UPGRADE: ${BULLETIN_HOLD_UPGRADE:-}
      BULLETIN_TRACE: ${BULLETIN_TRACE:-}
      BULLETIN_PREFIX: docker compose exec servidor  # prefix for the commands that messages suggest
    deploy: {replicas: 3}
    volumes: ["servidor:/var/lib/bulletin", *keys_volume]
    networks: [servers]
    # A stopped container's name doesn't resolve, so make DNS lookups fail fast.
    dns_opt: ["timeout:1", "attempts:1"]
    depends_on:
      broker: {condition: service_started}
      proxy: {condition: service_started}
      referencia: {condition: service_started}

  # The servers' only way out: it connects them to the push services, the login provider and the mail server.
  push:
    <<: *role
    command: ["bulletin-push", "--listen", "*:5554", "--http", "*:8080"]
    environment:
      BULLETIN_PUSH_ORIGINS: ${BULLETIN_PUSH_ORIGINS:-}
      BULLETIN_SMTP: ${BULLETIN_SMTP:-}
      BULLETIN_SSO_ORIGINS: ${BULLETIN_SSO_ORIGINS:-}
    networks: [clients, servers]

  # http://127.0.0.1:5559/
  web:
    <<: *role
    # This role starts last, so its hint ends the output of "up".
    entrypoint:
      - sh
      - -ec
      - |
        echo "The board's page is at $${BULLETIN_ADDRESS:-http://127.0.0.1:5559/}"
        echo "To get the setup link, run this in another terminal:"
        echo "docker compose exec servidor bulletin --data /var/lib/bulletin setup"
        echo "A board that other machines reach is closed until then. For a course, end that line with 'policy open'."
        exec twistd -n --pidfile= "$$@"
      - sh
    command:
      - bulletin-web
      - --listen=*:5559
      - --broker=tcp://broker:5555
      - --proxy=tcp://proxy:5558
      - --reference=tcp://referencia:5560
      - --http=*:8080
    environment:
      <<: *keys_variable
      BULLETIN_ADDRESS: ${BULLETIN_ADDRESS:-}
      BULLETIN_HOSTNAMES: ${BULLETIN_HOSTNAMES:-}
      BULLETIN_FILE_CACHE: ${BULLETIN_FILE_CACHE:-}
      BULLETIN_NO_PREVIEWS: ${BULLETIN_NO_PREVIEWS:-}
      BULLETIN_SSO_SECRET: ${BULLETIN_SSO_SECRET:-}
    volumes: ["keys:/var/lib/bulletin-keys:ro"]  # for the status page, which asks the reference
    tmpfs: ["/tmp:mode=1777,size=256m"]  # for uploads without Content-Length
    ports: ["${BULLETIN_PUBLISH:-127.0.0.1}:5559:5559"]
    networks: [clients, servers]
    depends_on: &when_served
      broker: {condition: service_healthy}
      proxy: {condition: service_healthy}

  # BULLETIN_ADDRESS=board.example.org docker compose --profile https up -d --build --wait
  caddy:
    <<: *container
    profiles: [https]
    image: caddy:2
    pull_policy: missing
    user: "0:0"  # the image's volumes belong to root
    cap_add: [NET_BIND_SERVICE]
    restart: unless-stopped
    # Caddy would take a final slash for a path.
    command:
      - sh
      - -ec
      - |
        : "$${BULLETIN_ADDRESS:?set it to the host name of the board, such as board.example.org}"
        BULLETIN_ADDRESS=$${BULLETIN_ADDRESS%/} exec caddy run --config /etc/caddy/Caddyfile
    environment:
      BULLETIN_ADDRESS: ${BULLETIN_ADDRESS:-}
    ports: ["80:80", "443:443", "443:443/udp"]
    volumes: ["./deploy/caddy:/etc/caddy:ro", "caddy:/data"]
    tmpfs: [/config]
    networks: [clients]
    depends_on: [web]

  # Backs the board up when it starts, and then every night. The backups are outside the volumes, so "down --volumes" keeps them.
  backup:
    <<: *container
    profiles: [backup]
    restart: unless-stopped
    entrypoint: []
    command:
      - sh
      - -ec
      - |
        if ! date --date "$$BULLETIN_BACKUP_TIME" "+Nightly backups start at %R %Z."; then
          echo "BULLETIN_BACKUP_TIME must be a time such as 05:30. Nightly backups start at 03:00 UTC." >&2
          BULLETIN_BACKUP_TIME=03:00
        fi
        # A backup locks the directory of a stopped server, which must not happen while the servers start.
        until bulletin-health servidor:8080 > /dev/null; do sleep 5; done
        while :; do
          bulletin --data /var/lib/bulletin --timeout 300 backup --to /var/backups/bulletin \
            --keep 7 --keep-daily 30 --scheduled || echo "The backup ended with status $$?." >&2
          seconds=$$(($$(date --date "$$BULLETIN_BACKUP_TIME" +%s) - $$(date +%s)))
          sleep $$(((seconds + 2 * 86400 - 1) % 86400 + 1))
        done
    environment:
      BULLETIN_BACKUP_TIME: ${BULLETIN_BACKUP_TIME:-03:00}
      BULLETIN_PREFIX: docker compose exec servidor
    volumes:
      - servidor:/var/lib/bulletin
      - &backups /var/backups/bulletin:/var/backups/bulletin
    networks: [servers]
    # It doesn't depend on the servers, so that a restore with "docker compose run backup" starts no empty board.
    depends_on:
      backup-directory: {condition: service_completed_successfully}

  # After "docker compose down": docker compose run --rm restore [/var/backups/bulletin/FILE]
  restore:
    <<: *container
    profiles: [restore]
    entrypoint: [bulletin, --data, /var/lib/bulletin, restore, --into-pool, --yes]
    command: [/var/backups/bulletin]
    environment:
      BULLETIN_PREFIX: docker compose exec servidor
    volumes:
      - servidor:/var/lib/bulletin
      - referencia:/var/lib/bulletin/reference
      - *backups
    network_mode: none
    depends_on:
      backup-directory: {condition: service_completed_successfully}

  # Docker creates the directory for root, and backups that were copied back from another machine belong to root too.
  backup-directory:
    <<: *container
    profiles: [backup, restore]
    user: "0:0"
    cap_add: [CHOWN, DAC_READ_SEARCH, FOWNER]
    entrypoint: [sh, -ec, "chown -R 10001:10001 /var/backups/bulletin && chmod 700 /var/backups/bulletin"]
    volumes: [*backups]
    network_mode: none

  # docker compose attach cliente, or docker compose run --rm cliente history geral
  cliente:
    <<: *container
    entrypoint: ["twistd", "bulletin-client"]
    command: ["interactive"]
    environment: &as_client
      BULLETIN_BROKER: tcp://broker:5555
      BULLETIN_PROXY: tcp://proxy:5558
      BULLETIN_USER: ${BULLETIN_USER:-}
      BULLETIN_LANG: ${BULLETIN_LANG:-}
      BULLETIN_PLAINTEXT: "yes"  # the network to the broker never leaves this machine
      BULLETIN_PREFIX: docker compose run --rm --entrypoint env cliente
    restart: unless-stopped  # after /quit, the next "docker attach" finds a new chat
    attach: false  # keeps the chat out of the output of "up"
    stdin_open: true
    tty: true
    volumes: ["cliente:/var/lib/bulletin"]
    networks: [clients]
    depends_on: *when_served

  # docker compose --profile bot up -d --scale bot=10
  bot:
    <<: *role
    profiles: [bot]
    command: ["bulletin-bot", "--broker", "tcp://broker:5555", "--proxy", "tcp://proxy:5558", "--http", "*:8080"]
    environment:
      BULLETIN_RATE: ${BULLETIN_RATE:-1}
    networks: [clients]
    depends_on: *when_served

networks:
  clients:
  servers:
    internal: true

volumes:
  keys:
  referencia:
  servidor:
  cliente:
  caddy:
