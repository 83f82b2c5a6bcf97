# A single cdcd node. docs/reference/configuration.md describes every key.
node:
  id: n1
  # Positions, the binlog archive and its key. Keep this directory.
  data: data
http:
  # The status page (/ui), metrics and the REST API.
  listen: 127.0.0.1:8083
  # Required for changes. Commands read it from this file.
  token: "invented-token-of-a-node"
cluster:
  # Identifies this deployment in Kafka; never change it.
  name: cdcd-c3efd0db
  listen: 127.0.0.1:7083
kafka:
  bootstrap.servers: '127.0.0.1:9092'
connectors:
  directory: connectors.d
  # YAML and properties files are read as well as JSON.
  formats: all
  # Added, edited and removed files apply without a restart.
  watch: true
