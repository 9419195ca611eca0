{{/* Refuses values whose parts contradict each other, or the installed cluster. values.schema.json checks each value alone. */}}
{{- define "geo.check" }}
{{- if not (and .Values.regions .Values.image .Values.host) }}
  {{- fail "image, host and regions are required: describe the cluster in a file, and give it with -f" }}
{{- else }}
  {{- include "geo.checkNames" . }}
  {{- include "geo.checkDatabases" . }}
  {{- if not .Values.createSecrets }}
    {{- include "geo.checkSecrets" . }}
    {{- include "geo.checkInstalled" . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "geo.checkNames" }}
{{- $seen := dict }}
{{- $backups := dict }}
{{- range .Values.regions }}
  {{- if hasKey $seen .name }}{{ fail (printf "there are two regions with the name '%s'" .name) }}{{ end }}
  {{- $_ := set $seen .name true }}
  {{- $sets := include "geo.sets" (list $.Values .) | fromYamlArray }}
  {{- if not $sets }}{{ fail (printf "the region '%s' has no nodes; docs/install.md says how to remove a region" .name) }}{{ end }}
  {{- range $sets }}
    {{- if hasKey $seen (print "set " .name) }}{{ fail (printf "there are two zones with the name '%s'" .zone) }}{{ end }}
    {{- $_ := set $seen (print "set " .name) true }}
    {{- /* Kubernetes adds 11 characters to the name for a label, which may have 63. */}}
    {{- if gt (len .name) 52 }}{{ fail (printf "the names of region and zone are too long: '%s' has more than 52 letters" .name) }}{{ end }}
  {{- end }}
  {{- range concat $.Values.backups (.backups | default list) }}
    {{- if not (deepEqual . (get $backups .name | default .)) }}
      {{- fail (printf "there are two different backup locations with the name '%s'" .name) }}
    {{- end }}
    {{- $_ := set $backups .name . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "geo.checkDatabases" }}
{{- $databases := include "geo.databases" . | fromYamlArray }}
{{- $isAlone := eq (len .Values.regions) 1 }}
{{- if not (has (len $databases) ($isAlone | ternary (list 1) (list 3 5 7 9))) }}
  {{- fail (print (len $databases) " regions have postgres; one region needs 1, and several regions need 3, 5, 7 or 9. "
    "For data in two regions, add a third region with one zone as the witness") }}
{{- end }}
{{- $seen := dict }}
{{- range $databases }}
  {{- if and (not $isAlone) (eq .host (include "geo.localPostgres" $)) }}
    {{- fail (printf "%s needs postgres.host: the address at which the other regions reach its PostgreSQL" .region) }}
  {{- end }}
  {{- $key := printf "%s:%v:%s" .host .port .database }}
  {{- if hasKey $seen $key }}{{ fail (printf "%s and %s have the same PostgreSQL database" (get $seen $key) .region) }}{{ end }}
  {{- $_ := set $seen $key .region }}
{{- end }}
{{- end }}

{{- define "geo.checkSecrets" }}
{{- $v := .Values }}
{{- if $v.existingSecrets }}
  {{- if or $v.secrets $v.apiKeys }}{{ fail "with existingSecrets, secrets and apiKeys are not used: leave them out" }}{{ end }}
{{- else if not $v.secrets }}
  {{- fail (print "the secrets of the cluster are missing: give the same file in all regions, with -f. "
    "For a new cluster, create it once: helm template CHART -f cluster.yaml --set createSecrets=true > secrets.yaml") }}
{{- else }}
  {{- $now := list }}
  {{- range include "geo.databases" . | fromYamlArray }}{{ $now = append $now .region }}{{ end }}
  {{- $before := keys $v.secrets.passwords | sortAlpha | join ", " }}
  {{- if ne $before (sortAlpha $now | join ", ") }}
    {{- fail (printf "the membership databases cannot change; they are those of %s. Give other regions 'postgres: false'" $before) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Another region or other secrets would make the nodes strangers to their disks. `helm template` cannot look, and finds nothing. */}}
{{- define "geo.checkInstalled" }}
{{- $namespace := include "geo.namespace" . }}
{{- range (lookup "v1" "PersistentVolumeClaim" $namespace "").items }}
  {{- $isNode := eq (dig "labels" "app.kubernetes.io/name" "" .metadata) "orleansgeo" }}
  {{- /* The name of a region can begin with that of another, as europe-west10 does. */}}
  {{- $disk := .metadata.name }}
  {{- $owner := "" }}
  {{- range $.Values.regions }}
    {{- if and (hasPrefix (print "data-geo-" .name) $disk) (gt (len .name) (len $owner)) }}{{ $owner = .name }}{{ end }}
  {{- end }}
  {{- if and $isNode (ne $owner $.Values.region) }}
    {{- fail (printf "the namespace %s has the disk %s, which is not of the region %s" $namespace .metadata.name $.Values.region) }}
  {{- end }}
{{- end }}
{{- $installed := dig "data" "cluster.json" "" (lookup "v1" "Secret" $namespace "geo-cluster-file") | b64dec }}
{{- if and $installed .Values.secrets }}
  {{- if not (deepEqual (fromJson $installed) (fromJson .Values.secrets.clusterFile)) }}
    {{- fail (printf "these are not the secrets of the installed cluster %s: give the file of its installation"
      (fromJson $installed).clusterId) }}
  {{- end }}
{{- end }}
{{- end }}
