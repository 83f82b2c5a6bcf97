{{- /* Checks that values.schema.json cannot make, or cannot explain. */ -}}
{{- if not .Values.image.repository }}
  {{- fail "image.repository is required; no image is published, so build the Dockerfile and push it to your registry" }}
{{- end }}
{{- if not (or (dig "kafka" "bootstrap.servers" "" .Values.config) (dig "pulsar" "client.serviceUrl" "" .Values.config)) }}
  {{- fail "config.kafka needs bootstrap.servers, or config.pulsar needs client.serviceUrl" }}
{{- end }}
{{- if and .Values.existingConfigMap (or (without (values (.Values.connectors | default dict)) nil) .Values.contracts) }}
  {{- fail "existingConfigMap replaces connectors and contracts; move them into the ConfigMap" }}
{{- end }}
{{- if and .Values.tls.certManager.enabled .Values.tls.existingSecret }}
  {{- fail "set only one of tls.existingSecret and tls.certManager.enabled" }}
{{- end }}
{{- if and .Values.tls.certManager.enabled (not .Values.tls.certManager.issuerRef.name) }}
  {{- fail "tls.certManager.issuerRef.name is required" }}
{{- end }}
{{- if not (or .Values.serviceAccount.create .Values.serviceAccount.name) }}
  {{- fail "serviceAccount.name is required if serviceAccount.create is false" }}
{{- end }}

{{- $sections := dict "config" (pick .Values.config "kafka" "pulsar" "worker") "config.http.users" (.Values.config.http).users "connectors" .Values.connectors }}
{{- $secretName := "(password|passwd|passphrase|secret|token|jaasconfig|userinfo|(keystore|private|secret|access|api)key|accesskeyid|archivekeys|authparams)$" }}
{{- $unquoted := list }}
{{- range $path, $section := $sections }}
  {{- range $owner, $properties := $section }}
    {{- range $key, $value := $properties }}
      {{- if and (not (kindIs "string" $value)) (not (kindIs "invalid" $value)) (regexMatch $secretName (regexReplaceAll "[^a-z]" (lower $key) "")) }}
        {{- $unquoted = append $unquoted (print $path "." $owner "." $key) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with $unquoted }}
  {{- fail (printf "a password must be a string, because YAML changes values such as no and 0123; quote %s, or use --set-string" (join ", " .)) }}
{{- end }}

{{- /* The claims outlive an uninstall, so they also protect a new installation. */ -}}
{{- $name := include "cdcd.name" . }}
{{- $claims := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "volumeClaimTemplates" list }}
{{- range until 3 }}
  {{- $claims = append $claims (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name .)) }}
{{- end }}
{{- range $key, $new := include "cdcd.fixedValues" . | fromYaml }}
  {{- range $claims }}
    {{- $old := dig "metadata" "annotations" $key $new . }}
    {{- if ne $old $new }}
      {{- fail (printf "cannot change %s from %s to %s, because the volumes contain the old cluster; restore the value, or see \"Change the number of nodes\" in docs/guides/kubernetes.md" (base $key) $old $new) }}
    {{- end }}
  {{- end }}
{{- end }}
