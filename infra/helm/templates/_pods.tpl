{{/* These templates change the specification of a pod in place, and print nothing. */}}

{{/* Applies the values that all pods share to (list VALUES CLUSTER POD). */}}
{{- define "geo.place" }}
{{- $here := (index . 1).here }}
{{- $pod := last . }}
{{- with $here.nodeSelector }}{{ $_ := set $pod "nodeSelector" (deepCopy .) }}{{ end }}
{{- with $here.tolerations }}{{ $_ := set $pod "tolerations" . }}{{ end }}
{{- with $here.priorityClassName }}{{ $_ := set $pod "priorityClassName" . }}{{ end }}
{{- with (first .).imagePullSecrets }}{{ $_ := set $pod "imagePullSecrets" . }}{{ end }}
{{- end }}

{{/* Prepares (list VALUES CLUSTER POD) of the folder `manifests`. Variables replace the ConfigMaps of `geo-silo deploy`. */}}
{{- define "geo.silo" }}
{{- include "geo.place" . }}
{{- $container := first (last .).containers }}
{{- $_ := set $container "image" (first .).image }}
{{- $_ := unset $container "envFrom" }}
{{- end }}

{{/* Gives (list VALUES CLUSTER POD) the membership databases. */}}
{{- define "geo.useDatabases" }}
{{- $cluster := index . 1 }}
{{- include "geo.setVariables" (list (last .) (dict "GEO_CLUSTERING" (include "geo.clustering" $cluster))) }}
{{- if $cluster.runsPostgres }}
  {{- include "geo.mount" (list (last .) "postgres" (include "geo.certificateSecret" (list (first .) "postgres")) "ca.crt") }}
{{- end }}
{{- end }}

{{/* Sets or replaces the variables of (list POD MAP). A value that is a map is a `valueFrom`. */}}
{{- define "geo.setVariables" }}
{{- $container := first (first .).containers }}
{{- $given := last . }}
{{- $all := list }}
{{- range $container.env }}{{ if not (hasKey $given .name) }}{{ $all = append $all . }}{{ end }}{{ end }}
{{- range $name, $value := $given }}
  {{- if kindIs "map" $value }}
    {{- $all = append $all (dict "name" $name "valueFrom" $value) }}
  {{- else }}
    {{- $all = append $all (dict "name" $name "value" (kindIs "string" $value | ternary $value (toJson $value))) }}
  {{- end }}
{{- end }}
{{- $_ := set $container "env" $all }}
{{- end }}

{{/* Mounts files of a Secret at /etc/geo/FOLDER: (list POD FOLDER SECRET FILE...). Without files it mounts all, if the Secret exists. */}}
{{- define "geo.mount" }}
{{- $pod := first . }}
{{- $container := first $pod.containers }}
{{- $folder := index . 1 }}
{{- $name := contains "/" $folder | ternary (print "backup-" (len $pod.volumes)) $folder }}
{{- $secret := dict "secretName" (index . 2) "defaultMode" 0440 }}
{{- $items := list }}
{{- range slice . 3 }}{{ $items = append $items (dict "key" . "path" .) }}{{ end }}
{{- if $items }}{{ $_ := set $secret "items" $items }}{{ else }}{{ $_ := set $secret "optional" true }}{{ end }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" $name "secret" $secret)) }}
{{- $mount := dict "name" $name "mountPath" (print "/etc/geo/" $folder) "readOnly" true }}
{{- $_ := set $container "volumeMounts" (append $container.volumeMounts $mount) }}
{{- end }}
