# The address ranges of the other regions are added to the first two rules of ingress, and to the first of egress. A policy cannot see the
# labels of pods in another Kubernetes cluster.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: geo
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: orleansgeo
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: orleansgeo
      ports:
        - port: 11111
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels:
              orleansgeo.dev/client: "true"
      ports:
        - port: 30000
    # API keys control access. Probes come from the machine of the pod.
    - ports:
        - port: 7100
        - port: 7500
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: orleansgeo
      ports:
        - port: 11111
    # DNS, and OTLP over gRPC and HTTP. The ports of the membership databases and of the backup locations are added.
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
        - port: 4317
        - port: 4318
