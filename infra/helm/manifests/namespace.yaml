apiVersion: v1
kind: Namespace
metadata:
  name: geo
  labels:
    pod-security.kubernetes.io/enforce: restricted
