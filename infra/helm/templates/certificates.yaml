{{- /* Each install and upgrade issues new certificates with new keys. Nodes and PostgreSQL read them without a restart. */}}
{{- with $cluster := include "geo.cluster" . | fromYaml }}
{{- $v := $.Values }}
{{- $https := prepend ($v.certificates.https.names | default list) $v.host }}
{{- if not $v.certificates.https.public }}
  {{- /* For callers in the same Kubernetes cluster, and for kubectl port-forward. */}}
  {{- $service := printf "geo.%s.svc" .namespace }}
  {{- $https = concat $https (list "geo" $service (print $service ".cluster.local")
    (printf "*.geo-silos.%s.svc.cluster.local" .namespace) "localhost") }}
{{- end }}
{{- $wanted := dict "silos" (list (printf "geo-silos.%s.svc" .namespace)) "https" $https }}
{{- if .runsPostgres }}
  {{- /* A region without a database needs only the authority in this Secret. */}}
  {{- $_ := set $wanted "postgres" (list (.database.host | default (include "geo.localPostgres" $))) }}
{{- end }}

{{- range $use, $hosts := $wanted }}
  {{- $source := get $v.certificates $use }}
  {{- $secret := include "geo.certificateSecret" (list $v $use) }}
  {{- $addresses := list }}
  {{- $names := list }}
  {{- range uniq $hosts }}
    {{- if regexMatch "^[0-9.]+$" . }}{{ $addresses = append $addresses . }}{{ else }}{{ $names = append $names . }}{{ end }}
  {{- end }}

  {{- if $source.issuer }}
    {{- $spec := dict "secretName" $secret "issuerRef" $source.issuer "dnsNames" $names "ipAddresses" $addresses
      "privateKey" (dict "algorithm" "ECDSA" "size" 256 "rotationPolicy" "Always")
      "usages" (concat (list "digital signature" "server auth") (eq $use "silos" | ternary (list "client auth") list)) }}
    {{- if not $source.public }}{{ $_ := set $spec "commonName" (print "OrleansGeo " $use " certificate") }}{{ end }}
    {{- include "geo.print" (list $cluster (dict
      "apiVersion" "cert-manager.io/v1" "kind" "Certificate" "metadata" (dict "name" $secret) "spec" $spec)) }}
  {{- else if not $source.secret }}
    {{- if not $v.secrets }}
      {{- fail (printf "without secrets, certificates.%s needs an issuer or a secret" $use) }}
    {{- else }}
      {{- /* Silos trust every certificate of their authority, so the other certificates have another one. */}}
      {{- $authority := get $v.secrets.authorities (eq $use "silos" | ternary "silos" "rest") }}
      {{- $issuer := buildCustomCert (b64enc $authority.certificate) (b64enc $authority.key) }}
      {{- $issued := genSignedCertWithKey $use $addresses $names 365 $issuer (genPrivateKey "ecdsa") }}
      {{- $trusted := print (trim $authority.certificate) "\n" ($authority.alsoTrusted | default "") }}
      {{- include "geo.secret" (list $cluster $secret (dict "tls.crt" $issued.Cert "tls.key" $issued.Key "ca.crt" $trusted)) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
