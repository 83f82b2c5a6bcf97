{{- if (.Values.ingress).enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "cdcd.name" . }}
  {{- include "cdcd.metadataWith" (list . .Values.ingress) | nindent 2 }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with .Values.ingress.tls }}
  tls: {{ toJson . }}
  {{- end }}
  rules:
    {{- range .Values.ingress.hosts }}
    - host: {{ quote . }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ include "cdcd.name" $ }}, port: {name: {{ include "cdcd.scheme" $ }}}}
    {{- else }}
    {{- fail "ingress.hosts is required" }}
    {{- end }}
{{- end }}
