node:    {id: n1, data: ./data}
http:    {listen: 127.0.0.1:8083}
cluster: {name: demo, listen: 127.0.0.1:7083}
kafka:   {bootstrap.servers: 127.0.0.1:9092}
connectors: ./connectors.d
