# The services for callers of REST and SQL, and for Orleans clients. They contain only ready nodes.
apiVersion: v1
kind: Service
metadata:
  name: geo
  labels:
    app.kubernetes.io/name: orleansgeo
spec:
  selector:
    app.kubernetes.io/name: orleansgeo
  ports:
    - name: https
      port: 7100
      targetPort: https
    - name: sql
      port: 7500
      targetPort: sql
---
# A DNS name for each node. This includes nodes that are not ready, because nodes need each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: geo-silos
  labels:
    app.kubernetes.io/name: orleansgeo
    # Prometheus reads every node, and the other service would return only one.
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: orleansgeo
  ports:
    - name: silo
      port: 11111
      targetPort: silo
    - name: gateway
      port: 30000
      targetPort: gateway
    - name: https
      port: 7100
      targetPort: https
