# The cdcd configuration for docker-compose.yml.
node:    {id: n1, data: /var/lib/cdcd}
http:    {listen: 0.0.0.0:8083, token: demo} # published on the host's loopback address only
cluster: {name: demo, listen: 127.0.0.1:7083, peers: {n1: 127.0.0.1:7083}}
kafka:   {bootstrap.servers: kafka:19092}
connectors: /etc/cdcd/connectors.d
