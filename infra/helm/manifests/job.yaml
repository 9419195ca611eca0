# Creates the membership in the databases. It runs in one region, and can be repeated.
apiVersion: batch/v1
kind: Job
metadata:
  name: geo-init
  labels:
    app.kubernetes.io/name: orleansgeo-init
spec:
  # A finished job is removed, because Kubernetes cannot apply a changed one over it.
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        app.kubernetes.io/name: orleansgeo-init
    spec:
      restartPolicy: OnFailure
      serviceAccountName: geo
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: geo-silo
          image: orleansgeo
          args: [init, --wait, --cluster-file, /etc/geo/cluster/cluster.json]
          envFrom:
            - configMapRef:
                name: geo-cluster
          env:
            - name: DOTNET_EnableDiagnostics
              value: "0"
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: cluster
              mountPath: /etc/geo/cluster
              readOnly: true
            - name: databases
              mountPath: /etc/geo/databases
              readOnly: true
      volumes:
        - name: cluster
          secret:
            secretName: geo-cluster-file
            defaultMode: 0440
            items:
              - key: cluster.json
                path: cluster.json
        - name: databases
          secret:
            secretName: geo-databases
            defaultMode: 0440
            items:
              - key: pgpass
                path: pgpass
              - key: ca.crt
                path: ca.crt
