{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "cdcd.name" . }}
  {{- include "cdcd.metadataWith" (list . .Values.serviceMonitor) | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "cdcd.selector" . | nindent 6 }}
      app.kubernetes.io/component: peers
  endpoints:
    - port: {{ include "cdcd.scheme" . }}
      scheme: {{ include "cdcd.scheme" . }}
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      {{- with .Values.serviceMonitor.tlsConfig }}
      tlsConfig: {{ toJson . }}
      {{- end }}
      {{- if include "cdcd.needsMetricsToken" . }}
      authorization:
        credentials: {name: {{ include "cdcd.authSecret" . | quote }}, key: metrics-token}
      {{- end }}
      relabelings:
        # The alert rules need a job for each cluster, whose name starts with "cdcd".
        - {action: replace, targetLabel: job, replacement: cdcd/{{ .Release.Namespace }}/{{ include "cdcd.name" . }}}
        # Unlike its address, a pod's name survives a restart.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
