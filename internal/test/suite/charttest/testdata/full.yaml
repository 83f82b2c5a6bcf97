image: {tag: "1", pullPolicy: Always}
imagePullSecrets: [{name: pull}]
config:
  http:
    guests: none
    tls: {cert: tls/tls.crt, key: tls/tls.key}
    users:
      shift: {role: operate, token: literal-password}
  cluster: {name: "007", timing: lan}
  kafka:
    bootstrap.servers: ["a.example:9092", "b.example:9092"]
    connections.max.idle.ms: 54000000
    security.protocol: SASL_SSL
    sasl.mechanism: PLAIN
    sasl.jaas.config: 'org.apache.kafka.common.security.plain.PlainLoginModule required username="cdcd" password="literal-password:  #{{ é }}";'
  worker: {debezium.version: 3.7}
connectors:
  shop:
    connector.class: io.debezium.connector.mysql.MySqlConnector
    database.hostname: mysql.example
    database.user: cdcd
    database.password: 'literal-password<&"\{{ é }}'
    database.server.id: 4000000000
    topic.prefix: demo
    include.schema.changes: false
    cdcd.contract.files: orders.v1.yaml
contracts:
  orders.v1.yaml: |
    topic: shop.orders.v1
    table: shop.orders
    key: [id]
    fields: [{name: id, type: int64}]
    events: [{type: OrderPlaced, on: insert}]
tls:
  certManager: {enabled: true, issuerRef: {name: ca, kind: ClusterIssuer}}
persistence: {size: 20Gi, storageClass: fast}
resources: {limits: {memory: 2.5Gi, cpu: 2}}
env: [{name: AWS_REGION, value: eu-west-1}]
envFrom: [{secretRef: {name: mysql}}]
extraVolumes: [{name: kafka, secret: {secretName: kafka}}]
extraVolumeMounts: [{name: kafka, mountPath: /etc/kafka}]
service: {type: NodePort, port: 443, annotations: {team: data}}
serviceMonitor: {enabled: true, labels: {release: prometheus}, tlsConfig: {serverName: cdcd-0}}
serviceAccount: {annotations: {eks.amazonaws.com/role-arn: role}}
rbac: {secrets: [mysql]}
antiAffinity: preferred
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: Exists}]}]
nodeSelector: {kubernetes.io/os: linux}
tolerations: [{key: data, operator: Exists}]
topologySpreadConstraints: [{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: ScheduleAnyway}]
priorityClassName: system-cluster-critical
podAnnotations: {audited: "true"}
podLabels: {team: data}
podSecurityContext: {runAsUser: 1000680000}
readinessProbe: {periodSeconds: 3}
clusterDomain: k8s.example
commonLabels: {owner: data, app.kubernetes.io/name: other, app.kubernetes.io/component: cdc}
initContainers:
  - {name: prepare, image: registry.example/tool, securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}
extraContainers: [{name: proxy, image: registry.example/tool, securityContext: *restricted}]
extraObjects:
  - "{apiVersion: v1, kind: ConfigMap, metadata: {name: '{{ .Release.Name }}-extra', labels: {owner: data}}}"
ingress: {enabled: true, className: web, hosts: [cdcd.example], tls: [{secretName: web}], annotations: {team: data}}
networkPolicy: {enabled: true, httpFrom: [{podSelector: {}}], egress: [{ports: [{port: 3306}]}]}
prometheusRule: {enabled: true, labels: {release: prometheus}}
grafanaDashboard: {enabled: true}
check: {enabled: true}
