{{/*
The name of the StatefulSet. It must be a DNS label of at most 52 characters, because
Kubernetes appends 11 in a pod label. A hash keeps adjusted names unique.
*/}}
{{- define "cdcd.name" -}}
{{- $name := contains "cdcd" .Release.Name | ternary .Release.Name (print .Release.Name "-cdcd") -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) -}}
  {{- $name = printf "cdcd-%.38s-%.8s" (replace "." "-" .Release.Name) (sha256sum .Release.Name) -}}
{{- end -}}
{{- .Values.fullnameOverride | default $name -}}
{{- end -}}

{{- define "cdcd.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end -}}

{{/* The namespace and labels of every object. */}}
{{- define "cdcd.metadata" -}}
{{- $own := dict "app.kubernetes.io/managed-by" .Release.Service "helm.sh/chart" (print .Chart.Name "-" (replace "+" "_" .Chart.Version)) -}}
namespace: {{ quote .Release.Namespace }}
labels:
  {{- merge $own (include "cdcd.selector" . | fromYaml) (.Values.commonLabels | default dict) | toYaml | nindent 2 }}
{{- end -}}

{{/* Like cdcd.metadata. The argument lists the context and values with labels and annotations. */}}
{{- define "cdcd.metadataWith" -}}
{{- mustMergeOverwrite (include "cdcd.metadata" (first .) | fromYaml) (pick (last .) "labels" "annotations") | toYaml -}}
{{- end -}}

{{- define "cdcd.podLabels" -}}
{{- merge (include "cdcd.selector" . | fromYaml) (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toJson -}}
{{- end -}}

{{- define "cdcd.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end -}}

{{/* The host of each pod, by pod name. The pod name is also the node id. */}}
{{- define "cdcd.hosts" -}}
{{- $name := include "cdcd.name" . -}}
{{- range until (int .Values.replicaCount) }}
{{ $name }}-{{ . }}: {{ $name }}-{{ . }}.{{ $name }}-headless.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
{{- end }}
{{- end -}}

{{- define "cdcd.clusterName" -}}
{{- dig "cluster" "name" (print .Release.Namespace "." (include "cdcd.name" .)) .Values.config -}}
{{- end -}}

{{- define "cdcd.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (include "cdcd.name" .) -}}
{{- end -}}

{{- define "cdcd.authSecret" -}}
{{- .Values.auth.existingSecret | default (print (include "cdcd.name" .) "-auth") -}}
{{- end -}}

{{- define "cdcd.tlsSecret" -}}
{{- $suffix := .Values.tls.certManager.enabled | ternary "-certificate" "-tls" -}}
{{- .Values.tls.existingSecret | default (print (include "cdcd.name" .) $suffix) -}}
{{- end -}}

{{- define "cdcd.scheme" -}}
{{- if dig "http" "tls" "" .Values.config }}https{{ else }}http{{ end -}}
{{- end -}}

{{/* Not empty if /metrics requires a token. */}}
{{- define "cdcd.needsMetricsToken" -}}
{{- if eq (dig "http" "guests" "read" .Values.config) "none" }}true{{ end -}}
{{- end -}}

{{/* 80% of the memory limit in bytes, or empty if there is no limit or env sets GOMEMLIMIT. */}}
{{- define "cdcd.goMemoryLimit" -}}
{{- $limit := dig "limits" "memory" "" (.Values.resources | default dict) -}}
{{- range .Values.env -}}
  {{- if eq .name "GOMEMLIMIT" }}{{ $limit = "" }}{{ end -}}
{{- end -}}
{{- with $limit -}}
  {{- $units := dict "M" 1e6 "G" 1e9 "T" 1e12 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
  {{- $number := regexFind "^[0-9.]+" . -}}
  {{- mulf $number (get $units (trimPrefix $number .)) 0.8 | int64 -}}
{{- end -}}
{{- end -}}

{{/*
The values that a data directory depends on, as annotations of the volume claims. Claim
templates are immutable, so the API server refuses a change even if Helm cannot look them up.
*/}}
{{- define "cdcd.fixedValues" -}}
cdcd/replicaCount: {{ quote .Values.replicaCount }}
cdcd/config.cluster.name: {{ include "cdcd.clusterName" . | quote }}
{{- end -}}
