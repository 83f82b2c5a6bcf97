apiVersion: v1
kind: Service
metadata:
  name: {{ include "cdcd.name" . }}
  {{- include "cdcd.metadata" . | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "cdcd.selector" . | nindent 4 }}
  ports:
    - {name: {{ include "cdcd.scheme" . }}, port: {{ .Values.service.port }}, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "cdcd.name" . }}-headless
  {{- include "cdcd.metadataWith" (list . (dict "labels" (dict "app.kubernetes.io/component" "peers"))) | nindent 2 }}
spec:
  clusterIP: None
  # The nodes must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "cdcd.selector" . | nindent 4 }}
  ports:
    - {name: {{ include "cdcd.scheme" . }}, port: 8083, targetPort: http}
    - {name: tcp-cluster, port: 7083, targetPort: cluster}
