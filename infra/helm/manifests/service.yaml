apiVersion: v1
kind: Service
metadata:
  name: geo-public
  labels:
    app.kubernetes.io/name: orleansgeo
spec:
  type: LoadBalancer
  # Nodes limit each caller by its address, so they must see the addresses of clients.
  externalTrafficPolicy: Local
  selector:
    app.kubernetes.io/name: orleansgeo
  ports:
    - name: https
      port: 7100
      targetPort: https
    - name: sql
      port: 7500
      targetPort: sql
