# The settings that are the same in all regions. Edit them for your cluster.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
namespace: geo
resources:
  - network-policy.yaml
configMapGenerator:
  - name: geo-cluster
    files:
      - GEO_CLUSTERING=databases
    literals:
      # For log collectors. The audit log is the category OrleansGeo.Audit.
      - GEO_LOG_FORMAT=json
images:
  - name: orleansgeo
    newName: registry.example/orleansgeo
    newTag: 0.1.0
