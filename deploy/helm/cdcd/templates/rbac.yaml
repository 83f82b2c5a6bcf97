{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "cdcd.serviceAccount" . | quote }}
  {{- include "cdcd.metadata" . | nindent 2 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- end }}
{{- if or .Values.rbac.secrets .Values.rbac.configmaps }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "cdcd.name" . }}
  {{- include "cdcd.metadata" . | nindent 2 }}
rules:
  {{- range $resource, $names := .Values.rbac }}
  {{- /* A rule without names would allow every object. */}}
  {{- if $names }}
  - {apiGroups: [""], resources: [{{ $resource }}], resourceNames: {{ toJson $names }}, verbs: [get]}
  {{- end }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "cdcd.name" . }}
  {{- include "cdcd.metadata" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "cdcd.name" . }}}
subjects:
  - kind: ServiceAccount
    name: {{ include "cdcd.serviceAccount" . | quote }}
    namespace: {{ quote .Release.Namespace }}
{{- end }}
