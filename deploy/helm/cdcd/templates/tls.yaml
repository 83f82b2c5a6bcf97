{{- /* All pods of a StatefulSet mount the same Secrets, so one certificate names every node. */ -}}
{{- $name := include "cdcd.tlsSecret" . }}
{{- if .Values.tls.certManager.enabled }}
{{- $hosts := include "cdcd.hosts" . | fromYaml }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "cdcd.name" . }}
  {{- include "cdcd.metadata" . | nindent 2 }}
spec:
  secretName: {{ $name }}
  issuerRef: {{ toJson .Values.tls.certManager.issuerRef }}
  dnsNames: {{ concat (keys $hosts) (values $hosts) | sortAlpha | toJson }}
  usages: [digital signature, key encipherment, server auth, client auth]
  # Renew after 45 of 90 days, because cdcd warns during the last 30.
  duration: 2160h0m0s
  renewBefore: 1080h0m0s
{{- else if not .Values.tls.existingSecret }}
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}
  {{- include "cdcd.metadata" . | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace $name).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  {{- /* Name three nodes in any case, because a later installation may reuse this Secret. */}}
  {{- $set := include "cdcd.name" . }}
  {{- $ca := genCA (print $set " CA") 3650 }}
  {{- $cert := genSignedCert $set nil (list (print $set "-0") (print $set "-1") (print $set "-2")) 3650 $ca }}
  ca.crt: {{ b64enc $ca.Cert }}
  tls.crt: {{ b64enc $cert.Cert }}
  tls.key: {{ b64enc $cert.Key }}
  {{- end }}
{{- end }}
