# Only one node of the region may be disrupted at a time, across all its zones.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: geo
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: orleansgeo
