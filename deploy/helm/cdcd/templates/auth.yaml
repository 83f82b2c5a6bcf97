{{- if not .Values.auth.existingSecret }}
{{- $name := include "cdcd.authSecret" . }}
{{- $old := lookup "v1" "Secret" .Release.Namespace $name }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  {{- include "cdcd.metadata" . | nindent 2 }}
  annotations:
    # The volumes outlive the release, and cluster-secret decrypts the passwords in them.
    helm.sh/resource-policy: keep
data:
  {{- range list "token" "metrics-token" "cluster-secret" }}
  {{ . }}: {{ dig "data" . (randAlphaNum 43 | b64enc) $old | quote }}
  {{- end }}
{{- end }}
