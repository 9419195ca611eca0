{{- /* The Kubernetes clusters of the regions share nothing. So what they must agree on is created once, as a file of values. */}}
{{- if .Values.createSecrets }}
{{- include "geo.check" . }}
{{- if .Values.secrets }}{{ fail "the cluster has its secrets already: leave out createSecrets" }}{{ end }}
{{- $seeds := list }}
{{- range $region := .Values.regions }}
  {{- range include "geo.sets" (list $.Values $region) | fromYamlArray }}
    {{- $seeds = append $seeds (dict "id" (add1 (len $seeds)) "name" (print .name "-0") "region" $region.name "zone" .zone) }}
  {{- end }}
{{- end }}
{{- $file := dict "clusterId" (print "geo-" (randAlphaNum 12 | lower)) "tokenSecret" (randBytes 32) "seeds" $seeds }}
# The secrets of the cluster {{ $file.clusterId }}. Give this file to Helm in every region. Keep it safe, and out of repositories.
secrets:
  clusterFile: {{ toJson $file | squote }}
  adminKey: geo.admin.{{ randAlphaNum 43 }}
  metricsKey: geo.metrics.{{ randAlphaNum 43 }}
  clientPassword: {{ randAlphaNum 43 | quote }}
  passwords:
    {{- range include "geo.databases" . | fromYamlArray }}
    {{ quote .region }}: {{ randAlphaNum 43 | quote }}
    {{- end }}
  authorities:
    {{- range list "silos" "rest" }}
    {{- $authority := genCAWithKey (print "OrleansGeo " .) 3650 (genPrivateKey "ecdsa") }}
    {{ . }}:
      {{- dict "certificate" $authority.Cert "key" $authority.Key | toYaml | nindent 6 }}
    {{- end }}
{{- end }}
