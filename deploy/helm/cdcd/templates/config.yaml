{{- /* These files are in Secrets because their values may be literal passwords. */ -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "cdcd.name" . }}-config
  {{- include "cdcd.metadata" . | nindent 2 }}
data:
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
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "cdcd.name" . }}-connectors
  {{- include "cdcd.metadata" . | nindent 2 }}
data:
  {{- toYaml $files | nindent 2 }}
{{- end }}
