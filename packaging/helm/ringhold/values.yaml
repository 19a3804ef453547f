# docs/kubernetes.md is the manual of this chart.

# Change these two, and `helm upgrade` resizes the running cluster.
shards: 3
replicas: 3

# The "weight", "databases" and "tenants" of servers.json by shard, such as {s0: {weight: 23, databases: [one-redis]}, s1: {weight: 100}}.
# `ringhold cluster balance` computes the weights. A shard without one gets the largest that is given here.
shardSettings: {}

# Caches have one pod per shard, whatever `replicas` says. They evict keys when they are full, and lose the latest writes
# when they are killed. This cannot be changed after the install.
cache: false

# The "revision" of servers.json; by default the time of the upgrade. For tools that compare rendered manifests, set a number,
# and raise it with each change of `shards`, `replicas` or `shardSettings`.
revision: null

# Built from the repository's Dockerfile.
image:
  repository: ringhold
  # In a file of values, put a tag like "1.0" or "007" in quotes: YAML reads it as a number.
  tag: latest
  # sha256:HASH. It takes the place of the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# For all pods.
podLabels: {}
# The chart makes the account if `create` is true or it has annotations. Without a name either, pods use the namespace's default.
serviceAccount:
  create: false
  name: ""
  annotations: {}

clusterDomain: cluster.local
# "[::]" where pods have IPv6 addresses.
listenOn: 0.0.0.0

dataServer:
  # Keys may take 5/8 of the memory limit, less 128 MB. In production, request as much as the limit, and one core.
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}
  storage:
    size: 8Gi
    # Empty: the default class.
    className: ""
  # Further flags of ringhold-dataserver, such as [--eviction, volatile].
  extraArgs: []
  # A cache writes its backup when it stops.
  terminationGracePeriodSeconds: 600
  podLabels: {}
  podAnnotations: {}
  extraVolumes: []
  extraVolumeMounts: []
  # If nodes have several architectures, choose one here: {kubernetes.io/arch: amd64}.
  nodeSelector: {}
  tolerations: []
  # A required podAffinity replaces the chart's own, which keeps the replicas of a shard on one architecture.
  affinity: {}
  priorityClassName: ""

proxy:
  count: 2
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}
  # Further flags of ringhold-proxy, such as [--deadline, 5s].
  extraArgs: []
  # A proxy that is stopped serves for this long, until the Service has dropped it on every node.
  stopDelaySeconds: 5
  # HOST:PORT that cluster-aware clients are sent to. Empty: the Service's name inside Kubernetes.
  advertise: ""
  # The master's name for Sentinel clients, such as mymaster. It opens port 26379, and 26389, 26399 and 26409 for the replica and the
  # two other sentinels that clients learn of there.
  sentinelName: ""
  service:
    type: ClusterIP
    annotations: {}
  podLabels: {}
  podAnnotations: {}
  extraVolumes: []
  extraVolumeMounts: []
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""

# How strictly the replicas of a shard, and the proxies, are spread.
#   preferred: if possible.
#   required:  a replica waits rather than joins another, as long as there is a node without one, even if that is drained or
#              tainted. Leave out nodes that will never take one with dataServer.nodeSelector.
#   always:    it also waits if there are fewer nodes than replicas.
# Unless `zones` is preferred, nodes need the label topology.kubernetes.io/zone.
spread:
  nodes: required
  zones: preferred

# The zones that should lead, the best first, such as [eu-west-1a, eu-west-1b]. Empty: leaders spread over all zones.
leaderZones: []

tls:
  # chart: a Job makes a CA and the certificates. cert-manager: it issues them. secrets: they exist already.
  source: chart
  # Further names and addresses under which clients reach the proxies.
  extraHosts: []
  certManager:
    # An issuer that fills in ca.crt and keeps the subject's OU. Empty: the chart creates a CA.
    issuerRef: {}
  # With the source `secrets`. Each has tls.crt, tls.key and ca.crt.
  secrets:
    server: ""
    client: ""
    admin: ""

# A Secret whose key `passwords` has lines user:role:password. Clients of the proxies then need no certificate.
passwordSecret: ""
# A Secret whose key `users.acl` defines the users of the cluster. Raise its line `# revision N` with each change.
usersSecret: ""
# Instead, the lines of that file as values. Helm reads the key `password` of a passwordSecret at each upgrade.
#   tenants: {shop: memory=2gb rate=20000}
#   users: {default: {rules: "off"}, shop: {rules: "on tenant=shop ~* &* +@all", passwordSecret: shop}}
#   revoked: ["sha256:HASH"]
tenants: {}
users: {}
revoked: []

networkPolicy:
  # Only pods of this release may connect to data servers.
  enabled: true
  # Who may connect to proxies, and who may read metrics: lists like `from` in a NetworkPolicy. Empty: everybody.
  clients: []
  monitors: []

# For the Prometheus operator.
monitoring:
  podMonitor: false
  alerts: false
  # The label `job` of all series. Releases that share one Prometheus need different ones.
  job: ringhold
  # Those by which your Prometheus selects the two objects.
  labels: {}

s3:
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Not needed with a role: see backup.serviceAccount.
  secret: ""
  # https://HOST[:PORT] of another service than AWS, or of a VPC endpoint. It is not used for STS: for that, put
  # AWS_ENDPOINT_URL_STS into the Secret.
  endpoint: ""
  region: ""
  # Connect to BUCKET.HOST of that endpoint.
  hostStyle: false
  # The id, alias or ARN of a key for SSE-KMS.
  kmsKey: ""

backup:
  # s3://BUCKET/PREFIX: every write is archived there.
  to: ""
  keep: 7d
  # A Secret whose key `key` encrypts the archive. Keep a copy outside Kubernetes: without it, the archive is lost.
  encryptionSecret: ""
  extraArgs: []
  # The rest also applies to a restore. Like `serviceAccount`, but only for the pods that use the bucket:
  #   annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::111122223333:role/backups"}
  serviceAccount:
    create: false
    name: ""
    annotations: {}
  podLabels: {}
  podAnnotations: {}
  extraVolumes: []
  extraVolumeMounts: []
  # A restore needs the memory of the largest shard.
  resources:
    requests: {cpu: 50m, memory: 128Mi}

restore:
  # s3://BUCKET/PREFIX: `helm install` fills the new cluster from this archive, with its users and revocations. Upgrades ignore it.
  from: ""
  # The Secret with this archive's key, or "" if it has none. By default backup.encryptionSecret.
  encryptionSecret: null
  # Such as [--to, "2026-03-01 14:05:00"], or [--no-users].
  extraArgs: []

# For all pods. Where the platform assigns users, as OpenShift does, set the three numbers to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
