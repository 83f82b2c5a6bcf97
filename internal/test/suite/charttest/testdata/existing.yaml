auth: {existingSecret: my-auth}
tls: {existingSecret: my-tls}
existingConfigMap: my-connectors
serviceAccount: {create: false, name: my-account}
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
resources: null
podLabels: null
affinity: {podAntiAffinity: {}}
