# The nodes of one zone. Each zone has its own StatefulSet with the zone's label. So pods need not read the labels of their Kubernetes node,
# which would require a right on the whole Kubernetes cluster.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: geo
  labels:
    app.kubernetes.io/name: orleansgeo
spec:
  serviceName: geo-silos
  replicas: 1
  podManagementPolicy: Parallel
  updateStrategy:
    # StatefulSets do not coordinate with each other: automatic rolling updates would restart all zones of a region together.
    type: OnDelete
  selector:
    matchLabels:
      app.kubernetes.io/name: orleansgeo
  template:
    metadata:
      labels:
        app.kubernetes.io/name: orleansgeo
    spec:
      serviceAccountName: geo
      automountServiceAccountToken: false
      enableServiceLinks: false
      # GEO_RESTART_WAIT_SECONDS, GEO_DRAIN_SECONDS, 20 seconds to hand over leases and stop, and a reserve of 15.
      terminationGracePeriodSeconds: 345
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          # Otherwise a drained machine counts as an empty one, and its pod may go nowhere else.
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: orleansgeo
      containers:
        - name: geo-silo
          image: orleansgeo
          args: [run]
          ports:
            - name: https
              containerPort: 7100
            - name: sql
              containerPort: 7500
            - name: silo
              containerPort: 11111
            - name: gateway
              containerPort: 30000
          envFrom:
            - configMapRef:
                name: geo-region
            - configMapRef:
                name: geo-cluster
          env:
            - name: GEO_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: GEO_ADDRESS
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: GEO_ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['orleansgeo.dev/zone']
            - name: GEO_HTTP_ADDRESS
              value: 0.0.0.0
            - name: GEO_HTTP_PORT
              value: "7100"
            - name: GEO_SQL_PORT
              value: "7500"
            - name: GEO_SILO_PORT
              value: "11111"
            - name: GEO_GATEWAY_PORT
              value: "30000"
            - name: GEO_DRAIN_SECONDS
              value: "10"
            - name: GEO_RESTART_WAIT_SECONDS
              value: "300"
            # Imports need temporary files. With an emptyDir for them, 'kubectl drain' would refuse the pod.
            - name: TMPDIR
              value: /var/lib/geo
            - name: GEO_DATA
              value: /var/lib/geo/data
            - name: GEO_CLUSTER_FILE
              value: /etc/geo/cluster/cluster.json
            - name: GEO_API_KEYS
              value: /etc/geo/api-keys/keys
            - name: GEO_HTTPS_CERTIFICATE
              value: /etc/geo/https/tls.crt
            - name: GEO_HTTPS_KEY
              value: /etc/geo/https/tls.key
            - name: GEO_TLS_CERTIFICATE
              value: /etc/geo/tls/tls.crt
            - name: GEO_TLS_KEY
              value: /etc/geo/tls/tls.key
            - name: GEO_TLS_AUTHORITY
              value: /etc/geo/tls/ca.crt
            # The cache for data gets what the limit leaves beside the heap of .NET, which gets half of it. The percentage is hexadecimal.
            - name: GEO_MEMORY_MB
              valueFrom:
                resourceFieldRef:
                  resource: limits.memory
                  divisor: 1Mi
            - name: DOTNET_GCHeapHardLimitPercent
              value: "32"
            # The runtime's diagnostics would write files next to the program.
            - name: DOTNET_EnableDiagnostics
              value: "0"
          resources:
            requests:
              cpu: "2"
              memory: 4Gi
            limits:
              memory: 4Gi
          startupProbe:
            httpGet:
              path: /livez
              port: https
              scheme: HTTPS
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet:
              path: /livez
              port: https
              scheme: HTTPS
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: https
              scheme: HTTPS
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/geo
            - name: cluster
              mountPath: /etc/geo/cluster
              readOnly: true
            - name: databases
              mountPath: /etc/geo/databases
              readOnly: true
            - name: api-keys
              mountPath: /etc/geo/api-keys
              readOnly: true
            - name: https
              mountPath: /etc/geo/https
              readOnly: true
            - name: tls
              mountPath: /etc/geo/tls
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
        - name: api-keys
          secret:
            secretName: geo-api-keys
            defaultMode: 0440
            items:
              - key: keys
                path: keys
        - name: https
          secret:
            secretName: geo-https
            defaultMode: 0440
            items:
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key
        - name: tls
          secret:
            secretName: geo-tls
            defaultMode: 0440
            items:
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key
              - key: ca.crt
                path: ca.crt
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 100Gi
