# The defaults describe a production cluster: three servers in three zones, with TLS and access keys.
# values-dev.yaml changes them for a single machine. Object names are fixed, so a namespace holds one cluster.

image:
  repository: millrace
  # Empty selects the version of Millrace that this chart belongs to.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of secrets with registry credentials.
  pullSecrets: []

# For each server and extra node. Half of the memory limit is used for the heap.
resources:
  requests:
    cpu: "4"
    memory: 8Gi
  limits:
    memory: 8Gi

# Kubernetes does not allow changing these after the installation.
storage:
  size: 200Gi
  # Empty selects the default storage class. New EKS clusters have none.
  className: ""

zones:
  # "machine" puts each pod on its own machine, spreads the pods over zones, and reads the zone from the machine's label.
  # "pod" treats each pod as a zone and lets pods share a machine, so the loss of that machine can lose data.
  source: machine
  # On machines without zones, use kubernetes.io/hostname.
  label: topology.kubernetes.io/zone

# The user and group ID of the servers and jobs. On OpenShift, set it to "platform", which leaves the choice to the platform.
runAsUser: 10001

nodeSelector: {}
tolerations: []
# These apply to the pods of the servers, extra nodes and jobs.
podAnnotations: {}
# These apply to the pods of the servers, extra nodes and backups, for example {azure.workload.identity/use: "true"}.
podLabels: {}
priorityClassName: ""

# A deleted pod keeps running until the other servers can do without it, but at most for this long. The default is a week.
terminationGracePeriodSeconds: 604800
# Upgrades from the chart of 0.2.0 even if a pod is not ready, and without trying the new image first. Writes may then stop.
# Without it, that upgrade needs the permission to list pods.
skipUpgradeChecks: false

# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

nodes:
  # The number of nodes in addition to the three servers. If it is null, the current number is kept, which starts at 0.
  replicas: null
  # Installs an admission policy that rejects the removal of undrained nodes, also by kubectl scale and helm rollback.
  scaleDownGuard: true

tls:
  # "generated" creates a certificate that is valid for ten years. "certManager" requests one from issuerRef. "secret" uses an
  # existing secret with tls.crt, tls.key and ca.crt.
  source: generated
  secretName: millrace-tls
  # For certManager, for example {kind: ClusterIssuer, name: internal-ca}. The issuer must provide ca.crt.
  issuerRef: {}
  # More names for a generated or requested certificate, such as that of the load balancer.
  dnsNames: []
  # If false, only the Kinesis port 4568 uses TLS, and the plain port 4567 is open too.
  required: true
  # A secret with tls.crt and tls.key for the Kinesis port and the console, such as a certificate from a public authority.
  # It also serves Kafka's load balancers or node ports, and must then be valid for *.DOMAIN of kafka.domain.
  externalSecretName: ""

# If false, every caller has full access.
authentication: true

clusterSecret:
  # A secret with the key cluster-secret. If it is empty, the chart generates the secret "millrace".
  existingSecret: ""

# The first access key, which has full access.
accessKey:
  enabled: true
  # A secret with the keys access-key-id and secret-access-key. If it is empty, the chart generates "millrace-access-key".
  existingSecret: ""

console:
  enabled: true

registry:
  # Opens the schema registry's port 8081 to pods with the label millrace.io/client: "true".
  # Callers with credentials can also write records there, unless the setting registry.writes is disabled.
  enabled: true

kafka:
  # Opens the Kafka port 9092 to pods with the label millrace.io/client: "true".
  enabled: true
  # For clients outside Kubernetes. "loadBalancer" creates a service for each pod, which clients reach at POD.DOMAIN:9094.
  # "nodePort" does the same with the node ports 30090 to 30092, and from 30100 for up to ten extra nodes.
  # "portForward" advertises the ports of kubectl port-forward on localhost. "none" keeps Kafka inside.
  external: none
  # For loadBalancer and nodePort, for example kafka.example.com. A generated or requested certificate covers *.DOMAIN.
  domain: ""
  # For each of those services. {host} is replaced by POD.DOMAIN, as in {external-dns.alpha.kubernetes.io/hostname: "{host}"}.
  annotations: {}
  # Adds a service that leads to any server, which clients reach at bootstrap.DOMAIN:9094, or at the node port 30094.
  bootstrapService: false
  # The networks that may use the load balancers, such as [203.0.113.0/24]. Empty allows all.
  sourceRanges: []

# Exposes the Kinesis endpoint on port 443 outside of Kubernetes.
loadBalancer:
  enabled: false
  annotations: {}
  # LoadBalancer or NodePort.
  type: LoadBalancer
  # The port on each machine. If it is 0, Kubernetes chooses one.
  nodePort: 0
  # The networks that may use the load balancer. Empty allows all.
  sourceRanges: []

# Moves old records to a bucket or to a shared volume (docs/operate/tiers.md). Set either place or existingClaim.
tier:
  # For example records=amazon:eu-west-1. Credentials come from envSecrets, or from the role of the service account.
  place: ""
  # All servers mount this claim, so it must support ReadWriteMany.
  existingClaim: ""
  # How long records stay on the servers' volumes. Empty means 24h.
  localRetention: ""

# After each installation and upgrade, a job creates streams, users and other resources with "millrace run" (docs/operate/provisioning.md).
provisioning:
  # Contents by file name. Files whose names end in .millrace have commands, which can refer to the others as ./NAME.
  files: {}
  # Names of secrets, whose keys the commands can read as ./secrets/NAME/KEY.
  secrets: []

# The same job sets these quotas (docs/operate/quotas.md). It removes none; use "millrace quota remove".
quotas:
  # The limits are write, read, connections, streams and groups, for example {write: 50MiB/s, connections: 200}.
  default: {}
  # The same by user, for example {reports: {read: 20MiB/s}}.
  users: {}

# Each entry runs "millrace mirror run NAME", which copies the streams of another cluster to this one (docs/operate/disaster-recovery.md).
#   dr:
#     from: [east-1.example.com:7400]   # The pod must reach the advertised hosts of all servers there.
#     envSecret: east-key               # Has MILLRACE_FROM_ACCESS_KEY_ID and MILLRACE_FROM_SECRET_ACCESS_KEY.
#     caSecret: east-ca                 # Has ca.crt. Without it, Java's authorities are trusted.
#     tls: true                         # The default.
#     extraArgs: [--streams=orders.*]
#     resources: {}                     # The default is 1 GiB of memory.
mirrors: {}

logFormat: json

# More server settings by their dotted keys (docs/reference/configuration.md), for example {limits.profile: unlimited}.
settings: {}
# Names of secrets whose keys become environment variables of the servers, such as MILLRACE_SECURITY_SEALING_KEYS.
envSecrets: []
# Added to the containers of the servers, backups and restores, in the form of a pod's env, volumes and volumeMounts.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

serviceAccount:
  # For example, the IAM role of the servers. Backups use it too, unless backup.serviceAccount.enabled is true.
  annotations: {}

monitoring:
  # The namespace whose pods may read the metrics.
  namespace: monitoring
  # Requires the Prometheus Operator, as do the rules.
  serviceMonitor: false
  # Creates a PrometheusRule: --set-file monitoring.rules=deploy/prometheus/rules.yml
  rules: ""
  # The labels by which your Prometheus selects these two objects.
  labels: {}

backup:
  # A cron schedule in UTC, such as "0 2 * * *". If it is empty, no backups are made.
  schedule: ""
  # Either s3://BUCKET/PREFIX, azure://ACCOUNT/CONTAINER/PREFIX, or a directory within the volume of existingClaim.
  to: ""
  existingClaim: ""
  # A secret with variables such as AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and AWS_ENDPOINT_URL_S3, or AZURE_STORAGE_KEY.
  # They override those of envSecrets, so they must also allow listing and reading the tier.
  envSecret: ""
  # Verifies each backup, and then deletes all but this many. With 0, nothing is verified or deleted.
  keep: 0
  # In a bucket, backups share unchanged files instead of copying them.
  incremental: false
  # Only names the objects of the tier instead of copying them, so a restore needs the tier. The job
  # fails if keep spans more than tier.delete-after (7d).
  withoutTier: false
  # The status and an alert report when the last backup is older than this, for example 26h.
  maxAge: ""
  # A job that runs for longer is stopped, because no other one starts until then. The next one resumes it.
  deadlineSeconds: 604800
  # Runs backups with the service account millrace-backup, so that the servers need no access to them. It must be able to read the tier.
  serviceAccount:
    enabled: false
    # For example, an IAM role.
    annotations: {}

# Fills the new volumes from a backup during helm install.
restore:
  # As backup.to, for the newest backup there. Add a backup's name to select another one.
  from: ""
  # All servers mount this claim, so it must support ReadOnlyMany or ReadWriteMany.
  existingClaim: ""
  envSecret: ""
  # New node IDs by old ID, for a backup that was made elsewhere, for example {n1: millrace-0, n2: millrace-1, n3: millrace-2}.
  nodeMap: {}
  # Restores although objects of the backup are missing from the tier. Their records are lost unless the objects are put back.
  acceptMissingRecords: false
  # The offsets that each open shard skips; 0 means over a billion. Choose more than any shard can have received since the backup.
  gap: 0

# Sends the logs of all containers to a stream. It runs in the namespace NAMESPACE-agent, which the chart creates.
agent:
  enabled: false
  image: millrace-agent:latest
  stream: containers
