# A board with its log in etcd, its attachments in S3, and several web roles behind Caddy.
# Put the S3 credentials into .env, then: docker compose up -d --build --wait
# See docs/operating/large-deployment.md.

name: bulletin-large

x-base: &base ../../docker-compose.yml

x-credentials: &credentials
  AWS_ACCESS_KEY_ID: ${AWS_ACCESS_KEY_ID:?put it into deploy/large/.env; for a trial, any name will do}
  AWS_SECRET_ACCESS_KEY: ${AWS_SECRET_ACCESS_KEY:?put it into deploy/large/.env; for a trial, use a random one}

x-storage-client: &storage-client
  environment: &storage-environment
    <<: *credentials
    BULLETIN_LOG: ${BULLETIN_LOG:-etcd://trial-etcd1,trial-etcd2,trial-etcd3}
    BULLETIN_FILES: ${BULLETIN_FILES:-s3://bulletin?endpoint=http://trial-s3:8333}
    # Without a value, these are passed on only if they are set.
    AWS_CA_BUNDLE:
    AWS_SESSION_TOKEN:
  networks: [servers, trial, site]

# Each check starts a process, which adds up with this many containers.
x-healthcheck: &healthcheck {interval: 10s}

x-certificates: &certificates ./certs:/certs:ro
x-backups: &backups ${BULLETIN_BACKUPS:-./backups}:/var/backups/bulletin
x-caddyfile: &caddyfile ./Caddyfile:/etc/caddy/Caddyfile:ro

# Root owns these images' new volumes, so they run as root, but without capabilities.
x-third-party: &third-party
  restart: unless-stopped
  init: true
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging: {driver: local, options: {max-size: 10m, max-file: "3"}}

x-etcd: &etcd
  <<: *third-party
  image: gcr.io/etcd-development/etcd:v3.5.30
  deploy: {replicas: "${TRIAL_ETCD:-1}"}
  entrypoint:
    - etcd
    - --data-dir=/store/etcd
    - --listen-client-urls=http://0.0.0.0:2379
    - --listen-peer-urls=http://0.0.0.0:2380
    - --initial-cluster=1=http://trial-etcd1:2380,2=http://trial-etcd2:2380,3=http://trial-etcd3:2380
    - --auto-compaction-retention=1h
  # Unlike "endpoint health", this passes while etcd is full, so the servers can still start.
  healthcheck: {test: [CMD, etcdctl, get, health], interval: 10s, timeout: 10s, retries: 12}
  networks: [trial]

services:
  broker:
    extends: {file: *base, service: broker}
    healthcheck: *healthcheck

  proxy:
    extends: {file: *base, service: proxy}
    healthcheck: *healthcheck

  referencia:
    extends: {file: *base, service: referencia}
    healthcheck: *healthcheck

  push:
    extends: {file: *base, service: push}
    healthcheck: *healthcheck

  servidor:
    <<: *storage-client
    extends: {file: *base, service: servidor}
    healthcheck: *healthcheck
    deploy: {replicas: "${SERVERS:-3}"}
    volumes: [*certificates]
    depends_on:
      trial-etcd1: {condition: service_started}
      trial-etcd2: {condition: service_started}
      trial-etcd3: {condition: service_started}
      trial-s3: {condition: service_started}

  web:
    extends: {file: *base, service: web}
    healthcheck: *healthcheck
    deploy: {replicas: "${WEB_ROLES:-2}"}
    ports: !reset []

  # http://127.0.0.1:5559/
  balancer:
    <<: *third-party
    image: caddy:2
    cap_add: [NET_BIND_SERVICE]  # the image's binary has this file capability, and doesn't start without it
    command: [caddy, run, --config, /etc/caddy/Caddyfile]
    environment: {BULLETIN_ADDRESS: ":5559"}
    ports: ["${BULLETIN_PUBLISH:-127.0.0.1}:5559:5559"]
    volumes: ["../caddy:/etc/caddy:ro", *caddyfile]
    tmpfs: [/config, /data]
    networks: [clients]
    depends_on: [web]

  # With the profile "https": the same on ports 80 and 443.
  caddy:
    extends: {file: *base, service: caddy}
    volumes: [*caddyfile]

  # With the profile "backup": nightly backups.
  backup:
    <<: *storage-client
    extends: {file: *base, service: backup}
    volumes: [*certificates, *backups]

  backup-directory:
    extends: {file: *base, service: backup-directory}
    volumes: [*backups]

  # docker compose run --rm --no-deps admin doctor. File names are relative to this directory.
  admin:
    <<: *storage-client
    profiles: [admin]
    image: bulletinboard
    pull_policy: never
    user: "0:0"  # to read and write the operator's files
    init: true
    entrypoint: [bulletin, --data, /var/lib/bulletin]
    command: [doctor]
    environment:
      <<: *storage-environment
      BULLETIN_HTTP: web:8080  # for doctor
      BULLETIN_PREFIX: docker compose run --rm --no-deps --entrypoint env admin
    working_dir: /host
    volumes:
      - .:/host
      - servidor:/var/lib/bulletin
      - referencia:/var/lib/bulletin/reference
      - keys:/var/lib/bulletin-keys:ro
      - *certificates
      - *backups
    depends_on:
      trial-s3: {condition: service_healthy}  # for restore, while the board is down

  trial-etcd1:
    <<: *etcd
    command:
      - --name=1
      - --advertise-client-urls=http://trial-etcd1:2379
      - --initial-advertise-peer-urls=http://trial-etcd1:2380
    volumes: ["etcd1:/store"]

  trial-etcd2:
    <<: *etcd
    command:
      - --name=2
      - --advertise-client-urls=http://trial-etcd2:2379
      - --initial-advertise-peer-urls=http://trial-etcd2:2380
    volumes: ["etcd2:/store"]

  trial-etcd3:
    <<: *etcd
    command:
      - --name=3
      - --advertise-client-urls=http://trial-etcd3:2379
      - --initial-advertise-peer-urls=http://trial-etcd3:2380
    volumes: ["etcd3:/store"]

  trial-s3:
    <<: *third-party
    image: chrislusf/seaweedfs:4.18
    deploy: {replicas: "${TRIAL_S3:-1}"}
    entrypoint:
      - sh
      - -ec
      - |
        (
          until wget -q -O /dev/null http://127.0.0.1:8333/healthz; do sleep 1; done
          configure() { echo "$$*" | weed shell -master=127.0.0.1:9333; }
          # SeaweedFS doesn't fsync by default.
          configure fs.configure -locationPrefix=/buckets/ -fsync -volumeGrowthCount=1 -apply
          until configure s3.bucket.list | grep -qw bulletin; do configure s3.bucket.create -name bulletin; done
          touch /tmp/ready
        ) &
        exec weed -logtostderr server -dir=/store -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false \
          -master.volumeSizeLimitMB=1024 -volume.max=0 -volume.preStopSeconds=0 \
          -s3 -s3.ip.bind=0.0.0.0 -s3.port.iceberg=0
    environment:
      <<: *credentials
      # The image's own configuration would keep the index of the objects outside the volume.
      WEED_LEVELDB2_ENABLED: "true"
      WEED_LEVELDB2_DIR: /store/filer
    working_dir: /store
    stop_grace_period: 30s
    healthcheck:
      test: "test -e /tmp/ready && wget -q -O /dev/null http://127.0.0.1:8333/healthz"
      interval: 3s
      start_period: 120s
    volumes: ["s3:/store"]
    tmpfs: [/tmp, /data]
    networks: [trial]

networks:
  clients:
  servers:
    internal: true
  # The trial's etcd has no authentication, so no role that faces the clients is on its network.
  trial:
    internal: true
  # The servers' route to a site's own etcd and bucket. It reaches whatever the host does, also in a trial.
  site:

volumes:
  keys:
  referencia:
  servidor:
  caddy:
  etcd1:
  etcd2:
  etcd3:
  s3:
