{{- with $cluster := include "geo.cluster" . | fromYaml }}
{{- with $secrets := $.Values.secrets }}
  {{- $keys := list (include "geo.keyLine" (list .adminKey "admin:*")) (include "geo.keyLine" (list .metricsKey "observe")) }}
  {{- $names := dict }}
  {{- $keys = concat $keys $.Values.apiKeys }}
  {{- range $keys }}
    {{- $name := splitList " " . | first }}
    {{- if hasKey $names $name }}{{ fail (printf "there are two API keys with the name '%s'" $name) }}{{ end }}
    {{- $_ := set $names $name true }}
  {{- end }}

  {{- $passwords := "" }}
  {{- $authorities := "" }}
  {{- range $cluster.databases }}
    {{- $password := get $secrets.passwords .region | replace "\\" "\\\\" | replace ":" "\\:" }}
    {{- $passwords = printf "%s%s:%v:%s:%s:%s\n" $passwords .host .port .database .user $password }}
    {{- with .authority }}{{ $authorities = print $authorities (trim .) "\n" }}{{ end }}
  {{- end }}

  {{- include "geo.secret" (list $cluster "geo-cluster-file" (dict "cluster.json" .clusterFile)) }}
  {{- include "geo.secret" (list $cluster "geo-api-keys" (dict "keys" (print (join "\n" $keys) "\n"))) }}
  {{- include "geo.secret" (list $cluster "geo-admin" (dict "key" .adminKey)) }}
  {{- include "geo.secret" (list $cluster "geo-metrics" (dict "key" .metricsKey "ca.crt" .authorities.rest.certificate)) }}
  {{- include "geo.secret" (list $cluster "geo-databases" (dict "pgpass" $passwords "ca.crt" $authorities)) }}
  {{- if and $cluster.database (not $cluster.database.external) }}
    {{- include "geo.secret" (list $cluster "geo-postgres" (dict
      "password" (get .passwords $cluster.here.name) "client-password" .clientPassword)) }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* Prints the Secret of (list CLUSTER NAME FILES). */}}
{{- define "geo.secret" }}
{{- $data := dict }}
{{- range $name, $text := last . }}{{ $_ := set $data $name (b64enc $text) }}{{ end }}
{{- include "geo.print" (list (first .) (dict "apiVersion" "v1" "kind" "Secret" "metadata" (dict "name" (index . 1)) "data" $data)) }}
{{- end }}

{{- /* The line of (list KEY GRANT) in the file of API keys. Its hash is in base64: two letters for three hex digits. */}}
{{- define "geo.keyLine" }}
{{- $letters := "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/" | splitList "" }}
{{- $hash := "" }}
{{- range regexFindAll "..." (print (sha256sum (first .)) "00") -1 }}
  {{- $bits := print "0x" . | int }}
  {{- $hash = print $hash (index $letters (div $bits 64)) (index $letters (mod $bits 64)) }}
{{- end }}
{{- index (splitList "." (first .)) 1 }} sha256:{{ trunc 43 $hash }}= {{ last . }}
{{- end }}
