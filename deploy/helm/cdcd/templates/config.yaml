{{- /* These files are in Secrets because their values may be literal passwords. */ -}}
{{- range $suffix, $files := include "cdcd.secretFiles" . | fromYaml }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "cdcd.name" $ }}-{{ $suffix }}
  {{- include "cdcd.metadata" $ | nindent 2 }}
data:
  {{- toYaml $files | nindent 2 }}
{{- end }}
