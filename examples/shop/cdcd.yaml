node: {id: n1, data: data/node}
http: {listen: 127.0.0.1:8083}
cluster: {name: example, listen: 127.0.0.1:7083}
kafka: {bootstrap.servers: "${env:KAFKA_BROKERS}"}
connectors: connectors.d
