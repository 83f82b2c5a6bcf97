{{- if (.Values.grafanaDashboard).enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "cdcd.name" . }}-dashboard
  {{- include "cdcd.metadataWith" (list . .Values.grafanaDashboard) | nindent 2 }}
data:
  cdcd.json: {{ .Files.Get "files/dashboard.json" | quote }}
{{- end }}
