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

{{/* The data of the Secrets with cdcd's files, by the suffix of their names. */}}
{{- define "cdcd.secretFiles" -}}
config:
  cdcd.yaml: {{ include "cdcd.configFile" . | b64enc }}
{{- if not .Values.existingConfigMap }}
{{- /* Contracts share the connectors' volume, so that both change in one step. */}}
{{- $files := dict }}
{{- range $name, $properties := .Values.connectors }}
  {{- if kindIs "map" $properties }}
    {{- $_ := dict "name" $name "config" $properties | toPrettyJson | b64enc | set $files (print $name ".json") }}
  {{- end }}
{{- end }}
{{- range $name, $text := .Values.contracts }}
  {{- $_ := b64enc $text | set $files $name }}
{{- end }}
connectors: {{ toJson $files }}
{{- end }}
{{- end -}}

{{/* The connectors with a contract file on an extra volume, which the check does not mount. */}}
{{- define "cdcd.uncheckedConnectors" -}}
{{- $names := list -}}
{{- range $name, $properties := .Values.connectors -}}
  {{- range get ($properties | default dict) "cdcd.contract.files" | toString | splitList "," | compact -}}
    {{- $path := trim . | isAbs | ternary (trim .) (print "/etc/cdcd/connectors.d/" (trim .)) | clean -}}
    {{- range $.Values.extraVolumeMounts -}}
      {{- $mount := clean .mountPath -}}
      {{- if or (hasPrefix (print $mount "/") (print $path "/")) (eq (dir $mount) $path) }}{{ $names = append $names $name }}{{ end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- uniq $names | join ", " -}}
{{- end -}}
