# A node of the cluster profile in docker-compose.yml. Only node.id differs between the nodes.
node: {id: n2, data: /var/lib/cdcd}
http: {listen: 0.0.0.0:8083, token: demo}
cluster:
  name: demo-cluster
  listen: 0.0.0.0:7083
  peers: {n1: n1:7083, n2: n2:7083, n3: n3:7083}
  timing: wan # tolerates a busy laptop
  # For local use only. In production, use cluster.tls and a random secret.
  insecure: true
  secret: demo-secret-for-local-use-only
kafka: {bootstrap.servers: kafka:19092}
connectors: /etc/cdcd/connectors.d
