# One file of values describes the whole cluster, and `--set region=NAME` selects the region of a release. docs/install.md explains them.

region: ""
# The namespace of the resources; by default that of the release.
namespace: ""
# The image of geo-silo, with its version or digest.
image: ""
imagePullSecrets: []
# The host name at which clients call the REST interface.
host: ""

# - name: us-east1
#   zones: [us-east1-a, us-east1-b, {name: us-east1-c, nodes: 2}]
#   pods: 10.1.0.0/16
#   postgres: {host: 10.0.1.5}
regions: []

# A region can set the values of this block too. Its maps and its backups are added to these; other values replace these.
nodes: 1
cpu: 2
memory: 4Gi
storage: 100Gi
storageClass: ""
env: {}
tolerations: []
nodeSelector: {}
podAnnotations: {}
priorityClassName: ""
backups: []
loadBalancer:
  enabled: false
  annotations: {}

# A stopping node waits this long for its turn, and then answers for drainSeconds more.
restartWaitSeconds: 300
drainSeconds: 10
# An upgrade fails if one of its steps, such as the restart of a node, takes longer.
rollWaitSeconds: 900

# The membership database that the chart runs in each region.
postgres:
  image: docker.io/library/postgres:17.6-bookworm
  # The user 'postgres' of the image.
  runAsUser: 999
  cpu: 100m
  memory: 512Mi
  storage: 2Gi
  # Each node and each client of Orleans needs up to two. Clients may use half of them.
  connections: 200
  # How other regions reach it. ClusterIP is enough if the addresses of Services are routed between the regions.
  serviceType: LoadBalancer
  # These ask Google Cloud, AWS and Azure for a load balancer without a public address.
  serviceAnnotations:
    networking.gke.io/load-balancer-type: Internal
    networking.gke.io/internal-load-balancer-allow-global-access: "true"
    service.beta.kubernetes.io/aws-load-balancer-scheme: internal
    service.beta.kubernetes.io/aws-load-balancer-internal: "true"
    service.beta.kubernetes.io/azure-load-balancer-internal: "true"

# The chart issues each certificate, unless it has `issuer: {name, kind}` of cert-manager, or `secret: NAME`.
certificates:
  silos: {}
  https: {}
  postgres: {}

# A Secret whose ca.crt has the private authorities of an identity provider, a backup location or a collector.
authoritySecret: ""

# More API keys, as the lines that `geo-silo key` prints. They contain only hashes.
apiKeys: []

networkPolicy:
  enabled: true
  # More ports that nodes may call, such as 443 for an identity provider.
  egressPorts: []

# A ServiceMonitor for the Prometheus Operator.
monitoring:
  enabled: false
  labels: {}

# With `helm template`, prints a second file of values with new `secrets`, which all regions share.
createSecrets: false
secrets: {}
# Uses Secrets that you have created, instead of `secrets`.
existingSecrets: false
