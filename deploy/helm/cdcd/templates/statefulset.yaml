{{- $name := include "cdcd.name" . }}
{{- $selector := include "cdcd.selector" . | fromYaml }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "cdcd.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: {{ $name }}-headless
  # At the first start, no node is ready until all of them run.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata:
      labels: {{ include "cdcd.podLabels" . }}
      annotations:
        checksum/config: {{ include "cdcd.configFile" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "cdcd.serviceAccount" . | quote }}
      automountServiceAccountToken: {{ any .Values.serviceAccount.automountToken .Values.rbac.secrets .Values.rbac.configmaps }}
      # Otherwise ${env:MYSQL_PORT} or ${env:CDCD_PORT} could resolve to a Service's tcp:// URL.
      enableServiceLinks: false
      securityContext: {{ toJson .Values.podSecurityContext }}
      {{- range $key, $value := pick .Values "dnsConfig" "hostAliases" "imagePullSecrets" "initContainers" "nodeSelector" "priorityClassName" "terminationGracePeriodSeconds" "tolerations" "topologySpreadConstraints" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if not (hasKey (.Values.affinity | default dict) "podAntiAffinity") }}
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {{ toJson $selector }}}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector: {matchLabels: {{ toJson $selector }}}
            {{- end }}
        {{- end }}
      containers:
        - name: cdcd
          image: {{ include "cdcd.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [run, --config, /etc/cdcd/cdcd.yaml]
          terminationMessagePolicy: FallbackToLogsOnError
          ports:
            - {name: http, containerPort: 8083}
            - {name: cluster, containerPort: 7083}
          env:
            - name: CDCD_POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # For the work directory of cdcd verify.
            - {name: XDG_CACHE_HOME, value: /tmp}
            # An older image ignores this variable, but would reject verify.directory in cdcd.yaml.
            - {name: CDCD_VERIFY_DIRECTORY, value: /var/cache/cdcd/verify}
            {{- with include "cdcd.goMemoryLimit" . }}
            - {name: GOMEMLIMIT, value: {{ quote . }}}
            {{- end }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          {{- range $key, $value := pick .Values "envFrom" "resources" "securityContext" }}
          {{- if $value }}
          {{ $key }}: {{ toJson $value }}
          {{- end }}
          {{- end }}
          {{- range $probe, $path := dict "startupProbe" "/healthz" "livenessProbe" "/healthz" "readinessProbe" "/readyz/node" }}
          {{ $probe }}:
            httpGet: {path: {{ $path }}, port: http, scheme: {{ include "cdcd.scheme" $ | upper }}}
            {{- $timing := get $.Values $probe | default dict }}
            {{- if and (eq $probe "readinessProbe") (gt (int $.Values.replicaCount) 1) (not (hasKey $timing "initialDelaySeconds")) }}
            # DNS caches may contain a replaced pod's address for this long. Evictions ignore
            # minReadySeconds, as do Parallel rollouts in some Kubernetes versions.
            initialDelaySeconds: 30
            {{- end }}
            {{- with $timing }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- end }}
          volumeMounts:
            # This is the default path, so commands in the pod need no --config.
            - {name: config, mountPath: /etc/cdcd/cdcd.yaml, subPath: cdcd.yaml, readOnly: true}
            - {name: connectors, mountPath: /etc/cdcd/connectors.d, readOnly: true}
            - {name: auth, mountPath: /etc/cdcd/auth, readOnly: true}
            - {name: tls, mountPath: /etc/cdcd/tls, readOnly: true}
            - {name: data, mountPath: /var/lib/cdcd}
            - {name: tmp, mountPath: /tmp}
            - {name: cdcd-verify, mountPath: /var/cache/cdcd}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
        {{- range .Values.extraContainers }}
        - {{ toJson . }}
        {{- end }}
      volumes:
        - name: config
          secret: {secretName: {{ $name }}-config}
        - name: connectors
          {{- with .Values.existingConfigMap }}
          configMap: {name: {{ quote . }}}
          {{- else }}
          secret: {secretName: {{ $name }}-connectors}
          {{- end }}
        - name: auth
          secret: {secretName: {{ include "cdcd.authSecret" . | quote }}}
        - name: tls
          secret: {secretName: {{ include "cdcd.tlsSecret" . | quote }}}
        - name: tmp
          emptyDir: {}
        - name: cdcd-verify
          {{- with .Values.verifyVolume }}
          {{- toYaml . | nindent 10 }}
          {{- else }}
          {{- $megabytes := dig "verify" "megabytes" 10000 .Values.config | int64 }}
          # Kubernetes evicts a pod that exceeds this limit, so cdcd must reach its own first.
          emptyDir: {sizeLimit: {{ add $megabytes (div $megabytes 10) 256 }}M}
          {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        annotations:
          {{- include "cdcd.fixedValues" . | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
