{{- /* The Job is not a hook: it waits for the databases of all regions, and Helm would wait with it. */}}
{{- with $cluster := include "geo.cluster" . | fromYaml }}
{{- if eq (first .databases).region .here.name }}
  {{- $job := $.Files.Get "manifests/job.yaml" | fromYaml }}
  {{- include "geo.silo" (list $.Values $cluster $job.spec.template.spec) }}
  {{- include "geo.useDatabases" (list $.Values $cluster $job.spec.template.spec) }}

  {{- /* Kubernetes cannot change a Job, so a changed one gets another name. Helm deletes the old one. */}}
  {{- $_ := unset $job.spec "ttlSecondsAfterFinished" }}
  {{- $_ := set $job.metadata "name" (print "geo-init-" (toJson $job | sha256sum | trunc 8)) }}
  {{- include "geo.print" (list $cluster $job) }}
{{- end }}
{{- end }}
