{{/* The settings of cdcd.yaml that the chart owns. */}}
{{- define "cdcd.ownSettings" -}}
node:
  id: ${env:CDCD_POD_NAME}
  data: /var/lib/cdcd/data
http:
  listen: ":8083"
  token: ${file:/etc/cdcd/auth/token}
  {{- if include "cdcd.needsMetricsToken" . }}
  users:
    chart-metrics: {role: read, token: "${file:/etc/cdcd/auth/metrics-token}"}
  {{- end }}
cluster:
  name: {{ include "cdcd.clusterName" . | quote }}
  listen: ":7083"
  secret: ${file:/etc/cdcd/auth/cluster-secret}
  tls: {ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key}
  peers:
    {{- range $pod, $host := include "cdcd.hosts" . | fromYaml }}
    {{ $pod }}: {{ $host }}:7083
    {{- end }}
connectors: {directory: connectors.d, watch: true}
{{- end -}}

{{- define "cdcd.configFile" -}}
{{- mustMergeOverwrite (deepCopy .Values.config) (include "cdcd.ownSettings" . | fromYaml) | toYaml | println -}}
{{- end -}}
