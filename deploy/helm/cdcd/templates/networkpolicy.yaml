{{- if (.Values.networkPolicy).enabled }}
{{- $nodes := dict "matchLabels" (include "cdcd.selector" . | fromYaml) | toJson }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "cdcd.name" . }}
  {{- include "cdcd.metadata" . | nindent 2 }}
spec:
  podSelector: {{ $nodes }}
  policyTypes: [Ingress{{ if .Values.networkPolicy.egress }}, Egress{{ end }}]
  ingress:
    - from: [{podSelector: {{ $nodes }}}]
    - ports: [{port: 8083}]
      {{- with .Values.networkPolicy.httpFrom }}
      from: {{ toJson . }}
      {{- end }}
  {{- with .Values.networkPolicy.egress }}
  egress:
    - to: [{podSelector: {{ $nodes }}}]
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
