# A single cdcd node. docs/configuration.md, in share/doc/cdcd, describes every key.
node:
  id: n1
  data: /var/lib/cdcd
http:
  listen: 127.0.0.1:8083
cluster:
  name: cdcd # identifies this deployment in Kafka: do not change it after the first start
  listen: 127.0.0.1:7083
kafka:
  bootstrap.servers: 127.0.0.1:9092
connectors: connectors.d # one *.json file for each connector
