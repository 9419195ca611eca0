apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: geo
  labels:
    app.kubernetes.io/name: orleansgeo
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: orleansgeo
      app.kubernetes.io/component: nodes
  endpoints:
    - port: https
      scheme: https
      path: /metrics
      authorization:
        credentials:
          name: geo-metrics
          key: key
      tlsConfig:
        # A name in the certificate of the REST interface.
        serverName: geo.geo.svc
        ca:
          secret:
            name: geo-metrics
            key: ca.crt
