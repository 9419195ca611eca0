{{- with $cluster := include "geo.cluster" . | fromYaml }}
{{- range list "service-account" "services" "disruption-budget" }}
  {{- range $.Files.Get (printf "manifests/%s.yaml" .) | splitList "\n---\n" }}
    {{- include "geo.print" (list $cluster (fromYaml .)) }}
  {{- end }}
{{- end }}

{{- if .here.loadBalancer.enabled }}
  {{- $service := $.Files.Get "manifests/service.yaml" | fromYaml }}
  {{- with .here.loadBalancer.annotations }}{{ $_ := set $service.metadata "annotations" . }}{{ end }}
  {{- include "geo.print" (list $cluster $service) }}
{{- end }}

{{- if $.Values.monitoring.enabled }}
  {{- $monitor := $.Files.Get "manifests/service-monitor.yaml" | fromYaml }}
  {{- $_ := merge $monitor.metadata.labels $.Values.monitoring.labels }}
  {{- $tls := (first $monitor.spec.endpoints).tlsConfig }}
  {{- $_ := set $tls "serverName" $.Values.host }}
  {{- $_ := set $tls.ca.secret "name" (include "geo.certificateSecret" (list $.Values "https")) }}
  {{- if $.Values.certificates.https.public }}{{ $_ := unset $tls "ca" }}{{ end }}
  {{- include "geo.print" (list $cluster $monitor) }}
{{- end }}

{{- if $.Values.networkPolicy.enabled }}
  {{- $policy := $.Files.Get "manifests/network-policy.yaml" | fromYaml }}
  {{- $blocks := list }}
  {{- range .others }}{{ $blocks = append $blocks (dict "ipBlock" (dict "cidr" .)) }}{{ end }}
  {{- range slice $policy.spec.ingress 0 2 }}{{ $_ := set . "from" (concat .from $blocks) }}{{ end }}
  {{- with first $policy.spec.egress }}{{ $_ := set . "to" (concat .to $blocks) }}{{ end }}

  {{- /* A policy may see a call to the Service of a database with the port of its pod. */}}
  {{- $ports := .runsPostgres | ternary (list 5432) list }}
  {{- range .databases }}{{ $ports = append $ports (int .port) }}{{ end }}
  {{- range .here.backups }}
    {{- $port := regexFind ":[0-9]+$" (urlParse .endpoint).host | trimPrefix ":" }}
    {{- $ports = append $ports ($port | default (hasPrefix "https" .endpoint | ternary "443" "80") | atoi) }}
  {{- end }}
  {{- range $.Values.networkPolicy.egressPorts }}{{ $ports = append $ports (int .) }}{{ end }}
  {{- $rule := last $policy.spec.egress }}
  {{- range uniq $ports }}{{ $_ := set $rule "ports" (append $rule.ports (dict "port" .)) }}{{ end }}
  {{- include "geo.print" (list $cluster $policy) }}
{{- end }}
{{- end }}
