apiVersion: v1
kind: ServiceAccount
metadata:
  name: geo
automountServiceAccountToken: false
