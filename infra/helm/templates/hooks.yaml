{{- /* Before an upgrade, `shrink` empties the nodes that it would remove. After it, `roll` restarts the outdated pods one by one. */}}
{{- with $cluster := include "geo.cluster" . | fromYaml }}
{{- $v := $.Values }}
{{- $shrink := list "shrink" }}
{{- range .sets }}{{ $shrink = concat $shrink (list "--keep" (printf "%s=%v" .name .replicas)) }}{{ end }}
{{- range $events, $command := dict "pre-upgrade,pre-rollback" $shrink "post-install,post-upgrade,post-rollback" (list "roll") }}
  {{- $job := $.Files.Get "manifests/job.yaml" | fromYaml }}
  {{- $pod := $job.spec.template.spec }}
  {{- $container := first $pod.containers }}
  {{- include "geo.silo" (list $v $cluster $pod) }}
  {{- $labels := dict "app.kubernetes.io/name" "orleansgeo-roll" }}
  {{- $_ := set $job "metadata" (dict "name" (print "geo-" (first $command)) "labels" $labels
    "annotations" (dict "helm.sh/hook" $events "helm.sh/hook-delete-policy" "before-hook-creation")) }}
  {{- $_ := set $job.spec.template.metadata "labels" $labels }}
  {{- $_ := set $job.spec "backoffLimit" 0 }}
  {{- $_ := set $pod "restartPolicy" "Never" }}
  {{- $_ := set $pod "serviceAccountName" "geo-roll" }}
  {{- $_ := set $pod "automountServiceAccountToken" true }}
  {{- $_ := set $pod "volumes" list }}
  {{- $_ := set $container "volumeMounts" list }}
  {{- include "geo.mount" (list $pod "admin" "geo-admin" "key") }}
  {{- $command = concat $command (list "--account" "/var/run/secrets/kubernetes.io/serviceaccount" "--host" $v.host
    "--key-file" "/etc/geo/admin/key" "--wait-seconds" (toJson $v.rollWaitSeconds)) }}
  {{- if not $v.certificates.https.public }}
    {{- include "geo.mount" (list $pod "https" (include "geo.certificateSecret" (list $v "https")) "ca.crt") }}
    {{- $command = concat $command (list "--authority" "/etc/geo/https/ca.crt") }}
  {{- end }}
  {{- $_ := set $container "args" $command }}
  {{- include "geo.print" (list $cluster $job) }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: geo-roll
  namespace: {{ quote .namespace }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: geo-roll
  namespace: {{ quote .namespace }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, delete]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: geo-roll
  namespace: {{ quote .namespace }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: geo-roll
subjects:
  - kind: ServiceAccount
    name: geo-roll
    namespace: {{ quote .namespace }}
{{- end }}
