# A whole cluster in containers: two shards of three replicas, and proxies on 127.0.0.1:9443 and 127.0.0.1:9444.
#
#   docker-compose up -d --build       (or: docker compose up -d --build)
#   docker-compose down -v             ends it, and deletes the data with it
#
# It makes certs/ and containers/servers.json on the host; docs/containers.md says how to connect and to resize.
# For docker-compose from 1.29 on, which has no place for a `name:`.

x-ringhold: &ringhold
  image: ringhold:latest
  pull_policy: never
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  read_only: true

x-server: &server
  <<: *ringhold
  restart: unless-stopped
  healthcheck:
    # RESET needs no login, so it also works when the user `default` is off.
    test: [CMD, ringhold, --timeout, 3s, RESET]
    interval: 5s
    timeout: 5s
    start_period: 10m
    retries: 3

x-dataserver: &dataserver
  <<: *server
  # They end by themselves, within seconds: one that leads hands over first. But a cache (--backup) writes all its keys, and by
  # default it would be killed after 10 s. (`docker-compose kill` is for who does not want to wait.)
  stop_grace_period: 1h
  depends_on:
    certificates:
      condition: service_completed_successfully

x-proxy: &proxy
  <<: *server
  # The folder, not the file: editors replace a file, and a mounted one would stay what it was.
  volumes: ["certs:/ringhold/certs:ro", "./containers:/ringhold/containers:ro,z"]
  # Started, not healthy: a shard can do without one of them.
  depends_on: [dataserver1, dataserver2, dataserver3, dataserver4, dataserver5, dataserver6]

services:
  # Runs once, at each `up`: makes what is missing, and hands the servers their share of the keys.
  certificates:
    <<: *ringhold
    # Only this service builds the image, and all others depend on it. Several builds of one tag at once can fail.
    build: .
    command: [prepare]
    # The files on the host must belong to whoever the folder belongs to; the servers' copies to the image's user.
    user: "0:0"
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    network_mode: none
    restart: "no"
    healthcheck:
      disable: true
    volumes:
      - ./certs:/host/certs:z
      - ./containers:/host/containers:z
      - certs:/ringhold/certs
      - admin-certs:/ringhold/admin-certs

  # The data servers divide the machine's memory. If you give each of them a mem_limit, remove --memory-shared-by.
  dataserver1:
    <<: *dataserver
    command: [ringhold-dataserver, --name, a, --data-dir, data, --addr, "0.0.0.0:9443", --advertise, "dataserver1:9443", --memory-shared-by, "6"]
    volumes: ["certs:/ringhold/certs:ro", "data1:/ringhold/data"]

  dataserver2:
    <<: *dataserver
    command: [ringhold-dataserver, --name, a, --data-dir, data, --addr, "0.0.0.0:9443", --advertise, "dataserver2:9443", --memory-shared-by, "6"]
    volumes: ["certs:/ringhold/certs:ro", "data2:/ringhold/data"]

  dataserver3:
    <<: *dataserver
    command: [ringhold-dataserver, --name, a, --data-dir, data, --addr, "0.0.0.0:9443", --advertise, "dataserver3:9443", --memory-shared-by, "6"]
    volumes: ["certs:/ringhold/certs:ro", "data3:/ringhold/data"]

  dataserver4:
    <<: *dataserver
    command: [ringhold-dataserver, --name, b, --data-dir, data, --addr, "0.0.0.0:9443", --advertise, "dataserver4:9443", --memory-shared-by, "6"]
    volumes: ["certs:/ringhold/certs:ro", "data4:/ringhold/data"]

  dataserver5:
    <<: *dataserver
    command: [ringhold-dataserver, --name, b, --data-dir, data, --addr, "0.0.0.0:9443", --advertise, "dataserver5:9443", --memory-shared-by, "6"]
    volumes: ["certs:/ringhold/certs:ro", "data5:/ringhold/data"]

  dataserver6:
    <<: *dataserver
    command: [ringhold-dataserver, --name, b, --data-dir, data, --addr, "0.0.0.0:9443", --advertise, "dataserver6:9443", --memory-shared-by, "6"]
    volumes: ["certs:/ringhold/certs:ro", "data6:/ringhold/data"]

  # A third shard, for when there is more to hold: add shard-c to COMPOSE_PROFILES in .env, and run `docker-compose up -d`.
  # An edit of containers/servers.json then gives its servers their share of the keys.
  dataserver7:
    <<: *dataserver
    profiles: [shard-c]
    command: [ringhold-dataserver, --name, c, --data-dir, data, --addr, "0.0.0.0:9443", --advertise, "dataserver7:9443", --memory-shared-by, "9"]
    volumes: ["certs:/ringhold/certs:ro", "data7:/ringhold/data"]

  dataserver8:
    <<: *dataserver
    profiles: [shard-c]
    command: [ringhold-dataserver, --name, c, --data-dir, data, --addr, "0.0.0.0:9443", --advertise, "dataserver8:9443", --memory-shared-by, "9"]
    volumes: ["certs:/ringhold/certs:ro", "data8:/ringhold/data"]

  dataserver9:
    <<: *dataserver
    profiles: [shard-c]
    command: [ringhold-dataserver, --name, c, --data-dir, data, --addr, "0.0.0.0:9443", --advertise, "dataserver9:9443", --memory-shared-by, "9"]
    volumes: ["certs:/ringhold/certs:ro", "data9:/ringhold/data"]

  # Cluster-aware clients go to the address that they are told, and they are on the host.
  proxy-1:
    <<: *proxy
    command: [ringhold-proxy, --servers, containers/servers.json, --addr, "0.0.0.0:9443",
              --advertise, "127.0.0.1:${RINGHOLD_PORT:-9443}", --one-redis, "0.0.0.0:6380"]
    ports: ["127.0.0.1:${RINGHOLD_PORT:-9443}:9443", "127.0.0.1:${RINGHOLD_ONE_REDIS_PORT:-6380}:6380"]

  proxy-2:
    <<: *proxy
    command: [ringhold-proxy, --servers, containers/servers.json, --addr, "0.0.0.0:9443",
              --advertise, "127.0.0.1:${RINGHOLD_PORT_2:-9444}"]
    ports: ["127.0.0.1:${RINGHOLD_PORT_2:-9444}:9443"]

  # Archives every write if COMPOSE_PROFILES in .env has `backup`. The archive is in the volume `backups`, or in the bucket that
  # RINGHOLD_BACKUP_TO names. `docker-compose run --rm backup ringhold restore ...` runs the other commands with the same files.
  backup:
    <<: *ringhold
    profiles: [backup]
    command: [ringhold, backup, "${RINGHOLD_BACKUP_TO:-backups}", --follow, --keep, "${RINGHOLD_BACKUP_KEEP:-7d}"]
    # Those without a value are taken from the host, if they are set there.
    environment: ["RINGHOLD_ADDR=proxy-1:9443", TMPDIR=/ringhold/data,
                  AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN, AWS_REGION, AWS_ENDPOINT_URL]
    volumes: ["admin-certs:/ringhold/certs:ro", "backups:/ringhold/backups", "backup-work:/ringhold/data"]
    restart: unless-stopped
    # It serves nothing; `ringhold status` shows the age of the archive.
    healthcheck:
      disable: true
    depends_on: [proxy-1]

volumes:
  certs:
  admin-certs:
  backups:
  backup-work:
  data1:
  data2:
  data3:
  data4:
  data5:
  data6:
  data7:
  data8:
  data9:
