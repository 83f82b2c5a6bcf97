{{- /*
Hooks run before Helm creates or updates the other objects. The Job therefore has its own copy of
the files, and omits env, envFrom and extraVolumes, whose sources may belong to this release.
*/ -}}
{{- if (.Values.check).enabled }}
{{- $name := print (include "cdcd.name" .) "-check" }}
{{- $secrets := include "cdcd.secretFiles" . | fromYaml }}
{{- range include "cdcd.uncheckedConnectors" . | splitList ", " | compact }}
  {{- $_ := unset ($secrets.connectors | default dict) (print . ".json") }}
{{- end }}
{{- $hook := dict "helm.sh/hook" "pre-install,pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation" }}
{{- range $suffix, $files := $secrets }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-{{ $suffix }}
  {{- include "cdcd.metadata" $ | nindent 2 }}
  annotations: {{ merge (dict "helm.sh/hook-weight" "-1" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed") $hook | toJson }}
data:
  {{- toYaml $files | nindent 2 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  {{- include "cdcd.metadata" . | nindent 2 }}
  annotations: {{ merge (dict "helm.sh/hook-output-log-policy" "hook-succeeded,hook-failed") $hook | toJson }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 600
  # Keep the log, which may contain warnings.
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      {{- /* The Services must not select this pod, and a mesh's sidecar would keep it running. */}}
      {{- $labels := dict "app.kubernetes.io/name" (print .Chart.Name "-check") "sidecar.istio.io/inject" "false" }}
      labels: {{ include "cdcd.podLabels" . | fromJson | merge $labels | toJson }}
      annotations: {{ merge (dict "linkerd.io/inject" "disabled") ((.Values.check).podAnnotations | default dict) | toJson }}
    spec:
      restartPolicy: Never
      {{- /* An existing account may provide the image's pull secret. */}}
      {{- if not .Values.serviceAccount.create }}
      serviceAccountName: {{ include "cdcd.serviceAccount" . | quote }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {{ toJson .Values.podSecurityContext }}
      {{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      {{- with (.Values.affinity).nodeAffinity }}
      affinity: {nodeAffinity: {{ toJson . }}}
      {{- end }}
      containers:
        - name: check
          image: {{ include "cdcd.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [check, --config, /etc/cdcd/cdcd.yaml, /etc/cdcd/connectors.d]
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - {name: CDCD_POD_NAME, value: {{ include "cdcd.name" . }}-0}
          {{- with (.Values.check).resources }}
          resources: {{ toJson . }}
          {{- end }}
          {{- with .Values.securityContext }}
          securityContext: {{ toJson . }}
          {{- end }}
          volumeMounts:
            - {name: config, mountPath: /etc/cdcd/cdcd.yaml, subPath: cdcd.yaml, readOnly: true}
            - {name: connectors, mountPath: /etc/cdcd/connectors.d, readOnly: true}
      volumes:
        - name: config
          secret: {secretName: {{ $name }}-config}
        - name: connectors
          {{- with .Values.existingConfigMap }}
          configMap: {name: {{ quote . }}, optional: true}
          {{- else }}
          secret: {secretName: {{ $name }}-connectors}
          {{- end }}
{{- end }}
